use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, ErasureProfile, EvidenceId, Salt, ShardSlot,
    units::FRAME_BYTES,
};

use crate::{
    ChainingValue, ChunkLayout, DataKey, ManifestEntry, Sha256Midstate, ShardHash, ShardHeader,
    chaining_value::CV_BYTES,
    chunk_cipher::{ChunkCipher, Piece},
    erasure::encode_parity_and_visit,
    layout::SEALED_FRAME_BYTES,
    shard_header::{chunk_offset, frame_offset, progress_bytes},
    tree::{frame_cv, frame_root, root_hash, subtree_cv},
};

/// Encrypts and hashes a streamed chunk in the caller's buffer, which must be the same for all
/// calls.
pub struct ChunkEncoder {
    cipher: ChunkCipher,
    evidence_id: EvidenceId,
    chunk: ChunkIndex,
    chunk_size: ChunkSize,
    profile: ErasureProfile,
    salt: Salt,
    offset: u64,
    buffer_len_min: usize,
    plain_len: usize,
    leaves: Vec<ChainingValue>,
    first_frame_root: Blake3Hash,
}

/// A sealed chunk. Shard i is `buffer[i * shard_len..][..shard_len]`.
#[derive(Debug, Clone)]
pub struct SealedChunk {
    pub layout: ChunkLayout,
    pub hash: ChunkHash,
    pub entry: ManifestEntry,
    /// The encoded headers of the n shards.
    pub headers: Vec<Vec<u8>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChunkHash {
    pub cv: ChainingValue,
    /// BLAKE3 hash of the evidence if it has no other chunk. Zero for chunks after the first.
    pub root_if_only: Blake3Hash,
}

impl ChunkEncoder {
    /// `salt` must be unique for this key, evidence and chunk. Otherwise nonces are reused.
    #[must_use]
    pub fn new(
        key: &DataKey,
        evidence_id: EvidenceId,
        chunk: ChunkIndex,
        chunk_size: ChunkSize,
        profile: ErasureProfile,
        salt: Salt,
    ) -> Self {
        Self {
            cipher: ChunkCipher::new(key, evidence_id, chunk, chunk_size, salt),
            evidence_id,
            chunk,
            chunk_size,
            profile,
            salt,
            offset: chunk_offset(chunk, chunk_size),
            buffer_len_min: ChunkLayout::new(profile, chunk_size.bytes()).total_len(),
            plain_len: 0,
            leaves: Vec::with_capacity(chunk_size.frames()),
            first_frame_root: Blake3Hash([0; 32]),
        }
    }

    /// Takes `plain` up to the end of the chunk, and returns the number of taken bytes. Only parts
    /// of frames are copied; whole ones are encrypted directly into the buffer.
    ///
    /// # Panics
    /// If `buffer` is shorter than `ChunkLayout::new(profile, chunk_size).total_len()`.
    pub fn push(&mut self, plain: &[u8], buffer: &mut [u8]) -> usize {
        self.check_buffer(buffer);
        let taken = plain.len().min(self.chunk_size.bytes() - self.plain_len);
        let mut rest = &plain[..taken];
        while !rest.is_empty() {
            let in_frame = self.plain_len % FRAME_BYTES;
            let (piece, after) = rest.split_at(rest.len().min(FRAME_BYTES - in_frame));
            let at = self.plain_len / FRAME_BYTES * SEALED_FRAME_BYTES + in_frame;
            self.plain_len += piece.len();
            rest = after;
            if piece.len() == FRAME_BYTES {
                let frame = self.hash_frame(piece);
                self.cipher.seal_into(frame, piece, &mut buffer[at..at + SEALED_FRAME_BYTES]);
                continue;
            }
            buffer[at..at + piece.len()].copy_from_slice(piece);
            if self.plain_len.is_multiple_of(FRAME_BYTES) {
                self.seal_frame(buffer);
            }
        }
        taken
    }

    #[must_use]
    pub fn plain_len(&self) -> usize {
        self.plain_len
    }

    #[must_use]
    pub fn is_full(&self) -> bool {
        self.plain_len == self.chunk_size.bytes()
    }

