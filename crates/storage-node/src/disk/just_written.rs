use std::collections::VecDeque;
use std::time::Duration;

use custos_codec::{ManifestEntry, ShardHeader};
use custos_core::{ChunkIndex, ManifestRoot, ShardKey};
use custos_ledger::holdings::HoldingRequest;
use parking_lot::Mutex;
use tokio::time::Instant;

const SHARDS_MAX: usize = 64;
const AGE_MAX: Duration = Duration::from_secs(1);

/// The shards of small evidence that a disk has just synced. Signing for them needs no listing.
#[derive(Default)]
pub(super) struct JustWritten(Mutex<VecDeque<(Instant, HoldingRequest)>>);

impl JustWritten {
    /// Notes a durable shard if its chunk is the first and is not full, and thus the only one.
    pub(super) fn add(&self, key: ShardKey, header: &[u8]) {
        let ShardKey { placement_group, evidence_id, chunk: ChunkIndex(0), slot, .. } = key else {
            return;
        };
        let Ok(header) = ShardHeader::decode(header) else { return };
        if header.plain_len == header.chunk_size.bytes() || header.salt != key.salt {
            return;
        }
        let ManifestEntry { salt, digest } = header.entry();
        let manifest = ManifestRoot { chunks: 1, salt: Some(salt), digest, recovery_bytes: 0 };
        let mut shards = self.0.lock();
        shards.truncate(SHARDS_MAX - 1);
        shards.push_front((
            Instant::now(),
            HoldingRequest { placement_group, evidence_id, slot, manifest },
        ));
    }

    /// Returns, once, whether the only shard that `request` asks for was just written.
    pub(super) fn take(&self, request: &HoldingRequest) -> bool {
        let mut shards = self.0.lock();
        let found = shards.iter().position(|(_, it)| it == request);
        found.and_then(|at| shards.remove(at)).is_some_and(|(at, _)| at.elapsed() < AGE_MAX)
    }

    pub(super) fn clear(&self) {
        self.0.lock().clear();
    }
}
