//! Samples, and the queue in which reviewers work through them.

use askama::Template;
use axum::{
    extract::Path,
    response::{IntoResponse, Redirect, Response},
};
use custos_core::{
    Calendar, EvidenceId, Role, Timestamp,
    continuity::FindingKind,
    records::{
        ListPage, OrgUnit, Record, RecordKind, RecordList, Review, ReviewFinding, ReviewTag,
        Sample, SampleGroup, SampleItemState, SampleName, SampleReport,
    },
    search::SearchFilter,
};
use custos_ledger::tokens::Permission;
use custos_texts::text;
use futures::future::try_join_all;

use super::{findings, statistics};
use crate::{
    failure::Failure,
    form,
    page::{Page, render},
    pages::{
        Permissions, Visit,
        evidence::{
            self, NoteRow,
            item::{Item, Screen},
            search,
        },
        list,
    },
};

const SAMPLES_MAX: u32 = 12;
const FINDINGS_MAX: u32 = 50;
const PAGE_ITEMS: usize = 100;
/// The end is watched from this long before it.
const END_MS: u64 = 10_000;

/// A sample with its progress.
struct Progress {
    sample: Sample,
    drawn_at: Timestamp,
    report: SampleReport,
}

impl Progress {
    async fn read(visit: &Visit, id: String) -> Result<Self, Failure> {
        let report = visit.read(SampleName { sample: id }).await?;
        let Record::Sample(sample) = report.sample.record.clone() else {
            return Err(Failure::not_found());
        };
        Ok(Self { sample, drawn_at: report.sample.changed_at, report })
    }

    fn reviewed(&self) -> usize {
        self.report.count(SampleItemState::Passed) + self.faulty()
    }

    fn faulty(&self) -> usize {
        self.report.count(SampleItemState::Faulty)
    }

    fn waiting(&self) -> usize {
        self.report.count(SampleItemState::Waiting)
    }

    fn for_others(&self) -> usize {
        self.report.count(SampleItemState::ForOthers)
    }

    /// Returns the first waiting item after `current`, or else from the start.
    fn next(&self, current: Option<EvidenceId>) -> Option<EvidenceId> {
        let items = &self.report.items;
        let start = items.iter().position(|it| Some(it.evidence) == current).map_or(0, |at| at + 1);
        let mut items = items[start..].iter().chain(&items[..start]);
        items
            .find(|it| it.state == SampleItemState::Waiting && Some(it.evidence) != current)
            .map(|it| it.evidence)
    }
}

#[derive(Template)]
#[template(path = "supervision/reviews.html")]
struct ReviewsScreen {
    page: Page,
    permissions: Permissions,
    calendar: Calendar,
    percent: u32,
    /// Those of which the viewer can draw a sample, the highest first.
    units: Vec<OrgUnit>,
    samples: Vec<Progress>,
    older_samples: Option<String>,
    findings: Vec<ReviewFinding>,
    shows_all: bool,
    more_findings: Option<String>,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let shows_all = visit.query.has("all");
    let listed = if shows_all { RecordList::FindingsNewest } else { RecordList::FindingsOpen };
    let page =
        |name, limit, field| ListPage { after: visit.query.optional(field), ..list(name, limit) };
    let (permissions, policy, units, samples, found) = tokio::try_join!(
        visit.permissions_in(None),
        visit.console.policy(&visit.actor),
        statistics::units(&visit),
        visit.read(page(RecordList::SamplesNewest, SAMPLES_MAX, "before")),
        visit.read(page(listed, FINDINGS_MAX, "after")),
    )?;
    let own =
        visit.console.gateway.record(&visit.actor, RecordKind::Person, &visit.actor.name).await;
    let reports = samples.items.iter().map(|it| Progress::read(&visit, it.record.id().to_owned()));
    Ok(render(&ReviewsScreen {
        permissions,
        calendar: policy.supervision.calendar(),
        percent: policy.supervision.sample_percent,
        units: match own.map(|it| it.record) {
            Ok(Record::Person(it)) if it.role != Role::Auditor => below(units, Some(it.org_unit)),
            _ => below(units, None),
        },
        samples: try_join_all(reports).await?,
        older_samples: samples.next.map(|it| visit.query.with("before", &it)),
        more_findings: found.next.as_ref().map(|it| visit.query.with("after", it)),
        findings: findings::in_page(found),
        shows_all,
        page: visit.page,
    }))
}

