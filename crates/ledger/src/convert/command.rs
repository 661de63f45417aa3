//! Commands, as the Raft log stores them.

use custos_core::{ShardDamage, records::GrantScope};
use custos_wire::{FieldError, ProtoField, proto_message};

use super::{evidence::Layout, field, required, version};
use crate::{
    Command, DecodeError, Envelope, ViewRequest,
    proofs::Publication,
    proto::{self, envelope::Command as Stored},
};

/// Version of the `Envelope` message that this software writes.
const ENVELOPE_VERSION: u32 = 1;

proto_message!(Envelope => proto::Envelope {
    request_id, entry_salt, signature,
} required { actor, command } header { version });

pub(crate) fn stored_envelope(envelope: &Envelope) -> proto::Envelope {
    proto::Envelope { version: ENVELOPE_VERSION, ..envelope.to_proto() }
}

pub(crate) fn envelope_of(stored: proto::Envelope) -> Result<Envelope, DecodeError> {
    const M: &str = "Envelope";
    version(M, stored.version, ENVELOPE_VERSION)?;
    Envelope::from_proto(stored).map_err(|error| DecodeError::Field { message: M, error })
}

impl ProtoField<Stored> for Command {
    fn to_proto(&self) -> Stored {
        match self {
            Self::InitCluster { origin, policy, production, protocol } => {
                Stored::InitCluster(proto::InitCluster {
                    origin: origin.clone(),
                    policy: Some(policy.to_proto()),
                    production: *production,
                    protocol: *protocol,
                })
            }
            Self::OpenUpload {
                upload_key,
                evidence_id,
                descriptor,
                profile,
                chunk_size,
                placement_group,
                wrapped_key,
                gateway,
                recognition,
            } => {
                let layout = Layout {
                    profile: *profile,
                    chunk_size: *chunk_size,
                    placement_group: *placement_group,
                };
                Stored::OpenUpload(proto::OpenUpload {
                    upload_key: upload_key.to_proto(),
                    evidence_id: evidence_id.to_proto(),
                    descriptor: Some(descriptor.to_proto()),
                    layout: Some(layout.to_proto()),
                    wrapped_key: wrapped_key.clone(),
                    gateway: gateway.clone(),
                    recognition: recognition.to_proto(),
                })
            }
            Self::Seal { evidence_id, parts, written } => Stored::Seal(proto::Seal {
                evidence_id: evidence_id.to_proto(),
                parts: Some(parts.to_proto()),
                written: Some(written.to_proto()),
            }),
            Self::AbortUpload { evidence_id, reason } => Stored::AbortUpload(proto::AbortUpload {
                evidence_id: evidence_id.to_proto(),
                reason: reason.clone(),
            }),
            Self::RecordView(it) => Stored::RecordView(proto::RecordView {
                evidence_id: it.evidence_id.to_proto(),
                start: it.start,
                end: it.end,
                purpose: it.purpose.clone(),
                scope: (it.scope != GrantScope::View).then(|| it.scope.name().to_owned()),
                grant: it.grant.clone(),
            }),
            Self::ConfirmReadBack(it) => Stored::ConfirmReadBack(it.to_proto()),
            Self::RegisterNode { node_id, name, endpoint, labels, run, signing_key } => {
                Stored::RegisterNode(proto::RegisterNode {
                    node_id: node_id.to_proto(),
                    name: name.clone(),
                    endpoint: endpoint.clone(),
                    labels: Some(labels.to_proto()),
                    run: run.to_proto(),
                    signing_key: signing_key.to_proto(),
                })
            }
            Self::RegisterDisks { node_id, disks } => Stored::RegisterDisks(proto::RegisterDisks {
                node_id: node_id.to_proto(),
                disks: disks.to_proto(),
            }),
            Self::RemoveDisk { disk_id, reason } => Stored::RemoveDisk(proto::RemoveDisk {
                disk_id: disk_id.to_proto(),
                reason: reason.clone(),
            }),
            Self::ReleaseDisk { disk_id, reason } => Stored::ReleaseDisk(proto::ReleaseDisk {
                disk_id: disk_id.to_proto(),
                reason: reason.clone(),
            }),
            Self::RevokeNode { identity, reason } => Stored::RevokeNode(proto::RevokeNode {
                identity: identity.to_proto(),
                reason: reason.clone(),
            }),
            Self::CreatePlacementGroups { placement_groups, planned_at } => {
                Stored::CreatePlacementGroups(proto::CreatePlacementGroups {
                    placement_groups: placement_groups.to_proto(),
                    planned_at: planned_at.0,
                })
            }
            Self::ReportDamage { disk_id, damage } => Stored::ReportDamage(proto::ReportDamage {
                disk_id: disk_id.to_proto(),
                key: Some(damage.key.to_proto()),
                what: damage.what.clone(),
            }),
            Self::RecordRejection { caller, call, evidence_id } => {
                Stored::RecordRejection(proto::RecordRejection {
                    caller: caller.clone(),
                    call: call.clone(),
                    evidence_id: evidence_id.to_proto(),
                })
            }
            Self::ReportRepair { disk_id, key } => Stored::ReportRepair(proto::ReportRepair {
                disk_id: disk_id.to_proto(),
                key: Some(key.to_proto()),
            }),
            Self::AdoptKey { key_id } => {
                Stored::AdoptKey(proto::AdoptKey { key_id: key_id.to_proto() })
            }
            Self::AdmitLedgerMember { token, name, endpoint } => {
                Stored::AdmitLedgerMember(proto::AdmitLedgerMember {
                    token: token.to_proto(),
                    name: name.clone(),
                    endpoint: endpoint.clone(),
                })
            }
            Self::RetireLedgerMember { id, reason } => {
                Stored::RetireLedgerMember(proto::RetireLedgerMember {
                    member_id: id.0,
                    reason: reason.clone(),
                })
            }
            Self::Records { command, expected_revision } => {
                Stored::Records(proto::RecordsCommand {
                    command: Some(command.to_proto()),
                    expected_revision: *expected_revision,
                })
            }
            Self::Repair(it) => {
                Stored::Repair(proto::RepairCommand { command: Some(it.to_proto()) })
            }
            Self::Token(it) => Stored::Token(proto::TokenCommand { command: Some(it.to_proto()) }),
            Self::RecordWatch { feed, from } => Stored::RecordWatch(proto::RecordWatch {
                feed: feed.to_proto(),
                from: from.to_proto(),
            }),
            Self::Publish(Publication::KeySet(note)) => {
                Stored::PublishKeySet(proto::PublishKeySet { note: note.clone() })
            }
            Self::Publish(Publication::Checkpoint(note)) => {
                Stored::PublishCheckpoint(proto::PublishCheckpoint { note: note.clone() })
            }
            Self::Publish(Publication::Endorsement(it)) => {
                Stored::PublishEndorsement(it.to_proto())
            }
            Self::RecoverEvidence(it) => Stored::RecoverEvidence(it.to_proto()),
            Self::Maintenance(command) => {
                Stored::Maintenance(proto::MaintenanceCommand { command: Some(command.to_proto()) })
            }
            Self::Derived(command) => {
                Stored::Derived(proto::DerivedCommand { command: Some(command.to_proto()) })
            }
            Self::AdvanceClock => Stored::AdvanceClock(proto::AdvanceClock {}),
            Self::RecordBackup => Stored::RecordBackup(proto::RecordBackup {}),
            Self::RestoreLedger { token, source } => Stored::RestoreLedger(proto::RestoreLedger {
                token: token.to_proto(),
                source: source.clone(),
            }),
        }
    }

