//! What `custos verify` prints about a redacted copy.

use custos_core::text;
use custos_verify::{
    redacted::{Event, RedactedCopy, Withheld},
    text::format_time,
};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};

use crate::{
    printable,
    table::{self, left},
};

pub(super) fn object(copy: &RedactedCopy) -> Value {
    let stamp =
        |it: &Event| it.time_stamp.filter(|it| it.is_verified).map(|it| format_time(it.time_ms));
    let mask = |Withheld { kind, reason, time, .. }: &Withheld| {
        json!({
            "kind": kind, "reason": reason, "start_ms": time.start_ms, "end_ms": time.end_ms,
        })
    };
    let original = json!({
        "evidence_id": copy.original_id,
        "size": copy.original.size,
        "blake3": HEXLOWER.encode(&copy.original.blake3),
        "sha256": HEXLOWER.encode(&copy.original.sha256),
        "seal_index": copy.seal.index,
    });
    json!({
        "id": copy.id,
        "path": copy.path,
        "size": copy.hashes.size,
        "blake3": HEXLOWER.encode(&copy.hashes.blake3),
        "sha256": HEXLOWER.encode(&copy.hashes.sha256),
        "original": original,
        "redaction": copy.redaction,
        "release_index": copy.release.index,
        "released_at": copy.release.time,
        "time_stamp": stamp(&copy.release),
        "released_by": copy.released_by,
        "editors": copy.editors,
        "recipient": copy.recipient,
        "software": copy.software,
        "settings": copy.settings,
        "start_ms": copy.masks.part.start_ms,
        "end_ms": copy.masks.part.end_ms,
        "label": copy.masks.label,
        "withheld": Vec::from_iter(copy.masks.withheld.iter().map(mask)),
        "proven": copy.proven(),
        "not_proven": copy.not_proven(),
    })
}

pub(super) fn lines(copy: &RedactedCopy) -> Vec<String> {
    let [part, _] = copy.masks.part.title();
    let facts = [
        ("  CAUTION", Some(RedactedCopy::CAUTION.to_owned())),
        ("  file", Some(copy.path.clone())),
        ("  size", Some(text::exact_size(copy.hashes.size))),
        ("  sha256", Some(HEXLOWER.encode(&copy.hashes.sha256))),
        ("  original", Some(copy.original_id.clone())),
        ("  its sha256", Some(HEXLOWER.encode(&copy.original.sha256))),
        ("  its copied part", Some(part)),
        ("  redacted by", Some(copy.editors.join(", "))),
        ("  released by", Some(copy.released_by.clone())),
        ("  recipient", copy.recipient.clone()),
        ("  label", copy.masks.label.clone()),
        ("  software", Some(copy.software.clone())),
        ("  settings", copy.settings.clone()),
    ];
    // A line break in a value could imitate a line of the result.
    let facts = facts.into_iter().filter_map(|(name, it)| Some((name, printable::line(&it?))));
    let statements =
        [("  proven", copy.proven().join("\n")), ("  not proven", copy.not_proven().join("\n"))];
    let mut lines = vec![String::new(), format!("redacted copy {} ({})", copy.id, copy.redaction)];
    lines.extend(table::fields(&Vec::from_iter(facts.chain(statements))));
    lines.extend(withheld(copy));
    lines
}

/// Returns an empty line, and the table of the masks.
pub(super) fn withheld(copy: &RedactedCopy) -> Vec<String> {
    let row = |it: &Withheld| {
        let [time, _] = it.time.title();
        vec![
            left("WITHHELD", it.what()[0]),
            left("TIME IN THE COPY", time),
            left("WHY", it.why()[0]),
        ]
    };
    let table = match &copy.masks.withheld[..] {
        [] => vec!["Nothing in the copied part is masked or muted.".to_owned()],
        masks => table::lines(masks.iter().map(row).collect()),
    };
    [vec![String::new()], table].concat()
}