/// Returns a unit, or else the agencies, and then the units below.
fn below(mut all: Vec<OrgUnit>, top: Option<String>) -> Vec<OrgUnit> {
    let is_top = |it: &mut OrgUnit| top.as_ref().map_or(it.parent.is_none(), |top| it.id == *top);
    let (mut found, mut done): (Vec<_>, _) = (all.extract_if(.., is_top).collect(), 0);
    while let Some(parent) = found.get(done).map(|it| it.id.clone()) {
        found.extend(all.extract_if(.., |it| it.parent.as_ref() == Some(&parent)));
        done += 1;
    }
    found
}

#[derive(Template)]
#[template(path = "supervision/sample.html")]
struct SampleScreen {
    page: Page,
    calendar: Calendar,
    progress: Progress,
    rows: Vec<SampleRow>,
    next: Option<String>,
}

struct SampleRow {
    evidence: EvidenceId,
    state: SampleItemState,
    /// `None` if the viewer may not read it.
    item: Option<Item>,
}

pub(crate) async fn sample(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let (progress, policy) =
        tokio::try_join!(Progress::read(&visit, id), visit.console.policy(&visit.actor))?;
    let from: usize = visit.query.parse("from")?.unwrap_or(0);
    let mut rows = Vec::new();
    for it in progress.report.items.iter().skip(from).take(PAGE_ITEMS) {
        let found =
            visit.console.gateway.evidence(&visit.actor, it.evidence).await.map_err(Failure::from);
        let item = Failure::unless_rejected(found)?.map(|it| Item::new(it, &visit.page));
        rows.push(SampleRow { evidence: it.evidence, state: it.state, item });
    }
    let end = from.saturating_add(PAGE_ITEMS);
    Ok(render(&SampleScreen {
        next: (end < progress.report.items.len())
            .then(|| visit.query.with("from", &end.to_string())),
        page: visit.page,
        calendar: policy.supervision.calendar(),
        progress,
        rows,
    }))
}

/// Leads to the next item of a sample that waits for the viewer, or else to the sample.
pub(crate) async fn next(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let progress = Progress::read(&visit, id).await?;
    let id = &progress.sample.id;
    let url = match progress.next(visit.query.parse("after")?) {
        Some(evidence) => format!("/review/{evidence}?sample={id}"),
        None => format!("/samples/{id}"),
    };
    Ok(Redirect::to(&url).into_response())
}

#[derive(Template)]
#[template(path = "supervision/review.html")]
struct ReviewScreen {
    page: Page,
    item: Item,
    screens: Vec<Screen>,
    progress: Option<Progress>,
    next_url: String,
    may_review: bool,
    moments: Vec<Moment>,
    notes: Vec<NoteRow>,
    reviews: Vec<Review>,
    correction_days: u32,
}

/// Something that needs the attention of the reviewer.
struct Moment {
    position_ms: Option<u64>,
    title: String,
    detail: String,
    is_fault: bool,
    /// The neighbouring segment.
    other: Option<EvidenceId>,
}

