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

impl ProtoField<LedgerResponse> for QueryResponse {
    fn to_proto(&self) -> LedgerResponse {
        let response = match self {
            Self::Cluster(it) => Sent::Cluster(internal::ClusterResponse { info: it.to_proto() }),
            Self::Evidence(it) => {
                Sent::Evidence(internal::EvidenceResponse { record: it.to_proto() })
            }
            Self::EvidenceSummary(it) => {
                Sent::EvidenceSummary(internal::EvidenceSummaryResponse { evidence: it.to_proto() })
            }
            Self::Upload(it) => Sent::Upload(internal::UploadResponse { session: it.to_proto() }),
            Self::ShardPolicy(it) => Sent::ShardPolicy(it.to_proto()),
            Self::GroupItems(it) => Sent::GroupItems(it.to_proto()),
            Self::RepairCounts(it) => Sent::RepairCounts(it.to_proto()),
            Self::List(page) => Sent::ListEvidence(page.to_proto()),
            Self::Checkpoint(it) => Sent::Checkpoint(it.to_proto()),
            Self::Entries(page) => Sent::Entries(page.to_proto()),
            Self::Inclusion(it) => {
                Sent::Inclusion(internal::InclusionResponse { proof: it.to_proto() })
            }
            Self::Consistency(it) => {
                Sent::Consistency(internal::ConsistencyResponse { proof: it.to_proto() })
            }
            Self::ClusterMap(it) => {
                Sent::ClusterMap(internal::ClusterMapResponse { map: it.to_proto() })
            }
            Self::Damage(page) => Sent::Damage(page.to_proto()),
            Self::LedgerMembers(it) => {
                Sent::LedgerMembers(internal::LedgerMembersResponse { members: it.to_proto() })
            }
            Self::Proof(it) => {
                Sent::Proof(internal::ProofResponse { response: Some(it.to_proto()) })
            }
            Self::Token(it) => Sent::Token(it.to_proto()),
            Self::Maintenance(it) => Sent::Maintenance(it.to_proto()),
            Self::Derived(it) => Sent::Derived(it.to_proto()),
            Self::SignOn(it) => Sent::SignOn(it.to_proto()),
            Self::Inspections(it) => {
                Sent::Inspections(internal::InspectionsResponse { evidence: it.to_proto() })
            }
            Self::Details(it) => {
                Sent::Details(internal::DetailsResponse { evidence: it.to_proto() })
            }
            Self::Found(it) => Sent::Found(it.to_proto()),
            Self::CaseRecordings(it) => {
                Sent::CaseRecordings(internal::CaseRecordingsResponse { recordings: it.to_proto() })
            }
            Self::Filing(it) => {
                Sent::Filing(internal::FilingResponse { response: Some(it.to_proto()) })
            }
            Self::ApprovalKeys(it) => Sent::ApprovalKeys(it.to_proto()),
            Self::Settings(it) => Sent::Settings(it.to_proto()),
            Self::Tasks(it) => Sent::Tasks(it.to_proto()),
            Self::Alarms(it) => Sent::Alarms(internal::Alarms { alarms: it.to_proto() }),
            Self::Standings(it) => {
                Sent::Standings(internal::Standings { standings: it.to_proto() })
            }
            Self::Consequences(it) => Sent::Consequences(it.to_proto()),
            Self::Releases(it) => Sent::Releases(it.to_proto()),
            Self::Staffing(it) => Sent::Staffing(it.to_proto()),
            Self::Accounts(it) => Sent::Accounts(it.to_proto()),
            Self::Invitation(it) => Sent::Invitation(it.to_proto()),
            Self::CopyFailures(it) => {
                Sent::CopyFailures(custos_wire::v1::GetCopyFailuresResponse {
                    failures: it.to_proto(),
                })
            }
            Self::Zone(it) => Sent::Zone(it.to_proto()),
            Self::Links(it) => Sent::Links(internal::LinksResponse { links: it.to_proto() }),
            Self::Permissions(it) => Sent::Permissions(internal::PermissionsResponse {
                names: it.iter().map(|it| format!("{it:?}")).collect(),
            }),
            Self::References(it) => Sent::References(custos_wire::v1::CheckReferencesResponse {
                unknown: it.to_proto(),
            }),
            Self::Preview(it) => Sent::Preview(it.to_proto()),
            Self::Changes(it) => Sent::Changes(it.to_proto()),
            Self::Search(it) => Sent::Search(it.to_proto()),
            Self::Statistics(it) => Sent::Statistics(it.to_proto()),
            Self::Counted(it) => Sent::Counted(it.to_proto()),
            Self::Records(it) => {
                Sent::Records(internal::RecordsResponse { response: Some(it.to_proto()) })
            }
        };
        LedgerResponse { response: Some(response) }
    }

