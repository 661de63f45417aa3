use std::{iter::Peekable, vec::IntoIter};

use custos_core::{ChunkIndex, EvidenceId, PlacementGroupId};
use custos_ports::{ShardEntry, ShardError, ShardKey};
use tracing::warn;

use crate::{misplaced_shards::ListedShard, stores::StoreAccess};

const PAGE_ITEMS: usize = 256;
/// A store may return this many pages, and one more for each [`CHUNKS_PER_PAGE_MIN`] chunks. Without
/// a limit, one storage node could keep a listing going forever.
const FIRST_PAGES_MAX: u32 = 2;
const CHUNKS_PER_PAGE_MIN: u32 = 64;

/// Lists the shards of an upload on one store, page by page in the order of chunks.
pub(super) struct Listing {
    store: StoreAccess,
    upload: (PlacementGroupId, EvidenceId),
    after: Option<ShardKey>,
    page: Peekable<IntoIter<ShardEntry>>,
    has_more: bool,
    pages: u32,
}

impl Listing {
    pub(super) fn new(store: StoreAccess, upload: (PlacementGroupId, EvidenceId)) -> Self {
        let page = Vec::new().into_iter().peekable();
        Self { store, upload, after: None, page, has_more: true, pages: 0 }
    }

    /// Returns the shards of a chunk. Chunks must be requested in ascending order. After an error,
    /// the store lists no more shards.
    pub(super) async fn take_chunk(&mut self, chunk: ChunkIndex) -> Vec<ListedShard> {
        let mut found = Vec::new();
        loop {
            while let Some(entry) = self.page.next_if(|entry| entry.key.chunk <= chunk) {
                self.after = Some(entry.key);
                if entry.key.chunk == chunk {
                    found.push(ListedShard { disk: self.store.disk(), entry });
                }
            }
            if self.page.peek().is_some() || !self.has_more {
                return found;
            }
            self.pages += 1;
            if self.pages > FIRST_PAGES_MAX + chunk.0 / CHUNKS_PER_PAGE_MIN {
                warn!(store = self.store.name(), "too many shards listed for an upload");
                self.has_more = false;
            } else if let Err(error) = self.next_page().await {
                warn!(%error, "cannot list the shards of an upload");
                self.has_more = false;
            }
        }
    }

    async fn next_page(&mut self) -> Result<(), ShardError> {
        let (placement_group, evidence_id) = self.upload;
        let page = self.store.list(placement_group, evidence_id, self.after, PAGE_ITEMS).await?;
        self.has_more = page.more;
        self.page = page.items.into_iter().peekable();
        Ok(())
    }
}
