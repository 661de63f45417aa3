//! The form for uploads. Its query can name a case, a stage and a document.

use askama::Template;
use axum::response::Response;
use custos_core::{
    EvidenceKind, Stage,
    records::{Classification, Record, RecordKind},
};
use custos_ledger::tokens::Permission;

use super::Visit;
use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
};

#[derive(Template)]
#[template(path = "upload.html")]
struct UploadScreen {
    page: Page,
    query: Form,
    person: String,
    /// The certificate number of the viewer, if there is one.
    own_number: String,
    /// The written records that the policy names.
    documents: Vec<String>,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Upload)?;
    let Visit { console, page, actor, query } = visit;
    let own = console.gateway.record(&actor, RecordKind::Person, &actor.name).await;
    let own_number = match own.map(|it| it.record) {
        Ok(Record::Person(person)) => person.certificate_no.unwrap_or_default(),
        _ => String::new(),
    };
    let documents = console.policy(&actor).await?.case_files.documents;
    let mut documents: Vec<_> = documents.into_iter().map(|it| it.name).collect();
    documents.dedup();
    Ok(render(&UploadScreen { page, query, person: actor.name, own_number, documents }))
}
