//! Query responses, as processes of the cluster send them to each other.

use custos_core::{
    ClusterMap, DeletionAuthorization, InclusionProof, ManifestRoot,
    feed::{Change, ChangeBatch},
    search::SearchPage,
    statistics::CountedPage,
};
use custos_wire::{FieldError, ProtoField, proto_message};
use prost::Message;

use super::{decode, field, required, tokens::permissions_of};
use crate::{
    ClusterInfo, ConsistencyProof, DamagePage, DecodeError, EntryPage, EvidencePage, QueryResponse,
    ShardPolicy,
    proto::internal::{self, LedgerResponse, ledger_response::Response as Sent},
};

proto_message!(ClusterInfo => internal::ClusterInfo { origin, doubtful_entries, protocol } required { clock });
proto_message!(ShardPolicy => internal::ShardPolicy {
    placement_group, manifest, deletion, is_restore_unconfirmed, chunk_bytes, incomplete,
} renamed { retain_until as retain_until_ms });
proto_message!(ManifestRoot => internal::ManifestRoot { chunks, salt, digest, recovery_bytes });
proto_message!(DeletionAuthorization => internal::DeletionAuthorization { reason, ledger_index });
proto_message!(EvidencePage => internal::EvidencePage { items, resume_after });
proto_message!(EntryPage => internal::EntryPage { items, next });
proto_message!(DamagePage => internal::DamagePage { items, total, more });
proto_message!(ChangeBatch => internal::ChangeBatch { reset, changes, position, current });
proto_message!(Change => internal::Change { kind, log_index, id, evidence, case });
proto_message!(SearchPage => internal::SearchPage { results, next, total_size, log_size });
proto_message!(CountedPage => internal::CountedPage { records, next });
proto_message!(InclusionProof => internal::InclusionProof {
    index, leaf, path,
} required { checkpoint });
proto_message!(ConsistencyProof => internal::ConsistencyProof {
    old, path,
} required { checkpoint });

impl QueryResponse {
    /// Encodes the response as `custos.internal.v1.LedgerResponse`.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Decodes the result of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The bytes are not a response that this software knows.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode::<LedgerResponse, _>("LedgerResponse", bytes)
    }
}

alternatives! {
    QueryResponse => LedgerResponse.response
    plain {
        ShardPolicy, GroupItems, RepairCounts, Checkpoint, Entries, Damage, Token, Maintenance,
        Derived, SignOn, Found, ApprovalKeys, Settings, Tasks, Consequences, Releases, Staffing,
        Accounts, Invitation, Zone, Preview, Changes, Search, Statistics, Counted,
    }
    empty {}
    wrapped {
        Cluster: internal::ClusterResponse.info,
        Evidence: internal::EvidenceResponse.record,
        EvidenceSummary: internal::EvidenceSummaryResponse.evidence,
        Upload: internal::UploadResponse.session,
        Inclusion: internal::InclusionResponse.proof,
        Consistency: internal::ConsistencyResponse.proof,
        LedgerMembers: internal::LedgerMembersResponse.members,
        Inspections: internal::InspectionsResponse.evidence,
        Details: internal::DetailsResponse.evidence,
        CaseRecordings: internal::CaseRecordingsResponse.recordings,
        Alarms: internal::Alarms.alarms,
        Standings: internal::Standings.standings,
        CopyFailures: custos_wire::v1::GetCopyFailuresResponse.failures,
        Links: internal::LinksResponse.links,
        References: custos_wire::v1::CheckReferencesResponse.unknown,
    }
    nested {
        Proof: internal::ProofResponse,
        Filing: internal::FilingResponse,
        Records: internal::RecordsResponse,
    }
    others_to {
        Self::List(page) => Sent::ListEvidence(page.to_proto()),
        Self::ClusterMap(it) => {
            Sent::ClusterMap(internal::ClusterMapResponse { map: it.to_proto() })
        }
        Self::Permissions(it) => Sent::Permissions(internal::PermissionsResponse {
            names: it.iter().map(|it| format!("{it:?}")).collect(),
        }),
    }
    others_from {
        Sent::ListEvidence(it) => Self::List(field("list_evidence", it)?),
        Sent::ClusterMap(it) => {
            let map: Option<Box<ClusterMap>> = field("map", it.map)?;
            map.as_deref().map_or(Ok(()), check_order)?;
            Self::ClusterMap(map)
        }
        Sent::Permissions(it) => Self::Permissions(permissions_of(&it.names)),
    }
}

/// Lookups in the cluster map are binary searches.
fn check_order(map: &ClusterMap) -> Result<(), FieldError> {
    let lists = [
        ("nodes", map.nodes.is_sorted_by_key(|it| it.node_id)),
        ("disks", map.disks.is_sorted_by_key(|it| it.disk_id)),
        ("placement_groups", map.placement_groups.is_sorted_by_key(|it| it.placement_group_id)),
    ];
    match lists.into_iter().find(|(_, is_sorted)| !is_sorted) {
        Some((field, _)) => Err(FieldError::new("is not in order of ID").in_field(field)),
        None => Ok(()),
    }
}
