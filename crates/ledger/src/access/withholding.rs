//! Removes from holds and dispositions what a reader is not cleared for (rule R19, ADR 13).
//!
//! The record itself stays visible, because people may protect evidence that they may not see.
//! Its free texts are withheld too, because they describe that evidence.

use custos_core::{
    EvidenceId,
    records::{Attribution, Classification, EvidenceFilter, Record, RecordKind, RecordsCommand},
};

use super::principal::Principal;
use crate::{
    Command, Envelope, KvRead, Outcome,
    apply::context::{effective_classification, find_case, metadata_of},
    references::Comparison,
    stored::{
        evidence::{
            self, EvidenceLifecycle,
            listing::{self, Listing},
        },
        records::revisions,
    },
};

/// Replaces a free text in a response. It is never stored.
const WITHHELD: &str = "(classified)";
/// Segments of a held recording that are examined. A longer one needs the highest clearance.
const SEGMENTS_MAX: usize = 1000;

/// Returns the highest classification of what a hold or disposition names.
pub(crate) fn classification(kv: &impl KvRead, record: &Record) -> Classification {
    match record {
        Record::Hold(hold) => of_target(kv, &hold.target),
        Record::Disposition(it) => highest(kv, &it.evidence),
        _ => Classification::Ordinary,
    }
}

fn of_target(kv: &impl KvRead, target: &EvidenceFilter) -> Classification {
    let spellings = |id: &String| {
        Comparison::current(kv).spellings(id, |it| listing::recording_spellings(kv, it))
    };
    let segments = |id: String| listing::page(kv, Listing::Recording(&id), None, SEGMENTS_MAX + 1);
    let recordings = target.recording.iter().flat_map(spellings);
    let mut items: Vec<_> = recordings.flat_map(segments).take(SEGMENTS_MAX + 1).collect();
    if items.len() > SEGMENTS_MAX {
        return Classification::StateSecret;
    }
    items.extend(target.evidence);
    let case = target.case.as_deref().and_then(|id| find_case(kv, id));
    highest(kv, &items).max(case.map_or(Classification::Ordinary, |it| it.classification))
}

fn highest(kv: &impl KvRead, items: &[EvidenceId]) -> Classification {
    items.iter().map(|id| of_evidence(kv, *id)).max().unwrap_or(Classification::Ordinary)
}

fn of_evidence(kv: &impl KvRead, id: EvidenceId) -> Classification {
    // Only sealed evidence has metadata, and most has. This saves reading its much larger record.
    let metadata = revisions::load(kv, RecordKind::Evidence, &id.to_string());
    if let Some(Record::Evidence(it)) = metadata.map(|it| it.record) {
        return effective_classification(kv, &it);
    }
    match evidence::load(kv, id) {
        Some(EvidenceLifecycle::Sealed(it)) => effective_classification(kv, &metadata_of(kv, &it)),
        Some(EvidenceLifecycle::Destroyed(it)) => it.classification,
        _ => Classification::Ordinary,
    }
}

/// Removes what exceeds `clearance` from a hold or disposition. Other records do not change.
pub(crate) fn withhold(kv: &impl KvRead, clearance: Classification, record: &mut Record) {
    if clearance == Classification::StateSecret || classification(kv, record) <= clearance {
        return;
    }
    keep_only(record, |id| of_evidence(kv, *id) <= clearance);
}

/// Removes the free texts of a hold or disposition, the target of a hold, and the other items.
pub(crate) fn keep_only(record: &mut Record, is_kept: impl Fn(&EvidenceId) -> bool) {
    let withhold_reason = |step: &mut Attribution| WITHHELD.clone_into(&mut step.reason);
    match record {
        Record::Hold(it) => {
            it.target = EvidenceFilter::default();
            (it.text, it.reference) = (Some(WITHHELD.to_owned()), None);
            it.release_requested.iter_mut().chain(&mut it.released).for_each(withhold_reason);
        }
        Record::Disposition(it) => {
            it.evidence.retain(is_kept);
            it.destroyed.retain(|id| it.evidence.contains(id));
            it.excluded.retain(|excluded| it.evidence.contains(&excluded.evidence));
            withhold_reason(&mut it.proposed);
            it.approvals.iter_mut().chain(&mut it.cancelled).for_each(withhold_reason);
        }
        _ => {}
    }
}

/// Applies the clearance of the actor to the record that a command returns.
pub(crate) fn withhold_in_outcome(kv: &impl KvRead, envelope: &Envelope, outcome: &mut Outcome) {
    if let Outcome::RecordsChanged { record: Some(changed), .. } = outcome
        && let Record::Hold(_) | Record::Disposition(_) = changed.record
        && let Command::Records { command, .. } = &envelope.command
        // A new hold repeats what its creator has sent.
        && !matches!(**command, RecordsCommand::CreateHold(_))
    {
        // The actor of a retry can have become inactive.
        let principal = Principal::new(kv, &envelope.actor);
        let clearance = principal.map_or(Classification::Ordinary, |it| it.clearance());
        withhold(kv, clearance, &mut changed.record);
    }
}
