//! Makes each gRPC call wait for the turn of its certificate (ADR 34).

use std::{
    sync::Arc,
    task::{Context, Poll},
};

use custos_gateway::throttle::{Throttle, Work};
use custos_remote::Caller;
use futures::future::{BoxFuture, Either};
use hyper::Request;
use tonic::{body::Body, codegen::Service};
use tower_layer::Layer;

const PUBLIC: &str = "/custos.v1.";
const INTERNAL: &str = "/custos.internal.";

/// Must be inside the message budget, which names the caller and counts the waiting calls.
#[derive(Clone)]
pub(crate) struct CallThrottle(pub(super) Arc<Throttle>);

impl<S> Layer<S> for CallThrottle {
    type Service = Throttled<S>;

    fn layer(&self, service: S) -> Throttled<S> {
        Throttled { service, throttle: self.0.clone() }
    }
}

#[derive(Clone)]
pub(crate) struct Throttled<S> {
    service: S,
    throttle: Arc<Throttle>,
}

impl<S> Service<Request<Body>> for Throttled<S>
where
    S: Service<Request<Body>> + Clone + Send + 'static,
    S::Future: Send,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = Either<S::Future, BoxFuture<'static, Result<S::Response, S::Error>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let caller: &Caller = request.extensions().get().expect("the message budget adds it");
        // A node calls for all of its users.
        if caller.is_node() && request.uri().path().starts_with(INTERNAL) {
            return Either::Left(self.service.call(request));
        }
        let name = caller.name();
        let allowance = self.throttle.allowance(&name, || format!("certificate {name}"));
        let work = work_of(request.uri().path());
        let next = self.service.clone();
        let mut ready = std::mem::replace(&mut self.service, next);
        Either::Right(Box::pin(async move {
            let _turn = allowance.turn(work).await;
            ready.call(request).await
        }))
    }
}

fn work_of(path: &str) -> Work {
    match path.strip_prefix(PUBLIC).and_then(|it| it.rsplit('/').next()) {
        None | Some("UploadEvidence" | "StreamEvidence" | "CopyClip") => Work::Transfer,
        Some(
            "SearchEvidence" | "GetStatistics" | "GetCaseReport" | "GetSampleReport" | "GetHistory"
            | "CheckRecording" | "PreviewPackage",
        ) => Work::Scan,
        Some(method) if method.starts_with("List") => Work::Scan,
        Some(_) => Work::Call,
    }
}
