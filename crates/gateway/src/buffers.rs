use std::{
    collections::HashMap,
    ops::{Deref, DerefMut},
    sync::{Arc, Weak},
    time::Duration,
};

use bytes::Bytes;
use custos_core::ErrorKind;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::GatewayError;

/// Buffers are page-aligned, so that a disk can write them without a copy.
const ALIGNMENT: usize = 4096;
/// Unit in which the semaphore counts memory.
const BLOCK_BYTES: usize = 64 << 10;
/// The whole budget has this many shares, so that one client cannot hold all of it.
const SHARES: usize = 2;

/// A fixed budget of page-aligned transfer buffers (invariant I10).
///
/// Buffers are reused, because the first access to new memory is slow on virtual machines.
#[derive(Clone)]
pub(crate) struct BufferPool {
    shared: Arc<Shared>,
    /// The part of the budget that the client of this handle may use.
    share: Arc<Semaphore>,
}

struct Shared {
    budget: Arc<Semaphore>,
    /// The shares that are in use, by client.
    shares: Mutex<HashMap<String, Weak<Semaphore>>>,
    /// Size of a share.
    limit_bytes: usize,
    wait_max: Duration,
    free: Mutex<Free>,
}

/// Memory that no buffer uses.
#[derive(Default)]
struct Free {
    storages: Vec<Vec<u8>>,
    /// Bytes of all allocated memory, free or in use.
    allocated: usize,
}

impl BufferPool {
    pub(crate) fn new(limit_bytes: usize, wait_max: Duration) -> Self {
        let budget = Arc::new(Semaphore::new(limit_bytes / BLOCK_BYTES * SHARES));
        let shared = Shared {
            budget,
            shares: Mutex::default(),
            limit_bytes,
            wait_max,
            free: Mutex::default(),
        };
        Self { shared: Arc::new(shared), share: new_share(limit_bytes) }
    }

    /// Returns the same pool with the share of `client`.
    pub(crate) fn share_of(&self, client: &str) -> Self {
        let mut shares = self.shared.shares.lock();
        let share = shares.get(client).and_then(Weak::upgrade).unwrap_or_else(|| {
            shares.retain(|_, share| share.strong_count() > 0);
            let share = new_share(self.shared.limit_bytes);
            shares.insert(client.to_owned(), Arc::downgrade(&share));
            share
        });
        Self { shared: self.shared.clone(), share }
    }

    /// Returns the limit that `count` buffers of `len` bytes need.
    pub(crate) fn limit_for(count: usize, len: usize) -> usize {
        count * (len + ALIGNMENT).next_multiple_of(BLOCK_BYTES)
    }

    /// Returns whether the share or the whole budget is nearly used up.
    pub(crate) fn is_short(&self) -> bool {
        self.free_bytes() < self.shared.limit_bytes / 4
    }

    /// Returns whether less than half of a share is free.
    pub(crate) fn is_half_used(&self) -> bool {
        self.free_bytes() < self.shared.limit_bytes / 2
    }

    fn free_bytes(&self) -> usize {
        self.share.available_permits().min(self.shared.budget.available_permits()) * BLOCK_BYTES
    }

    /// Waits for a buffer of `len` bytes. Its content is unspecified.
    pub(crate) async fn acquire(&self, len: usize) -> Result<Buffer, GatewayError> {
        let reservation = self.reserve(len + ALIGNMENT).await?;
        let storage = self.reuse(len + ALIGNMENT);
        let start = storage.as_ptr().align_offset(ALIGNMENT);
        Ok(Buffer { storage, start, len, pool: self.clone(), _reservation: reservation })
    }

    /// Waits for a part of the budget, for memory outside the pool.
    pub(crate) async fn reserve(&self, len: usize) -> Result<Reservation, GatewayError> {
        let Shared { budget, limit_bytes, wait_max, .. } = &*self.shared;
        let blocks = len.div_ceil(BLOCK_BYTES);
        if blocks > limit_bytes / BLOCK_BYTES {
            let reason = format!("{len} bytes exceed the buffer limit of {limit_bytes}");
            return Err(GatewayError::internal(reason));
        }
        let blocks = u32::try_from(blocks).map_err(GatewayError::internal)?;
        // The share comes first, so that a client beyond its share does not queue before others.
        let (share, budget) = (self.share.clone(), budget.clone());
        let acquire = async {
            [share.acquire_many_owned(blocks).await, budget.acquire_many_owned(blocks).await]
        };
        match tokio::time::timeout(*wait_max, acquire).await {
            Ok(permits) => Ok(Reservation { permits: permits.map(|it| it.expect("never closed")) }),
            Err(_) => {
                let message = format!(
                    "the transfer buffers are in use: {} MiB for this certificate, or {SHARES} \
                     times as much for all; retry with fewer calls",
                    limit_bytes >> 20
                );
                Err(GatewayError::new(ErrorKind::Exhausted, message))
            }
        }
    }

