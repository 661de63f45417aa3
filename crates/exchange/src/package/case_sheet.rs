//! The part of the cover sheet about a case: its inventory, its gaps and its open findings.

use custos_core::{
    EvidenceId,
    continuity::Finding,
    details::CaseRecording,
    records::{CaseReport, MissingItem, Requirement, ReviewFinding},
};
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
    pub(super) title: &'static str,
    /// Subject and text of each row.
    pub(super) rows: Option<Vec<(String, String)>>,
}

impl<'a> CaseSheet<'a> {
    /// `items` has the evidence IDs in the order of the cover sheet.
    pub(super) fn new(inventory: &'a Inventory, status: &CaseStatus, items: &[&str]) -> Self {
        let position = |id: EvidenceId| items.iter().position(|it| *it == id.to_string());
        // The text of a finding describes its evidence, so it is withheld with that evidence.
        let row = |evidence: Option<EvidenceId>, name: String, text: &str| match evidence
            .map(position)
        {
            None => ("案件 Case".to_owned(), format!("{name}: {}", printable::lines(text))),
            Some(Some(at)) => {
                (format!("证据 Evidence {}", at + 1), format!("{name}: {}", printable::lines(text)))
            }
            Some(None) => ("未附证据 Item not in this package".to_owned(), name),
        };
        let automatic = |it: &Finding| row(Some(it.evidence), label(it.name()), it.description());
        let reviewed = |it: &ReviewFinding| {
            let is_own = it.case.as_ref() == Some(&inventory.case)
                || it.evidence.and_then(position).is_some();
            let name = format!("{}, {}, 期限 due {:.10}", it.id, it.rule, it.due.to_string());
            is_own.then(|| row(it.evidence, name, &it.opened.reason))
        };
        let lists = [
            List {
                title: "案卷缺项 Gaps in the case file",
                rows: status.report.as_ref().map(|(report, recordings)| gaps(report, recordings)),
            },
            List {
                title: "自动检查发现的问题 Open findings of the automatic checks",
                rows: status.automatic.as_ref().map(|it| it.iter().map(automatic).collect()),
            },
            List {
                title: "评查发现且未办结的问题 Open findings of reviewers",
                rows: status.reviewed.as_ref().map(|it| it.iter().filter_map(reviewed).collect()),
            },
        ];
        let (case, until) = (printable::lines(&inventory.case), format_time(inventory.until_ms));
        Self { inventory, case, until, lists }
    }
}

fn in_chinese(missing: &MissingItem) -> &'static str {
    match missing.requirement {
        Requirement::Evidence => "缺少证据",
        Requirement::AudioVisual => "音像记录缺失或不完整",
        Requirement::Document => "缺少文书",
        Requirement::Signature => "文书未签名",
        Requirement::LegalReview => "缺少有效的法制审核",
        Requirement::NoticeDetails => "电子送达信息不全",
    }
}

fn gaps(report: &CaseReport, recordings: &[CaseRecording]) -> Vec<(String, String)> {
    let missing =
        report.missing_items.iter().map(|it| (it.stage, format!("{} {it}", in_chinese(it))));
    let in_doubt = recordings.iter().filter(|it| it.is_in_doubt()).map(|it| {
        let doubts = [
            (!it.ends.are_known()).then_some("录制起止不明"),
            (it.unconfirmed > 0).then_some("文件损坏或格式未知"),
            (it.outside_case > 0).then_some("部分片段未归入本案"),
        ];
        (it.stage, format!("{} {it}", Vec::from_iter(doubts.into_iter().flatten()).join("；")))
    });
    let mut all = Vec::from_iter(missing.chain(in_doubt));
    all.sort_by_key(|(stage, _)| *stage);
    let cut = (
        "案件 Case".to_owned(),
        "案件过大，未全部检查。The case is too large to be checked in full.".to_owned(),
    );
    let rows = all.iter().map(|it| (label(it.0.name()), printable::lines(&it.1)));
    rows.chain(report.truncated.then_some(cut)).collect()
}
