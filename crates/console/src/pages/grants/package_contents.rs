//! What the package of a grant has and lacks, and the notes that its approver includes.

use askama::Template;
use axum::{Router, extract::Path, response::Response, routing::get};
use custos_core::{
    EvidenceId, LogIndex,
    records::{Grant, GrantScope, IncludeNotes, RecordsCommand},
};
use custos_ledger::proofs::{PackageNote, PackagePreview};
use serde_json::json;

use crate::{
    Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::{Page, html},
    pages::{Visit, grants, submission::Submission},
};

pub(crate) fn routes() -> Router<Console> {
    Router::new().route("/grants/{ids}/notes", get(choices).post(choose))
}

/// The package of the grants on one screen.
pub(crate) struct Contents {
    /// For each grant that allows copies. `None` until all servers are upgraded.
    previews: Vec<Option<PackagePreview>>,
    /// The grants whose notes the viewer may choose.
    pub(crate) choices: Vec<(String, PackagePreview)>,
}

impl Contents {
    pub(crate) async fn read(visit: &Visit, grants: &[Grant]) -> Result<Self, Failure> {
        let (mut previews, mut choices) = (Vec::new(), Vec::new());
        let mut copies = grants::working(visit, grants).await?;
        copies.retain(|it| it.scope >= GrantScope::Copy);
        for grant in &copies {
            let preview = visit.console.gateway.preview_package(&visit.actor, &grant.id).await?;
            let is_approver = grant.decided.as_ref().is_some_and(|it| it.actor == visit.actor.name);
            let offered = preview.as_ref().filter(|it| is_approver && !it.notes.is_empty());
            choices.extend(offered.map(|it| (grant.id.clone(), it.clone())));
            previews.push(preview);
        }
        Ok(Self { previews, choices })
    }

    pub(crate) fn is_known(&self) -> bool {
        self.previews.iter().all(Option::is_some)
    }

    pub(crate) fn withheld_items(&self) -> u64 {
        self.previews.iter().flatten().flat_map(|it| &it.inventory).map(|it| it.withheld).sum()
    }

    pub(crate) fn has(&self, id: &EvidenceId) -> bool {
        self.previews
            .iter()
            .flatten()
            .flat_map(|it| &it.inventory)
            .all(|it| it.included.contains(id))
    }

    pub(crate) fn included_notes(&self) -> Vec<&PackageNote> {
        let notes = self.previews.iter().flatten().flat_map(|it| &it.notes);
        notes.filter(|it| it.included && self.has(&it.evidence)).collect()
    }
}

#[derive(Template)]
#[template(path = "grants/note_choices.html")]
struct NoteChoices {
    page: Page,
    preview: Option<PackagePreview>,
}

/// Returns the part of the approval dialog that lists the notes.
async fn choices(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let preview = visit.console.gateway.preview_package(&visit.actor, &id).await?;
    Ok(to_json(&json!({ "html": html(&NoteChoices { page: visit.page, preview }) })))
}

async fn choose(Path(grant): Path<String>, submission: Submission) -> Result<Response, Failure> {
    submission.save(IncludeNotes { grant, notes: ticked(&submission.form)? }).await
}

/// Lets the ticked notes follow an approval. If that second command fails, no note leaves.
pub(crate) fn with_notes(
    command: RecordsCommand,
    form: &Form,
) -> Result<Vec<RecordsCommand>, Failure> {
    let RecordsCommand::ApproveGrant(approval) = &command else { return Ok(vec![command]) };
    let choice = IncludeNotes { grant: approval.grant.clone(), notes: ticked(form)? };
    Ok(if choice.notes.is_empty() { vec![command] } else { vec![command, choice.into()] })
}

fn ticked(form: &Form) -> Result<Vec<LogIndex>, Failure> {
    form.all("notes").map(|it| Ok(LogIndex(form::parse("notes", it)?))).collect()
}
