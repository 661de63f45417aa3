//! The list of grants, and the forms that ask for one and decide on it.

pub(crate) mod copies;
pub(crate) mod grant;
pub(crate) mod package_contents;
pub(crate) mod share;

use std::collections::BTreeMap;

use askama::Template;
use axum::{Router, extract::DefaultBodyLimit, response::Response, routing::get};
use custos_core::{
    EvidenceId, EvidenceSummary, Timestamp, TokenId,
    records::{
        ApproveGrant, Classification, Grant, GrantScope, GrantState, ListPage, Record, RecordList,
        RecordPage,
    },
    redaction::Redaction,
};
use custos_ledger::{
    GetEvidenceSummary, TO_DECIDE,
    standing::{GivenUp, Selection, Standing, WaitingGrants},
    tokens::{Link, ListLinks, Permission, TokenKind},
};
use custos_texts::text;
use futures::future::try_join_all;
use serde_json::json;

use super::{Permissions, Visit, case_url, list, redaction, submission::Submission};
use crate::{
    Console,
    consequences::{self, APPROVED_MAX},
    failure::Failure,
    page::{Page, render},
};

const PAGE_ITEMS: u32 = 25;
/// Applications that wait for the viewer. The others move up as these are decided.
const PENDING_MAX: u32 = 100;
const EXCESS_MS_MAX: u64 = 5000;

pub(crate) fn routes() -> Router<Console> {
    let signatures = DefaultBodyLimit::max(APPROVED_MAX * custos_verify::approval::BYTES_MAX);
    Router::new().route("/grants", get(show).post(approve_again).layer(signatures))
}

#[derive(Template)]
#[template(path = "grants/grants.html")]
struct GrantsScreen {
    page: Page,
    to_decide: Vec<GrantRow>,
    has_more_to_decide: bool,
    /// Those that the viewer may approve again.
    suspended: Vec<GrantRow>,
    own: Vec<GrantRow>,
    others: Vec<GrantRow>,
    next: Option<String>,
    links: Vec<LinkRow>,
}

impl GrantsScreen {
    fn all_seen(&self) -> String {
        Vec::from_iter(self.suspended.iter().map(GrantRow::seen)).join(" ")
    }

    fn all_summaries(&self) -> String {
        Vec::from_iter(self.suspended.iter().map(|it| it.summary(&self.page))).join("\n")
    }

    /// Returns the state of the grant of a link, if that stops the link.
    fn stopped(&self, row: &LinkRow) -> Option<&'static str> {
        let found = self.own.iter().find(|it| row.link.target.grant.as_ref() == Some(&it.grant.id));
        found.map(|it| it.state).filter(|it| *it != GrantState::Approved.name())
    }
}

struct LinkRow {
    id: TokenId,
    link: Link,
    expires_at: Timestamp,
}

/// A grant, and what the viewer may do with it.
pub(crate) struct GrantRow {
    pub(crate) grant: Grant,
    /// The name of its state, or why an approved grant has ended.
    pub(crate) state: &'static str,
    /// `None` until all servers are upgraded.
    standing: Option<Standing>,
    pub(crate) may_decide: bool,
    pub(crate) may_approve_again: bool,
    pub(crate) may_revoke: bool,
    pub(crate) may_link: bool,
    pub(crate) may_copy: bool,
    pub(crate) may_redact: bool,
    /// It waits for this, or covers its copy.
    pub(crate) redaction: Option<Redaction>,
    /// What a link or a download would have, if that is unambiguous.
    pub(crate) link_evidence: Option<EvidenceId>,
    /// Its only evidence item, if the viewer may read that.
    pub(crate) item: Option<EvidenceSummary>,
}

impl GrantRow {
    /// Says why it does not work, or cannot be approved.
    pub(crate) fn obstacle(&self, page: &Page) -> Option<String> {
        self.standing.as_ref().filter(|it| it.obstacle.is_some()).map(|it| page.obstacle(it))
    }

    pub(crate) fn given_up(&self) -> Option<&GivenUp> {
        self.standing.as_ref()?.given_up.as_ref()
    }

