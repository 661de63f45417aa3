//! Computes the SHA-256 of several uploads at once (ADR 42).
//!
//! An upload leaves its bytes in a backlog and goes on. When enough uploads have a backlog to fill
//! the lanes of the kernel, or one needs its hash, that upload hashes for all of them. There is no
//! thread and no timer, so no upload waits for bytes that another has not yet received.

use std::{
    collections::VecDeque,
    sync::{Arc, Weak},
};

use bytes::{Buf, Bytes};
use custos_codec::EvidenceSha256;
use custos_kernels::{Features, Lanes};
use tokio::sync::{Mutex, OwnedMutexGuard};

/// Most bytes that an upload keeps only to hash them later.
const BACKLOG_BYTES_MAX: usize = 2 << 20;
/// Most pieces of a backlog, because each can keep a larger buffer alive.
const BACKLOG_PIECES_MAX: usize = 32;
/// Most bytes of each upload in one step. Their tasks wait for its end.
const STEP_BYTES_MAX: usize = 256 << 10;

/// The uploads of one gateway. Each holds a reference to it.
pub(crate) struct HashPool {
    lanes: Option<Lanes>,
    /// The streams that have a backlog and are not being hashed, oldest first.
    waiting: parking_lot::Mutex<VecDeque<Weak<Mutex<Stream>>>>,
}

#[derive(Default)]
struct Stream {
    sha256: EvidenceSha256,
    /// No piece is empty.
    backlog: VecDeque<Bytes>,
}

/// The SHA-256 of one upload.
pub(super) struct PooledSha256 {
    pool: Arc<HashPool>,
    stream: Arc<Mutex<Stream>>,
}

impl Default for HashPool {
    fn default() -> Self {
        Self { lanes: Lanes::new(Features::in_use()), waiting: parking_lot::Mutex::default() }
    }
}

impl HashPool {
    /// Hashes a part of this backlog, and of others if that pays.
    fn step(&self, own: OwnedMutexGuard<Stream>) {
        let mut streams = vec![own];
        self.remove(OwnedMutexGuard::mutex(&streams[0]));
        if let Some(lanes) = self.lanes {
            let mut waiting = self.waiting.lock();
            if waiting.len() + 1 >= lanes.streams_min() {
                let free = waiting.iter().filter_map(|it| it.upgrade()?.try_lock_owned().ok());
                streams.extend(free.take(lanes.width() - 1));
                waiting.retain(|it| !streams.iter().any(|s| is(it, OwnedMutexGuard::mutex(s))));
            }
        }
        let mut parts = Vec::with_capacity(streams.len());
        for stream in &mut streams {
            let Stream { sha256, backlog } = &mut **stream;
            parts.push((sha256.as_mut(), &backlog[0][..backlog[0].len().min(STEP_BYTES_MAX)]));
        }
        let before: Vec<_> = parts.iter().map(|it| it.0.hashed_bytes()).collect();
        match self.lanes.filter(|lanes| parts.len() >= lanes.streams_min()) {
            Some(lanes) => lanes.update(&mut parts),
            None => parts[..1].iter_mut().for_each(|(sha256, bytes)| sha256.update(bytes)),
        }
        for (mut stream, before) in streams.into_iter().zip(before) {
            let hashed = (stream.sha256.hashed_bytes() - before) as usize;
            stream.backlog[0].advance(hashed);
            stream.backlog.pop_front_if(|piece| piece.is_empty());
            if !stream.backlog.is_empty() {
                self.add(OwnedMutexGuard::mutex(&stream));
            }
        }
    }

    fn add(&self, stream: &Arc<Mutex<Stream>>) {
        self.waiting.lock().push_back(Arc::downgrade(stream));
    }

    fn remove(&self, stream: &Arc<Mutex<Stream>>) {
        self.waiting.lock().retain(|it| it.strong_count() > 0 && !is(it, stream));
    }
}

fn is(weak: &Weak<Mutex<Stream>>, stream: &Arc<Mutex<Stream>>) -> bool {
    weak.as_ptr() == Arc::as_ptr(stream)
}

impl PooledSha256 {
    pub(super) fn new(pool: &Arc<HashPool>, sha256: EvidenceSha256) -> Self {
        let stream = Arc::new(Mutex::new(Stream { sha256, ..Stream::default() }));
        Self { pool: pool.clone(), stream }
    }

