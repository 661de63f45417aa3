//! Downloads under a grant: one file, or a package as a ZIP file.
//!
//! A browser streams a download to its disk only from a plain URL, which has no room for signatures.
//! So a signed form first enters the copies in the custody log. The URL that it returns continues
//! these copies, on any gateway, and only in the same session.

mod source;

use std::sync::Arc;

use axum::{
    Router,
    body::Body,
    extract::DefaultBodyLimit,
    http::{
        HeaderMap, HeaderName, Method, StatusCode,
        header::{
            ACCEPT_RANGES, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE,
            CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG,
        },
    },
    response::{IntoResponse, Response},
    routing::get,
};
use bytes::Bytes;
use custos_core::{
    ErrorKind, EvidenceId, RejectionCode, Rule,
    records::{Grant, GrantScope},
};
use custos_exchange::package::{self, Delivery, PackageError, Request, Selection};
use custos_gateway::playback::LinkFile;
use custos_verify::{
    key_set::{self, KeySet},
    package::ITEMS_MAX,
};
use custos_wire::{WireError, statement};
use futures::{Stream, StreamExt, TryStreamExt, future::try_join_all, stream};
use serde_json::json;
use tokio::sync::{Semaphore, SemaphorePermit, mpsc};

use self::source::GrantedSource;
use super::grant;
use crate::{
    Console,
    failure::Failure,
    form::Form,
    links::{self, to_json},
    pages::{Visit, submission::Submission},
    range,
    session::Viewer,
};

/// Most packages that a gateway sends at a time.
static PACKAGES: Semaphore = Semaphore::const_new(16);
/// Copies of one package that are entered at a time.
const CONCURRENT_COPIES_MAX: usize = 16;
/// Room for the signature of a copy with the longest purpose.
const SIGNATURE_BYTES_MAX: usize = 3 << 10;
/// Characters of a case number or a purpose in the name of a ZIP file.
const NAME_CHARS_MAX: usize = 40;
const BINARY: &str = "application/octet-stream";

pub(crate) fn routes() -> Router<Console> {
    let signatures = DefaultBodyLimit::max(ITEMS_MAX * SIGNATURE_BYTES_MAX);
    Router::new()
        .route("/copies", get(download).post(enter).layer(signatures))
        .route("/copies/keys", get(key_file))
}

/// What a form or the URL of its download asks for.
struct Order {
    source: GrantedSource,
    /// The item to download as a file. Without it, the order is for a package.
    file: Option<EvidenceId>,
    request: Request,
    /// Its fields as the query of a URL.
    query: String,
}

impl Order {
    async fn read(visit: &Visit, form: &Form) -> Result<Self, Failure> {
        let file: Option<EvidenceId> = form.parse("evidence")?;
        let grants = grant::named(visit, &form.text("grants")).await?;
        let first = &grants[0];
        // The grant of a clip alone decides which evidence is copied.
        let is_other = file.is_some_and(|id| first.clip.is_some() && first.evidence != [id]);
        if is_other || (file.is_none() && first.range.is_some()) {
            return Err(Failure::said("grants", "download-not-covered"));
        }
        let request = Request {
            evidence: grants.iter().flat_map(|it| it.evidence.clone()).collect(),
            case: first.case.clone(),
            grant: Some(first.id.clone()),
            purpose: Some(first.purpose.replace(char::is_control, " ")),
        };
        let fields = ["grants", "evidence", "request_id"].map(|name| (name, form.text(name)));
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        let seed = blake3::hash(format!("{} {query}", viewer(visit)?.csrf_token).as_bytes());
        let (gateway, actor) = (visit.console.gateway.clone(), visit.actor.clone());
        Ok(Self { source: GrantedSource { gateway, actor, grants, seed }, file, request, query })
    }

    /// Shows that this session has entered the copies, so that a link from elsewhere enters none.
    fn ticket(&self) -> blake3::Hash {
        blake3::hash(self.source.seed.as_bytes())
    }

    /// Returns the extension of the redacted copy that is ordered. Fails if that is not released.
    async fn redacted_extension(&self) -> Result<Option<String>, Failure> {
        let single = self.file.map(|id| Request { evidence: vec![id], ..Request::default() });
        let found = package::redacted_copy(&self.source, single.as_ref().unwrap_or(&self.request));
        Ok(found.await.map_err(failure_of)?.map(|it| it.extension))
    }

