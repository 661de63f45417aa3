//! Reads of the state: the types of all queries, lists of records, the change feed, and the
//! catalogue from which the search index is built.
//!
//! Start at [`query()`], which passes each query to the folder of its topic.

pub mod audit;
pub mod catalogue;
pub mod feed;
pub mod finding;
pub mod preview;
pub(crate) mod records;
mod remembered;
pub mod staffing;
pub mod tasks;
pub(crate) mod types;

use custos_core::{
    Rejection, RejectionCode, Rule,
    limits::{PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX},
    records::{RecordKind, Revision},
    repair::RepairCounts,
};
use custos_wire::{ProtoField, v1};
use prost::Message;

use crate::{
    ClusterInfo, KvRead, Query, QueryResponse,
    access::{
        account_handlers, invitations, keys, reading::Reader, sign_on_handlers, token_handlers,
    },
    apply::checks::reject,
    cases::recordings,
    cluster::{
        alarms, maintenance_handlers,
        queries::{list_damage, list_group, repair_counts},
    },
    custody::{
        self, proving,
        queries::{check_entries, list_entries},
    },
    derived,
    evidence::{
        copies, details, inspections,
        queries::{list_evidence, sealed, shard_policy, summary_of},
        zones,
    },
    references,
    retention::settings,
    standing,
    stored::{
        cluster::{self, cluster_map, group_items, ledger_member},
        evidence::{self, EvidenceLifecycle},
        retention::{clock, clock_errors},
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
    let kv = &remembered::Remembered::new(kv);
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
            let doubtful_entries = clock_errors::doubtful_times(kv, &clock).0;
            let protocol = cluster::protocol(kv);
            ClusterInfo { origin, clock: clock.into(), doubtful_entries, protocol }
        })),
        Query::Evidence(id) if reader.is_none() => {
            QueryResponse::Evidence(sealed(kv, *id).or_else(|| derived::files::record(kv, *id)))
        }
        Query::EvidenceSummary(id) => QueryResponse::EvidenceSummary(match sealed(kv, *id) {
            Some(record) => {
                reader.map_or(Ok(()), |reader| reader.check_evidence(kv, &record))?;
                Some(Box::new(summary_of(kv, *record, reader)))
            }
            None => derived::reading::summary(kv, *id, reader)?,
        }),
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
            QueryResponse::GroupItems(list_group(kv, page)?)
        }
        Query::RepairCounts { with_usage } => {
            let usage = if *with_usage { group_items::usage(kv) } else { Vec::new() };
            QueryResponse::RepairCounts(RepairCounts { usage, ..repair_counts(kv) })
        }
        Query::Token(query) if reader.is_none() => {
            QueryResponse::Token(Box::new(token_handlers::access(kv, query)?))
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
        Query::Maintenance => QueryResponse::Maintenance(maintenance_handlers::status(kv)),
        Query::ApprovalKeys => QueryResponse::ApprovalKeys(keys::approval_keys(kv, reader)),
        Query::Settings => QueryResponse::Settings(settings::current(kv)),
        Query::Tasks(query) => QueryResponse::Tasks(tasks::list(kv, required_reader()?, query)?),
        Query::Alarms(now) => QueryResponse::Alarms(alarms::all(kv, *now)),
        Query::CopyFailures(ids) => {
            QueryResponse::CopyFailures(copies::failures(kv, required_reader()?, ids)?)
        }
        Query::Accounts(query) => {
            QueryResponse::Accounts(account_handlers::list(kv, required_reader()?.actor(), query))
        }
        Query::Invitation(query) => QueryResponse::Invitation(invitations::describe(kv, query)),
        Query::SignOn => QueryResponse::SignOn(Box::new(sign_on_handlers::state(kv))),
        Query::Preview(query) => {
            QueryResponse::Preview(preview::respond(kv, required_reader()?.actor(), query)?)
        }
        Query::Inspections(ids) => {
            QueryResponse::Inspections(inspections::respond(kv, required_reader()?, ids)?)
        }
        Query::Details(ids) => {
            QueryResponse::Details(details::respond(kv, required_reader()?, ids)?)
        }
        Query::CaseRecordings(case) => {
            QueryResponse::CaseRecordings(recordings::respond(kv, required_reader()?, case)?)
        }
        Query::Find(query) => {
            QueryResponse::Found(finding::respond(kv, required_reader()?, query)?)
        }
        Query::Zone(name) => QueryResponse::Zone(zones::of_device(kv, required_reader()?, name)?),
        Query::Filing(query) => {
            QueryResponse::Filing(crate::filing::queries::respond(kv, required_reader(), query)?)
        }
        Query::Derived(query) => {
            QueryResponse::Derived(Box::new(derived::respond(kv, required_reader(), query)?))
        }
        Query::Links => {
            QueryResponse::Links(token_handlers::links_of(kv, required_reader()?.actor()))
        }
        Query::References(query) => {
            QueryResponse::References(references::unknown(kv, required_reader()?, query)?)
        }
        Query::Permissions(query) => {
            QueryResponse::Permissions(required_reader()?.permissions(kv, query)?)
        }
        Query::Search(_) | Query::Statistics(_) | Query::Counted(_) => {
            return reject(RejectionCode::InvalidState, Rule::R15, "query", "needs a search index");
        }
        Query::Checkpoint => QueryResponse::Checkpoint(custody::checkpoint(kv)),
        Query::Entries(page) => {
            check_entries(kv, page, reader)?;
            QueryResponse::Entries(list_entries(kv, page, reader))
        }
        Query::FindEntries(query) => {
            let reader = required_reader()?.actor();
            QueryResponse::Entries(audit::LogSummary::default().find(kv, reader, query)?)
        }
        Query::Standings(query) => {
            QueryResponse::Standings(standing::reading::respond(kv, required_reader()?, query)?)
        }
        Query::Consequences(query) => {
            let reader = required_reader()?;
            QueryResponse::Consequences(standing::consequences::respond(kv, reader, query)?)
        }
        Query::Releases => {
            let reader = required_reader()?.actor();
            QueryResponse::Releases(audit::LogSummary::default().releases(kv, reader)?)
        }
        Query::Staffing => {
            QueryResponse::Staffing(required_reader()?.directory(kv, RecordKind::Person).collect())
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
        Query::ListDamage(page) => QueryResponse::Damage(list_damage(kv, page)),
        Query::LedgerMembers => QueryResponse::LedgerMembers(ledger_member::all(kv)),
        Query::Records(query) => {
            QueryResponse::Records(Box::new(records::respond(kv, query, reader)?))
        }
    })
}

/// Returns the number of items of a page; 0 requests the default.
#[must_use]
pub fn page_items(limit: usize) -> usize {
    if limit == 0 { PAGE_ITEMS_DEFAULT } else { limit.min(PAGE_ITEMS_MAX) }
}

/// Returns the size of a record in a response.
#[must_use]
pub fn encoded_bytes(revision: &Revision) -> usize {
    ProtoField::<v1::Revision>::to_proto(revision).encoded_len()
}
