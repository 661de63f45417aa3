//! A proxy in front of the server that injects faults.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};

use bytes::Bytes;
use futures::stream::{self, StreamExt};
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::{Frame, Incoming};
use hyper::header::CONTENT_LENGTH;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode, Uri};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto::Builder;
use tokio::net::TcpListener;
use tokio::sync::Notify;

type Body = BoxBody<Bytes, std::io::Error>;

/// Fault that the proxy injects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    None,
    /// Every response is this error.
    Error {
        status: u16,
        code: &'static str,
    },
    /// Every response is the 404 page of a web server.
    HtmlPage,
    NeverRespond,
    /// Flips a bit in every uploaded object.
    CorruptUploads,
    /// Delays uploads until the fault changes.
    HoldUploads,
    /// Rejects the second part of every upload.
    RejectParts,
    /// Flips a bit in every downloaded object.
    CorruptDownloads,
    CorruptNextDownload,
    /// Closes the connection in the middle of every downloaded object.
    CutDownloads,
    CutNextDownload,
    /// Returns only the first half of an object, with a matching length.
    ShortenDownloads,
    /// Returns the first downloaded object for every other one.
    RepeatFirstDownload,
    /// Removes checksums from responses.
    HideChecksums,
    /// Removes checksums from responses and flips a bit in every downloaded object, as if the
    /// server had stored corrupt bytes.
    CorruptDisk,
    /// The first page of each listing is empty but has a continuation token.
    EmptyFirstPages,
    /// Every page of a listing is empty but has a continuation token.
    EmptyPages,
    /// Pages are empty and truncated but have no continuation token.
    EmptyPagesWithoutToken,
}

struct State {
    upstream: String,
    client: Client<HttpConnector, Full<Bytes>>,
    fault: Mutex<Fault>,
    first_read: Mutex<Option<Bytes>>,
    requests: AtomicU64,
    held: AtomicU64,
    changed: Notify,
}

/// Listens on a local port until it is dropped.
pub(crate) struct Proxy {
    state: Arc<State>,
    task: tokio::task::JoinHandle<()>,
    pub(crate) endpoint: String,
}

impl Proxy {
    pub(crate) async fn before(upstream: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("bound");
        let endpoint = format!("http://{}", listener.local_addr().expect("an address"));
        let state = Arc::new(State {
            upstream: upstream.to_owned(),
            client: Client::builder(TokioExecutor::new()).build_http(),
            fault: Mutex::new(Fault::None),
            first_read: Mutex::new(None),
            requests: AtomicU64::new(0),
            held: AtomicU64::new(0),
            changed: Notify::new(),
        });
        let served = state.clone();
        let task = tokio::spawn(async move {
            loop {
                let (socket, _) = listener.accept().await.expect("accepted");
                let state = served.clone();
                tokio::spawn(async move {
                    let service = service_fn(move |request| pass(state.clone(), request));
                    let serving = Builder::new(TokioExecutor::new());
                    let _ = serving.serve_connection(TokioIo::new(socket), service).await;
                });
            }
        });
        Self { state, task, endpoint }
    }

    pub(crate) fn set(&self, fault: Fault) {
        *self.state.fault.lock().unwrap_or_else(PoisonError::into_inner) = fault;
        self.state.changed.notify_waiters();
    }

    /// Waits until this many uploads have been delayed.
    pub(crate) async fn held(&self, uploads: u64) {
        while self.state.held.load(Ordering::SeqCst) < uploads {
            tokio::task::yield_now().await;
        }
    }

