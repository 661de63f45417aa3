//! The page of the rendered copy. A second person releases it here, and the holder delivers it.

use std::collections::{BTreeMap, HashMap};

use askama::Template;
use axum::{extract::Path, response::Response};
use custos_core::{
    records::ApproveGrant,
    redaction::{Draft, Mask, MaskKind, RedactionDetails, RedactionState},
    when::Direction,
};
use custos_ledger::tokens::Permission;
use serde_json::json;

use super::{Withheld, lacks_detection, url, words};
use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{
        Visit,
        evidence::item::{Item, Screen},
        grants::{self, GrantRow},
        submission::Submission,
    },
};

/// A mask that ends this close to the end of the copy covers its last frame.
const LAST_FRAME_MS: u64 = 40;

#[derive(Template)]
#[template(path = "redaction/release.html")]
struct ReleaseScreen {
    page: Page,
    details: RedactionDetails,
    title: String,
    causes_to_check: String,
    /// Empty until there is a copy.
    screens: Vec<Screen>,
    /// The application, if there is one.
    rows: Vec<GrantRow>,
    withheld: Option<Withheld>,
    /// The viewer may watch the original, and so knows all masks.
    sees_draft: bool,
    doubts: Vec<Moment>,
    visible: Vec<Visible>,
}

/// The doubts of one second of the copy.
struct Moment {
    at_ms: u64,
    texts: Vec<String>,
}

/// The track of a face or person that is switched off.
struct Visible {
    id: String,
    name: String,
    at_ms: u64,
}

impl ReleaseScreen {
    fn has_state(&self, state: RedactionState) -> bool {
        self.details.redaction.state == state
    }

    fn is_timed(&self) -> bool {
        self.screens.iter().any(|it| it.duration_ms > 0)
    }

    fn decides(&self) -> bool {
        self.details.may_release && self.has_state(RedactionState::Submitted)
    }

    fn lacks_detection(&self) -> bool {
        lacks_detection(&self.details.redaction)
    }
}

pub(super) async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let details = visit.redaction(&id).await?;
    screen(visit, details).await
}

pub(super) async fn screen(visit: Visit, details: RedactionDetails) -> Result<Response, Failure> {
    let (page, redaction) = (&visit.page, &details.redaction);
    let permissions = visit.permissions_for(redaction.original).await?;
    let original = grants::readable(&visit, Some(redaction.original)).await?;
    let copy = grants::readable(&visit, redaction.copy.as_ref().map(|it| it.id)).await?;
    let rows = grants::rows(&visit, Vec::from_iter(details.application.clone())).await?;
    let working = grants::working(&visit, details.application.as_slice()).await?;
    let own = working.first().filter(|it| it.holder == visit.actor.name);
    let screen = copy.map(|it| Item::new(it, page).screen(&permissions, own).redacted());
    let sees_draft = permissions.has(Permission::View);
    let listed = screen.as_ref().filter(|_| sees_draft || redaction.released.is_some());
    let names = names(page, &details.draft);
    let causes_to_check = super::older::causes(&visit, redaction).await?;
    Ok(render(&ReleaseScreen {
        causes_to_check,
        page: page.clone(),
        title: original.map(|it| Item::new(it, page).title()).unwrap_or_default(),
        withheld: listed.map(|it| Withheld::new(page, &details.plan(), it)),
        doubts: doubts(page, &details, &names, screen.as_ref().map_or(0, |it| it.duration_ms)),
        visible: visible(&details, &names),
        screens: Vec::from_iter(screen),
        sees_draft,
        rows,
        details,
    }))
}

/// Whether it is the detector's mask for a whole person.
fn is_person(mask: &Mask) -> bool {
    mask.kind == MaskKind::Area && mask.id.starts_with("person-")
}

/// Names each mask by its kind and its number among those, as the editor does.
fn names(page: &Page, draft: &Draft) -> HashMap<String, String> {
    let mut counts = BTreeMap::new();
    let named = draft.masks.iter().map(|mask| {
        let title =
            if is_person(mask) { page.t("editor-person") } else { page.mask_kind(mask.kind) };
        let number = counts.entry(title).and_modify(|it| *it += 1).or_insert(1_usize);
        (mask.id.clone(), format!("{title} {number}"))
    });
    named.collect()
}

fn doubts(
    page: &Page,
    details: &RedactionDetails,
    names: &HashMap<String, String>,
    duration_ms: u64,
) -> Vec<Moment> {
    let mut all = details.draft.doubts(&details.redaction);
    all.retain(|it| it.at_ms + LAST_FRAME_MS < duration_ms);
    let moments = all.chunk_by(|a, b| a.at_ms / 1000 == b.at_ms / 1000).map(|doubts| {
        let texts = doubts.iter().map(|it| words::of_doubt(page, it, &names[&it.mask]));
        let mut texts = Vec::from_iter(texts);
        texts.dedup();
        Moment { at_ms: doubts[0].at_ms, texts }
    });
    moments.collect()
}

fn visible(details: &RedactionDetails, names: &HashMap<String, String>) -> Vec<Visible> {
    let (start, end) = (details.redaction.start_ms, details.redaction.end_ms.unwrap_or(u64::MAX));
    let masks = details.draft.masks.iter().filter(|it| it.kind == MaskKind::Face || is_person(it));
    let shown = masks.filter(|it| it.off && it.overlaps(start, end));
    let shown = shown.map(|it| Visible {
        id: it.id.clone(),
        name: names[&it.id].clone(),
        at_ms: it.start_ms.saturating_sub(start),
    });
    shown.collect()
}

/// Approves the application in the `revision` that names the copy which the page has shown.
pub(super) async fn release(Path(id): Path<String>, sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = &sent;
    let redaction = visit.redaction(&id).await?.redaction;
    let calendar = visit.console.policy(&visit.actor).await?.supervision.calendar();
    let until = form.time("valid_until", calendar, visit.page.now, Direction::Future)?;
    let approval = ApproveGrant {
        grant: redaction.grant.ok_or_else(Failure::not_found)?,
        reason: form.text("reason"),
        valid_until: until.map(|it| it.until),
        max_uses: form.parse("max_uses")?.unwrap_or(0),
    };
    let message = visit.page.t("redaction-copy-released");
    let result = json!({ "message": message, "next": url(&redaction.id) });
    sent.send(vec![(approval.into(), Some(form.required("revision")?))], |_| result).await
}
