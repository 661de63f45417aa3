//! The way in which every form sends commands (ADR 53).
//!
//! A form is sent twice. The first response says what must be signed, and the second request has the
//! signatures. The key of the session makes them if the ledger accepts that. Otherwise the person
//! carries the request to the approval page, and the signatures back. If the commands would stop grants
//! or links, a confirmation comes before all that.

use askama::Template;
use axum::{Extension, response::Response};
use custos_core::{
    Actor, RejectionCode, RejectionDetail, Role,
    records::{ChangeState, ClusterMode, Record, RecordKind, RecordsCommand, Setting},
};
use custos_ledger::{GetEvidenceSummary, facts};
use custos_texts::text;
use custos_verify::approval::{self, Approval};
use custos_wire::{
    CommandParts, parse_request_id,
    statement::{self, Statement},
};
use data_encoding::BASE64;
use futures::{
    FutureExt, StreamExt,
    future::{BoxFuture, try_join_all},
    stream,
};
use serde_json::{Value, json};

use crate::{
    Console,
    failure::Failure,
    form::Form,
    links::to_json,
    page::{Page, html},
    session::Viewer,
};

/// Commands or queries of one request that are at the ledger at the same time.
pub(crate) const CONCURRENT_MAX: usize = 8;

/// What has become of one command, with the record that it has changed.
type Outcome = Result<Option<Record>, Failure>;

pub(crate) enum Submitted<T = Record> {
    /// The handler must return this response, which asks for signatures or a confirmation.
    NeedsSignatures(Response),
    /// The changed records. A command that was only proposed gives a [`Record::Change`].
    Done(Vec<T>),
}

/// A command, and the revision that its record must have.
pub(crate) type Conditional = (RecordsCommand, Option<u32>);

impl Console {
    /// Has commands signed together, and executes them in order until one fails. The handler must
    /// build the same commands for both requests of the form.
    pub(crate) async fn submit(
        &self,
        viewer: &Viewer,
        form: &Form,
        commands: Vec<RecordsCommand>,
    ) -> Result<Submitted, Failure> {
        self.submit_at(viewer, form, commands.into_iter().map(|it| (it, None)).collect()).await
    }

    pub(crate) async fn submit_and_confirm(
        &self,
        page: &Page,
        viewer: &Viewer,
        form: &Form,
        commands: Vec<RecordsCommand>,
    ) -> Result<Response, Failure> {
        Ok(match self.submit(viewer, form, commands).await? {
            Submitted::NeedsSignatures(response) => response,
            Submitted::Done(records) => {
                to_json(&json!({ "message": confirmation(page, &records) }))
            }
        })
    }

    /// Does the same as [`submit`](Self::submit), with expected revisions.
    pub(crate) async fn submit_at(
        &self,
        viewer: &Viewer,
        form: &Form,
        commands: Vec<Conditional>,
    ) -> Result<Submitted, Failure> {
        let executions = match self.prepare(viewer, form, commands).await? {
            Submitted::NeedsSignatures(response) => {
                return Ok(Submitted::NeedsSignatures(response));
            }
            Submitted::Done(executions) => executions,
        };
        let mut records = Vec::new();
        for execution in executions {
            records.extend(execution.await?);
        }
        Ok(Submitted::Done(records))
    }

    /// Has independent commands signed together, and executes all of them.
    pub(crate) async fn submit_each(
        &self,
        viewer: &Viewer,
        form: &Form,
        commands: Vec<RecordsCommand>,
    ) -> Result<Submitted<Outcome>, Failure> {
        let commands = commands.into_iter().map(|it| (it, None)).collect();
        Ok(match self.prepare(viewer, form, commands).await? {
            Submitted::NeedsSignatures(response) => Submitted::NeedsSignatures(response),
            Submitted::Done(all) => {
                Submitted::Done(stream::iter(all).buffered(CONCURRENT_MAX).collect().boxed().await)
            }
        })
    }

