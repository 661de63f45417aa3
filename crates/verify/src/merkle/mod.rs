//! The Merkle tree of RFC 6962 section 2 (SHA-256): hashes, proofs, and their verification.
//!
//! The prover reads the hashes of complete subtrees through [`Nodes`]; the verifier needs only the
//! proof. Start at [`verify_inclusion`] and [`verify_consistency`].

mod grow;
mod prove;
mod verify;

use aws_lc_rs::digest::{SHA256, digest};

pub use grow::GrowingTree;
pub use prove::{Levels, Nodes, prove_consistency, prove_inclusion, root};
pub use verify::{MerkleError, verify_consistency, verify_inclusion};

/// A SHA-256 value.
pub type Hash = [u8; 32];

/// Uses aws-lc, which takes half the time of `sha2` on processors without SHA instructions.
pub(crate) fn sha256(parts: &[&[u8]]) -> Hash {
    digest(&SHA256, &parts.concat()).as_ref().try_into().expect("SHA-256 has 32 bytes")
}

/// Root of the empty tree: SHA-256 of the empty string.
#[must_use]
pub fn empty_root() -> Hash {
    sha256(&[])
}

/// Hash of a leaf: SHA-256(0x00 ‖ leaf).
#[must_use]
pub fn leaf_hash(leaf: &[u8]) -> Hash {
    sha256(&[&[0], leaf])
}

/// Hash of an inner node: SHA-256(0x01 ‖ left ‖ right).
#[must_use]
pub fn node_hash(left: &Hash, right: &Hash) -> Hash {
    sha256(&[&[1], left, right])
}
