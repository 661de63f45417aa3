//! Viewing copies, previews and posters, as the scripts of a page ask for them (ADR 57).

use std::time::Duration;

use axum::{
    Extension, Router,
    body::Body,
    extract::{Path, State},
    http::HeaderMap,
    response::{IntoResponse, Response},
    routing::{get, post},
};
use bytes::Bytes;
use custos_core::{
    Actor, ErrorKind, EvidenceId,
    derived::{Derivatives, DerivedFile, DerivedKind, JobKind, JobState},
    media::{FileProperties, Format},
};
use custos_gateway::GatewayError;
use custos_ledger::tokens::{LinkTarget, TokenAccess, TokenKind};
use custos_wire::WireError;
use data_encoding::BASE64;
use futures::stream;
use serde_json::{Map, Value, json};
use tokio::time::{Instant, sleep};

use crate::{
    ClientAddress, Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::Page,
    session::Viewer,
};

/// Other players know no preview. They wait this long for a copy.
const COPY_WAIT_MAX: Duration = Duration::from_secs(30);
const COPY_CHECK_INTERVAL: Duration = Duration::from_millis(250);

pub(crate) fn signed_in_routes() -> Router<Console> {
    Router::new()
        .route("/posters", post(posters))
        .route("/evidence/{id}/viewing-copy", post(prepare))
}

pub(crate) fn public_routes() -> Router<Console> {
    Router::new()
        .route("/links/{secret}/viewing-copy", get(state).post(request))
        .route("/links/{secret}/preview", get(preview))
}

/// How far the viewing copy of an original is.
enum Progress {
    Unrequested,
    Queued,
    Running { percent: u32 },
    Sealed(Box<DerivedFile>),
    Failed { code: String },
}

impl Progress {
    /// With the field `editor`, only a copy counts on which masks can be drawn.
    fn of(derivatives: &Derivatives, form: &Form) -> Self {
        let is_fit = |it: &&DerivedFile| !form.has("editor") || it.derivation.suits_editor();
        if let Some(file) = derivatives.file(DerivedKind::ViewingCopy).filter(is_fit) {
            return Self::Sealed(Box::new(file.clone()));
        }
        let Some(job) = derivatives.job(JobKind::ViewingCopy) else { return Self::Unrequested };
        match job.state {
            JobState::Queued if job.code != "no-worker" => Self::Queued,
            JobState::Running => Self::Running { percent: job.percent },
            JobState::Done => Self::Unrequested,
            _ => Self::Failed { code: job.code.clone() },
        }
    }

    fn of_link(access: &TokenAccess, form: &Form) -> Self {
        access.derivatives.as_ref().map_or_else(Self::unavailable, |it| Self::of(it, form))
    }

    fn unavailable() -> Self {
        Self::Failed { code: "unavailable".to_owned() }
    }

    fn to_json(&self, page: &Page) -> Value {
        match self {
            Self::Unrequested => json!({ "state": "unrequested" }),
            Self::Queued => json!({ "state": "queued" }),
            Self::Running { percent } => json!({ "state": "running", "percent": percent }),
            Self::Sealed(file) => describe(file),
            Self::Failed { code } => {
                json!({ "state": "failed", "code": code, "reason": page.t(reason(code)) })
            }
        }
    }
}

/// Describes a sealed file to the player.
pub(crate) fn describe(file: &DerivedFile) -> Value {
    json!({
        "state": "sealed",
        "id": file.id.to_string(),
        "blake3": file.blake3.to_string(),
        "facts": file.derivation.facts,
    })
}