    /// Returns the highest classification of what it covers, unless that is ordinary.
    pub(crate) fn classification(&self) -> Option<Classification> {
        Some(self.standing.as_ref()?.classification).filter(|it| *it != Classification::Ordinary)
    }

    /// Returns the field that [`consequences::seen`] reads.
    pub(crate) fn seen(&self) -> String {
        format!("{}:{}", self.grant.id, self.classification().unwrap_or(Classification::Ordinary))
    }

    /// Says so if somebody outside gets the evidence without masks.
    fn unmasked(&self, page: &Page) -> Option<&'static str> {
        let Grant { external_party, clip, range, .. } = &self.grant;
        let text = match clip.is_some() || range.is_some() {
            true => page.t("grants-not-masked"),
            false => page.t("grants-whole-content-not-masked"),
        };
        (external_party.is_some() && self.redaction.is_none()).then_some(text)
    }

    /// Whether distant key frames make the clip show much more than was marked.
    pub(crate) fn exceeds_marks(&self) -> bool {
        self.grant.clip.as_ref().is_some_and(|it| {
            let before = it.start_ms.saturating_sub(it.covered_start_ms);
            before + it.covered_end_ms.saturating_sub(it.end_ms) > EXCESS_MS_MAX
        })
    }

    /// Says in one line who gets what.
    pub(crate) fn summary(&self, page: &Page) -> String {
        let Grant { id, external_party, holder, scope, clip, purpose, .. } = &self.grant;
        let person =
            external_party.as_ref().map_or_else(|| page.person(holder), |it| it.name.clone());
        let clip = clip.as_ref().map(|it| page.interval(&it.covered_start_ms, &it.covered_end_ms));
        let parts = [
            Some(page.name(scope)),
            Some(self.subject(page)),
            clip,
            Some(purpose.clone()),
            self.classification().map(|it| page.name(it)),
            self.unmasked(page).map(str::to_owned),
        ];
        parts.into_iter().flatten().fold(format!("{id}: {person}"), |a, b| format!("{a} · {b}"))
    }

    /// Names its case, its only item, or the number of its items.
    pub(crate) fn subject(&self, page: &Page) -> String {
        if let Some(redaction) = &self.redaction {
            return text!(page.language, "grants-redacted-subject", id = redaction.id);
        }
        let named = self.item.as_ref().map(|it| name_of(page, it)).or(self.grant.case.clone());
        named.unwrap_or_else(|| {
            text!(page.language, "grants-item-count", count = self.grant.evidence.len())
        })
    }

    pub(crate) fn case_url(&self) -> String {
        case_url(self.grant.case.as_deref().unwrap_or_default())
    }
}

async fn show(visit: Visit) -> Result<Response, Failure> {
    let after = visit.query.optional("after");
    let ((pending, has_more_to_decide), own, newest, links) = tokio::try_join!(
        to_decide(&visit),
        own(&visit),
        visit.read(ListPage { after, ..list(RecordList::GrantsNewest, PAGE_ITEMS) }),
        visit.read(ListLinks),
    )?;
    let next = newest.next.as_ref().map(|it| visit.query.with("after", it));
    let mut others = rows(&visit, grants_of(newest)).await?;
    let links = links.into_iter().filter_map(|token| match token.kind {
        TokenKind::Link(link) => Some(LinkRow { id: token.id, link, expires_at: token.expires_at }),
        _ => None,
    });
    let (mut suspended, mut to_decide): (Vec<_>, Vec<_>) =
        rows(&visit, pending).await?.into_iter().partition(|it| it.may_approve_again);
    to_decide.retain(|it| it.may_decide);
    suspended.truncate(APPROVED_MAX);
    others.retain(|it| !it.may_decide && it.grant.holder != visit.actor.name);
    others.retain(|other| suspended.iter().all(|it| it.grant.id != other.grant.id));
    let own = rows(&visit, own).await?;
    Ok(render(&GrantsScreen {
        page: visit.page,
        to_decide,
        has_more_to_decide,
        suspended,
        own,
        others,
        next,
        links: links.collect(),
    }))
}

