//! `0x10 ‖ partition ‖ evidence ID` → `EvidenceLifecycle`: one record for each evidence item,
//! created when its upload is opened.

pub(crate) mod data_key;
pub(crate) mod details;
pub(crate) mod duplicates;
pub(crate) mod inspections;
pub(crate) mod listing;
pub(crate) mod medium_failures;
pub(crate) mod uploads;
pub(crate) mod zones;

use custos_core::{
    Actor, Blake3Hash, EvidenceId, EvidenceRecord, LogIndex, Sha256Hash, Timestamp, UploadSession,
    records::{Classification, DestructionRecord},
};
use custos_wire::{FieldError, ProtoField, proto_message, proto_oneof};

use super::{load_message, partitioned_key, prefix, save_message};
use crate::{Kv, KvRead, convert::required, proto};

/// State of an evidence item, with the data that the ledger keeps in this state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum EvidenceLifecycle {
    Open(Box<UploadSession>),
    Sealed(Box<EvidenceRecord>),
    /// A sealed derived file. Code that asks for sealed evidence does not find it.
    Derived(Box<EvidenceRecord>),
    /// Aborted before it was sealed.
    Aborted(AbortedUpload),
    Destroyed(Box<DestroyedEvidence>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AbortedUpload {
    pub(crate) actor: Actor,
    pub(crate) aborted_at: Timestamp,
    pub(crate) abort_index: LogIndex,
    /// The evidence that has the same content and has taken its place.
    pub(crate) duplicate_of: Option<EvidenceId>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DestroyedEvidence {
    /// Actor who uploaded the evidence.
    pub(crate) actor: Actor,
    pub(crate) size: u64,
    pub(crate) blake3: Blake3Hash,
    pub(crate) sha256: Sha256Hash,
    pub(crate) sealed_at: Timestamp,
    pub(crate) seal_index: LogIndex,
    pub(crate) disposition: String,
    pub(crate) authorization_index: LogIndex,
    pub(crate) destroyed_at: Timestamp,
    pub(crate) destruction_index: LogIndex,
    /// The effective classification before the destruction. It still protects the entries of the
    /// custody log.
    pub(crate) classification: Classification,
    pub(crate) org_unit: Option<String>,
    /// When its retention ended. Protocol 1 does not record that.
    pub(crate) retained_until: Option<Timestamp>,
}

proto_message!(AbortedUpload => proto::AbortedUpload {
    abort_index, duplicate_of,
} required { actor } renamed { aborted_at as aborted_at_ms });
proto_message!(DestroyedEvidence => proto::DestroyedEvidence {
    size, blake3, sha256, seal_index, disposition, authorization_index, destruction_index, org_unit,
} required { actor, classification }
  renamed { sealed_at as sealed_at_ms, destroyed_at as destroyed_at_ms, retained_until as retained_until_ms });
proto_oneof!(EvidenceLifecycle => proto::evidence_lifecycle::Lifecycle {
    Open, Sealed, Derived, Aborted, Destroyed,
});

impl ProtoField<proto::EvidenceLifecycle> for EvidenceLifecycle {
    fn to_proto(&self) -> proto::EvidenceLifecycle {
        proto::EvidenceLifecycle { lifecycle: Some(self.to_proto()) }
    }

    fn from_proto(stored: proto::EvidenceLifecycle) -> Result<Self, FieldError> {
        required("lifecycle", stored.lifecycle)
    }
}

impl EvidenceLifecycle {
    /// Returns the actor who opened the upload.
    pub(crate) fn actor(&self) -> &Actor {
        match self {
            Self::Open(session) => &session.actor,
            Self::Sealed(record) | Self::Derived(record) => &record.actor,
            Self::Aborted(aborted) => &aborted.actor,
            Self::Destroyed(destroyed) => &destroyed.actor,
        }
    }
}

impl DestroyedEvidence {
    pub(crate) fn destruction_record(
        self,
        evidence: EvidenceId,
        backup_days: u32,
    ) -> DestructionRecord {
        DestructionRecord {
            backups_until: self.destroyed_at.plus_days(backup_days),
            evidence,
            size: self.size,
            blake3: self.blake3,
            sha256: self.sha256,
            sealed_at: self.sealed_at,
            seal_index: self.seal_index,
            disposition: self.disposition,
            authorization_index: self.authorization_index,
            destroyed_at: self.destroyed_at,
            destruction_index: self.destruction_index,
        }
    }
}

pub(crate) fn load(kv: &impl KvRead, id: EvidenceId) -> Option<EvidenceLifecycle> {
    load_message::<proto::EvidenceLifecycle, _>(kv, &key(id))
}

pub(crate) fn save(kv: &mut impl Kv, id: EvidenceId, lifecycle: &EvidenceLifecycle) {
    save_message::<proto::EvidenceLifecycle>(kv, &key(id), lifecycle);
}

fn key(id: EvidenceId) -> Vec<u8> {
    partitioned_key(prefix::EVIDENCE, id.as_bytes())
}