    fn from_proto(stored: Stored) -> Result<Self, FieldError> {
        Ok(match stored {
            Stored::InitCluster(it) => Self::InitCluster {
                origin: it.origin,
                policy: required("policy", it.policy)?,
                production: it.production,
                protocol: it.protocol,
            },
            Stored::OpenUpload(it) => {
                let Layout { profile, chunk_size, placement_group } =
                    required("layout", it.layout)?;
                Self::OpenUpload {
                    upload_key: field("upload_key", it.upload_key)?,
                    evidence_id: field("evidence_id", it.evidence_id)?,
                    descriptor: required("descriptor", it.descriptor)?,
                    profile,
                    chunk_size,
                    placement_group,
                    wrapped_key: it.wrapped_key,
                    gateway: it.gateway,
                    recognition: field("recognition", it.recognition)?,
                }
            }
            Stored::Seal(it) => Self::Seal {
                evidence_id: field("evidence_id", it.evidence_id)?,
                parts: required("parts", it.parts)?,
                written: field("written", it.written.unwrap_or_default())?,
            },
            Stored::AbortUpload(it) => Self::AbortUpload {
                evidence_id: field("evidence_id", it.evidence_id)?,
                reason: it.reason,
            },
            Stored::RecordView(it) => Self::RecordView(ViewRequest {
                evidence_id: field("evidence_id", it.evidence_id)?,
                start: it.start,
                end: it.end,
                purpose: it.purpose,
                scope: match &it.scope {
                    Some(name) => name
                        .parse::<GrantScope>()
                        .map_err(|error| FieldError::new(error).in_field("scope"))?,
                    None => GrantScope::View,
                },
                grant: it.grant,
            }),
            Stored::ConfirmReadBack(it) => Self::ConfirmReadBack(field("confirm_read_back", it)?),
            Stored::RegisterNode(it) => Self::RegisterNode {
                node_id: field("node_id", it.node_id)?,
                name: it.name,
                endpoint: it.endpoint,
                labels: required("labels", it.labels)?,
                run: field("run", it.run)?,
                signing_key: field("signing_key", it.signing_key)?,
            },
            Stored::RegisterDisks(it) => Self::RegisterDisks {
                node_id: field("node_id", it.node_id)?,
                disks: field("disks", it.disks)?,
            },
            Stored::RemoveDisk(it) => {
                Self::RemoveDisk { disk_id: field("disk_id", it.disk_id)?, reason: it.reason }
            }
            Stored::ReleaseDisk(it) => {
                Self::ReleaseDisk { disk_id: field("disk_id", it.disk_id)?, reason: it.reason }
            }
            Stored::RevokeNode(it) => {
                Self::RevokeNode { identity: field("identity", it.identity)?, reason: it.reason }
            }
            Stored::CreatePlacementGroups(it) => Self::CreatePlacementGroups {
                placement_groups: field("placement_groups", it.placement_groups)?,
                planned_at: field("planned_at", it.planned_at)?,
            },
            Stored::ReportDamage(it) => Self::ReportDamage {
                disk_id: field("disk_id", it.disk_id)?,
                damage: ShardDamage { key: required("key", it.key)?, what: it.what },
            },
            Stored::RecordRejection(it) => Self::RecordRejection {
                caller: it.caller,
                call: it.call,
                evidence_id: field("evidence_id", it.evidence_id)?,
            },
            Stored::ReportRepair(it) => Self::ReportRepair {
                disk_id: field("disk_id", it.disk_id)?,
                key: required("key", it.key)?,
            },
            Stored::AdoptKey(it) => Self::AdoptKey { key_id: field("key_id", it.key_id)? },
            Stored::AdmitLedgerMember(it) => Self::AdmitLedgerMember {
                token: field("token", it.token)?,
                name: it.name,
                endpoint: it.endpoint,
            },
            Stored::RetireLedgerMember(it) => Self::RetireLedgerMember {
                id: field("member_id", it.member_id)?,
                reason: it.reason,
            },
            Stored::Records(it) => Self::Records {
                command: required("command", it.command)?,
                expected_revision: it.expected_revision,
            },
            Stored::RecordWatch(it) => {
                Self::RecordWatch { feed: field("feed", it.feed)?, from: field("from", it.from)? }
            }
            Stored::Repair(it) => Self::Repair(required("command", it.command)?),
            Stored::Maintenance(it) => Self::Maintenance(required("command", it.command)?),
            Stored::Derived(it) => Self::Derived(required("command", it.command)?),
            Stored::Token(it) => Self::Token(required("command", it.command)?),
            Stored::PublishKeySet(it) => Self::Publish(Publication::KeySet(it.note)),
            Stored::PublishCheckpoint(it) => Self::Publish(Publication::Checkpoint(it.note)),
            Stored::PublishEndorsement(it) => {
                Self::Publish(Publication::Endorsement(field("publish_endorsement", it)?))
            }
            Stored::RecoverEvidence(it) => Self::RecoverEvidence(field("recover_evidence", it)?),
            Stored::AdvanceClock(proto::AdvanceClock {}) => Self::AdvanceClock,
            Stored::RecordBackup(proto::RecordBackup {}) => Self::RecordBackup,
            Stored::RestoreLedger(it) => {
                Self::RestoreLedger { token: field("token", it.token)?, source: it.source }
            }
        })
    }
}
