//! Verifies RSA-PSS (RFC 8017, sections 8.1.2 and 9.1.2). aws-lc-rs accepts only a salt that is as
//! long as the hash, but an authority may choose any length.

use aws_lc_rs::digest::{Algorithm, digest};
use num_bigint::BigUint;

use super::{
    Checked,
    der::{CONTEXT, Der, SEQUENCE},
    signature::hash,
    undecided,
};

const MGF1: &str = "1.2.840.113549.1.1.8";
const SALT_BYTES_DEFAULT: usize = 20;

/// The parameters of a signature.
pub(super) struct Pss {
    hash: &'static Algorithm,
    mask_hash: &'static Algorithm,
    salt_bytes: usize,
}

impl Pss {
    pub(super) fn parse(mut fields: Der<'_>) -> Checked<Self> {
        let (Ok(mut named), Ok(mut mask)) = (fields.enter(CONTEXT), fields.enter(CONTEXT + 1))
        else {
            return undecided("the algorithm RSA-PSS with SHA-1");
        };
        let mut mask = mask.enter(SEQUENCE)?;
        if mask.oid()? != MGF1 {
            return undecided("the algorithm RSA-PSS without MGF1");
        }
        let salt = fields.enter(CONTEXT + 2);
        Ok(Self {
            hash: hash(&named.enter(SEQUENCE)?.oid()?)?,
            mask_hash: hash(&mask.enter(SEQUENCE)?.oid()?)?,
            salt_bytes: salt.map_or(Ok(SALT_BYTES_DEFAULT), |mut it| it.small_number())?,
        })
    }

    /// Returns `None` unless the signature is valid.
    pub(super) fn verify(
        &self,
        [modulus, exponent]: &[BigUint; 2],
        message: &[u8],
        signature: &[u8],
    ) -> Option<()> {
        let bits = usize::try_from(modulus.bits()).ok()?;
        let value = BigUint::from_bytes_be(signature);
        let is_in_range = signature.len() == bits.div_ceil(8) && value < *modulus;
        let value = is_in_range.then(|| value.modpow(exponent, modulus))?;
        // The encoded message has one bit less than the modulus.
        let mut encoded = (value.bits() < modulus.bits()).then(|| value.to_bytes_le())?;
        encoded.resize((bits - 1).div_ceil(8), 0);
        encoded.reverse();

        let body = encoded.strip_suffix(&[0xbc])?;
        let (masked, expected) = body.split_at(body.len().checked_sub(self.hash.output_len())?);
        let mask = (0_u32..).flat_map(|counter| {
            digest(self.mask_hash, &[expected, &counter.to_be_bytes()].concat()).as_ref().to_vec()
        });
        let mut block: Vec<u8> = masked.iter().zip(mask).map(|(byte, mask)| byte ^ mask).collect();
        *block.first_mut()? &= 0xff >> (8 * encoded.len() - (bits - 1));
        let (padding, salt) = block.split_at(block.len().checked_sub(self.salt_bytes)?);
        let is_padded = padding.strip_suffix(&[1])?.iter().all(|it| *it == 0);
        let salted = [&[0; 8], digest(self.hash, message).as_ref(), salt].concat();
        (is_padded && digest(self.hash, &salted).as_ref() == expected).then_some(())
    }
}