    fn from_proto(sent: LedgerResponse) -> Result<Self, FieldError> {
        Ok(match sent.response.ok_or_else(|| FieldError::required().in_field("response"))? {
            Sent::Cluster(it) => Self::Cluster(field("info", it.info)?),
            Sent::Evidence(it) => Self::Evidence(field("record", it.record)?),
            Sent::EvidenceSummary(it) => Self::EvidenceSummary(field("evidence", it.evidence)?),
            Sent::Upload(it) => Self::Upload(field("session", it.session)?),
            Sent::ShardPolicy(it) => Self::ShardPolicy(field("shard_policy", it)?),
            Sent::GroupItems(it) => Self::GroupItems(field("group_items", it)?),
            Sent::RepairCounts(it) => Self::RepairCounts(field("repair_counts", it)?),
            Sent::ListEvidence(it) => Self::List(field("list_evidence", it)?),
            Sent::Checkpoint(it) => Self::Checkpoint(field("checkpoint", it)?),
            Sent::Entries(it) => Self::Entries(field("entries", it)?),
            Sent::Inclusion(it) => Self::Inclusion(field("proof", it.proof)?),
            Sent::Consistency(it) => Self::Consistency(field("proof", it.proof)?),
            Sent::ClusterMap(it) => {
                let map: Option<Box<ClusterMap>> = field("map", it.map)?;
                map.as_deref().map_or(Ok(()), check_order)?;
                Self::ClusterMap(map)
            }
            Sent::Damage(it) => Self::Damage(field("damage", it)?),
            Sent::LedgerMembers(it) => Self::LedgerMembers(field("members", it.members)?),
            Sent::Proof(it) => Self::Proof(required("response", it.response)?),
            Sent::Token(it) => Self::Token(field("token", it)?),
            Sent::Maintenance(it) => Self::Maintenance(field("maintenance", it)?),
            Sent::SignOn(it) => Self::SignOn(field("sign_on", it)?),
            Sent::Inspections(it) => Self::Inspections(field("evidence", it.evidence)?),
            Sent::Details(it) => Self::Details(field("evidence", it.evidence)?),
            Sent::Found(it) => Self::Found(field("found", it)?),
            Sent::CaseRecordings(it) => Self::CaseRecordings(field("recordings", it.recordings)?),
            Sent::Derived(it) => Self::Derived(field("derived", it)?),
            Sent::Filing(it) => Self::Filing(required("response", it.response)?),
            Sent::ApprovalKeys(it) => Self::ApprovalKeys(field("approval_keys", it)?),
            Sent::Settings(it) => Self::Settings(field("settings", it)?),
            Sent::Tasks(it) => Self::Tasks(field("tasks", it)?),
            Sent::Alarms(it) => Self::Alarms(field("alarms", it.alarms)?),
            Sent::Standings(it) => Self::Standings(field("standings", it.standings)?),
            Sent::Consequences(it) => Self::Consequences(field("consequences", it)?),
            Sent::Releases(it) => Self::Releases(field("releases", it)?),
            Sent::Staffing(it) => Self::Staffing(field("staffing", it)?),
            Sent::Accounts(it) => Self::Accounts(field("accounts", it)?),
            Sent::Invitation(it) => Self::Invitation(field("invitation", it)?),
            Sent::CopyFailures(it) => Self::CopyFailures(field("failures", it.failures)?),
            Sent::Zone(it) => Self::Zone(field("zone", it)?),
            Sent::Links(it) => Self::Links(field("links", it.links)?),
            Sent::Permissions(it) => Self::Permissions(permissions_of(&it.names)),
            Sent::References(it) => Self::References(field("unknown", it.unknown)?),
            Sent::Preview(it) => Self::Preview(field("preview", it)?),
            Sent::Changes(it) => Self::Changes(field("changes", it)?),
            Sent::Search(it) => Self::Search(field("search", it)?),
            Sent::Statistics(it) => Self::Statistics(field("statistics", it)?),
            Sent::Counted(it) => Self::Counted(field("counted", it)?),
            Sent::Records(it) => Self::Records(required("response", it.response)?),
        })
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
