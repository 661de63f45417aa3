//! Commands on records as public requests. The ledger stores the same messages.

use custos_core::{LogIndex, records::*};

use super::records::{Resource, parse_etag};
use crate::{FieldError, ProtoField, Rpc, proto_message, v1};

/// A request that executes one command.
pub trait CommandRequest: Rpc {
    /// Parses the request.
    ///
    /// # Errors
    /// The field that has no valid value.
    fn into_parts(self) -> Result<CommandParts, FieldError>;

    /// Returns the response for a command that was executed.
    fn response(log_index: LogIndex, revision: Option<&Revision>) -> Self::Response;
}

/// The parts of a request that executes a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandParts {
    /// Identifies retries of the command.
    pub request_id: [u8; 16],
    /// The command fails if the record has another revision.
    pub expected_revision: Option<u32>,
    pub command: RecordsCommand,
}

/// A command with a public request.
pub trait PublicCommand: Sized {
    type Request: CommandRequest + Clone;

    /// Returns the request. Commands that create a record ignore `etag`.
    fn to_request(&self, request_id: String, etag: String) -> Self::Request;

    /// Parses the response.
    ///
    /// # Errors
    /// The field that has no valid value.
    fn parse_response(
        response: <Self::Request as Rpc>::Response,
    ) -> Result<(LogIndex, Option<Revision>), FieldError>;
}

macro_rules! command {
    // `[etag]` marks requests that have this field.
    (
        $command:ident($request:ident $([$etag:ident])?)
        -> $response:ident { $($resource:ident: $kind:ident),* }
    ) => {
        impl CommandRequest for v1::$request {
            fn into_parts(self) -> Result<CommandParts, FieldError> {
                #[allow(unused_mut)]
                let mut expected_revision = None;
                $(if !self.$etag.is_empty() {
                    expected_revision = Some(parse_etag(&self.$etag)?);
                })?
                Ok(CommandParts {
                    request_id: parse_request_id(&self.request_id)?,
                    expected_revision,
                    command: $command::from_proto(self)?.into(),
                })
            }

            fn response(log_index: LogIndex, revision: Option<&Revision>) -> v1::$response {
                let _ = revision;
                v1::$response {
                    $($resource: revision.and_then(v1::$kind::from_revision),)*
                    log_index: log_index.0,
                }
            }
        }

        impl PublicCommand for $command {
            type Request = v1::$request;

            fn to_request(&self, request_id: String, revision: String) -> v1::$request {
                let _ = &revision;
                v1::$request { request_id, $($etag: revision,)? ..self.to_proto() }
            }

            fn parse_response(
                response: v1::$response,
            ) -> Result<(LogIndex, Option<Revision>), FieldError> {
                let revision = Option::<Revision>::None
                    $(.or(response.$resource.map(v1::$kind::into_revision).transpose()?))*;
                Ok((LogIndex(response.log_index), revision))
            }
        }
    };
}

/// Parses the ID that identifies a request and its retries.
///
/// # Errors
/// If the text is not a UUID.
pub fn parse_request_id(text: &str) -> Result<[u8; 16], FieldError> {
    if text.is_empty() {
        return Err(FieldError::required().in_field("request_id"));
    }
    uuid::Uuid::try_parse(text)
        .map(uuid::Uuid::into_bytes)
        .map_err(|_| FieldError::new("must be a UUID").in_field("request_id"))
}

// Commands on units, people, recorders and stations.

proto_message!(UpdateOrgUnit => v1::UpdateOrgUnitRequest {
} required { org_unit } header { request_id, etag, update_mask });
command!(UpdateOrgUnit(UpdateOrgUnitRequest [etag]) -> UpdateOrgUnitResponse { org_unit: OrgUnit, change: Change });

proto_message!(UpdatePerson => v1::UpdatePersonRequest {
} required { person } header { request_id, etag, update_mask });
command!(UpdatePerson(UpdatePersonRequest [etag]) -> UpdatePersonResponse { person: Person, change: Change });