/// Returns the ID of the text that says why there is no viewing copy.
pub(crate) fn reason(code: &str) -> &'static str {
    match code {
        "no-worker" | "missing-program" | "unconfined" => "viewing-no-worker",
        "tool-fault" => "viewing-tool-fault",
        "classification" | "turned-off" => "viewing-classification",
        "unavailable" => "viewing-unavailable",
        "no-index" | "unrecoverable" => "viewing-no-index",
        "unrecognized" => "viewing-unrecognized",
        "damaged" => "viewing-damaged",
        "unmappable" => "viewing-unmappable",
        "upgrading" => "viewing-upgrading",
        "no-picture" | "no-sound" => "viewing-no-picture",
        "too-large" => "viewing-too-large",
        "too-long" => "viewing-too-long",
        "crashed" => "viewing-crashed",
        "stalled" => "viewing-stalled",
        "out-of-memory" => "viewing-out-of-memory",
        "worker-lost" => "viewing-worker-lost",
        "destroyed" => "viewing-destroyed",
        _ => "viewing-failed",
    }
}

fn target(access: &TokenAccess) -> Result<&LinkTarget, Failure> {
    match &access.token.kind {
        TokenKind::Link(link) => Ok(&link.target),
        _ => Err(Failure::LinkEnded),
    }
}

impl Console {
    /// Asks for a viewing copy. With the field `retry`, it also repeats a job that has failed.
    async fn request_copy(
        &self,
        actor: &Actor,
        id: EvidenceId,
        grant: Option<&str>,
        form: &Form,
    ) -> Result<Progress, Failure> {
        let found =
            self.gateway.request_job(actor, id, JobKind::ViewingCopy, grant, form.has("retry"));
        let found = Failure::unless_rejected(found.await.map_err(Failure::from))?;
        // These jobs have lacked the same healthy file as the copy.
        for job in found.iter().flat_map(|it| &it.jobs).filter(|_| form.has("retry")) {
            if job.state == JobState::Failed && matches!(&*job.code, "no-index" | "unrecoverable") {
                self.gateway.request_job(actor, id, job.kind, grant, true).await?;
            }
        }
        Ok(match found.map_or_else(Progress::unavailable, |it| Progress::of(&it, form)) {
            Progress::Unrequested => Progress::Failed { code: "upgrading".to_owned() },
            progress => progress,
        })
    }

    /// Returns the access of a link as soon as it has a sealed viewing copy.
    pub(crate) async fn wait_for_copy(
        &self,
        secret: &str,
        mut access: TokenAccess,
    ) -> Result<TokenAccess, Failure> {
        let deadline = Instant::now() + COPY_WAIT_MAX;
        loop {
            match Progress::of_link(&access, &Form::default()) {
                Progress::Sealed(_) => return Ok(access),
                Progress::Failed { code } => return Err(Failure::said("link", reason(&code))),
                _ if Instant::now() >= deadline => {
                    let message = "the viewing copy is still being made";
                    return Err(WireError::new(ErrorKind::Unavailable, message).into());
                }
                Progress::Unrequested => {
                    let (owner, link) = (&access.token.owner, target(&access)?);
                    let (id, grant) = (link.evidence_id, link.grant.as_deref());
                    self.gateway.request_job(owner, id, JobKind::ViewingCopy, grant, false).await?;
                }
                Progress::Queued | Progress::Running { .. } => {}
            }
            sleep(COPY_CHECK_INTERVAL).await;
            access = self.gateway.token(secret).await?;
        }
    }

    /// Returns what the file `id` of a link was made from, unless it is an original.
    pub(crate) async fn derived_file(
        &self,
        access: &TokenAccess,
        id: EvidenceId,
    ) -> Result<Option<DerivedFile>, Failure> {
        let (owner, grant) = (&access.token.owner, target(access)?.grant.as_deref());
        let derivatives = match &access.derivatives {
            Some(known) => Some(known.clone()),
            None => self.gateway.derivatives(owner, &[id], grant).await?.pop(),
        };
        Ok(derivatives.and_then(|it| it.files.into_iter().find(|file| file.id == id)))
    }
}

