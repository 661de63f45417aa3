//! A full chunk of 8 MiB that is encoded and decoded like in the gateway.

use custos_codec::{
    ChunkDecoder, ChunkEncoder, ChunkHash, ChunkLayout, DataKey, OpenError, Outboard, SealedChunk,
    Sha256Midstate, ShardHeader, rebuild_data,
};
use custos_core::{ChunkIndex, ChunkSize, ErasureProfile, EvidenceId, Salt, ShardSlot};

use crate::content::Content;

/// Bytes in one message of the client.
const PIECE_BYTES: usize = 512 << 10;

pub const PROFILE: ErasureProfile = ErasureProfile::P4_2;
pub const CHUNK_SIZE: ChunkSize = ChunkSize::DEFAULT;

/// A chunk of pseudo-random bytes, with its encoded shards.
pub struct SampleChunk {
    key: DataKey,
    evidence_id: EvidenceId,
    chunk: ChunkIndex,
    plain: Vec<u8>,
    buffer: Vec<u8>,
    attempt: u64,
    sealed: SealedChunk,
}

impl SampleChunk {
    /// Creates and encodes the chunk with this index in its evidence.
    pub fn new(chunk: ChunkIndex) -> Self {
        let layout = ChunkLayout::new(PROFILE, CHUNK_SIZE.bytes());
        let mut sample = Self {
            key: DataKey::new([7; 32]),
            evidence_id: EvidenceId::from_bytes([9; 16]),
            chunk,
            plain: Content::new(u64::from(chunk.0)).bytes(CHUNK_SIZE.bytes()),
            buffer: vec![0; layout.total_len()],
            attempt: 0,
            sealed: SealedChunk {
                layout,
                hash: ChunkHash {
                    cv: custos_codec::ChainingValue([0; 32]),
                    root_if_only: custos_core::Blake3Hash([0; 32]),
                },
                entry: custos_codec::ManifestEntry::of_manifest(Salt([0; 16]), &[]),
                headers: Vec::new(),
            },
        };
        sample.seal();
        sample
    }

    pub fn plain(&self) -> &[u8] {
        &self.plain
    }

    /// Returns the result of the last [`seal`](Self::seal).
    pub fn sealed(&self) -> &SealedChunk {
        &self.sealed
    }

    /// Encodes the chunk with a new salt: hash, encryption, outboard, parity and headers.
    pub fn seal(&mut self) -> &SealedChunk {
        self.attempt += 1;
        let mut salt = [0; 16];
        salt[..8].copy_from_slice(&self.attempt.to_le_bytes());
        let mut encoder = ChunkEncoder::new(
            &self.key,
            self.evidence_id,
            self.chunk,
            CHUNK_SIZE,
            PROFILE,
            Salt(salt),
        );
        for piece in self.plain.chunks(PIECE_BYTES) {
            encoder.push(piece, &mut self.buffer);
        }
        self.sealed = encoder.finish(Sha256Midstate::ZERO, &mut self.buffer);
        &self.sealed
    }

    /// Decodes and verifies all frames without the shards in `lost`. Returns the size of the
    /// plaintext.
    ///
    /// # Errors
    /// More shards are lost than the profile has parity shards.
    pub fn open(&self, lost: &[ShardSlot]) -> Result<usize, OpenError> {
        let (decoder, mut sealed) = self.decoder(lost)?;
        let outboard = decoder.outboard(&mut sealed[self.sealed.layout.outboard_range()])?;
        let mut opened = 0;
        for frame in 0..self.sealed.layout.frames() {
            let range = self.sealed.layout.frame_range(frame);
            opened += decoder.frame(&outboard, frame, &mut sealed[range])?.len();
        }
        Ok(opened)
    }

    /// Returns the hashes that range proofs need.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub fn outboard(&self) -> Result<Outboard, OpenError> {
        let (decoder, mut sealed) = self.decoder(&[])?;
        decoder.outboard(&mut sealed[self.sealed.layout.outboard_range()])
    }

    fn decoder(&self, lost: &[ShardSlot]) -> Result<(ChunkDecoder, Vec<u8>), OpenError> {
        let shard_len = self.sealed.layout.shard_len();
        let shards: Vec<(ShardSlot, &[u8])> = (0..)
            .map(ShardSlot)
            .zip(self.buffer.chunks_exact(shard_len))
            .filter(|(slot, _)| !lost.contains(slot))
            .collect();
        let sealed = rebuild_data(PROFILE, shard_len, &shards)?;
        let header = ShardHeader::decode(&self.sealed.headers[0]).expect("a valid header");
        Ok((ChunkDecoder::new(&self.key, &header), sealed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chunk_is_decoded_without_two_of_its_data_shards() {
        let mut sample = SampleChunk::new(ChunkIndex(0));
        let first = sample.sealed().headers[0].clone();
        assert_ne!(sample.seal().headers[0], first, "each attempt has its own salt");
        for lost in [&[][..], &[ShardSlot(0), ShardSlot(3)]] {
            assert_eq!(sample.open(lost).expect("opens"), CHUNK_SIZE.bytes());
        }
        assert!(sample.open(&[ShardSlot(0), ShardSlot(1), ShardSlot(2)]).is_err());
    }

    #[test]
    fn the_hash_of_a_chunk_is_the_blake3_hash_of_its_bytes() {
        let sample = SampleChunk::new(ChunkIndex(0));
        let plain = blake3::hash(sample.plain());
        assert_eq!(sample.sealed().hash.root_if_only.0, *plain.as_bytes());
    }
}
