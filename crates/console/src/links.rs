//! What a link serves: its content for any player, and what the player of the console needs besides.

use std::{fmt::Write, ops::Range, time::Duration};

use axum::{
    Extension,
    body::Body,
    extract::{Path, State},
    http::{
        HeaderMap, HeaderValue, Method, StatusCode,
        header::{
            ACCEPT_RANGES, AUTHORIZATION, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE,
            CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, RANGE, USER_AGENT, WWW_AUTHENTICATE,
        },
    },
    response::{IntoResponse, Response},
};
use custos_core::{
    Descriptor, EvidenceRecord, RejectionCode,
    derived::{DerivedFile, DerivedKind},
    media::Format,
    text::printable,
};
use custos_gateway::{
    CodeEntry, CodeSender, Gateway, GatewayError,
    playback::{LinkFile, READ_BYTES_MAX, is_withheld},
};
use custos_ledger::tokens::{TokenAccess, TokenKind, id_of};
use custos_media::Playlist;
use data_encoding::BASE64;
use futures::{StreamExt, stream};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::{
    ClientAddress, Console,
    failure::Failure,
    form::Form,
    range::{self, Selection},
    session::cookie,
    viewing,
};

/// A stream asks the ledger again before it reads, if it has not done so for this long.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The first read of a response. Players close most responses early.
const FIRST_READ_BYTES: u64 = 128 << 10;
const BINARY: &str = "application/octet-stream";
/// Types that an uploader can claim, with their extensions. Browsers run no scripts in them.
const PASSIVE_TYPES: [(&str, &[&str]); 9] = [
    ("image/jpeg", &["jpg", "jpeg"]),
    ("image/png", &["png"]),
    ("image/gif", &["gif"]),
    ("image/webp", &["webp"]),
    ("audio/mpeg", &["mp3"]),
    ("audio/wav", &["wav"]),
    ("audio/flac", &["flac"]),
    ("audio/ogg", &["ogg", "opus"]),
    ("video/mpeg", &["mpg", "mpeg", "vob"]),
];

impl Console {
    /// Each link has its own cookie for its code.
    pub(crate) fn code_cookie(secret: &str) -> String {
        format!("code-{:.12}", id_of(secret).to_string())
    }

    /// With this cookie, a browser continues the view that its entry of the code has started.
    pub(crate) fn pass_cookie(secret: &str) -> String {
        format!("pass-{:.12}", id_of(secret).to_string())
    }

    /// Checks the link of a request, and its session or code.
    pub(crate) async fn link(
        &self,
        secret: &str,
        headers: &HeaderMap,
        address: ClientAddress,
    ) -> Result<TokenAccess, Failure> {
        self.link_for(secret, headers, address, CodeSender::Player(program(headers))).await
    }

    /// `without_pass` is what the request counts as unless it has that cookie.
    async fn link_for(
        &self,
        secret: &str,
        headers: &HeaderMap,
        ClientAddress(address): ClientAddress,
        without_pass: CodeSender<'_>,
    ) -> Result<TokenAccess, Failure> {
        let name = self.cookie_name(&Self::code_cookie(secret));
        let code = cookie(headers, &name).map(str::to_owned).or_else(|| password(headers));
        let pass = cookie(headers, &self.cookie_name(&Self::pass_cookie(secret)));
        let sender = pass.map_or(without_pass, CodeSender::Browser);
        let entry = code.as_deref().map(|code| CodeEntry { code, address, sender });
        let access = self.gateway.link(secret, entry).await.map_err(link_failure)?;
        match &access.session {
            Some(session) => self.check_session(headers, session).await?,
            None => self.throttles.recognize(&access.token),
        }
        Ok(access)
    }
}

pub(crate) fn link_failure(error: GatewayError) -> Failure {
    match Failure::from(error) {
        failure if failure.is(RejectionCode::CodeRequired) => failure,
        // Only somebody who has the code gets this far.
        failure if failure.is(RejectionCode::GrantExhausted) => Failure::LinkUsedUp,
        failure => failure.rejected_as(Failure::LinkEnded),
    }
}

fn program(headers: &HeaderMap) -> &str {
    headers.get(USER_AGENT).and_then(|it| it.to_str().ok()).unwrap_or_default()
}

/// Returns the password of basic authentication, in which players send the code.
fn password(headers: &HeaderMap) -> Option<String> {
    let encoded = headers.get(AUTHORIZATION)?.as_bytes().strip_prefix(b"Basic ")?;
    let credentials = String::from_utf8(BASE64.decode(encoded).ok()?).ok()?;
    Some(credentials.split_once(':')?.1.to_owned()).filter(|it| !it.is_empty())
}

