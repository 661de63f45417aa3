//! Commands on sealed evidence. They change its metadata and add records; the sealed record never
//! changes.

use custos_core::{
    Descriptor, EvidenceId, EvidenceRecord, ParameterKey, Parameters, Rejection, RejectionCode,
    Rule,
    records::{
        AssignEvidence, AssignVolume, CaseType, ClassifyEvidence, CreateMediaCopy, CreateNote,
        CreateRelation, EvidenceMetadata, ExtendRetention, MediaCopy, Note, Record, RecordKind,
        RecordName, RecordsPolicy, Relation, UpdateEvidence,
    },
};

use super::classify::{self, Classified};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{
            REASON_BYTES_MAX, TITLE_BYTES_MAX, check_len, check_optional, check_reason, check_text,
            reject,
        },
        context::{
            check_not_archived, effective_classification, find_case, known_case, metadata_of,
            sealed,
        },
        dispatch::{RecordsContext, handlers},
    },
    filing,
    retention::{policy, retention_status},
    stored::{
        evidence::listing::{self, Listing},
        records::{record_index, revisions},
    },
};

handlers! {
    AssignEvidence => assign,
    CreateNote => create_note,
    UpdateEvidence => update,
    CreateRelation => create_relation,
    ClassifyEvidence => classify,
    ExtendRetention => extend_retention,
    CreateMediaCopy => create_media_copy,
    AssignVolume => assign_volume,
}

/// Longest note: 4 KiB.
const NOTE_BYTES_MAX: usize = 4096;
/// No recording lasts a year. The duration that a file states can be too short.
const POSITION_MS_END: u64 = 365 * 86_400_000;
/// Most notes on an evidence item.
const NOTES_MAX: usize = 999;

/// Returns evidence on which the actor has a permission, and for which the actor is cleared.
pub(crate) fn permitted(
    kv: &impl KvRead,
    context: &RecordsContext<'_>,
    id: EvidenceId,
) -> Result<(EvidenceRecord, EvidenceMetadata), Rejection> {
    let record = sealed(kv, id)?;
    let metadata = metadata_of(kv, &record);
    context.check_permission(kv, metadata.org_unit.as_deref())?;
    context.principal.check_cleared(effective_classification(kv, &metadata))?;
    check_not_being_destroyed(&metadata)?;
    Ok((record, metadata))
}

pub(crate) fn check_not_being_destroyed(metadata: &EvidenceMetadata) -> Result<(), Rejection> {
    let Some(disposition) = &metadata.disposition else { return Ok(()) };
    let reason = format!("is being destroyed by disposition {disposition}");
    reject(RejectionCode::DestructionPending, Rule::I3, "evidence", reason)
}

fn assign(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &AssignEvidence,
) -> Result<Outcome, Rejection> {
    let evidence = request.evidence;
    let (record, mut metadata) = permitted(kv, context, evidence)?;
    check_optional("reason", request.reason.as_deref(), REASON_BYTES_MAX)?;
    let case = known_case(kv, &request.case)?;
    context.check_permission(kv, Some(&case.org_unit))?;
    context.principal.check_cleared(case.classification)?;
    check_not_archived(&case, "case")?;
    context.check_stage(case.case_type, request.stage)?;
    if let Some(before) = &metadata.case {
        if *before == request.case && metadata.stage == Some(request.stage) {
            let reason = format!("the evidence is already assigned to this stage of {before}");
            return reject(RejectionCode::NoChange, Rule::R26, "case", reason);
        }
        if let Some(before) = find_case(kv, before) {
            check_not_archived(&before, "evidence")?;
        }
        if request.reason.is_none() {
            let reason = format!("is required, because the evidence is assigned to {before}");
            return reject(RejectionCode::FieldRequired, Rule::R26, "reason", reason);
        }
    }
    // The revision must be checked before the first write.
    let name = RecordName { kind: RecordKind::Evidence, id: metadata.id.clone() };
    context.check_revision(kv, &name)?;
    // Evidence keeps the classification of its former case: lowering it needs two persons.
    let classification = effective_classification(kv, &metadata);
    if classification > metadata.classification {
        metadata.classification = classification;
        (metadata.requested_classification, metadata.classification_request) = (None, None);
    }
    let previous = metadata.case.replace(request.case.clone());
    if let Some(listed) = previous.as_deref().or(record.descriptor.case.as_deref()) {
        listing::remove(kv, Listing::Case(listed), evidence);
    }
    if let Some(previous) = &previous {
        listing::add(kv, Listing::FormerCase(previous), evidence);
    }
    listing::add(kv, Listing::Case(&request.case), evidence);
    record_index::set_unassigned(kv, evidence, false);
    filing::tasks::after_assignment(kv, evidence);
    (metadata.stage, metadata.volume) = (Some(request.stage), None);
    metadata.org_unit = Some(case.org_unit);
    metadata.reason.clone_from(&request.reason);
    let parameters = Parameters::default()
        .with(ParameterKey::Case, &request.case)
        .with(ParameterKey::Stage, request.stage)
        .with_all(ParameterKey::PreviousCase, previous)
        .with_all(ParameterKey::Reason, request.reason.as_ref());
    context.save(kv, parameters, Record::Evidence(metadata))
}

