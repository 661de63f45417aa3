use bytes::{Buf, Bytes};
use custos_core::{DiskKind, ErrorKind, ShardKey};
use custos_ledger::holdings::{Holding, HoldingRequest};
use custos_ports::ShardStore;
use custos_remote::convert::WriteHead;
use custos_remote::payload::{PayloadCheck, PayloadError};
use custos_remote::shortcuts::{HOLDING, NO_CHECKSUM};
use custos_shardstore::PooledBuffer;
use custos_transport::{MessageReader, Pieces};
use custos_wire::WireError;
use custos_wire::internal_v1::{WriteRequest, WriteResponse, write_request::Message};
use tokio::time::timeout;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Extensions, Response, Status};

use super::{ShardHandler, failed, recorded};
use crate::disk::NodeStore;
use crate::limits::WRITE_MESSAGE_TIMEOUT;

/// Larger evidence is signed only in a call of its own, or its last write would seem slow.
const SIGNED_WITH_WRITE_CHUNKS_MAX: u32 = 64;

impl ShardHandler {
    /// Receives a shard and writes it. Memory is reserved before the payload arrives, and released
    /// if the caller sends nothing for a while.
    pub(super) async fn receive(
        &self,
        caller: &Extensions,
        metadata: &MetadataMap,
        mut stream: MessageReader,
    ) -> Result<Response<WriteResponse>, Status> {
        let head = match next(&mut stream).await? {
            Some((Message::Head(head), _)) => WriteHead::from_wire(head)?,
            Some((Message::Data(_), _)) | None => {
                return Err(WireError::invalid("head", "must be the first message").into());
            }
        };
        let disk = self.node.resolve_target(head.target, Some(head.key.placement_group)).await?;
        let len = head.payload_len as usize;
        let reservation = disk.store.reserve(len).map_err(failed)?;
        // The only copy: the disk writes from this buffer.
        let mut payload = PooledBuffer::take(len);
        let checksum = (!metadata.contains_key(NO_CHECKSUM)).then_some(head.payload_crc32c);
        let mut check = PayloadCheck::new(len, checksum);
        while let Some((message, mut data)) = next(&mut stream).await? {
            if let Message::Head(_) = message {
                return Err(WireError::invalid("head", "must be sent only once").into());
            }
            let range = check.push(&data).map_err(bad_payload)?;
            data.copy_to_slice(&mut payload.bytes_mut()[range]);
        }
        check.finish().map_err(bad_payload)?;
        let mut shard = head.into_shard(Bytes::from_owner(payload).slice(..len));
        if self.checks_writes {
            let authorized = disk.store.authorize_write(&mut shard).await;
            recorded(caller, Some(shard.key.evidence_id), authorized).await?;
        }
        let key = shard.key;
        disk.store.write_reserved(shard, reservation).await.map_err(failed)?;
        let mut response = Response::new(WriteResponse { responder: self.responder(&disk) });
        if let Some(holding) = holding(&disk.store, key, metadata).await {
            response
                .metadata_mut()
                .insert_bin(HOLDING, MetadataValue::from_bytes(&holding.encode()));
        }
        Ok(response)
    }
}

/// Signs for the slot of a written shard, if the caller asks for that and it takes little time.
/// Otherwise the caller uses `SignHolding`, which also reports errors.
async fn holding(store: &NodeStore, key: ShardKey, metadata: &MetadataMap) -> Option<Holding> {
    let manifest =
        HoldingRequest::decode(&metadata.get_bin(HOLDING)?.to_bytes().ok()?).ok()?.manifest;
    if store.kind() != DiskKind::Local || manifest.chunks > SIGNED_WITH_WRITE_CHUNKS_MAX {
        return None;
    }
    let ShardKey { placement_group, evidence_id, slot, .. } = key;
    store.sign_holding(&HoldingRequest { placement_group, evidence_id, slot, manifest }).await.ok()
}

async fn next(stream: &mut MessageReader) -> Result<Option<(Message, Pieces)>, Status> {
    let silent = |_| {
        let seconds = WRITE_MESSAGE_TIMEOUT.as_secs();
        let what = format!("the caller sent nothing for {seconds} s");
        Status::from(WireError::new(ErrorKind::Unavailable, what))
    };
    let next = timeout(WRITE_MESSAGE_TIMEOUT, stream.with_payload::<WriteRequest>());
    let next = next.await.map_err(silent)??;
    let empty = || WireError::invalid("message", "must be a head or data").into();
    next.map(|(request, data)| request.message.map(|it| (it, data)).ok_or_else(empty)).transpose()
}

fn bad_payload(error: PayloadError) -> Status {
    match error {
        // The payload was altered in transit, so a retry can help.
        PayloadError::Checksum { .. } => {
            WireError::new(ErrorKind::Unavailable, error.to_string()).into()
        }
        _ => WireError::invalid("data", error).into(),
    }
}
