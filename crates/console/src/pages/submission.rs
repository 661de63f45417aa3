//! A form that a screen sends to its own route.

use axum::{
    extract::{FromRequest, FromRequestParts, Request},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use custos_core::records::{Record, RecordKind, RecordName, RecordsCommand};
use serde_json::{Value, json};

use super::Visit;
use crate::{
    Console,
    failure::Failure,
    form::Form,
    links::to_json,
    signing::{self, Submitted},
};

/// Characters of 128 random bits in base64.
const SECRET_CHARS_MIN: usize = 22;

/// Its handler runs twice, before and after the browser signs, and must build the same commands.
pub(crate) struct Submission {
    pub(crate) visit: Visit,
    pub(crate) form: Form,
}

impl FromRequest<Console> for Submission {
    type Rejection = Response;

    async fn from_request(request: Request, console: &Console) -> Result<Self, Response> {
        let (mut parts, body) = request.into_parts();
        let visit = Visit::from_request_parts(&mut parts, console).await;
        let visit = visit.map_err(IntoResponse::into_response)?;
        let body = Bytes::from_request(Request::from_parts(parts, body), console).await;
        Ok(Self { visit, form: Form::decode(&body.map_err(IntoResponse::into_response)?) })
    }
}

impl Submission {
    /// Executes a command on the `revision` that the form shows, and says what has happened.
    pub(crate) async fn save(
        &self,
        command: impl Into<RecordsCommand>,
    ) -> Result<Response, Failure> {
        self.save_all(vec![(command.into(), self.form.parse("revision")?)]).await
    }

    pub(crate) async fn save_all(
        &self,
        commands: Vec<(RecordsCommand, Option<u32>)>,
    ) -> Result<Response, Failure> {
        let page = &self.visit.page;
        self.send(commands, |it| json!({ "message": signing::confirmation(page, it) })).await
    }

    /// Executes commands, each on its revision. `respond` gets the records that they have changed.
    pub(crate) async fn send(
        &self,
        commands: Vec<(RecordsCommand, Option<u32>)>,
        respond: impl FnOnce(&[Record]) -> Value,
    ) -> Result<Response, Failure> {
        let viewer = self.visit.page.viewer.as_ref().ok_or(Failure::SignedOut)?;
        Ok(match self.visit.console.submit_at(viewer, &self.form, commands).await? {
            Submitted::NeedsSignatures(response) => response,
            Submitted::Done(records) => to_json(&respond(&records)),
        })
    }

    /// Returns the random field `secret`, which the browser has filled.
    pub(crate) fn secret(&self) -> Result<String, Failure> {
        let secret = self.form.optional("secret").filter(|it| it.len() >= SECRET_CHARS_MIN);
        secret.ok_or(Failure::CrossSite)
    }

    pub(crate) async fn existing(
        &self,
        kind: RecordKind,
        id: &str,
    ) -> Result<Option<Record>, Failure> {
        Ok(self.visit.read(RecordName { kind, id: id.to_owned() }).await?.map(|it| it.record))
    }
}
