//! Uploads from a browser, whose side is `assets/transfer.js`.
//!
//! The browser hashes a file first. The upload key follows from that hash, the description and the
//! person, so any gateway can continue an upload, and a repeated one returns the first receipt. `POST`
//! tells where to continue, and `PUT` sends the rest.

use std::collections::BTreeSet;
use std::{future::ready, path::Path, time::Duration};

use axum::{Extension, body::Body, extract::State, response::Response};
use bytes::Bytes;
use custos_core::{
    Actor, Blake3Hash, Descriptor, EvidenceKind, Receipt, RejectionCode, UploadKey,
    limits::EVIDENCE_BYTES_MAX,
    records::{Record, RecordKind},
    reference::{Reference, ReferenceKind, fold_name},
    text,
};
use custos_gateway::upload::{OpenUpload, Opened};
use custos_wire::{WireError, statement};
use futures::{Stream, StreamExt, stream};
use serde_json::json;
use tokio::time::timeout;

use crate::{
    BODY_BYTES_MAX, Console, failure::Failure, form::Form, links::to_json, session::Viewer,
};

/// A person can cancel the upload of one file with one description so often.
const KEYS_MAX: u32 = 32;
const FORM_TIME_MAX: Duration = Duration::from_secs(60);

/// A file that a person uploads.
struct File {
    size: u64,
    blake3: Blake3Hash,
    descriptor: Descriptor,
    /// Differs if an earlier attempt has stored other bytes.
    attempt: String,
}

impl File {
    async fn of(console: &Console, actor: &Actor, form: &Form) -> Result<Self, Failure> {
        let size = form.required("size")?;
        if !(1..=EVIDENCE_BYTES_MAX).contains(&size) {
            return Err(Failure::said("size", "upload-wrong-size"));
        }
        let descriptor = describe(console, actor, form).await?;
        Ok(Self {
            size,
            blake3: form.required("blake3")?,
            descriptor,
            attempt: form.text("attempt"),
        })
    }

    /// Uses the first key of the file that no earlier upload has used up.
    async fn open(&self, console: &Console, actor: &Actor) -> Result<Opened, Failure> {
        use RejectionCode::{EvidenceDestroyed, NotOwner, UploadAborted};
        let Self { size, blake3, descriptor, attempt } = self;
        for number in 0..KEYS_MAX {
            let parts = json!([actor.name, actor.role, size, blake3, descriptor, attempt, number]);
            let context = "custos.v1 upload key of a browser";
            let upload_key = UploadKey(blake3::derive_key(context, parts.to_string().as_bytes()));
            let open = OpenUpload { upload_key, descriptor: descriptor.clone(), profile: None };
            match console.gateway.open_file(actor, open).await.map_err(Failure::from) {
                Err(it) if it.is(UploadAborted) || it.is(EvidenceDestroyed) || it.is(NotOwner) => {}
                opened => return opened,
            }
        }
        Err(Failure::said("note", "upload-cancelled-too-often"))
    }
}

async fn describe(console: &Console, actor: &Actor, form: &Form) -> Result<Descriptor, Failure> {
    let name: String = form.required("file_name")?;
    let kind = match custos_media::likely_kind(Path::new(&name)) {
        EvidenceKind::Photo if form.has("document") => EvidenceKind::Document,
        kind => kind,
    };
    let mut descriptor = Descriptor {
        captured_at: form.parse("captured_at")?,
        recorder: form.optional("recorder"),
        officers: officers(console, actor, &form.text("officers")).await?,
        location: form.optional("location"),
        note: form.optional("note"),
        file_name: Some(name),
        classification: form.parse("classification")?,
        source: form.optional("source"),
        document: form.optional("document"),
        signed_by: form.optional("signed_by"),
        ..Descriptor::of_kind(form.parse("kind")?.unwrap_or(kind))
    };
    if let Some(id) = form.optional("case") {
        let found = console.gateway.record(actor, RecordKind::Case, &id).await;
        let found = Failure::unless_rejected(found.map_err(Failure::from))?;
        let Some(Record::Case(case)) = found.map(|it| it.record) else {
            return Err(Failure::said("case", "upload-unknown-case"));
        };
        descriptor.stage = Some(form.parse("stage")?.unwrap_or(case.stage));
        descriptor.case = Some(case.id);
    }
    Ok(descriptor)
}

