//! The screen of one item. The modules find, upload and correct items.

pub(crate) mod bulk;
pub(crate) mod corrections;
pub(crate) mod item;
pub(crate) mod search;
pub(crate) mod side_by_side;
pub(crate) mod spoken;
pub(crate) mod transcript;
pub(crate) mod upload;

use askama::Template;
use axum::{
    extract::Path,
    response::{IntoResponse, Redirect, Response},
};
use custos_core::{
    CustodyEntry, EvidenceId, EvidenceKind, LogIndex, RejectionCode, Timestamp,
    details::DescriptorDetails,
    filing::{AttributionReport, DispatchRule, Filing, FilingReport, Unattributed},
    media::{FileProperties, TimeSource, UtcOffset},
    records::{CaseType, Hold, Note, Record, RecordKind, Review, Setting},
    search::{Search, SearchFilter},
};
use custos_ledger::{GetRetentionStatus, ListEntries, standing::Selection, tokens::Permission};
use custos_texts::text;

use self::item::{Item, Screen};
use super::{
    Permissions, Visit,
    grants::{self, GrantRow},
    redaction,
};
use crate::{
    failure::Failure,
    form,
    page::{Page, render},
    table::Table,
};

const ENTRIES_MAX: usize = 200;
/// Other videos of the same time that are offered.
const CONCURRENT_MAX: usize = 6;

#[derive(Template)]
#[template(path = "evidence/evidence.html")]
struct EvidenceScreen {
    page: Page,
    item: Item,
    details: DescriptorDetails,
    file: Option<FileProperties>,
    filing: Filing,
    rules: Vec<DispatchRule>,
    /// Name and number of the person to whom the evidence is attributed.
    holder: Option<String>,
    /// `None` until all servers are upgraded.
    attribution: Option<AttributionReport>,
    /// The written records that a correction can name.
    documents: Vec<String>,
    screens: Vec<Screen>,
    permissions: Permissions,
    notes: Vec<NoteRow>,
    retain_until: Timestamp,
    holds: Vec<Hold>,
    /// The viewer's own, and the approved ones of others.
    grants: Vec<GrantRow>,
    /// The ledger can still reject such a link because of the case or the grant.
    offers_player_link: bool,
    redactions: Option<Table>,
    reviews: Vec<Review>,
    concurrent: Vec<Item>,
    entries: Vec<CustodyEntry>,
    next_entry: Option<LogIndex>,
    tile_url: String,
}

pub(crate) struct NoteRow {
    pub(crate) note: Note,
    pub(crate) at: Timestamp,
    pub(crate) is_superseded: bool,
}

impl EvidenceScreen {
    /// Says where the time of the file comes from.
    fn time_source(&self, file: &FileProperties) -> String {
        let page = &self.page;
        if let Some(zone) = file.zone {
            return text!(
                page.language,
                "evidence-camera-clock",
                zone = UtcOffset(zone.utc_offset_minutes)
            );
        }
        match file.time_source {
            Some(TimeSource::Gps) => page.t("evidence-gps-time"),
            Some(TimeSource::ZonedTag) => page.t("evidence-tag-with-zone"),
            Some(TimeSource::HeaderEnd) => page.t("evidence-end-minus-duration"),
            _ => page.t("evidence-taken-as-utc"),
        }
        .to_string()
    }

    fn has_filed(&self, rule: &DispatchRule) -> bool {
        self.filing.rule.as_ref() == Some(&rule.id)
    }

    fn unattributed(&self) -> Option<&'static str> {
        let id = match self.filing.unattributed? {
            Unattributed::RecorderUnregistered => "unattributed-recorder-unregistered",
            Unattributed::NotIssued => "unattributed-not-issued",
            Unattributed::NoTime => "unattributed-no-time",
            Unattributed::ClockImplausible => "unattributed-clock-implausible",
            Unattributed::OtherUploader => "unattributed-other-uploader",
            _ => "evidence-unattributed",
        };
        Some(self.page.t(id))
    }

    fn can_redact(&self) -> bool {
        self.permissions.has(Permission::Redact) && redaction::is_possible(&self.item.evidence)
    }

    /// The viewer can choose the part.
    fn can_clip(&self) -> bool {
        self.item.descriptor.kind.is_audio_visual() && self.permissions.has(Permission::View)
    }
}

