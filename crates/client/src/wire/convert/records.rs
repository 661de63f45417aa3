//! Field lists of the records: the directory, cases, evidence metadata, holds, grants, dispositions
//! and the policy.

use crate::{
    core::{Descriptor, EvidenceKind, LogIndex, Role, Stage, Timestamp, records::*},
    wire::{FieldError, ProtoField, proto_enum, proto_message, proto_oneof, v1},
};

proto_enum!(Role => v1::Role {
    Developer, Station, Playback, System, Officer, Auxiliary, Custodian, UnitHead, Reviewer,
    Auditor, Administrator, Integration, Operator, Backup,
});
proto_enum!(Classification => v1::Classification { Ordinary, Privacy, TradeSecret, StateSecret });
proto_enum!(Stage => v1::Stage { Initiation, Investigation, Review, Service, Archiving });
proto_enum!(EvidenceKind => v1::EvidenceKind { Video, Audio, Photo, Document, Electronic });
proto_enum!(RelationKind => v1::RelationKind { DerivedFrom, SameRecording, AttachmentTo });
proto_enum!(CaseType => v1::CaseType {
    Licence, Penalty, Compulsion, Inspection, Expropriation, Fee, Mediation, Adjudication,
    InformationDisclosure, Complaint,
});
proto_enum!(CaseState => v1::CaseState { Open, Closed, Archived });
proto_enum!(IncompleteDescriptor => v1::IncompleteDescriptor { AcceptUnassigned, Reject });
proto_enum!(HoldReason => v1::HoldReason {
    Objection, Complaint, Petition, Resistance, Flight, Obstruction, Insult, Attack, MassIncident,
    Emergency, Litigation, Other,
});
proto_enum!(DispositionState => v1::DispositionState { Proposed, Approved, Executing, Done, Cancelled });
proto_enum!(GrantScope => v1::GrantScope { View, Copy, Original });
proto_enum!(GrantState => v1::GrantState { Pending, Approved, Denied, Revoked });
proto_enum!(RecordKind => v1::RecordKind {
    OrgUnit, Person, Recorder, Station, Case, Evidence, Note, Relation, MediaCopy, Hold, Grant,
    Disposition, Policy, Sample, Review, Finding, Key, Change,
});
proto_enum!(ClusterMode => v1::ClusterMode { Development, Setup, Production });
proto_enum!(ChangeState => v1::ChangeState { Pending, Approved, Rejected });

proto_message!(SigningContext => v1::GetSigningContextResponse { audience, mode } required { time });
proto_message!(Key => v1::Key { id, holder, role, valid_from, revoked } header { revision });
proto_message!(Change => v1::Change {
    id, request, command, key, state, decided,
} required { proposed } header { revision });
proto_message!(Attribution => v1::Attribution { actor, role, reason } required { at });
proto_message!(ByteRange => v1::ByteRange { start, end });
proto_message!(Descriptor => v1::Descriptor {
    kind, captured_at, recorder, officers, case, stage, location, note, file_name, media_type,
    captured_until, recording, sequence, notice_at_ms, device_ahead_ms, station_at, classification,
    source, document, signed_by, landmark, recipient, consent, screenshot, routine,
    recorder_signature,
});
proto_message!(OrgUnit => v1::OrgUnit { id, title, parent, active } header { revision });
proto_message!(Person => v1::Person {
    id, title, role, org_unit, certificate_no, clearance, active,
} header { revision });
proto_message!(Recorder => v1::Recorder {
    id, model, org_unit, signing_key, issued_to, active,
} header { revision });
proto_message!(Station => v1::Station { id, org_unit, active } header { revision });
proto_message!(Party => v1::Party { name, role });
proto_message!(Case => v1::Case {
    id, case_type, org_unit, title, location, officers, parties, custodian, classification,
    requested_classification, classification_request, stage, state, closed_at, archive_due,
    archived_at, major, legal_review, archived_without, reason,
} required { opened_at } header { revision });
proto_message!(EvidenceMetadata => v1::EvidenceMetadata {
    id, org_unit, case, stage, classification, requested_classification, classification_request,
    descriptor, disposition, authorized_at, reason, volume,
} required { retain_until } header { revision });
proto_message!(Note => v1::Note {
    id, evidence, author, text, supersedes, position_ms,
} header { revision });
proto_message!(Relation => v1::Relation { id, evidence, kind, related_evidence } header { revision });
proto_message!(MediaCopy => v1::MediaCopy {
    id, evidence, blake3, medium, location, package,
} required { created } header { revision });
proto_message!(EvidenceFilter => v1::EvidenceFilter {
    evidence, recording, case, stage, org_unit, recorder, officer, location, kind, from, until,
});
proto_message!(Hold => v1::Hold {
    id, reason, text, reference, org_unit, release_requested, released,
} required { target, placed, review_at } header { revision });
proto_message!(ExternalParty => v1::ExternalParty { name, contact, relationship });
proto_message!(Clip => v1::Clip {
    start_ms, end_ms, covered_start_ms, covered_end_ms, ranges, layout_sha256,
});
proto_message!(Grant => v1::Grant {
    id, holder, external_party, scope, evidence, case, range, purpose, org_unit, state, decided,
    revoked, valid_until, max_uses, uses, clip, requested_until,
} required { applied, response_due } header { revision });
proto_message!(ExcludedEvidence => v1::ExcludedEvidence { evidence, holds, retain_until });
proto_message!(Disposition => v1::Disposition {
    id, org_unit, evidence, approvals, state, grace_until, cancelled, authorized_at, destroyed,
    excluded,
} required { proposed } header { revision });
proto_message!(KindPolicy => v1::KindPolicy { kind, retention_days });
proto_message!(ClassificationPolicy => v1::ClassificationPolicy { classification, retention_days });
proto_message!(CaseTypePolicy => v1::CaseTypePolicy {
    case_type, stages, audio_visual, retention_days,
});
proto_message!(RecordsPolicy => v1::RecordsPolicy {
    incomplete_descriptor, min_retention_days, kinds, classifications, case_types, late_after_hours,
    clock_tolerance_seconds, archive_days, response_days, max_grant_days, grace_days,
    hold_review_days, recorder_silent_days, dual_approval_reasons, backup_days, station_quotas,
    unit_quotas, sign_on,
} required { case_files, supervision } header { revision });
proto_message!(Quota => v1::Quota { id, mib_per_day });
proto_message!(SignOnPolicy => v1::SignOnPolicy {
    issuer, client_id, scopes, name_claim, role_claim, roles,
});
proto_message!(RoleMapping => v1::RoleMapping { group, role });
proto_message!(DestructionRecord => v1::DestructionRecord {
    evidence, size, blake3, sha256, seal_index, disposition, authorization_index, destruction_index,
} required { sealed_at, destroyed_at, backups_until });
proto_message!(EvidenceName => v1::GetRetentionStatusRequest { evidence });
proto_message!(EvidenceName => v1::GetDestructionRecordRequest { evidence });
proto_message!(CaseName => v1::GetCaseReportRequest { case });
proto_message!(RetentionStatus => v1::RetentionStatus {
    evidence, retained_for, retention_expired, holds, disposition,
} required { retain_until });
proto_message!(StageReport => v1::StageReport { stage, items, audio_visual, audio_visual_required });
proto_message!(CaseReport => v1::CaseReport { case, stages, missing, missing_items, truncated });

