//! Counts the memory that HTTP/2 and tonic buffer for a caller (invariant I10).
//!
//! Three things count: the flow-control window of each open request, the largest message of each
//! open request, and response data that is not sent yet. A call that exceeds the budget fails.
//! It does not wait, because incomplete messages that wait for each other would never complete.

use std::{
    future::{Ready, ready},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use bytes::Bytes;
use custos_core::{ErrorKind, limits::GRPC_MESSAGE_BYTES_MAX};
use custos_remote::Caller;
use custos_transport::{CONNECTION_WINDOW_BYTES, PREFIX_BYTES, STREAM_WINDOW_BYTES};
use custos_wire::WireError;
use futures::future::{BoxFuture, Either};
use hyper::{
    HeaderMap, Request, Response,
    body::{Body as HttpBody, Frame},
};
use parking_lot::Mutex;
use tonic::{Status, body::Body, codegen::Service};
use tower_layer::Layer;

use crate::connections::quota::{Claim, Exceeded, Quota};

/// Smaller response data does not count, so that the outcome of a command is not discarded.
const RESPONSE_COUNTED_BYTES_MIN: usize = 16 << 10;

/// The caller of one connection, and its budget.
pub(crate) struct Account {
    caller: Caller,
    name: Arc<str>,
    budget: Arc<Quota>,
    /// Number of open requests, and the claim for their windows.
    windows: Mutex<(usize, Claim)>,
}

impl Account {
    pub(crate) fn new(caller: Caller, budget: Arc<Quota>) -> Arc<Self> {
        let name: Arc<str> = caller.name().into();
        let windows = Mutex::new((0, budget.claim(name.clone())));
        Arc::new(Self { caller, name, budget, windows })
    }

    fn claim(&self) -> Claim {
        self.budget.claim(self.name.clone())
    }
}

/// Returns how much a caller can send on one connection while the server reads nothing.
fn window_bytes(requests: usize) -> usize {
    (requests * STREAM_WINDOW_BYTES as usize).min(CONNECTION_WINDOW_BYTES as usize)
}

fn exhausted(_: Exceeded) -> Status {
    let message = "the message buffers for this certificate are in use; retry with fewer calls";
    WireError::new(ErrorKind::Exhausted, message).into()
}

/// Applies the budget to all calls of a server, and passes the [`Caller`] to the services.
#[derive(Clone)]
pub(crate) struct MessageBudget;

impl<S> Layer<S> for MessageBudget {
    type Service = Budgeted<S>;

    fn layer(&self, service: S) -> Budgeted<S> {
        Budgeted(service)
    }
}

#[derive(Clone)]
pub(crate) struct Budgeted<S>(S);

type Reply<E> = Result<Response<Body>, E>;

impl<S> Service<Request<Body>> for Budgeted<S>
where
    S: Service<Request<Body>, Response = Response<Body>>,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = S::Error;
    type Future = Either<Ready<Reply<S::Error>>, BoxFuture<'static, Reply<S::Error>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let (mut head, body) = request.into_parts();
        let account: Arc<Account> = head.extensions.remove().expect("each connection has one");
        head.extensions.insert(account.caller.clone());
        let body = match RequestBody::open(body, &account) {
            Ok(body) => Body::new(body),
            Err(error) => return Either::Left(ready(Ok(exhausted(error).into_http()))),
        };
        let response = self.0.call(Request::from_parts(head, body));
        Either::Right(Box::pin(async move {
            Ok(response.await?.map(|body| Body::new(ResponseBody { body, account })))
        }))
    }
}

struct RequestBody {
    body: Body,
    account: Arc<Account>,
    lengths: MessageLengths,
    /// Never shrinks, because tonic keeps its buffer until the request ends.
    buffer: Claim,
}

impl RequestBody {
    fn open(body: Body, account: &Arc<Account>) -> Result<Self, Exceeded> {
        let (requests, windows) = &mut *account.windows.lock();
        windows.grow_to(window_bytes(*requests + 1))?;
        *requests += 1;
        let lengths = MessageLengths::default();
        Ok(Self { body, account: account.clone(), lengths, buffer: account.claim() })
    }
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        let (requests, windows) = &mut *self.account.windows.lock();
        *requests -= 1;
        windows.shrink_to(window_bytes(*requests));
    }
}

