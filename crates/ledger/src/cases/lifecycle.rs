//! Commands on cases.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Stage,
    limits::{CASE_OFFICERS_MAX as OFFICERS_MAX, CASE_PARTIES_MAX as PARTIES_MAX},
    records::{
        ArchiveCase, Case, CaseState, ChangeCaseStage, ClassifyCase, CloseCase, CreateCase,
        CreateLegalReview, LegalOpinion, LegalReview, MarkCaseMajor, MissingItem, Party, Record,
        ReopenCase, SetCaseParties, Setting, UpdateCase,
    },
    reference::ReferenceKind,
};

use super::{
    case_report::{self, Checks},
    decisions,
};
use crate::{
    Kv, KvRead, Outcome,
    access::{permissions::Permission, registers},
    apply::{
        checks::{
            CASE_BYTES_MAX, ID_BYTES_MAX, REASON_BYTES_MAX, TITLE_BYTES_MAX, check_count, check_id,
            check_optional, check_reason, check_text, reject, within,
        },
        context::{
            CommandContext, agency_of, check_active_unit, check_not_archived, find_case,
            find_person, is_within, known_case,
        },
        dispatch::{RecordsContext, handlers},
    },
    evidence::classify::{self, Classified},
    references,
    retention::settings,
    supervision::findings,
};

handlers! {
    CreateCase => create,
    UpdateCase => update,
    SetCaseParties => set_parties,
    ChangeCaseStage => change_stage,
    CloseCase => close,
    ArchiveCase => archive,
    ReopenCase => reopen,
    ClassifyCase => classify,
    MarkCaseMajor => mark_major,
    CreateLegalReview => create_legal_review,
}

/// Certified officers that a case needs to leave its first stage (rule R7).
const OFFICERS_MIN: usize = 2;
/// Missing items that a rejection names.
const NAMED_MAX: usize = 6;

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateCase,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, Some(&request.org_unit))?;
    check_id("case", &request.case, CASE_BYTES_MAX)?;
    if find_case(kv, &request.case).is_some() {
        let reason = format!("{} already exists", request.case);
        return reject(RejectionCode::AlreadyExists, Rule::R26, "case", reason);
    }
    references::check_new(kv, ReferenceKind::Case, "case", &request.case)?;
    check_active_unit(kv, "org_unit", &request.org_unit)?;
    check_optional("title", request.title.as_deref(), TITLE_BYTES_MAX)?;
    check_optional("location", request.location.as_deref(), TITLE_BYTES_MAX)?;
    check_officers(kv, &request.officers, &request.org_unit)?;
    check_parties(&request.parties)?;
    check_custodian(kv, &request.custodian, &request.org_unit)?;
    classify::check_clearance(context, request.classification)?;
    let stages = context.policy.stages_of(request.case_type);
    let case = Case {
        id: request.case.clone(),
        case_type: request.case_type,
        org_unit: request.org_unit.clone(),
        title: request.title.clone(),
        location: request.location.clone(),
        officers: request.officers.clone(),
        parties: request.parties.clone(),
        custodian: request.custodian.clone(),
        classification: request.classification,
        requested_classification: None,
        classification_request: None,
        stage: stages.first().copied().unwrap_or(Stage::Initiation),
        state: CaseState::Open,
        opened_at: context.now,
        closed_at: None,
        archive_due: None,
        archived_at: None,
        major: None,
        legal_review: None,
        archived_without: Vec::new(),
        reason: None,
    };
    let parameters = Parameters::default()
        .with(ParameterKey::CaseType, case.case_type)
        .with(ParameterKey::OrgUnit, &case.org_unit);
    context.save(kv, parameters, Record::Case(case))
}