    /// Gives each command its signature and its request ID. Nothing is executed yet.
    async fn prepare(
        &self,
        viewer: &Viewer,
        form: &Form,
        commands: Vec<Conditional>,
    ) -> Result<Submitted<BoxFuture<'static, Outcome>>, Failure> {
        self.check_seen(&viewer.actor, form).await?;
        if form.has("sign") && form.has("warn") {
            let all = commands.iter().map(|it| it.0.clone()).collect();
            if let Some(response) = self.warn(&viewer.actor, all).await? {
                return Ok(Submitted::NeedsSignatures(response));
            }
        }
        let signed =
            commands.iter().filter_map(|(it, at)| Some((it, statement::to_sign(it, *at)?)));
        let signed: Vec<_> = signed.collect();
        if form.has("sign") && !signed.is_empty() {
            let response = self.ask_for_signatures(viewer, form, signed).await?;
            return Ok(Submitted::NeedsSignatures(to_json(&response)));
        }
        let pasted = form.optional("approval");
        let signer = match &pasted {
            Some(text) => {
                Actor { fingerprint: key_of(text, signed.len())?, ..viewer.actor.clone() }
            }
            None => viewer.actor.clone(),
        };
        let signatures = pasted.clone().unwrap_or_else(|| form.text("signature"));
        let mut signatures = signatures.split_whitespace();
        let (mut request_id, mut executions) =
            (parse_request_id(&form.text("request_id"))?, Vec::new());
        if let Some(pasted) = &pasted {
            // The ledger remembers a rejection, which must not answer a corrected signature.
            request_id = derived_id(request_id, pasted);
        }
        for (command, expected_revision) in commands {
            let signature = statement::to_sign(&command, None).and_then(|_| signatures.next());
            let actor = if signature.is_some() { &signer } else { &viewer.actor };
            let parts = CommandParts { request_id, expected_revision, command };
            let (gateway, actor) = (self.gateway.with_signature(signature), actor.clone());
            let is_pasted = pasted.is_some();
            let execution = async move {
                match gateway.execute(&actor, parts).await {
                    Ok((_, revision)) => Ok(revision.map(|it| it.record)),
                    Err(error) if is_pasted => Err(explained(error.into())),
                    Err(error) => Err(error.into()),
                }
            };
            executions.push(execution.boxed());
            request_id = derived_id(request_id, "next");
        }
        Ok(Submitted::Done(executions))
    }

    async fn ask_for_signatures(
        &self,
        viewer: &Viewer,
        form: &Form,
        signed: Vec<(&RecordsCommand, Statement)>,
    ) -> Result<Value, Failure> {
        let (actor, mut needs_page) = (&viewer.actor, false);
        for (command, _) in &signed {
            needs_page |= !self.any_session_signs(actor, command).await?;
        }
        if needs_page && form.text("sign") == "anywhere" && self.uses_approval_page(actor).await? {
            return Ok(json!({ "sign_outside": self.request_for_page(actor, signed).await? }));
        }
        let mut inputs = Vec::new();
        for (_, statement) in signed {
            let statement = approval::digest(&statement).unwrap_or(statement);
            inputs.push(self.gateway.signing_input(&viewer.key, &statement).await?);
        }
        Ok(json!({ "sign": inputs.join(" ") }))
    }

    async fn any_session_signs(
        &self,
        actor: &Actor,
        command: &RecordsCommand,
    ) -> Result<bool, Failure> {
        Ok(match command {
            // It signs only the view of the index of a clip.
            RecordsCommand::CreateGrant(_) => true,
            RecordsCommand::ReleaseHold(it) => {
                let hold = self.gateway.record(actor, RecordKind::Hold, &it.hold).await?.record;
                matches!(hold, Record::Hold(it) if it.release_requested.is_none())
            }
            _ => command.rules().signature.accepts_browser(),
        })
    }

    /// Predicts what the ledger demands. The page works only when all servers are upgraded.
    pub(crate) async fn uses_approval_page(&self, actor: &Actor) -> Result<bool, Failure> {
        let mode = self.gateway.signing_context().await?.mode;
        let signs_alone = mode == ClusterMode::Development
            || (mode, actor.role) == (ClusterMode::Setup, Role::Administrator);
        let settings = self.gateway.settings().await?;
        Ok(!signs_alone && settings.is_some_and(|it| !it.is_on(Setting::ConsoleApprovals)))
    }

    /// Returns the text that a person pastes into the approval page (`docs/reference/approvals.md`).
    async fn request_for_page(
        &self,
        actor: &Actor,
        signed: Vec<(&RecordsCommand, Statement)>,
    ) -> Result<String, Failure> {
        let mut requests = Vec::new();
        for (command, statement) in signed {
            let facts = self.facts(actor, command).await?;
            let mut statement = facts.iter().fold(statement, facts::bind);
            statement.sort_all_objects();
            let facts = facts.map(|it| it.to_string());
            requests.push(json!({ "request": statement.to_string(), "facts": facts }));
        }
        let context = self.gateway.signing_context().await?;
        let all = json!({
            "audience": context.audience, "time_ms": context.time.as_millis(), "requests": requests,
        });
        Ok(format!("custos-request-1:{}", BASE64.encode(all.to_string().as_bytes())))
    }

    /// Returns what the approver of a command must see besides the command.
    pub(crate) async fn facts(
        &self,
        reader: &Actor,
        command: &RecordsCommand,
    ) -> Result<Option<Value>, Failure> {
        let record = match facts::record(command) {
            Some(name) => Some(self.gateway.record(reader, name.kind, &name.id).await?.record),
            None => None,
        };
        let ids = facts::evidence(command, record.as_ref()).iter();
        let found =
            try_join_all(ids.map(|id| self.gateway.read_as(reader, GetEvidenceSummary(*id))));
        let evidence: Vec<_> = found.await?.into_iter().flatten().map(|it| *it).collect();
        Ok(facts::describe(record.as_ref(), &evidence))
    }
}

