//! Invariants of the ledger after each sequence.

use std::collections::BTreeSet;

use custos_core::{
    CustodyEntry, CustodyEvent, EvidenceId, LogIndex,
    records::{
        CaseName, CaseState, ClockQuery, DispositionState, GrantState, HistoryPage, ListPage,
        Record, RecordKind, RecordList, RecordName, Revision,
    },
};
use custos_ledger::{GetDestructionRecord, GetRetentionStatus, ListEvidence, MemoryKv};

use crate::{
    reference::{EvidenceLifecycle, Missing, Model},
    run::{Failure, World, ask, ensure, entries},
};

pub(crate) fn check(world: &World) -> Result<(), Failure> {
    let (kv, model) = (&world.kv, &world.model);
    check_records(kv, model)?;
    check_lists(kv, model)?;
    check_retention(kv, model)?;
    check_cases(kv, model)?;
    check_clock(kv, model)?;
    let log = entries(kv, LogIndex(0), None, None);
    check_entries_of(kv, &log)?;
    check_complete(kv, &log)?;
    check_data_keys(kv, model)?;
    check_destroyed(kv, model, &log)
}

fn list(kv: &MemoryKv, list: RecordList, kind: Option<RecordKind>) -> Vec<Revision> {
    let page = ListPage { list, kind, org_unit: None, prefix: None, after: None, limit: 1000 };
    let page = ask(kv, page);
    assert_eq!(page.next, None, "the records of a sequence fit on a page");
    page.items
}

/// The ledger and the model have the same records.
fn check_records(kv: &MemoryKv, model: &Model) -> Result<(), Failure> {
    let expected = model.records();
    for kind in RecordKind::ALL {
        let mut is: Vec<Record> =
            list(kv, RecordList::All, Some(*kind)).into_iter().map(|it| it.record).collect();
        is.sort_by(|one, other| one.id().cmp(other.id()));
        let expected: Vec<&Record> = expected.iter().filter(|it| it.kind() == *kind).collect();
        ensure(is.iter().eq(expected.iter().copied()), &format!("records: {kind}"), || {
            let wrong = is.iter().zip(&expected).find(|(is, expected)| is != *expected);
            let counts = (is.len(), expected.len());
            format!("{counts:?}, first difference: {wrong:?}")
        })?;
        for it in &expected {
            let found = ask(kv, RecordName { kind: *kind, id: it.id().to_owned() });
            let found = found.expect("it is listed");
            ensure(found.record == **it, &format!("record: {kind}"), || {
                format!("ledger: {found:?}\nmodel: {it:?}")
            })?;
            check_history(kv, &found)?;
        }
    }
    Ok(())
}

/// The history has every version of a record.
fn check_history(kv: &MemoryKv, now: &Revision) -> Result<(), Failure> {
    let (kind, id) = (now.record.kind(), now.record.id().to_owned());
    let versions = ask(kv, HistoryPage { kind, id, after: 0, limit: 1000 }).items;
    // Evidence that was never assigned or changed has version 0, which is not stored.
    if now.version == 0 && kind == RecordKind::Evidence && versions.is_empty() {
        return Ok(());
    }
    let is_whole = (1..).zip(&versions).all(|(number, it)| it.version == number)
        && versions.last() == Some(now)
        && versions.windows(2).all(|pair| pair[0].log_index < pair[1].log_index);
    ensure(is_whole, &format!("history: {kind}"), || format!("{now:?}\n{versions:?}"))
}

/// The log returns exactly the entries about one record or one evidence item.
fn check_entries_of(kv: &MemoryKv, log: &[CustodyEntry]) -> Result<(), Failure> {
    let records: BTreeSet<&String> = log.iter().filter_map(|it| it.record.as_ref()).collect();
    for record in records {
        let found = entries(kv, LogIndex(0), None, Some(record.clone()));
        let expected = log.iter().filter(|it| it.record.as_ref() == Some(record));
        ensure(found.iter().eq(expected), "log: the entries about a record", || {
            format!("{record}: {found:?}")
        })?;
    }
    let evidence: BTreeSet<EvidenceId> = log.iter().filter_map(|it| it.evidence_id).collect();
    for id in evidence {
        let found = entries(kv, LogIndex(0), Some(id), None);
        let expected = log.iter().filter(|it| it.evidence_id == Some(id));
        ensure(found.iter().eq(expected), "log: the entries about evidence", || {
            format!("{id}: {found:?}")
        })?;
    }
    Ok(())
}

