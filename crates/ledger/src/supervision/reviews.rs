//! Verdicts of reviewers on evidence (rule R16).

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Role, Rule,
    records::{
        CreateFinding, CreateReview, EvidenceMetadata, Record, RecordKind, Review, Revision,
        SampleItemState,
    },
};

use super::findings;
use crate::{
    Kv, KvRead, Outcome,
    access::{permissions::Permission, principal::Principal},
    apply::{
        checks::{REASON_BYTES_MAX, check_optional, reject},
        context::{CommandContext, effective_classification, find_case, metadata_of, sealed},
        dispatch::{RecordsContext, handlers},
    },
    catalogue::officers_of,
    custody,
    evidence::metadata::check_not_being_destroyed,
    retention::policy,
    stored::{custody::custody_log, records::revisions},
};

handlers! {
    CreateReview => create,
}

const REVIEWS_MAX: usize = 32;
/// The newest entries about evidence, in which the view of the reviewer is looked for.
const ENTRIES_MAX: usize = 1000;

/// Returns the reviews of evidence, oldest first.
pub(crate) fn of_evidence(kv: &impl KvRead, id: EvidenceId) -> impl Iterator<Item = Revision> {
    (1..).map_while(move |number| {
        revisions::load(kv, RecordKind::Review, &format!("{id}/{number:04}"))
    })
}

/// Returns whether evidence has passed all its reviews; `None` if it has none.
pub(crate) fn has_passed(kv: &impl KvRead, id: EvidenceId) -> Option<bool> {
    of_evidence(kv, id)
        .map(|it| matches!(it.record, Record::Review(it) if it.tags.is_empty()))
        .min()
}

/// Returns the state of evidence in a sample. Faults always count, a pass only if its role `settles`.
pub(crate) fn state(
    kv: &impl KvRead,
    reader: &Principal<'_>,
    id: EvidenceId,
    settles: impl Fn(Role) -> bool,
) -> SampleItemState {
    let Ok(record) = sealed(kv, id) else { return SampleItemState::Destroyed };
    let metadata = metadata_of(kv, &record);
    let is_readable = || {
        reader.check_cleared(effective_classification(kv, &metadata)).is_ok()
            && reader.check(kv, Permission::Supervise, metadata.org_unit.as_deref()).is_ok()
    };
    let verdicts = of_evidence(kv, id).filter_map(|it| match it.record {
        Record::Review(it) if !it.tags.is_empty() => Some(SampleItemState::Faulty),
        Record::Review(it) if settles(it.reviewed_as) => Some(SampleItemState::Passed),
        _ => None,
    });
    let may_review =
        || settles(reader.role()) && check_reviewer(kv, reader, &record, &metadata).is_ok();
    match verdicts.max().filter(|_| is_readable()) {
        Some(verdict) => verdict,
        None if may_review() => SampleItemState::Waiting,
        None => SampleItemState::ForOthers,
    }
}