fn update(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &UpdateCase,
) -> Result<Outcome, Rejection> {
    let mut case = permitted(kv, context, &request.case)?;
    check_not_archived(&case, "case")?;
    check_reason(&request.reason)?;
    check_optional("title", request.title.as_deref(), TITLE_BYTES_MAX)?;
    check_optional("location", request.location.as_deref(), TITLE_BYTES_MAX)?;
    let before = case.clone();
    if let Some(custodian) = &request.custodian {
        check_custodian(kv, custodian, &case.org_unit)?;
        case.custodian.clone_from(custodian);
    }
    case.title = request.title.clone().or(case.title);
    case.location = request.location.clone().or(case.location);
    update_officers(kv, context, &mut case, request)?;
    check_parties(&request.add_parties)?;
    case.parties.extend(request.add_parties.iter().cloned());
    check_count("add_parties", case.parties.len(), PARTIES_MAX)?;
    if case == before {
        return reject(RejectionCode::NoChange, Rule::R26, "case", "would not change");
    }
    case.reason = Some(request.reason.clone());
    let parameters = Parameters::default().with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Case(case))
}

fn set_parties(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &SetCaseParties,
) -> Result<Outcome, Rejection> {
    let mut case = permitted(kv, context, &request.case)?;
    check_not_archived(&case, "case")?;
    check_reason(&request.reason)?;
    check_parties(&request.parties)?;
    if case.parties == request.parties {
        return reject(RejectionCode::NoChange, Rule::R26, "parties", "would not change");
    }
    case.parties.clone_from(&request.parties);
    case.reason = Some(request.reason.clone());
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "set_case_parties")
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Case(case))
}

/// Returns a case on which the actor has a permission, and for which the actor is cleared.
fn permitted(kv: &impl KvRead, context: &RecordsContext<'_>, id: &str) -> Result<Case, Rejection> {
    let case = known_case(kv, id)?;
    context.check_permission(kv, Some(&case.org_unit))?;
    context.principal.check_cleared(case.classification)?;
    Ok(case)
}

fn update_officers(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    case: &mut Case,
    request: &UpdateCase,
) -> Result<(), Rejection> {
    let rejected = |code, reason| reject(code, Rule::R7, "officers", reason);
    check_officers(kv, &request.add_officers, &case.org_unit)?;
    for officer in &request.add_officers {
        if case.officers.contains(officer) {
            let reason = format!("{officer} is already an officer of the case");
            return rejected(RejectionCode::AlreadyExists, reason);
        }
        case.officers.push(officer.clone());
    }
    for officer in &request.remove_officers {
        if request.add_officers.contains(officer) {
            let reason = format!("{officer} is both added and removed");
            return rejected(RejectionCode::InvalidValue, reason);
        }
        let Some(index) = case.officers.iter().position(|one| one == officer) else {
            let similar = references::suggestion(kv, ReferenceKind::Officer, officer);
            let reason = format!("{officer} is not an officer of the case{similar}");
            return rejected(RejectionCode::InvalidReference, reason);
        };
        case.officers.remove(index);
    }
    check_count("officers", case.officers.len(), OFFICERS_MAX)?;
    let is_past_first = Some(&case.stage) != context.policy.stages_of(case.case_type).first();
    if is_past_first && !request.remove_officers.is_empty() {
        check_certified(kv, "remove_officers", case)?;
    }
    Ok(())
}

fn change_stage(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &ChangeCaseStage,
) -> Result<Outcome, Rejection> {
    let (stage, reason) = (request.stage, request.reason.as_deref());
    let mut case = permitted(kv, context, &request.case)?;
    check_state(&case, &[CaseState::Open])?;
    check_optional("reason", reason, REASON_BYTES_MAX)?;
    if stage == Stage::Archiving {
        let reason = "archiving starts when the case is closed";
        return reject(RejectionCode::StageNotAllowed, Rule::R13, "stage", reason);
    }
    context.check_stage(case.case_type, stage)?;
    let stages = context.policy.stages_of(case.case_type);
    let to = stages.iter().position(|one| *one == stage);
    // The policy can have removed the current stage. The case can then move to any stage.
    let from = stages.iter().position(|one| *one == case.stage);
    match from.zip(to) {
        Some((from, to)) if to == from => {
            let reason = format!("is already {stage}");
            return reject(RejectionCode::NoChange, Rule::R1, "stage", reason);
        }
        Some((from, to)) if to > from + 1 => {
            let reason = format!("{} comes before {stage}", stages[from + 1]);
            return reject(RejectionCode::StageNotAllowed, Rule::R1, "stage", reason);
        }
        Some((from, to)) if to < from && reason.is_none() => {
            let reason = "is required to return to an earlier stage";
            return reject(RejectionCode::FieldRequired, Rule::R26, "reason", reason);
        }
        _ => {}
    }
    if from.is_none_or(|from| from == 0) {
        check_certified(kv, "officers", &case)?;
    }
    if case.stage <= Stage::Review && stage > Stage::Review {
        check_legal_review(kv, context, &case, "stage")?;
    }
    if stage < Stage::Review {
        forget_lawful_opinion(&mut case);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::PreviousStage, case.stage)
        .with(ParameterKey::Stage, stage)
        .with_all(ParameterKey::Reason, reason);
    case.stage = stage;
    case.reason.clone_from(&request.reason);
    context.save(kv, parameters, Record::Case(case))
}

