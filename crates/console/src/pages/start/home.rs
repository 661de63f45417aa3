//! The first screen: counts of what the viewer's role must do, each a link to that work.

use std::time::Duration;

use askama::Template;
use axum::response::{IntoResponse, Redirect, Response};
use custos_core::{
    Role, Timestamp,
    health::Severity,
    records::{
        CaseState, ListPage, Record, RecordKind, RecordList, RecordName, Revision, SampleItemState,
        SampleName,
    },
    station::StationState,
    tasks::WorkList,
};
use custos_ledger::{TO_DECIDE, finding::FindRecords, tasks::ListTasks, tokens::Permission};
use futures::future::join_all;
use tokio::sync::OnceCell;

use super::first_steps;
use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{
        Visit, approvals, cluster,
        evidence::search,
        grants, list, redaction,
        retention::{dispositions, expiring},
    },
    table::Table,
};

/// Lists are counted up to this number, which is shown as `99+`.
const COUNTED_MAX: u32 = 100;
/// The samples that the screen of reviews shows first.
const SAMPLES_MAX: u32 = 12;
/// A count that takes longer, as when a server does not respond, is shown as unknown.
const COUNT_WAIT: Duration = Duration::from_secs(5);
const SOON_SECONDS: u64 = 30 * 86_400;