/// Checks that the actor may review evidence, and had no part in it.
pub(crate) fn check_reviewer(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> Result<(), Rejection> {
    principal.check(kv, Permission::Review, metadata.org_unit.as_deref())?;
    principal.check_cleared(effective_classification(kv, metadata))?;
    check_not_being_destroyed(metadata)?;
    let Some(person) = &principal.person else { return Ok(()) };
    let case = metadata.case.as_deref().and_then(|it| find_case(kv, it));
    let mut officers = officers_of(kv, record, metadata);
    officers.extend_from_slice(&record.descriptor.officers);
    officers.extend(case.into_iter().flat_map(|it| it.officers));
    let is_uploader = record.actor.role.is_person() && record.actor.name == person.id;
    if is_uploader || findings::is_among(kv, principal, &officers) {
        let reason =
            format!("{} took part in this evidence or its case, and must not review it", person.id);
        return reject(RejectionCode::SelfApproval, Rule::R16, "actor", reason);
    }
    check_other_unit(kv, principal, metadata.org_unit.as_ref())
}

/// Rejects a review of the actor's own unit, if the policy forbids it.
pub(super) fn check_other_unit(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    org_unit: Option<&String>,
) -> Result<(), Rejection> {
    match org_unit.filter(|it| principal.org_unit.as_ref() == Some(it)) {
        Some(own) if !policy::current(kv).supervision.review_own_unit => {
            let reason =
                format!("the policy forbids {} to review the own unit {own}", principal.name());
            reject(RejectionCode::SelfApproval, Rule::R16, "actor", reason)
        }
        _ => Ok(()),
    }
}

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateReview,
) -> Result<Outcome, Rejection> {
    let (evidence, reviewer) = (request.evidence, context.principal.name());
    let record = sealed(kv, evidence)?;
    let metadata = metadata_of(kv, &record);
    context.check_permission(kv, metadata.org_unit.as_deref())?;
    check_reviewer(kv, &context.principal, &record, &metadata)?;
    check_optional("text", request.text.as_deref(), REASON_BYTES_MAX)?;
    let earlier: Vec<_> = of_evidence(kv, evidence).collect();
    if earlier.iter().any(|it| matches!(&it.record, Record::Review(it) if it.reviewer == reviewer))
    {
        let reason =
            format!("{reviewer} has already reviewed it; open a finding for a further fault");
        return reject(RejectionCode::AlreadyExists, Rule::R16, "evidence", reason);
    }
    if earlier.len() >= REVIEWS_MAX {
        let reason = format!("has {REVIEWS_MAX} reviews, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "evidence", reason);
    }
    check_watched(kv, context, evidence)?;
    let mut tags = request.tags.clone();
    tags.sort_unstable();
    tags.dedup();
    let finding = match request.tags.first() {
        Some(tag) => {
            let finding = CreateFinding {
                evidence: Some(evidence),
                case: None,
                rule: tag.rule(),
                text: request.text.clone().unwrap_or_default(),
                position_ms: request.position_ms,
                responsible: request.responsible.clone(),
                due: request.due,
            };
            Some(findings::new(kv, context, &finding, tags.clone())?)
        }
        None if (request.position_ms, &request.responsible, request.due) == (None, &None, None) => {
            None
        }
        None => {
            let reason = "are required with a position, a responsible person or a deadline";
            return reject(RejectionCode::FieldRequired, Rule::R16, "tags", reason);
        }
    };
    let parameters = Parameters::default()
        .with_all(ParameterKey::Tag, &tags)
        .with_all(ParameterKey::Reason, request.text.as_ref());
    let review = Review {
        id: format!("{evidence}/{:04}", earlier.len() + 1),
        evidence,
        reviewer: reviewer.to_owned(),
        reviewed_as: context.principal.role(),
        tags,
        text: request.text.clone(),
        finding: finding.as_ref().map(|it| it.id.clone()),
    };
    let outcome = context.save(kv, parameters, Record::Review(review))?;
    if let Some(finding) = finding {
        findings::open(kv, context, CustodyEvent::FindingOpened, finding, 1);
    }
    Ok(outcome)
}

fn check_watched(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    id: EvidenceId,
) -> Result<(), Rejection> {
    let name = custody::actor_name(&context.envelope.actor);
    let indexes = custody_log::indexes_of(kv, id, LogIndex(0), usize::MAX);
    let newest = indexes.into_iter().rev().take(ENTRIES_MAX);
    let mut entries = newest.filter_map(|index| custody::entry_at(kv, index));
    if entries.any(|it| {
        it.action == CustodyEvent::Viewed
            && crate::derived::reading::is_watching(&it.parameters)
            && it.actor.as_ref() == Some(&name)
    }) {
        return Ok(());
    }
    let reason = format!("{} has not watched it; watch it first", context.principal.name());
    reject(RejectionCode::InvalidState, Rule::R16, "evidence", reason)
}