pub(crate) async fn review(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let id: EvidenceId = form::parse("evidence", &id)?;
    let permissions = visit.permissions_for(id).await?;
    let (evidence, notes, reviews, policy) = tokio::try_join!(
        async { Ok(visit.console.gateway.evidence(&visit.actor, id).await?) },
        evidence::notes(&visit, id),
        of_evidence(&visit, id),
        visit.console.policy(&visit.actor),
    )?;
    let progress = match visit.query.optional("sample") {
        Some(sample) => Some(Progress::read(&visit, sample).await?),
        None => None,
    };
    let mut item = Item::new(evidence, &visit.page);
    let filter = SearchFilter { evidence: Some(id), ..SearchFilter::default() };
    item.findings =
        search(&visit, filter, 1).await?.pop().map(|it| it.findings).unwrap_or_default();
    // A gap after this segment is a finding of the next one.
    let mut later = Vec::new();
    if item.descriptor.recording.is_some() {
        let (recording, findings) = (item.descriptor.recording.clone(), GAPS.to_vec());
        let filter = SearchFilter { recording, findings, ..SearchFilter::default() };
        later = search(&visit, filter, PAGE_ITEMS).await?;
    }
    Ok(render(&ReviewScreen {
        screens: vec![item.screen(&permissions, [])],
        next_url: match &progress {
            Some(it) => format!("/samples/{}/next?after={id}", it.sample.id),
            None => format!("/evidence/{id}"),
        },
        progress,
        may_review: permissions.has(Permission::Review)
            && reviews.iter().all(|it| it.reviewer != visit.actor.name),
        moments: moments(&visit.page, &item, &later),
        page: visit.page,
        item,
        notes,
        reviews,
        correction_days: policy.supervision.correction_days,
    }))
}

pub(crate) async fn of_evidence(visit: &Visit, id: EvidenceId) -> Result<Vec<Review>, Failure> {
    let found = visit.all(RecordKind::Review, Some(format!("{id}/"))).await?.items.into_iter();
    let reviews = found.filter_map(|it| match it.record {
        Record::Review(review) => Some(review),
        _ => None,
    });
    Ok(reviews.collect())
}

const GAPS: [FindingKind; 2] = [FindingKind::Gap, FindingKind::MissingNumber];

fn moments(page: &Page, item: &Item, later: &[Item]) -> Vec<Moment> {
    let moment = |position_ms, title: &str, detail: &str| Moment {
        position_ms,
        title: title.to_owned(),
        detail: detail.to_owned(),
        is_fault: false,
        other: None,
    };
    let length = |ms: Option<i64>| match ms {
        Some(ms) => {
            text!(page.language, "review-not-recorded", length = page.position(&ms.unsigned_abs()))
        }
        None => page.name(FindingKind::MissingNumber),
    };
    let mut all = Vec::new();
    for finding in &item.findings {
        let found = match finding.kind {
            kind if GAPS.contains(&kind) => {
                moment(Some(0), page.t("review-gap-before-segment"), &length(finding.duration_ms))
            }
            FindingKind::NoNotice => {
                moment(Some(0), page.t("review-no-notice-marked"), page.t("review-notice-question"))
            }
            _ => moment(None, &page.cause(finding.kind), &page.finding(finding)),
        };
        all.push(Moment { is_fault: true, other: finding.previous, ..found });
    }
    let question = match &item.descriptor.landmark {
        Some(landmark) => text!(page.language, "review-start-question-landmark", landmark),
        None => page.t("review-start-question").to_owned(),
    };
    if item.descriptor.sequence.is_none_or(|it| it <= 1) {
        all.push(moment(Some(0), page.t("review-start"), &question));
    }
    if let Some(ms) = item.descriptor.notice_at_ms {
        all.push(moment(
            Some(ms),
            match item.evidence.is_notice_marked_later() {
                true => page.t("review-notice-marked-later"),
                false => page.t("review-notice"),
            },
            page.t("review-notice-question"),
        ));
    }
    let end = item.duration_ms().map(|ms| ms - END_MS.min(ms / 2));
    let next = later.iter().flat_map(|it| &it.findings);
    let mut next =
        next.filter(|it| GAPS.contains(&it.kind) && it.previous == Some(item.evidence.evidence_id));
    all.push(match next.next() {
        Some(gap) => Moment {
            is_fault: true,
            other: Some(gap.evidence),
            ..moment(end, page.t("review-gap-after-segment"), &length(gap.duration_ms))
        },
        None => moment(end, page.t("review-last-seconds"), page.t("review-end-question")),
    });
    all.sort_by_key(|it| it.position_ms.unwrap_or(u64::MAX));
    all
}
