//! Streams the payloads of shards.

use std::{iter, ops::Range};

use bytes::Bytes;
use custos_core::{
    ChunkIndex, ManifestRoot, ShardKey, ShardWrite,
    limits::{SHARD_HEADER_BYTES_MAX, SHARD_PAYLOAD_BYTES_MAX},
};
use custos_ledger::holdings::{Holding, HoldingRequest};
use custos_transport::{Encoded, MessageReader};
use custos_wire::{
    ProtoField,
    internal_v1::{
        ReadRequest, ReadResponse, WriteRequest, read_response::Message as Read,
        write_request::Message as Write,
    },
};
use tonic::metadata::MetadataValue;

use super::session::Session;
use crate::{
    channels::RpcError,
    convert::WriteHead,
    payload::{self, PayloadAssembly, PayloadError},
    shortcuts::{HOLDING, NO_CHECKSUM},
};

/// Whether the transfer of a payload needs a CRC-32C.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Checksum {
    Needed,
    /// The receiver authenticates the payload.
    Redundant,
}

/// Writes a shard. With a `manifest`, it also returns the holding if the node signs it at once.
pub(super) async fn write(
    mut session: Session,
    shard: ShardWrite,
    manifest: Option<ManifestRoot>,
) -> Result<Option<Holding>, RpcError> {
    let ShardKey { placement_group, evidence_id, chunk, slot, .. } = shard.key;
    // The node compares a payload with the hash in its header. A manifest has no header.
    let omits_checksum = session.has_shortcuts && chunk != ChunkIndex::MANIFEST;
    let head = if omits_checksum { WriteHead::without_checksum } else { WriteHead::of };
    let messages = iter::once(Write::Head(head(session.target, &shard).to_proto()))
        .chain(payload::pieces(shard.payload).map(Write::Data))
        .map(|message| Encoded::with_payload(WriteRequest { message: Some(message) }));
    let mut request =
        session.with_deadline(custos_transport::request(tokio_stream::iter(messages)));
    if omits_checksum {
        request.metadata_mut().insert(NO_CHECKSUM, MetadataValue::from_static("1"));
    }
    if let Some(manifest) = manifest.filter(|_| session.has_shortcuts) {
        let asked = HoldingRequest { placement_group, evidence_id, slot, manifest }.encode();
        request.metadata_mut().insert_bin(HOLDING, MetadataValue::from_bytes(&asked));
    }
    let (metadata, response, _) = session.client.write(request).await?.into_parts();
    session.check_responder(response.responder)?;
    let holding =
        metadata.get_bin(HOLDING).and_then(|it| Holding::decode(&it.to_bytes().ok()?).ok());
    Ok(holding.filter(|it| (it.disk, it.slot) == (session.target.disk_id, slot)))
}

/// Reads a shard or a part of it, and verifies responder and key. Returns the header, and what
/// `finish` makes of the payload.
pub(super) async fn read<T>(
    mut session: Session,
    key: ShardKey,
    range: Option<Range<u64>>,
    checksum: Checksum,
    finish: fn(PayloadAssembly) -> Result<T, PayloadError>,
) -> Result<(Bytes, T), RpcError> {
    let unexpected = |reason: String| Err(RpcError::UnexpectedResponse(reason));
    let mut request = session.request(ReadRequest {
        target: Some(session.target.to_proto()),
        key: Some(key.to_proto()),
        start: range.as_ref().map(|range| range.start),
        end: range.as_ref().map(|range| range.end),
    });
    let omits_checksum = session.has_shortcuts && checksum == Checksum::Redundant;
    if omits_checksum {
        request.metadata_mut().insert(NO_CHECKSUM, MetadataValue::from_static("1"));
    }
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
    let mut payload = PayloadAssembly::new(len, (!omits_checksum).then_some(head.crc32c));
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
