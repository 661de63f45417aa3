//! The custody log.
//!
//! - `0x03` → number of entries (u64).
//! - `0x30 ‖ index (u64)` → canonical bytes of the leaf.
//! - `0x31 ‖ index (u64)` → `CustodyPrivate`, which can be deleted without the leaf.
//! - `0x32 ‖ level (u8) ‖ index (u64)` → hash of the complete subtree over the leaves
//!   `index << level .. (index + 1) << level`.
//! - `0x33 ‖ evidence ID ‖ index (u64)` → empty: the entries about one evidence item.
//! - `0x34 ‖ kind/ID ‖ 0x00 ‖ index (u64)` → empty: the entries about one record.

use custos_core::{EvidenceId, LogIndex};

use crate::{
    Kv, KvRead,
    merkle::{self, Hash, Nodes},
    stored::{load_number, prefix, save_number, scan_from},
};

const SIZE_KEY: [u8; 1] = [prefix::LOG_SIZE];

/// Returns the number of entries.
pub(crate) fn size(kv: &impl KvRead) -> u64 {
    load_number(kv, &SIZE_KEY)
}

/// Appends an entry, whose index must be [`size`], and updates the Merkle tree.
pub(crate) fn push(
    kv: &mut impl Kv,
    index: LogIndex,
    evidence_id: Option<EvidenceId>,
    leaf: Vec<u8>,
    private: Vec<u8>,
) {
    grow_tree(kv, index.0, merkle::leaf_hash(&leaf));
    kv.put(&numbered(&[prefix::LOG_LEAF], index), leaf);
    kv.put(&numbered(&[prefix::LOG_PRIVATE], index), private);
    if let Some(id) = evidence_id {
        kv.put(&numbered(&of_evidence(id), index), Vec::new());
    }
    save_number(kv, &SIZE_KEY, index.0 + 1);
}

/// Returns the canonical bytes of an entry.
pub(crate) fn leaf(kv: &impl KvRead, index: LogIndex) -> Option<Vec<u8>> {
    kv.get(&numbered(&[prefix::LOG_LEAF], index))
}

/// Returns the canonical bytes of up to `limit` entries, from `from` on.
pub(crate) fn leaves(kv: &impl KvRead, from: LogIndex, limit: usize) -> Vec<Vec<u8>> {
    let found = scan_from(kv, &[prefix::LOG_LEAF], &numbered(&[prefix::LOG_LEAF], from), limit);
    found.into_iter().map(|(_, leaf)| leaf).collect()
}

/// Returns the private part of an entry, unless it was deleted.
pub(crate) fn private(kv: &impl KvRead, index: LogIndex) -> Option<Vec<u8>> {
    kv.get(&numbered(&[prefix::LOG_PRIVATE], index))
}

/// Returns up to `limit` private parts, from `from` on.
pub(crate) fn privates(kv: &impl KvRead, from: LogIndex, limit: usize) -> Vec<(LogIndex, Vec<u8>)> {
    let prefix = [prefix::LOG_PRIVATE];
    let found = scan_from(kv, &prefix, &numbered(&prefix, from), limit);
    found.into_iter().map(|(key, private)| (index_of(&key), private)).collect()
}

/// Adds an entry to the entries about a record.
pub(crate) fn enter_record(kv: &mut impl Kv, path: &str, index: LogIndex) {
    kv.put(&numbered(&of_record(path), index), Vec::new());
}

/// Returns the indexes of up to `limit` entries about an evidence item, from `from` on.
pub(crate) fn indexes_of(
    kv: &impl KvRead,
    id: EvidenceId,
    from: LogIndex,
    limit: usize,
) -> Vec<LogIndex> {
    indexes(kv, &of_evidence(id), from, limit)
}

/// Returns the indexes of up to `limit` entries about a record, from `from` on.
pub(crate) fn indexes_of_record(
    kv: &impl KvRead,
    path: &str,
    from: LogIndex,
    limit: usize,
) -> Vec<LogIndex> {
    indexes(kv, &of_record(path), from, limit)
}

fn indexes(kv: &impl KvRead, prefix: &[u8], from: LogIndex, limit: usize) -> Vec<LogIndex> {
    let found = scan_from(kv, prefix, &numbered(prefix, from), limit);
    found.iter().map(|(key, _)| index_of(key)).collect()
}

fn index_of(key: &[u8]) -> LogIndex {
    LogIndex(u64::from_be_bytes(*key.last_chunk().expect("the key ends with an index")))
}

/// The stored Merkle tree.
pub(crate) struct Tree<'a, K>(pub(crate) &'a K);

impl<K: KvRead> Nodes for Tree<'_, K> {
    fn node(&self, level: u8, index: u64) -> Hash {
        let bytes = self.0.get(&node_key(level, index)).expect("complete subtrees are stored");
        bytes.try_into().expect("a hash is stored as 32 bytes")
    }
}

fn grow_tree(kv: &mut impl Kv, leaf_index: u64, leaf_hash: Hash) {
    let (mut level, mut index, mut hash) = (0, leaf_index, leaf_hash);
    kv.put(&node_key(level, index), hash.to_vec());
    while index & 1 == 1 {
        let left = Tree(kv).node(level, index - 1);
        hash = merkle::node_hash(&left, &hash);
        level += 1;
        index >>= 1;
        kv.put(&node_key(level, index), hash.to_vec());
    }
}

/// Returns whether the tree has the nodes that [`push`] adds for a leaf.
pub(in crate::stored) fn is_in_tree(kv: &impl KvRead, leaf_index: LogIndex, leaf: &[u8]) -> bool {
    let (mut level, mut index, mut hash) = (0, leaf_index.0, merkle::leaf_hash(leaf));
    while kv.get(&node_key(level, index)).is_some_and(|node| node == hash) {
        if index & 1 == 0 {
            return true;
        }
        hash = merkle::node_hash(&Tree(kv).node(level, index - 1), &hash);
        level += 1;
        index >>= 1;
    }
    false
}

fn node_key(level: u8, index: u64) -> Vec<u8> {
    numbered(&[prefix::LOG_NODE, level], LogIndex(index))
}

fn of_evidence(id: EvidenceId) -> Vec<u8> {
    [&[prefix::LOG_BY_EVIDENCE][..], id.as_bytes()].concat()
}

fn of_record(path: &str) -> Vec<u8> {
    [&[prefix::LOG_BY_RECORD], path.as_bytes(), &[0]].concat()
}

fn numbered(prefix: &[u8], index: LogIndex) -> Vec<u8> {
    [prefix, &index.0.to_be_bytes()].concat()
}