fn close(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CloseCase,
) -> Result<Outcome, Rejection> {
    let mut case = permitted(kv, context, &request.case)?;
    check_state(&case, &[CaseState::Open])?;
    check_reason(&request.reason)?;
    check_certified(kv, "officers", &case)?;
    // A case can be dropped before its decision. One that is marked as major after it is incomplete.
    if case.stage <= Stage::Review
        && case_report::lacks_legal_review(&context.policy, &case)
        && case_report::has_decision(kv, &case)
    {
        check_legal_review(kv, context, &case, "case")?;
    }
    check_no_new_decision(kv, context, &case, "case")?;
    let due = context.now.plus_days(context.policy.archive_days);
    case.stage = Stage::Archiving;
    case.state = CaseState::Closed;
    case.closed_at = Some(context.now);
    case.archive_due = Some(due);
    case.reason = Some(request.reason.clone());
    let parameters = Parameters::default()
        .with(ParameterKey::Until, due)
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Case(case))
}

fn archive(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &ArchiveCase,
) -> Result<Outcome, Rejection> {
    let override_reason = request.override_reason.as_deref();
    let mut case = permitted(kv, context, &request.case)?;
    check_state(&case, &[CaseState::Closed])?;
    check_optional("override_reason", override_reason, REASON_BYTES_MAX)?;
    let report = case_report::report_with(kv, &context.policy, &case, Checks::enforced(kv));
    let rule = report.missing_items.iter().map(MissingItem::rule).min();
    if let (Some(rule), None) = (rule, override_reason) {
        let more =
            report.missing.len().checked_sub(NAMED_MAX + 1).map(|it| format!("{} more", it + 1));
        let named: Vec<_> = report.missing.into_iter().take(NAMED_MAX).chain(more).collect();
        let reason = format!("is required, because the case is incomplete: {}", named.join("; "));
        return reject(RejectionCode::CaseIncomplete, rule, "override_reason", reason);
    }
    let missing =
        case_report::report_with(kv, &context.policy, &case, Checks::stored(kv)).missing_items;
    let stages = |rule| missing.iter().filter(move |it| it.rule() == rule).map(|it| it.stage);
    let others = missing.iter().filter(|it| !matches!(it.rule(), Rule::R1 | Rule::R9));
    let others = others.map(|it| {
        [&[format!("{}/{}", it.stage, it.requirement)], &it.names[..]].concat().join("/")
    });
    let overdue = case.archive_due.filter(|due| *due < context.now);
    let parameters = Parameters::default()
        .with_all(ParameterKey::OverdueSince, overdue)
        .with_all(ParameterKey::MissingStage, stages(Rule::R1))
        .with_all(ParameterKey::MissingAudioVisual, stages(Rule::R9))
        .with_all(ParameterKey::Missing, others)
        .with_all(ParameterKey::Reason, override_reason);
    case.state = CaseState::Archived;
    case.archived_at = Some(context.now);
    case.archived_without = missing;
    case.reason.clone_from(&request.override_reason);
    context.save(kv, parameters, Record::Case(case))
}

