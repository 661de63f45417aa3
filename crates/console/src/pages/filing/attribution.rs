//! The forms with which two people decide whose evidence an item is, and the sentences about that.

use axum::response::Response;
use custos_core::{
    CustodyEntry, CustodyEvent, EvidenceId, ParameterKey,
    filing::{AttributionDecision, AttributionReport},
    records::{AttributeEvidence, RejectAttribution},
};
use custos_texts::text;
use serde_json::json;

use crate::{
    failure::Failure,
    form::Form,
    page::Page,
    pages::{Visit, submission::Submission},
};

pub(crate) fn command(form: &Form) -> Result<AttributeEvidence, Failure> {
    Ok(AttributeEvidence {
        evidence: form.required("evidence")?,
        person: form.text("person"),
        reason: form.text("reason"),
    })
}

pub(crate) async fn attribute(submission: Submission) -> Result<Response, Failure> {
    let (visit, command) = (&submission.visit, command(&submission.form)?);
    let message = match report(visit, command.evidence).await?.pending {
        Some(_) => visit.page.t("attribution-in-effect"),
        None => waits(&visit.page),
    };
    submission.send(vec![(command.into(), None)], |_| json!({ "message": message })).await
}

pub(crate) async fn reject(submission: Submission) -> Result<Response, Failure> {
    let (evidence, reason) =
        (submission.form.required("evidence")?, submission.form.text("reason"));
    submission.save(RejectAttribution { evidence, reason }).await
}

pub(crate) async fn report(visit: &Visit, id: EvidenceId) -> Result<AttributionReport, Failure> {
    Ok(visit.console.gateway.attribution(&visit.actor, id).await?.unwrap_or_default())
}

pub(crate) fn waits(page: &Page) -> &'static str {
    page.t("attribution-waits")
}

/// Names the people in an entry about an attribution, and gives its reason.
pub(crate) fn of_entry(page: &Page, entry: &CustodyEntry) -> Option<String> {
    if !matches!(
        entry.event(),
        CustodyEvent::AttributionRequested
            | CustodyEvent::AttributionRejected
            | CustodyEvent::AttributionConfirmed
            | CustodyEvent::AttributionCorrected
    ) {
        return None;
    }
    let mut parts = Vec::new();
    for (key, value) in &entry.parameters.0 {
        let person = |id| text!(page.language, id, person = page.person(value));
        parts.push(match key {
            ParameterKey::Holder | ParameterKey::Person => person("attribution-entry-to"),
            ParameterKey::Supersedes => person("attribution-entry-instead-of"),
            ParameterKey::RequestedBy => person("attribution-entry-requested-by"),
            ParameterKey::Reason => value.clone(),
            _ => continue,
        });
    }
    Some(parts.join(" · "))
}

impl Page {
    /// Says what people must decide. The text is empty if there is nothing.
    pub(crate) fn attribution_question(&self, report: &AttributionReport) -> String {
        let old = match (&report.person, &report.officer) {
            (_, Some(_)) => self.officers(report.officer.as_slice()),
            (Some(id), None) => self.person(id),
            (None, None) => self.t("attribution-nobody").to_owned(),
        };
        let conflict = (!report.conflicting.is_empty()).then(|| {
            text!(
                self.language,
                "attribution-conflict",
                old,
                named = self.officers(&report.conflicting)
            )
        });
        let request = report.pending.as_ref().map(|it| {
            let text = match report.person.as_ref() == Some(&it.person) {
                true => "attribution-asks-confirmation",
                false => "attribution-asks-correction",
            };
            let (by, new) = (self.person(&it.requested.actor), self.person(&it.person));
            text!(self.language, text, by, new, old)
        });
        self.sentences(conflict.into_iter().chain(request))
    }

    pub(crate) fn attribution_decision(&self, it: &AttributionDecision) -> String {
        let text = match it.is_confirmation() {
            true => "attribution-confirmed-by",
            false => "attribution-corrected-by",
        };
        let old = it.previous_person.as_ref().map(|id| self.person(id));
        let old = old.as_deref().unwrap_or(self.t("attribution-nobody-before"));
        let (first, second) = (self.person(&it.requested.actor), self.person(&it.approved.actor));
        text!(self.language, text, first, second, old)
    }

    pub(crate) fn has_requested(&self, report: &AttributionReport) -> bool {
        let both = report.pending.as_ref().zip(self.viewer.as_ref());
        both.is_some_and(|(it, viewer)| it.requested.actor == viewer.actor.name)
    }
}
