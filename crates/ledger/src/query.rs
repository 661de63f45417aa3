use custos_core::{
    DeletionAuthorization, Descriptor, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex,
    Rejection, RejectionCode, RemovalReason, Rule, Timestamp,
    limits::{PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX},
    records::RecordKind,
    records::{Record, Revision},
    repair::{RepairCounts, SlotSet},
};
use custos_wire::{ProtoField, v1};
use prost::Message;

use crate::{
    ClusterInfo, DamagePage, EntryPage, EvidencePage, GroupItem, GroupPage, KvRead, ListDamage,
    ListEntries, ListEvidence, Query, QueryResponse, ShardPolicy, custody, feed,
    handlers::{
        context::metadata_of, maintenance, moves::known_group, proving, reading::Reader, reject,
        sign_on, tokens,
    },
    records_query::{self, READ_MAX},
    stored::{
        clock, cluster, cluster_map, custody_log, damage,
        evidence::{self, EvidenceLifecycle},
        group_items, ledger_member,
        listing::{self, Listing},
    },
};

/// Bytes after which a page ends early, so that it fits into one gRPC message: 1 MiB.
pub const PAGE_BYTES_MAX: usize = 1 << 20;

/// Answers a query from the state. Items and bytes of every response are limited, and at most
/// 10,000 records are read for a page.
///
/// # Errors
/// A rejection if the reader may not read the requested data (rules R19, R23, R26).
///
/// # Panics
/// If a stored value does not decode.
pub fn query<K: KvRead>(kv: &K, query: &Query) -> Result<QueryResponse, Rejection> {
    match query {
        Query::By { reader, query } => respond(kv, query, Some(&Reader::new(kv, reader)?)),
        _ => respond(kv, query, None),
    }
}

/// Answers a query of `reader`, or of the store itself, which may read everything.
fn respond(
    kv: &impl KvRead,
    query: &Query,
    reader: Option<&Reader<'_>>,
) -> Result<QueryResponse, Rejection> {
    let required_reader = || match reader {
        Some(reader) => Ok(reader),
        None => reject(RejectionCode::FieldRequired, Rule::R26, "reader", "is required"),
    };
    Ok(match query {
        Query::Cluster => QueryResponse::Cluster(cluster::origin(kv).map(|origin| {
            let clock = clock::load(kv).expect("the clock is stored with the cluster");
            ClusterInfo { origin, clock: clock.into(), protocol: cluster::protocol(kv) }
        })),
        Query::Evidence(id) if reader.is_none() => QueryResponse::Evidence(sealed(kv, *id)),
        Query::EvidenceSummary(id) => {
            let found = sealed(kv, *id);
            if let (Some(record), Some(reader)) = (&found, reader) {
                reader.check_evidence(kv, record)?;
            }
            let summary = found.map(|record| Box::new(summary_of(kv, *record, reader)));
            QueryResponse::EvidenceSummary(summary)
        }
        Query::Upload(id) if reader.is_none() => {
            QueryResponse::Upload(match evidence::load(kv, *id) {
                Some(EvidenceLifecycle::Open(session)) => Some(session),
                _ => None,
            })
        }
        Query::ShardPolicy(id) if reader.is_none() => {
            QueryResponse::ShardPolicy(shard_policy(kv, *id))
        }
        Query::GroupItems(page) if reader.is_none() => {
            let item =
                |evidence_id| GroupItem { evidence_id, policy: shard_policy(kv, evidence_id) };
            let items = group_items::page(kv, page).into_iter().map(item).collect();
            QueryResponse::GroupItems(GroupPage {
                group: known_group(kv, page.placement_group)?,
                items,
            })
        }
        Query::RepairCounts { with_usage } => QueryResponse::RepairCounts(RepairCounts {
            usage: if *with_usage { group_items::usage(kv) } else { Vec::new() },
            incomplete: group_items::incomplete_totals(kv),
            damaged_shards: damage::count(kv),
        }),
        Query::Token(query) if reader.is_none() => {
            QueryResponse::Token(Box::new(tokens::access(kv, query)?))
        }
        Query::GroupItems(_)
        | Query::Token(_)
        | Query::Evidence(_)
        | Query::Upload(_)
        | Query::ShardPolicy(_)
        | Query::By { .. } => {
            let reason = "is only available to the store itself";
            return reject(RejectionCode::PermissionDenied, Rule::R23, "query", reason);
        }
        Query::ListEvidence(page) => {
            if let (Some(reader), Some(case)) = (reader, &page.case) {
                reader.check_case(kv, case)?;
            }
            QueryResponse::List(list_evidence(kv, page, reader))
        }
        Query::Changes(page) => QueryResponse::Changes(feed::batch(kv, required_reader()?, page)?),
        Query::Maintenance => QueryResponse::Maintenance(maintenance::status(kv)),
        Query::SignOn => QueryResponse::SignOn(Box::new(sign_on::state(kv))),
        Query::Links => QueryResponse::Links(tokens::links_of(kv, required_reader()?.actor())),
        Query::Permissions(query) => {
            QueryResponse::Permissions(required_reader()?.permissions(kv, query)?)
        }
        Query::Search(_) | Query::Statistics(_) | Query::Counted(_) => {
            return reject(RejectionCode::InvalidState, Rule::R15, "query", "needs a search index");
        }
        Query::Checkpoint => QueryResponse::Checkpoint(custody::checkpoint(kv)),
        Query::Entries(page) => {
            // Zeros after an ID would match the keys of another record.
            if page.record.as_ref().is_some_and(|path| path.contains('\0')) {
                let reason = "has a control character";
                return reject(RejectionCode::InvalidValue, Rule::R26, "record", reason);
            }
            // Leaves name neither persons nor cases, but this list reveals their entries.
            match reader.zip(page.record.as_deref().and_then(|path| path.split_once('/'))) {
                Some((reader, ("person", person))) => reader.check_person(kv, person)?,
                Some((reader, ("case", case))) => reader.check_case(kv, case)?,
                Some((reader, ("hold", id))) => {
                    reader.check_nothing_withheld(kv, RecordKind::Hold, id)?;
                }
                Some((reader, ("disposition", id))) => {
                    reader.check_nothing_withheld(kv, RecordKind::Disposition, id)?;
                }
                _ => {}
            }
            QueryResponse::Entries(list_entries(kv, page, reader))
        }
        Query::Proof(query) => QueryResponse::Proof(proving::respond(kv, query, reader)?),
        Query::ProveInclusion(it) => {
            QueryResponse::Inclusion(custody::inclusion(kv, it.index, it.size).map(Box::new))
        }
        Query::ProveConsistency(it) => {
            QueryResponse::Consistency(custody::consistency(kv, it.old, it.size))
        }
        Query::ClusterMap { newer_than } => {
            let is_newer = cluster_map::epoch(kv) > *newer_than;
            QueryResponse::ClusterMap(is_newer.then(|| Box::new(cluster_map::load(kv))))
        }
        Query::ListDamage(ListDamage { after, limit }) => {
            let limit = page_items(*limit);
            let mut items = damage::page(kv, after.as_ref(), limit + 1);
            let more = items.len() > limit;
            items.truncate(limit);
            QueryResponse::Damage(DamagePage { items, total: damage::count(kv), more })
        }
        Query::LedgerMembers => QueryResponse::LedgerMembers(ledger_member::all(kv)),
        Query::Records(query) => {
            QueryResponse::Records(Box::new(records_query::respond(kv, query, reader)?))
        }
    })
}