/// Approves suspended grants with the ends and the uses that they have.
async fn approve_again(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = &sent;
    form.required::<String>("seen")?;
    let approval = |(grant, _)| {
        let reason = form.text("reason");
        (ApproveGrant { grant, reason, valid_until: None, max_uses: 0 }.into(), None)
    };
    let commands = consequences::seen(form)?.into_iter().map(approval).collect();
    let message = visit.page.t("grants-approved-again");
    sent.send(commands, |_| json!({ "message": message })).await
}

/// Returns the first applications and suspended grants about which the viewer may decide, and whether
/// more can follow.
pub(crate) async fn to_decide(visit: &Visit) -> Result<(Vec<Grant>, bool), Failure> {
    if !visit.page.may(Permission::Decide) {
        return Ok((Vec::new(), false));
    }
    let prefix = Some(TO_DECIDE.to_owned());
    let found =
        visit.read(ListPage { prefix, ..list(RecordList::GrantsPending, PENDING_MAX) }).await?;
    let (has_more, mut pending) = (found.next.is_some(), grants_of(found));
    pending.retain(|it| it.holder != visit.actor.name);
    let waiting =
        visit.console.gateway.standings(&visit.actor, Selection::Waiting(WaitingGrants {})).await?;
    pending.extend(waiting.into_iter().map(|it| it.grant));
    Ok((pending, has_more))
}

/// Returns the newest grants of the viewer.
pub(crate) async fn own(visit: &Visit) -> Result<Vec<Grant>, Failure> {
    let prefix = Some(visit.actor.name.clone());
    visit.read(ListPage { prefix, ..list(RecordList::GrantsNewest, 100) }).await.map(grants_of)
}

/// Returns those of [`own`] that work.
pub(crate) async fn usable(visit: &Visit) -> Result<Vec<Grant>, Failure> {
    working(visit, &own(visit).await?).await
}

/// Returns those of some grants that have time and uses left, and are neither suspended nor void.
pub(crate) async fn working(visit: &Visit, grants: &[Grant]) -> Result<Vec<Grant>, Failure> {
    let live = grants.iter().filter(|it| is_live(it, visit.page.now)).cloned().collect();
    Ok(visit.console.gateway.without_stopped(&visit.actor, live).await?)
}

pub(crate) fn is_live(grant: &Grant, now: Timestamp) -> bool {
    state(grant, now) == GrantState::Approved.name()
}

fn state(grant: &Grant, now: Timestamp) -> &'static str {
    match grant.state {
        GrantState::Approved if grant.valid_until.is_some_and(|it| it <= now) => "expired",
        GrantState::Approved if grant.uses >= grant.max_uses => "used-up",
        state => state.name(),
    }
}