    /// Encrypts the last frame, adds outboard, padding and parity, and creates the headers.
    /// `sha256_after` is the SHA-256 state of the evidence after this chunk, or
    /// [`Sha256Midstate::ZERO`] if there is none.
    ///
    /// # Panics
    /// If the chunk is empty or `buffer` is too short.
    #[must_use]
    pub fn finish(mut self, sha256_after: Sha256Midstate, buffer: &mut [u8]) -> SealedChunk {
        assert!(self.plain_len > 0, "a chunk has at least one byte");
        self.check_buffer(buffer);
        if !self.plain_len.is_multiple_of(FRAME_BYTES) {
            self.seal_frame(buffer);
        }
        let layout = ChunkLayout::new(self.profile, self.plain_len);
        self.seal_outboard(&layout, buffer);
        let data_len = self.profile.data() * layout.shard_len();
        buffer[layout.sealed_len()..data_len].fill(0);
        let mut hashers = vec![blake3::Hasher::new(); self.profile.total()];
        let shards = &mut buffer[..layout.total_len()];
        encode_parity_and_visit(self.profile, layout.shard_len(), shards, |shard, block| {
            hashers[shard].update(block);
        });
        let hash = self.hash();
        let shard_hashes = hashers.iter().map(|it| ShardHash::truncated(it.finalize())).collect();
        let header = self.header(hash.cv, sha256_after, shard_hashes);
        let slots = (0..).map(ShardSlot).take(self.profile.total());
        let headers = slots.map(|slot| ShardHeader { slot, ..header.clone() }.encode()).collect();
        SealedChunk { layout, hash, entry: header.entry(), headers }
    }

    fn check_buffer(&self, buffer: &[u8]) {
        assert!(
            buffer.len() >= self.buffer_len_min,
            "buffer has {} bytes; must have at least {}",
            buffer.len(),
            self.buffer_len_min
        );
    }

    /// Hashes and encrypts the last frame.
    fn seal_frame(&mut self, buffer: &mut [u8]) {
        let frame = self.leaves.len();
        let layout = ChunkLayout::new(self.profile, self.plain_len);
        let range = layout.frame_range(frame);
        let frame = self.hash_frame(&buffer[range.start..][..layout.frame_plain_len(frame)]);
        self.cipher.seal(frame, &[], &mut buffer[range]);
    }

    /// Adds the leaf of the next frame, and returns that frame.
    fn hash_frame(&mut self, plain: &[u8]) -> Piece {
        let frame = self.leaves.len();
        self.leaves.push(frame_cv(plain, frame_offset(self.offset, frame)));
        if frame == 0 && self.offset == 0 {
            self.first_frame_root = frame_root(plain);
        }
        Piece::Frame(frame)
    }

    fn seal_outboard(&self, layout: &ChunkLayout, buffer: &mut [u8]) {
        let outboard = &mut buffer[layout.outboard_range()];
        for (bytes, leaf) in outboard.chunks_exact_mut(CV_BYTES).zip(&self.leaves) {
            bytes.copy_from_slice(&leaf.0);
        }
        self.cipher.seal(Piece::Outboard, &[], outboard);
    }

    fn hash(&self) -> ChunkHash {
        let root_if_only = match self.leaves.len() {
            _ if self.offset != 0 => Blake3Hash([0; 32]),
            1 => self.first_frame_root,
            _ => root_hash(&self.leaves),
        };
        ChunkHash { cv: subtree_cv(&self.leaves), root_if_only }
    }

    fn header(
        &self,
        cv: ChainingValue,
        sha256_after: Sha256Midstate,
        shard_hashes: Vec<ShardHash>,
    ) -> ShardHeader {
        let mut header = ShardHeader {
            profile: self.profile,
            slot: ShardSlot(0),
            chunk_size: self.chunk_size,
            evidence_id: self.evidence_id,
            chunk: self.chunk,
            plain_len: self.plain_len,
            salt: self.salt,
            sealed_progress: progress_bytes(cv, sha256_after),
            shard_hashes,
        };
        self.cipher.seal(Piece::Progress, &header.associated_data(), &mut header.sealed_progress);
        header
    }
}

impl std::fmt::Debug for ChunkEncoder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChunkEncoder")
            .field("evidence_id", &self.evidence_id)
            .field("chunk", &self.chunk)
            .field("salt", &self.salt)
            .field("plain_len", &self.plain_len)
            .finish_non_exhaustive()
    }
}