/// The work lists have the records that the model expects.
fn check_lists(kv: &MemoryKv, model: &Model) -> Result<(), Failure> {
    let sealed = || model.evidence.keys().filter_map(|id| model.sealed(*id));
    let unassigned = sealed().filter(|it| it.metadata.case.is_none());
    let expired = sealed().filter(|it| model.is_over(it) && it.metadata.disposition.is_none());
    let closed = || model.cases.values().filter(|it| it.state == CaseState::Closed);
    let overdue = closed().filter(|it| it.archive_due.is_some_and(|due| due < model.now));
    let active_holds = model.holds.iter().filter(|it| it.released.is_none());
    let waiting = model.grants.iter().filter(|it| it.state == GrantState::Pending);
    let pending = model
        .dispositions
        .iter()
        .filter(|it| !matches!(it.state, DispositionState::Done | DispositionState::Cancelled));
    let lists: [(RecordList, BTreeSet<&String>); 7] = [
        (RecordList::Unassigned, unassigned.map(|it| &it.metadata.id).collect()),
        (RecordList::RetentionExpired, expired.map(|it| &it.metadata.id).collect()),
        (RecordList::ArchiveDue, closed().map(|it| &it.id).collect()),
        (RecordList::ArchiveOverdue, overdue.map(|it| &it.id).collect()),
        (RecordList::HoldsToReview, active_holds.map(|it| &it.id).collect()),
        (RecordList::GrantsPending, waiting.map(|it| &it.id).collect()),
        (RecordList::DispositionsPending, pending.map(|it| &it.id).collect()),
    ];
    for (which, expected) in lists {
        let items = list(kv, which, None);
        let is: BTreeSet<&str> = items.iter().map(|it| it.record.id()).collect();
        let is_same = is.iter().copied().eq(expected.iter().map(|id| id.as_str()));
        ensure(is_same && is.len() == items.len(), &format!("list: {which}"), || {
            format!("ledger: {is:?}\nmodel: {expected:?}")
        })?;
    }
    Ok(())
}

/// Retention and holds of each evidence item are those of the model.
fn check_retention(kv: &MemoryKv, model: &Model) -> Result<(), Failure> {
    for evidence in model.evidence.keys().copied() {
        let Some(sealed) = model.sealed(evidence) else { continue };
        let is = ask(kv, GetRetentionStatus(evidence));
        let expected = model.keep_until(sealed);
        ensure(is.retain_until == expected, "retention: retain_until", || {
            format!("ledger: {is:?}\nmodel: {expected} {sealed:?}")
        })?;
        ensure(
            is.retention_expired == model.is_over(sealed),
            "retention: retention_expired",
            || format!("ledger: {is:?}\nmodel: compliance_time {}", model.compliance_time()),
        )?;
        let holds: BTreeSet<&str> = is.holds.iter().map(|it| it.record.id()).collect();
        let expected: BTreeSet<&str> = model.holds_on(evidence).map(|it| it.id.as_str()).collect();
        ensure(holds == expected, "retention: holds", || {
            format!("ledger: {holds:?}\nmodel: {expected:?} of {:?} on {sealed:?}", model.holds)
        })?;
        ensure(is.disposition == sealed.metadata.disposition, "retention: disposition", || {
            format!("ledger: {is:?}\nmodel: {:?}", sealed.metadata)
        })?;
    }
    Ok(())
}

/// The report of each case counts the evidence as the model does.
fn check_cases(kv: &MemoryKv, model: &Model) -> Result<(), Failure> {
    for case in model.cases.values() {
        let is = ask(kv, CaseName { case: case.id.clone() });
        let stages = model.stages_of(case.case_type);
        let counts: Vec<_> =
            stages.iter().map(|stage| (*stage, model.filed_under(&case.id, *stage))).collect();
        let counted: Vec<_> =
            is.stages.iter().map(|it| (it.stage, (it.items, it.audio_visual))).collect();
        ensure(counts == counted, "case: counts of evidence", || {
            format!("ledger: {is:?}\nmodel: {counts:?}")
        })?;
        let lacks = match case.state {
            custos_core::records::CaseState::Archived => !case.archived_without.is_empty(),
            _ => model.missing_in(case) != Missing::Nothing,
        };
        // The model has no continuity of recordings, which has its own tests.
        let is_lacking = is.missing_items.iter().any(|it| it.rule() != custos_core::Rule::R5);
        ensure(lacks == is_lacking, "case: missing evidence", || {
            format!("ledger: {is:?}\nmodel: {:?}", model.missing_in(case))
        })?;
    }
    Ok(())
}

