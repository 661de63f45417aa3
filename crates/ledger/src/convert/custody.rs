//! Codes of the custody log.

use custos_core::{CustodyAction, ParameterKey};
use custos_wire::{FieldError, ProtoField};

use crate::proto;

stored_enum!(CustodyAction => {
    Genesis, UploadOpened, Sealed, UploadAborted, Viewed, Rejected, ClusterChanged, DamageFound,
    DamageRepaired, DirectoryChanged, PolicySet, ClockConfirmed, CaseOpened, CaseChanged, CaseClosed,
    CaseArchived, CaseReopened, Assigned, Noted, EvidenceUpdated, Related, Classified, RetentionExtended,
    CopyRegistered, HoldPlaced, HoldReleaseRequested, HoldReleased, GrantRequested, GrantApproved,
    GrantDenied, GrantRevoked, Copied, TakenOut, DispositionProposed, DispositionApproved,
    DispositionCancelled, DispositionExecuted, Destroyed, WatchOpened, SignedIn, SignedOut,
    LinkCreated, LinkRevoked, LegalReviewRecorded, SampleOrdered, SampleDrawn, Reviewed,
    FindingOpened, FindingAnswered, FindingEscalated, FindingClosed, RecordsExported, ReadBack,
    ChangeProposed, ChangeApproved, ChangeRejected,
});

stored_enum!(ParameterKey => {
    Command, Code, Rule, Reason, Purpose, Case, PreviousCase, CaseType, Stage, PreviousStage,
    MissingStage, MissingAudioVisual, OverdueSince, Classification, PreviousClassification,
    RequestedClassification, RequestedBy, Supersedes, Relation, Evidence, Until, PreviousUntil,
    Medium, Location, Count, ExcludedCount, LogIndex, Scope, HoldReason, OrgUnit, Title, Person,
    Role, Clearance, Holder, Active, Revision, Origin, Kind, Profile, PlacementGroup, Bytes,
    MissingShards, Range, Disk, Name, Weight, Node, PreviousNode, Endpoint, Zone, Rack, Host,
    FailureDomain, KeyId, Member, RemovedMember, Source, Chunk, Slot, Time, PreviousTime,
    ComplianceTime, Approvals, Caller, PreviousDisk, BytesPerSecond, DelaySeconds, Link, Recipient,
    Volume, Major, Opinion, Tag, Since, Selector, Missing, RecorderSignature, RecorderKey, Gateway,
    ClipLayout, Package, Delivered, Issuer, Certificate,
});

impl ProtoField<proto::Parameter> for (ParameterKey, String) {
    fn to_proto(&self) -> proto::Parameter {
        proto::Parameter { key: proto::ParameterKey::from(self.0).into(), value: self.1.clone() }
    }

    fn from_proto(stored: proto::Parameter) -> Result<Self, FieldError> {
        Ok((stored.key().try_into()?, stored.value))
    }
}
