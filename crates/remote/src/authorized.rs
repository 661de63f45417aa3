//! Enforces the table of [`access`](crate::access) before a request is decoded, and enters rejected
//! calls in the custody log (invariants I4 and I8).

use std::{
    collections::{HashMap, HashSet},
    convert::Infallible,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use custos_core::{Actor, ClusterMap, EvidenceId};
use custos_ledger::{Command, Envelope};
use custos_ports::{Entropy, Ledger};
use custos_transport::{Direct, DirectFuture};
use custos_wire::{
    WireError,
    internal_v1::{self, write_request},
    v1,
};
use futures::{
    FutureExt, TryFutureExt,
    future::{BoxFuture, Either},
};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use prost::Message;
use tokio::time::{Instant, timeout};
use tonic::{
    Extensions, Status,
    body::Body,
    codegen::{Service, http},
    server::NamedService,
};
use tracing::warn;

use crate::{
    access::callers,
    identity::{actor_in, caller_name, check_not_revoked},
    node_of,
    shortcuts::{OFFER, OFFERING_SERVICE, ProtocolWatch},
};

/// Within this time, a service records the same rejection once.
const RECORDING_PERIOD: Duration = Duration::from_secs(3600);
/// Most recorded rejections of one caller in a period, so that it cannot flood the custody log.
const RECORDED_PER_CALLER_MAX: usize = 256;
/// Longest rejected request that is read to find the evidence that it names.
const REQUEST_BYTES_MAX: usize = 128 << 10;
/// Longest wait for a rejected request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Longest name of a call in the custody log.
const CALL_BYTES_MAX: usize = 64;

/// Enters rejected calls in the custody log.
pub struct RejectionLog {
    ledger: Arc<dyn Ledger>,
    entropy: Arc<dyn Entropy>,
    recorded: Mutex<Recorded>,
}

/// The rejections of the current period.
#[derive(Default)]
struct Recorded {
    since: Option<Instant>,
    by_caller: HashMap<String, HashSet<(String, Option<EvidenceId>)>>,
}

impl Recorded {
    /// Returns whether a rejection needs an entry.
    fn add(&mut self, now: Instant, caller: &str, call: &str, id: Option<EvidenceId>) -> bool {
        if self.since.is_none_or(|since| now - since >= RECORDING_PERIOD) {
            *self = Self { since: Some(now), ..Self::default() };
        }
        let calls = self.by_caller.entry(caller.to_owned()).or_default();
        calls.len() < RECORDED_PER_CALLER_MAX && calls.insert((call.to_owned(), id))
    }
}

impl RejectionLog {
    #[must_use]
    pub fn new(ledger: Arc<dyn Ledger>, entropy: Arc<dyn Entropy>) -> Arc<Self> {
        Arc::new(Self { ledger, entropy, recorded: Mutex::default() })
    }
}

/// The call of a request, in its extensions.
#[derive(Clone)]
struct Call {
    uri: http::Uri,
    log: Arc<RejectionLog>,
}

/// Returns service and method without the package: `ShardService/Remove`.
fn call_name(uri: &http::Uri) -> &str {
    let name = uri.path().split_once(".v1.").map_or(uri.path(), |(_, name)| name);
    &name[..name.floor_char_boundary(CALL_BYTES_MAX)]
}

/// Enters a request of an [`Authorized`] service in the custody log as rejected. This continues if
/// the caller disconnects.
pub async fn record_rejection(request: &Extensions, evidence_id: Option<EvidenceId>) {
    let (Some(Call { uri, log }), Some(caller)) = (request.get(), caller_name(request)) else {
        return;
    };
    let call = call_name(uri).to_owned();
    if !log.recorded.lock().add(Instant::now(), &caller, &call, evidence_id) {
        return;
    }
    warn!(caller, call, evidence = evidence_id.map(tracing::field::display), "call rejected");
    let envelope = Envelope {
        signature: None,
        request_id: log.entropy.array(),
        actor: Actor::system(),
        entry_salt: log.entropy.array(),
        command: Command::RecordRejection { caller, call, evidence_id },
    };
    let ledger = log.ledger.clone();
    if let Ok(Err(error)) = tokio::spawn(async move { ledger.submit(envelope).await }).await {
        warn!(%error, "cannot record a rejected call");
    }
}

/// A service that rejects revoked nodes, and every call that the caller's role may not make.
/// Its handlers of payloads get the bodies directly.
#[derive(Clone)]
pub struct Authorized<S> {
    service: Direct<S>,
    map: Arc<dyn Fn() -> Arc<ClusterMap> + Send + Sync>,
    log: Option<Arc<RejectionLog>>,
    protocol: Arc<ProtocolWatch>,
}

impl<S> Authorized<S> {
    /// Serves the nodes that are not revoked in the current `map`.
    pub fn new(service: S, map: impl Fn() -> Arc<ClusterMap> + Send + Sync + 'static) -> Self {
        Self {
            service: Direct::server(service),
            map: Arc::new(map),
            log: None,
            protocol: Arc::default(),
        }
    }

    /// Also records the rejected calls.
    #[must_use]
    pub fn recording(self, log: Arc<RejectionLog>) -> Self {
        Self { log: Some(log), ..self }
    }

    pub(crate) fn prepare_recording(&self, request: &mut http::Request<Body>) {
        if let Some(log) = self.log.clone() {
            let uri = request.uri().clone();
            request.extensions_mut().insert(Call { uri, log });
        }
    }

    fn offers_shortcuts(&self, path: &str) -> bool {
        path.starts_with(OFFERING_SERVICE)
            && self.log.as_ref().is_some_and(|log| self.protocol.allows_offer(&log.ledger))
    }

    fn check(&self, extensions: &Extensions, path: &str) -> Result<(), WireError> {
        if path.starts_with("/custos.v1.") {
            // The ledger checks the permissions of people.
            return actor_in(extensions).map(drop);
        }
        node_of(extensions, callers(path))?;
        check_not_revoked(extensions, &(self.map)())
    }
}

impl<S: NamedService> NamedService for Authorized<S> {
    const NAME: &'static str = S::NAME;
}

impl<S> Service<http::Request<Body>> for Authorized<S>
where
    S: Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible>,
    S::Future: Send + 'static,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = Either<BoxFuture<'static, Result<Self::Response, Infallible>>, DirectFuture<S>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        self.prepare_recording(&mut request);
        if let Err(error) = self.check(request.extensions(), request.uri().path()) {
            return Either::Left(reject(request, error).map(Ok).boxed());
        }
        if !self.offers_shortcuts(request.uri().path()) {
            return Either::Right(self.service.call(request));
        }
        let offer = |mut response: Self::Response| {
            response.headers_mut().insert(OFFER, http::HeaderValue::from_static("1"));
            response
        };
        Either::Left(self.service.call(request).map_ok(offer).boxed())
    }
}

