//! The evidence of a case by stage, and what is missing (rules R1, R5, R9, R28, R29, R31, R33).

use std::collections::BTreeMap;

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, Stage,
    records::{
        Case, CaseReport, CaseState, LegalOpinion, MissingItem, Record, RecordKind, RecordsPolicy,
        Requirement, Setting, StageReport,
    },
};

use super::{decisions, recordings};
use crate::{
    KvRead,
    apply::context::{metadata_of, sealed},
    catalogue::Item,
    maintenance::PROTOCOL_2,
    retention::settings,
    stored::{
        cluster,
        evidence::listing::{self, Listing},
        records::revisions,
    },
};

/// Most evidence items that are read for a report.
pub(super) const ITEMS_MAX: usize = 10_000;
/// Most incomplete notices, and most gaps, that are named for a stage.
const NAMED_MAX: usize = 8;

/// The evidence that is assigned to a case.
pub(super) type Items = BTreeMap<EvidenceId, Item>;

/// Which checks a report has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Checks {
    /// Empty files, false recordings, open gaps and new decisions pass, as in release 0.1.0.
    Lenient,
    All,
}

impl Checks {
    /// Those for which a command is rejected.
    pub(super) fn enforced(kv: &impl KvRead) -> Self {
        if settings::is_on(kv, Setting::RequireCompleteCaseFiles) {
            Self::All
        } else {
            Self::Lenient
        }
    }

    /// Those whose results can be stored, because every member of the ledger has them.
    pub(super) fn stored(kv: &impl KvRead) -> Self {
        if cluster::protocol(kv) >= PROTOCOL_2 { Self::All } else { Self::Lenient }
    }
}

/// What a stage has.
#[derive(Default)]
struct Contents {
    items: u32,
    /// The items that do not count.
    empty: u32,
    audio_visual: u32,
    /// Whether a document of each name is signed.
    documents: BTreeMap<String, bool>,
    incomplete_notices: Vec<MissingItem>,
}

pub(crate) fn report(kv: &impl KvRead, policy: &RecordsPolicy, case: &Case) -> CaseReport {
    report_with(kv, policy, case, Checks::All)
}

pub(super) fn report_with(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    case: &Case,
    checks: Checks,
) -> CaseReport {
    let (items, truncated) = items(kv, case);
    let gaps = if checks == Checks::All { recordings::open_gaps(kv, &items) } else { Vec::new() };
    let mut contents = contents(kv, case, items, checks);
    let required = policy.case_type(case.case_type).map(|it| it.audio_visual.as_slice());
    let (mut stages, mut missing_items) = (Vec::new(), Vec::new());
    for stage in policy.stages_of(case.case_type) {
        let Contents { items, empty, audio_visual, documents, incomplete_notices } =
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
        } else if items == empty {
            lacks(Requirement::Evidence, None);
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
        if stage == Stage::Review && checks == Checks::All {
            missing_items.extend(decisions::new_decision(kv, policy, case));
        }
        missing_items.extend(gaps.iter().filter(|it| it.stage == stage).take(NAMED_MAX).cloned());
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
        || items(kv, case)
            .0
            .values()
            .any(|it| matches!(it.metadata.stage, Some(Stage::Review | Stage::Service)))
}

/// Whether the decision is major, and no legal review has found it lawful.
pub(super) fn lacks_legal_review(policy: &RecordsPolicy, case: &Case) -> bool {
    let is_major =
        case.major.is_some() || policy.case_files.major_case_types.contains(&case.case_type);
    // An adverse opinion binds also if the review was voluntary.
    case.legal_review.as_ref().map_or(is_major, |it| it.opinion == LegalOpinion::Unlawful)
}

/// Reads the evidence of a case, and returns whether some was not read.
pub(super) fn items(kv: &impl KvRead, case: &Case) -> (Items, bool) {
    let ids = listing::page(kv, Listing::Case(&case.id), None, ITEMS_MAX + 1);
    let items = ids.iter().take(ITEMS_MAX).filter_map(|id| Some((*id, Item::load(kv, *id)?)));
    let assigned = items.filter(|(_, it)| it.metadata.case.as_ref() == Some(&case.id));
    (assigned.collect(), ids.len() > ITEMS_MAX)
}

fn contents(
    kv: &impl KvRead,
    case: &Case,
    items: Items,
    checks: Checks,
) -> BTreeMap<Stage, Contents> {
    let mut stages = BTreeMap::<_, Contents>::new();
    for item in items.into_values() {
        let is_empty =
            checks == Checks::All && (item.record.parts.size == 0 || item.is_false_recording());
        let Item { record, metadata, .. } = item;
        let Some(stage) = metadata.stage else { continue };
        // A correction cannot undo that it is a notice. Its assignment to the service can make it one.
        let was_notice = record.descriptor.is_notice();
        let is_written = record.parts.size > 0 && !record.is_audio_visual();
        let descriptor =
            Descriptor { stage: Some(stage), ..metadata.descriptor.unwrap_or(record.descriptor) };
        let contents = stages.entry(stage).or_default();
        contents.items += 1;
        contents.empty += u32::from(is_empty);
        contents.audio_visual += u32::from(descriptor.kind.is_audio_visual() && !is_empty);
        let is_notice = was_notice || descriptor.is_notice();
        let names = if is_notice { notice_lacks(kv, case, &descriptor) } else { Vec::new() };
        if names.is_empty() {
            let is_signed = is_notice || descriptor.signed_by.is_some();
            if let Some(name) = descriptor.document.filter(|_| is_written) {
                *contents.documents.entry(name).or_default() |= is_signed;
            }
        } else if contents.incomplete_notices.len() < NAMED_MAX {
            let (requirement, evidence) = (Requirement::NoticeDetails, Some(record.evidence_id));
            contents.incomplete_notices.push(MissingItem { stage, requirement, names, evidence });
        }
    }
    stages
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
