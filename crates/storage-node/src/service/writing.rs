use custos_core::ErrorKind;
use custos_remote::convert::WriteHead;
use custos_remote::payload::{PayloadAssembly, PayloadError};
use custos_wire::WireError;
use custos_wire::internal_v1::{WriteRequest, WriteResponse, write_request::Message};
use tokio::time::timeout;
use tonic::{Extensions, Status, Streaming};

use super::{ShardHandler, failed, recorded};
use crate::limits::WRITE_MESSAGE_TIMEOUT;

impl ShardHandler {
    /// Receives a shard and writes it. Memory is reserved before the payload arrives, and released
    /// if the caller sends nothing for a while.
    pub(super) async fn receive(
        &self,
        caller: &Extensions,
        mut stream: Streaming<WriteRequest>,
    ) -> Result<WriteResponse, Status> {
        let head = match next(&mut stream).await? {
            Some(Message::Head(head)) => WriteHead::from_wire(head)?,
            Some(Message::Data(_)) | None => {
                return Err(WireError::invalid("head", "must be the first message").into());
            }
        };
        let disk = self.node.resolve_target(head.target, Some(head.key.placement_group)).await?;
        let reservation = disk.store.reserve(head.payload_len as usize).map_err(failed)?;
        let mut assembly = PayloadAssembly::new(head.payload_len as usize, head.payload_crc32c);
        while let Some(message) = next(&mut stream).await? {
            match message {
                Message::Data(piece) => assembly.push(piece).map_err(bad_payload)?,
                Message::Head(_) => {
                    return Err(WireError::invalid("head", "must be sent only once").into());
                }
            }
        }
        let payload = assembly.finish().map_err(bad_payload)?;
        let mut shard = head.into_shard(payload);
        if self.checks_writes {
            let authorized = disk.store.authorize_write(&mut shard).await;
            recorded(caller, Some(shard.key.evidence_id), authorized).await?;
        }
        disk.store.write_reserved(shard, reservation).await.map_err(failed)?;
        Ok(WriteResponse { responder: self.responder(&disk) })
    }
}

async fn next(stream: &mut Streaming<WriteRequest>) -> Result<Option<Message>, Status> {
    let silent = |_| {
        let seconds = WRITE_MESSAGE_TIMEOUT.as_secs();
        let what = format!("the caller sent nothing for {seconds} s");
        Status::from(WireError::new(ErrorKind::Unavailable, what))
    };
    let message = timeout(WRITE_MESSAGE_TIMEOUT, stream.message()).await.map_err(silent)??;
    let empty = || WireError::invalid("message", "must be a head or data").into();
    message.map(|message| message.message.ok_or_else(empty)).transpose()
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