/// Returns the number of items of a page; 0 requests the default.
#[must_use]
pub fn page_items(limit: usize) -> usize {
    if limit == 0 { PAGE_ITEMS_DEFAULT } else { limit.min(PAGE_ITEMS_MAX) }
}

pub(crate) fn sealed(kv: &impl KvRead, id: EvidenceId) -> Option<Box<EvidenceRecord>> {
    match evidence::load(kv, id)? {
        EvidenceLifecycle::Sealed(record) => Some(record),
        _ => None,
    }
}

fn shard_policy(kv: &impl KvRead, id: EvidenceId) -> ShardPolicy {
    let nothing = ShardPolicy {
        placement_group: None,
        retain_until: Timestamp::from_millis(0),
        manifest: None,
        deletion: None,
        chunk_bytes: 0,
        incomplete: SlotSet::default(),
        is_restore_unconfirmed: clock::load(kv).is_some_and(|clock| clock.restored.is_some()),
    };
    let deleting = |reason, ledger_index| ShardPolicy {
        deletion: Some(DeletionAuthorization { reason, ledger_index }),
        ..nothing
    };
    match evidence::load(kv, id) {
        None => nothing,
        Some(EvidenceLifecycle::Open(upload)) => ShardPolicy {
            placement_group: Some(upload.placement_group),
            retain_until: upload.retain_until,
            chunk_bytes: upload.chunk_size.bytes(),
            ..nothing
        },
        Some(EvidenceLifecycle::Sealed(record)) => match metadata_of(kv, &record).authorized_at {
            Some(executed) => deleting(RemovalReason::Disposition, executed),
            None => ShardPolicy {
                placement_group: Some(record.placement_group),
                retain_until: record.retain_until,
                manifest: Some(record.manifest_root()),
                chunk_bytes: record.chunk_size.bytes(),
                incomplete: group_items::incomplete(kv, &record).slots,
                ..deleting(RemovalReason::SupersededAttempt, record.seal_index)
            },
        },
        Some(EvidenceLifecycle::Aborted(it)) => {
            deleting(RemovalReason::AbortedUpload, it.abort_index)
        }
        Some(EvidenceLifecycle::Destroyed(it)) => {
            deleting(RemovalReason::Disposition, it.authorization_index)
        }
    }
}

