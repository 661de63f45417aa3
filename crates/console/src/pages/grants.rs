use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceId, EvidenceSummary, Timestamp, TokenId,
    records::{
        Classification, Grant, GrantScope, GrantState, ListPage, Record, RecordList, RecordPage,
    },
    redaction::Redaction,
};
use custos_ledger::{
    GetEvidenceSummary, TO_DECIDE,
    tokens::{Link, ListLinks, Permission, TokenKind},
};
use futures::future::try_join_all;

use super::{Permissions, Visit, case_url, list, redaction};
use crate::{
    failure::Failure,
    page::{Page, render},
};

const PAGE_ITEMS: u32 = 25;
/// Applications that wait for the viewer. The others move up as these are decided.
const PENDING_MAX: u32 = 100;
const EXCESS_MS_MAX: u64 = 5000;

#[derive(Template)]
#[template(path = "grants.html")]
struct GrantsScreen {
    page: Page,
    to_decide: Vec<GrantRow>,
    has_more_to_decide: bool,
    own: Vec<GrantRow>,
    others: Vec<GrantRow>,
    next: Option<String>,
    links: Vec<LinkRow>,
}

struct LinkRow {
    id: TokenId,
    link: Link,
    expires_at: Timestamp,
}

/// A grant, and what the viewer may do with it.
pub(super) struct GrantRow {
    pub(super) grant: Grant,
    /// The name of its state, or why an approved grant has ended.
    pub(super) state: &'static str,
    pub(super) may_decide: bool,
    pub(super) may_revoke: bool,
    pub(super) may_link: bool,
    pub(super) may_copy: bool,
    pub(super) may_redact: bool,
    /// It waits for this, or covers its copy.
    pub(super) redaction: Option<Redaction>,
    /// What a link or a download would have, if that is unambiguous.
    pub(super) link_evidence: Option<EvidenceId>,
    /// Its only evidence item, if the viewer may read that.
    pub(super) item: Option<EvidenceSummary>,
}

impl GrantRow {
    /// Whether distant key frames make the clip show much more than was marked.
    pub(super) fn exceeds_marks(&self) -> bool {
        self.grant.clip.as_ref().is_some_and(|it| {
            let before = it.start_ms.saturating_sub(it.covered_start_ms);
            before + it.covered_end_ms.saturating_sub(it.end_ms) > EXCESS_MS_MAX
        })
    }

    /// Says in one line who gets what.
    pub(super) fn summary(&self, page: &Page) -> String {
        let Grant { id, external_party, holder, scope, clip, purpose, .. } = &self.grant;
        let person =
            external_party.as_ref().map_or_else(|| page.person(holder), |it| it.name.clone());
        let clip = clip.as_ref().map(|it| page.interval(&it.covered_start_ms, &it.covered_end_ms));
        let parts = [Some(page.name(scope)), Some(self.subject(page)), clip, Some(purpose.clone())];
        parts.into_iter().flatten().fold(format!("{id}: {person}"), |a, b| format!("{a} · {b}"))
    }

    /// Names its case, its only item, or the number of its items.
    pub(super) fn subject(&self, page: &Page) -> String {
        if let Some(redaction) = &self.redaction {
            return format!("{} {}", page.t("Redacted copy", "脱敏副本"), redaction.id);
        }
        let named = self.item.as_ref().map(|it| name_of(page, it)).or(self.grant.case.clone());
        named.unwrap_or_else(|| match self.grant.evidence.len() {
            1 => page.t("1 item", "1 份证据").to_owned(),
            count => format!("{count} {}", page.t("items", "份证据")),
        })
    }

