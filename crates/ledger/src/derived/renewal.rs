//! When a worker makes a viewing copy, a picture or a transcript a second time (ADR 60). The earlier
//! file stays, because grants can name it.

use custos_core::{
    EvidenceId, Rejection, RejectionCode, Rule,
    derived::{DerivedKind, JobKind},
};

use super::Origin;
use crate::{
    KvRead,
    apply::checks::reject,
    maintenance::PROTOCOL_3,
    stored::{cluster, derived::DerivedState, redactions},
};

/// Whether the newest file of a kind is from before the common timeline, or unfit for the editor.
pub(crate) fn is_outdated(kv: &impl KvRead, original: EvidenceId, kind: DerivedKind) -> bool {
    let state = DerivedState::load(kv, original);
    let Some(file) = state.file(kind).filter(|_| cluster::protocol(kv) >= PROTOCOL_3) else {
        return false;
    };
    match kind {
        DerivedKind::ViewingCopy if redactions::exist_of(kv, original) => {
            !file.derivation.suits_editor()
        }
        // What people have corrected must not be lost.
        DerivedKind::Transcript if state.file(DerivedKind::Correction).is_some() => false,
        _ => kind.job().is_some_and(|it| !it.is_for_redaction()) && !file.derivation.has_timeline(),
    }
}

/// Whether a job that is done would make a better file now.
pub(crate) fn is_due(kv: &impl KvRead, original: EvidenceId, job: JobKind) -> bool {
    DerivedKind::ALL.iter().any(|it| it.job() == Some(job) && is_outdated(kv, original, *it))
}

/// A file that replaces another must be better, which limits their number. A redacted copy must have
/// the timeline on which its masks were drawn.
pub(super) fn check(
    kv: &impl KvRead,
    Origin { original, derivation }: &Origin,
) -> Result<(), Rejection> {
    let (kind, state) = (derivation.kind, DerivedState::load(kv, *original));
    let is_fit = match state.file(kind).filter(|_| is_outdated(kv, *original, kind)) {
        Some(earlier) if earlier.derivation.has_timeline() => derivation.suits_editor(),
        Some(_) => derivation.has_timeline(),
        None => kind != DerivedKind::RedactedCopy || derivation.has_timeline(),
    };
    if is_fit || cluster::protocol(kv) < PROTOCOL_3 {
        return Ok(());
    }
    let reason = "show that the media worker is of an earlier release; upgrade it";
    reject(RejectionCode::InvalidState, Rule::R19, "facts", reason)
}