fn reopen(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &ReopenCase,
) -> Result<Outcome, Rejection> {
    let mut case = permitted(kv, context, &request.case)?;
    check_state(&case, &[CaseState::Closed, CaseState::Archived])?;
    check_reason(&request.reason)?;
    if request.stage == Stage::Archiving {
        let reason = "a reopened case cannot be at archiving";
        return reject(RejectionCode::StageNotAllowed, Rule::R1, "stage", reason);
    }
    context.check_stage(case.case_type, request.stage)?;
    match request.stage > Stage::Review {
        true => check_legal_review(kv, context, &case, "stage")?,
        false => forget_lawful_opinion(&mut case),
    }
    case.stage = request.stage;
    case.state = CaseState::Open;
    case.archived_without.clear();
    case.archive_due = None;
    case.reason = Some(request.reason.clone());
    let parameters = Parameters::default()
        .with(ParameterKey::Stage, request.stage)
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Case(case))
}

fn classify(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &ClassifyCase,
) -> Result<Outcome, Rejection> {
    let mut case = permitted(kv, context, &request.case)?;
    check_reason(&request.reason)?;
    let classified = Classified {
        classification: &mut case.classification,
        requested_classification: &mut case.requested_classification,
        classification_request: &mut case.classification_request,
    };
    let (to, org_unit) = (request.classification, Some(case.org_unit.as_str()));
    let parameters = classify::classify(kv, context, classified, to, org_unit, &request.reason)?;
    case.reason = Some(request.reason.clone());
    context.save(kv, parameters, Record::Case(case))
}

fn mark_major(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &MarkCaseMajor,
) -> Result<Outcome, Rejection> {
    let is_reviewer = context.principal.check(kv, Permission::LegalReview, None).is_ok();
    let mut case = known_case(kv, &request.case)?;
    if is_reviewer {
        context.principal.check(kv, Permission::LegalReview, Some(&case.org_unit))?;
        context.waive_permission();
    } else {
        context.check_permission(kv, Some(&case.org_unit))?;
    }
    context.principal.check_cleared(case.classification)?;
    check_not_archived(&case, "case")?;
    check_reason(&request.reason)?;
    if case.major.is_some() {
        return reject(RejectionCode::NoChange, Rule::R28, "case", "is already marked as major");
    }
    case.major = Some(context.attribution(&request.reason));
    case.reason = Some(request.reason.clone());
    let parameters = Parameters::default()
        .with(ParameterKey::Major, true)
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Case(case))
}

fn create_legal_review(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateLegalReview,
) -> Result<Outcome, Rejection> {
    let mut case = permitted(kv, context, &request.case)?;
    check_state(&case, &[CaseState::Open])?;
    check_reason(&request.reason)?;
    if findings::is_among(kv, &context.principal, &case.officers) {
        let reason = format!("{} is an officer of the case", context.principal.name());
        return reject(RejectionCode::SelfApproval, Rule::R28, "actor", reason);
    }
    if case.stage != Stage::Review {
        let reason =
            format!("is at {}; a legal review is recorded at the stage review", case.stage);
        return reject(RejectionCode::InvalidState, Rule::R28, "case", reason);
    }
    let by = context.attribution(&request.reason);
    case.legal_review = Some(LegalReview { opinion: request.opinion, by });
    case.reason = Some(request.reason.clone());
    let parameters = Parameters::default()
        .with(ParameterKey::Opinion, request.opinion)
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Case(case))
}

fn check_no_new_decision(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    case: &Case,
    field: &str,
) -> Result<(), Rejection> {
    if settings::is_on(kv, Setting::RequireCompleteCaseFiles)
        && context.policy.stages_of(case.case_type).contains(&Stage::Review)
        && decisions::new_decision(kv, &context.policy, case).is_some()
    {
        let reason =
            "the decision is newer than the legal review; record a new one at the stage review";
        return reject(RejectionCode::CaseIncomplete, Rule::R28, field, reason);
    }
    Ok(())
}

