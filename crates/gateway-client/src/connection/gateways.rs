//! Chooses among the gateways of a configuration. All calls use one gateway for as long as it works.
//!
//! A new connection goes to the first gateway that completes the handshake, and each gateway has a
//! head start on the next, as addresses have in RFC 8305. A gateway that accepts connections can still
//! be cut off from the cluster, so the status of each call is watched, too.

use std::{
    future::poll_fn,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use custos_core::with_causes;
use custos_transport::{Connector, TlsError};
use futures::{FutureExt, StreamExt, future::BoxFuture, stream::FuturesUnordered};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use tokio::time::timeout;
use tonic::{
    Code, Status,
    body::Body,
    codegen::{
        Service,
        http::{HeaderMap, Request, Response, Uri},
    },
    transport::Channel,
};

use super::is_untrusted;

/// Time that each gateway has for the handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// After this time without an answer, the next gateway is tried as well.
const HEAD_START: Duration = Duration::from_secs(1);
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(10);
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// A channel to one of several gateways.
#[derive(Debug, Clone)]
pub(crate) struct Gateways {
    dialer: Dialer,
    /// The channel for new calls, and how often it was replaced.
    channel: Arc<Mutex<(Channel, u64)>>,
}

impl Gateways {
    /// `gateways` has the address and connector of at least one gateway.
    pub(super) fn new(gateways: Vec<(String, Connector)>) -> Self {
        let dialer = Dialer { gateways: gateways.into(), current: Arc::default() };
        Self { channel: Arc::new(Mutex::new((dialer.channel(), 0))), dialer }
    }

    pub(super) fn count(&self) -> usize {
        self.dialer.gateways.len()
    }

    /// Returns the address of the gateway that new calls go to.
    pub(super) fn current(&self) -> &str {
        &self.dialer.gateways[self.dialer.current()].0
    }

    /// Sends new calls to the next gateway if a call has found the cluster unavailable. Running calls
    /// keep their connection, and their failures no longer count.
    fn observe(&self, generation: u64, headers: &HeaderMap) {
        let code = headers.get(Status::GRPC_STATUS).map(|it| Code::from_bytes(it.as_bytes()));
        if !matches!(code, Some(Code::Unavailable | Code::DeadlineExceeded)) {
            return;
        }
        let mut channel = self.channel.lock();
        if channel.1 == generation {
            self.dialer.choose((self.dialer.current() + 1) % self.count());
            *channel = (self.dialer.channel(), generation + 1);
        }
    }
}

impl Service<Request<Body>> for Gateways {
    type Response = Response<Body>;
    type Error = tonic::transport::Error;
    type Future = BoxFuture<'static, Result<Self::Response, Self::Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let (mut channel, generation) = self.channel.lock().clone();
        let several = (self.count() > 1).then(|| self.clone());
        Box::pin(async move {
            poll_fn(|context| channel.poll_ready(context)).await?;
            let response = channel.call(request).await?;
            let Some(gateways) = several else { return Ok(response) };
            gateways.observe(generation, response.headers());
            Ok(response.map(|body| {
                Body::new(body.map_frame(move |frame| {
                    if let Some(trailers) = frame.trailers_ref() {
                        gateways.observe(generation, trailers);
                    }
                    frame
                }))
            }))
        })
    }
}

type Connection = <Connector as Service<Uri>>::Response;

/// Opens a connection to any of the gateways.
#[derive(Debug, Clone)]
struct Dialer {
    gateways: Arc<[(String, Connector)]>,
    /// Index of the gateway that is tried first.
    current: Arc<AtomicUsize>,
}

impl Dialer {
    fn current(&self) -> usize {
        self.current.load(Ordering::Relaxed)
    }

    fn choose(&self, index: usize) {
        if self.current.swap(index, Ordering::Relaxed) != index {
            tracing::info!(gateway = self.gateways[index].0, "changing to another gateway");
        }
    }

    fn channel(&self) -> Channel {
        let head_starts: Duration = self.gateways[1..].iter().map(|_| HEAD_START).sum();
        let (_, connector) = &self.gateways[self.current()];
        connector
            .endpoint()
            .connect_timeout(CONNECT_TIMEOUT + head_starts)
            .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
            .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
            .connect_with_connector_lazy(self.clone())
    }

    async fn connect(self, uri: Uri) -> Result<Connection, TlsError> {
        let first = self.current();
        let mut untried = (first..self.gateways.len()).chain(0..first);
        let (mut attempts, mut failures) = (FuturesUnordered::new(), Vec::new());
        loop {
            if let Some(index) = untried.next() {
                let attempt = self.gateways[index].1.clone().call(uri.clone());
                attempts.push(async move { (index, attempt.await) });
            }
            match timeout(HEAD_START, attempts.next()).await {
                Ok(Some((index, Ok(connection)))) => {
                    self.choose(index);
                    return Ok(connection);
                }
                Ok(Some((index, Err(error)))) => failures.push((index, error)),
                Ok(None) => return Err(self.combine(first, failures)),
                Err(_) => {}
            }
        }
    }

    /// Returns the error of the `first` gateway, with those of the others. A rejected certificate is
    /// final only if it concerns every gateway.
    fn combine(&self, first: usize, mut failures: Vec<(usize, TlsError)>) -> TlsError {
        failures.sort_by_key(|(index, _)| (*index != first, *index));
        if failures.len() == 1 || failures.iter().all(|(_, error)| is_untrusted(&**error)) {
            return failures.swap_remove(0).1;
        }
        let reasons = failures.iter().map(|(index, error)| match *index == first {
            true => with_causes(&**error),
            false => format!("nor {}: {}", self.gateways[*index].0, with_causes(&**error)),
        });
        reasons.collect::<Vec<_>>().join("; ").into()
    }
}

impl Service<Uri> for Dialer {
    type Response = Connection;
    type Error = TlsError;
    type Future = BoxFuture<'static, Result<Connection, TlsError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), TlsError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        self.clone().connect(uri).boxed()
    }
}