impl HttpBody for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context)?);
        if let Some(data) = frame.as_ref().and_then(Frame::data_ref) {
            // Tonic rejects a longer message with a better error.
            let longest = self.lengths.longest_in(data).min(GRPC_MESSAGE_BYTES_MAX);
            self.buffer.grow_to(longest.max(data.len())).map_err(exhausted)?;
        }
        Poll::Ready(frame.map(Ok))
    }
}

/// Finds the lengths of the gRPC messages in a request.
#[derive(Default)]
struct MessageLengths {
    /// Received bytes of the next prefix, and the value of the last four.
    prefix_bytes: usize,
    length: u32,
    /// Missing bytes of the current message.
    missing: usize,
}

impl MessageLengths {
    /// Reads the next bytes. Returns the length of the longest message that they announce.
    fn longest_in(&mut self, mut data: &[u8]) -> usize {
        let mut longest = 0;
        loop {
            let skipped = self.missing.min(data.len());
            self.missing -= skipped;
            let Some((byte, rest)) = data[skipped..].split_first() else { return longest };
            data = rest;
            self.length = (self.length << 8) | u32::from(*byte);
            self.prefix_bytes += 1;
            if self.prefix_bytes == PREFIX_BYTES {
                (self.prefix_bytes, self.missing) = (0, self.length as usize);
                longest = longest.max(self.missing);
            }
        }
    }
}

struct ResponseBody {
    body: Body,
    account: Arc<Account>,
}

impl HttpBody for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Some(frame) = ready!(Pin::new(&mut self.body).poll_frame(context)?) else {
            return Poll::Ready(None);
        };
        let len = frame.data_ref().map_or(0, Bytes::len);
        if len < RESPONSE_COUNTED_BYTES_MIN {
            return Poll::Ready(Some(Ok(frame)));
        }
        let mut claim = self.account.claim();
        let frame = match claim.grow_to(len) {
            Ok(()) => frame.map_data(|data| Bytes::from_owner(Unsent { data, _claim: claim })),
            Err(error) => {
                self.body = Body::empty();
                let mut trailers = HeaderMap::new();
                exhausted(error).add_header(&mut trailers)?;
                Frame::trailers(trailers)
            }
        };
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

/// Response data that counts until HTTP/2 has written it.
struct Unsent {
    data: Bytes,
    _claim: Claim,
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.data
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use super::*;

    fn account(bytes: usize) -> Arc<Account> {
        Account::new(Caller::of(None), Quota::new(bytes, bytes))
    }

    #[test]
    fn lengths_are_found_wherever_a_request_is_split() {
        let message = |len: u32| [&[1][..], &len.to_be_bytes(), &vec![0xff; len as usize]].concat();
        let request = [3, 0, 300, 7].map(message).concat();
        for step in 1..=request.len() {
            let mut lengths = MessageLengths::default();
            assert_eq!(request.chunks(step).map(|data| lengths.longest_in(data)).max(), Some(300));
        }
    }

    #[test]
    fn i10_the_window_of_a_request_counts_while_it_is_open() {
        let account = account(window_bytes(1));
        let open = || RequestBody::open(Body::empty(), &account);
        let first = open().expect("fits");
        assert!(open().is_err());
        drop(first);
        assert!(open().is_ok());
    }

    #[tokio::test]
    async fn i10_response_data_counts_until_it_is_sent() {
        let account = account(1 << 20);
        let respond = async || {
            let body = Body::new("x".repeat(1 << 20));
            let mut body = ResponseBody { body, account: account.clone() };
            let frame = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await;
            frame.expect("a frame").expect("no error")
        };
        let unsent = respond().await;
        let trailers = respond().await.into_trailers().expect("no data");
        let status = Status::from_header_map(&trailers).expect("a status");
        assert_eq!(status.code(), tonic::Code::ResourceExhausted);
        drop(unsent);
        assert!(respond().await.is_data());
    }
}