fn check_clock(kv: &MemoryKv, model: &Model) -> Result<(), Failure> {
    let is = ask(kv, ClockQuery { limit: 0 });
    let is_same = is.time == model.now
        && is.compliance_time == model.compliance_time()
        && is.unconfirmed_ms == model.unconfirmed_ms
        && is.proposed_time == model.proposed_time
        && is.restored == model.restored
        && is.confirmed_by == model.confirmed_by;
    ensure(is_same, "clock", || {
        let times = (model.now, model.unconfirmed_ms, model.proposed_time);
        let by = (&model.restored, &model.confirmed_by);
        format!("ledger: {is:?}\nmodel: {times:?} {by:?}")
    })
}

/// Accepted minus destroyed equals present (invariant I5), according to the custody log alone.
fn check_complete(kv: &MemoryKv, log: &[CustodyEntry]) -> Result<(), Failure> {
    let about = |action: CustodyEvent| -> BTreeSet<EvidenceId> {
        log.iter()
            .filter(|entry| entry.action == action)
            .filter_map(|entry| entry.evidence_id)
            .collect()
    };
    let (accepted, destroyed) = (about(CustodyEvent::Sealed), about(CustodyEvent::Destroyed));
    let page = ask(kv, ListEvidence { after: None, limit: 1000, case: None, recording: None });
    let present: BTreeSet<EvidenceId> = page.items.iter().map(|it| it.evidence_id).collect();
    ensure(
        destroyed.is_subset(&accepted),
        "I5: evidence was destroyed without being accepted",
        || format!("{destroyed:?} of {accepted:?}"),
    )?;
    let rest: BTreeSet<EvidenceId> = accepted.difference(&destroyed).copied().collect();
    ensure(rest == present, "I5: the log and the list of evidence differ", || {
        format!("log: {rest:?}\nlisting: {present:?}")
    })
}

/// The data key exists until the upload is aborted or the evidence is destroyed.
fn check_data_keys(kv: &MemoryKv, model: &Model) -> Result<(), Failure> {
    let keys = kv.keys().filter(|key| key[0] == 0x13);
    let is: BTreeSet<&[u8]> = keys.map(|key| &key[3..]).collect();
    let has_key = |id: &&EvidenceId| model.evidence[id].is_open() || model.sealed(**id).is_some();
    let expected: BTreeSet<&[u8]> =
        model.evidence.keys().filter(has_key).map(|id| &id.as_bytes()[..]).collect();
    ensure(is == expected, "I8: data keys", || format!("ledger: {is:?}\nmodel: {expected:?}"))
}

/// Evidence is destroyed only after its retention (invariant I3) and by three persons (I8).
fn check_destroyed(kv: &MemoryKv, model: &Model, log: &[CustodyEntry]) -> Result<(), Failure> {
    for evidence in model.evidence.values() {
        let EvidenceLifecycle::Destroyed(destroyed) = &evidence.lifecycle else { continue };
        let record = ask(kv, GetDestructionRecord(evidence.id));
        let of = |index: LogIndex| &log[usize::try_from(index.0).expect("small")];
        let is_right = record.disposition == destroyed.disposition
            && record.sealed_at == of(destroyed.record.seal_index).time
            && record.seal_index == destroyed.record.seal_index
            && record.blake3 == destroyed.record.parts.blake3
            && record.size == destroyed.record.parts.size
            && Some(record.authorization_index) == destroyed.authorized_at
            && of(record.authorization_index).action == CustodyEvent::DispositionExecuted
            && of(record.destruction_index).action == CustodyEvent::Destroyed
            && of(record.destruction_index).time == record.destroyed_at;
        ensure(is_right, "destruction_record", || format!("{record:?}\nmodel: {destroyed:?}"))?;
        ensure(
            of(record.authorization_index).time >= destroyed.kept_until
                && record.destroyed_at >= destroyed.kept_until,
            "I3: destroyed before the end of its retention",
            || format!("{record:?}\nmodel: {destroyed:?}"),
        )?;
        let name = RecordName { kind: RecordKind::Disposition, id: record.disposition.clone() };
        let Some(Record::Disposition(it)) = ask(kv, name).map(|it| it.record) else {
            panic!("no disposition {}", record.disposition);
        };
        let persons: BTreeSet<&str> = it
            .approvals
            .iter()
            .chain([&it.proposed])
            .map(|attribution| attribution.actor.as_str())
            .collect();
        let roles: BTreeSet<_> = it.approvals.iter().map(|attribution| attribution.role).collect();
        ensure(
            persons.len() == 3 && roles.len() == 2 && it.approvals.len() == 2,
            "I8: destroyed by fewer than three persons or two roles",
            || format!("{it:?}"),
        )?;
    }
    Ok(())
}