/// Something that is counted.
#[derive(Clone, Copy)]
enum Work {
    /// The results of a query of the search screen.
    Evidence(&'static str),
    Unassigned,
    OwnCases,
    OwnGrants,
    StoppedGrants,
    Applications,
    Approvals,
    Sampled,
    Unanswered,
    Expiring,
    Stations,
    Faults,
    Records(RecordList),
    Tasks(WorkList),
}

/// The work, its label, and whether it concerns the viewer.
type Row = (Work, &'static str, bool);

#[rustfmt::skip]
fn waiting(page: &Page) -> Vec<Row> {
    let (triages, reviews) = (page.may(Permission::Triage), page.may(Permission::Review));
    vec![
        (Work::Applications, page.t("home-applications-to-decide"), page.may(Permission::Decide)),
        (Work::Approvals, page.t("home-requests-to-approve"), page.may(Permission::Register) || page.may(Permission::Approve)),
        (Work::Evidence("mine=1&unassigned=1"), page.t("home-my-evidence-without-case"), page.may_upload() && !triages),
        (Work::Unassigned, page.t("home-evidence-without-case"), triages),
        (Work::Unanswered, page.t("home-findings-to-answer"), page.may(Permission::RunCase)),
        (Work::Tasks(WorkList::DoubtfulMatches), page.t("home-doubtful-matches"), triages),
        (Work::Tasks(WorkList::OfficerConflicts), page.t("home-files-name-another-officer"), triages),
        (Work::Tasks(WorkList::AttributionsToApprove), page.t("home-attributions-to-approve"), triages),
        (Work::Tasks(WorkList::Important), page.t("home-marked-as-important"), triages),
        (Work::Sampled, page.t("home-recordings-to-review"), reviews),
        (Work::Records(RecordList::FindingsOpen), page.t("home-open-findings"), reviews),
    ]
}

#[rustfmt::skip]
fn due(page: &Page) -> Vec<Row> {
    let keeps = page.may(Permission::ReviewHold);
    vec![
        (Work::Records(RecordList::ArchiveDue), page.t("home-cases-to-archive"), page.may(Permission::Triage)),
        (Work::Records(RecordList::HoldsToReview), page.t("home-holds-to-review"), keeps),
        (Work::Expiring, page.t("home-expiring"), keeps),
        (Work::Records(RecordList::DispositionsPending), page.t("home-dispositions-under-way"), keeps),
    ]
}

#[rustfmt::skip]
fn broken(page: &Page) -> Vec<Row> {
    vec![
        (Work::Faults, page.t("home-faults-of-system"), page.looks_after_system()),
        (Work::Stations, page.t("home-stations-need-attention"), page.looks_after_system()),
        (Work::Records(RecordList::RecordersSilent), page.t("home-recorders-without-recent-uploads"), page.may(Permission::Issue)),
        (Work::Tasks(WorkList::MediaToCheck), page.t("home-media-to-check-or-replace"), page.may(Permission::Copy)),
    ]
}

#[rustfmt::skip]
fn own(page: &Page) -> Vec<Row> {
    let records = page.may_upload() && !page.may(Permission::Triage);
    vec![
        (Work::Evidence("mine=1&since=today"), page.t("home-my-recordings-of-today"), records),
        (Work::OwnCases, page.t("home-my-open-cases"), page.may(Permission::RunCase)),
        (Work::OwnGrants, page.t("home-my-approved-applications"), page.may(Permission::Apply)),
        (Work::StoppedGrants, page.t("home-my-suspended-or-void-grants"), page.may(Permission::Apply)),
    ]
}

#[derive(Template)]
#[template(path = "start/home.html")]
struct HomeScreen {
    page: Page,
    unit: Option<String>,
    sections: Vec<Section>,
    redactions: Option<Table>,
    proposals: Option<Table>,
}

struct Section {
    title: &'static str,
    class: &'static str,
    tiles: Vec<Tile>,
}

struct Tile {
    label: &'static str,
    url: String,
    /// `None` if it is unknown now.
    count: Option<u64>,
}

impl Tile {
    fn number(&self) -> String {
        match self.count {
            Some(count) if count >= u64::from(COUNTED_MAX) => format!("{}+", COUNTED_MAX - 1),
            Some(count) => count.to_string(),
            None => "?".to_owned(),
        }
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let page = &visit.page;
    if page.is_for_administrator() && first_steps::are_open(&visit).await? {
        return Ok(Redirect::to("/first-steps").into_response());
    }
    let person =
        visit.read(RecordName { kind: RecordKind::Person, id: visit.actor.name.clone() }).await;
    let unit = match Failure::unless_rejected(person)?.flatten().map(|it| it.record) {
        Some(Record::Person(it)) => Some(it.org_unit),
        _ => None,
    };
    let acts_everywhere = matches!(visit.actor.role, Role::Administrator | Role::Auditor);
    let counter = Counter {
        visit: &visit,
        unit: unit.clone().filter(|_| !acts_everywhere),
        findings: OnceCell::new(),
        own_grants: OnceCell::new(),
    };
    let sections = join_all([
        counter.section(page.t("home-waits-for-you"), "", waiting(page)),
        counter.section(page.t("home-due"), "", due(page)),
        counter.section(page.t("home-equipment"), "faults", broken(page)),
        counter.section(page.t("home-yours"), "", own(page)),
    ]);
    let redactions = redaction::waiting(&visit, counter.unit.clone());
    let proposals = tokio::time::timeout(COUNT_WAIT, dispositions::own(&visit));
    let (sections, redactions, proposals) =
        tokio::join!(sections, tokio::time::timeout(COUNT_WAIT, redactions), proposals);
    let [redactions, proposals] = [redactions, proposals].map(|it| it.ok().flatten());
    Ok(render(&HomeScreen { page: visit.page, unit, sections, redactions, proposals }))
}

/// Counts in the search index or in short lists, so that the amount of evidence does not matter.
struct Counter<'a> {
    visit: &'a Visit,
    /// The viewer acts in this unit and below it.
    unit: Option<String>,
    findings: OnceCell<Vec<Revision>>,
    own_grants: OnceCell<(usize, usize)>,
}

impl Counter<'_> {
    async fn section(&self, title: &'static str, class: &'static str, rows: Vec<Row>) -> Section {
        let mut tiles = Vec::new();
        for (work, label, is_shown) in rows {
            if is_shown {
                tiles.push(self.tile(work, label));
            }
        }
        Section { title, class, tiles: join_all(tiles).await }
    }

    async fn tile(&self, work: Work, label: &'static str) -> Tile {
        let count = tokio::time::timeout(COUNT_WAIT, self.count(work)).await;
        Tile { label, url: self.url(work), count: count.ok().and_then(Result::ok).flatten() }
    }

    fn in_unit(&self, query: &str) -> String {
        let mut all = form_urlencoded::Serializer::for_suffix(query.to_owned(), 0);
        all.extend_pairs(self.unit.iter().map(|it| ("unit", it))).finish()
    }

    fn url(&self, work: Work) -> String {
        match work {
            Work::Evidence(query) => format!("/search?{query}"),
            Work::Unassigned => format!("/search?{}", self.in_unit("unassigned=1")),
            Work::OwnCases => "/cases?mine=1&state=open".to_owned(),
            Work::OwnGrants | Work::StoppedGrants | Work::Applications => "/grants".to_owned(),
            Work::Approvals => "/approvals".to_owned(),
            Work::Sampled | Work::Unanswered => "/reviews".to_owned(),
            Work::Expiring => "/expiring".to_owned(),
            Work::Stations => "/stations".to_owned(),
            Work::Faults => "/cluster".to_owned(),
            Work::Records(name) => self.in_unit(&format!("/tasks?list={name}")),
            Work::Tasks(name) => self.in_unit(&format!("/tasks?list={name}")),
        }
    }

    async fn count(&self, work: Work) -> Result<Option<u64>, Failure> {
        let visit @ Visit { console, actor, page, .. } = self.visit;
        let count = match work {
            Work::Evidence(query) => return Ok(search::count(visit, query).await),
            Work::Unassigned => {
                return Ok(search::count(visit, &self.in_unit("unassigned=1")).await);
            }
            Work::Expiring => return expiring::count(visit, COUNTED_MAX as usize).await.map(Some),
            Work::OwnCases => {
                let query = FindRecords {
                    mine: true,
                    case_state: Some(CaseState::Open),
                    limit: 1,
                    ..FindRecords::of(RecordKind::Case)
                };
                return Ok(Some(console.gateway.find_records(actor, query).await?.total));
            }
            Work::OwnGrants => self.own_grants().await?.0,
            Work::StoppedGrants => self.own_grants().await?.1,
            // Redactions have a list of their own.
            Work::Applications => redaction::of_grants(visit, &grants::to_decide(visit).await?.0)
                .await?
                .iter()
                .filter(|it| {
                    it.as_ref().is_none_or(|it| !it.state.is_open() || it.released.is_some())
                })
                .count(),
            Work::Approvals => return approvals::count(visit).await.map(Some),
            Work::Sampled => self.sampled().await?,
            Work::Unanswered => {
                let open = self.open_findings().await?;
                open.iter().filter(|it| awaits_reply(&it.record, &actor.name)).count()
            }
            Work::Records(RecordList::FindingsOpen) => self.open_findings().await?.len(),
            Work::Stations => {
                let all = console.gateway.stations(actor).await?;
                all.iter()
                    .filter(|it| !matches!(it.state, StationState::Ok | StationState::Inactive))
                    .count()
            }
            Work::Faults => cluster::read(console)
                .await?
                .1
                .iter()
                .filter(|it| it.severity == Severity::Error)
                .count(),
            Work::Records(name) => {
                let prefix =
                    (name == RecordList::DispositionsPending).then(|| TO_DECIDE.to_owned());
                let found = visit
                    .read(ListPage {
                        prefix,
                        org_unit: self.unit.clone(),
                        ..list(name, COUNTED_MAX)
                    })
                    .await?;
                found.items.iter().filter(|it| !can_wait(&it.record, page.now)).count()
            }
            Work::Tasks(name) => {
                let query = ListTasks {
                    org_unit: self.unit.clone(),
                    limit: COUNTED_MAX as usize,
                    ..ListTasks::new(name, page.now)
                };
                console.gateway.tasks(actor, query).await?.tasks.len()
            }
        };
        Ok(Some(count as u64))
    }

    /// Two tiles count in this list, which is read once.
    async fn open_findings(&self) -> Result<&Vec<Revision>, Failure> {
        // An officer can read only the findings that concern the officer.
        let org_unit = self.unit.clone().filter(|_| self.visit.page.may(Permission::Supervise));
        let query = ListPage { org_unit, ..list(RecordList::FindingsOpen, 1000) };
        self.findings.get_or_try_init(|| async { Ok(self.visit.read(query).await?.items) }).await
    }

    /// Counts the viewer's grants that work, and those that a change has stopped.
    async fn own_grants(&self) -> Result<&(usize, usize), Failure> {
        let count = || async {
            let mut live = grants::own(self.visit).await?;
            live.retain(|it| grants::is_live(it, self.visit.page.now));
            let working = grants::working(self.visit, &live).await?.len();
            Ok((working, live.len() - working))
        };
        self.own_grants.get_or_try_init(count).await
    }

    async fn sampled(&self) -> Result<usize, Failure> {
        let samples = self.visit.read(list(RecordList::SamplesNewest, SAMPLES_MAX)).await?.items;
        let mut waiting = 0;
        for it in samples {
            if waiting >= COUNTED_MAX as usize {
                break;
            }
            let report = self.visit.read(SampleName { sample: it.record.id().to_owned() }).await?;
            waiting += report.count(SampleItemState::Waiting);
        }
        Ok(waiting)
    }
}

fn awaits_reply(record: &Record, person: &str) -> bool {
    matches!(record, Record::Finding(it) if it.responsible == person && it.replies.last().is_none_or(|it| it.actor != person))
}

/// The list of holds has all of them, the most urgent first.
fn can_wait(record: &Record, now: Timestamp) -> bool {
    matches!(record, Record::Hold(it) if it.review_at > now.plus_seconds(SOON_SECONDS))
}
