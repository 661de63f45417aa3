//! The form for uploads. Its query can name a case, a stage and a document.

use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceKind, Stage,
    records::{Classification, IncompleteDescriptor, RecordsPolicy},
};
use custos_ledger::tokens::Permission;

use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
    pages::Visit,
};

#[derive(Template)]
#[template(path = "evidence/upload.html")]
struct UploadScreen {
    page: Page,
    query: Form,
    person: String,
    /// The certificate number of the viewer, if there is one.
    own_number: Vec<String>,
    /// The written records that the policy names.
    documents: Vec<String>,
    demands_location: bool,
}

impl UploadScreen {
    fn location_hint(&self) -> &'static str {
        match self.demands_location {
            true => self.page.t("upload-field-required"),
            false => self.page.t("upload-field-optional"),
        }
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Upload)?;
    let own_number = Vec::from_iter(visit.own_record().await?.and_then(|it| it.certificate_no));
    let Visit { console, page, actor, query } = visit;
    let policy = console.policy(&actor).await?;
    let demands_location = policy.incomplete_descriptor == IncompleteDescriptor::Reject;
    let documents = documents(policy);
    Ok(render(&UploadScreen {
        page,
        query,
        person: actor.name,
        own_number,
        documents,
        demands_location,
    }))
}

/// Returns the written records that a policy names.
pub(crate) fn documents(policy: RecordsPolicy) -> Vec<String> {
    let mut documents: Vec<_> = policy.case_files.documents.into_iter().map(|it| it.name).collect();
    documents.dedup();
    documents
}
