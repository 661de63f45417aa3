//! Formats and algorithms of the stored content: hashing, encryption, erasure coding and range
//! proofs.
//!
//! Owns the BLAKE3 tree with 64 KiB frames, AES-256-GCM encryption of chunks, the Reed–Solomon
//! code, and the formats of shard headers, manifests, range proofs and wrapped keys
//! (`docs/formats/codec.md`). Must not know I/O, clocks, randomness or async code: keys, salts and
//! nonces are arguments.
//!
//! Start with [`ChunkEncoder`] for writes, [`rebuild_data`] and [`ChunkDecoder`] for reads, and
//! [`RangeVerifier`] for the verification by clients.

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

mod chaining_value;
mod chunk_cipher;
mod data_key;
mod decoder;
mod encoder;
mod erasure;
mod field;
mod field_reader;
mod format_error;
pub mod kek;
mod key_wrap;
mod layout;
mod manifest;
mod open_error;
mod outboard;
mod partial_frame;
mod proof_error;
mod range_prover;
mod range_verifier;
pub mod recovery;
mod sha256;
mod shard_header;
mod subtree;
mod tree;

pub use chaining_value::ChainingValue;
pub use data_key::DataKey;
pub use decoder::{ChunkDecoder, ChunkProgress};
pub use encoder::{ChunkEncoder, ChunkHash, SealedChunk};
pub use erasure::{encode_parity, encode_shard, rebuild_data};
pub use format_error::FormatError;
pub use key_wrap::{WRAPPED_KEY_BYTES, unwrap_key, wrap_key};
pub use layout::{ChunkLayout, FRAME_TAG_BYTES, SHARD_ALIGN_BYTES};
pub use manifest::{EvidenceManifest, ManifestEntry, evidence_hash, verify_shard};
pub use open_error::OpenError;
pub use outboard::Outboard;
pub use partial_frame::write_partial_frame;
pub use proof_error::ProofError;
pub use range_prover::RangeProver;
pub use range_verifier::RangeVerifier;
pub use sha256::{EvidenceSha256, Sha256Midstate};
pub use shard_header::{SEALED_PROGRESS_BYTES, ShardHash, ShardHeader};
pub use tree::EMPTY_BLAKE3;
pub use tree::{frame_cv, subtree_cv};
