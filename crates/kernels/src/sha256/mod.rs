//! SHA-256 (FIPS 180-4) of one stream, and of several at once.
//!
//! Each round depends on the one before it, so one stream leaves most of a processor idle.
//! [`Lanes`] fills it with other streams.

#[cfg(target_arch = "x86_64")]
mod x86;

use std::fmt;

use crate::Features;

const BLOCK_BYTES: usize = 64;
type Block = [u8; BLOCK_BYTES];
type State = [u32; 8];

/// FIPS 180-4, section 5.3.3.
const INITIAL: State = [
    0x6a09_e667,
    0xbb67_ae85,
    0x3c6e_f372,
    0xa54f_f53a,
    0x510e_527f,
    0x9b05_688c,
    0x1f83_d9ab,
    0x5be0_cd19,
];

/// A stream whose state can be saved after a multiple of 64 bytes, and resumed later.
#[derive(Clone)]
pub struct Sha256 {
    state: State,
    partial: Block,
    hashed_bytes: u64,
}

impl Default for Sha256 {
    fn default() -> Self {
        Self { state: INITIAL, partial: [0; BLOCK_BYTES], hashed_bytes: 0 }
    }
}

impl Sha256 {
    /// Resumes from the [`midstate`](Self::midstate) after `hashed_bytes`.
    ///
    /// # Panics
    /// If `hashed_bytes` is not a multiple of 64.
    #[must_use]
    pub fn resume(midstate: [u8; 32], hashed_bytes: u64) -> Self {
        let state = std::array::from_fn(|i| u32::from_be_bytes(midstate.as_chunks().0[i]));
        let resumed = Self { state, hashed_bytes, ..Self::default() };
        assert!(resumed.partial_len() == 0, "{hashed_bytes} is not a block boundary");
        resumed
    }

    /// Hashes the next bytes.
    pub fn update(&mut self, mut bytes: &[u8]) {
        self.complete_block(&mut bytes);
        let (blocks, rest) = bytes.as_chunks();
        compress(&mut self.state, blocks);
        self.partial[..rest.len()].copy_from_slice(rest);
        self.hashed_bytes += bytes.len() as u64;
    }

    /// Includes the bytes before a resumed state.
    #[must_use]
    pub fn hashed_bytes(&self) -> u64 {
        self.hashed_bytes
    }

    /// Returns eight big-endian words, or `None` if the hashed bytes are not a multiple of 64.
    #[must_use]
    pub fn midstate(&self) -> Option<[u8; 32]> {
        let bytes = || std::array::from_fn(|i| self.state[i / 4].to_be_bytes()[i % 4]);
        (self.partial_len() == 0).then(bytes)
    }

    /// Returns the hash.
    #[must_use]
    pub fn finalize(mut self) -> [u8; 32] {
        let bits = (self.hashed_bytes * 8).to_be_bytes();
        self.update(&[0x80]);
        let zeros = (2 * BLOCK_BYTES - bits.len() - self.partial_len()) % BLOCK_BYTES;
        self.update(&[0; BLOCK_BYTES][..zeros]);
        self.update(&bits);
        self.midstate().expect("the padding completes a block")
    }

    fn partial_len(&self) -> usize {
        (self.hashed_bytes % BLOCK_BYTES as u64) as usize
    }

    /// Takes bytes until there is no partial block, or no byte is left.
    fn complete_block(&mut self, bytes: &mut &[u8]) {
        let at = self.partial_len();
        if at == 0 {
            return;
        }
        let (head, rest) = bytes.split_at(bytes.len().min(BLOCK_BYTES - at));
        self.partial[at..][..head.len()].copy_from_slice(head);
        self.hashed_bytes += head.len() as u64;
        *bytes = rest;
        if self.partial_len() == 0 {
            compress(&mut self.state, &[self.partial]);
        }
    }
}

impl fmt::Debug for Sha256 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sha256").field("hashed_bytes", &self.hashed_bytes).finish_non_exhaustive()
    }
}

fn compress(state: &mut State, blocks: &[Block]) {
    if !blocks.is_empty() {
        let (state, bytes) = (state.as_mut_ptr(), blocks.as_flattened().as_ptr());
        // SAFETY: it changes eight words, and reads this number of blocks, which is not zero.
        unsafe { aws_lc_sys::SHA256_TransformBlocks(state, bytes, blocks.len()) };
    }
}

