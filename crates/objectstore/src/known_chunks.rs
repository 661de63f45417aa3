//! Remembers which chunks of recently written evidence have objects. One listing for each item then
//! replaces a read before each write. This process is the only writer of its disk.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use custos_core::ChunkIndex;
use custos_ports::{ShardError, ShardKey};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use crate::bucket_disk::BucketDisk;
use crate::limits::KNOWN_ITEMS_MAX;

/// The prefixes of evidence items with their chunks, the least recently used first.
pub(crate) type KnownItems = VecDeque<(String, Arc<KnownChunks>)>;

/// The chunks of one evidence item that may have objects. The other chunks have none.
#[derive(Debug, Default)]
pub(crate) struct KnownChunks {
    listed: OnceCell<()>,
    pub(crate) chunks: Mutex<BTreeSet<ChunkIndex>>,
}

impl BucketDisk {
    /// Returns the chunks of the evidence of `key`. A writer keeps the result until its write has
    /// ended, because a new listing could miss that write.
    pub(crate) async fn known_chunks(
        &self,
        key: &ShardKey,
    ) -> Result<Arc<KnownChunks>, ShardError> {
        let prefix = self.names.evidence(key.placement_group, key.evidence_id);
        let known = find_or_add(&mut self.known_items.lock(), &prefix);
        let list = || async {
            let objects = self.record("list", self.bucket.list_whole(&prefix).await)?;
            let keys = objects.iter().filter_map(|(name, _)| self.names.parse(name));
            known.chunks.lock().extend(keys.map(|key| key.chunk));
            Ok::<_, ShardError>(())
        };
        known.listed.get_or_try_init(list).await?;
        Ok(known)
    }
}

fn find_or_add(items: &mut KnownItems, prefix: &str) -> Arc<KnownChunks> {
    let found = items.iter().position(|(it, _)| it == prefix).and_then(|at| items.remove(at));
    let known = found.map_or_else(Arc::default, |(_, known)| known);
    while items.len() >= KNOWN_ITEMS_MAX
        && let Some(unused) = items.iter().position(|(_, it)| Arc::strong_count(it) == 1)
    {
        items.remove(unused);
    }
    items.push_back((prefix.to_owned(), known.clone()));
    known
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_items_without_a_running_write_are_forgotten() {
        let mut items = KnownItems::new();
        let writing = find_or_add(&mut items, "writing");
        for number in 0..2 * KNOWN_ITEMS_MAX {
            find_or_add(&mut items, &number.to_string());
        }
        assert_eq!(items.len(), KNOWN_ITEMS_MAX);
        assert!(Arc::ptr_eq(&writing, &find_or_add(&mut items, "writing")));
    }
}
