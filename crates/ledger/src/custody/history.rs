//! Which entries make up the history of evidence (ADR 25). Every member computes this for each
//! copy, so the signed log vouches for its completeness.

use std::collections::BTreeSet;

use custos_core::{
    CustodyEvent, EvidenceRecord, LogIndex,
    records::{RecordKind, RecordsPolicy},
};
use custos_verify::entry::{HISTORY_ENTRIES_MAX, HistoryDigest};

use crate::{
    HistorySubject, KvRead,
    apply::context::{ancestors_of, find_hold, metadata_history_before},
    custody,
    references::Comparison,
    retention::retention_status,
    stored::custody::{
        custody_log,
        reach::{self, Scope},
    },
};

/// Returns the entries before `end` about the evidence, and about the records that apply to it.
/// Returns `None` if more than [`HISTORY_ENTRIES_MAX`] would have to be read.
///
/// The only inventory in a history is the one for which its copy is made.
pub(crate) fn of(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    end: LogIndex,
    inventory: Option<LogIndex>,
) -> Option<BTreeSet<LogIndex>> {
    compared(kv, Comparison::current(kv), record, end, inventory)
}

/// Returns the history to which the entry `copy` has committed, possibly under an earlier protocol.
pub(crate) fn committed(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    copy: LogIndex,
    subject: &HistorySubject,
) -> Option<BTreeSet<LogIndex>> {
    let comparisons = [Comparison::Alike, Comparison::Exact].into_iter();
    let inventory = custody::inventory::of_copy(kv, copy);
    let mut histories = comparisons.filter_map(|it| compared(kv, it, record, copy, inventory));
    histories.find(|it| commit_to(it) == *subject)
}

fn compared(
    kv: &impl KvRead,
    comparison: Comparison,
    record: &EvidenceRecord,
    end: LogIndex,
    inventory: Option<LogIndex>,
) -> Option<BTreeSet<LogIndex>> {
    let (id, start) = (record.evidence_id, LogIndex(0));
    let mut own = custody_log::indexes_of(kv, id, start, HISTORY_ENTRIES_MAX + 1);
    own.retain(|index| *index < end);
    own.extend(inventory);
    let mut budget = HISTORY_ENTRIES_MAX.checked_sub(own.len())?;
    let mut history = BTreeSet::from_iter(own);
    for path in records(kv, comparison, record, end)? {
        let mut found = custody_log::indexes_of_record(kv, &path, start, budget + 1);
        found.retain(|index| *index < end);
        budget = budget.checked_sub(found.len())?;
        // A grant or a disposition also has entries about its other evidence.
        let is_about_it = |index: &LogIndex| {
            let leaf = custody::leaf_at(kv, *index);
            leaf.action != CustodyEvent::RecordsExported
                && (path.starts_with("relation/") || leaf.evidence_id.is_none())
        };
        history.extend(found.into_iter().filter(is_about_it));
    }
    Some(history)
}

/// Returns the paths of the records that apply to evidence, or did in the past.
fn records(
    kv: &impl KvRead,
    comparison: Comparison,
    record: &EvidenceRecord,
    end: LogIndex,
) -> Option<BTreeSet<String>> {
    let metadata = metadata_history_before(kv, record, end);
    let descriptor = &record.descriptor;
    let cases = metadata.iter().filter_map(|it| it.case.as_deref());
    let cases: BTreeSet<_> = cases.chain(descriptor.case.as_deref()).collect();
    let units: BTreeSet<_> = metadata.iter().filter_map(|it| it.org_unit.as_deref()).collect();

    let path = |kind: RecordKind, id: &str| format!("{kind}/{id}");
    let mut paths = BTreeSet::from([path(RecordKind::Policy, RecordsPolicy::ID)]);
    paths.extend(descriptor.recorder.iter().map(|it| path(RecordKind::Recorder, it)));
    paths.extend(cases.iter().map(|it| path(RecordKind::Case, it)));
    for unit in units.iter().flat_map(|it| ancestors_of(kv, it)) {
        paths.insert(path(RecordKind::OrgUnit, &unit));
    }

    let spellings =
        |scope, text: &str| comparison.spellings(text, |it| reach::spellings(kv, scope, it));
    let alike_cases: BTreeSet<_> =
        cases.iter().flat_map(|it| spellings(Scope::Case(""), it)).collect();
    let recordings: Vec<_> =
        descriptor.recording.iter().flat_map(|it| spellings(Scope::Recording(""), it)).collect();
    let mut scopes = vec![Scope::Evidence(record.evidence_id), Scope::Filter];
    scopes.extend(alike_cases.iter().map(|it| Scope::Case(it)));
    scopes.extend(recordings.iter().map(|it| Scope::Recording(it)));
    let applies =
        |scope, path: &str| match path.strip_prefix("hold/").and_then(|id| find_hold(kv, id)) {
            Some(hold) => retention_status::covers(kv, comparison, &hold, record, &metadata),
            // Only holds reach other spellings of their case.
            None => !matches!(scope, Scope::Case(it) if !cases.contains(it)),
        };
    let mut budget = HISTORY_ENTRIES_MAX;
    for scope in scopes {
        let found = reach::records(kv, scope, budget + 1);
        budget = budget.checked_sub(found.len())?;
        paths.extend(found.into_iter().filter(|it| applies(scope, it)));
    }
    Some(paths)
}

pub(crate) fn commit_to(history: &BTreeSet<LogIndex>) -> HistorySubject {
    let mut digest = HistoryDigest::default();
    history.iter().for_each(|index| digest.push(index.0));
    HistorySubject { count: history.len() as u64, digest: digest.finish() }
}
