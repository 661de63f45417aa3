//! The forms that open a case and lead it to the archive. Each ends on the page of the case.

use axum::{extract::Path, response::Response};
use custos_core::{
    limits::CASE_PARTIES_MAX,
    records::{
        ArchiveCase, ChangeCaseStage, Classification, ClassifyCase, CloseCase, CreateCase, Party,
        Record, RecordKind, RecordsCommand, ReopenCase, SetCaseParties, UpdateCase,
    },
};
use custos_texts::text;
use serde_json::json;

use crate::{
    failure::Failure,
    page::Page,
    pages::{Visit, case_url, evidence::corrections, submission::Submission},
    signing::{self, Conditional},
    uploads,
};

pub(crate) async fn perform(
    Path(action): Path<String>,
    submission: Submission,
) -> Result<Response, Failure> {
    let Submission { visit: Visit { page, .. }, form } = &submission;
    let case: String = form.required(if form.has("id") { "id" } else { "case" })?;
    let case = form.code("case").filter(|_| action == "open").unwrap_or(case);
    let next = case_url(&case);
    let commands = match action.as_str() {
        "edit" => edit(&submission, case).await?,
        _ => vec![(command(&action, &submission, case).await?, form.parse("revision")?)],
    };
    let respond =
        |it: &[Record]| json!({ "next": next, "message": confirmation(page, &action, it) });
    submission.send(commands, respond).await
}

async fn command(
    action: &str,
    submission: &Submission,
    case: String,
) -> Result<RecordsCommand, Failure> {
    let form = &submission.form;
    let reason = form.text("reason");
    Ok(match action {
        "open" => RecordsCommand::from(CreateCase {
            case,
            case_type: form.required("case_type")?,
            org_unit: form.required("org_unit")?,
            title: form.optional("title"),
            location: form.optional("location"),
            officers: officers(submission).await?,
            parties: parties(submission),
            custodian: form.text("custodian"),
            classification: form.parse("classification")?.unwrap_or(Classification::Ordinary),
        }),
        "stage" => {
            let reason = form.optional("reason");
            ChangeCaseStage { case, stage: form.required("stage")?, reason }.into()
        }
        "close" => CloseCase { case, reason }.into(),
        "archive" => ArchiveCase { case, override_reason: form.optional("override_reason") }.into(),
        "reopen" => ReopenCase { case, stage: form.required("stage")?, reason }.into(),
        "classify" => {
            ClassifyCase { case, classification: form.required("classification")?, reason }.into()
        }
        _ => return Err(Failure::not_found()),
    })
}

/// Returns the commands that turn the case into what the form shows.
async fn edit(submission: &Submission, case: String) -> Result<Vec<Conditional>, Failure> {
    let (form, officers) = (&submission.form, officers(submission).await?);
    let Some(Record::Case(old)) = submission.existing(RecordKind::Case, &case).await? else {
        return Err(Failure::not_found());
    };
    let changed = |field, old: Option<&String>| match form.optional(field) {
        None if old.is_some() => Err(Failure::said(field, "case-cannot-empty")),
        new => Ok(new.filter(|it| Some(it) != old)),
    };
    let without = |all: &[String], others: &[String]| {
        Vec::from_iter(all.iter().filter(|it| !others.contains(it)).cloned())
    };
    let (parties, reason) = (parties(submission), form.text("reason"));
    let added = parties.strip_prefix(&old.parties[..]);
    let update = UpdateCase {
        case: case.clone(),
        title: changed("title", old.title.as_ref())?,
        location: changed("location", old.location.as_ref())?,
        custodian: changed("custodian", Some(&old.custodian))?,
        add_officers: without(&officers, &old.officers),
        remove_officers: without(&old.officers, &officers),
        add_parties: added.unwrap_or_default().to_vec(),
        reason: reason.clone(),
    };
    let has_effect =
        [&update.title, &update.location, &update.custodian].iter().any(|it| it.is_some())
            || !(update.add_officers.is_empty() && update.remove_officers.is_empty());
    let commands = [
        (has_effect || added.is_some()).then(|| RecordsCommand::from(update)),
        added.is_none().then(|| SetCaseParties { case, parties: parties.clone(), reason }.into()),
    ];
    let revision: Option<u32> = form.parse("revision")?;
    let revisions = [revision, revision.map(|it| it.saturating_add(1))];
    Ok(commands.into_iter().flatten().zip(revisions).collect())
}

async fn officers(Submission { visit, form }: &Submission) -> Result<Vec<String>, Failure> {
    let list = Vec::from_iter(form.all("officers")).join(",");
    uploads::officers(&visit.console, &visit.actor, &list).await
}

fn parties(Submission { visit, form }: &Submission) -> Vec<Party> {
    let party = |number| {
        let role = form.optional(&format!("role_{number}"));
        let role = role.unwrap_or_else(|| visit.page.t("common-party").to_owned());
        Some(Party { name: form.optional(&format!("party_{number}"))?, role })
    };
    (0..=CASE_PARTIES_MAX).filter_map(party).collect()
}

fn confirmation(page: &Page, action: &str, records: &[Record]) -> String {
    let [Record::Case(case)] = records else { return signing::confirmation(page, records) };
    let text = match action {
        "open" => "case-now-opened",
        "stage" | "reopen" => "case-now-at-stage",
        "close" => "case-now-closed",
        "archive" => "case-now-archived",
        "classify" if case.requested_classification.is_some() => {
            return corrections::lowering_waits(page).to_owned();
        }
        _ => return signing::confirmation(page, records),
    };
    text!(page.language, text, stage = page.name(case.stage))
}