    async fn copies(&self) -> Result<Selection, Failure> {
        self.redacted_extension().await?;
        if let Some(id) = self.file {
            return Ok([(id, self.request.purpose.clone())].into());
        }
        // What can be known to fail must fail before the first copy, which the log records for ever.
        drop(turn()?);
        self.source.gateway.signed_checkpoint(u64::MAX).await?;
        package::select(&self.source, &self.request).await.map_err(failure_of)
    }
}

fn viewer(visit: &Visit) -> Result<&Viewer, Failure> {
    visit.page.viewer.as_ref().ok_or(Failure::SignedOut)
}

fn turn() -> Result<SemaphorePermit<'static>, Failure> {
    PACKAGES.try_acquire().map_err(|_| Failure::said("", "download-busy"))
}

fn failure_of(error: PackageError<WireError>) -> Failure {
    let too_many = Failure::said("", "download-too-many-items");
    let is_about_redaction = |it: &WireError, code| it.code.zip(it.rule) == Some((code, Rule::R19));
    match error {
        PackageError::Source(it) if is_about_redaction(&it, RejectionCode::InvalidState) => {
            Failure::said("", "download-not-released")
        }
        PackageError::Source(it) if is_about_redaction(&it, RejectionCode::InvalidValue) => {
            Failure::said("", "download-own-package")
        }
        PackageError::Source(error) => match Failure::from(error) {
            failure if failure.is(RejectionCode::TooManyItems) => too_many,
            failure => failure,
        },
        PackageError::Item(_, error) => failure_of(*error),
        PackageError::TooManyItems(_) => too_many,
        PackageError::EmptyCase(_) => Failure::not_found(),
        other => WireError::new(ErrorKind::Internal, other.to_string()).into(),
    }
}

/// Has each copy signed, enters it, and returns the URL of the download.
async fn enter(Submission { visit, form }: Submission) -> Result<Response, Failure> {
    form.required::<String>("request_id")?;
    let order = Order::read(&visit, &form).await?;
    let (source, copies) = (&order.source, Vec::from_iter(order.copies().await?));
    if form.has("sign") {
        let mut inputs = Vec::new();
        for (id, purpose) in &copies {
            let grant = Some(source.grant_of(*id).id.as_str());
            let statement = statement::view(*id, GrantScope::Copy, grant, purpose.as_deref());
            inputs.push(source.gateway.signing_input(&viewer(&visit)?.key, &statement).await?);
        }
        return Ok(to_json(&json!({ "sign": inputs.join(" ") })));
    }
    let signatures = form.text("signature");
    let mut signatures = signatures.split_whitespace();
    for batch in copies.chunks(CONCURRENT_COPIES_MAX) {
        let opened =
            batch.iter().map(|(id, it)| source.open(*id, it.as_deref(), signatures.next()));
        try_join_all(opened).await?;
    }
    let message = visit.page.t("download-started");
    let url = format!("/copies?{}&ticket={}", order.query, order.ticket());
    Ok(to_json(&json!({ "message": message, "download": url })))
}

async fn download(method: Method, headers: HeaderMap, visit: Visit) -> Result<Response, Failure> {
    let order = Order::read(&visit, &visit.query).await?;
    if blake3::Hash::from_hex(visit.query.text("ticket")).ok() != Some(order.ticket()) {
        return Err(Failure::LinkEnded);
    }
    let Some(id) = order.file else { return send_package(&visit, order).await };
    let copy = order.source.open(id, order.request.purpose.as_deref(), None).await?;
    let (size, etag) = (copy.file.size(), format!("\"{}\"", order.ticket()));
    let (status, part) = match range::select(&method, &headers, &etag, size) {
        range::Selection::Part(part) => (StatusCode::PARTIAL_CONTENT, Some(part)),
        // The file of a URL never changes, so the whole file is always a true answer.
        _ => (StatusCode::OK, None),
    };
    let range = part.clone().unwrap_or(0..size);
    let part =
        part.map(|it| [(CONTENT_RANGE, format!("bytes {}-{}/{size}", it.start, it.end - 1))]);
    let length = (range.end - range.start).to_string();
    let resumable = [(ETAG, etag), (ACCEPT_RANGES, "bytes".to_owned()), (CONTENT_LENGTH, length)];
    let name = match order.redacted_extension().await? {
        Some(extension) => {
            format!("{}.{extension}", redacted_name(&visit, order.source.grant_of(id)))
        }
        None => file_name(&visit, &copy.file),
    };
    let named = attachment(&name, BINARY);
    Ok((status, named, resumable, part, body(copy.stream(range).err_into()).await?).into_response())
}