    fn reuse(&self, len: usize) -> Vec<u8> {
        let mut free = self.shared.free.lock();
        // Much larger memory would waste bytes that the budget does not count.
        let fits = |storage: &Vec<u8>| (len..=len + len / 4).contains(&storage.len());
        if let Some(at) = free.storages.iter().position(fits) {
            return free.storages.swap_remove(at);
        }
        while free.allocated + len > self.shared.limit_bytes
            && let Some(unused) = free.storages.pop()
        {
            free.allocated -= unused.len();
        }
        free.allocated += len;
        drop(free);
        vec![0; len]
    }
}

fn new_share(limit_bytes: usize) -> Arc<Semaphore> {
    Arc::new(Semaphore::new(limit_bytes / BLOCK_BYTES))
}

/// A part of the budget. It is released on drop.
pub(crate) struct Reservation {
    /// Of the share and of the whole budget.
    permits: [OwnedSemaphorePermit; 2],
}

impl Reservation {
    /// Reduces the reservation to `len` bytes.
    pub(crate) fn shrink(&mut self, len: usize) {
        for permit in &mut self.permits {
            let surplus = permit.num_permits().saturating_sub(len.div_ceil(BLOCK_BYTES));
            drop(permit.split(surplus));
        }
    }
}

/// Returns shared bytes that drop `guard` with their last view.
pub(crate) fn with_guard(
    bytes: impl AsRef<[u8]> + Send + 'static,
    guard: impl Send + 'static,
) -> Bytes {
    struct Guarded<B, G> {
        bytes: B,
        _guard: G,
    }

    impl<B: AsRef<[u8]>, G> AsRef<[u8]> for Guarded<B, G> {
        fn as_ref(&self) -> &[u8] {
            self.bytes.as_ref()
        }
    }

    Bytes::from_owner(Guarded { bytes, _guard: guard })
}

/// A buffer. Its memory returns to the pool when the last view of it is dropped.
pub(crate) struct Buffer {
    storage: Vec<u8>,
    start: usize,
    len: usize,
    pool: BufferPool,
    _reservation: Reservation,
}

impl Buffer {
    pub(crate) fn freeze(self) -> Bytes {
        Bytes::from_owner(self)
    }
}

impl Deref for Buffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.storage[self.start..][..self.len]
    }
}

impl DerefMut for Buffer {
    fn deref_mut(&mut self) -> &mut [u8] {
        &mut self.storage[self.start..][..self.len]
    }
}

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Drop for Buffer {
    fn drop(&mut self) {
        let storage = std::mem::take(&mut self.storage);
        self.pool.shared.free.lock().storages.push(storage);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pool(limit_bytes: usize) -> BufferPool {
        BufferPool::new(limit_bytes, Duration::from_millis(1))
    }

    #[tokio::test]
    async fn i10_a_pool_never_exceeds_its_limit() {
        let pool = pool(4 << 20);
        let first = pool.acquire(2 << 20).await.expect("fits");
        assert_eq!(first.as_ptr().align_offset(ALIGNMENT), 0);
        let error = pool.acquire(3 << 20).await.err().expect("in use");
        assert_eq!(error.kind(), ErrorKind::Exhausted);
        drop(first);
        pool.acquire(3 << 20).await.expect("free again");
        let error = pool.acquire(4 << 20).await.err().expect("too large with its alignment");
        assert_eq!(error.kind(), ErrorKind::Internal);
    }

    #[tokio::test]
    async fn limit_for_three_buffers_allows_exactly_three() {
        let len = (5 << 20) + 17;
        let pool = pool(BufferPool::limit_for(3, len));
        let mut buffers = Vec::new();
        for _ in 0..3 {
            buffers.push(pool.acquire(len).await.expect("fits"));
        }
        assert!(pool.acquire(len).await.is_err());
    }

    #[tokio::test]
    async fn shrinking_a_reservation_releases_the_surplus() {
        let pool = pool(4 << 20);
        let mut reservation = pool.reserve(4 << 20).await.expect("fits");
        assert!(pool.is_half_used());
        reservation.shrink(1 << 20);
        assert!(!pool.is_half_used());
        pool.reserve(3 << 20).await.expect("released");
        assert!(pool.reserve(4 << 20).await.is_err());
    }

    #[tokio::test]
    async fn a_buffer_is_free_when_its_last_view_is_dropped() {
        let pool = pool(4 << 20);
        let mut buffer = pool.acquire(3 << 20).await.expect("fits");
        buffer[7] = 42;
        let view = buffer.freeze().slice(7..8);
        assert!(pool.acquire(3 << 20).await.is_err());
        assert_eq!(view.as_ref(), [42]);
        drop(view);
        pool.acquire(3 << 20).await.expect("free again");
    }
}
