//! Queries on records: single records, their revisions, work lists and reports.

use std::collections::BTreeMap;

use custos_core::{
    EvidenceId, EvidenceRecord, Rejection, RejectionCode, Rule, Timestamp,
    records::{
        ListPage, Record, RecordKind, RecordList, RecordPage, RecordsQuery, RecordsResponse,
        Revision,
    },
};
use data_encoding::HEXLOWER_PERMISSIVE as HEX;

use super::{PAGE_BYTES_MAX, encoded_bytes, page_items};
use crate::{
    KvRead,
    access::{
        approvals,
        permissions::Permission,
        reading::{Reader, unit_of_record},
        withholding,
    },
    apply::{
        checks::{check_count, reject},
        context::{is_within, known, known_case, metadata_of, sealed},
    },
    cases::case_report,
    retention::{
        dispositions, policy,
        queries::{destruction_record, status_of},
        retention_status,
    },
    stored::{
        evidence::listing::{self, Listing},
        filing::recorder_seen,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
        retention::clock,
    },
};

/// Most records that are read for one page. If few of them match, the page is short or empty, but
/// has a next page.
pub(crate) const READ_MAX: usize = 10_000;
/// As the prefix of the pending grants or dispositions, it selects those of the units in which the
/// reader decides. Dispositions then lack their items and reasons, whose clearance is slow to check.
pub const TO_DECIDE: &str = "to-decide";
/// Dispositions are large, so those of one proposer are sought only among this many newest ones.
const RECENT_DISPOSITIONS: usize = 200;
const DAY_MS: i64 = 86_400_000;

/// Answers a query of `reader`, or of the store itself, which may read everything.
pub(crate) fn respond(
    kv: &impl KvRead,
    query: &RecordsQuery,
    reader: Option<&Reader<'_>>,
) -> Result<RecordsResponse, Rejection> {
    let check = |found: Option<&Revision>| match (found, reader) {
        (Some(found), Some(reader)) => reader.check_record(kv, &found.record),
        _ => Ok(()),
    };
    let Some(clock) = clock::load(kv) else {
        return reject(RejectionCode::NotFound, Rule::R10, "cluster", "is not initialized");
    };
    let mut response = match query {
        RecordsQuery::Record(name) => {
            let found = current(kv, name.kind, &name.id);
            check(found.as_ref())?;
            RecordsResponse::Records(RecordPage { items: found.into_iter().collect(), next: None })
        }
        RecordsQuery::History(page) => {
            check(current(kv, page.kind, &page.id).as_ref())?;
            let limit = page_items(page.limit as usize);
            let mut items = revisions::history(kv, page.kind, &page.id, page.after, limit + 1);
            let more = items.len() > limit;
            items.truncate(limit);
            let next = items.last().filter(|_| more).map(|last| last.version.to_string());
            RecordsResponse::Records(RecordPage { items, next })
        }
        RecordsQuery::List(page) => RecordsResponse::Records(list(kv, page, reader)?),
        RecordsQuery::RetentionStatus(name) => {
            RecordsResponse::RetentionStatus(status_of(kv, name.evidence, &clock, reader)?)
        }
        RecordsQuery::Case(name) => {
            let case = known_case(kv, &name.case)?;
            check(revisions::load(kv, RecordKind::Case, &name.case).as_ref())?;
            RecordsResponse::Case(case_report::report(kv, &policy::current(kv), &case))
        }
        RecordsQuery::Sample(name) => {
            let (kind, id) = (RecordKind::Sample, &name.sample);
            let found = known(revisions::load(kv, kind, id), Rule::R16, "sample", kind, id)?;
            check(Some(&found))?;
            let Some(reader) = reader else {
                return reject(RejectionCode::FieldRequired, Rule::R26, "reader", "is required");
            };
            RecordsResponse::Sample(Box::new(reader.sample_report(kv, found)))
        }
        RecordsQuery::Signing(query) => {
            RecordsResponse::Signing(approvals::context(kv, clock, query)?)
        }
        RecordsQuery::Clock(_) => RecordsResponse::Clock(clock.into()),
        RecordsQuery::DestructionRecord(name) => {
            RecordsResponse::DestructionRecord(destruction_record(kv, name.evidence, reader)?)
        }
    };
    match (reader, &mut response) {
        (Some(reader), RecordsResponse::Records(page)) => reader.withhold(kv, &mut page.items),
        (Some(reader), RecordsResponse::RetentionStatus(it)) => reader.withhold(kv, &mut it.holds),
        _ => {}
    }
    Ok(response)
}

