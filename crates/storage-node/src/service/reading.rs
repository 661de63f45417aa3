use std::ops::Range;

use custos_core::ShardRead;
use custos_remote::{payload, shortcuts::NO_CHECKSUM};
use custos_transport::Encoded;
use custos_wire::internal_v1::{ReadHead, ReadRequest, ReadResponse, read_response::Message};
use custos_wire::{ProtoField, WireError};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, metadata::MetadataMap};

use super::{ShardHandler, failed};
use crate::disk::Reservation;
use crate::limits::{READ_MESSAGE_TIMEOUT, READS_IN_FLIGHT_MAX};

/// Messages that are prepared ahead of the caller. They share the bytes of the payload.
const MESSAGES_AHEAD: usize = 4;

impl ShardHandler {
    /// Reads a shard and sends it. The number of concurrent reads and their memory are limited.
    pub(super) async fn send(
        &self,
        metadata: &MetadataMap,
        request: ReadRequest,
    ) -> Result<ReceiverStream<Result<Encoded, Status>>, Status> {
        let range = range(&request)?;
        let (disk, key) = self.resolve_shard(request.target.as_ref(), request.key.as_ref()).await?;
        let turn = self.node.reads.try_acquire().map_err(|_| {
            failed(disk.store.overloaded(format!("{READS_IN_FLIGHT_MAX} reads are in progress")))
        })?;
        let (read, reservation) = disk.store.read_reserved(key, range).await.map_err(failed)?;
        let ShardRead { header, payload } = read;
        drop(turn);
        let head = ReadHead {
            responder: self.responder(&disk),
            key: Some(key.to_proto()),
            header,
            len: u32::try_from(payload.len()).expect("a shard is at most 64 MiB"),
            crc32c: if metadata.contains_key(NO_CHECKSUM) { 0 } else { payload::crc32c(&payload) },
        };
        let messages =
            std::iter::once(Message::Head(head)).chain(payload::pieces(payload).map(Message::Data));
        Ok(stream(messages, reservation))
    }
}

/// Queues the messages. Those that do not fit are sent by a separate task, with a timeout that
/// releases the memory if the caller is too slow.
fn stream(
    messages: impl Iterator<Item = Message> + Send + 'static,
    reservation: Reservation,
) -> ReceiverStream<Result<Encoded, Status>> {
    let (sender, receiver) = mpsc::channel(MESSAGES_AHEAD);
    let encode = |message| Ok(Encoded::with_payload(ReadResponse { message: Some(message) }));
    let mut messages = messages.map(encode).peekable();
    for message in messages.by_ref().take(MESSAGES_AHEAD) {
        sender.try_send(message).expect("a new channel has capacity");
    }
    if messages.peek().is_some() {
        tokio::spawn(async move {
            let _reservation = reservation;
            for message in messages {
                if sender.send_timeout(message, READ_MESSAGE_TIMEOUT).await.is_err() {
                    return;
                }
            }
        });
    }
    ReceiverStream::new(receiver)
}

fn range(request: &ReadRequest) -> Result<Option<Range<u64>>, WireError> {
    match (request.start, request.end) {
        (Some(start), Some(end)) => Ok(Some(start..end)),
        (None, None) => Ok(None),
        _ => Err(WireError::invalid("end", "start and end must be given together")),
    }
}