/// Returns the key of pasted signatures. The ledger checks that it is registered for the actor.
fn key_of(pasted: &str, count: usize) -> Result<[u8; 32], Failure> {
    let all: Result<Vec<_>, _> = pasted.split_whitespace().map(Approval::verify).collect();
    let key = all.ok().filter(|it| it.len() == count).and_then(|it| Some(it.first()?.key));
    key.ok_or_else(|| Failure::said("approval", "signing-incomplete"))
}

fn explained(failure: Failure) -> Failure {
    let text = if failure.is(RejectionCode::KeyNotRegistered) {
        "signing-key-not-registered"
    } else if failure.is(RejectionCode::KeyRevoked) {
        "signing-key-revoked"
    } else if !failure.is(RejectionCode::SignatureInvalid) {
        return failure;
    } else if failure.rejection_detail() == Some(&RejectionDetail::SignedOtherRequest) {
        "signing-other-request"
    } else {
        "signing-expired"
    };
    Failure::said("approval", text)
}

fn derived_id(id: [u8; 16], text: &str) -> [u8; 16] {
    let hash = blake3::Hasher::new().update(&id).update(text.as_bytes()).finalize();
    *hash.as_bytes().first_chunk().expect("a hash has 32 bytes")
}

/// Says what has become of the commands of a form.
pub(crate) fn confirmation(page: &Page, records: &[Record]) -> String {
    let changes = records.iter().filter_map(|it| match it {
        Record::Change(change) => Some((change.id.as_str(), change.state)),
        _ => None,
    });
    let (ids, states): (Vec<_>, Vec<_>) = changes.unzip();
    let ids = ids.join(page.t("list-separator"));
    match states.first() {
        None => page.t("signing-saved").to_owned(),
        Some(ChangeState::Pending) => text!(page.language, "signing-proposed", ids),
        Some(ChangeState::Approved) => text!(page.language, "signing-approved", ids),
        Some(_) => text!(page.language, "signing-rejected", ids),
    }
}

#[derive(Template)]
#[template(path = "approvals/sign_outside.html")]
struct SignOutside {
    page: Page,
}

/// Returns the dialog that leads a person to the approval page and back.
pub(crate) async fn dialog(Extension(page): Extension<Page>) -> Response {
    to_json(&json!({ "html": html(&SignOutside { page }) }))
}
