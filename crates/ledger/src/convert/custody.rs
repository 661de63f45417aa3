//! Codes of the custody log.

use custos_core::{CustodyEvent, ParameterKey};
use custos_wire::{FieldError, ProtoField};

use crate::proto;

impl From<CustodyEvent> for proto::CustodyAction {
    fn from(event: CustodyEvent) -> Self {
        Self::try_from(event.action() as i32 + 1).expect("each action has its number")
    }
}

impl TryFrom<proto::CustodyAction> for CustodyEvent {
    type Error = FieldError;

    fn try_from(stored: proto::CustodyAction) -> Result<Self, FieldError> {
        let found = (stored as usize).checked_sub(1).and_then(|at| Self::ACTIONS.get(at));
        found.copied().ok_or_else(FieldError::required)
    }
}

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