/// Returns the certificate numbers for a list of numbers and full names.
pub(crate) async fn officers(
    console: &Console,
    actor: &Actor,
    list: &str,
) -> Result<Vec<String>, Failure> {
    let typed = text::split_list(list).map(str::to_owned);
    let references: Vec<_> =
        typed.map(|text| Reference { kind: ReferenceKind::Officer, text }).collect();
    if references.is_empty() {
        return Ok(Vec::new());
    }
    let unknown = console.gateway.unknown_references(actor, references.clone()).await?;
    let number = |reference: Reference| {
        let Some(unknown) = unknown.iter().flatten().find(|it| it.reference == reference) else {
            return Ok(reference.text);
        };
        let mut meant = unknown.similar.iter().filter(|it| {
            it.name.iter().chain([&it.id]).any(|it| fold_name(it) == fold_name(&reference.text))
        });
        match (meant.next(), meant.next()) {
            (Some(only), None) => Ok(only.id.clone()),
            _ => Err(Failure::said("officers", "upload-unknown-officer")),
        }
    };
    let (mut numbers, mut seen) =
        (references.into_iter().map(number).collect::<Result<Vec<_>, _>>()?, BTreeSet::new());
    numbers.retain(|it| seen.insert(it.clone()));
    Ok(numbers)
}

fn sealed(receipt: &Receipt) -> Response {
    to_json(&json!({ "receipt": receipt }))
}

/// Opens or finds an upload. Without a hash, it only checks the description, so that a person learns
/// of a mistake before the browser reads a large file.
pub(crate) async fn open(
    State(console): State<Console>,
    Extension(Viewer { actor, .. }): Extension<Viewer>,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    if !form.has("blake3") {
        let descriptor = describe(&console, &actor, &form).await?;
        descriptor.check().map_err(WireError::from)?;
        return Ok(to_json(&json!({ "stage": descriptor.stage })));
    }
    Ok(match File::of(&console, &actor, &form).await?.open(&console, &actor).await? {
        Opened::Sealed(receipt) => sealed(&receipt),
        Opened::Upload(it) => {
            to_json(&json!({ "evidence": it.evidence_id(), "offset": it.durable_offset() }))
        }
    })
}

/// The body is a line with the form, and then the file from the form's `offset` on. A query would put
/// the description into the logs of proxies.
pub(crate) async fn receive(
    State(console): State<Console>,
    Extension(Viewer { actor, .. }): Extension<Viewer>,
    body: Body,
) -> Result<Response, Failure> {
    // A lost connection ends the content early.
    let mut content = body.into_data_stream().scan((), |(), data| ready(data.ok()));
    let line = timeout(FORM_TIME_MAX, first_line(&mut content)).await.ok().flatten();
    let (form, rest) = line.ok_or_else(|| WireError::invalid("form", "must be the first line"))?;
    let (file, offset) = (File::of(&console, &actor, &form).await?, form.required("offset")?);
    let receipt = match file.open(&console, &actor).await? {
        Opened::Sealed(receipt) => receipt,
        Opened::Upload(upload) => {
            let content = stream::iter([rest]).chain(content);
            upload.receive_file(offset, content, (file.size, file.blake3)).await?
        }
    };
    Ok(sealed(&receipt))
}

/// Returns the form, and the bytes that have arrived after it.
async fn first_line(content: &mut (impl Stream<Item = Bytes> + Unpin)) -> Option<(Form, Bytes)> {
    let mut line = Vec::new();
    while line.len() <= BODY_BYTES_MAX {
        let data = content.next().await?;
        let end = data.iter().position(|it| *it == b'\n');
        line.extend(&data[..end.unwrap_or(data.len())]);
        if let Some(end) = end {
            return Some((Form::decode(&line), data.slice(end + 1..)));
        }
    }
    None
}

/// Aborts an upload, which frees its space.
pub(crate) async fn cancel(
    State(console): State<Console>,
    Extension(Viewer { actor, key, .. }): Extension<Viewer>,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    let id = form.required("evidence")?;
    let Some(signature) = form.optional("signature") else {
        let input = console.gateway.signing_input(&key, &statement::abort_upload(id)).await?;
        return Ok(to_json(&json!({ "sign": input })));
    };
    console.gateway.with_signature(Some(&signature)).abort_upload(&actor, id, "").await?;
    Ok(to_json(&json!({})))
}
