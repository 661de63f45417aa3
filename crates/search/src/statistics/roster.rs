//! What the statistics need of each recorder and each finding of a reviewer. It is kept only in
//! memory: it is read from the ledger when the index opens, and then follows the custody log.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use custos_core::{
    Timestamp,
    records::{Classification, Record, RecordKind, Revision},
};
use custos_ledger::{KvRead, catalogue, feed};

use crate::document::Tag;

/// One revision of a recorder.
pub(super) struct Issue {
    since: Timestamp,
    pub(super) is_active: bool,
    pub(super) unit: String,
    pub(super) officer: Option<String>,
}

pub(super) struct FindingFacts {
    pub(super) opened: Timestamp,
    pub(super) due: Timestamp,
    pub(super) closed: Option<Timestamp>,
    pub(super) unit: String,
    pub(super) officers: Vec<String>,
    pub(super) responsible: String,
    /// What a reader needs now.
    pub(super) clearance: Classification,
}

#[derive(Clone, Default)]
pub(crate) struct Roster {
    /// The size of the custody log when everything was read.
    loaded_at: u64,
    recorders: BTreeMap<String, Vec<Arc<Issue>>>,
    pub(super) findings: BTreeMap<String, Arc<FindingFacts>>,
    /// By the key of an item or case, the findings whose clearance can depend on it.
    dependents: BTreeMap<String, Vec<String>>,
}

impl Roster {
    pub(crate) fn load(kv: &impl KvRead) -> Arc<Self> {
        let mut roster = Self { loaded_at: feed::log_size(kv), ..Self::default() };
        for recorder in catalogue::recorders(kv) {
            roster.read_recorder(kv, recorder.record.id());
        }
        catalogue::findings(kv).for_each(|it| roster.put_finding(kv, it));
        Arc::new(roster)
    }

    /// Applies entries of the log. `changed` has the keys of the items and cases that they are about.
    pub(crate) fn advance(
        roster: &mut Arc<Self>,
        kv: &impl KvRead,
        entries: Range<u64>,
        changed: impl Iterator<Item = String>,
    ) {
        if entries.is_empty() || entries.end <= roster.loaded_at {
            return;
        }
        let mut findings = BTreeSet::new();
        for key in changed {
            findings.extend(roster.dependents.get(&key).into_iter().flatten().cloned());
        }
        for path in feed::named_records(kv, entries) {
            findings.extend(path.strip_prefix("finding/").map(str::to_owned));
            if let Some(id) = path.strip_prefix("recorder/") {
                Arc::make_mut(roster).read_recorder(kv, id);
            }
        }
        for it in findings.iter().filter_map(|id| catalogue::current(kv, RecordKind::Finding, id)) {
            Arc::make_mut(roster).put_finding(kv, it);
        }
    }

    /// Returns the recorders as they were just before a time, as `catalogue::before` does.
    pub(super) fn recorders_before(&self, time: Timestamp) -> impl Iterator<Item = (&str, &Issue)> {
        self.recorders.iter().filter_map(move |(id, issues)| {
            let current = issues.last().filter(|it| it.since < time);
            let issue =
                current.or_else(|| issues.iter().take_while(|it| it.since < time).last())?;
            Some((id.as_str(), &**issue))
        })
    }

    fn read_recorder(&mut self, kv: &impl KvRead, id: &str) {
        let known = self.recorders.get(id).map_or(0, Vec::len) as u32;
        for revision in catalogue::history(kv, RecordKind::Recorder, id, known) {
            let Revision { record, changed_at: since, log_index, .. } = revision;
            let Record::Recorder(it) = record else { continue };
            let officer = it.issued_to.and_then(|it| catalogue::certificate_at(kv, &it, log_index));
            let issue = Issue { since, is_active: it.active, unit: it.org_unit, officer };
            self.recorders.entry(it.id).or_default().push(Arc::new(issue));
        }
    }

    fn put_finding(&mut self, kv: &impl KvRead, revision: Revision) {
        let Record::Finding(it) = revision.record else { return };
        let present_case = it.evidence.and_then(|id| catalogue::Item::load(kv, id)?.metadata.case);
        let cases = it.case.iter().chain(&present_case).map(|id| Tag::CaseRecord.of(id));
        for key in cases.chain(it.evidence.map(|id| Tag::Evidence.of(id))) {
            let dependents = self.dependents.entry(key).or_default();
            if !dependents.contains(&it.id) {
                dependents.push(it.id.clone());
            }
        }
        let facts = FindingFacts {
            clearance: catalogue::clearance_for(kv, &it),
            opened: it.opened.at,
            due: it.due,
            closed: it.closed.map(|it| it.at),
            unit: it.org_unit,
            officers: it.officers,
            responsible: it.responsible,
        };
        self.findings.insert(it.id, Arc::new(facts));
    }
}
