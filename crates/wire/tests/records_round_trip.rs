//! Converts every record, command and enum value to a public message and back.

mod generators;

use std::fmt::Debug;

use custos_core::{
    EvidenceKind, Role, Stage,
    records::{
        CaseState, CaseType, Classification, DispositionState, GrantScope, GrantState, HoldReason,
        IncompleteDescriptor, LegalOpinion, RecordKind, RecordsCommand, RelationKind, Requirement,
        ReviewTag, Revision, SampleGroup, SampleItemState,
    },
};
use custos_wire::{CommandRequest, FieldError, ProtoField, PublicCommand, v1};
use proptest::prelude::*;

use generators::{Source, records_commands, revisions};

const REVISION: u32 = 7;

/// Converts a command to its public request and back.
fn check_command<C: PublicCommand + Into<RecordsCommand>>(command: C) {
    let request_id = uuid::Uuid::from_bytes([0xa5; 16]);
    let request = command.to_request(request_id.to_string(), REVISION.to_string());
    let parts = request.into_parts().expect("just converted");
    let command = command.into();
    let name = format!("{command:?}");
    let has_etag = ![
        "Create",
        "ConfirmClock",
        "ReportInvalidPolicy",
        "AddKey",
        "CancelInvitation",
        "IncludeNotes",
        "InviteFirstAdministrator",
        "RevokeKey",
        "RotateKek",
        "RecoverKey",
        "ApproveChange",
        "RejectChange",
        "RecordMediumFailure",
        "WithdrawDispatchRule",
    ]
    .iter()
    .any(|without| name.starts_with(without))
        || name.starts_with("CreateLegalReview");
    assert_eq!(parts.request_id, request_id.into_bytes());
    assert_eq!(parts.expected_revision, has_etag.then_some(REVISION), "{name}");
    assert_eq!(parts.command, command);
}

macro_rules! check_if_public {
    // Not in the public API, and the start of a stream.
    (CompleteDestruction) => {
        drop
    };
    (ConfirmEnrolment) => {
        drop
    };
    (RecordInspection) => {
        drop
    };
    (ExportRecords) => {
        drop
    };
    ($name:ident) => {
        check_command
    };
}

macro_rules! check_public {
    ($($name:ident $permission:tt $fields:tt)+) => {
        fn check_public(command: RecordsCommand) {
            match command { $(RecordsCommand::$name(it) => check_if_public!($name)(it)),+ }
        }
    };
}
custos_core::with_commands!(check_public);

proptest! {
    #[test]
    fn revisions_round_trip(revision in revisions(&Source::anything())) {
        let message: v1::Revision = revision.to_proto();
        prop_assert_eq!(Revision::from_proto(message), Ok(revision));
    }

    #[test]
    fn public_commands_round_trip(command in records_commands(&Source::anything())) {
        check_public(command);
    }
}

/// Values must have the numbers from 1 on; 0 is unspecified.
fn check_enum<E: ProtoField<i32> + Debug + PartialEq>(values: &[E]) {
    let mut numbers: Vec<i32> = values.iter().map(E::to_proto).collect();
    for (value, number) in values.iter().zip(&numbers) {
        assert_eq!(E::from_proto(*number).as_ref(), Ok(value));
    }
    numbers.sort_unstable();
    assert!(numbers.iter().copied().eq(1..=values.len().try_into().expect("few")), "{values:?}");
    assert_eq!(E::from_proto(0), Err(FieldError::required()));
    assert!(E::from_proto(99).is_err());
}

#[test]
fn enum_values_round_trip() {
    check_enum(Role::ALL);
    check_enum(Stage::ALL);
    check_enum(EvidenceKind::ALL);
    check_enum(Classification::ALL);
    check_enum(RelationKind::ALL);
    check_enum(CaseType::ALL);
    check_enum(CaseState::ALL);
    check_enum(IncompleteDescriptor::ALL);
    check_enum(HoldReason::ALL);
    check_enum(DispositionState::ALL);
    check_enum(GrantScope::ALL);
    check_enum(GrantState::ALL);
    check_enum(RecordKind::ALL);
    check_enum(LegalOpinion::ALL);
    check_enum(Requirement::ALL);
    check_enum(SampleGroup::ALL);
    check_enum(SampleItemState::ALL);
    check_enum(ReviewTag::ALL);
    check_enum(custos_core::CalendarUnit::ALL);
    check_enum(custos_core::statistics::Dimension::ALL);
}

fn field_of(request: impl CommandRequest) -> String {
    request.into_parts().expect_err("invalid").field
}

#[test]
fn errors_have_the_path_of_the_invalid_field() {
    let request_id = || uuid::Uuid::nil().to_string();
    let nameless = v1::CloseCaseRequest::default();
    assert_eq!(field_of(nameless), "request_id");
    let etag = "latest".to_owned();
    let stale = v1::CloseCaseRequest { request_id: request_id(), etag, ..Default::default() };
    assert_eq!(field_of(stale), "etag");
    let empty = v1::UpdateOrgUnitRequest { request_id: request_id(), ..Default::default() };
    assert_eq!(field_of(empty), "org_unit");
    let evidence = "00".to_owned();
    let note = v1::CreateNoteRequest { request_id: request_id(), evidence, ..Default::default() };
    assert_eq!(field_of(note), "evidence");
    let stage =
        v1::ChangeCaseStageRequest { request_id: request_id(), stage: 99, ..Default::default() };
    assert_eq!(field_of(stage), "stage");
    let target = v1::EvidenceFilter { kind: Some(99), ..Default::default() };
    let hold = v1::CreateHoldRequest {
        request_id: request_id(),
        reason: v1::HoldReason::Other.into(),
        target: Some(target),
        ..Default::default()
    };
    assert_eq!(field_of(hold), "target.kind");
}
