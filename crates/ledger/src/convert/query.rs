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
        LedgerQuery, LedgerQueryBy, RecordsQuery, ledger_query::Query as Sent,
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

alternatives! {
    Query => LedgerQuery.query
    plain {
        Evidence, EvidenceSummary, Upload, ShardPolicy, ListEvidence, GroupItems, Entries,
        ProveInclusion, ProveConsistency, ListDamage, Token, Find, CaseRecordings, Tasks, Alarms,
        FindEntries, Standings, Consequences, Accounts, Invitation, Zone, Permissions, References,
        Preview, Changes, Search, Statistics, Counted,
    }
    empty {
        Cluster, Checkpoint, LedgerMembers, Maintenance, SignOn, ApprovalKeys, Settings, Releases,
        Staffing, Links,
    }
    wrapped {
        Inspections: internal::InspectionsQuery.evidence,
        Details: internal::InspectionsQuery.evidence,
        CopyFailures: custos_wire::v1::GetCopyFailuresRequest.copies,
    }
    nested {
        Proof: internal::ProofQuery,
        Derived: internal::DerivedQuery,
        Filing: internal::FilingQuery,
        Records: RecordsQuery,
    }
    others_to {
        Self::RepairCounts { with_usage } => Sent::RepairCounts(*with_usage),
        Self::ClusterMap { newer_than } => Sent::ClusterMap(newer_than.0),
        Self::By { reader, query } => Sent::By(Box::new(LedgerQueryBy {
            reader: Some(reader.to_proto()),
            query: Some(Box::new(query.to_proto())),
        })),
    }
    others_from {
        Sent::RepairCounts(with_usage) => Self::RepairCounts { with_usage },
        Sent::ClusterMap(it) => Self::ClusterMap { newer_than: field("cluster_map", it)? },
        Sent::By(it) => {
            // A nested `By` would let the sender choose between two readers.
            let is_plain = |it: &LedgerQuery| !matches!(it.query, Some(Sent::By(_)));
            let query = it.query.map(|it| *it).filter(is_plain);
            Self::By {
                reader: required("reader", it.reader)?,
                query: required("query", query)?,
            }
        }
    }
}