/// Returns the current revision of a record.
fn current(kv: &impl KvRead, kind: RecordKind, id: &str) -> Option<Revision> {
    revisions::load(kv, kind, id).or_else(|| match kind {
        RecordKind::Evidence => current_metadata(kv, id.parse().ok()?),
        _ => None,
    })
}

fn current_metadata(kv: &impl KvRead, id: EvidenceId) -> Option<Revision> {
    Some(metadata_revision(kv, &sealed(kv, id).ok()?))
}

/// Returns the current metadata of evidence. Its revision is 0 if it was not changed since the
/// evidence was sealed.
pub(crate) fn metadata_revision(kv: &impl KvRead, record: &EvidenceRecord) -> Revision {
    let id = record.evidence_id.to_string();
    revisions::load(kv, RecordKind::Evidence, &id).unwrap_or_else(|| Revision {
        version: 0,
        changed_at: record.sealed_at,
        changed_by: crate::custody::actor_name(&record.actor),
        log_index: record.seal_index,
        record: Record::Evidence(metadata_of(kv, record)),
    })
}

/// A position in a list, with its record if that belongs to the list.
pub(crate) struct Candidate<T = Revision> {
    pub(crate) position: String,
    pub(crate) record: Option<T>,
}

fn list(
    kv: &impl KvRead,
    page: &ListPage,
    reader: Option<&Reader<'_>>,
) -> Result<RecordPage, Rejection> {
    reader.map_or(Ok(()), |reader| reader.check_reads(kv))?;
    let needed = match page.list {
        _ if page.prefix.as_deref() != Some(TO_DECIDE) => None,
        RecordList::GrantsPending => Some(Permission::Decide),
        RecordList::DispositionsPending => Some(Permission::CancelDisposition),
        _ => None,
    };
    let mut within = BTreeMap::new();
    let mut is_shown = |it: &Revision| {
        let is_of_unit = page.org_unit.as_deref().is_none_or(|above| {
            unit_of_record(&it.record).is_some_and(|unit| {
                *within.entry(unit.to_owned()).or_insert_with(|| is_within(kv, unit, above))
            })
        });
        is_of_unit
            && reader.is_none_or(|reader| {
                let in_unit = needed.zip(unit_of_record(&it.record));
                in_unit.is_none_or(|(needed, unit)| reader.may_in(kv, needed, unit))
                    && reader.check_record(kv, &it.record).is_ok()
            })
    };
    let limit = page_items(page.limit as usize);
    let mut items = Vec::new();
    let mut after = page.after.clone();
    let (mut read, mut bytes) = (0, 0);
    loop {
        // A list with few matches is read in growing steps.
        let wanted = (limit + 1).max(read / 4).min(1000);
        let candidates = candidates(kv, page, after.as_deref(), wanted)?;
        let is_last = candidates.len() < wanted;
        for Candidate { position, record } in candidates {
            if items.len() == limit || read == READ_MAX || bytes >= PAGE_BYTES_MAX {
                return Ok(RecordPage { items, next: after });
            }
            read += 1;
            after = Some(position);
            if let Some(mut shown) = record.filter(&mut is_shown) {
                if needed.is_some() {
                    withholding::keep_only(&mut shown.record, |_| false);
                }
                bytes += encoded_bytes(&shown);
                items.push(shown);
            }
        }
        if is_last {
            return Ok(RecordPage { items, next: None });
        }
    }
}

