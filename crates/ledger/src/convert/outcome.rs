//! Outcomes of commands, as processes of the cluster send them to each other.

use custos_core::ViewSession;
use custos_wire::{FieldError, ProtoField, proto_message};
use prost::Message;

use super::{decode, field, required};
use crate::{
    DecodeError, Outcome,
    proto::internal::{
        self, LedgerOutcome, Nothing, OpenedUpload, RecordsChanged, ledger_outcome::Outcome as Sent,
    },
};

proto_message!(ViewSession => internal::ViewSession { log_index, wrapped_key, is_limited } required { record });

impl Outcome {
    /// Encodes the outcome as `custos.internal.v1.LedgerOutcome`.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Decodes the result of [`encode`](Self::encode).
    ///
    /// # Errors
    /// The bytes are not an outcome that this software knows.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode::<LedgerOutcome, _>("LedgerOutcome", bytes)
    }
}

impl ProtoField<LedgerOutcome> for Outcome {
    fn to_proto(&self) -> LedgerOutcome {
        let outcome = match self {
            Self::Initialised => Sent::Initialised(Nothing {}),
            Self::UploadOpen { session, wrapped_key, has_quota } => {
                Sent::UploadOpen(OpenedUpload {
                    session: Some(session.to_proto()),
                    wrapped_key: wrapped_key.clone(),
                    has_quota: *has_quota,
                })
            }
            Self::AlreadySealed(record) => Sent::AlreadySealed(record.to_proto()),
            Self::Sealed(record) => Sent::Sealed(record.to_proto()),
            Self::Aborted(index) => Sent::Aborted(index.0),
            Self::ViewRecorded(session) => Sent::ViewRecorded(session.to_proto()),
            Self::MapChanged(epoch) => Sent::MapChanged(epoch.0),
            Self::DamageNoted => Sent::DamageNoted(Nothing {}),
            Self::KeyAdopted(key_id) => Sent::KeyAdopted(key_id.to_proto()),
            Self::LedgerMemberAdmitted(member) => Sent::LedgerMemberAdmitted(member.to_proto()),
            Self::LedgerMemberRetired(member) => Sent::LedgerMemberRetired(member.to_proto()),
            Self::BackupRecorded(index) => Sent::BackupRecorded(index.0),
            Self::RecordsChanged { log_index, record } => Sent::RecordsChanged(RecordsChanged {
                log_index: log_index.0,
                record: record.to_proto(),
            }),
            Self::ClockAdvanced => Sent::ClockAdvanced(Nothing {}),
            Self::Maintained => Sent::Maintained(Nothing {}),
            Self::Derived(it) => Sent::Derived(it.to_proto()),
            Self::Published => Sent::Published(Nothing {}),
            Self::TokenSaved => Sent::TokenSaved(Nothing {}),
        };
        LedgerOutcome { outcome: Some(outcome) }
    }

    fn from_proto(sent: LedgerOutcome) -> Result<Self, FieldError> {
        let outcome = sent.outcome.ok_or_else(|| FieldError::required().in_field("outcome"))?;
        Ok(match outcome {
            Sent::Initialised(Nothing {}) => Self::Initialised,
            Sent::UploadOpen(it) => Self::UploadOpen {
                session: required("session", it.session)?,
                wrapped_key: it.wrapped_key,
                has_quota: it.has_quota,
            },
            Sent::AlreadySealed(it) => Self::AlreadySealed(field("already_sealed", it)?),
            Sent::Sealed(it) => Self::Sealed(field("sealed", it)?),
            Sent::Aborted(it) => Self::Aborted(field("aborted", it)?),
            Sent::ViewRecorded(it) => Self::ViewRecorded(field("view_recorded", it)?),
            Sent::MapChanged(it) => Self::MapChanged(field("map_changed", it)?),
            Sent::DamageNoted(Nothing {}) => Self::DamageNoted,
            Sent::KeyAdopted(it) => Self::KeyAdopted(field("key_adopted", it)?),
            Sent::LedgerMemberAdmitted(it) => {
                Self::LedgerMemberAdmitted(field("ledger_member_admitted", it)?)
            }
            Sent::LedgerMemberRetired(it) => {
                Self::LedgerMemberRetired(field("ledger_member_retired", it)?)
            }
            Sent::BackupRecorded(it) => Self::BackupRecorded(field("backup_recorded", it)?),
            Sent::RecordsChanged(it) => Self::RecordsChanged {
                log_index: field("log_index", it.log_index)?,
                record: field("record", it.record)?,
            },
            Sent::ClockAdvanced(Nothing {}) => Self::ClockAdvanced,
            Sent::Maintained(Nothing {}) => Self::Maintained,
            Sent::Derived(it) => Self::Derived(field("derived", it)?),
            Sent::Published(Nothing {}) => Self::Published,
            Sent::TokenSaved(Nothing {}) => Self::TokenSaved,
        })
    }
}
