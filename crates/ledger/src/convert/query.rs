//! Queries, as processes of the cluster send them to each other.

use custos_core::{DiskId, ShardKey, search::Search, statistics::ListCounted};
use custos_wire::{FieldError, ProtoField, proto_message};
use prost::Message;

use super::{decode, field, required};
use crate::{
    DecodeError, ListChanges, ListDamage, ListEntries, ListEvidence, Query,
    feed::Position,
    proto::internal::{
        self, ChangeListing, DamageListing, DamagePosition, EntryListing, EvidenceListing,
        LedgerQuery, LedgerQueryBy, Nothing, RecordsQuery, ledger_query::Query as Sent,
    },
};

proto_message!(ListEvidence => EvidenceListing {
    after, limit, recording,
} renamed { case as case_id });
proto_message!(ListEntries => EntryListing { from, limit, evidence_id, record });
proto_message!(ListDamage => DamageListing { after, limit });
proto_message!(ListChanges => ChangeListing { feed, position });
proto_message!(ListCounted => internal::CountedListing { figure, after, limit } required { filter });

impl ProtoField<internal::Search> for Search {
    fn to_proto(&self) -> internal::Search {
        let (filter, refinement) = self.filter.to_proto();
        let (after, limit) = (self.after.to_proto(), self.limit.to_proto());
        internal::Search { filter, refinement, oldest_first: self.oldest_first, after, limit }
    }

    fn from_proto(sent: internal::Search) -> Result<Self, FieldError> {
        Ok(Self {
            filter: ProtoField::from_proto((sent.filter, sent.refinement))?,
            oldest_first: sent.oldest_first,
            after: field("after", sent.after)?,
            limit: field("limit", sent.limit)?,
        })
    }
}

impl ProtoField<String> for Position {
    fn to_proto(&self) -> String {
        self.to_string()
    }

    fn from_proto(sent: String) -> Result<Self, FieldError> {
        Self::parse(&sent).ok_or_else(|| {
            FieldError::new("is neither the position of a response nor the number of an entry")
        })
    }
}

impl ProtoField<DamagePosition> for (DiskId, ShardKey) {
    fn to_proto(&self) -> DamagePosition {
        DamagePosition { disk_id: self.0.to_proto(), key: Some(self.1.to_proto()) }
    }

    fn from_proto(sent: DamagePosition) -> Result<Self, FieldError> {
        Ok((field("disk_id", sent.disk_id)?, required("key", sent.key)?))
    }
}

impl Query {
    /// Encodes the query as `custos.internal.v1.LedgerQuery`.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Decodes the result of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The bytes are not a query that this software knows.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode::<LedgerQuery, _>("LedgerQuery", bytes)
    }
}

impl ProtoField<LedgerQuery> for Query {
    fn to_proto(&self) -> LedgerQuery {
        let query = match self {
            Self::Cluster => Sent::Cluster(Nothing {}),
            Self::Evidence(id) => Sent::Evidence(id.to_proto()),
            Self::EvidenceSummary(id) => Sent::EvidenceSummary(id.to_proto()),
            Self::Upload(id) => Sent::Upload(id.to_proto()),
            Self::ShardPolicy(id) => Sent::ShardPolicy(id.to_proto()),
            Self::ListEvidence(it) => Sent::ListEvidence(it.to_proto()),
            Self::GroupItems(it) => Sent::GroupItems(it.to_proto()),
            Self::RepairCounts { with_usage } => Sent::RepairCounts(*with_usage),
            Self::Checkpoint => Sent::Checkpoint(Nothing {}),
            Self::Entries(it) => Sent::Entries(it.to_proto()),
            Self::ProveInclusion(it) => Sent::ProveInclusion(it.to_proto()),
            Self::ProveConsistency(it) => Sent::ProveConsistency(it.to_proto()),
            Self::Proof(it) => Sent::Proof(internal::ProofQuery { query: Some(it.to_proto()) }),
            Self::ClusterMap { newer_than } => Sent::ClusterMap(newer_than.0),
            Self::ListDamage(it) => Sent::ListDamage(it.to_proto()),
            Self::LedgerMembers => Sent::LedgerMembers(Nothing {}),
            Self::Token(it) => Sent::Token(it.to_proto()),
            Self::Maintenance => Sent::Maintenance(Nothing {}),
            Self::Derived(it) => {
                Sent::Derived(internal::DerivedQuery { query: Some(it.to_proto()) })
            }
            Self::SignOn => Sent::SignOn(Nothing {}),
            Self::Inspections(it) => {
                Sent::Inspections(internal::InspectionsQuery { evidence: it.to_proto() })
            }
            Self::Details(it) => {
                Sent::Details(internal::InspectionsQuery { evidence: it.to_proto() })
            }
            Self::Find(it) => Sent::Find(it.to_proto()),
            Self::CaseRecordings(it) => Sent::CaseRecordings(it.clone()),
            Self::Filing(it) => Sent::Filing(internal::FilingQuery { query: Some(it.to_proto()) }),
            Self::ApprovalKeys => Sent::ApprovalKeys(Nothing {}),
            Self::Settings => Sent::Settings(Nothing {}),
            Self::Tasks(it) => Sent::Tasks(it.to_proto()),
            Self::Alarms(now) => Sent::Alarms(now.to_proto()),
            Self::FindEntries(it) => Sent::FindEntries(it.to_proto()),
            Self::Standings(it) => Sent::Standings(it.to_proto()),
            Self::Consequences(it) => Sent::Consequences(it.to_proto()),
            Self::Releases => Sent::Releases(Nothing {}),
            Self::Staffing => Sent::Staffing(Nothing {}),
            Self::Accounts(it) => Sent::Accounts(it.to_proto()),
            Self::Invitation(it) => Sent::Invitation(it.to_proto()),
            Self::CopyFailures(it) => {
                Sent::CopyFailures(custos_wire::v1::GetCopyFailuresRequest { copies: it.clone() })
            }
            Self::Zone(it) => Sent::Zone(it.to_proto()),
            Self::Links => Sent::Links(Nothing {}),
            Self::Permissions(it) => Sent::Permissions(it.to_proto()),
            Self::References(it) => Sent::References(it.to_proto()),
            Self::Preview(it) => Sent::Preview(it.to_proto()),
            Self::Changes(it) => Sent::Changes(it.to_proto()),
            Self::Search(it) => Sent::Search(it.to_proto()),
            Self::Statistics(it) => Sent::Statistics(it.to_proto()),
            Self::Counted(it) => Sent::Counted(it.to_proto()),
            Self::Records(it) => Sent::Records(RecordsQuery { query: Some(it.to_proto()) }),
            Self::By { reader, query } => Sent::By(Box::new(LedgerQueryBy {
                reader: Some(reader.to_proto()),
                query: Some(Box::new(query.to_proto())),
            })),
        };
        LedgerQuery { query: Some(query) }
    }