proto_oneof!(Record => v1::revision::Record {
    OrgUnit, Person, Recorder, Station, Case, Evidence, Note, Relation, MediaCopy, Hold, Grant,
    Disposition, Policy, Sample, Review, Finding, Key, Change,
});

/// A message that has one kind of record with its revision.
pub trait Resource: Sized {
    const KIND: RecordKind;

    /// Returns `None` if the revision has another kind of record.
    fn from_revision(revision: &Revision) -> Option<Self>;

    /// Parses the resource.
    ///
    /// # Errors
    /// The field that has no valid value.
    fn into_revision(self) -> Result<Revision, FieldError>;
}

macro_rules! resources {
    ($($kind:ident($message:ident)),+ $(,)?) => {$(
        impl Resource for v1::$message {
            const KIND: RecordKind = RecordKind::$kind;

            fn from_revision(revision: &Revision) -> Option<Self> {
                let Record::$kind(record) = &revision.record else { return None };
                Some(Self { revision: Some(info_of(revision)), ..record.to_proto() })
            }

            fn into_revision(mut self) -> Result<Revision, FieldError> {
                let info = self.revision.take();
                revision_of(info, Record::$kind(ProtoField::from_proto(self)?))
            }
        }
    )+};
}

resources!(
    OrgUnit(OrgUnit),
    Person(Person),
    Recorder(Recorder),
    Station(Station),
    Case(Case),
    Evidence(EvidenceMetadata),
    Note(Note),
    Relation(Relation),
    MediaCopy(MediaCopy),
    Hold(Hold),
    Grant(Grant),
    Disposition(Disposition),
    Policy(RecordsPolicy),
    Sample(Sample),
    Review(Review),
    Finding(ReviewFinding),
    Key(Key),
    Change(Change),
);

impl ProtoField<v1::Revision> for Revision {
    fn to_proto(&self) -> v1::Revision {
        v1::Revision { info: Some(info_of(self)), record: Some(self.record.to_proto()) }
    }

    fn from_proto(message: v1::Revision) -> Result<Self, FieldError> {
        let record = message.record.ok_or_else(FieldError::required);
        revision_of(message.info, record.and_then(Record::from_proto)?)
    }
}

macro_rules! revision_in_field {
    ($($message:ident),+) => {$(
        impl ProtoField<v1::$message> for Revision {
            fn to_proto(&self) -> v1::$message {
                v1::$message::from_revision(self).unwrap_or_default()
            }

            fn from_proto(message: v1::$message) -> Result<Self, FieldError> {
                message.into_revision()
            }
        }
    )+};
}

revision_in_field!(EvidenceMetadata, Hold, Sample);

fn info_of(revision: &Revision) -> v1::RevisionInfo {
    v1::RevisionInfo {
        etag: revision.version.to_string(),
        changed_at: Some(revision.changed_at.to_proto()),
        changed_by: revision.changed_by.clone(),
        log_index: revision.log_index.0,
    }
}

fn revision_of(info: Option<v1::RevisionInfo>, record: Record) -> Result<Revision, FieldError> {
    let info = info.ok_or_else(|| FieldError::required().in_field("revision"))?;
    let changed_at = info.changed_at.ok_or_else(FieldError::required);
    Ok(Revision {
        version: parse_etag(&info.etag)?,
        changed_at: changed_at
            .and_then(Timestamp::from_proto)
            .map_err(|error| error.in_field("changed_at"))?,
        changed_by: info.changed_by,
        log_index: LogIndex(info.log_index),
        record,
    })
}

/// Parses an etag, which is the number of a revision.
///
/// # Errors
/// If the text is not an etag.
pub fn parse_etag(etag: &str) -> Result<u32, FieldError> {
    etag.parse()
        .map_err(|_| FieldError::new("is not an etag that the server returned").in_field("etag"))
}
proto_message!(crate::core::records::DoubtfulEntries => v1::DoubtfulEntries {
    start_index, end_index,
});