pub(crate) async fn rows(visit: &Visit, grants: Vec<Grant>) -> Result<Vec<GrantRow>, Failure> {
    let mut by_unit: BTreeMap<Option<String>, Permissions> = BTreeMap::new();
    let mut rows = Vec::new();
    let only = |it: &Grant| it.evidence.first().copied().filter(|_| it.evidence.len() == 1);
    let ids = Vec::from_iter(grants.iter().map(only));
    let items = try_join_all(ids.into_iter().map(|id| shown(visit, id))).await?;
    let redactions = redaction::of_grants(visit, &grants).await?;
    let names = Vec::from_iter(grants.iter().map(|it| it.id.clone()));
    let standings = visit.console.gateway.standings_of(&visit.actor, &names).await?;
    for ((grant, item), redaction) in grants.into_iter().zip(items).zip(redactions) {
        let standing = standings.iter().find(|it| it.grant.id == grant.id);
        let unit = standing.map_or(&grant.org_unit, |it| &it.org_unit);
        if !by_unit.contains_key(unit) {
            by_unit.insert(unit.clone(), visit.permissions_in(unit.clone()).await?);
        }
        let (permissions, is_own) = (&by_unit[unit], grant.holder == visit.actor.name);
        let (is_pending, state) =
            (grant.state == GrantState::Pending, state(&grant, visit.page.now));
        let is_live = is_live(&grant, visit.page.now);
        let is_suspended = is_live && standing.is_some_and(Standing::is_suspended);
        let is_stopped = is_live && standing.is_some_and(Standing::is_stopped);
        let may_use = is_own && is_live && !is_stopped;
        let is_active = is_pending || (grant.state == GrantState::Approved && state != "expired");
        let may_decide = is_pending && !is_own && permissions.has(Permission::Decide);
        rows.push(GrantRow {
            state: match (is_stopped, is_suspended) {
                (true, true) => "suspended",
                (true, false) => "void",
                (false, _) => state,
            },
            standing: standing.cloned(),
            may_decide,
            may_approve_again: is_suspended && !is_own && permissions.has(Permission::Decide),
            may_revoke: is_active && !may_decide && (is_own || permissions.has(Permission::Revoke)),
            may_link: may_use && grant.external_party.is_some(),
            may_copy: may_use && grant.scope >= GrantScope::Copy,
            may_redact: is_pending
                && permissions.has(Permission::Redact)
                && (grant.external_party.is_some() && grant.range.is_none())
                && item.as_ref().is_some_and(redaction::is_possible),
            redaction,
            link_evidence: only(&grant),
            item,
            grant,
        });
    }
    Ok(rows)
}

fn grants_of(page: RecordPage) -> Vec<Grant> {
    let grants = page.items.into_iter().filter_map(|it| match it.record {
        Record::Grant(grant) => Some(grant),
        _ => None,
    });
    grants.collect()
}

/// Returns the evidence that a record names, unless it is destroyed or the viewer may not read it.
pub(crate) async fn readable(
    visit: &Visit,
    id: Option<EvidenceId>,
) -> Result<Option<EvidenceSummary>, Failure> {
    let Some(id) = id else { return Ok(None) };
    Ok(Failure::unless_rejected(visit.read(GetEvidenceSummary(id)).await)?.flatten().map(|it| *it))
}

/// Like [`readable`], but a derived file gets the name of its original, with its kind.
pub(crate) async fn shown(
    visit: &Visit,
    id: Option<EvidenceId>,
) -> Result<Option<EvidenceSummary>, Failure> {
    let Some(mut item) = readable(visit, id).await? else { return Ok(None) };
    // Every derived file has a source, but so can evidence.
    if item.descriptor.source.is_some() {
        let found =
            visit.console.gateway.derivatives(&visit.actor, &[item.evidence_id], None).await?;
        let file = found.into_iter().flat_map(|it| it.files).find(|it| it.id == item.evidence_id);
        if let Some(file) = file
            && let Some(original) = readable(visit, Some(file.original)).await?
        {
            let (name, kind) =
                (name_of(&visit.page, &original), visit.page.name(file.derivation.kind));
            item.descriptor.file_name = Some(format!("{name} · {kind}"));
        }
    }
    Ok(Some(item))
}

/// Names evidence as its download is named.
pub(crate) fn name_of(page: &Page, evidence: &EvidenceSummary) -> String {
    evidence.descriptor.file_name.clone().unwrap_or_else(|| page.name(evidence.descriptor.kind))
}

/// Returns place, classification, case and officers in one line.
pub(crate) fn facts_of(page: &Page, evidence: &EvidenceSummary) -> String {
    let descriptor = evidence.current_descriptor();
    let mut facts = Vec::from_iter(descriptor.location.clone());
    if let Some(Record::Evidence(it)) = evidence.metadata.as_ref().map(|it| &it.record) {
        facts.extend(
            (it.classification != Classification::Ordinary).then(|| page.name(it.classification)),
        );
        facts.extend(it.case.clone());
    }
    facts.extend((!descriptor.officers.is_empty()).then(|| page.officers(&descriptor.officers)));
    facts.join(" · ")
}

pub(crate) fn captured_at(evidence: &EvidenceSummary) -> Option<Timestamp> {
    evidence.current_descriptor().captured_at.or_else(|| evidence.media.as_ref()?.captured_at)
}