    fn from_proto(sent: LedgerQuery) -> Result<Self, FieldError> {
        Ok(match sent.query.ok_or_else(|| FieldError::required().in_field("query"))? {
            Sent::Cluster(Nothing {}) => Self::Cluster,
            Sent::Evidence(it) => Self::Evidence(field("evidence", it)?),
            Sent::EvidenceSummary(it) => Self::EvidenceSummary(field("evidence_summary", it)?),
            Sent::Upload(it) => Self::Upload(field("upload", it)?),
            Sent::ShardPolicy(it) => Self::ShardPolicy(field("shard_policy", it)?),
            Sent::ListEvidence(it) => Self::ListEvidence(field("list_evidence", it)?),
            Sent::GroupItems(it) => Self::GroupItems(field("group_items", it)?),
            Sent::RepairCounts(with_usage) => Self::RepairCounts { with_usage },
            Sent::Checkpoint(Nothing {}) => Self::Checkpoint,
            Sent::Entries(it) => Self::Entries(field("entries", it)?),
            Sent::ProveInclusion(it) => Self::ProveInclusion(field("prove_inclusion", it)?),
            Sent::ProveConsistency(it) => Self::ProveConsistency(field("prove_consistency", it)?),
            Sent::Proof(it) => Self::Proof(required("query", it.query)?),
            Sent::ClusterMap(it) => Self::ClusterMap { newer_than: field("cluster_map", it)? },
            Sent::ListDamage(it) => Self::ListDamage(field("list_damage", it)?),
            Sent::LedgerMembers(Nothing {}) => Self::LedgerMembers,
            Sent::Token(it) => Self::Token(field("token", it)?),
            Sent::Maintenance(Nothing {}) => Self::Maintenance,
            Sent::SignOn(Nothing {}) => Self::SignOn,
            Sent::Inspections(it) => Self::Inspections(field("evidence", it.evidence)?),
            Sent::Details(it) => Self::Details(field("evidence", it.evidence)?),
            Sent::Find(it) => Self::Find(field("find", it)?),
            Sent::CaseRecordings(it) => Self::CaseRecordings(it),
            Sent::Derived(it) => Self::Derived(required("query", it.query)?),
            Sent::Filing(it) => Self::Filing(required("query", it.query)?),
            Sent::ApprovalKeys(Nothing {}) => Self::ApprovalKeys,
            Sent::Settings(Nothing {}) => Self::Settings,
            Sent::Tasks(it) => Self::Tasks(field("tasks", it)?),
            Sent::Alarms(it) => Self::Alarms(field("alarms", it)?),
            Sent::FindEntries(it) => Self::FindEntries(field("find_entries", it)?),
            Sent::Standings(it) => Self::Standings(field("standings", it)?),
            Sent::Consequences(it) => Self::Consequences(field("consequences", it)?),
            Sent::Releases(Nothing {}) => Self::Releases,
            Sent::Staffing(Nothing {}) => Self::Staffing,
            Sent::Accounts(it) => Self::Accounts(field("accounts", it)?),
            Sent::Invitation(it) => Self::Invitation(field("invitation", it)?),
            Sent::CopyFailures(it) => Self::CopyFailures(it.copies),
            Sent::Zone(it) => Self::Zone(field("zone", it)?),
            Sent::Links(Nothing {}) => Self::Links,
            Sent::Permissions(it) => Self::Permissions(field("permissions", it)?),
            Sent::References(it) => Self::References(field("references", it)?),
            Sent::Preview(it) => Self::Preview(field("preview", it)?),
            Sent::Changes(it) => Self::Changes(field("changes", it)?),
            Sent::Search(it) => Self::Search(field("search", it)?),
            Sent::Statistics(it) => Self::Statistics(field("statistics", it)?),
            Sent::Counted(it) => Self::Counted(field("counted", it)?),
            Sent::Records(it) => Self::Records(required("query", it.query)?),
            Sent::By(it) => {
                // A nested `By` would let the sender choose between two readers.
                let is_plain = |it: &LedgerQuery| !matches!(it.query, Some(Sent::By(_)));
                let query = it.query.map(|it| *it).filter(is_plain);
                Self::By {
                    reader: required("reader", it.reader)?,
                    query: required("query", query)?,
                }
            }
        })
    }
}