fn check_legal_review(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    case: &Case,
    field: &str,
) -> Result<(), Rejection> {
    let has_stage = context.policy.stages_of(case.case_type).contains(&Stage::Review);
    if !has_stage || !case_report::lacks_legal_review(&context.policy, case) {
        return check_no_new_decision(kv, context, case, field);
    }
    let reason = match &case.legal_review {
        Some(review) => format!("{} has found the decision unlawful", review.by.actor),
        None => "the decision is major and has no legal review".to_owned(),
    };
    reject(RejectionCode::CaseIncomplete, Rule::R28, field, reason)
}

/// A new decision needs a new review. An adverse opinion stays until a later review replaces it.
fn forget_lawful_opinion(case: &mut Case) {
    case.legal_review.take_if(|it| it.opinion == LegalOpinion::Lawful);
}

fn check_state(case: &Case, allowed: &[CaseState]) -> Result<(), Rejection> {
    if allowed.contains(&case.state) {
        return Ok(());
    }
    let code = match case.state {
        CaseState::Archived => RejectionCode::CaseArchived,
        _ => RejectionCode::InvalidState,
    };
    reject(code, Rule::R13, "case", format!("{} is {}", case.id, case.state))
}

/// Checks that all officers are active and belong to the agency of the case.
fn check_officers(kv: &impl KvRead, officers: &[String], org_unit: &str) -> Result<(), Rejection> {
    check_count("officers", officers.len(), OFFICERS_MAX)?;
    for (index, officer) in officers.iter().enumerate() {
        let (code, reason) = if officers[..index].contains(officer) {
            (RejectionCode::InvalidValue, format!("{officer} is listed twice"))
        } else {
            let reason = match active_officer(kv, officer) {
                None => format!(
                    "{officer:?} is not the certificate number of an active officer{}",
                    references::suggestion(kv, ReferenceKind::Officer, officer)
                ),
                Some(unit) if agency_of(kv, &unit) != agency_of(kv, org_unit) => {
                    format!("{officer} belongs to another agency")
                }
                Some(_) => continue,
            };
            (RejectionCode::InvalidReference, reason)
        };
        return reject(code, Rule::R7, "officers", reason);
    }
    Ok(())
}

/// Returns the unit of the active officer with this certificate number.
fn active_officer(kv: &impl KvRead, certificate_no: &str) -> Option<String> {
    let person = registers::holder_of(kv, certificate_no)?;
    (person.active && person.role == Role::Officer).then_some(person.org_unit)
}

/// Checks that a case has enough active officers to leave its first stage.
fn check_certified(kv: &impl KvRead, field: &str, case: &Case) -> Result<(), Rejection> {
    let count = case.officers.iter().filter(|it| active_officer(kv, it).is_some()).count();
    if count >= OFFICERS_MIN {
        return Ok(());
    }
    let reason =
        format!("the case would have {count} of {OFFICERS_MIN} required certified officers");
    reject(RejectionCode::CertificationRequired, Rule::R7, field, reason)
}

fn check_parties(parties: &[Party]) -> Result<(), Rejection> {
    check_count("parties", parties.len(), PARTIES_MAX)?;
    for party in parties {
        check_text(Rule::R26, "name", &party.name, TITLE_BYTES_MAX)
            .and_then(|()| check_text(Rule::R26, "role", &party.role, ID_BYTES_MAX))
            .map_err(within("parties"))?;
    }
    Ok(())
}

fn check_custodian(kv: &impl KvRead, custodian: &str, org_unit: &str) -> Result<(), Rejection> {
    let is_valid = find_person(kv, custodian).is_some_and(|person| {
        person.active && person.role == Role::Custodian && is_within(kv, org_unit, &person.org_unit)
    });
    if is_valid {
        return Ok(());
    }
    if custodian.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R26, "custodian", "is required");
    }
    let similar = references::suggestion(kv, ReferenceKind::Person, custodian);
    let reason = format!("{custodian:?} is not an active custodian for unit {org_unit}{similar}");
    reject(RejectionCode::InvalidReference, Rule::R26, "custodian", reason)
}