    pub(super) fn case_url(&self) -> String {
        case_url(self.grant.case.as_deref().unwrap_or_default())
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let after = visit.query.optional("after");
    let ((pending, has_more_to_decide), own, newest, links) = tokio::try_join!(
        to_decide(&visit),
        own(&visit),
        visit.read(ListPage { after, ..list(RecordList::GrantsNewest, PAGE_ITEMS) }),
        visit.read(ListLinks),
    )?;
    let next = newest.next.as_ref().map(|it| visit.query.with("after", it));
    let mut others = rows(&visit, grants_of(newest)).await?;
    others.retain(|it| !it.may_decide && it.grant.holder != visit.actor.name);
    let links = links.into_iter().filter_map(|token| match token.kind {
        TokenKind::Link(link) => Some(LinkRow { id: token.id, link, expires_at: token.expires_at }),
        _ => None,
    });
    let mut to_decide = rows(&visit, pending).await?;
    to_decide.retain(|it| it.may_decide);
    let own = rows(&visit, own).await?;
    Ok(render(&GrantsScreen {
        page: visit.page,
        to_decide,
        has_more_to_decide,
        own,
        others,
        next,
        links: links.collect(),
    }))
}

/// Returns the first applications about which the viewer may decide, and whether more can follow.
pub(super) async fn to_decide(visit: &Visit) -> Result<(Vec<Grant>, bool), Failure> {
    if !visit.page.may(Permission::Decide) {
        return Ok((Vec::new(), false));
    }
    let prefix = Some(TO_DECIDE.to_owned());
    let found =
        visit.read(ListPage { prefix, ..list(RecordList::GrantsPending, PENDING_MAX) }).await?;
    let (has_more, mut pending) = (found.next.is_some(), grants_of(found));
    pending.retain(|it| it.holder != visit.actor.name);
    Ok((pending, has_more))
}

/// Returns the newest grants of the viewer.
pub(super) async fn own(visit: &Visit) -> Result<Vec<Grant>, Failure> {
    let prefix = Some(visit.actor.name.clone());
    visit.read(ListPage { prefix, ..list(RecordList::GrantsNewest, 100) }).await.map(grants_of)
}

pub(super) fn is_usable(grant: &Grant, now: Timestamp) -> bool {
    state(grant, now) == GrantState::Approved.name()
}

pub(super) fn allows_copy(grant: &Grant, now: Timestamp) -> bool {
    grant.scope >= GrantScope::Copy && is_usable(grant, now)
}

fn state(grant: &Grant, now: Timestamp) -> &'static str {
    match grant.state {
        GrantState::Approved if grant.valid_until.is_some_and(|it| it <= now) => "expired",
        GrantState::Approved if grant.uses >= grant.max_uses => "used-up",
        state => state.name(),
    }
}

pub(super) async fn rows(visit: &Visit, grants: Vec<Grant>) -> Result<Vec<GrantRow>, Failure> {
    let mut by_unit: BTreeMap<Option<String>, Permissions> = BTreeMap::new();
    let mut rows = Vec::new();
    let only = |it: &Grant| it.evidence.first().copied().filter(|_| it.evidence.len() == 1);
    let ids = Vec::from_iter(grants.iter().map(only));
    let items = try_join_all(ids.into_iter().map(|id| shown(visit, id))).await?;
    let redactions = redaction::of_grants(visit, &grants).await?;
    for ((grant, item), redaction) in grants.into_iter().zip(items).zip(redactions) {
        if !by_unit.contains_key(&grant.org_unit) {
            by_unit.insert(
                grant.org_unit.clone(),
                visit.permissions_in(grant.org_unit.clone()).await?,
            );
        }
        let (permissions, is_own) = (&by_unit[&grant.org_unit], grant.holder == visit.actor.name);
        let (is_pending, state) =
            (grant.state == GrantState::Pending, state(&grant, visit.page.now));
        let is_active = is_pending || (grant.state == GrantState::Approved && state != "expired");
        let may_decide = is_pending && !is_own && permissions.has(Permission::Decide);
        rows.push(GrantRow {
            state,
            may_decide,
            may_revoke: is_active && !may_decide && (is_own || permissions.has(Permission::Revoke)),
            may_link: is_own && grant.external_party.is_some() && is_usable(&grant, visit.page.now),
            may_copy: is_own && allows_copy(&grant, visit.page.now),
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
pub(super) async fn readable(
    visit: &Visit,
    id: Option<EvidenceId>,
) -> Result<Option<EvidenceSummary>, Failure> {
    let Some(id) = id else { return Ok(None) };
    Ok(Failure::unless_rejected(visit.read(GetEvidenceSummary(id)).await)?.flatten().map(|it| *it))
}

/// Like [`readable`], but a derived file gets the name of its original, with its kind.
pub(super) async fn shown(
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
pub(super) fn name_of(page: &Page, evidence: &EvidenceSummary) -> String {
    evidence.descriptor.file_name.clone().unwrap_or_else(|| page.name(evidence.descriptor.kind))
}

/// Returns place, classification, case and officers in one line.
pub(super) fn facts_of(page: &Page, evidence: &EvidenceSummary) -> String {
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

pub(super) fn captured_at(evidence: &EvidenceSummary) -> Option<Timestamp> {
    evidence.current_descriptor().captured_at.or_else(|| evidence.media.as_ref()?.captured_at)
}
