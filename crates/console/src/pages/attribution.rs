//! The forms with which two people decide whose evidence an item is, and the sentences about that.

use axum::response::Response;
use custos_core::{
    EvidenceId, ParameterKey, Parameters,
    filing::{AttributionDecision, AttributionReport},
    records::{AttributeEvidence, RejectAttribution},
};
use serde_json::json;

use super::{Visit, submission::Submission};
use crate::{failure::Failure, form::Form, page::Page};

pub(super) fn command(form: &Form) -> Result<AttributeEvidence, Failure> {
    Ok(AttributeEvidence {
        evidence: form.required("evidence")?,
        person: form.text("person"),
        reason: form.text("reason"),
    })
}

pub(super) async fn attribute(submission: Submission) -> Result<Response, Failure> {
    let (visit, command) = (&submission.visit, command(&submission.form)?);
    let message = match report(visit, command.evidence).await?.pending {
        Some(_) => visit.page.t("The attribution is in effect.", "归属认定已生效。"),
        None => waits(&visit.page),
    };
    submission.send(vec![(command.into(), None)], |_| json!({ "message": message })).await
}

pub(super) async fn reject(submission: Submission) -> Result<Response, Failure> {
    let (evidence, reason) =
        (submission.form.required("evidence")?, submission.form.text("reason"));
    submission.save(RejectAttribution { evidence, reason }).await
}

pub(super) async fn report(visit: &Visit, id: EvidenceId) -> Result<AttributionReport, Failure> {
    Ok(visit.console.gateway.attribution(&visit.actor, id).await?.unwrap_or_default())
}

pub(super) fn waits(page: &Page) -> &'static str {
    page.t(
        "The attribution is requested. Another custodian or a unit head finds it under Tasks.",
        "已申请认定归属，等待另一位保管员或部门负责人在“待办”中批准。",
    )
}

/// Names the people in an entry about an attribution, and gives its reason.
pub(super) fn of_entry(page: &Page, parameters: &Parameters) -> Option<String> {
    let [(ParameterKey::Command, command), others @ ..] = &parameters.0[..] else { return None };
    if !command.ends_with("_attribution") {
        return None;
    }
    let mut parts = Vec::new();
    for (key, value) in others {
        let person = |label: &str| format!("{label} {}", page.person(value));
        parts.push(match key {
            // A rejected attempt reads like any other.
            ParameterKey::Code => return None,
            ParameterKey::Holder | ParameterKey::Person => person(page.t("to", "归属于")),
            ParameterKey::Supersedes => person(page.t("instead of", "取代")),
            ParameterKey::RequestedBy => person(page.t("requested by", "申请人")),
            ParameterKey::Reason => value.clone(),
            _ => continue,
        });
    }
    Some(parts.join(" · "))
}

impl Page {
    /// Says what people must decide. The text is empty if there is nothing.
    pub(super) fn attribution_question(&self, report: &AttributionReport) -> String {
        let current = match (&report.person, &report.officer) {
            (_, Some(_)) => self.officers(report.officer.as_slice()),
            (Some(id), None) => self.person(id),
            (None, None) => self.t("nobody", "无人").to_owned(),
        };
        let conflict = (!report.conflicting.is_empty()).then(|| {
            self.t(
                "The camera was issued to {old}, but the file names {named}.",
                "记录仪领用人为 {old}，文件所记人员却是 {named}。",
            )
            .replace("{named}", &self.officers(&report.conflicting))
        });
        let request = report.pending.as_ref().map(|it| {
            let text = match report.person.as_ref() == Some(&it.person) {
                true => self.t(
                    "{by} asks to confirm the attribution to {new}.",
                    "{by} 申请确认归属于 {new}。",
                ),
                false => self.t(
                    "{by} asks to attribute it to {new} instead of {old}.",
                    "{by} 申请将归属由 {old} 更正为 {new}。",
                ),
            };
            text.replace("{by}", &self.person(&it.requested.actor))
                .replace("{new}", &self.person(&it.person))
        });
        Vec::from_iter(conflict.into_iter().chain(request))
            .join(self.t(" ", ""))
            .replace("{old}", &current)
    }

    pub(super) fn attribution_decision(&self, it: &AttributionDecision) -> String {
        let text = match it.is_confirmation() {
            true => self.t("Confirmed by {first} and {second}", "经 {first}、{second} 确认"),
            false => self.t(
                "Corrected by {first} and {second}; before: {old}",
                "经 {first}、{second} 更正，原归属：{old}",
            ),
        };
        let old = it.previous_person.as_ref().map(|id| self.person(id));
        text.replace("{first}", &self.person(&it.requested.actor))
            .replace("{second}", &self.person(&it.approved.actor))
            .replace("{old}", old.as_deref().unwrap_or(self.t("nobody", "无")))
    }

    pub(super) fn has_requested(&self, report: &AttributionReport) -> bool {
        let both = report.pending.as_ref().zip(self.viewer.as_ref());
        both.is_some_and(|(it, viewer)| it.requested.actor == viewer.actor.name)
    }
}
