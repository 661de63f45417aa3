//! The part of the cover sheet about a case: its inventory, its gaps and its open findings.

use custos_core::{
    EvidenceId,
    continuity::Finding,
    details::CaseRecording,
    records::{CaseReport, MissingItem, Requirement, ReviewFinding},
};
use custos_texts::Bilingual;
use custos_verify::{inventory::Inventory, text::format_time};

use super::cover::label;
use crate::printable;

/// What the cluster reports about a case. A part is `None` if it cannot be read, and the cover
/// sheet says so.
#[derive(Debug, Default)]
pub struct CaseStatus {
    /// What its stages lack, and its recordings.
    pub report: Option<(CaseReport, Vec<CaseRecording>)>,
    /// The automatic findings about its evidence.
    pub automatic: Option<Vec<Finding>>,
    /// Open findings of reviewers. Those about other cases are ignored.
    pub reviewed: Option<Vec<ReviewFinding>>,
}

pub(super) struct CaseSheet<'a> {
    pub(super) inventory: &'a Inventory,
    pub(super) case: String,
    pub(super) until: String,
    pub(super) lists: [List; 3],
}

pub(super) struct List {
    pub(super) title: Bilingual,
    /// Subject and text of each row.
    pub(super) rows: Option<Vec<(String, String)>>,
}

impl<'a> CaseSheet<'a> {
    /// `items` has the evidence IDs in the order of the cover sheet.
    pub(super) fn new(inventory: &'a Inventory, status: &CaseStatus, items: &[&str]) -> Self {
        let position = |id: EvidenceId| items.iter().position(|it| *it == id.to_string());
        // The text of a finding describes its evidence, so it is withheld with that evidence.
        let row = |evidence: Option<EvidenceId>, name: String, text: &str| {
            let subject = match evidence.map(position) {
                None => Bilingual::text("sheet-case").to_string(),
                Some(Some(at)) => format!("{} {}", Bilingual::text("sheet-evidence"), at + 1),
                Some(None) => return (Bilingual::text("sheet-absent-item").to_string(), name),
            };
            (subject, format!("{name}: {}", printable::lines(text)))
        };
        let automatic = |it: &Finding| row(Some(it.evidence), label(it.kind.name()), &it.text);
        let reviewed = |it: &ReviewFinding| {
            let is_own = it.case.as_ref() == Some(&inventory.case)
                || it.evidence.and_then(position).is_some();
            let due = Bilingual::text("sheet-due");
            let name = format!("{}, {}, {due} {:.10}", it.id, it.rule, it.due.to_string());
            is_own.then(|| row(it.evidence, name, &it.opened.reason))
        };
        let lists = [
            List {
                title: Bilingual::text("sheet-gaps"),
                rows: status.report.as_ref().map(|(report, recordings)| gaps(report, recordings)),
            },
            List {
                title: Bilingual::text("sheet-automatic-findings"),
                rows: status.automatic.as_ref().map(|it| it.iter().map(automatic).collect()),
            },
            List {
                title: Bilingual::text("sheet-review-findings"),
                rows: status.reviewed.as_ref().map(|it| it.iter().filter_map(reviewed).collect()),
            },
        ];
        let (case, until) = (printable::lines(&inventory.case), format_time(inventory.until_ms));
        Self { inventory, case, until, lists }
    }
}

fn summary(missing: &MissingItem) -> &'static str {
    match missing.requirement {
        Requirement::Evidence => "sheet-lacks-evidence",
        Requirement::AudioVisual => "sheet-lacks-recording",
        Requirement::Document => "sheet-lacks-document",
        Requirement::Signature => "sheet-lacks-signature",
        Requirement::LegalReview => "sheet-lacks-legal-review",
        Requirement::NoticeDetails => "sheet-lacks-notice-details",
    }
}

fn gaps(report: &CaseReport, recordings: &[CaseRecording]) -> Vec<(String, String)> {
    let [local, _] = Bilingual::languages();
    let missing =
        report.missing_items.iter().map(|it| (it.stage, format!("{} {it}", local.t(summary(it)))));
    let in_doubt = recordings.iter().filter(|it| it.is_in_doubt()).map(|it| {
        let doubts = [
            (!it.ends.are_known()).then_some("sheet-unknown-ends"),
            (it.unconfirmed > 0).then_some("sheet-unconfirmed-files"),
            (it.outside_case > 0).then_some("sheet-outside-case"),
        ];
        let doubts = Vec::from_iter(doubts.into_iter().flatten().map(|id| local.t(id)));
        (it.stage, format!("{} {it}", doubts.join(local.t("sheet-separator"))))
    });
    let mut all = Vec::from_iter(missing.chain(in_doubt));
    all.sort_by_key(|(stage, _)| *stage);
    let cut = (
        Bilingual::text("sheet-case").to_string(),
        Bilingual::text("sheet-case-too-large").join(""),
    );
    let rows = all.iter().map(|it| (label(it.0.name()), printable::lines(&it.1)));
    rows.chain(report.truncated.then_some(cut)).collect()
}