proto_message!(InvitePerson => v1::InvitePersonRequest { invitation, valid_seconds } required { person } header { request_id, etag });
command!(InvitePerson(InvitePersonRequest [etag]) -> InvitePersonResponse {});

proto_message!(InviteFirstAdministrator => v1::InviteFirstAdministratorRequest { invitation } header { request_id });
command!(InviteFirstAdministrator(InviteFirstAdministratorRequest) -> InviteFirstAdministratorResponse {});

proto_message!(CancelInvitation => v1::CancelInvitationRequest { person } header { request_id });
command!(CancelInvitation(CancelInvitationRequest) -> CancelInvitationResponse {});

proto_message!(UpdateRecorder => v1::UpdateRecorderRequest {
} required { recorder } header { request_id, etag, update_mask });
command!(UpdateRecorder(UpdateRecorderRequest [etag]) -> UpdateRecorderResponse { recorder: Recorder });

proto_message!(UpdateStation => v1::UpdateStationRequest {
} required { station } header { request_id, etag, update_mask });
command!(UpdateStation(UpdateStationRequest [etag]) -> UpdateStationResponse { station: Station, change: Change });

proto_message!(InviteStation => v1::InviteStationRequest { station, org_unit, code_key } header { request_id, etag });
command!(InviteStation(InviteStationRequest [etag]) -> InviteStationResponse { station: Station, change: Change });

proto_message!(SetZone => v1::SetZoneRequest { kind, id, utc_offset_minutes } header { request_id, etag });
command!(SetZone(SetZoneRequest [etag]) -> SetZoneResponse {});

// Commands on keys, proposed changes, the policy and the clock.

proto_message!(AddKey => v1::AddKeyRequest { key, holder, role } header { request_id });
command!(AddKey(AddKeyRequest) -> AddKeyResponse { key: Key, change: Change });

proto_message!(RevokeKey => v1::RevokeKeyRequest { key, holder, reason } header { request_id });
command!(RevokeKey(RevokeKeyRequest) -> RevokeKeyResponse { key: Key });

proto_message!(RecoverKey => v1::RecoverKeyRequest { signature, reason } header { request_id });
command!(RecoverKey(RecoverKeyRequest) -> RecoverKeyResponse { key: Key });

proto_message!(RotateKek => v1::RotateKekRequest { key, reason } header { request_id });
command!(RotateKek(RotateKekRequest) -> RotateKekResponse { change: Change });

proto_message!(ApproveChange => v1::ApproveChangeRequest { change, request } header { request_id });
command!(ApproveChange(ApproveChangeRequest) -> ApproveChangeResponse { change: Change });

proto_message!(RejectChange => v1::RejectChangeRequest { change, reason } header { request_id });
command!(RejectChange(RejectChangeRequest) -> RejectChangeResponse { change: Change });

proto_message!(UpdatePolicy => v1::UpdatePolicyRequest {
} required { policy } header { request_id, etag });
command!(UpdatePolicy(UpdatePolicyRequest [etag]) -> UpdatePolicyResponse { policy: RecordsPolicy, change: Change });

proto_message!(UpdatePolicySettings => v1::UpdatePolicySettingsRequest { settings, policy } header { request_id, etag });
command!(UpdatePolicySettings(UpdatePolicySettingsRequest [etag]) -> UpdatePolicySettingsResponse { policy: RecordsPolicy, change: Change });

proto_message!(ReportInvalidPolicy => v1::ReportInvalidPolicyRequest { error } header { request_id });
command!(ReportInvalidPolicy(ReportInvalidPolicyRequest) -> ReportInvalidPolicyResponse {});

proto_message!(ConfirmClock => v1::ConfirmClockRequest { reason } header { request_id });
command!(ConfirmClock(ConfirmClockRequest) -> ConfirmClockResponse {});

// Commands on cases.

