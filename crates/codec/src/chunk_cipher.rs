use custos_core::{ChunkIndex, ChunkSize, EvidenceId, Salt};
use custos_kernels::{AesGcm, NotAuthentic};
use zeroize::Zeroizing;

use crate::{DataKey, FRAME_TAG_BYTES};

/// BLAKE3 key derivation context of chunk subkeys. Part of the format.
const CHUNK_KEY_CONTEXT: &str = "custos.v1 chunk key";

const MATERIAL_BYTES: usize = 32 + 16 + 4 + 1 + 16;

/// A separately encrypted part of a chunk. Determines the nonce.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Piece {
    Frame(usize),
    Outboard,
    /// The encrypted part of the shard headers.
    Progress,
    /// The encrypted part of the manifest.
    ChainingValues,
}

impl Piece {
    fn nonce(self) -> [u8; 12] {
        let (index, domain) = match self {
            Self::Frame(frame) => (u32::try_from(frame).expect("at most 1024 frames"), 0),
            Self::Outboard => (0, 1),
            Self::Progress => (0, 2),
            Self::ChainingValues => (0, 3),
        };
        let mut nonce = [0; 12];
        nonce[..4].copy_from_slice(&index.to_le_bytes());
        nonce[11] = domain;
        nonce
    }
}

/// AES-256-GCM with the subkey of one attempt to write a chunk. Each piece is encrypted once, so a
/// nonce is never reused. A second attempt has another salt and therefore another subkey.
pub(crate) struct ChunkCipher(AesGcm);

impl ChunkCipher {
    pub(crate) fn new(
        key: &DataKey,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
        chunk_size: ChunkSize,
        salt: Salt,
    ) -> Self {
        let mut material = Zeroizing::new([0; MATERIAL_BYTES]);
        material[..32].copy_from_slice(key.expose());
        material[32..48].copy_from_slice(evidence_id.as_bytes());
        material[48..52].copy_from_slice(&chunk.0.to_le_bytes());
        material[52] = chunk_size.log2();
        material[53..].copy_from_slice(salt.as_bytes());
        let subkey = Zeroizing::new(blake3::derive_key(CHUNK_KEY_CONTEXT, material.as_slice()));
        Self(AesGcm::new(subkey.as_slice()))
    }

    /// Encrypts in place. `piece_bytes` has the plaintext followed by space for the tag.
    pub(crate) fn seal(&self, piece: Piece, aad: &[u8], piece_bytes: &mut [u8]) {
        let (text, tag_bytes) = piece_bytes
            .split_last_chunk_mut::<FRAME_TAG_BYTES>()
            .expect("the layout has space for the tag");
        *tag_bytes = self.0.seal(piece.nonce(), aad, text);
    }

    /// Like [`seal`](Self::seal), but reads the plaintext from elsewhere.
    pub(crate) fn seal_into(&self, piece: Piece, plain: &[u8], sealed: &mut [u8]) {
        let (text, tag) = sealed.split_at_mut(plain.len());
        tag.copy_from_slice(&self.0.seal_into(piece.nonce(), &[], plain, text));
    }

    /// Decrypts into `plain`, which must have the length of the plaintext.
    pub(crate) fn open_into(
        &self,
        piece: Piece,
        sealed: &[u8],
        plain: &mut [u8],
    ) -> Result<(), NotAuthentic> {
        self.0.open_into(piece.nonce(), &[], sealed, plain)
    }

    /// Decrypts in place and returns the plaintext.
    pub(crate) fn open<'a>(
        &self,
        piece: Piece,
        aad: &[u8],
        sealed: &'a mut [u8],
    ) -> Result<&'a mut [u8], NotAuthentic> {
        self.0.open(piece.nonce(), aad, sealed)
    }
}
