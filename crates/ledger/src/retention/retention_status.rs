//! What prevents the destruction of evidence: retention (rule R10) and holds (rule R11). All other
//! code asks here.

use std::collections::BTreeSet;

use custos_core::{
    Descriptor, EvidenceRecord, Timestamp,
    records::{
        CaseType, Classification, EvidenceFilter, EvidenceMetadata, Hold, Record, RecordKind,
        RecordsPolicy, RetentionStatus, Revision,
    },
};

use super::{clock_steps, policy};
use crate::{
    KvRead,
    apply::context::{agency_of, is_within, metadata_history_of},
    filing::{attributed, former_officers},
    references::Comparison,
    stored::records::{
        record_index::{self, SecondaryIndex},
        revisions,
    },
};

/// Most active holds that name neither evidence nor a recording nor a case: all of them are checked
/// for each evidence item.
pub(super) const FILTER_HOLDS_MAX: usize = 1000;

/// Returns the end of the retention that starts at `from`, for evidence with this descriptor.
pub(crate) fn initial(
    policy: &RecordsPolicy,
    descriptor: &Descriptor,
    from: Timestamp,
) -> Timestamp {
    let classification = descriptor.classification;
    let classification = classification.map_or(0, |it| policy.days_of_classification(it));
    from.plus_days(policy.days_of_kind(descriptor.kind).max(classification))
}

/// Returns the end of the retention, and its reason for responses.
pub(crate) fn retain_until(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> (Timestamp, String) {
    let mut longest = (record.retain_until, "the policy at sealing".to_owned());
    let mut consider = |until: Timestamp, reason: String| {
        if until > longest.0 {
            longest = (until, reason);
        }
    };
    consider(metadata.retain_until, "extended".to_owned());
    let (classifications, case_types) = past_classes(kv, record);
    let from = clock_steps::retention_start(kv, record);
    for policy in policy::since(kv, record.seal_index) {
        let kind = record.descriptor.kind;
        consider(from.plus_days(policy.days_of_kind(kind)), format!("policy for {kind}"));
        for classification in &classifications {
            let days = policy.days_of_classification(*classification);
            consider(from.plus_days(days), "policy for its classification".to_owned());
        }
        for case_type in &case_types {
            let days = policy.days_of_case_type(*case_type);
            consider(from.plus_days(days), format!("policy for a {case_type}"));
        }
        if metadata.case.is_none() {
            let days = policy.days_unassigned();
            consider(from.plus_days(days), "policy for unassigned evidence".to_owned());
        }
    }
    longest
}

/// Returns every classification that the evidence or its cases ever had, and the types of these
/// cases. Reassigning or reclassifying evidence must not shorten its retention.
fn past_classes(kv: &impl KvRead, record: &EvidenceRecord) -> (Vec<Classification>, Vec<CaseType>) {
    let history = metadata_history_of(kv, record);
    let mut classifications: Vec<_> = history.iter().map(|it| it.classification).collect();
    let mut case_types = Vec::new();
    for case in distinct(history.iter().filter_map(|it| it.case.as_ref())) {
        for revision in revisions::history(kv, RecordKind::Case, case, 0, usize::MAX) {
            if let Record::Case(case) = revision.record {
                classifications.push(case.classification);
                case_types.push(case.case_type);
            }
        }
    }
    (distinct(classifications), distinct(case_types))
}

fn distinct<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    items.into_iter().collect::<BTreeSet<T>>().into_iter().collect()
}

/// Returns the active holds on evidence.
pub(crate) fn holds(kv: &impl KvRead, record: &EvidenceRecord) -> Vec<Revision> {
    let history = metadata_history_of(kv, record);
    let mut ids = record_index::all(kv, &SecondaryIndex::HoldsOfEvidence(record.evidence_id));
    let comparison = Comparison::current(kv);
    let held = |index, text: &String| {
        comparison.spellings(text, |it| record_index::spellings(kv, &index, it))
    };
    for recording in record
        .descriptor
        .recording
        .iter()
        .flat_map(|it| held(SecondaryIndex::HoldsOfRecording(""), it))
    {
        ids.extend(record_index::all(kv, &SecondaryIndex::HoldsOfRecording(&recording)));
    }
    let cases = history.iter().filter_map(|metadata| metadata.case.as_ref());
    let cases = distinct(cases.chain(&record.descriptor.case)).into_iter();
    for case in distinct(cases.flat_map(|it| held(SecondaryIndex::HoldsOfCase(""), it))) {
        ids.extend(record_index::all(kv, &SecondaryIndex::HoldsOfCase(&case)));
    }
    ids.extend(record_index::all(kv, &SecondaryIndex::HoldsByFilter));
    let applies = |revision: &Revision| match &revision.record {
        Record::Hold(hold) => {
            hold.released.is_none() && covers(kv, comparison, hold, record, &history)
        }
        _ => false,
    };
    let found = ids.iter().filter_map(|id| revisions::load(kv, RecordKind::Hold, id));
    found.filter(applies).collect()
}