proto_message!(CreateCase => v1::CreateCaseRequest {
    case, case_type, org_unit, title, location, officers, parties, custodian, classification,
} header { request_id });
command!(CreateCase(CreateCaseRequest) -> CreateCaseResponse { case: Case });

proto_message!(UpdateCase => v1::UpdateCaseRequest {
    case, title, location, custodian, add_officers, remove_officers, add_parties, reason,
} header { request_id, etag });
command!(UpdateCase(UpdateCaseRequest [etag]) -> UpdateCaseResponse { case: Case });

proto_message!(SetCaseParties => v1::SetCasePartiesRequest {
    case, parties, reason,
} header { request_id, etag });
command!(SetCaseParties(SetCasePartiesRequest [etag]) -> SetCasePartiesResponse { case: Case });

proto_message!(ChangeCaseStage => v1::ChangeCaseStageRequest {
    case, stage, reason,
} header { request_id, etag });
command!(ChangeCaseStage(ChangeCaseStageRequest [etag]) -> ChangeCaseStageResponse { case: Case });

proto_message!(MarkCaseMajor => v1::MarkCaseMajorRequest { case, reason } header { request_id, etag });
command!(MarkCaseMajor(MarkCaseMajorRequest [etag]) -> MarkCaseMajorResponse { case: Case });

proto_message!(CreateLegalReview => v1::CreateLegalReviewRequest {
    case, opinion, reason,
} header { request_id, etag });
command!(CreateLegalReview(CreateLegalReviewRequest [etag]) -> CreateLegalReviewResponse { case: Case });

proto_message!(CloseCase => v1::CloseCaseRequest { case, reason } header { request_id, etag });
command!(CloseCase(CloseCaseRequest [etag]) -> CloseCaseResponse { case: Case });

proto_message!(ArchiveCase => v1::ArchiveCaseRequest {
    case, override_reason,
} header { request_id, etag });
command!(ArchiveCase(ArchiveCaseRequest [etag]) -> ArchiveCaseResponse { case: Case });

proto_message!(ReopenCase => v1::ReopenCaseRequest {
    case, stage, reason,
} header { request_id, etag });
command!(ReopenCase(ReopenCaseRequest [etag]) -> ReopenCaseResponse { case: Case });

proto_message!(ClassifyCase => v1::ClassifyCaseRequest {
    case, classification, reason,
} header { request_id, etag });
command!(ClassifyCase(ClassifyCaseRequest [etag]) -> ClassifyCaseResponse { case: Case });

// Commands on the description of evidence, and on its copies.

proto_message!(CreateNote => v1::CreateNoteRequest {
    evidence, text, supersedes, position_ms,
} header { request_id });
command!(CreateNote(CreateNoteRequest) -> CreateNoteResponse { note: Note });

proto_message!(UpdateEvidence => v1::UpdateEvidenceRequest {
    evidence, reason,
} required { descriptor } header { request_id, etag, update_mask });
command!(UpdateEvidence(UpdateEvidenceRequest [etag]) -> UpdateEvidenceResponse { metadata: EvidenceMetadata });

proto_message!(UpdateEvidenceDetails => v1::UpdateEvidenceDetailsRequest {
    evidence, others_present, position, reason,
} header { request_id, etag });
command!(UpdateEvidenceDetails(UpdateEvidenceDetailsRequest [etag]) -> UpdateEvidenceDetailsResponse { metadata: EvidenceMetadata });

proto_message!(CreateRelation => v1::CreateRelationRequest {
    evidence, kind, related_evidence,
} header { request_id });
command!(CreateRelation(CreateRelationRequest) -> CreateRelationResponse { relation: Relation });

proto_message!(ClassifyEvidence => v1::ClassifyEvidenceRequest {
    evidence, classification, reason,
} header { request_id, etag });
command!(ClassifyEvidence(ClassifyEvidenceRequest [etag]) -> ClassifyEvidenceResponse { metadata: EvidenceMetadata });

