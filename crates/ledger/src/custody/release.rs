//! The proof of a redacted copy. It discloses the entry of the release, and of the original only the
//! hashes and the public part of its seal (rules R19, R27).

use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, ParameterKey, Rejection, RejectionCode, Rule,
    derived::DerivedKind,
};
use custos_verify::redacted::RELEASE_HEADER;

use super::proving::{check_size, content, line};
use crate::{
    KvRead,
    access::reading::Reader,
    apply::{checks::reject, context::sealed},
    custody,
    derived::files,
    proofs::{FoundRelease, GetRelease, Release},
    stored::redactions,
};

pub(super) fn find(
    kv: &impl KvRead,
    &GetRelease { evidence, log_index, log_size }: &GetRelease,
    reader: Result<&Reader<'_>, Rejection>,
) -> Result<FoundRelease, Rejection> {
    let Some(extension) = extension_of(kv, evidence) else {
        return Ok(FoundRelease { release: None });
    };
    let found = crate::redaction::of_copy(kv, evidence);
    let Some((index, redaction)) = found.and_then(|it| Some((it.release_index?, it))) else {
        let reason = format!(
            "{evidence} is a redacted copy that is not released; a second person must watch and \
             release it first"
        );
        return reject(RejectionCode::InvalidState, Rule::R19, "evidence", reason);
    };
    let mut release = Release { extension: extension.to_owned(), ..Release::default() };
    if let Some(copy) = log_index {
        check_size(kv, copy.max(index), log_size)?;
        check_own_copy(kv, reader?, copy, evidence)?;
        let original = sealed(kv, redaction.original)?;
        let (seal, parts) = (original.seal_index, &original.parts);
        release.text = format!(
            "{RELEASE_HEADER}{}{}{}",
            content(kv, seal, parts.blake3, parts.sha256)?,
            line(kv, seal, log_size, None),
            line(kv, index, log_size, custody::private_at(kv, index).map(|it| it.disclosed())),
        );
        release.masks = redactions::draft(kv, &redaction.id).plan(&redaction).to_json();
    }
    Ok(FoundRelease { release: Some(release) })
}

/// Rejects a redacted copy as one of several items, which could include its original.
pub(super) fn check_not_redacted(kv: &impl KvRead, id: EvidenceId) -> Result<(), Rejection> {
    if extension_of(kv, id).is_none() {
        return Ok(());
    }
    let reason = format!("{id} is a redacted copy, which needs a package of its own");
    reject(RejectionCode::InvalidValue, Rule::R19, "evidence", reason)
}

/// Returns `None` unless the ID is that of a redacted copy.
fn extension_of(kv: &impl KvRead, id: EvidenceId) -> Option<&'static str> {
    let file =
        files::listed(kv, id).filter(|it| it.derivation.kind == DerivedKind::RedactedCopy)?;
    Some(match file.derivation.media_type.as_str() {
        "video/mp4" => "mp4",
        "audio/mp4" => "m4a",
        "image/png" => "png",
        _ => "bin",
    })
}

/// The ledger has checked the grant when it entered the copy.
fn check_own_copy(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    index: LogIndex,
    file: EvidenceId,
) -> Result<(), Rejection> {
    let is_own = custody::entry_at(kv, index).is_some_and(|it| {
        it.action == CustodyEvent::Copied
            && it.actor.as_ref() == Some(&reader.name)
            && it.parameters.0.contains(&(ParameterKey::Evidence, file.to_string()))
    });
    if is_own {
        return Ok(());
    }
    let reason = format!("is not an entry in which {} has copied {file}", reader.name);
    reject(RejectionCode::NotOwner, Rule::R26, "log_index", reason)
}
