use std::{
    collections::{HashMap, VecDeque},
    ops::Range,
    sync::Arc,
};

use bytes::Bytes;
use custos_codec::EvidenceManifest;
use custos_core::{EvidenceId, ShardKey};
use custos_ports::{ShardError, ShardPieces};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::recently_read::RecentlyRead;

const KEPT_BYTES_MAX: u64 = 64 << 20;
const KEPT_READS_MAX: usize = 256;

/// The latest reads of evidence that has several viewers. They are still encrypted, so each viewer
/// needs its own key from the ledger and verifies each frame. Only manifests and outboards are kept
/// after the last viewer.
#[derive(Default)]
pub(crate) struct SharedReads {
    state: Arc<Mutex<State>>,
    pub(super) manifests: RecentlyRead<Arc<EvidenceManifest>>,
    pub(super) outboards: RecentlyRead<Bytes>,
}

#[derive(Default)]
struct State {
    /// The number of viewers, and the manifest that the first of them has read.
    viewers: HashMap<EvidenceId, (usize, SharedManifest)>,
    /// Oldest first.
    reads: VecDeque<SharedRead>,
}

type SharedManifest = Arc<OnceCell<Arc<EvidenceManifest>>>;

struct SharedRead {
    key: ShardKey,
    range: Range<u64>,
    result: Arc<OnceCell<ShardPieces>>,
}

/// Counts as a viewer until it is dropped.
pub(super) struct Viewer {
    state: Arc<Mutex<State>>,
    evidence_id: EvidenceId,
    pub(super) manifest: SharedManifest,
}

impl SharedReads {
    pub(super) fn join(&self, evidence_id: EvidenceId) -> Viewer {
        let mut state = self.state.lock();
        let (count, manifest) = state.viewers.entry(evidence_id).or_default();
        *count += 1;
        Viewer { state: self.state.clone(), evidence_id, manifest: manifest.clone() }
    }

    /// Returns the result of the same read by another viewer, or runs `read`. If the read of the
    /// other viewer fails or is cancelled, this one runs.
    pub(super) async fn read(
        &self,
        key: ShardKey,
        range: Range<u64>,
        read: impl Future<Output = Result<ShardPieces, ShardError>>,
    ) -> Result<ShardPieces, ShardError> {
        let shared = self.state.lock().find_or_add(key, range);
        match shared {
            Some(result) => result.get_or_try_init(|| read).await.cloned(),
            None => read.await,
        }
    }
}

impl State {
    fn find_or_add(
        &mut self,
        key: ShardKey,
        range: Range<u64>,
    ) -> Option<Arc<OnceCell<ShardPieces>>> {
        if let Some(read) = self.reads.iter().find(|it| it.key == key && it.range == range) {
            return Some(read.result.clone());
        }
        self.viewers.get(&key.evidence_id).filter(|(count, _)| *count > 1)?;
        let result = Arc::new(OnceCell::new());
        self.reads.push_back(SharedRead { key, range, result: result.clone() });
        while self.reads.len() > KEPT_READS_MAX || self.bytes() > KEPT_BYTES_MAX {
            self.reads.pop_front();
        }
        Some(result)
    }

    fn bytes(&self) -> u64 {
        self.reads.iter().map(|read| read.range.end - read.range.start).sum()
    }
}

impl Drop for Viewer {
    fn drop(&mut self) {
        let State { viewers, reads } = &mut *self.state.lock();
        let (count, _) = viewers.get_mut(&self.evidence_id).expect("counted when it joined");
        *count -= 1;
        if *count == 0 {
            viewers.remove(&self.evidence_id);
            reads.retain(|read| read.key.evidence_id != self.evidence_id);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{cell::Cell, future::pending};

    use custos_core::{ChunkIndex, PlacementGroupId, Salt, ShardSlot};
    use futures::FutureExt;

    use super::*;

    const KEY: ShardKey = ShardKey {
        placement_group: PlacementGroupId(1),
        evidence_id: EvidenceId::from_bytes([1; 16]),
        chunk: ChunkIndex(0),
        slot: ShardSlot(0),
        salt: Salt([2; 16]),
    };

    /// Returns whether the store was read.
    fn reads_store(shared: &SharedReads, range: Range<u64>) -> bool {
        let was_read = Cell::new(false);
        let read = shared.read(KEY, range, async {
            was_read.set(true);
            Ok(ShardPieces { header: Bytes::new(), pieces: Vec::new() })
        });
        read.now_or_never().expect("ready").expect("read");
        was_read.get()
    }

    #[test]
    fn reads_are_shared_only_while_evidence_has_several_viewers() {
        let shared = SharedReads::default();
        let twice = |range: Range<u64>| [range.clone(), range].map(|it| reads_store(&shared, it));
        let first = shared.join(KEY.evidence_id);
        assert_eq!(twice(0..9), [true, true]);
        let second = shared.join(KEY.evidence_id);
        assert_eq!([twice(0..9), twice(0..8)], [[true, false]; 2]);
        drop((first, second));
        assert_eq!(twice(0..9), [true, true]);
    }

    #[test]
    fn i10_old_reads_are_dropped_and_a_cancelled_read_blocks_nobody() {
        let shared = SharedReads::default();
        let _viewers = [(); 2].map(|()| shared.join(KEY.evidence_id));
        assert!(shared.read(KEY, 0..9, pending()).now_or_never().is_none());
        assert!(reads_store(&shared, 0..9));
        assert!(reads_store(&shared, 0..KEPT_BYTES_MAX));
        assert!(reads_store(&shared, 0..9));
    }
}