fn list_evidence(
    kv: &impl KvRead,
    page: &ListEvidence,
    reader: Option<&Reader<'_>>,
) -> EvidencePage {
    let listing = match (&page.recording, &page.case) {
        (Some(recording), _) => Listing::Recording(recording),
        (None, Some(case)) => Listing::Case(case),
        (None, None) => Listing::All,
    };
    let limit = page_items(page.limit);
    let mut items = Vec::new();
    let (mut after, mut bytes, mut read) = (page.after, 0, 0);
    loop {
        let ids = listing::page(kv, listing, after, limit + 1);
        let is_last = ids.len() <= limit;
        for id in ids {
            if items.len() == limit || bytes >= PAGE_BYTES_MAX || read == READ_MAX {
                return EvidencePage { items, resume_after: after };
            }
            read += 1;
            after = Some(id);
            let record = sealed(kv, id).expect("listed evidence is sealed");
            if reader.is_none_or(|reader| reader.check_evidence(kv, &record).is_ok()) {
                let summary = summary_of(kv, *record, reader);
                bytes += approximate_bytes(&summary);
                items.push(summary);
            }
        }
        if is_last {
            return EvidencePage { items, resume_after: None };
        }
    }
}

pub(crate) fn summary_of(
    kv: &impl KvRead,
    record: EvidenceRecord,
    reader: Option<&Reader<'_>>,
) -> EvidenceSummary {
    let metadata = records_query::metadata_revision(kv, &record);
    // A station may read how its upload was assigned, but no later changes.
    let is_readable =
        metadata.log_index == record.seal_index || reader.is_none_or(Reader::reads_changes);
    EvidenceSummary { metadata: Some(metadata).filter(|_| is_readable), ..record.into() }
}

/// Returns the size of a record in a response.
#[must_use]
pub fn encoded_bytes(revision: &Revision) -> usize {
    ProtoField::<v1::Revision>::to_proto(revision).encoded_len()
}

/// Estimates the encoded size of evidence from its variable texts.
#[must_use]
pub fn approximate_bytes(evidence: &EvidenceSummary) -> usize {
    let corrected = match evidence.metadata.as_ref().map(|it| &it.record) {
        Some(Record::Evidence(it)) => it.descriptor.as_ref(),
        _ => None,
    };
    800 + corrected.into_iter().chain([&evidence.descriptor]).map(text_bytes).sum::<usize>()
}

fn text_bytes(descriptor: &Descriptor) -> usize {
    let texts = [
        &descriptor.recorder,
        &descriptor.case,
        &descriptor.location,
        &descriptor.note,
        &descriptor.file_name,
        &descriptor.media_type,
        &descriptor.recording,
        &descriptor.source,
        &descriptor.document,
        &descriptor.signed_by,
        &descriptor.landmark,
        &descriptor.recipient,
        &descriptor.consent,
        &descriptor.recorder_signature,
    ];
    let texts: usize = texts.into_iter().flatten().map(String::len).sum();
    let officers: usize = descriptor.officers.iter().map(|officer| officer.len() + 4).sum();
    texts + officers
}

fn list_entries(kv: &impl KvRead, page: &ListEntries, reader: Option<&Reader<'_>>) -> EntryPage {
    let limit = page_items(page.limit);
    let indexes = match (page.evidence_id, &page.record) {
        (Some(id), _) => custody_log::indexes_of(kv, id, page.from, limit + 1),
        (None, Some(path)) => custody_log::indexes_of_record(kv, path, page.from, limit + 1),
        (None, None) => {
            let end = custody_log::size(kv).min(page.from.0.saturating_add(limit as u64 + 1));
            (page.from.0..end).map(LogIndex).collect()
        }
    };
    let mut items = Vec::new();
    let mut bytes = 0;
    for index in indexes {
        if items.len() == limit || bytes >= PAGE_BYTES_MAX {
            return EntryPage { items, next: Some(index) };
        }
        let mut entry = custody::entry_at(kv, index).expect("the log has no gaps");
        if let Some(reader) = reader {
            reader.redact(kv, &mut entry);
        }
        // Names of parameters have at most 24 bytes.
        let parameters = entry.parameters.0.iter().map(|(_, value)| value.len() + 32);
        bytes += entry.leaf.len() + parameters.sum::<usize>() + 100;
        items.push(entry);
    }
    EntryPage { items, next: None }
}
