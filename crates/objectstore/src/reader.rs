//! Reads shards. Fetches as little of an object as the range needs, and verifies every byte.

use std::ops::Range;

use bytes::Bytes;
use crc_fast::crc32_iscsi as crc32c;
use custos_core::limits::SHARD_PAYLOAD_BYTES_MAX;
use custos_ports::{ShardError, ShardKey, ShardRead};

use crate::bucket::ObjectRange;
use crate::bucket_disk::BucketDisk;
use crate::checksum::CHECK_BYTES;
use crate::failure::Failure;
use crate::head::{HEAD_BYTES, ObjectHead};
use crate::limits::READ_THROUGH_BYTES_MAX;

const PAYLOAD_MAX: u64 = SHARD_PAYLOAD_BYTES_MAX as u64;
const HEAD_LEN: u64 = HEAD_BYTES as u64;
const CHECK_LEN: u64 = CHECK_BYTES as u64;

/// Why a shard could not be read.
#[derive(Debug)]
enum ReadFailure {
    Bucket(Failure),
    Corrupt(String),
    Range { start: u64, end: u64, len: u64 },
}

/// Byte ranges to request for one read.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Plan {
    /// Length of the request at the start of the object.
    from_start: u64,
    /// Payload range of a second request.
    blocks: Option<Range<u64>>,
}

impl Plan {
    fn new(range: Option<&Range<u64>>) -> Self {
        let head_only = Self { from_start: HEAD_LEN, blocks: None };
        let Some(range) = range else {
            return Self { from_start: HEAD_LEN + PAYLOAD_MAX, blocks: None };
        };
        // The payload length is in the head, so even an invalid range needs the head.
        if range.start >= range.end || range.start >= PAYLOAD_MAX {
            return head_only;
        }
        let end = range.end.min(PAYLOAD_MAX).next_multiple_of(CHECK_LEN);
        if range.start <= READ_THROUGH_BYTES_MAX {
            return Self { from_start: HEAD_LEN + end, blocks: None };
        }
        let start = range.start / CHECK_LEN * CHECK_LEN;
        Self { blocks: Some(start..end), ..head_only }
    }
}

impl BucketDisk {
    /// Reads `range` of a shard's payload, or all of it if `range` is `None`. Corrupt bytes are
    /// requested once more, because they may have been altered in transit.
    pub(crate) async fn read_shard(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        let outcome = match self.read_once(key, range.clone()).await {
            Err(ReadFailure::Corrupt(what)) => {
                tracing::warn!(disk = %self.name, %key, %what, "retrying a corrupt read");
                self.read_once(key, range).await
            }
            outcome => outcome,
        };
        self.record_read(key, outcome)
    }

    pub(crate) async fn read_head(&self, key: &ShardKey) -> Result<ObjectHead, ShardError> {
        let front = self.get_front(key, HEAD_LEN).await;
        self.record_read(key, front.map(|(head, _)| head))
    }

    fn record_read<T>(
        &self,
        key: &ShardKey,
        outcome: Result<T, ReadFailure>,
    ) -> Result<T, ShardError> {
        let store = self.name.clone();
        match outcome {
            Err(ReadFailure::Bucket(Failure::Missing)) => {
                self.health.lock().succeeded();
                Err(ShardError::NotFound { store, key: Box::new(*key) })
            }
            Err(ReadFailure::Bucket(Failure::Archived(reason))) => {
                Err(self.found_archived(key, &reason))
            }
            Err(ReadFailure::Bucket(failure)) => Err(self.failed("read", failure)),
            Err(ReadFailure::Range { start, end, len }) => {
                Err(ShardError::Range { store, start, end, len })
            }
            Err(ReadFailure::Corrupt(what)) => {
                tracing::warn!(disk = %store, %what, %key, "shard is corrupt");
                self.health.lock().count(what.clone());
                Err(ShardError::Corrupt { store, key: Box::new(*key), what })
            }
            Ok(value) => {
                self.health.lock().succeeded();
                Ok(value)
            }
        }
    }

    /// Fetches the first `len` bytes of an object and checks its head.
    async fn get_front(
        &self,
        key: &ShardKey,
        len: u64,
    ) -> Result<(ObjectHead, Bytes), ReadFailure> {
        match self.bucket.get(&self.names.shard(key), 0..len).await {
            Ok(front) => {
                let head = self.check_head(&front, key).map_err(ReadFailure::Corrupt)?;
                Ok((head, front.bytes))
            }
            Err(Failure::PastEnd) => Err(ReadFailure::Corrupt("the object is empty".to_owned())),
            Err(failure) => Err(ReadFailure::Bucket(failure)),
        }
    }

