use std::{
    pin::Pin,
    task::{Context, Poll},
};

use bytes::{BufMut, Bytes, BytesMut};
use futures::{Stream, StreamExt, stream::BoxStream};
use hyper::{HeaderMap, body::Frame};
use prost::Message;
use tonic::Status;

use crate::{PREFIX_BYTES, WithPayload};

/// Shorter parts of messages are copied into one HTTP/2 frame, up to about this size.
const GATHERED_BYTES_MAX: usize = 16 << 10;

/// A gRPC message in the form in which it is sent.
#[derive(Debug, Clone)]
pub struct Encoded {
    /// The bytes before the payload.
    pub(crate) start: Bytes,
    pub(crate) payload: Bytes,
}

impl Encoded {
    /// Encodes a short message.
    #[must_use]
    pub fn of(message: &impl Message) -> Self {
        let mut start = BytesMut::with_capacity(PREFIX_BYTES + message.encoded_len());
        start.put_slice(&prefix(message.encoded_len()));
        message.encode(&mut start).expect("the buffer can grow");
        Self { start: start.freeze(), payload: Bytes::new() }
    }

    /// Encodes a message without copying its payload.
    #[must_use]
    pub fn with_payload(mut message: impl WithPayload) -> Self {
        let Some(payload) = message.payload().map(std::mem::take) else {
            return Self::of(&message);
        };
        let mut start = BytesMut::with_capacity(32);
        start.put_bytes(0, PREFIX_BYTES);
        message.encode_before(payload.len(), &mut start);
        let len = start.len() - PREFIX_BYTES + payload.len();
        start[..PREFIX_BYTES].copy_from_slice(&prefix(len));
        Self { start: start.freeze(), payload }
    }
}

pub(crate) fn prefix(len: usize) -> [u8; PREFIX_BYTES] {
    let [a, b, c, d] = u32::try_from(len).expect("a message has at most 4 MiB").to_be_bytes();
    [0, a, b, c, d]
}

/// The HTTP body of a stream of messages. It has no empty frames, of which a peer accepts only few.
pub(crate) struct MessageBody {
    /// `None` after the end or an error.
    messages: Option<BoxStream<'static, Result<Encoded, Status>>>,
    gathered: BytesMut,
    /// Follows `gathered`.
    payload: Option<Bytes>,
    /// For the trailers. A request has none.
    status: Option<Status>,
}

impl MessageBody {
    pub(crate) fn new(
        messages: BoxStream<'static, Result<Encoded, Status>>,
        status: Option<Status>,
    ) -> Self {
        Self { messages: Some(messages), gathered: BytesMut::new(), payload: None, status }
    }

    /// Takes the messages that are ready, up to the next large payload.
    fn gather(&mut self, context: &mut Context<'_>) {
        while self.payload.is_none()
            && self.gathered.len() < GATHERED_BYTES_MAX
            && let Some(messages) = &mut self.messages
            && let Poll::Ready(next) = messages.poll_next_unpin(context)
        {
            match next {
                Some(Ok(Encoded { start, payload })) => {
                    self.gathered.put(start);
                    match payload.len() < GATHERED_BYTES_MAX {
                        true => self.gathered.put(payload),
                        false => self.payload = Some(payload),
                    }
                }
                Some(Err(status)) => (self.messages, self.status) = (None, Some(status)),
                None => self.messages = None,
            }
        }
    }
}

impl hyper::body::Body for MessageBody {
    type Data = Bytes;
    type Error = Status;

    /// Lets a request end with its last data, which saves a packet.
    fn is_end_stream(&self) -> bool {
        self.status.is_none()
            && self.payload.is_none()
            && self.gathered.is_empty()
            && self.messages.as_ref().is_none_or(|it| it.size_hint().1 == Some(0))
    }

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        self.gather(context);
        let gathered = Some(self.gathered.split().freeze()).filter(|it| !it.is_empty());
        if let Some(data) = gathered.or_else(|| self.payload.take()) {
            return Poll::Ready(Some(Ok(Frame::data(data))));
        }
        if self.messages.is_some() {
            return Poll::Pending;
        }
        Poll::Ready(self.status.take().map(|status| {
            let mut trailers = HeaderMap::new();
            status.add_header(&mut trailers)?;
            Ok(Frame::trailers(trailers))
        }))
    }
}
