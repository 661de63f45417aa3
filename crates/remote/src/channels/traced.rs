//! Continues the trace of a request in the process that it calls.

use std::{
    sync::Arc,
    task::{Context, Poll},
};

use futures::{FutureExt, future::BoxFuture};
use opentelemetry::{KeyValue, global, propagation::Injector, trace::TraceContextExt};
use tonic::{
    Code,
    body::Body,
    codegen::{
        Service,
        http::{HeaderMap, HeaderName, Request},
    },
    transport,
};
use tracing::{Span, info_span};
use tracing_opentelemetry::OpenTelemetrySpanExt;

use crate::shortcuts::{OFFERING_SERVICE, Shortcuts};

/// Returns the span of a call. Calls outside of a trace, such as periodic checks, have none.
pub(super) fn client_span(endpoint: &str) -> Span {
    if !Span::current().context().span().span_context().is_sampled() {
        return Span::none();
    }
    let span = info_span!("call", otel.kind = "client");
    span.set_attribute("rpc.system.name", "grpc");
    if let Some((host, port)) = endpoint.trim_start_matches("https://").rsplit_once(':') {
        span.set_attribute("server.address", host.to_owned());
        span.set_attribute("server.port", port.parse().unwrap_or(0_i64));
    }
    span
}

/// Returns the name of a status code in the specification of gRPC.
#[must_use]
pub fn code_name(code: Code) -> &'static str {
    const NAMES: &str = "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND \
        ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED \
        OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED";
    NAMES.split(' ').nth(code as usize).unwrap_or("UNKNOWN")
}

/// A connection for one call, which names its span and sends it in the header `traceparent`.
#[derive(Clone)]
pub(crate) struct Channel {
    pub(super) connection: transport::Channel,
    pub(super) span: Span,
    pub(super) shortcuts: Arc<Shortcuts>,
}

impl Channel {
    pub(crate) fn has_shortcuts(&self) -> bool {
        self.shortcuts.are_offered()
    }
}

impl Service<Request<Body>> for Channel {
    type Response = <transport::Channel as Service<Request<Body>>>::Response;
    type Error = transport::Error;
    type Future = BoxFuture<'static, Result<Self::Response, Self::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.connection.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        if !self.span.is_none() {
            let context = self.span.context();
            let method = request.uri().path().trim_start_matches('/').to_owned();
            context.span().update_name(method.clone());
            context.span().set_attribute(KeyValue::new("rpc.method", method));
            let headers = &mut Headers(request.headers_mut());
            global::get_text_map_propagator(|it| it.inject_context(&context, headers));
        }
        if !request.uri().path().starts_with(OFFERING_SERVICE) {
            return self.connection.call(request).boxed();
        }
        let (response, shortcuts) = (self.connection.call(request), self.shortcuts.clone());
        response.inspect(move |it| shortcuts.note(it.as_ref().ok().map(|it| it.headers()))).boxed()
    }
}

struct Headers<'a>(&'a mut HeaderMap);

impl Injector for Headers<'_> {
    fn set(&mut self, key: &str, value: String) {
        if let (Ok(name), Ok(value)) = (HeaderName::try_from(key), value.try_into()) {
            self.0.insert(name, value);
        }
    }
}
