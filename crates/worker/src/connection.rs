//! The connections to the gateways. Any gateway can serve any call of any job.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use custos_core::{ErrorKind, with_causes};
use custos_remote::{Caller, PeerTls};
use custos_transport::{Connector, TlsError};
use custos_wire::{WireError, internal_v1::worker_service_client::WorkerServiceClient};
use futures::{FutureExt, TryFutureExt, future::BoxFuture};
use parking_lot::Mutex;
use tokio::{
    net::lookup_host,
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tonic::{
    Response, Status,
    body::Body,
    codegen::{Service, StdError, http},
    service::Routes,
    transport::Channel,
};

const RESOLVE_INTERVAL: Duration = Duration::from_secs(10);
/// Limits the opening of a connection, and the wait for the answer to a ping.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const CALL_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(200);

pub(crate) type Client = WorkerServiceClient<Connection>;

/// A channel to one gateway.
#[derive(Clone)]
pub(crate) enum Connection {
    /// The services of a gateway in this process.
    Local(Routes),
    Remote(Channel),
}

impl Service<http::Request<Body>> for Connection {
    type Response = http::Response<Body>;
    type Error = StdError;
    type Future = BoxFuture<'static, Result<Self::Response, StdError>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), StdError>> {
        match self {
            Self::Local(_) => Poll::Ready(Ok(())),
            Self::Remote(channel) => channel.poll_ready(context).map_err(Into::into),
        }
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        match self {
            Self::Local(routes) => {
                request.extensions_mut().insert(Caller::local_worker());
                routes.call(request).err_into().boxed()
            }
            Self::Remote(channel) => channel.call(request).err_into().boxed(),
        }
    }
}

/// The gateways of a worker. Clones share their state.
#[derive(Clone, Default)]
pub struct Gateways {
    all: Arc<Mutex<Vec<Connection>>>,
    /// Selects the one in use. It moves on after a failure.
    turn: Arc<AtomicUsize>,
}

impl Gateways {
    /// Calls the gateway of this process directly.
    #[must_use]
    pub fn local(services: Routes) -> Self {
        Self { all: Arc::new(vec![Connection::Local(services)].into()), ..Self::default() }
    }

    /// Keeps a channel to each address of each URL, with the current certificate. Never returns.
    pub async fn follow(self, urls: Vec<String>, mut tls: watch::Receiver<PeerTls>) {
        let mut known = vec![BTreeMap::new(); urls.len()];
        loop {
            if tls.has_changed().unwrap_or(false) {
                known.iter_mut().for_each(BTreeMap::clear);
            }
            let tls = tls.borrow_and_update().clone();
            for (url, channels) in urls.iter().zip(&mut known) {
                if let Err(error) = resolve(url, &tls, channels).await {
                    tracing::warn!(url, %error, "cannot find a gateway");
                }
            }
            *self.all.lock() = known.iter().flat_map(BTreeMap::values).cloned().collect();
            sleep(RESOLVE_INTERVAL).await;
        }
    }

    pub(crate) fn all(&self) -> Vec<Connection> {
        self.all.lock().clone()
    }

    /// Makes a call once.
    pub(crate) async fn call<T, F>(&self, call: impl FnOnce(Client) -> F) -> Result<T, WireError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let (all, turn) = (self.all(), self.turn.load(Ordering::Relaxed));
        let chosen = turn.checked_rem(all.len()).map(|it| Client::new(all[it].clone()));
        let client = chosen.ok_or_else(|| unavailable("no address of a gateway is known"))?;
        call(client).await.map(Response::into_inner).map_err(|status| {
            // Only a status that did not come from the gateway has a source.
            let cause = std::error::Error::source(&status).map(with_causes);
            let error = cause.map_or_else(|| status.into(), unavailable);
            if error.kind.is_retryable() {
                self.turn.fetch_max(turn + 1, Ordering::Relaxed);
            }
            error
        })
    }

    /// Makes a short call, and repeats it for a while if the cluster is unavailable.
    pub(crate) async fn retry<R: Clone, T, F>(
        self,
        patience: Duration,
        request: R,
        call: impl Fn(Client, R) -> F + Copy,
    ) -> Result<T, WireError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let deadline = Instant::now() + patience;
        loop {
            let request = request.clone();
            let result = timeout(CALL_TIMEOUT, self.call(move |it| call(it, request))).await;
            match result.unwrap_or_else(|_| Err(unavailable("the gateway does not answer"))) {
                Err(error) if error.kind.is_retryable() && Instant::now() < deadline => {}
                result => return result,
            }
            sleep(RETRY_PAUSE).await;
        }
    }
}

pub(crate) fn unavailable(message: impl Into<String>) -> WireError {
    WireError::new(ErrorKind::Unavailable, message)
}

async fn resolve(
    url: &str,
    tls: &PeerTls,
    channels: &mut BTreeMap<SocketAddr, Connection>,
) -> Result<(), TlsError> {
    let connector = Connector::new(url, tls.credentials())?;
    let endpoint = connector
        .endpoint()
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(CONNECT_TIMEOUT)
        .keep_alive_timeout(CONNECT_TIMEOUT);
    let host = endpoint.uri().host().unwrap_or_default().trim_matches(['[', ']']);
    let addresses: Vec<_> =
        lookup_host((host, endpoint.uri().port_u16().unwrap_or(443))).await?.collect();
    channels.retain(|it, _| addresses.contains(it));
    for address in addresses {
        let connect = || endpoint.connect_with_connector_lazy(connector.clone().at(address));
        channels.entry(address).or_insert_with(|| Connection::Remote(connect()));
    }
    Ok(())
}