pub(crate) async fn serve(
    State(console): State<Console>,
    Path((secret, resource)): Path<(String, String)>,
    Extension(address): Extension<ClientAddress>,
    method: Method,
    headers: HeaderMap,
    query: Form,
) -> Result<Response, Failure> {
    let is_download =
        method == Method::GET && resource.contains("content") && !headers.contains_key(RANGE);
    let sender = match is_download {
        true => CodeSender::Download(program(&headers)),
        false => CodeSender::Player(program(&headers)),
    };
    let mut access = match console.link_for(&secret, &headers, address, sender).await {
        // Browsers would show a dialog instead of the page that asks for the code.
        Err(failure)
            if failure.is(RejectionCode::CodeRequired)
                && !headers.contains_key("sec-fetch-mode") =>
        {
            let challenge = "Basic realm=\"The password is the code of the link\"";
            return Ok(([(WWW_AUTHENTICATE, challenge)], failure).into_response());
        }
        access => access?,
    };
    let (mut kind, resource) = match resource.split_once('-') {
        Some(("copy", rest)) => (Some(DerivedKind::ViewingCopy), rest),
        Some(("sprite", rest)) => (Some(DerivedKind::Sprite), rest),
        _ => (None, resource.as_str()),
    };
    match resource {
        "status" => return Ok(to_json(&json!({}))),
        _ if kind.is_some() || !is_withheld(&access) => {}
        "layout" => return Ok(to_json(&json!({ "is_withheld": true }))),
        "proof" | "track" => {}
        // Other players know only one address.
        _ => kind = Some(DerivedKind::ViewingCopy),
    }
    if kind == Some(DerivedKind::ViewingCopy) {
        access = console.wait_for_copy(&secret, access).await?;
    }
    let file = match kind {
        Some(kind) => console.gateway.open_derived_link_file(&access, kind).await?,
        None => Some(console.gateway.open_link_file(&access).await?),
    };
    let file = file.ok_or_else(Failure::not_found)?;
    Ok(match resource {
        "content" | "content.ts" | "content.mp4" => {
            let name = [(CONTENT_DISPOSITION, disposition(&download_name(&access, &file)))];
            (name, content(console.gateway, secret, file, &method, &headers).await?).into_response()
        }
        "proof" => {
            let proof = file.prove(query.required("start")?..query.required("end")?).await?;
            ([(CONTENT_TYPE, BINARY)], proof).into_response()
        }
        "playlist.m3u8" => {
            let playlist = file.playlist().await?.ok_or_else(Failure::not_found)?;
            let name = match media_type(&file) {
                _ if kind.is_some() => "copy-content.mp4",
                "video/mp2t" => "content.ts",
                _ => "content.mp4",
            };
            let media_type = [(CONTENT_TYPE, "application/vnd.apple.mpegurl")];
            (media_type, playlist_text(&playlist, name)).into_response()
        }
        "layout" => {
            let derived = console.derived_file(&access, file.record().evidence_id).await?;
            to_json(&layout(&file, derived.as_ref()).await?)
        }
        "track" => to_json(&json!(file.gps_track().await?)),
        _ => return Err(Failure::not_found()),
    })
}

pub(crate) fn to_json(value: &Value) -> Response {
    ([(CONTENT_TYPE, "application/json")], value.to_string()).into_response()
}

/// Describes the file for the service worker, which assembles it from verified parts.
async fn layout(file: &LinkFile, derived: Option<&DerivedFile>) -> Result<Value, Failure> {
    let layout = file.layout();
    let media = file.record().parts.media.as_deref();
    let keeps_times = media.is_some_and(|it| it.container == Format::Matroska);
    let codecs: Vec<_> =
        media.iter().flat_map(|it| it.video_codec.iter().chain(&it.audio_codec)).collect();
    let playlist = file.playlist().await?.map(|it| {
        let header = it.header.as_ref().map(|it| [it.start, it.end]);
        json!({ "header": header, "boundaries": it.boundaries, "restarts": it.restarts })
    });
    Ok(json!({
        "type": media_type(file),
        "size": file.size(),
        "evidence_size": file.record().parts.size,
        "header_size": layout.header.len(),
        "header_blake3": blake3::hash(&layout.header).to_hex().as_str(),
        "ranges": layout.media.iter().map(|it| [it.start, it.end]).collect::<Vec<_>>(),
        "first_ms": if keeps_times { layout.covered_ms.start } else { 0 },
        "codecs": codecs,
        "has_audio": media.is_some_and(|it| it.audio_codec.is_some()),
        "playlist": playlist,
        "duration_ms": media.and_then(|it| it.duration_ms),
        "derived": derived.map(viewing::describe),
        "log_index": file.log_index(),
    }))
}

