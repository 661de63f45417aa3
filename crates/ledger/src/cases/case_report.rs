//! The evidence of a case by stage, and what is missing (rules R1, R9, R28, R29, R31, R33).

use std::collections::BTreeMap;

use custos_core::{
    Descriptor, EvidenceKind, Stage,
    records::{
        Case, CaseReport, CaseState, LegalOpinion, MissingItem, Record, RecordKind, RecordsPolicy,
        Requirement, StageReport,
    },
};

use crate::{
    KvRead,
    apply::context::{metadata_of, sealed},
    stored::{
        listing::{self, Listing},
        revisions,
    },
};

/// Most evidence items that are read for a report.
const ITEMS_MAX: usize = 10_000;
/// Most incomplete notices that are named for a stage.
const NOTICES_MAX: usize = 8;

/// What a stage has.
#[derive(Default)]
struct Contents {
    items: u32,
    audio_visual: u32,
    /// Whether a document of each name is signed.
    documents: BTreeMap<String, bool>,
    incomplete_notices: Vec<MissingItem>,
}

pub(crate) fn report(kv: &impl KvRead, policy: &RecordsPolicy, case: &Case) -> CaseReport {
    let (mut contents, truncated) = read(kv, case);
    let required = policy.case_type(case.case_type).map(|it| it.audio_visual.as_slice());
    let (mut stages, mut missing_items) = (Vec::new(), Vec::new());
    for stage in policy.stages_of(case.case_type) {
        let Contents { items, audio_visual, documents, incomplete_notices } =
            contents.remove(&stage).unwrap_or_default();
        let audio_visual_required = required.unwrap_or_default().contains(&stage);
        let mut lacks = |requirement, name: Option<&String>| {
            let names = Vec::from_iter(name.cloned());
            missing_items.push(MissingItem { stage, requirement, names, evidence: None });
        };
        if items == 0 {
            lacks(Requirement::Evidence, None);
        } else if audio_visual_required && audio_visual == 0 {
            lacks(Requirement::AudioVisual, None);
        }
        for document in policy.case_files.documents_of(case.case_type, stage) {
            match documents.get(&document.name) {
                None => lacks(Requirement::Document, Some(&document.name)),
                Some(false) if document.signed => {
                    lacks(Requirement::Signature, Some(&document.name))
                }
                Some(_) => {}
            }
        }
        if stage == Stage::Review && lacks_legal_review(policy, case) {
            lacks(Requirement::LegalReview, None);
        }
        missing_items.extend(incomplete_notices);
        stages.push(StageReport { stage, items, audio_visual, audio_visual_required });
    }
    // Later policies and the end of retention do not change an archived file.
    if case.state == CaseState::Archived {
        missing_items.clone_from(&case.archived_without);
    }
    let missing = missing_items.iter().map(ToString::to_string).collect();
    CaseReport { case: case.id.clone(), stages, missing, missing_items, truncated }
}

/// Returns what a case lacks in the stages that it has left.
pub(crate) fn overdue(kv: &impl KvRead, policy: &RecordsPolicy, case: &Case) -> Vec<MissingItem> {
    let reached = match case.state {
        CaseState::Archived => return case.archived_without.clone(),
        CaseState::Closed => case.stage,
        // Returning to an earlier stage hides nothing.
        CaseState::Open => {
            let history = revisions::history(kv, RecordKind::Case, &case.id, 0, usize::MAX);
            let stages = history.into_iter().filter_map(|it| match it.record {
                Record::Case(it) if it.state == CaseState::Open => Some(it.stage),
                _ => None,
            });
            stages.fold(case.stage, Stage::max)
        }
    };
    if reached == Stage::Initiation {
        return Vec::new();
    }
    report(kv, policy, case).missing_items.into_iter().filter(|it| it.stage < reached).collect()
}

/// Whether a case has come to its decision: by its stage, a legal review or its evidence.
pub(super) fn has_decision(kv: &impl KvRead, case: &Case) -> bool {
    case.stage == Stage::Review
        || case.legal_review.is_some()
        || read(kv, case).0.range(Stage::Review..Stage::Archiving).next().is_some()
}

/// Whether the decision is major, and no legal review has found it lawful.
pub(super) fn lacks_legal_review(policy: &RecordsPolicy, case: &Case) -> bool {
    let is_major =
        case.major.is_some() || policy.case_files.major_case_types.contains(&case.case_type);
    // An adverse opinion binds also if the review was voluntary.
    case.legal_review.as_ref().map_or(is_major, |it| it.opinion == LegalOpinion::Unlawful)
}

/// Reads the evidence of each stage, and returns whether some was not read.
fn read(kv: &impl KvRead, case: &Case) -> (BTreeMap<Stage, Contents>, bool) {
    let ids = listing::page(kv, Listing::Case(&case.id), None, ITEMS_MAX + 1);
    let mut stages = BTreeMap::<_, Contents>::new();
    for record in ids.iter().take(ITEMS_MAX).filter_map(|id| sealed(kv, *id).ok()) {
        let metadata = metadata_of(kv, &record);
        let Some(stage) = metadata.stage.filter(|_| metadata.case.as_ref() == Some(&case.id))
        else {
            continue;
        };
        // A correction cannot undo that it is a notice. Its assignment to the service can make it one.
        let was_notice = record.descriptor.is_notice();
        let is_written = record.parts.size > 0 && !record.is_audio_visual();
        let descriptor =
            Descriptor { stage: Some(stage), ..metadata.descriptor.unwrap_or(record.descriptor) };
        let contents = stages.entry(stage).or_default();
        contents.items += 1;
        contents.audio_visual += u32::from(descriptor.kind.is_audio_visual());
        let is_notice = was_notice || descriptor.is_notice();
        let names = if is_notice { notice_lacks(kv, case, &descriptor) } else { Vec::new() };
        if names.is_empty() {
            let is_signed = is_notice || descriptor.signed_by.is_some();
            if let Some(name) = descriptor.document.filter(|_| is_written) {
                *contents.documents.entry(name).or_default() |= is_signed;
            }
        } else if contents.incomplete_notices.len() < NOTICES_MAX {
            let (requirement, evidence) = (Requirement::NoticeDetails, Some(record.evidence_id));
            contents.incomplete_notices.push(MissingItem { stage, requirement, names, evidence });
        }
    }
    (stages, ids.len() > ITEMS_MAX)
}

/// Returns the fields that a notice lacks. Its screenshot must be a photo of the same case.
fn notice_lacks(kv: &impl KvRead, case: &Case, notice: &Descriptor) -> Vec<String> {
    let is_valid = |id| {
        sealed(kv, id).is_ok_and(|it| {
            it.descriptor.kind == EvidenceKind::Photo
                && metadata_of(kv, &it).case.as_ref() == Some(&case.id)
        })
    };
    let time = notice.captured_at.is_none().then_some("captured_at");
    let screenshot = notice.screenshot.filter(|id| !is_valid(*id)).map(|_| "screenshot");
    time.into_iter()
        .chain(notice.missing_notice_fields())
        .chain(screenshot)
        .map(Into::into)
        .collect()
}