/// Asks for a copy if the original certainly will not play. The player then knows of a failure before
/// it enters a view in the custody log.
async fn prepare(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Extension(Viewer { actor, .. }): Extension<Viewer>,
    Path(id): Path<String>,
    body: Bytes,
) -> Result<Response, Failure> {
    let (id, form): (EvidenceId, _) = (form::parse("evidence", &id)?, Form::decode(&body));
    let (gateway, grant) = (&console.gateway, form.optional("grant"));
    let derivatives = gateway.derivatives(&actor, &[id], grant.as_deref()).await?.pop();
    let needs_copy = match derivatives.filter(|it| it.original == id) {
        None => false,
        Some(it) if it.original_needs_grant || form.has("retry") || form.has("editor") => true,
        Some(_) => {
            let file = gateway.inspections(&actor, id).await?.pop().and_then(|it| it.properties);
            file.is_some_and(|it| is_unplayable(&it, &form))
        }
    };
    let progress = match needs_copy {
        true => console.request_copy(&actor, id, grant.as_deref(), &form).await?,
        false => Progress::Unrequested,
    };
    Ok(to_json(&progress.to_json(&page)))
}

/// The form names the codecs that the browser `lacks`.
fn is_unplayable(file: &FileProperties, form: &Form) -> bool {
    match file.container {
        Format::Avi | Format::MpegPs | Format::Dav | Format::Asf => true,
        Format::Mp4 if file.video_codec.is_none() && file.audio_codec.is_none() => true,
        _ => form.all("lacks").any(|it| Some(it) == file.video_codec.as_deref()),
    }
}

async fn state(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Path(secret): Path<String>,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    query: Form,
) -> Result<Response, Failure> {
    let access = console.link(&secret, &headers, address).await?;
    Ok(to_json(&Progress::of_link(&access, &query).to_json(&page)))
}

async fn request(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Path(secret): Path<String>,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Failure> {
    let access = console.link(&secret, &headers, address).await?;
    let (owner, grant) = (&access.token.owner, target(&access)?.grant.as_deref());
    let progress = match &access.derivatives {
        Some(it) => console.request_copy(owner, it.original, grant, &Form::decode(&body)).await?,
        None => Progress::unavailable(),
    };
    Ok(to_json(&progress.to_json(&page)))
}

async fn preview(
    State(console): State<Console>,
    Path(secret): Path<String>,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    query: Form,
) -> Result<Response, Failure> {
    let access = console.link(&secret, &headers, address).await?;
    let (head, preview) = console.gateway.open_preview(&access, query.required("from")?).await?;
    // The type comes from a worker, so it must not decide what a browser does with the response.
    let head = json!({
        "type": head.media_type,
        "duration_ms": head.duration_ms,
        "until_ms": head.until_ms,
        "is_reconstructed": head.is_reconstructed,
    });
    let headers =
        [("content-type", "video/mp4".to_owned()), ("x-custos-preview", head.to_string())];
    let state = (preview, console.gateway, secret);
    let body = stream::try_unfold(state, async |(mut preview, gateway, secret)| {
        let bytes = preview.next_bytes().await?;
        gateway.token(&secret).await?;
        Ok::<_, GatewayError>(bytes.map(|it| (it, (preview, gateway, secret))))
    });
    Ok((headers, Body::from_stream(body)).into_response())
}

/// Returns all posters of a page, because each request is an entry of the custody log.
async fn posters(
    State(console): State<Console>,
    Extension(Viewer { actor, .. }): Extension<Viewer>,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    let ids = form.all("evidence").map(|it| form::parse("evidence", it));
    let ids: Vec<EvidenceId> = ids.collect::<Result<_, _>>()?;
    let mut posters = Map::new();
    for (file, jpeg) in
        console.gateway.read_derived(&actor, &ids, &[DerivedKind::Poster], None).await?
    {
        posters.insert(file.original.to_string(), BASE64.encode(&jpeg).into());
    }
    Ok(to_json(&posters.into()))
}