proto_message!(CreateMediaCopy => v1::CreateMediaCopyRequest {
    evidence, blake3, medium, location, package, reason,
} header { request_id });
command!(CreateMediaCopy(CreateMediaCopyRequest) -> CreateMediaCopyResponse { media_copy: MediaCopy });

proto_message!(RecordMediumFailure => v1::RecordMediumFailureRequest { copy, reason } header { request_id });
command!(RecordMediumFailure(RecordMediumFailureRequest) -> RecordMediumFailureResponse {});

// Commands on the case or volume of evidence, and on whose it is.

proto_message!(AssignEvidence => v1::AssignEvidenceRequest {
    evidence, case, stage, reason,
} header { request_id, etag });
command!(AssignEvidence(AssignEvidenceRequest [etag]) -> AssignEvidenceResponse { metadata: EvidenceMetadata });

proto_message!(AssignVolume => v1::AssignVolumeRequest { evidence, routine } header { request_id, etag });
command!(AssignVolume(AssignVolumeRequest [etag]) -> AssignVolumeResponse { metadata: EvidenceMetadata });

proto_message!(CreateDispatchRules => v1::CreateDispatchRulesRequest { lines, source } header { request_id });
command!(CreateDispatchRules(CreateDispatchRulesRequest) -> CreateDispatchRulesResponse {});

proto_message!(WithdrawDispatchRule => v1::WithdrawDispatchRuleRequest { rule, reason } header { request_id });
command!(WithdrawDispatchRule(WithdrawDispatchRuleRequest) -> WithdrawDispatchRuleResponse {});

proto_message!(AllowDispatch => v1::AllowDispatchRequest { integration, allowed } header { request_id, etag });
command!(AllowDispatch(AllowDispatchRequest [etag]) -> AllowDispatchResponse { person: Person, change: Change });

proto_message!(DismissMatch => v1::DismissMatchRequest { evidence, reason } header { request_id, etag });
command!(DismissMatch(DismissMatchRequest [etag]) -> DismissMatchResponse {});

proto_message!(AttributeEvidence => v1::AttributeEvidenceRequest { evidence, person, reason } header { request_id, etag });
command!(AttributeEvidence(AttributeEvidenceRequest [etag]) -> AttributeEvidenceResponse {});

proto_message!(RejectAttribution => v1::RejectAttributionRequest { evidence, reason } header { request_id, etag });
command!(RejectAttribution(RejectAttributionRequest [etag]) -> RejectAttributionResponse {});

// Commands on retention, holds and dispositions.

proto_message!(ExtendRetention => v1::ExtendRetentionRequest {
    evidence, reason,
} required { until } header { request_id, etag });
command!(ExtendRetention(ExtendRetentionRequest [etag]) -> ExtendRetentionResponse { metadata: EvidenceMetadata });

proto_message!(CreateHold => v1::CreateHoldRequest {
    reason, text, reference, review_at,
} required { target } header { request_id });
command!(CreateHold(CreateHoldRequest) -> CreateHoldResponse { hold: Hold });

proto_message!(DeclineHold => v1::DeclineHoldRequest { evidence, reason } header { request_id, etag });
command!(DeclineHold(DeclineHoldRequest [etag]) -> DeclineHoldResponse {});

proto_message!(ReviewHold => v1::ReviewHoldRequest { hold, review_at, reason } header { request_id, etag });
command!(ReviewHold(ReviewHoldRequest [etag]) -> ReviewHoldResponse { hold: Hold });

proto_message!(RequestHoldRelease => v1::RequestHoldReleaseRequest { hold, reason } header { request_id, etag });
command!(RequestHoldRelease(RequestHoldReleaseRequest [etag]) -> RequestHoldReleaseResponse { hold: Hold });

proto_message!(ReleaseHold => v1::ReleaseHoldRequest { hold, reason } header { request_id, etag });
command!(ReleaseHold(ReleaseHoldRequest [etag]) -> ReleaseHoldResponse { hold: Hold });

