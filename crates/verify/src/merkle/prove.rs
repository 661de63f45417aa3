use super::{Hash, empty_root, leaf_hash, node_hash};

/// Source of the hashes of complete subtrees.
pub trait Nodes {
    /// Returns the hash over the leaves `index << level .. (index + 1) << level`, which all exist.
    fn node(&self, level: u8, index: u64) -> Hash;
}

/// A tree in memory: its levels, from the leaves up.
pub struct Levels(Vec<Vec<Hash>>);

impl<L: AsRef<[u8]>> FromIterator<L> for Levels {
    fn from_iter<I: IntoIterator<Item = L>>(leaves: I) -> Self {
        let leaves = leaves.into_iter().map(|it| leaf_hash(it.as_ref())).collect();
        let parents = |level: &Vec<Hash>| {
            let pairs = level.as_chunks().0.iter();
            (level.len() > 1).then(|| pairs.map(|[a, b]| node_hash(a, b)).collect())
        };
        Self(std::iter::successors(Some(leaves), parents).collect())
    }
}

impl Nodes for Levels {
    fn node(&self, level: u8, index: u64) -> Hash {
        self.0[usize::from(level)][index as usize]
    }
}

/// Returns the Merkle tree hash of the first `size` leaves (RFC 6962 section 2.1).
#[must_use]
pub fn root(nodes: &impl Nodes, size: u64) -> Hash {
    if size == 0 { empty_root() } else { range_hash(nodes, 0, size) }
}

/// Returns the audit path of leaf `index` in the tree of the first `size` leaves (RFC 6962 section
/// 2.1.1), lowest sibling first. Reads O(log size) nodes.
///
/// # Panics
/// If the tree has no such leaf.
#[must_use]
pub fn prove_inclusion(nodes: &impl Nodes, index: u64, size: u64) -> Vec<Hash> {
    assert!(index < size, "leaf {index} is not in a tree of {size} leaves");
    let (mut start, mut end) = (0, size);
    let mut path = Vec::new();
    while end - start > 1 {
        let middle = start + split(end - start);
        if index < middle {
            path.push(range_hash(nodes, middle, end));
            end = middle;
        } else {
            path.push(range_hash(nodes, start, middle));
            start = middle;
        }
    }
    path.reverse();
    path
}

/// Proves that the first `old` leaves are a prefix of the first `new` leaves (RFC 6962 section
/// 2.1.2). The proof is empty if `old` is 0 or equals `new`. Reads O(log new) nodes.
///
/// # Panics
/// If `old` is larger than `new`.
#[must_use]
pub fn prove_consistency(nodes: &impl Nodes, old: u64, new: u64) -> Vec<Hash> {
    assert!(old <= new, "a tree of {old} leaves is not a prefix of a tree of {new} leaves");
    if old == 0 {
        return Vec::new();
    }
    let (mut start, mut end) = (0, new);
    let mut path = Vec::new();
    while old != end {
        let middle = start + split(end - start);
        if old <= middle {
            path.push(range_hash(nodes, middle, end));
            end = middle;
        } else {
            path.push(range_hash(nodes, start, middle));
            start = middle;
        }
    }
    // If the remaining subtree is the whole old tree, the verifier knows its hash already.
    if start != 0 {
        path.push(range_hash(nodes, start, end));
    }
    path.reverse();
    path
}

/// Returns the hash over the leaves `start..end`. `start` must be a multiple of the next power of
/// two ≥ the length, which it always is when a tree is split from its root.
fn range_hash(nodes: &impl Nodes, start: u64, end: u64) -> Hash {
    let len = end - start;
    if len.is_power_of_two() {
        let level = u8::try_from(len.trailing_zeros()).expect("at most 63");
        return nodes.node(level, start >> level);
    }
    let middle = start + split(len);
    node_hash(&range_hash(nodes, start, middle), &range_hash(nodes, middle, end))
}

/// Returns the largest power of two that is smaller than `len`, which is at least 2.
fn split(len: u64) -> u64 {
    1 << (63 - (len - 1).leading_zeros())
}
