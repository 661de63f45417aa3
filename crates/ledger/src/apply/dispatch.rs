//! Dispatches each command on records to its handler.

use custos_core::{
    CustodyAction, ErrorKind, EvidenceId, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    records::{ExportRecords, RecordKind, RecordName, RecordsCommand, RecordsPolicy},
};

use super::{
    checks::{CASE_BYTES_MAX, REASON_BYTES_MAX, check_id, check_text},
    context::{CommandContext, only},
};
use crate::{
    Kv, Outcome,
    access::{changes, grants, keys, permissions::Permission, registers},
    cases::lifecycle,
    cluster::maintenance_handlers,
    evidence::metadata,
    retention::{clock, dispositions, holds, policy},
    stored::clock::Clock,
    supervision::{findings, reviews, samples},
};

pub(crate) fn dispatch(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    command: &RecordsCommand,
) -> Result<Outcome, Rejection> {
    match command {
        RecordsCommand::UpdateOrgUnit(it) => registers::update_org_unit(kv, context, &it.org_unit),
        RecordsCommand::UpdatePerson(it) => registers::update_person(kv, context, &it.person),
        RecordsCommand::UpdateRecorder(it) => registers::update_recorder(kv, context, &it.recorder),
        RecordsCommand::UpdateStation(it) => registers::update_station(kv, context, &it.station),
        RecordsCommand::UpdatePolicy(it) => policy::update(kv, context, &it.policy),
        RecordsCommand::AddKey(it) => keys::add(kv, context, it),
        RecordsCommand::RevokeKey(it) => keys::revoke(kv, context, it),
        RecordsCommand::RotateKek(it) => maintenance_handlers::rotate(kv, context, it),
        RecordsCommand::RecoverKey(it) => keys::recover(kv, context, it),
        RecordsCommand::ApproveChange(it) => changes::approve(kv, context, clock, it),
        RecordsCommand::RejectChange(it) => changes::reject_change(kv, context, it),
        RecordsCommand::ConfirmClock(it) => clock::confirm(kv, context, clock, &it.reason),
        RecordsCommand::CreateCase(it) => lifecycle::create(kv, context, it),
        RecordsCommand::UpdateCase(it) => lifecycle::update(kv, context, it),
        RecordsCommand::ChangeCaseStage(it) => lifecycle::change_stage(kv, context, it),
        RecordsCommand::CloseCase(it) => lifecycle::close(kv, context, it),
        RecordsCommand::ArchiveCase(it) => lifecycle::archive(kv, context, it),
        RecordsCommand::ReopenCase(it) => lifecycle::reopen(kv, context, it),
        RecordsCommand::ClassifyCase(it) => lifecycle::classify(kv, context, it),
        RecordsCommand::AssignEvidence(it) => metadata::assign(kv, context, it),
        RecordsCommand::CreateNote(it) => metadata::create_note(kv, context, it),
        RecordsCommand::UpdateEvidence(it) => metadata::update(kv, context, it),
        RecordsCommand::CreateRelation(it) => metadata::create_relation(kv, context, it),
        RecordsCommand::ClassifyEvidence(it) => metadata::classify(kv, context, it),
        RecordsCommand::ExtendRetention(it) => metadata::extend_retention(kv, context, it),
        RecordsCommand::CreateMediaCopy(it) => metadata::create_media_copy(kv, context, it),
        RecordsCommand::CreateHold(it) => holds::create(kv, context, it),
        RecordsCommand::ReleaseHold(it) => holds::release(kv, context, &it.hold, &it.reason),
        RecordsCommand::CreateGrant(it) => grants::create(kv, context, it),
        RecordsCommand::ApproveGrant(it) => grants::approve(kv, context, it),
        RecordsCommand::DenyGrant(it) => grants::deny(kv, context, &it.grant, &it.reason),
        RecordsCommand::RevokeGrant(it) => grants::revoke(kv, context, &it.grant, &it.reason),
        RecordsCommand::CreateDisposition(it) => dispositions::create(kv, context, it),
        RecordsCommand::ApproveDisposition(it) => {
            dispositions::approve(kv, context, &it.disposition, &it.reason)
        }
        RecordsCommand::CancelDisposition(it) => {
            dispositions::cancel(kv, context, &it.disposition, &it.reason)
        }
        RecordsCommand::ExecuteDisposition(it) => {
            dispositions::execute(kv, context, &it.disposition)
        }
        RecordsCommand::CompleteDestruction(it) => {
            dispositions::complete_destruction(kv, context, &it.disposition, it.evidence)
        }
        RecordsCommand::MarkCaseMajor(it) => lifecycle::mark_major(kv, context, it),
        RecordsCommand::CreateLegalReview(it) => lifecycle::create_legal_review(kv, context, it),
        RecordsCommand::AssignVolume(it) => metadata::assign_volume(kv, context, it),
        RecordsCommand::CreateSample(it) => samples::create(kv, context, it),
        RecordsCommand::CreateReview(it) => reviews::create(kv, context, it),
        RecordsCommand::CreateFinding(it) => findings::create(kv, context, it),
        RecordsCommand::ReplyToFinding(it) => findings::reply(kv, context, &it.finding, &it.text),
        RecordsCommand::CloseFinding(it) => findings::close(kv, context, &it.finding, &it.reason),
        RecordsCommand::ExportRecords(it) => record_export(kv, context, it),
        RecordsCommand::ReportInvalidPolicy(it) => {
            context.principal.check(kv, Permission::Register, None)?;
            check_text(Rule::R26, "error", &it.error, REASON_BYTES_MAX)?;
            let parameters = Parameters::default()
                .with(ParameterKey::Command, "update_policy")
                .with(ParameterKey::Reason, &it.error);
            let log_index = context.enter(kv, CustodyAction::Rejected, None, None, parameters, 0);
            Ok(Outcome::RecordsChanged { log_index, record: None })
        }
    }
}

