//! Streams the payloads of shards.

use std::{iter, ops::Range};

use bytes::Bytes;
use custos_core::{
    ShardKey, ShardWrite,
    limits::{SHARD_HEADER_BYTES_MAX, SHARD_PAYLOAD_BYTES_MAX},
};
use custos_transport::{Encoded, MessageReader};
use custos_wire::{
    ProtoField,
    internal_v1::{
        ReadRequest, ReadResponse, WriteRequest, read_response::Message as Read,
        write_request::Message as Write,
    },
};

use super::session::Session;
use crate::{
    channels::RpcError,
    convert::WriteHead,
    payload::{self, PayloadAssembly, PayloadError},
};

pub(super) async fn write(mut session: Session, shard: ShardWrite) -> Result<(), RpcError> {
    let head = Write::Head(WriteHead::of(session.target, &shard).to_proto());
    let messages = iter::once(head)
        .chain(payload::pieces(shard.payload).map(Write::Data))
        .map(|message| Encoded::with_payload(WriteRequest { message: Some(message) }));
    let request = session.with_deadline(custos_transport::request(tokio_stream::iter(messages)));
    let response = session.client.write(request).await?.into_inner();
    session.check_responder(response.responder)
}

/// Reads a shard or a part of it, and verifies responder and key. Returns the header, and what
/// `finish` makes of the payload.
pub(super) async fn read<T>(
    mut session: Session,
    key: ShardKey,
    range: Option<Range<u64>>,
    finish: fn(PayloadAssembly) -> Result<T, PayloadError>,
) -> Result<(Bytes, T), RpcError> {
    let unexpected = |reason: String| Err(RpcError::UnexpectedResponse(reason));
    let request = session.request(ReadRequest {
        target: Some(session.target.to_proto()),
        key: Some(key.to_proto()),
        start: range.as_ref().map(|range| range.start),
        end: range.as_ref().map(|range| range.end),
    });
    let mut response = MessageReader::of_response(session.client.read(request).await?).await?;
    let Some(ReadResponse { message: Some(Read::Head(head)) }) = response.message().await? else {
        return unexpected("the first message is not a head".to_owned());
    };
    session.check_responder(head.responder)?;
    let found = ShardKey::from_proto(head.key.unwrap_or_default())?;
    if found != key {
        return unexpected(format!("received shard {found} instead of {key}"));
    }
    let header_len = head.header.len();
    if header_len > SHARD_HEADER_BYTES_MAX {
        return unexpected(format!("header is {header_len} bytes"));
    }
    let len = head.len as usize;
    let is_expected_len = match &range {
        Some(range) => u64::from(head.len) == range.end.saturating_sub(range.start),
        None => len > 0,
    };
    if !is_expected_len || len > SHARD_PAYLOAD_BYTES_MAX {
        return unexpected(format!("received {len} bytes for the range {range:?}"));
    }
    let mut payload = PayloadAssembly::new(len, head.crc32c);
    while let Some((next, piece)) = response.with_payload::<ReadResponse>().await? {
        let Some(Read::Data(_)) = next.message else {
            return unexpected("received a second head".to_owned());
        };
        payload.push(piece)?;
    }
    Ok((head.header, finish(payload)?))
}

impl From<PayloadError> for RpcError {
    fn from(error: PayloadError) -> Self {
        Self::UnexpectedResponse(error.to_string())
    }
}