    /// Takes the next bytes.
    pub(super) async fn update(&mut self, bytes: Bytes) {
        if !bytes.is_empty() {
            let mut stream = self.stream.lock().await;
            stream.backlog.push_back(bytes);
            if stream.backlog.len() == 1 {
                self.pool.add(&self.stream);
            }
        }
        self.hash_down_to(BACKLOG_BYTES_MAX).await;
    }

    /// Returns the state after all bytes.
    pub(super) async fn state(&mut self) -> EvidenceSha256 {
        self.hash_down_to(0).await;
        self.stream.lock().await.sha256.clone()
    }

    async fn hash_down_to(&self, bytes_max: usize) {
        let mut has_yielded = false;
        loop {
            let stream = self.stream.clone().lock_owned().await;
            let bytes: usize = stream.backlog.iter().map(Bytes::len).sum();
            if bytes == 0 {
                return;
            }
            if has_yielded || !self.can_fill_more_lanes() {
                self.pool.step(stream);
                has_yielded = false;
            } else if bytes > bytes_max || stream.backlog.len() > BACKLOG_PIECES_MAX {
                // Uploads whose bytes have arrived get their turn first.
                drop(stream);
                tokio::task::yield_now().await;
                has_yielded = true;
            } else {
                return;
            }
        }
    }

    fn can_fill_more_lanes(&self) -> bool {
        let uploads = Arc::strong_count(&self.pool) - 1;
        let lanes = self.pool.lanes.filter(|lanes| uploads >= lanes.streams_min());
        lanes.is_some_and(|lanes| self.pool.waiting.lock().len() < lanes.width().min(uploads))
    }
}

impl Drop for PooledSha256 {
    fn drop(&mut self) {
        self.pool.remove(&self.stream);
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use sha2::Digest;

    use super::*;

    fn pools() -> [Arc<HashPool>; 3] {
        ["", "sha", "sha,avx2"].map(|mask| {
            let lanes = Lanes::new(Features::detect().without(mask).unwrap());
            Arc::new(HashPool { lanes, ..HashPool::default() })
        })
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 4)]
    async fn concurrent_uploads_get_their_own_hashes_while_others_stall_or_end() {
        for pool in pools() {
            let mut stalled = PooledSha256::new(&pool, EvidenceSha256::new());
            let uploads = (0..24).map(|seed| {
                let pooled = PooledSha256::new(&pool, EvidenceSha256::new());
                tokio::spawn(upload(pooled, seed))
            });
            let uploads: Vec<_> = uploads.collect();
            stalled.update("stalled".into()).await;
            futures::future::try_join_all(uploads).await.unwrap();
            assert_eq!(stalled.state().await.finalize().0[..], sha2::Sha256::digest("stalled")[..]);
        }
    }

    async fn upload(mut pooled: PooledSha256, seed: u64) {
        let (mut rng, mut reference) = (fastrand::Rng::with_seed(seed), sha2::Sha256::new());
        for piece in 1..rng.usize(50..120) {
            let len_max = 1 << rng.u8(..20);
            let mut bytes = vec![rng.u8(..); rng.usize(..len_max)];
            bytes.iter_mut().step_by(61).for_each(|byte| *byte = rng.u8(..));
            reference.update(&bytes);
            pooled.update(bytes.into()).await;
            assert!(pooled.stream.lock().await.backlog.len() <= BACKLOG_PIECES_MAX);
            if piece % 45 == 0 {
                let hash = pooled.state().await.finalize();
                assert_eq!(hash.0[..], reference.clone().finalize()[..], "seed {seed}");
            }
        }
    }

    #[test]
    fn a_lone_upload_neither_waits_nor_keeps_bytes() {
        for pool in pools() {
            let mut pooled = PooledSha256::new(&pool, EvidenceSha256::new());
            let bytes = Bytes::from(vec![1; 1 << 20]);
            assert!(pooled.update(bytes.clone()).now_or_never().is_some());
            assert!(bytes.is_unique());
            assert_eq!(pooled.state().now_or_never().unwrap().hashed_bytes(), 1 << 20);
        }
    }
}
