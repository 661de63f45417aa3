//! Which destroyed evidence has been in a case. A destruction deletes the metadata, so this is read
//! from the custody log, also for what was destroyed before version 2 of the protocols.

use std::collections::BTreeSet;

use custos_core::{CustodyEvent, EvidenceId, LogIndex, ParameterKey};
use custos_verify::entry::HISTORY_ENTRIES_MAX;

use crate::{
    Kv, KvRead,
    apply::context::find_disposition,
    custody,
    maintenance::PROTOCOL_2,
    stored::{
        cluster,
        custody::{custody_log, inventories},
        evidence::listing::{self, Listing},
    },
};

/// One command reads no further disposition after this many items.
const STEP_ITEMS: usize = 4096;

/// Lists evidence under each case that it has been in.
pub(crate) fn add(kv: &mut impl Kv, id: EvidenceId) {
    if cluster::protocol(kv) >= PROTOCOL_2 {
        for case in cases_of(kv, id) {
            listing::add(kv, Listing::Destroyed(&case), id);
        }
    }
}

/// Lists the evidence of the next dispositions.
pub(crate) fn backfill(kv: &mut impl Kv) {
    if cluster::protocol(kv) < PROTOCOL_2 {
        return;
    }
    let Step { evidence, dispositions, .. } = Step::next(kv);
    if dispositions > inventories::listed_dispositions(kv) {
        evidence.into_iter().for_each(|id| add(kv, id));
        inventories::save_listed_dispositions(kv, dispositions);
    }
}

/// Returns the destroyed evidence of a case that may not be listed yet, or `None` if [`backfill`]
/// is too far behind.
pub(super) fn unlisted(kv: &impl KvRead, case: &str) -> Option<Vec<EvidenceId>> {
    let step = Some(Step::next(kv)).filter(|it| it.is_last)?;
    Some(step.evidence.into_iter().filter(|id| cases_of(kv, *id).contains(case)).collect())
}

/// What the next dispositions have destroyed.
struct Step {
    evidence: Vec<EvidenceId>,
    /// The number of the last one.
    dispositions: u64,
    is_last: bool,
}

impl Step {
    fn next(kv: &impl KvRead) -> Self {
        let mut dispositions = inventories::listed_dispositions(kv);
        let (mut evidence, mut read) = (Vec::new(), 0);
        while let Some(found) = find_disposition(kv, &format!("D{}", dispositions + 1)) {
            if read >= STEP_ITEMS {
                return Self { evidence, dispositions, is_last: false };
            }
            read += found.destroyed.len().max(1);
            dispositions += 1;
            evidence.extend(found.destroyed);
        }
        Self { evidence, dispositions, is_last: true }
    }
}

/// Returns the cases of all assignments. Without one, the case of the upload counts.
fn cases_of(kv: &impl KvRead, id: EvidenceId) -> BTreeSet<String> {
    let (mut assigned, mut uploaded) = (BTreeSet::new(), None);
    for index in custody_log::indexes_of(kv, id, LogIndex(0), HISTORY_ENTRIES_MAX) {
        match custody::leaf_at(kv, index).action {
            CustodyEvent::Sealed => {
                uploaded = custody::private_at(kv, index).and_then(|it| it.descriptor()?.case);
            }
            CustodyEvent::Assigned => {
                let entry = custody::entry_at(kv, index).expect("the log has no gaps");
                let is_case = |key| matches!(key, ParameterKey::Case | ParameterKey::PreviousCase);
                let cases = entry.parameters.0.into_iter().filter(|(key, _)| is_case(*key));
                assigned.extend(cases.map(|(_, case)| case));
            }
            _ => {}
        }
    }
    if assigned.is_empty() { BTreeSet::from_iter(uploaded) } else { assigned }
}
