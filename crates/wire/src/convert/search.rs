//! Field lists of searches, checks of references and change feeds.

use custos_core::{
    feed::{Change, ChangeBatch, ChangeKind},
    reference::{CheckReferences, Reference, ReferenceKind, SimilarRecord, UnknownReference},
    search::{SearchResult, TimeOfDay},
};

use crate::{FieldError, ProtoField, Resource, proto_enum, proto_message, v1};

proto_message!(TimeOfDay => v1::TimeOfDay { from_minute, until_minute, utc_offset_minutes });
proto_message!(SearchResult => v1::SearchResult { findings } required { evidence, captured_at });

proto_enum!(ReferenceKind => v1::ReferenceKind { Case, Officer, Recorder, OrgUnit, Station, Person });
proto_message!(Reference => v1::Reference { kind, text });
proto_message!(CheckReferences => v1::CheckReferencesRequest { references });
proto_message!(SimilarRecord => v1::SimilarRecord { id, name });
proto_message!(UnknownReference => v1::UnknownReference { similar } required { reference });

proto_enum!(ChangeKind => v1::ChangeKind { Appeared, Changed, Withdrawn, Destroyed });
proto_message!(ChangeBatch => v1::WatchEvidenceResponse { reset, changes, position, current });
proto_message!(ChangeBatch => v1::WatchCasesResponse { reset, changes, position, current });

impl ProtoField<v1::EvidenceChange> for Change {
    fn to_proto(&self) -> v1::EvidenceChange {
        v1::EvidenceChange {
            kind: self.kind.to_proto(),
            log_index: self.log_index.0,
            id: self.id.clone(),
            evidence: self.evidence.to_proto(),
        }
    }

    fn from_proto(message: v1::EvidenceChange) -> Result<Self, FieldError> {
        Ok(Self {
            kind: ProtoField::from_proto(message.kind)?,
            log_index: ProtoField::from_proto(message.log_index)?,
            id: message.id,
            evidence: ProtoField::from_proto(message.evidence)?,
            case: None,
        })
    }
}

impl ProtoField<v1::CaseChange> for Change {
    fn to_proto(&self) -> v1::CaseChange {
        v1::CaseChange {
            kind: self.kind.to_proto(),
            log_index: self.log_index.0,
            id: self.id.clone(),
            case: self.case.as_ref().and_then(Resource::from_revision),
        }
    }

    fn from_proto(message: v1::CaseChange) -> Result<Self, FieldError> {
        Ok(Self {
            kind: ProtoField::from_proto(message.kind)?,
            log_index: ProtoField::from_proto(message.log_index)?,
            id: message.id,
            evidence: None,
            case: message.case.map(Resource::into_revision).transpose()?,
        })
    }
}
