//! Passes the HTTP bodies of calls around tonic's codec, which would copy each message twice. The
//! generated code still handles headers and the short direction of a call. It gets an empty body,
//! and the real one travels in the extensions.

use std::{
    sync::Arc,
    task::{Context, Poll},
};

use futures::{
    Stream, StreamExt, TryFutureExt,
    future::MapOk,
    stream::{self, Empty},
};
use hyper::{StatusCode, http};
use parking_lot::Mutex;
use tonic::{
    Extensions, Request, Response, Status, Streaming, body::Body, codegen::Service,
    server::NamedService,
};

use crate::{Encoded, MessageReader, writer::MessageBody};

/// Calls whose handlers use [`MessageReader::of_request`].
const READ_BY_SERVER: [&str; 2] =
    ["/custos.v1.UploadService/UploadEvidence", "/custos.internal.v1.ShardService/Write"];
/// Calls whose callers use [`MessageReader::of_response`].
const READ_BY_CLIENT: [&str; 2] =
    ["/custos.v1.PlaybackService/StreamEvidence", "/custos.internal.v1.ShardService/Read"];

/// The type of the response stream of a handler that uses [`respond`].
pub type Responses<M> = Empty<Result<M, Status>>;

/// A body in the extensions of a request or response.
#[derive(Clone)]
struct Detached(Arc<Mutex<Body>>);

fn detach(body: Body, extensions: &mut Extensions) {
    extensions.insert(Detached(Arc::new(Mutex::new(body))));
}

fn take(extensions: &mut Extensions) -> Option<Body> {
    extensions.remove().map(|Detached(body)| std::mem::take(&mut *body.lock()))
}

/// Returns a request with these messages, for a client on a [`Direct::client`].
pub fn request<M>(messages: impl Stream<Item = Encoded> + Send + 'static) -> Request<Empty<M>> {
    let mut request = Request::new(stream::empty());
    detach(Body::new(MessageBody::new(messages.map(Ok).boxed(), None)), request.extensions_mut());
    request
}

/// Returns a response with these messages, for a handler within a [`Direct::server`].
pub fn respond<M>(
    messages: impl Stream<Item = Result<Encoded, Status>> + Send + 'static,
) -> Response<Responses<M>> {
    let mut response = Response::new(stream::empty());
    let body = MessageBody::new(messages.boxed(), Some(Status::ok("")));
    detach(Body::new(body), response.extensions_mut());
    response
}

impl MessageReader {
    /// # Panics
    /// If the service is not within a [`Direct::server`].
    pub fn of_request<M>(request: &mut Request<Streaming<M>>) -> Self {
        Self::new(take(request.extensions_mut()).expect("`Direct` has detached the body"))
    }

    /// # Errors
    /// If the response has an HTTP error, for example from a proxy.
    pub async fn of_response<M>(mut response: Response<Streaming<M>>) -> Result<Self, Status> {
        if let Some(body) = take(response.extensions_mut()) {
            return Ok(Self::new(body));
        }
        response.into_inner().message().await?;
        Err(Status::unknown("the response is not a gRPC stream"))
    }
}

/// A service or a channel whose calls with payloads bypass the codec.
#[derive(Debug, Clone)]
pub struct Direct<S> {
    inner: S,
    side: Side,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Side {
    Server,
    Client,
}

impl<S> Direct<S> {
    pub fn server(service: S) -> Self {
        Self { inner: service, side: Side::Server }
    }

    pub fn client(channel: S) -> Self {
        Self { inner: channel, side: Side::Client }
    }
}

impl<S: NamedService> NamedService for Direct<S> {
    const NAME: &'static str = S::NAME;
}

type Adapt = fn(http::Response<Body>) -> http::Response<Body>;
pub type DirectFuture<S> = MapOk<<S as Service<http::Request<Body>>>::Future, Adapt>;

impl<S> Service<http::Request<Body>> for Direct<S>
where
    S: Service<http::Request<Body>, Response = http::Response<Body>>,
{
    type Response = http::Response<Body>;
    type Error = S::Error;
    type Future = DirectFuture<S>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let (mut head, mut body) = request.into_parts();
        let path = head.uri.path();
        let adapt: Adapt = match self.side {
            Side::Client if READ_BY_CLIENT.contains(&path) => detach_response,
            _ => attach_response,
        };
        if self.side == Side::Server && READ_BY_SERVER.contains(&path) {
            detach(std::mem::take(&mut body), &mut head.extensions);
        } else if let Some(detached) = take(&mut head.extensions) {
            body = detached;
        }
        self.inner.call(http::Request::from_parts(head, body)).map_ok(adapt)
    }
}

fn detach_response(mut response: http::Response<Body>) -> http::Response<Body> {
    if response.status() == StatusCode::OK {
        detach(std::mem::take(response.body_mut()), response.extensions_mut());
    }
    response
}

fn attach_response(mut response: http::Response<Body>) -> http::Response<Body> {
    if let Some(body) = take(response.extensions_mut()) {
        *response.body_mut() = body;
    }
    response
}