fn assign_volume(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &AssignVolume,
) -> Result<Outcome, Rejection> {
    let (record, mut metadata) = permitted(kv, context, request.evidence)?;
    if let Some(case) = &metadata.case {
        let reason = format!("is assigned to case {case}; a volume is for evidence without a case");
        return reject(RejectionCode::InvalidState, Rule::R30, "evidence", reason);
    }
    let Some(org_unit) = metadata.org_unit.take().or(context.principal.org_unit.clone()) else {
        let reason = "has no unit; a person of its unit must assign it";
        return reject(RejectionCode::InvalidState, Rule::R30, "evidence", reason);
    };
    let volume = volume_of(&context.policy, &org_unit, request.routine, &record);
    if metadata.volume.as_ref() == Some(&volume) {
        return reject(
            RejectionCode::NoChange,
            Rule::R30,
            "routine",
            format!("is already in {volume}"),
        );
    }
    let parameters = Parameters::default().with(ParameterKey::Volume, &volume);
    (metadata.org_unit, metadata.volume) = (Some(org_unit), Some(volume));
    let outcome = context.save(kv, parameters, Record::Evidence(metadata))?;
    record_index::set_unassigned(kv, request.evidence, false);
    filing::tasks::after_assignment(kv, request.evidence);
    Ok(outcome)
}

/// Returns the name of a volume: unit, kind, and the period in which the evidence was sealed.
pub(super) fn volume_of(
    policy: &RecordsPolicy,
    org_unit: &str,
    routine: CaseType,
    record: &EvidenceRecord,
) -> String {
    let period =
        policy.supervision.calendar().label(policy.case_files.volume_period, record.sealed_at);
    format!("{org_unit}/{routine}/{period}")
}

/// Checks that a moment is within the recording.
pub(crate) fn check_position(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    position_ms: Option<u64>,
) -> Result<(), Rejection> {
    // Players and the file can differ slightly about its end.
    let duration = super::inspections::current(kv, record)
        .properties
        .and_then(|it| it.duration_ms.filter(|_| !it.incomplete));
    if let Some((position, duration)) = position_ms.zip(duration)
        && position > duration.saturating_add(1000)
    {
        let reason = format!("is {position}; the recording ends at {duration}");
        return reject(RejectionCode::OutOfRange, Rule::R6, "position_ms", reason);
    }
    if let Some(position @ POSITION_MS_END..) = position_ms {
        let reason = format!("is {position}; must be less than a year");
        return reject(RejectionCode::OutOfRange, Rule::R6, "position_ms", reason);
    }
    Ok(())
}

fn create_note(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateNote,
) -> Result<Outcome, Rejection> {
    let (record, _) = permitted(kv, context, request.evidence)?;
    check_position(kv, &record, request.position_ms)?;
    if request.text.trim().is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R26, "text", "is empty");
    }
    check_len("text", &request.text, NOTE_BYTES_MAX)?;
    if request.text.chars().any(|c| c.is_control() && c != '\n' && c != '\t') {
        let reason = "has a control character";
        return reject(RejectionCode::InvalidValue, Rule::R26, "text", reason);
    }
    let prefix = format!("{}/", request.evidence);
    let count = revisions::page(kv, RecordKind::Note, &prefix, None, NOTES_MAX + 1).len();
    if count >= NOTES_MAX {
        let reason = format!("the evidence has {count} notes, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "text", reason);
    }
    if let Some(number) = request.supersedes
        && !(1..=count).contains(&usize::try_from(number).unwrap_or(usize::MAX))
    {
        let reason = format!("the evidence has no note {number}");
        return reject(RejectionCode::InvalidReference, Rule::R6, "supersedes", reason);
    }
    let note = Note {
        id: format!("{prefix}{:04}", count + 1),
        evidence: request.evidence,
        author: context.principal.name().to_owned(),
        text: request.text.clone(),
        supersedes: request.supersedes,
        position_ms: request.position_ms,
    };
    let parameters = Parameters::default().with_all(ParameterKey::Supersedes, request.supersedes);
    context.save(kv, parameters, Record::Note(note))
}

fn update(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &UpdateEvidence,
) -> Result<Outcome, Rejection> {
    let (record, mut metadata) = permitted(kv, context, request.evidence)?;
    check_reason(&request.reason)?;
    request.descriptor.check()?;
    check_immutable(&record.descriptor, &request.descriptor)?;
    if metadata.descriptor.as_ref().unwrap_or(&record.descriptor) == &request.descriptor {
        return reject(RejectionCode::NoChange, Rule::R6, "descriptor", "would not change");
    }
    metadata.descriptor = Some(request.descriptor.clone());
    metadata.reason = Some(request.reason.clone());
    let parameters = Parameters::default().with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Evidence(metadata))
}

