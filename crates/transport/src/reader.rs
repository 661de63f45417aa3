use std::{future::poll_fn, pin::Pin};

use bytes::{Buf, Bytes};
use custos_core::limits::GRPC_MESSAGE_BYTES_MAX;
use hyper::body::Body as _;
use parking_lot::Mutex;
use prost::Message;
use tonic::{Code, Status, body::Body};

use crate::{PREFIX_BYTES, Pieces, PiecesBuilder, WithPayload};

/// Finds the gRPC messages in the data of an HTTP body.
#[derive(Debug, Default)]
struct Parser {
    prefix: [u8; PREFIX_BYTES],
    prefix_len: usize,
    message: Option<PiecesBuilder>,
}

impl Parser {
    /// Consumes `data` up to the end of the next message, and returns that message.
    fn push(&mut self, data: &mut Bytes) -> Result<Option<Pieces>, Status> {
        let message = match &mut self.message {
            Some(message) => message,
            None => {
                let count = data.len().min(PREFIX_BYTES - self.prefix_len);
                data.copy_to_slice(&mut self.prefix[self.prefix_len..][..count]);
                self.prefix_len += count;
                if self.prefix_len < PREFIX_BYTES {
                    return Ok(None);
                }
                self.message.insert(PiecesBuilder::new(message_len(self.prefix)?))
            }
        };
        message.push(data.split_to(data.len().min(message.missing())));
        if message.missing() > 0 {
            return Ok(None);
        }
        Ok(std::mem::take(self).message.map(PiecesBuilder::finish))
    }

    fn is_within_message(&self) -> bool {
        self.prefix_len > 0
    }
}

/// The status codes are those of tonic, which follows the specification of gRPC.
fn message_len([flags, len @ ..]: [u8; PREFIX_BYTES]) -> Result<usize, Status> {
    match (flags, u32::from_be_bytes(len) as usize) {
        (0, len @ ..=GRPC_MESSAGE_BYTES_MAX) => Ok(len),
        (0, len) => Err(Status::out_of_range(format!(
            "message length too large: {len} bytes; must be at most {GRPC_MESSAGE_BYTES_MAX}"
        ))),
        (1, _) => Err(Status::internal("a message is compressed; compression is not supported")),
        _ => Err(Status::internal(format!("a message has the unknown flags {flags:#04x}"))),
    }
}

/// Reads the messages of a request or response. Payloads stay in the buffers of HTTP/2.
#[derive(Debug)]
pub struct MessageReader {
    /// `None` after the end or an error. The mutex is never locked; it makes the reader `Sync`.
    body: Option<Mutex<Body>>,
    unparsed: Bytes,
    parser: Parser,
}

impl MessageReader {
    #[must_use]
    pub fn new(body: Body) -> Self {
        Self { body: Some(body.into()), unparsed: Bytes::new(), parser: Parser::default() }
    }

    /// Returns the next message, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    /// The status of the call, a failed connection, or a message that is invalid, compressed or too
    /// long.
    pub async fn message<M: Message + Default>(&mut self) -> Result<Option<M>, Status> {
        self.next().await?.map(M::decode).transpose().map_err(undecodable)
    }

    /// Like [`message`](Self::message), but returns the payload separately, without copying it.
    ///
    /// # Errors
    /// Those of [`message`](Self::message).
    pub async fn with_payload<M: WithPayload>(&mut self) -> Result<Option<(M, Pieces)>, Status> {
        self.next().await?.map(M::decode_apart).transpose().map_err(undecodable)
    }

    async fn next(&mut self) -> Result<Option<Pieces>, Status> {
        let next = self.read().await;
        if !matches!(next, Ok(Some(_))) {
            self.body = None;
        }
        next
    }

    async fn read(&mut self) -> Result<Option<Pieces>, Status> {
        let Some(body) = self.body.as_mut().map(Mutex::get_mut) else { return Ok(None) };
        loop {
            if let Some(message) = self.parser.push(&mut self.unparsed)? {
                return Ok(Some(message));
            }
            // An empty view would keep the buffer of HTTP/2 from being reused.
            self.unparsed = Bytes::new();
            let frame = poll_fn(|context| Pin::new(&mut *body).poll_frame(context)).await;
            let trailers = match frame.transpose()?.map(hyper::body::Frame::into_data) {
                Some(Ok(data)) => {
                    self.unparsed = data;
                    continue;
                }
                Some(Err(frame)) => frame.into_trailers().ok(),
                None => None,
            };
            return match trailers.as_ref().and_then(Status::from_header_map) {
                Some(status) if status.code() != Code::Ok => Err(status),
                _ if self.parser.is_within_message() => {
                    Err(Status::internal("the stream ends within a message"))
                }
                _ => Ok(None),
            };
        }
    }
}

fn undecodable(error: prost::DecodeError) -> Status {
    Status::internal(error.to_string())
}
