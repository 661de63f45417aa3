//! The evidence of a case by stage, and what is missing (rules R1, R9).

use custos_core::{
    Rule, Stage,
    records::{Case, CaseReport, RecordsPolicy, StageReport},
};

use super::context::metadata_of;
use crate::{
    KvRead,
    stored::{
        evidence::{self, EvidenceLifecycle},
        listing::{self, Listing},
    },
};

/// Most evidence items that are read for a report.
const ITEMS_MAX: usize = 10_000;
const PAGE_ITEMS: usize = 1000;

pub(crate) fn report(kv: &impl KvRead, policy: &RecordsPolicy, case: &Case) -> CaseReport {
    let (stages, truncated) = count(kv, policy, case);
    let missing = missing(&stages).into_iter();
    let missing = missing.map(|(rule, stage)| format!("{rule}: {}", text(rule, stage))).collect();
    CaseReport { case: case.id.clone(), stages, missing, truncated }
}

/// Returns the stages that lack evidence (R1) or audio-visual evidence (R9).
pub(super) fn missing_of(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    case: &Case,
) -> Vec<(Rule, Stage)> {
    missing(&count(kv, policy, case).0)
}

/// Describes a missing item in responses. It is never stored.
pub(super) fn text(rule: Rule, stage: Stage) -> String {
    match rule {
        Rule::R9 => format!("{stage} has no audio-visual recording"),
        _ => format!("no evidence for stage {stage}"),
    }
}

fn missing(stages: &[StageReport]) -> Vec<(Rule, Stage)> {
    let rule = |it: &StageReport| match it.items {
        0 => Some((Rule::R1, it.stage)),
        _ if it.audio_visual_required && it.audio_visual == 0 => Some((Rule::R9, it.stage)),
        _ => None,
    };
    stages.iter().filter_map(rule).collect()
}

/// Counts the evidence of each stage, and returns whether some was not read.
fn count(kv: &impl KvRead, policy: &RecordsPolicy, case: &Case) -> (Vec<StageReport>, bool) {
    let required = policy.case_type(case.case_type).map(|it| it.audio_visual.as_slice());
    let report = |stage| StageReport {
        stage,
        items: 0,
        audio_visual: 0,
        audio_visual_required: required.unwrap_or_default().contains(&stage),
    };
    let mut stages: Vec<_> = policy.stages_of(case.case_type).into_iter().map(report).collect();
    let (mut after, mut read) = (None, 0);
    loop {
        let ids = listing::page(kv, Listing::Case(&case.id), after, PAGE_ITEMS);
        let Some(last) = ids.last().copied() else { return (stages, false) };
        if read >= ITEMS_MAX {
            return (stages, true);
        }
        read += ids.len();
        after = Some(last);
        for id in ids {
            let Some(EvidenceLifecycle::Sealed(record)) = evidence::load(kv, id) else { continue };
            let metadata = metadata_of(kv, &record);
            let stage = metadata.stage.filter(|_| metadata.case.as_deref() == Some(&case.id));
            if let Some(report) = stages.iter_mut().find(|report| Some(report.stage) == stage) {
                report.items += 1;
                report.audio_visual += u32::from(record.descriptor.kind.is_audio_visual());
            }
        }
    }
}