fn check_immutable(sealed: &Descriptor, given: &Descriptor) -> Result<(), Rejection> {
    let fields = [
        ("kind", sealed.kind == given.kind),
        ("case", sealed.case == given.case),
        ("stage", sealed.stage == given.stage),
        ("recording", sealed.recording == given.recording),
        ("sequence", sealed.sequence == given.sequence),
        ("classification", sealed.classification == given.classification),
        ("routine", sealed.routine == given.routine),
        ("recorder_signature", sealed.recorder_signature == given.recorder_signature),
    ];
    match fields.into_iter().find(|(_, is_same)| !is_same) {
        None => Ok(()),
        Some((field, _)) => {
            let reason = "differs from the sealed descriptor and cannot be changed";
            reject(RejectionCode::ImmutableField, Rule::R6, field, reason)
        }
    }
}

fn create_relation(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateRelation,
) -> Result<Outcome, Rejection> {
    const FIELD: &str = "related_evidence";
    let CreateRelation { evidence, kind, related_evidence } = *request;
    permitted(kv, context, evidence)?;
    if evidence == related_evidence {
        let reason = "is the same as the evidence";
        return reject(RejectionCode::InvalidValue, Rule::R6, FIELD, reason);
    }
    let in_field = |rejection| Rejection { field: FIELD.to_owned(), ..rejection };
    let metadata = metadata_of(kv, &sealed(kv, related_evidence).map_err(in_field)?);
    context.principal.check_agency(kv, FIELD, metadata.org_unit.as_deref())?;
    let classification = effective_classification(kv, &metadata);
    context.principal.check_cleared(classification).map_err(in_field)?;
    let id = format!("{evidence}/{kind}/{related_evidence}");
    if revisions::load(kv, RecordKind::Relation, &id).is_some() {
        let reason = format!("the relation {kind} already exists");
        return reject(RejectionCode::AlreadyExists, Rule::R6, "kind", reason);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Relation, kind)
        .with(ParameterKey::Evidence, related_evidence);
    let relation = Relation { id, evidence, kind, related_evidence };
    context.save(kv, parameters, Record::Relation(relation))
}

fn classify(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &ClassifyEvidence,
) -> Result<Outcome, Rejection> {
    let (_, mut metadata) = permitted(kv, context, request.evidence)?;
    check_reason(&request.reason)?;
    let classified = Classified {
        classification: &mut metadata.classification,
        requested_classification: &mut metadata.requested_classification,
        classification_request: &mut metadata.classification_request,
    };
    let (to, org_unit) = (request.classification, metadata.org_unit.as_deref());
    let parameters = classify::classify(kv, context, classified, to, org_unit, &request.reason)?;
    metadata.reason = Some(request.reason.clone());
    context.save(kv, parameters, Record::Evidence(metadata))
}

fn extend_retention(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &ExtendRetention,
) -> Result<Outcome, Rejection> {
    let (record, mut metadata) = permitted(kv, context, request.evidence)?;
    check_reason(&request.reason)?;
    let (current, retained_for) = retention_status::retain_until(kv, &record, &metadata);
    if request.until <= current {
        let reason = format!("is {}; must be after {current} ({retained_for})", request.until);
        return reject(RejectionCode::OutOfRange, Rule::R10, "until", reason);
    }
    let latest = context.now.plus_days(policy::DAYS_MAX);
    if request.until > latest {
        let reason = format!("is {}; must be at most {latest}", request.until);
        return reject(RejectionCode::OutOfRange, Rule::I10, "until", reason);
    }
    metadata.retain_until = request.until;
    metadata.reason = Some(request.reason.clone());
    let parameters = Parameters::default()
        .with(ParameterKey::PreviousUntil, current)
        .with(ParameterKey::Until, request.until)
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::Evidence(metadata))
}

fn create_media_copy(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateMediaCopy,
) -> Result<Outcome, Rejection> {
    let (record, _) = permitted(kv, context, request.evidence)?;
    check_reason(&request.reason)?;
    check_text(Rule::R26, "medium", &request.medium, TITLE_BYTES_MAX)?;
    check_text(Rule::R26, "location", &request.location, TITLE_BYTES_MAX)?;
    if request.blake3 != record.parts.blake3 {
        let reason = "is not the hash of the evidence; the copy is wrong";
        return reject(RejectionCode::HashMismatch, Rule::R20, "blake3", reason);
    }
    let copy = MediaCopy {
        id: revisions::next_id(kv, RecordKind::MediaCopy),
        evidence: request.evidence,
        blake3: request.blake3,
        medium: request.medium.clone(),
        location: request.location.clone(),
        package: request.package,
        created: context.attribution(&request.reason),
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Medium, &copy.medium)
        .with(ParameterKey::Location, &copy.location)
        .with_all(ParameterKey::Package, copy.package)
        .with(ParameterKey::Reason, &request.reason);
    context.save(kv, parameters, Record::MediaCopy(copy))
}
