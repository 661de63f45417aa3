use askama::Template;
use axum::response::Response;
use custos_core::{
    CustodyEntry, LogIndex, Rule, Stage,
    continuity::FindingKind,
    details::CaseRecording,
    records::{
        Case, CaseName, CaseReport, CaseState, Hold, LegalOpinion, ListPage, MissingItem, Record,
        RecordKind, RecordList, Requirement,
    },
    search::SearchFilter,
};
use custos_ledger::{ListEntries, ListEvidence, tokens::Permission};

use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{
        Permissions, Visit,
        evidence::{item::Item, search},
        list,
    },
};

const PAGE_ITEMS: usize = 200;
/// Pages of active holds that are searched for those of the case.
const HOLD_PAGES_MAX: usize = 20;

/// The rules that a review of a case file can name.
const FILE_RULES: [Rule; 9] = [
    Rule::R29,
    Rule::R33,
    Rule::R28,
    Rule::R31,
    Rule::R1,
    Rule::R9,
    Rule::R7,
    Rule::R13,
    Rule::R16,
];

#[derive(Template)]
#[template(path = "cases/case.html")]
struct CaseScreen {
    page: Page,
    case: Case,
    revision: u32,
    report: CaseReport,
    recordings: Vec<CaseRecording>,
    permissions: Permissions,
    holds: Vec<Hold>,
    items: Vec<Item>,
    /// Items that the stages count, and the viewer may not read. `None` if the list has several pages.
    unlisted: Option<usize>,
    next: Option<String>,
    entries: Vec<CustodyEntry>,
    next_entry: Option<String>,
}

impl CaseScreen {
    fn missing_in(&self, stage: &Stage) -> Vec<&MissingItem> {
        self.report.missing_items.iter().filter(|it| it.stage == *stage).collect()
    }

    /// Returns what is missing up to the current stage.
    fn missing_so_far(&self) -> Vec<&MissingItem> {
        self.report.missing_items.iter().filter(|it| it.stage <= self.case.stage).collect()
    }

    fn may_edit(&self) -> bool {
        self.permissions.has(Permission::RunCase) && self.case.state != CaseState::Archived
    }

    fn may_run(&self) -> bool {
        self.permissions.has(Permission::RunCase) && self.case.state == CaseState::Open
    }

    /// Archiving starts when the case is closed.
    fn next_stage(&self) -> Option<Stage> {
        let mut stages = self.report.stages.iter().map(|it| it.stage);
        stages.find(|it| *it > self.case.stage && *it != Stage::Archiving)
    }

    fn earlier_stages(&self) -> Vec<(String, String)> {
        let stages = self.report.stages.iter().map(|it| it.stage).rev();
        self.page.options(&Vec::from_iter(stages.filter(|it| *it < self.case.stage)))
    }

    /// Returns the search for all its evidence, if that has several pages.
    fn whole_result(&self) -> String {
        if self.next.is_some() { self.query().finish() } else { String::new() }
    }

    fn takes_uploads(&self) -> bool {
        self.permissions.has(Permission::Upload) && self.case.state != CaseState::Archived
    }

    fn encoded_id(&self) -> String {
        form_urlencoded::byte_serialize(self.case.id.as_bytes()).collect()
    }

    fn query(&self) -> form_urlencoded::Serializer<'static, String> {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("case", &self.case.id);
        query
    }

    /// Returns the form that uploads what is missing, if a file can supply it.
    fn upload_url(&self, item: &MissingItem) -> Option<String> {
        let mut query = self.query();
        query.append_pair("stage", item.stage.name());
        match (item.requirement, item.names.first()) {
            (Requirement::Document | Requirement::Signature, Some(name)) => {
                query.append_pair("document", name);
            }
            (Requirement::Evidence | Requirement::AudioVisual, None) => {}
            _ => return None,
        }
        self.takes_uploads().then(|| format!("/upload?{}", query.finish()))
    }

    fn ends_of(&self, CaseRecording { ends, .. }: &CaseRecording) -> &'static str {
        match (ends.start_known, ends.end_known) {
            (true, true) => self.page.t("case-ends-stated"),
            (true, false) => self.page.t("case-end-unknown"),
            (false, true) => self.page.t("case-start-unknown"),
            (false, false) => self.page.t("case-ends-unknown"),
        }
    }

    /// Evidence of a later stage is not due yet.
    fn has_reached(&self, stage: &Stage) -> bool {
        *stage <= self.case.stage || self.case.closed_at.is_some()
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let id: String = visit.query.required("id")?;
    let found = visit.console.gateway.record(&visit.actor, RecordKind::Case, &id).await?;
    let Record::Case(case) = found.record else { return Err(Failure::not_found()) };
    let (after, from) = (visit.query.parse("after")?, visit.query.parse("entry")?.unwrap_or(0));
    let record = Some(format!("case/{id}"));
    let (report, permissions, holds, evidence, log) = tokio::try_join!(
        visit.read(CaseName { case: id.clone() }),
        visit.permissions_in(Some(case.org_unit.clone())),
        holds(&visit, &case),
        visit.read(ListEvidence {
            after,
            limit: PAGE_ITEMS,
            case: Some(id.clone()),
            recording: None
        }),
        visit.read(ListEntries {
            from: LogIndex(from),
            limit: PAGE_ITEMS,
            evidence_id: None,
            record
        }),
    )?;
    let counted: usize = report.stages.iter().map(|it| it.items as usize).sum();
    let listed = evidence.items.iter().flat_map(|it| &it.metadata).filter(
        |it| matches!(&it.record, Record::Evidence(it) if it.case.is_some() && it.stage.is_some()),
    );
    let is_whole = after.or(evidence.resume_after).is_none();
    let unlisted = is_whole.then_some(counted.saturating_sub(listed.count()));
    let mut items: Vec<_> =
        evidence.items.into_iter().map(|it| Item::new(it, &visit.page)).collect();
    items.sort_by_key(Item::listed_at);
    let findings = FindingKind::all_general();
    let filter = SearchFilter { case: Some(id), findings, ..SearchFilter::default() };
    for found in search(&visit, filter, PAGE_ITEMS).await? {
        let id = found.evidence.evidence_id;
        if let Some(item) = items.iter_mut().find(|it| it.evidence.evidence_id == id) {
            item.findings = found.findings;
        }
    }
    Ok(render(&CaseScreen {
        recordings: visit.console.gateway.case_recordings(&visit.actor, &case.id).await?,
        revision: found.version,
        unlisted,
        next: evidence.resume_after.map(|it| visit.query.with("after", &it.to_string())),
        next_entry: log.next.map(|it| visit.query.with("entry", &it.to_string())),
        page: visit.page,
        case,
        report,
        permissions,
        holds,
        items,
        entries: log.items,
    }))
}

/// Returns the active holds that name the case.
async fn holds(visit: &Visit, case: &Case) -> Result<Vec<Hold>, Failure> {
    let (mut holds, mut after) = (Vec::new(), None);
    for _ in 0..HOLD_PAGES_MAX {
        let (org_unit, prefix) = (Some(case.org_unit.clone()), Some(format!("case/{}", case.id)));
        let page = visit
            .read(ListPage { after, org_unit, prefix, ..list(RecordList::HoldsToReview, 1000) })
            .await?;
        holds.extend(page.items.into_iter().filter_map(|it| match it.record {
            Record::Hold(hold) if hold.target.case.as_ref() == Some(&case.id) => Some(hold),
            _ => None,
        }));
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    Ok(holds)
}
