use std::fmt;

use custos_core::Sha256Hash;
use custos_kernels::Sha256;

/// SHA-256 state at a block boundary (a multiple of 64 bytes): 8 words, big-endian.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Sha256Midstate(pub [u8; 32]);

impl Sha256Midstate {
    /// Means that there is no state, because the chunk does not end at a block boundary. Only the
    /// last chunk can.
    pub const ZERO: Self = Self([0; 32]);
}

impl fmt::Debug for Sha256Midstate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sha256Midstate(")?;
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))?;
        f.write_str(")")
    }
}

/// Streaming SHA-256 (FIPS 180-4) whose state can be saved at a block boundary and resumed later.
#[derive(Debug, Clone, Default)]
pub struct EvidenceSha256(Sha256);

impl EvidenceSha256 {
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Resumes from the state after `bytes_so_far` bytes.
    ///
    /// # Panics
    /// If `bytes_so_far` is not a multiple of 64, or the state is [`Sha256Midstate::ZERO`].
    #[must_use]
    pub fn resume(midstate: Sha256Midstate, bytes_so_far: u64) -> Self {
        assert_ne!(midstate, Sha256Midstate::ZERO, "no state was saved");
        Self(Sha256::resume(midstate.0, bytes_so_far))
    }

    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// Includes the bytes before the resumed state.
    #[must_use]
    pub fn hashed_bytes(&self) -> u64 {
        self.0.hashed_bytes()
    }

    /// `None` if the hashed bytes are not a multiple of 64.
    #[must_use]
    pub fn midstate(&self) -> Option<Sha256Midstate> {
        self.0.midstate().map(Sha256Midstate)
    }

    #[must_use]
    pub fn finalize(self) -> Sha256Hash {
        Sha256Hash(self.0.finalize())
    }
}

impl AsMut<Sha256> for EvidenceSha256 {
    fn as_mut(&mut self) -> &mut Sha256 {
        &mut self.0
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::digest;
    use proptest::prelude::*;

    use super::*;

    fn reference(bytes: &[u8]) -> Sha256Hash {
        let hash = digest::digest(&digest::SHA256, bytes);
        Sha256Hash::from_slice(hash.as_ref()).expect("SHA-256 has 32 bytes")
    }

    proptest! {
        #[test]
        fn resumed_hashes_equal_those_of_a_reference_implementation(
            bytes in proptest::collection::vec(any::<u8>(), 0..1000),
            cut in 0usize..1000,
            blocks in 0usize..16,
        ) {
            let boundary = (blocks * 64).min(bytes.len() / 64 * 64);
            let mut first = EvidenceSha256::new();
            first.update(&bytes[..boundary]);
            let midstate = first.midstate().expect("at a boundary");
            first.update(&[1; 63]);
            prop_assert_eq!(first.midstate(), None);
            let mut second = EvidenceSha256::resume(midstate, boundary as u64);
            let rest = &bytes[boundary..];
            let (a, b) = rest.split_at(cut.min(rest.len()));
            second.update(a);
            second.update(b);
            prop_assert_eq!(second.hashed_bytes(), bytes.len() as u64);
            prop_assert_eq!(second.finalize(), reference(&bytes));
        }
    }
}