/// Returns up to `wanted` candidates after the position `after`.
fn candidates(
    kv: &impl KvRead,
    page: &ListPage,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate>, Rejection> {
    let clock = clock::load(kv).expect("the clock is stored with the cluster");
    let indexed = |index: &SecondaryIndex<'_>, kind| by_index(kv, index, kind, after, wanted);
    match page.list {
        RecordList::All => {
            let Some(kind) = page.kind else {
                let reason = "is required for the list of all records";
                return reject(RejectionCode::FieldRequired, Rule::I10, "kind", reason);
            };
            let prefix = page.prefix.as_deref().unwrap_or_default();
            if kind == RecordKind::Evidence {
                return by_evidence(kv, after, wanted, |id| {
                    id.to_string().starts_with(prefix).then(|| current_metadata(kv, id))?
                });
            }
            Ok(by_id(revisions::page(kv, kind, prefix, after, wanted), |_| true))
        }
        RecordList::Unassigned => {
            let mut found = indexed(&SecondaryIndex::Unassigned, RecordKind::Evidence)?;
            for candidate in &mut found {
                let id = EvidenceId::from_slice(&parse_position(&candidate.position)?);
                candidate.record = id.and_then(|id| current_metadata(kv, id));
            }
            Ok(found)
        }
        RecordList::ArchiveDue => indexed(&SecondaryIndex::ArchiveDue, RecordKind::Case),
        RecordList::ArchiveOverdue => {
            let mut found = indexed(&SecondaryIndex::ArchiveDue, RecordKind::Case)?;
            for candidate in &mut found {
                let due = record_index::time_of(&parse_position(&candidate.position)?);
                candidate.record.take_if(|_| due.is_none_or(|due| due >= clock.time));
            }
            Ok(found)
        }
        RecordList::HoldsToReview => {
            // The prefix `case/ID` spares the page of a case reading all holds.
            let case = page.prefix.as_deref().and_then(|it| it.strip_prefix("case/"));
            let index = case.map_or(SecondaryIndex::HoldReview, SecondaryIndex::HoldsOfCase);
            indexed(&index, RecordKind::Hold)
        }
        RecordList::GrantsPending => indexed(&SecondaryIndex::GrantsPending, RecordKind::Grant),
        RecordList::ChangesPending => indexed(&SecondaryIndex::ChangesPending, RecordKind::Change),
        RecordList::KeysRecovered => indexed(&SecondaryIndex::KeysRecovered, RecordKind::Key),
        RecordList::FindingsOpen => indexed(&SecondaryIndex::FindingsOpen, RecordKind::Finding),
        RecordList::GrantsNewest | RecordList::FindingsNewest | RecordList::SamplesNewest => {
            let kind = match page.list {
                RecordList::FindingsNewest => RecordKind::Finding,
                RecordList::SamplesNewest => RecordKind::Sample,
                _ if page.kind == Some(RecordKind::Disposition) => RecordKind::Disposition,
                _ => RecordKind::Grant,
            };
            let end = match after {
                Some(text) => text.parse().or_else(|_| invalid_position())?,
                None => u64::MAX,
            };
            let is_shown = |it: &Revision| match (&it.record, &page.prefix) {
                (Record::Grant(grant), Some(holder)) => grant.holder == *holder,
                (Record::Disposition(it), Some(proposer)) => it.proposed.actor == *proposer,
                _ => true,
            };
            let (numbers, ids): (Vec<_>, Vec<_>) = if kind == RecordKind::Disposition
                && page.prefix.is_some()
            {
                let recent = revisions::ids_before(kv, kind, u64::MAX).take(RECENT_DISPOSITIONS);
                recent.filter(|it| it.0 < end).take(wanted).unzip()
            } else {
                revisions::ids_before(kv, kind, end).take(wanted).unzip()
            };
            let candidate = |(number, found): (u64, Option<Revision>)| Candidate {
                position: number.to_string(),
                record: found.filter(is_shown),
            };
            Ok(numbers
                .into_iter()
                .zip(revisions::load_adjacent(kv, kind, &ids))
                .map(candidate)
                .collect())
        }
        RecordList::DispositionsPending => {
            // The prefix `evidence/ID+ID` spares a proposal reading all other dispositions.
            match page.prefix.as_deref().and_then(|it| it.strip_prefix("evidence/")) {
                Some(items) => dispositions_of(kv, items, after, wanted),
                None => indexed(&SecondaryIndex::DispositionsPending, RecordKind::Disposition),
            }
        }
        RecordList::RecordersSilent => {
            let days = i64::from(policy::current(kv).recorder_silent_days);
            let since = Timestamp::from_millis(clock.time.as_millis() - days * DAY_MS);
            let found = revisions::page(kv, RecordKind::Recorder, "", after, wanted);
            Ok(by_id(found, |it| is_silent(kv, it, since)))
        }
        RecordList::RetentionExpired => by_evidence(kv, after, wanted, |id| {
            let record = sealed(kv, id).ok()?;
            let metadata = metadata_revision(kv, &record);
            let Record::Evidence(it) = &metadata.record else { return None };
            let is_expired = it.disposition.is_none()
                && retention_status::retain_until(kv, &record, it).0 <= clock.compliance_time();
            is_expired.then_some(metadata)
        }),
    }
}

fn dispositions_of(
    kv: &impl KvRead,
    items: &str,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate>, Rejection> {
    check_count("prefix", items.split('+').count(), dispositions::ITEMS_MAX)?;
    let (after, mut found) = (after.map(parse_position).transpose()?, BTreeMap::new());
    for id in items.split('+').filter_map(|it| it.parse::<EvidenceId>().ok()) {
        let index = SecondaryIndex::DispositionOf(id);
        found.extend(record_index::page(kv, &index, after.as_deref(), wanted));
    }
    Ok(found.into_iter().take(wanted).map(|it| load(kv, RecordKind::Disposition, it)).collect())
}

fn is_silent(kv: &impl KvRead, recorder: &Revision, since: Timestamp) -> bool {
    let Record::Recorder(it) = &recorder.record else { return false };
    let last = recorder_seen::load(kv, &it.id).unwrap_or(recorder.changed_at);
    it.active && last < since
}

fn by_id(found: Vec<Revision>, belongs: impl Fn(&Revision) -> bool) -> Vec<Candidate> {
    let candidate = |it: Revision| Candidate {
        position: it.record.id().to_owned(),
        record: Some(it).filter(&belongs),
    };
    found.into_iter().map(candidate).collect()
}

fn by_evidence(
    kv: &impl KvRead,
    after: Option<&str>,
    wanted: usize,
    record: impl Fn(EvidenceId) -> Option<Revision>,
) -> Result<Vec<Candidate>, Rejection> {
    let after =
        after.map(|text| text.parse::<EvidenceId>().or_else(|_| invalid_position())).transpose()?;
    let ids = listing::page(kv, Listing::All, after, wanted);
    let candidate = |id: EvidenceId| Candidate { position: id.to_string(), record: record(id) };
    Ok(ids.into_iter().map(candidate).collect())
}

fn by_index(
    kv: &impl KvRead,
    index: &SecondaryIndex<'_>,
    kind: RecordKind,
    after: Option<&str>,
    wanted: usize,
) -> Result<Vec<Candidate>, Rejection> {
    let after = after.map(parse_position).transpose()?;
    let found = record_index::page(kv, index, after.as_deref(), wanted);
    Ok(found.into_iter().map(|it| load(kv, kind, it)).collect())
}

fn load(kv: &impl KvRead, kind: RecordKind, (position, id): (Vec<u8>, String)) -> Candidate {
    Candidate { position: HEX.encode(&position), record: revisions::load(kv, kind, &id) }
}

fn parse_position(text: &str) -> Result<Vec<u8>, Rejection> {
    HEX.decode(text.as_bytes()).or_else(|_| invalid_position())
}

pub(crate) fn invalid_position<T>() -> Result<T, Rejection> {
    reject(RejectionCode::InvalidValue, Rule::I10, "page_token", "is not the end of a page")
}