async fn content(
    gateway: Gateway,
    secret: String,
    file: LinkFile,
    method: &Method,
    headers: &HeaderMap,
) -> Result<Response, Failure> {
    let (etag, size) = (etag(&file), file.size());
    let (status, range, content_range) = match range::select(method, headers, &etag, size) {
        Selection::Whole => (StatusCode::OK, 0..size, None),
        Selection::Part(range) => {
            let text = format!("bytes {}-{}/{size}", range.start, range.end - 1);
            (StatusCode::PARTIAL_CONTENT, range, Some(text))
        }
        Selection::Unsatisfiable => {
            (StatusCode::RANGE_NOT_SATISFIABLE, 0..0, Some(format!("bytes */{size}")))
        }
        Selection::PreconditionFailed => (StatusCode::PRECONDITION_FAILED, 0..0, None),
        Selection::NotModified => {
            return Ok((StatusCode::NOT_MODIFIED, [(ETAG, etag)]).into_response());
        }
    };
    let length = (range.end - range.start).to_string();
    let policy = match media_type(&file) {
        BINARY => "sandbox; default-src 'none'",
        _ => "default-src 'none'; media-src 'self'; img-src 'self'",
    };
    let fixed = [
        (CONTENT_TYPE, media_type(&file)),
        (ACCEPT_RANGES, "bytes"),
        // The content comes from an uploader, and must not act as a page of the console.
        (CONTENT_SECURITY_POLICY, policy),
    ];
    let body = match method == Method::HEAD || range.is_empty() {
        true => Body::empty(),
        false => {
            let (length, checked_at) = (FIRST_READ_BYTES, Instant::now());
            ContentStream { gateway, secret, file, rest: range, length, checked_at }.start().await?
        }
    };
    let mut response =
        (status, fixed, [(ETAG, etag), (CONTENT_LENGTH, length)], body).into_response();
    if let Some(text) = content_range {
        response.headers_mut().insert(CONTENT_RANGE, HeaderValue::from_str(&text).expect("ASCII"));
    }
    Ok(response)
}

/// Reads only when the client takes data, so that a paused player holds no buffers of chunks.
struct ContentStream {
    gateway: Gateway,
    secret: String,
    file: LinkFile,
    rest: Range<u64>,
    /// Of the next read.
    length: u64,
    checked_at: Instant,
}

impl ContentStream {
    /// Reads the first bytes at once, so that a failure still has a status.
    async fn start(mut self) -> Result<Body, GatewayError> {
        let first = self.next().await?;
        let rest = stream::try_unfold(self, async |mut it| {
            let bytes =
                it.next().await.inspect_err(|error| tracing::warn!(%error, "stream stopped"))?;
            Ok::<_, GatewayError>(bytes.map(|bytes| (bytes, it)))
        });
        Ok(Body::from_stream(stream::iter(first.map(Ok)).chain(rest)))
    }

    async fn next(&mut self) -> Result<Option<bytes::Bytes>, GatewayError> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        if self.checked_at.elapsed() >= CHECK_INTERVAL {
            self.gateway.token(&self.secret).await?;
            self.checked_at = Instant::now();
        }
        // Aligned reads decrypt no frame twice.
        let end = (self.rest.start + 1).next_multiple_of(self.length).min(self.rest.end);
        let bytes = self.file.read(self.rest.start..end).await?;
        (self.rest.start, self.length) = (end, READ_BYTES_MAX.min(2 * self.length));
        Ok(Some(bytes))
    }
}

/// An external party gets the evidence ID instead of the uploader's name for the file, which can name
/// people. A part must not look like the original.
fn download_name(access: &TokenAccess, file: &LinkFile) -> String {
    let EvidenceRecord { evidence_id, descriptor, .. } = file.record();
    let name = descriptor.file_name.as_deref().unwrap_or_default();
    let is_extension =
        |it: &str| it.len() <= 5 && it.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let dot = name.rfind('.').filter(|at| is_extension(&name[at + 1..]));
    let (stem, extension) = name.split_at(dot.unwrap_or(name.len()));
    let is_external = matches!(&access.token.kind, TokenKind::Link(it) if it.target.code.is_some());
    let stem =
        if is_external || stem.is_empty() { evidence_id.to_string() } else { stem.to_owned() };
    match (file.is_original(), file.layout().header.is_empty()) {
        (true, _) => format!("{stem}{extension}"),
        (false, false) => format!("{stem}-clip{extension}"),
        (false, true) => format!("{stem}-part.bin"),
    }
}

