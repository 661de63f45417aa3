//! Rejects the calls of clients whose key is revoked or not registered, and ends their running
//! streams (invariant I8). The ledger checks the key of each command and query, too.

use std::{
    collections::HashMap,
    convert::Infallible,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use bytes::Bytes;
use custos_core::{Actor, ErrorKind, RejectionCode, Timestamp, records::SigningQuery};
use custos_ports::{Ledger, LedgerError, LedgerExt};
use custos_wire::WireError;
use futures::{FutureExt, future::BoxFuture};
use http_body::Frame;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};
use tonic::{
    Status,
    body::Body,
    codegen::{Service, http},
    server::NamedService,
};

use crate::{
    authorized::{Authorized, reject},
    identity::actor_in,
};

/// How long an answer of the ledger counts. A stream ends within twice that time.
const VALID_FOR: Duration = Duration::from_millis(400);
/// Longest delay of a call that only the ledger can execute anyway.
const WAIT_MAX: Duration = Duration::from_millis(500);
/// Longest delay of a call that changes the cluster.
const CLUSTER_WAIT_MAX: Duration = Duration::from_secs(10);
/// Most remembered keys; more than a gateway has connections.
const KEYS_MAX: usize = 4096;

/// When the ledger has last accepted each key.
pub struct KeyChecks {
    ledger: Arc<dyn Ledger>,
    accepted: Mutex<HashMap<Actor, Instant>>,
}

impl KeyChecks {
    #[must_use]
    pub fn new(ledger: Arc<dyn Ledger>) -> Arc<Self> {
        Arc::new(Self { ledger, accepted: Mutex::default() })
    }

    async fn check(&self, actor: &Actor, wait_max: Duration) -> Result<(), WireError> {
        let now = Instant::now();
        if self.accepted.lock().get(actor).is_some_and(|at| now < *at + VALID_FOR) {
            return Ok(());
        }
        let query = SigningQuery { caller: Some(actor.clone()), now: Timestamp::from_millis(0) };
        let unavailable = |reason: &dyn std::fmt::Display| {
            let message = format!("cannot check the key of the client: {reason}");
            WireError::new(ErrorKind::Unavailable, message)
        };
        match timeout(wait_max, self.ledger.read(query)).await {
            Ok(Ok(_)) => {}
            Ok(Err(LedgerError::Rejected(rejection))) => return Err(rejection.into()),
            Ok(Err(error)) => return Err(unavailable(&error)),
            Err(_) => return Err(unavailable(&"the ledger does not respond")),
        }
        let mut accepted = self.accepted.lock();
        if accepted.len() >= KEYS_MAX {
            accepted.clear();
        }
        accepted.insert(actor.clone(), now);
        Ok(())
    }

    /// Waits until the ledger rejects the key. A stream does not end because the ledger is away.
    async fn rejection(self: Arc<Self>, actor: Actor) -> WireError {
        loop {
            sleep(VALID_FOR).await;
            match self.check(&actor, CLUSTER_WAIT_MAX).await {
                Err(error) if is_about_key(&error) => return error,
                _ => {}
            }
        }
    }
}

fn is_about_key(error: &WireError) -> bool {
    matches!(error.code, Some(RejectionCode::KeyRevoked | RejectionCode::KeyNotRegistered))
}

/// A public service that checks the key of each caller.
#[derive(Clone)]
pub struct KeyChecked<S>(pub Authorized<S>, pub Arc<KeyChecks>);

impl<S: NamedService> NamedService for KeyChecked<S> {
    const NAME: &'static str = S::NAME;
}

impl<S> Service<http::Request<Body>> for KeyChecked<S>
where
    Authorized<S>: Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible>
        + Clone
        + Send
        + 'static,
    <Authorized<S> as Service<http::Request<Body>>>::Future: Send,
{
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        let (service, method) = request.uri().path().rsplit_once('/').unwrap_or_default();
        let is_exempt = matches!(method, "GetSigningContext" | "RecoverKey");
        let Some(actor) = actor_in(request.extensions()).ok().filter(|_| !is_exempt) else {
            return self.0.call(request).boxed();
        };
        // Some of these go to nodes without a command. The status is needed when the ledger is away.
        let changes_cluster = service.ends_with("ClusterService")
            && !method.starts_with("Get")
            && !method.starts_with("List");
        let (mut service, checks) = (self.0.clone(), self.1.clone());
        async move {
            let wait_max = if changes_cluster { CLUSTER_WAIT_MAX } else { WAIT_MAX };
            match checks.check(&actor, wait_max).await {
                Err(error) if is_about_key(&error) => {
                    service.prepare_recording(&mut request);
                    return Ok(reject(request, error).await);
                }
                Err(error) if changes_cluster => return Ok(Status::from(error).into_http()),
                _ => {}
            }
            let watch = |body, is_response| {
                let rejection = Some(checks.clone().rejection(actor.clone()).boxed());
                Body::new(Watched { body, rejection, is_response })
            };
            let response = service.call(request.map(|body| watch(body, false))).await?;
            Ok(response.map(|body| watch(body, true)))
        }
        .boxed()
    }
}

/// A body that ends with an error when the key is rejected.
struct Watched {
    body: Body,
    rejection: Option<BoxFuture<'static, WireError>>,
    is_response: bool,
}

impl http_body::Body for Watched {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Some(Poll::Ready(error)) = self.rejection.as_mut().map(|it| it.poll_unpin(context))
        else {
            return Pin::new(&mut self.body).poll_frame(context);
        };
        (self.body, self.rejection) = (Body::empty(), None);
        let (status, mut trailers) = (Status::from(error), http::HeaderMap::new());
        Poll::Ready(Some(match self.is_response {
            true => status.add_header(&mut trailers).map(|()| Frame::trailers(trailers)),
            false => Err(status),
        }))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}