    async fn read_once(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ReadFailure> {
        let plan = Plan::new(range.as_ref());
        let name = self.names.shard(key);
        let get_blocks = async {
            let Range { start, end } = plan.blocks.clone()?;
            Some(self.bucket.get(&name, HEAD_LEN + start..HEAD_LEN + end).await)
        };
        let (front, blocks) = tokio::join!(self.get_front(key, plan.from_start), get_blocks);
        let (head, front) = front?;
        let len = u64::from(head.payload_len);
        let Range { start, end } = range.unwrap_or(0..len);
        if start > end || end > len {
            return Err(ReadFailure::Range { start, end, len });
        }
        if start == end {
            return Ok(ShardRead { header: head.header, payload: Bytes::new() });
        }
        let verified = start / CHECK_LEN * CHECK_LEN..end.next_multiple_of(CHECK_LEN).min(len);
        // Received payload bytes, and their offset in the payload.
        let offset = plan.blocks.map_or(0, |blocks| blocks.start);
        let received = match blocks {
            None => front.slice(HEAD_BYTES..),
            Some(Ok(blocks)) => blocks.bytes,
            Some(Err(Failure::PastEnd)) => Bytes::new(),
            Some(Err(failure)) => return Err(ReadFailure::Bucket(failure)),
        };
        let within = |at: u64| usize::try_from(at).expect("a payload has at most 64 MiB");
        let wanted = within(verified.start - offset)..within(verified.end - offset);
        if received.len() < wanted.end {
            let reason = format!("the object ends before its payload, which has {len} bytes");
            return Err(ReadFailure::Corrupt(reason));
        }
        let bytes = received.slice(wanted);
        verify(&head, within(verified.start) / CHECK_BYTES, &bytes)
            .map_err(ReadFailure::Corrupt)?;
        let payload = bytes.slice(within(start - verified.start)..within(end - verified.start));
        Ok(ShardRead { header: head.header, payload })
    }

    fn check_head(&self, front: &ObjectRange, key: &ShardKey) -> Result<ObjectHead, String> {
        let head = ObjectHead::decode(&front.bytes).map_err(|error| error.to_string())?;
        if head.disk != self.id {
            return Err(format!("the object belongs to disk {}", head.disk));
        }
        if head.key != *key {
            return Err(format!("the object holds another shard ({})", head.key));
        }
        if front.object_len != head.object_len() {
            let (found, expected) = (front.object_len, head.object_len());
            return Err(format!("the object has {found} bytes, expected {expected}"));
        }
        Ok(head)
    }
}

/// Verifies payload bytes that begin with 64 KiB block `first_block`.
fn verify(head: &ObjectHead, first_block: usize, bytes: &[u8]) -> Result<(), String> {
    for (block, bytes) in (first_block..).zip(bytes.chunks(CHECK_BYTES)) {
        let (expected, found) = (head.checksums[block], crc32c(bytes));
        if found != expected {
            let start = block * CHECK_BYTES;
            return Err(format!(
                "payload block {block} (from payload byte {start}) has CRC-32C {found:#010x}, \
                 expected {expected:#010x}"
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_requests_only_the_blocks_that_it_needs() {
        const MIB: u64 = 1 << 20;
        assert_eq!(Plan::new(None).from_start, HEAD_LEN + PAYLOAD_MAX);
        for (range, payload_from_start, blocks) in [
            (0..1, CHECK_LEN, None),
            (100..CHECK_LEN + 1, 2 * CHECK_LEN, None),
            (MIB + 1..MIB + 2, 0, Some(MIB..MIB + CHECK_LEN)),
            (63 * MIB..u64::MAX, 0, Some(63 * MIB..64 * MIB)),
            // Invalid ranges need the head only.
            (5..5, 0, None),
            (Range { start: 7, end: 3 }, 0, None),
            (u64::MAX - 1..u64::MAX, 0, None),
            (PAYLOAD_MAX..PAYLOAD_MAX + 1, 0, None),
        ] {
            let from_start = HEAD_LEN + payload_from_start;
            assert_eq!(Plan::new(Some(&range)), Plan { from_start, blocks }, "{range:?}");
        }
    }
}
