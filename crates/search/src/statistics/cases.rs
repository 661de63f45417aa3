//! What the index keeps of a case for the statistics, so that they need no report of each case.

use std::collections::BTreeSet;

use custos_core::{
    Timestamp,
    records::{Case, CaseState, RecordsPolicy},
    statistics::{Dimension, Figure, Population},
};
use custos_ledger::{
    KvRead,
    catalogue::{self, Item},
    feed,
};
use tantivy::Result;

use super::{or_empty, sums::Share};
use crate::{
    condition::Condition,
    document::{Document, Number, counted, hash},
    view::{Part, View},
};

/// A larger case is judged for each query, because each upload to it would otherwise read all of it.
const JUDGED_ITEMS_MAX: usize = 100;

/// The bits of [`Number::Flags`]. The others have the [`basis`] of a verdict that can change.
const ARCHIVED: i64 = 1;
const ARCHIVED_LATE: i64 = 2;
const INCOMPLETE: i64 = 4;
const JUDGED: i64 = 8;

/// Identifies what the policy requires of a case. A verdict with another basis is not used.
pub(super) fn basis(kv: &impl KvRead) -> i64 {
    let policy = catalogue::current_policy(kv);
    let RecordsPolicy { case_types, case_files, .. } = &*policy;
    (hash(&format!("{case_types:?}{case_files:?}")) & 0xff_ffff_fff0) | JUDGED
}

pub(crate) fn keywords(kv: &impl KvRead, case: &Case) -> Vec<String> {
    let units = catalogue::ancestors_of(kv, &case.org_unit);
    let officers = BTreeSet::from_iter(or_empty(&case.officers));
    or_empty(&units)
        .map(|it| counted(Dimension::OrgUnit, it))
        .chain(officers.into_iter().map(|it| counted(Dimension::Officer, it)))
        .chain([
            counted(Dimension::CaseType, case.case_type.name()),
            counted(Dimension::Stage, case.stage.name()),
        ])
        .collect()
}

pub(crate) fn flags(kv: &impl KvRead, case: &Case) -> i64 {
    let bit = |bit, is_set| if is_set { bit } else { 0 };
    if case.state == CaseState::Archived {
        ARCHIVED
            | bit(ARCHIVED_LATE, case.archived_at > case.archive_due)
            | bit(INCOMPLETE, !case.archived_without.is_empty())
    } else if case.legal_review.is_some() || feed::is_case_larger(kv, &case.id, JUDGED_ITEMS_MAX) {
        // After a legal review, the verdict also depends on evidence that has left the case.
        0
    } else {
        basis(kv) | bit(INCOMPLETE, !catalogue::overdue_in(kv, case).is_empty())
    }
}

/// Returns the cases whose verdicts can change when the document of an item is replaced.
pub(crate) fn touched_by(
    kv: &impl KvRead,
    view: &View,
    new: &Document,
    item: Option<&Item>,
) -> Result<Vec<String>> {
    let mut cases = Vec::from_iter(item.and_then(|it| it.metadata.case.clone()));
    // A gap counts for the segments on both of its sides.
    let mut neighbours = BTreeSet::from_iter(new.findings.iter().filter_map(|it| it.previous));
    for (part, doc) in view.linked(std::slice::from_ref(&new.key))? {
        let part = &view.0[part];
        neighbours.extend(part.findings(doc)?.iter().filter_map(|it| it.previous));
        let former = part.number(Number::Case, doc);
        if former != 0 && former != new.numbers[Number::Case as usize] {
            let same = Condition::Within(Number::Case, former..former.saturating_add(1));
            for (part, docs) in view.cases(&same)? {
                for doc in docs.ones() {
                    cases.push(part.case_id(doc)?);
                }
            }
        }
    }
    cases.extend(neighbours.into_iter().filter_map(|it| Item::load(kv, it)?.metadata.case));
    Ok(cases)
}

/// Returns the time by which a case of this population belongs to a period.
pub(super) fn time_of(population: Population) -> Number {
    if population == Population::CasesDue { Number::Last } else { Number::First }
}

/// Returns what a case adds to the counts, or `None` if it must be read for that.
pub(super) fn share_of(
    (part, doc): (&Part, usize),
    population: Population,
    now: Timestamp,
    basis: i64,
) -> Option<Share> {
    let flags = part.number(Number::Flags, doc);
    let is_archived = flags & ARCHIVED != 0;
    if population == Population::CasesDue {
        let is_late = match is_archived {
            true => flags & ARCHIVED_LATE != 0,
            false => now.as_millis() > part.number(Number::Last, doc),
        };
        return Some(Share::of(Figure::ArchivesDue).with(Figure::LateArchives, is_late));
    }
    (is_archived || flags & !INCOMPLETE == basis)
        .then(|| Share::of(Figure::Cases).with(Figure::IncompleteCases, flags & INCOMPLETE != 0))
}
