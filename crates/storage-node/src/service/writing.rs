use bytes::{Buf, Bytes};
use custos_core::ErrorKind;
use custos_remote::convert::WriteHead;
use custos_remote::payload::{PayloadCheck, PayloadError};
use custos_shardstore::PooledBuffer;
use custos_transport::{MessageReader, Pieces};
use custos_wire::WireError;
use custos_wire::internal_v1::{WriteRequest, WriteResponse, write_request::Message};
use tokio::time::timeout;
use tonic::{Extensions, Status};

use super::{ShardHandler, failed, recorded};
use crate::limits::WRITE_MESSAGE_TIMEOUT;

impl ShardHandler {
    /// Receives a shard and writes it. Memory is reserved before the payload arrives, and released
    /// if the caller sends nothing for a while.
    pub(super) async fn receive(
        &self,
        caller: &Extensions,
        mut stream: MessageReader,
    ) -> Result<WriteResponse, Status> {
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
        let mut check = PayloadCheck::new(len, head.payload_crc32c);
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
        disk.store.write_reserved(shard, reservation).await.map_err(failed)?;
        Ok(WriteResponse { responder: self.responder(&disk) })
    }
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