proto_message!(CreateDisposition => v1::CreateDispositionRequest {
    evidence, reason,
} header { request_id });
command!(CreateDisposition(CreateDispositionRequest) -> CreateDispositionResponse { disposition: Disposition });

proto_message!(ApproveDisposition => v1::ApproveDispositionRequest {
    disposition, reason,
} header { request_id, etag });
command!(ApproveDisposition(ApproveDispositionRequest [etag]) -> ApproveDispositionResponse { disposition: Disposition });

proto_message!(CancelDisposition => v1::CancelDispositionRequest {
    disposition, reason,
} header { request_id, etag });
command!(CancelDisposition(CancelDispositionRequest [etag]) -> CancelDispositionResponse { disposition: Disposition });

proto_message!(ExecuteDisposition => v1::ExecuteDispositionRequest {
    disposition,
} header { request_id, etag });
command!(ExecuteDisposition(ExecuteDispositionRequest [etag]) -> ExecuteDispositionResponse { disposition: Disposition });

// Commands on grants and their packages.

proto_message!(CreateGrant => v1::CreateGrantRequest {
    external_party, scope, evidence, case, range, clip, purpose, requested_until,
} header { request_id });
command!(CreateGrant(CreateGrantRequest) -> CreateGrantResponse { grant: Grant });

proto_message!(RecordGrantArrival => v1::RecordGrantArrivalRequest {
    grant,
} required { arrived_at } header { request_id, etag });
command!(RecordGrantArrival(RecordGrantArrivalRequest [etag]) -> RecordGrantArrivalResponse { grant: Grant });

proto_message!(ApproveGrant => v1::ApproveGrantRequest {
    grant, reason, valid_until, max_uses,
} header { request_id, etag });
command!(ApproveGrant(ApproveGrantRequest [etag]) -> ApproveGrantResponse { grant: Grant });

proto_message!(DenyGrant => v1::DenyGrantRequest { grant, reason } header { request_id, etag });
command!(DenyGrant(DenyGrantRequest [etag]) -> DenyGrantResponse { grant: Grant });

proto_message!(RevokeGrant => v1::RevokeGrantRequest { grant, reason } header { request_id, etag });
command!(RevokeGrant(RevokeGrantRequest [etag]) -> RevokeGrantResponse { grant: Grant });

proto_message!(IncludeNotes => v1::IncludeNotesRequest { grant, notes } header { request_id });
command!(IncludeNotes(IncludeNotesRequest) -> IncludeNotesResponse {});

proto_message!(CreateExport => v1::CreateExportRequest {
    case, evidence, grant, purpose,
} header { request_id });
command!(CreateExport(CreateExportRequest) -> CreateExportResponse {});

// Commands on samples, reviews, findings and exports of metadata.

proto_message!(CreateSample => v1::CreateSampleRequest {
    org_unit, until, per, percent, count,
} required { since } header { request_id });
command!(CreateSample(CreateSampleRequest) -> CreateSampleResponse { sample: Sample });

proto_message!(CreateReview => v1::CreateReviewRequest {
    evidence, tags, text, position_ms, responsible, due,
} header { request_id });
command!(CreateReview(CreateReviewRequest) -> CreateReviewResponse { review: Review });

proto_message!(CreateFinding => v1::CreateFindingRequest {
    evidence, case, rule, text, position_ms, responsible, due,
} header { request_id });
command!(CreateFinding(CreateFindingRequest) -> CreateFindingResponse { finding: ReviewFinding });

proto_message!(ReplyToFinding => v1::ReplyToFindingRequest { finding, text } header { request_id, etag });
command!(ReplyToFinding(ReplyToFindingRequest [etag]) -> ReplyToFindingResponse { finding: ReviewFinding });

proto_message!(CloseFinding => v1::CloseFindingRequest { finding, reason } header { request_id, etag });
command!(CloseFinding(CloseFindingRequest [etag]) -> CloseFindingResponse { finding: ReviewFinding });

proto_message!(ExportRecords => v1::ExportRecordsRequest {
    purpose,
} required { filter } header { request_id });