pub(crate) async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let id: EvidenceId = form::parse("evidence", &id)?;
    // A grant can name a derived file. Only a redacted copy has a page of its own.
    let mut derived = Vec::new();
    if let Some(found) = visit.console.gateway.derivatives(&visit.actor, &[id], None).await?.pop() {
        if found.original != id {
            if let Ok(it) = visit.console.gateway.redaction(&visit.actor, &id.to_string()).await {
                return Ok(Redirect::to(&redaction::url(&it.redaction.id)).into_response());
            }
            return Ok(Redirect::to(&format!("/evidence/{}", found.original)).into_response());
        }
        derived = found.files;
    }
    let permissions = visit.permissions_for(id).await?;
    let from = LogIndex(visit.query.parse("entry")?.unwrap_or(0));
    let (evidence, policy, notes, status, grants, log) = tokio::try_join!(
        async { Ok(visit.console.gateway.evidence(&visit.actor, id).await?) },
        visit.console.policy(&visit.actor),
        notes(&visit, id),
        visit.read(GetRetentionStatus(id)),
        grants::own(&visit),
        visit.read(ListEntries { from, limit: ENTRIES_MAX, evidence_id: Some(id), record: None }),
    )?;
    let mut item = Item::new(evidence, &visit.page);
    let filter = SearchFilter { evidence: Some(id), ..SearchFilter::default() };
    item.findings =
        search(&visit, filter, 1).await?.pop().map(|it| it.findings).unwrap_or_default();
    let concurrent = concurrent(&visit, &item).await?;
    let mut grants: Vec<_> = grants
        .into_iter()
        .filter(|it| item.is_in(it) || derived.iter().any(|file| it.evidence == [file.id]))
        .collect();
    let screens = vec![item.screen(&permissions, &grants::working(&visit, &grants).await?)];
    for it in visit.console.gateway.standings(&visit.actor, Selection::OfEvidence(id)).await? {
        if grants.iter().all(|own| own.id != it.grant.id) {
            grants.push(it.grant);
        }
    }
    let settings = visit.console.gateway.settings().await?.unwrap_or_default();
    let is_restricted =
        settings.is_on(Setting::RestrictPlayerLinks) && item.classification().is_some();
    let mut grants = grants::rows(&visit, grants).await?;
    grants.iter_mut().for_each(|it| it.link_evidence = it.link_evidence.or(Some(id)));
    let holds = status.holds.into_iter().filter_map(|it| match it.record {
        Record::Hold(hold) => Some(hold),
        _ => None,
    });
    let FilingReport { filing, rules, .. } = visit.console.gateway.filing(&visit.actor, id).await?;
    let holder = match &filing.officer {
        Some(_) => Some(visit.page.officers(filing.officer.as_slice())),
        None => filing.attributed_to.as_ref().map(|it| visit.page.person(it)),
    };
    let mut documents = upload::documents(policy);
    documents.extend(item.descriptor.document.clone().filter(|it| !documents.contains(it)));
    Ok(render(&EvidenceScreen {
        details: visit.console.gateway.details(&visit.actor, id).await?,
        filing,
        rules,
        holder,
        attribution: visit.console.gateway.attribution(&visit.actor, id).await?,
        documents,
        file: visit
            .console
            .gateway
            .inspections(&visit.actor, id)
            .await?
            .pop()
            .and_then(|it| it.properties),
        offers_player_link: settings.is_on(Setting::PlayerLinks) && !is_restricted,
        grants,
        redactions: redaction::of_item(&visit, id).await?,
        reviews: super::supervision::reviews::of_evidence(&visit, id).await?,
        tile_url: visit.console.options.tile_url.clone().unwrap_or_default(),
        page: visit.page,
        item,
        screens,
        permissions,
        notes,
        retain_until: status.retain_until,
        holds: holds.collect(),
        concurrent,
        entries: log.items,
        next_entry: log.next,
    }))
}

/// Returns the notes in the order of their moments.
pub(crate) async fn notes(visit: &Visit, id: EvidenceId) -> Result<Vec<NoteRow>, Failure> {
    let mut rows: Vec<NoteRow> = Vec::new();
    for revision in visit.all(RecordKind::Note, Some(format!("{id}/"))).await?.items {
        let Record::Note(note) = revision.record else { continue };
        let earlier = note.supersedes.and_then(|number| (number as usize).checked_sub(1));
        if let Some(earlier) = earlier.and_then(|at| rows.get_mut(at)) {
            earlier.is_superseded = true;
        }
        rows.push(NoteRow { note, at: revision.changed_at, is_superseded: false });
    }
    rows.sort_by_key(|it| it.note.position_ms);
    Ok(rows)
}

/// Returns other videos of the same time; those of the same case or place first.
async fn concurrent(visit: &Visit, item: &Item) -> Result<Vec<Item>, Failure> {
    let Some(since) = item.captured_at().filter(|_| item.is_video()) else { return Ok(Vec::new()) };
    let until = since.plus_seconds(item.duration_ms().unwrap_or(0).div_ceil(1000).max(1));
    let (since, until, kind) = (Some(since), Some(until), Some(EvidenceKind::Video));
    let any = SearchFilter { since, until, kind, ..SearchFilter::default() };
    let location = item.descriptor.location.clone().filter(|it| it.contains(char::is_alphanumeric));
    let filters = [
        item.case().map(|it| SearchFilter { case: Some(it.clone()), ..any.clone() }),
        location.map(|it| SearchFilter { location: Some(it), ..any.clone() }),
        Some(any),
    ];
    let mut found: Vec<Item> = Vec::new();
    for filter in filters.into_iter().flatten() {
        for other in search(visit, filter, CONCURRENT_MAX + 1).await? {
            let is_known = |it: &Item| it.evidence.evidence_id == other.evidence.evidence_id;
            if found.len() < CONCURRENT_MAX && !is_known(item) && !found.iter().any(is_known) {
                found.push(other);
            }
        }
    }
    Ok(found)
}

/// The evidence can be watched while the index is being rebuilt.
pub(crate) async fn search(
    visit: &Visit,
    filter: SearchFilter,
    limit: usize,
) -> Result<Vec<Item>, Failure> {
    match visit.read(Search { filter, limit, ..Search::default() }).await {
        Err(failure) if failure.is(RejectionCode::IndexRebuilding) => Ok(Vec::new()),
        found => Ok(Item::of_results(found?.results, &visit.page)),
    }
}