/// The name of the original and the purpose of the grant could tell what the masks hide.
fn redacted_name(visit: &Visit, grant: &Grant) -> String {
    format!("{}-{}", visit.page.t("download-redacted-file"), grant.id)
}

/// A part must not look like the original.
fn file_name(visit: &Visit, file: &LinkFile) -> String {
    let record = file.record();
    let name = record.descriptor.file_name.clone().unwrap_or(record.evidence_id.to_string());
    let stem = name.rsplit_once('.').map_or(&*name, |(stem, _)| stem);
    match (file.is_original(), file.layout().header.is_empty()) {
        (true, _) => name,
        (false, false) => {
            format!("{stem}-{}.{}", visit.page.t("download-clip-file"), file.clip_extension())
        }
        (false, true) => format!("{stem}-{}.bin", visit.page.t("download-part-file")),
    }
}

async fn send_package(visit: &Visit, order: Order) -> Result<Response, Failure> {
    let is_redacted = order.redacted_extension().await?.is_some();
    let (Order { source, request, .. }, page, turn) = (order, &visit.page, turn()?);
    let grant = &source.grants[0];
    let delivery = Delivery {
        folder: match is_redacted {
            true => redacted_name(visit, grant),
            false => format!("{}-{}", page.t("download-package-file"), grant.id),
        },
        agency: visit.console.agency_name(grant.org_unit.as_deref(), &grant.holder).await?,
        language: page.language,
        time: page.now,
    };
    let subject = grant.case.as_ref().unwrap_or(&grant.purpose);
    let name = match is_redacted {
        true => format!("{}.zip", delivery.folder),
        false => format!("{subject:.NAME_CHARS_MAX$}-{}.zip", delivery.folder),
    };
    let (sender, mut parts) = mpsc::channel(2);
    let writer = tokio::spawn(async move {
        let _turn = turn;
        package::write_zip(Arc::new(source), &request, &delivery, sender).await.map(drop)
    });
    let outcome = async move {
        writer.await.unwrap_or_else(|it| Err(it.into())).map(|()| Bytes::new()).map_err(failure_of)
    };
    let parts = stream::poll_fn(move |context| parts.poll_recv(context)).map(Ok);
    let body = body(parts.chain(stream::once(outcome))).await?;
    Ok((attachment(&name, "application/zip"), body).into_response())
}

/// Waits for the first bytes, so that an early failure still has a status. A later one breaks the
/// connection, and the browser reports a failed download.
async fn body(
    parts: impl Stream<Item = Result<Bytes, Failure>> + Send + 'static,
) -> Result<Body, Failure> {
    let mut parts = parts.boxed();
    let first = parts.try_next().await?;
    Ok(Body::from_stream(stream::iter(first.map(Ok)).chain(parts).map_err(|failure| {
        tracing::warn!(?failure, "download stopped");
        "download stopped"
    })))
}

/// The content comes from an uploader, so the browser must save it, and never show it as a page.
fn attachment(name: &str, media_type: &str) -> [(HeaderName, String); 3] {
    [
        (CONTENT_DISPOSITION, links::disposition(name).replacen("inline", "attachment", 1)),
        (CONTENT_TYPE, media_type.to_owned()),
        (CONTENT_SECURITY_POLICY, "default-src 'none'".to_owned()),
    ]
}

/// Returns the keys with which packages are verified.
pub(crate) async fn current_keys(visit: &Visit) -> Result<KeySet, Failure> {
    let signed = visit.console.gateway.signed_checkpoint(1).await?;
    let newest = key_set::parse_list(&signed.key_sets).ok().and_then(|mut it| it.pop());
    Ok(newest.ok_or_else(|| WireError::new(ErrorKind::Internal, "the key sets are invalid"))?.0)
}

async fn key_file(visit: Visit) -> Result<Response, Failure> {
    let named = attachment(visit.page.t("download-key-file"), BINARY);
    Ok((named, current_keys(&visit).await?.to_string()).into_response())
}