fn record_export(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    ExportRecords { filter, purpose }: &ExportRecords,
) -> Result<Outcome, Rejection> {
    context.principal.check(kv, Permission::Export, None)?;
    context.principal.check_filter(kv, filter)?;
    check_text(Rule::R25, "purpose", purpose, REASON_BYTES_MAX)?;
    let selectors = filter.selectors.iter().flat_map(|selector| {
        selector.values.iter().map(|value| format!("{}={value}", selector.dimension))
    });
    let parameters = Parameters::default()
        .with(ParameterKey::Since, filter.period.since)
        .with(ParameterKey::Until, filter.period.until)
        .with_all(ParameterKey::Selector, selectors)
        .with(ParameterKey::Clearance, context.principal.clearance())
        .with(ParameterKey::Purpose, purpose);
    let log_index = context.enter(kv, CustodyAction::RecordsExported, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Executes a command. If it expects another revision than the current one, it is rejected for that
/// reason first, because the other reasons can follow from the change that the client does not know.
/// Exceptions are missing permissions, and records that do not exist or were destroyed.
pub(crate) fn execute(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    clock: &mut Clock,
    command: &RecordsCommand,
) -> Result<Outcome, Rejection> {
    if changes::needs_approval(kv, command) {
        return changes::propose(kv, context, command);
    }
    let result = dispatch(kv, context, clock, command);
    if let Err(rejection) = &result
        && !matches!(rejection.kind(), ErrorKind::PermissionDenied | ErrorKind::NotFound)
        && rejection.code != RejectionCode::EvidenceDestroyed
    {
        let (_, evidence, record) = attempted(command);
        let metadata =
            evidence.map(|id| RecordName { kind: RecordKind::Evidence, id: id.to_string() });
        metadata.or(record).map_or(Ok(()), |name| context.check_revision(kv, &name))?;
    }
    result
}

/// Returns the name and the subject of a command, for the entry that records its rejection.
pub(crate) fn attempted(
    command: &RecordsCommand,
) -> (&'static str, Option<EvidenceId>, Option<RecordName>) {
    use RecordKind::{
        Case, Change, Disposition, Finding, Grant, Hold, Key, OrgUnit, Person, Policy, Recorder,
        Station,
    };

    let (name, evidence, record): (_, _, Option<(RecordKind, &str)>) = match command {
        RecordsCommand::UpdateOrgUnit(it) => {
            ("update_org_unit", None, Some((OrgUnit, &it.org_unit.id)))
        }
        RecordsCommand::UpdatePerson(it) => ("update_person", None, Some((Person, &it.person.id))),
        RecordsCommand::UpdateRecorder(it) => {
            ("update_recorder", None, Some((Recorder, &it.recorder.id)))
        }
        RecordsCommand::UpdateStation(it) => {
            ("update_station", None, Some((Station, &it.station.id)))
        }
        RecordsCommand::UpdatePolicy(_) => {
            ("update_policy", None, Some((Policy, RecordsPolicy::ID)))
        }
        RecordsCommand::AddKey(it) => ("add_key", None, Some((Key, &it.key))),
        RecordsCommand::RotateKek(_) => ("rotate_kek", None, None),
        RecordsCommand::RevokeKey(it) => ("revoke_key", None, Some((Key, &it.key))),
        RecordsCommand::RecoverKey(_) => ("recover_key", None, None),
        RecordsCommand::ApproveChange(it) => ("approve_change", None, Some((Change, &it.change))),
        RecordsCommand::RejectChange(it) => ("reject_change", None, Some((Change, &it.change))),
        RecordsCommand::ConfirmClock(_) => ("confirm_clock", None, None),
        RecordsCommand::CreateCase(it) => ("create_case", None, Some((Case, &it.case))),
        RecordsCommand::UpdateCase(it) => ("update_case", None, Some((Case, &it.case))),
        RecordsCommand::ChangeCaseStage(it) => ("change_case_stage", None, Some((Case, &it.case))),
        RecordsCommand::CloseCase(it) => ("close_case", None, Some((Case, &it.case))),
        RecordsCommand::ArchiveCase(it) => ("archive_case", None, Some((Case, &it.case))),
        RecordsCommand::ReopenCase(it) => ("reopen_case", None, Some((Case, &it.case))),
        RecordsCommand::ClassifyCase(it) => ("classify_case", None, Some((Case, &it.case))),
        RecordsCommand::AssignEvidence(it) => {
            ("assign_evidence", Some(it.evidence), Some((Case, &it.case)))
        }
        RecordsCommand::CreateNote(it) => ("create_note", Some(it.evidence), None),
        RecordsCommand::UpdateEvidence(it) => ("update_evidence", Some(it.evidence), None),
        RecordsCommand::CreateRelation(it) => ("create_relation", Some(it.evidence), None),
        RecordsCommand::ClassifyEvidence(it) => ("classify_evidence", Some(it.evidence), None),
        RecordsCommand::ExtendRetention(it) => ("extend_retention", Some(it.evidence), None),
        RecordsCommand::CreateMediaCopy(it) => ("create_media_copy", Some(it.evidence), None),
        RecordsCommand::CreateHold(it) => {
            ("create_hold", it.target.evidence, it.target.case.as_deref().map(|case| (Case, case)))
        }
        RecordsCommand::ReleaseHold(it) => ("release_hold", None, Some((Hold, &it.hold))),
        RecordsCommand::CreateGrant(it) => {
            ("create_grant", only(&it.evidence), it.case.as_deref().map(|case| (Case, case)))
        }
        RecordsCommand::ApproveGrant(it) => ("approve_grant", None, Some((Grant, &it.grant))),
        RecordsCommand::DenyGrant(it) => ("deny_grant", None, Some((Grant, &it.grant))),
        RecordsCommand::RevokeGrant(it) => ("revoke_grant", None, Some((Grant, &it.grant))),
        RecordsCommand::CreateDisposition(it) => ("create_disposition", only(&it.evidence), None),
        RecordsCommand::ApproveDisposition(it) => {
            ("approve_disposition", None, Some((Disposition, &it.disposition)))
        }
        RecordsCommand::CancelDisposition(it) => {
            ("cancel_disposition", None, Some((Disposition, &it.disposition)))
        }
        RecordsCommand::ExecuteDisposition(it) => {
            ("execute_disposition", None, Some((Disposition, &it.disposition)))
        }
        RecordsCommand::CompleteDestruction(it) => {
            ("complete_destruction", Some(it.evidence), Some((Disposition, &it.disposition)))
        }
        RecordsCommand::MarkCaseMajor(it) => ("mark_case_major", None, Some((Case, &it.case))),
        RecordsCommand::CreateLegalReview(it) => {
            ("create_legal_review", None, Some((Case, &it.case)))
        }
        RecordsCommand::AssignVolume(it) => ("assign_volume", Some(it.evidence), None),
        RecordsCommand::CreateSample(_) => ("create_sample", None, None),
        RecordsCommand::CreateReview(it) => ("create_review", Some(it.evidence), None),
        RecordsCommand::CreateFinding(it) => {
            ("create_finding", it.evidence, it.case.as_deref().map(|case| (Case, case)))
        }
        RecordsCommand::ReplyToFinding(it) => {
            ("reply_to_finding", None, Some((Finding, &it.finding)))
        }
        RecordsCommand::CloseFinding(it) => ("close_finding", None, Some((Finding, &it.finding))),
        RecordsCommand::ExportRecords(_) => ("export_records", None, None),
        RecordsCommand::ReportInvalidPolicy(_) => ("report_invalid_policy", None, None),
    };
    // An invalid ID must not become part of a key.
    let record = record.filter(|(_, id)| check_id("id", id, CASE_BYTES_MAX).is_ok());
    (name, evidence, record.map(|(kind, id)| RecordName { kind, id: id.to_owned() }))
}
