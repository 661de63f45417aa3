//! Evidence in memory, with range proofs that are created like in the gateway and verified like in
//! the client.

use std::ops::Range;

use bytes::Bytes;
use custos_codec::{
    ChainingValue, OpenError, Outboard, ProofError, RangeProver, RangeVerifier, evidence_hash,
};
use custos_core::{Blake3Hash, ChunkIndex, units::FRAME_BYTES};

use crate::sample_chunk::{CHUNK_SIZE, SampleChunk};

/// The parent hashes before a frame, and the bytes of the frame.
type SentFrame = (Bytes, Bytes);

pub struct SampleEvidence {
    plain: Bytes,
    outboards: Vec<Outboard>,
    chunk_cvs: Vec<ChainingValue>,
    root: Blake3Hash,
}

impl SampleEvidence {
    /// Creates evidence of `chunks` full chunks; there must be at least 2.
    ///
    /// # Errors
    /// A chunk cannot be decoded.
    pub fn new(chunks: u32) -> Result<Self, OpenError> {
        let samples: Vec<SampleChunk> =
            (0..chunks).map(|chunk| SampleChunk::new(ChunkIndex(chunk))).collect();
        let chunk_cvs: Vec<ChainingValue> =
            samples.iter().map(|sample| sample.sealed().hash.cv).collect();

        let plain: Vec<&[u8]> = samples.iter().map(SampleChunk::plain).collect();
        Ok(Self {
            root: evidence_hash(&chunk_cvs),
            outboards: samples.iter().map(SampleChunk::outboard).collect::<Result<_, _>>()?,
            plain: plain.concat().into(),
            chunk_cvs,
        })
    }

    pub fn size(&self) -> u64 {
        self.plain.len() as u64
    }

    /// Creates and verifies the proof of a range. Returns the number of verified bytes.
    ///
    /// # Errors
    /// The proof is invalid.
    pub fn prove_and_verify(&self, range: Range<u64>) -> Result<u64, ProofError> {
        let mut verifier = RangeVerifier::new(self.root, self.size(), range.clone());
        let mut verified = 0;
        for (parents, data) in self.prove(range) {
            verified += verifier.push(&parents, data)?.len() as u64;
        }
        verifier.finish()?;
        Ok(verified)
    }

    fn prove(&self, range: Range<u64>) -> impl Iterator<Item = SentFrame> {
        let mut prover = RangeProver::new(self.size(), CHUNK_SIZE, &self.chunk_cvs, range);
        prover.frames().map(move |frame| {
            let index = usize::try_from(frame).expect("the sample is in memory");
            let leaves = self.outboards[index / CHUNK_SIZE.frames()].leaves();
            let parents = prover.parents_before(frame, leaves);
            let data = self.plain.slice(index * FRAME_BYTES..(index + 1) * FRAME_BYTES);
            (parents.into(), data)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_proven_against_the_blake3_hash_of_the_bytes() {
        let evidence = SampleEvidence::new(2).expect("sample");
        assert_eq!(evidence.root.0, *blake3::hash(&evidence.plain).as_bytes());
        for range in [0..1, 100_000..9_000_000, 0..evidence.size()] {
            let len = range.end - range.start;
            assert_eq!(evidence.prove_and_verify(range).expect("proven"), len);
        }
    }
}
