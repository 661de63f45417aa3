//! Verifies the whole custody log from its public tiles, and recomputes which evidence must be
//! present (invariants I4, I5). That needs no certificate. [`Audit::check_destructions`] and
//! [`Cosigned`] add the checks that need an auditor or a witness.

mod destructions;
mod facts;
mod records;
#[cfg(test)]
mod tests;
mod trail;
mod witnesses;

use std::{
    collections::{BTreeSet, HashMap},
    path::Path,
    pin::pin,
};

use bytes::{Buf, BufMut, Bytes};
use custos_core::EvidenceId;
use custos_fsutil::{Readers, write_atomically};
use custos_transport::{WebClient, WebError};
use custos_verify::{
    Invalid,
    entry::{Leaf, action},
    key_set::{KeySet, Trust},
    merkle::{GrowingTree, leaf_hash},
    note::Checkpoint,
    tiles::{self, TILE_WIDTH, Tile},
};
use futures::{StreamExt, stream};

use self::trail::Trail;
pub use self::{
    destructions::{Check, Destruction},
    witnesses::Cosigned,
};
use crate::ClientError;

const MAGIC: &[u8] = b"custos audit v2\n";
/// Starts a state without a trail.
const MAGIC_V1: &[u8] = b"custos audit v1\n";
/// Largest tile of entries: 256 of at most 64 KiB.
const TILE_BYTES_MAX: usize = 17 << 20;
/// Tiles that are requested at a time.
const TILES_AHEAD: usize = 4;

/// What follows from the entries that were verified so far.
#[derive(Debug, Clone, Default)]
pub struct Audit {
    tree: GrowingTree,
    last_time_ms: i64,
    destroyed: u64,
    /// For each item, the end of its retention, and whether its destruction is authorized.
    present: HashMap<[u8; 16], (i64, bool)>,
    trail: Trail,
    /// The authorizations of the destructions that have passed all checks.
    passed: BTreeSet<u64>,
    /// The state is of version 1, so the next update reads all entries again.
    lacks_trail: bool,
}

fn unreachable(WebError { url, reason }: WebError) -> ClientError {
    ClientError::Connect { endpoint: url, reason }
}

impl Audit {
    /// Returns the number of verified entries.
    #[must_use]
    pub fn entries(&self) -> u64 {
        self.tree.size()
    }

    /// Returns the number of items that were destroyed by a disposition after their retention.
    #[must_use]
    pub fn destroyed(&self) -> u64 {
        self.destroyed
    }

    /// Returns the items that were sealed and not destroyed.
    pub fn present(&self) -> impl ExactSizeIterator<Item = EvidenceId> {
        self.present.keys().copied().map(EvidenceId::from_bytes)
    }