/// A kernel that hashes several streams at once.
#[derive(Debug, Clone, Copy)]
pub struct Lanes {
    name: &'static str,
    width: usize,
    streams_min: usize,
    /// Takes up to `width` streams with equally many blocks. The processor has its instructions.
    compress: unsafe fn(&mut [(&mut State, &[Block])]),
}

impl Lanes {
    /// Returns the fastest kernel for these features, if there is one.
    #[must_use]
    pub fn new(features: Features) -> Option<Self> {
        match features {
            #[cfg(target_arch = "x86_64")]
            Features { sha: true, .. } => {
                Some(Self { name: "interleaved", width: 2, streams_min: 2, compress: x86::two })
            }
            #[cfg(target_arch = "x86_64")]
            Features { avx2: true, .. } => {
                Some(Self { name: "with AVX2", width: 8, streams_min: 3, compress: x86::eight })
            }
            _ => None,
        }
    }

    /// Returns how many streams fit.
    #[must_use]
    pub fn width(self) -> usize {
        self.width
    }

    /// Returns the number of streams from which this is faster than hashing one after another.
    #[must_use]
    pub fn streams_min(self) -> usize {
        self.streams_min
    }

    /// Hashes the next bytes of each stream until one has none left. Leaves what is not yet hashed
    /// in the slices.
    ///
    /// # Panics
    /// If there are more streams than fit.
    pub fn update(self, streams: &mut [(&mut Sha256, &[u8])]) {
        assert!(streams.len() <= self.width, "{} streams do not fit", streams.len());
        streams.iter_mut().for_each(|(hash, bytes)| hash.complete_block(bytes));
        let Some(count) = streams.iter().map(|it| it.1.len() / BLOCK_BYTES).min() else { return };
        let blocks = streams.iter_mut().map(|it| (&mut it.0.state, &it.1.as_chunks().0[..count]));
        // SAFETY: `new` has chosen the kernel by features that the processor has.
        unsafe { (self.compress)(&mut blocks.collect::<Vec<_>>()) };
        for (hash, bytes) in streams {
            hash.hashed_bytes += (count * BLOCK_BYTES) as u64;
            *bytes = &bytes[count * BLOCK_BYTES..];
            if bytes.len() < BLOCK_BYTES {
                hash.update(std::mem::take(bytes));
            }
        }
    }
}

impl fmt::Display for Lanes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "up to {} uploads {}", self.width, self.name)
    }
}

#[cfg(test)]
mod tests {
    use sha2::Digest;

    use super::*;

    #[test]
    fn each_kernel_equals_a_reference_at_any_length_alignment_and_resume_point() {
        for mask in ["", "sha", "sha,avx2"] {
            let lanes = Lanes::new(Features::detect().without(mask).unwrap());
            (0..400).for_each(|seed| check(lanes, seed));
        }
    }

    fn check(lanes: Option<Lanes>, seed: u64) {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut bytes = vec![0; 1 << rng.u8(7..16)];
        rng.fill(&mut bytes);
        let (half, count) = (bytes.len() / 2, rng.usize(1..=lanes.map_or(1, Lanes::width)));
        let inputs: Vec<_> =
            (0..count).map(|_| &bytes[rng.usize(..half)..][..rng.usize(..=half)]).collect();
        let mut hashes = vec![Sha256::default(); count];
        loop {
            let mut streams = Vec::new();
            for (hash, input) in hashes.iter_mut().zip(&inputs) {
                if let Some(midstate) = hash.midstate().filter(|_| rng.bool()) {
                    *hash = Sha256::resume(midstate, hash.hashed_bytes());
                }
                let rest = &input[hash.hashed_bytes() as usize..];
                if !rest.is_empty() {
                    streams.push((hash, &rest[..rng.usize(..=rest.len())]));
                }
            }
            match (lanes, &mut streams[..]) {
                (_, []) => break,
                (Some(lanes), streams) => lanes.update(streams),
                (None, [(hash, bytes), ..]) => hash.update(bytes),
            }
        }
        for (hash, input) in hashes.into_iter().zip(inputs) {
            assert_eq!(hash.finalize()[..], sha2::Sha256::digest(input)[..], "{lanes:?}, {seed}");
        }
    }
}