/// Returns whether a hold covers evidence, or would if it were not released.
pub(crate) fn covers(
    kv: &impl KvRead,
    comparison: Comparison,
    hold: &Hold,
    record: &EvidenceRecord,
    history: &[EvidenceMetadata],
) -> bool {
    is_of_agency(kv, hold.org_unit.as_deref(), history)
        && matches(kv, comparison, &hold.target, record, history)
}

/// Returns whether the evidence belongs to the agency of a hold, or to no unit yet.
fn is_of_agency(kv: &impl KvRead, org_unit: Option<&str>, history: &[EvidenceMetadata]) -> bool {
    let Some(agency) = org_unit.map(|org_unit| agency_of(kv, org_unit)) else { return true };
    let mut units = history.iter().map(|metadata| metadata.org_unit.as_deref());
    units.any(|org_unit| org_unit.is_none_or(|org_unit| agency_of(kv, org_unit) == agency))
}

/// Returns whether every field of a filter matches some past or current state of the evidence.
fn matches(
    kv: &impl KvRead,
    comparison: Comparison,
    filter: &EvidenceFilter,
    record: &EvidenceRecord,
    history: &[EvidenceMetadata],
) -> bool {
    let sealed = &record.descriptor;
    let descriptors: Vec<_> = std::iter::once(sealed)
        .chain(history.iter().filter_map(|metadata| metadata.descriptor.as_ref()))
        .collect();
    let is_in_time = |descriptor: &&Descriptor| {
        let at = descriptor.captured_at.unwrap_or(record.sealed_at);
        filter.from.is_none_or(|from| at >= from) && filter.until.is_none_or(|until| at < until)
    };
    let has = |wanted: &Option<String>, texts: &[String]| {
        wanted.as_ref().is_none_or(|wanted| texts.iter().any(|it| comparison.matches(it, wanted)))
    };
    filter.evidence.is_none_or(|id| id == record.evidence_id)
        && has(&filter.recording, sealed.recording.as_slice())
        && (has(&filter.case, sealed.case.as_slice())
            || history.iter().any(|it| has(&filter.case, it.case.as_slice())))
        && (filter.stage.is_none()
            || sealed.stage == filter.stage
            || history.iter().any(|it| it.stage == filter.stage))
        && filter.org_unit.as_ref().is_none_or(|above| {
            let mut units = history.iter().filter_map(|it| it.org_unit.as_ref());
            units.any(|org_unit| is_within(kv, org_unit, above))
        })
        && descriptors.iter().any(|it| has(&filter.recorder, it.recorder.as_slice()))
        && (descriptors.iter().any(|it| has(&filter.officer, &it.officers))
            || attributed(kv, record.evidence_id)
                .is_some_and(|(_, number)| has(&filter.officer, number.as_slice()))
            || has(&filter.officer, &former_officers(kv, record.evidence_id)))
        && descriptors.iter().any(|it| has(&filter.location, it.location.as_slice()))
        && filter.kind.is_none_or(|kind| kind == sealed.kind)
        && descriptors.iter().any(is_in_time)
}

/// Returns everything that prevents the destruction of evidence.
pub(crate) fn report(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
    compliance_time: Timestamp,
) -> RetentionStatus {
    let (until, reason) = retain_until(kv, record, metadata);
    RetentionStatus {
        evidence: record.evidence_id,
        retain_until: until,
        retained_for: reason,
        retention_expired: compliance_time >= until,
        holds: holds(kv, record),
        disposition: metadata.disposition.clone(),
    }
}