    /// Verifies the new entries of the log at `url`, and calls `progress` with the numbers of the
    /// verified and of all entries. Returns the checkpoint.
    ///
    /// # Errors
    /// The log is unreachable, is not signed with `keys`, does not continue the verified entries,
    /// or breaks a rule.
    pub async fn update(
        mut self,
        url: &str,
        keys: &KeySet,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<(Self, Checkpoint), ClientError> {
        let web = WebClient::new(TILE_BYTES_MAX);
        let get = async |path: String| web.get(&format!("{url}/{path}")).await.map_err(unreachable);
        let text = |bytes: Bytes| String::from_utf8_lossy(&bytes).into_owned();
        let note = text(get("checkpoint".to_owned()).await?);
        let trust = Trust::new(keys.clone()).follow(&text(get("key-sets".to_owned()).await?))?;
        let (checkpoint, _) =
            trust.accept(&note).map_err(|it| Invalid(format!("checkpoint: {it}")))?;

        let (start, end, earlier_root) = (self.entries(), checkpoint.size, self.tree.root());
        if self.lacks_trail {
            self = Self::default();
        }
        let first = self.entries();
        let mut is_continued = first == start;
        let tiles = (first / TILE_WIDTH..end.div_ceil(TILE_WIDTH)).filter(|_| first < end);
        let tiles = tiles.map(|index| Tile {
            level: None,
            index,
            width: TILE_WIDTH.min(end - index * TILE_WIDTH),
        });
        let fetch = async |tile: Tile| (tile, get(tile.to_string()).await);
        let mut tiles = pin!(stream::iter(tiles).map(fetch).buffered(TILES_AHEAD));
        // A rule counts as broken only if the signed root covers the entry.
        let mut broken = Ok(());
        while let Some((tile, bundle)) = tiles.next().await {
            let bundle = bundle?;
            let leaves = tiles::entries(&bundle, tile.width)
                .map_err(|it| Invalid(format!("{tile}: {it}")))?;
            for (leaf, index) in leaves.into_iter().zip(tile.index * TILE_WIDTH..) {
                if index >= first {
                    let checked =
                        self.push(leaf).map_err(|it| Invalid(format!("entry {index}: {it}")));
                    broken = broken.and(checked);
                    is_continued |= self.entries() == start && self.tree.root() == earlier_root;
                }
            }
            progress(self.entries(), end);
        }
        if !is_continued || (self.entries(), self.tree.root()) != (end, checkpoint.root) {
            let reason = match trust.keys.restored.filter(|it| it.from.size < start) {
                Some(it) => format!(
                    "the ledger was restored from a backup of {} entries, but {start} were \
                     verified before; keep the state file as evidence, and start a new one",
                    it.from.size
                ),
                None if start == 0 => "the entries do not match the signed checkpoint".to_owned(),
                None => format!(
                    "the signed log of {end} entries does not continue the {start} that were \
                     verified before: it was cut or rewritten, or its tiles are false"
                ),
            };
            return Err(Invalid(reason).into());
        }
        broken?;
        Ok((self, checkpoint))
    }

    fn push(&mut self, bytes: &[u8]) -> Result<(), Invalid> {
        let position = self.tree.size();
        self.tree.push(leaf_hash(bytes));
        let broken = |reason: &str| Err(Invalid(reason.to_owned()));
        let leaf = Leaf::parse(bytes)?;
        let Leaf { index, time_ms, action, evidence_id, sealed, .. } = leaf;
        if index != position || time_ms < std::mem::replace(&mut self.last_time_ms, time_ms) {
            return broken("has a wrong index, or is dated before the previous entry");
        }
        self.trail.push(&leaf).or_else(broken)?;
        let Some(id) = evidence_id else { return Ok(()) };
        match (action, self.present.get(&id).copied(), sealed) {
            (action::SEALED, None, Some(sealed)) => {
                self.present.insert(id, (sealed.retain_until_ms, false));
            }
            (action::SEALED, ..) => return broken("seals evidence a second time"),
            (action::DISPOSITION_EXECUTED, Some((until, _)), _) if time_ms >= until => {
                self.present.insert(id, (until, true));
            }
            (action::DISPOSITION_EXECUTED, ..) => {
                return broken("authorizes a destruction before the end of the retention");
            }
            (action::DESTROYED, Some((_, true)), _) => {
                self.present.remove(&id);
                self.destroyed += 1;
            }
            (action::DESTROYED, ..) => return broken("destroys evidence without a disposition"),
            _ => {}
        }
        Ok(())
    }

    /// Reads a state file. A missing one starts a new audit.
    ///
    /// # Errors
    /// It cannot be read or is damaged.
    pub fn load(path: &Path) -> Result<Self, ClientError> {
        let bytes = match std::fs::read(path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(Self::default());
            }
            read => read.map_err(|source| ClientError::File { path: path.to_owned(), source })?,
        };
        let damaged = || Invalid(format!("{}: is not the state of an audit", path.display()));
        Ok(Self::decode(&bytes).ok_or_else(damaged)?)
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let (body, hash) = bytes.split_last_chunk::<32>()?;
        let lacks_trail = body.starts_with(MAGIC_V1);
        let magic = if lacks_trail { MAGIC_V1 } else { MAGIC };
        let mut body = body.strip_prefix(magic).filter(|_| blake3::hash(body) == *hash)?;
        let size = body.try_get_u64().ok()?;
        let (last_time_ms, destroyed) = (body.try_get_i64().ok()?, body.try_get_u64().ok()?);
        let peaks = body.split_off(..size.count_ones() as usize * 32)?.as_chunks().0.to_vec();
        let (mut trail, mut passed) = Default::default();
        if !lacks_trail {
            trail = Trail::decode(&mut body).ok()?;
            passed = (0..body.try_get_u64().ok()?)
                .map(|_| body.try_get_u64().ok())
                .collect::<Option<_>>()?;
        }
        let item = |item: &[u8; 25]| {
            let (id, mut rest) = item.split_first_chunk().expect("16 of 25 bytes");
            (*id, (rest.get_i64(), rest.get_u8() == 1))
        };
        let present = body.as_chunks().0.iter().map(item).collect();
        let tree = GrowingTree::resume(size, peaks)?;
        Some(Self { tree, last_time_ms, destroyed, present, trail, passed, lacks_trail })
    }

    /// Replaces a state file atomically.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn save(&self, path: &Path) -> Result<(), ClientError> {
        let mut bytes = if self.lacks_trail { MAGIC_V1 } else { MAGIC }.to_vec();
        bytes.put_u64(self.entries());
        bytes.put_i64(self.last_time_ms);
        bytes.put_u64(self.destroyed);
        bytes.put_slice(self.tree.peaks().as_flattened());
        if !self.lacks_trail {
            self.trail.encode(&mut bytes);
            bytes.put_u64(self.passed.len() as u64);
            self.passed.iter().for_each(|index| bytes.put_u64(*index));
        }
        for (id, (until, is_authorized)) in &self.present {
            bytes.put_slice(id);
            bytes.put_i64(*until);
            bytes.put_u8((*is_authorized).into());
        }
        let hash = blake3::hash(&bytes);
        bytes.put_slice(hash.as_bytes());
        write_atomically(path, &bytes, Readers::Everyone)
            .map_err(|source| ClientError::File { path: path.to_owned(), source })
    }
}