pub(crate) async fn reject(request: http::Request<Body>, error: WireError) -> http::Response<Body> {
    let (head, body) = request.into_parts();
    if head.extensions.get::<Call>().is_some() {
        let message = timeout(REQUEST_TIMEOUT, first_message(body)).await.ok().flatten();
        let evidence_id = message.and_then(|it| evidence_in(call_name(&head.uri), &it));
        record_rejection(&head.extensions, evidence_id).await;
    }
    Status::from(error).into_http()
}

/// Reads the first gRPC message of a request.
async fn first_message(mut body: Body) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    while bytes.len() < REQUEST_BYTES_MAX {
        bytes.extend_from_slice(body.frame().await?.ok()?.data_ref()?);
        if let Some(([_compressed, len @ ..], rest)) = bytes.split_first_chunk::<5>()
            && let Some(message) = rest.get(..u32::from_be_bytes(*len) as usize)
        {
            return Some(message.to_vec());
        }
    }
    None
}

/// Returns the evidence whose content a request would read, write or delete.
fn evidence_in(call: &str, message: &[u8]) -> Option<EvidenceId> {
    let of_key = |key: Option<internal_v1::Key>| EvidenceId::from_slice(&key?.evidence_id);
    match call {
        "PlaybackService/StreamEvidence" => {
            v1::StreamEvidenceRequest::decode(message).ok()?.evidence.parse().ok()
        }
        "UploadService/AbortUpload" => {
            v1::AbortUploadRequest::decode(message).ok()?.evidence.parse().ok()
        }
        "LedgerService/Submit" => {
            let request = internal_v1::SubmitRequest::decode(message).ok()?;
            Envelope::decode(&request.envelope).ok()?.command.evidence_id()
        }
        "ShardService/Write" => match internal_v1::WriteRequest::decode(message).ok()?.message? {
            write_request::Message::Head(head) => of_key(head.key),
            write_request::Message::Data(_) => None,
        },
        "ShardService/Read" => of_key(internal_v1::ReadRequest::decode(message).ok()?.key),
        "ShardService/Remove" => {
            of_key(internal_v1::RemoveRequest::decode(message).ok()?.keys.pop())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i10_a_caller_neither_floods_the_log_nor_hides_the_rejections_of_others() {
        let (mut recorded, now) = (Recorded::default(), Instant::now());
        assert!(recorded.add(now, "a", "0", None));
        assert!(!recorded.add(now, "a", "0", None));
        let more = (1..1000).filter(|call| recorded.add(now, "a", &call.to_string(), None));
        assert_eq!(more.count() + 1, RECORDED_PER_CALLER_MAX);
        assert!(recorded.add(now, "b", "0", None));
        assert!(recorded.add(now + RECORDING_PERIOD, "a", "0", None));
    }
}