/// Names a file that a browser plays, or else saves (RFC 6266). The name is no path on any system, and
/// not that of a hidden file.
pub(crate) fn disposition(name: &str) -> String {
    let name = name.replace(|c| printable::is_disturbing(c) || "/\\:".contains(c), "_");
    let visible = name.trim_start_matches('.');
    let name = "_".repeat(name.len() - visible.len()) + visible;
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-._".contains(c);
    let plain = name.replace(|c| !is_plain(c) && !" ()".contains(c), "_");
    let encode = |byte: u8| match char::from(byte) {
        c if is_plain(c) => c.to_string(),
        _ => format!("%{byte:02X}"),
    };
    let encoded: String = name.bytes().map(encode).collect();
    format!("inline; filename=\"{plain}\"; filename*=UTF-8''{encoded}")
}

/// The tag of the original is its BLAKE3 hash.
fn etag(file: &LinkFile) -> String {
    let (hash, layout) = (file.record().parts.blake3, file.layout());
    if file.is_original() {
        return format!("\"{hash}\"");
    }
    let mut part = blake3::Hasher::new();
    part.update(&layout.header).update(format!("{:?}", layout.media).as_bytes());
    format!("\"{hash}-{:.16}\"", part.finalize().to_hex().as_str())
}

fn media_type(file: &LinkFile) -> &'static str {
    let is_playable = file.is_original() || !file.layout().header.is_empty();
    if is_playable { media_type_of(file.record()) } else { BINARY }
}

/// Goes by the content if its container is known.
fn media_type_of(record: &EvidenceRecord) -> &'static str {
    let Descriptor { media_type, file_name, .. } = &record.descriptor;
    let extension = file_name.as_deref().and_then(|it| Some(it.rsplit_once('.')?.1.to_lowercase()));
    let is_claimed = |name: &str, extensions: &[&str]| {
        media_type.as_deref() == Some(name)
            || extension.as_deref().is_some_and(|it| extensions.contains(&it))
    };
    let Some(media) = &record.parts.media else {
        return PASSIVE_TYPES
            .into_iter()
            .find(|it| is_claimed(it.0, it.1))
            .map_or(BINARY, |it| it.0);
    };
    match (media.container, media.video_codec.as_deref(), media.audio_codec.as_deref()) {
        (Format::Mp4, None, Some(_)) => "audio/mp4",
        (Format::Mp4, ..) if is_claimed("video/quicktime", &["mov"]) => "video/quicktime",
        (Format::Mp4, ..) => "video/mp4",
        (Format::Matroska, None, Some("opus" | "vorbis")) => "audio/webm",
        (Format::Matroska, Some("vp8" | "vp9" | "av1"), None | Some("opus" | "vorbis")) => {
            "video/webm"
        }
        (Format::Matroska, ..) => "video/x-matroska",
        (Format::MpegTs, ..) => "video/mp2t",
        (Format::Avi, ..) => "video/x-msvideo",
        _ => "application/octet-stream",
    }
}

/// Writes a media playlist (RFC 8216) whose segments are byte ranges of the file `name`.
fn playlist_text(playlist: &Playlist, name: &str) -> String {
    let segments = playlist.boundaries.windows(2).map(|it| (it[0].0..it[1].0, it[1].1 - it[0].1));
    let longest = segments.clone().map(|(_, ms)| ms.div_ceil(1000)).max().unwrap_or(1);
    let bytes = |range: &Range<u64>| format!("{}@{}", range.end - range.start, range.start);
    let mut text = format!(
        "#EXTM3U\n#EXT-X-VERSION:6\n#EXT-X-PLAYLIST-TYPE:VOD\n#EXT-X-TARGETDURATION:{longest}\n"
    );
    if let Some(header) = &playlist.header {
        let _ = writeln!(text, "#EXT-X-MAP:URI=\"{name}\",BYTERANGE=\"{}\"", bytes(header));
    }
    for (range, ms) in segments {
        if playlist.restarts.iter().any(|it| it.0 == range.start) {
            text.push_str("#EXT-X-DISCONTINUITY\n");
        }
        let _ = writeln!(text, "#EXTINF:{}.{:03},", ms / 1000, ms % 1000);
        let _ = writeln!(text, "#EXT-X-BYTERANGE:{}\n{name}", bytes(&range));
    }
    text + "#EXT-X-ENDLIST\n"
}
