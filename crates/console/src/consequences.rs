//! Says before a change which grants and links it stops, and why a grant has stopped.

use axum::{
    Extension,
    response::{IntoResponse, Response},
};
use custos_core::{
    Actor,
    records::{Classification, RecordsCommand},
};
use custos_ledger::standing::{Consequences, Obstacle, Standing};
use custos_texts::text;
use serde_json::json;

use crate::{
    Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::Page,
};

/// Most grants that one form approves.
pub(crate) const APPROVED_MAX: usize = 50;

impl Console {
    /// Returns a response that asks for a confirmation, if commands would stop something. It has no
    /// body until [`describe`] adds one.
    pub(crate) async fn warn(
        &self,
        actor: &Actor,
        commands: Vec<RecordsCommand>,
    ) -> Result<Option<Response>, Failure> {
        let found = self.gateway.consequences(actor, commands).await?;
        Ok((found.grants + found.links > 0).then(|| Extension(found).into_response()))
    }

    /// Rejects an approval from a page that shows a lower classification than the grant has now.
    pub(crate) async fn check_seen(&self, actor: &Actor, form: &Form) -> Result<(), Failure> {
        let seen = seen(form)?;
        let ids = Vec::from_iter(seen.iter().map(|it| it.0.clone()));
        let standings = self.gateway.standings_of(actor, &ids).await?;
        let is_raised = |it: &Standing| {
            seen.iter().any(|(id, level)| *id == it.grant.id && *level < it.classification)
        };
        if !standings.iter().any(is_raised) {
            return Ok(());
        }
        Err(Failure::said("seen", "consequence-classification-changed"))
    }
}

/// Returns the grants of a form, each with the classification that its page has shown.
pub(crate) fn seen(form: &Form) -> Result<Vec<(String, Classification)>, Failure> {
    let parse = |it: &str| {
        let (id, level) = it.split_once(':').unwrap_or((it, ""));
        Ok((id.to_owned(), form::parse("seen", level)?))
    };
    form.text("seen").split_whitespace().take(APPROVED_MAX).map(parse).collect()
}

/// Words the response of [`Console::warn`] for `consequences.js`. Leaves other responses as they are.
pub(crate) fn describe(page: &Page, mut response: Response) -> Response {
    let Some(found) = response.extensions_mut().remove::<Consequences>() else { return response };
    let grants = found.standings.iter().map(|it| {
        let party = it.grant.external_party.as_ref().map(|it| format!(" → {}", it.name));
        let (holder, party) = (page.person(&it.grant.holder), party.unwrap_or_default());
        [format!("{} · {holder}{party} · {}", it.grant.id, it.grant.purpose), page.obstacle(it)]
    });
    to_json(&json!({ "consequences": {
        "title": page.t("consequence-title"),
        "summary": page.consequences(&found),
        "grants": Vec::from_iter(grants),
        "advice": page.t(
            "consequence-approve-again",
        ),
        "cancel": page.t("common-cancel"),
        "confirm": page.t("consequence-go-on"),
    }}))
}

impl Page {
    /// Returns an empty text if there are none.
    pub(crate) fn consequences(&self, found: &Consequences) -> String {
        let (grants, links) = (found.grants, found.links);
        let replaces =
            found.replaces_account.then(|| self.t("consequence-replaces-account").to_owned());
        let stops =
            (grants + links > 0).then(|| text!(self.language, "consequence-stops", grants, links));
        self.sentences(replaces.into_iter().chain(stops))
    }

    /// Says why a grant does not work, or returns an empty text.
    pub(crate) fn obstacle(&self, standing: &Standing) -> String {
        let Some(obstacle) = standing.obstacle else { return String::new() };
        let id = match obstacle {
            Obstacle::RedactionGivenUp => "obstacle-redaction-given-up",
            Obstacle::HolderLeft => "obstacle-holder-left",
            Obstacle::HolderNotCleared => "obstacle-holder-not-cleared",
            Obstacle::ClassificationRaised => "obstacle-classification-raised",
            Obstacle::EvidenceMoved => "obstacle-evidence-moved",
            Obstacle::HolderMoved => "obstacle-holder-moved",
            Obstacle::ApprovalWithdrawn => "obstacle-approval-withdrawn",
        };
        match standing.is_partial {
            true => text!(self.language, "consequence-partial", obstacle = self.t(id)),
            false => self.t(id).to_owned(),
        }
    }
}