    /// Number of requests received.
    pub(crate) fn requests(&self) -> u64 {
        self.state.requests.load(Ordering::SeqCst)
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl State {
    /// Returns the fault for a request. Clears faults that apply to one download only.
    fn take(&self, is_object_read: bool) -> Fault {
        let mut fault = self.fault.lock().unwrap_or_else(PoisonError::into_inner);
        let current = *fault;
        if is_object_read && matches!(current, Fault::CorruptNextDownload | Fault::CutNextDownload)
        {
            *fault = Fault::None;
        }
        current
    }

    /// Waits until uploads are no longer delayed.
    async fn hold(&self) {
        self.held.fetch_add(1, Ordering::SeqCst);
        loop {
            let changed = self.changed.notified();
            if self.take(false) != Fault::HoldUploads {
                return;
            }
            changed.await;
        }
    }
}

async fn pass(
    state: Arc<State>,
    request: Request<Incoming>,
) -> Result<Response<Body>, std::io::Error> {
    state.requests.fetch_add(1, Ordering::SeqCst);
    let query = request.uri().query().unwrap_or("").to_owned();
    let is_list = query.contains("list-type");
    // Faults of downloads are meant for shards.
    let is_identity = request.uri().path().ends_with("custos-disk.json");
    let is_object_read = request.method() == Method::GET && !is_list && !is_identity;
    let is_upload = request.method() == Method::PUT;
    let fault = state.take(is_object_read);
    let (mut parts, body) = request.into_parts();
    let mut body = body.collect().await.map_err(std::io::Error::other)?.to_bytes();
    match fault {
        Fault::Error { status, code } => return Ok(error(status, code)),
        Fault::NeverRespond => std::future::pending().await,
        Fault::RejectParts if query.contains("partNumber=2") => {
            return Ok(error(400, "InvalidPart"));
        }
        Fault::HoldUploads if is_upload => state.hold().await,
        Fault::HtmlPage => {
            let text = "<html><body><h1>404 Not Found</h1></body></html>";
            return Ok(response(404, text.to_owned()));
        }
        Fault::EmptyFirstPages if is_list && !query.contains("continuation-token") => {
            let after = query.split('&').find_map(|pair| pair.strip_prefix("start-after="));
            return Ok(empty_page(Some(&after.unwrap_or("!").replace("%2F", "/"))));
        }
        Fault::EmptyPages if is_list => return Ok(empty_page(Some("!"))),
        Fault::EmptyPagesWithoutToken if is_list => return Ok(empty_page(None)),
        Fault::CorruptUploads if is_upload && !body.is_empty() => body = corrupted(&body),
        _ => {}
    }
    let path = parts.uri.path_and_query().map_or("/", |path| path.as_str());
    parts.uri = format!("http://{}{path}", state.upstream).parse::<Uri>().expect("an address");
    let response = state.client.request(Request::from_parts(parts, Full::new(body))).await;
    let (mut parts, body) = response.map_err(std::io::Error::other)?.into_parts();
    let mut body = body.collect().await.map_err(std::io::Error::other)?.to_bytes();
    if matches!(fault, Fault::HideChecksums | Fault::CorruptDisk) {
        parts.headers.remove("x-amz-checksum-crc32c");
    }
    if is_object_read && parts.status.is_success() {
        match fault {
            Fault::CorruptDownloads | Fault::CorruptNextDownload | Fault::CorruptDisk => {
                body = corrupted(&body);
            }
            Fault::CutDownloads | Fault::CutNextDownload => {
                let half = Ok(Frame::data(body.slice(..body.len() / 2)));
                // Yields first, so that the first half is sent.
                let broken = async {
                    tokio::task::yield_now().await;
                    Err(std::io::Error::other("broken"))
                };
                let body = stream::iter([half]).chain(stream::once(broken));
                let body = StreamBody::new(body);
                return Ok(Response::from_parts(parts, BoxBody::new(body)));
            }
            Fault::ShortenDownloads => {
                body = body.slice(..body.len() / 2);
                parts.headers.remove("content-range");
                parts.headers.insert(CONTENT_LENGTH, body.len().into());
                parts.status = StatusCode::OK;
            }
            Fault::RepeatFirstDownload => {
                let mut first = state.first_read.lock().unwrap_or_else(PoisonError::into_inner);
                body = first.get_or_insert(body).clone();
                parts.headers.insert(CONTENT_LENGTH, body.len().into());
                parts.headers.remove("content-range");
            }
            _ => {}
        }
    }
    Ok(Response::from_parts(parts, whole(body)))
}

fn whole(body: Bytes) -> Body {
    BoxBody::new(Full::new(body).map_err(|never| match never {}))
}

/// Flips a bit of the last byte.
fn corrupted(body: &Bytes) -> Bytes {
    let mut bytes = body.to_vec();
    if let Some(byte) = bytes.last_mut() {
        *byte ^= 0x10;
    }
    bytes.into()
}

fn response(status: u16, text: String) -> Response<Body> {
    let mut response = Response::new(whole(text.into()));
    *response.status_mut() = StatusCode::from_u16(status).expect("valid status");
    response
}

fn error(status: u16, code: &str) -> Response<Body> {
    let text = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>{code}</Code>\
         <Message>by the proxy</Message></Error>"
    );
    response(status, text)
}

/// A truncated page of a listing without names.
fn empty_page(token: Option<&str>) -> Response<Body> {
    let token = token.map_or(String::new(), |token| {
        format!("<NextContinuationToken>{token}</NextContinuationToken>")
    });
    let text = format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<ListBucketResult><KeyCount>0</KeyCount>\
         <IsTruncated>true</IsTruncated>{token}</ListBucketResult>"
    );
    response(200, text)
}
