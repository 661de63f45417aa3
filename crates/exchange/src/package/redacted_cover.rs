//! The files for people in the package of a redacted copy. They are made of verified data only, so they
//! cannot say more about the original than the proof does.

use askama::Template;
use custos_core::{LogIndex, records::DoubtfulTimes, text::grouped};
use custos_texts::{Bilingual, Language};
use custos_verify::{
    bag,
    redacted::{Event, RedactedCopy, Span, Withheld},
    report::Report,
    text::format_time,
};
use data_encoding::HEXLOWER;

use super::cover::{instructions, marked_time};
use crate::printable;

struct Summary<'a> {
    report: &'a Report,
    path: &'a str,
    has_doubtful: bool,
    /// Names and values.
    facts: Vec<(Bilingual, String)>,
    /// The part of the original that the copy has.
    part: String,
    /// What, when and why, for each mask.
    withheld: Vec<[String; 3]>,
}

#[derive(Template)]
#[template(path = "redacted/cover.html")]
struct Cover<'a> {
    package: &'a Summary<'a>,
}

#[derive(Template)]
#[template(path = "redacted/certification.html")]
struct Certification<'a> {
    package: &'a Summary<'a>,
}

fn span(span: Span) -> String {
    let clock = |ms: u64| format!("{}:{:02}.{:03}", ms / 60_000, ms / 1000 % 60, ms % 1000);
    let text = match (clock(span.start_ms), span.end_ms.map(clock)) {
        (_, None) if span.start_ms == 0 => Bilingual::text("sheet-span-all"),
        (start, None) => Bilingual::text("sheet-span-from").with("start", start),
        (start, Some(end)) => Bilingual::text("sheet-span").with("start", start).with("end", end),
    };
    text.join("\n")
}

fn row(Withheld { kind, reason, time, .. }: &Withheld) -> [String; 3] {
    // A kind or reason of a later version stands for itself.
    let title = |id: String, name: &str| match Language::ENGLISH.has(&id) {
        true => Bilingual::text(&id).join("\n"),
        false => name.to_owned(),
    };
    let what = title(format!("mask-kind-{kind}"), kind);
    [what, span(*time), title(format!("mask-reason-{reason}"), reason)]
}

fn facts(
    report: &Report,
    copy: &RedactedCopy,
    doubtful: &DoubtfulTimes,
) -> Vec<(Bilingual, String)> {
    let time = |Event { index, time, .. }: &Event| {
        format!("{} (#{index})", marked_time(time, *index, doubtful))
    };
    let or_none =
        |it: Option<String>| it.unwrap_or_else(|| Bilingual::text("sheet-none").to_string());
    let stamp = |it: &Event| or_none(it.time_stamp.map(|it| format_time(it.time_ms)));
    let facts = [
        ("sheet-redacted-id", copy.redaction.clone()),
        ("sheet-redacted-recipient", or_none(copy.recipient.clone())),
        ("sheet-redacted-label", or_none(copy.masks.label.clone())),
        ("sheet-redacted-by", copy.editors.join(", ")),
        ("sheet-redacted-released-by", copy.released_by.clone()),
        ("sheet-redacted-released-at", time(&copy.release)),
        ("sheet-redacted-release-stamp", stamp(&copy.release)),
        ("sheet-redacted-software", copy.software.clone()),
        ("sheet-redacted-bytes", grouped(copy.hashes.size)),
        ("sheet-redacted-hash", HEXLOWER.encode(&copy.hashes.sha256)),
        ("sheet-redacted-original", copy.original_id.clone()),
        ("sheet-redacted-original-hash", HEXLOWER.encode(&copy.original.sha256)),
        ("sheet-redacted-sealed-at", time(&copy.seal)),
        ("sheet-redacted-seal-stamp", stamp(&copy.seal)),
        ("sheet-log", report.checkpoint.origin.clone()),
        ("sheet-key-file", HEXLOWER.encode(&report.trust.keys.hash())),
    ];
    facts.map(|(id, value)| (Bilingual::text(id), printable::lines(&value))).into()
}

/// Returns names and contents of the files, given the bytes and the number of the others.
pub(super) fn files(
    report: &Report,
    copy: &RedactedCopy,
    doubtful: &DoubtfulTimes,
    (bytes, count): (u64, u64),
) -> [(&'static str, String); 4] {
    let entries = [copy.seal.index, copy.release.index];
    let package = &Summary {
        report,
        path: &copy.path,
        has_doubtful: entries.into_iter().any(|it| doubtful.contains(LogIndex(it))),
        facts: facts(report, copy, doubtful),
        part: span(copy.masks.part),
        withheld: copy.masks.withheld.iter().map(row).collect(),
    };
    let info = format!(
        "Bag-Software-Agent: custos {}\nExternal-Description: A redacted copy, released in the \
         custody log {}\nPayload-Oxum: {bytes}.{count}\n",
        env!("CARGO_PKG_VERSION"),
        report.checkpoint.origin
    );
    let [readme, bag_info, certification, cover] = bag::FOR_PEOPLE;
    [
        (readme, instructions("readme-redacted")),
        (bag_info, info),
        (certification, Certification { package }.render().expect("a string grows")),
        (cover, Cover { package }.render().expect("a string grows")),
    ]
}

#[cfg(test)]
mod tests {
    use custos_core::redaction::{MaskKind, MaskReason};

    use super::*;

    #[test]
    fn each_kind_and_reason_of_a_mask_has_a_title() {
        let kinds = MaskKind::ALL.iter().map(|kind| format!("mask-kind-{kind}"));
        for id in kinds.chain(MaskReason::ALL.iter().map(|it| format!("mask-reason-{it}"))) {
            assert!(Language::ENGLISH.has(&id), "{id}");
        }
    }
}
