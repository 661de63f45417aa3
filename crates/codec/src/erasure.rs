//! Systematic Reed–Solomon code over GF(2⁸), as `reed-solomon-erasure` defines it; its matrix is
//! part of the format. Shards are processed in blocks that fit the processor's cache.

use std::{ops::Range, sync::OnceLock};

use custos_core::{ErasureProfile, ShardSlot};
use reed_solomon_erasure::Field;

use crate::{OpenError, field::Gf256};

type ReedSolomon = reed_solomon_erasure::ReedSolomon<Gf256>;

/// Bytes of each shard that are processed at a time. k + m such blocks fit a second-level cache.
const BLOCK_BYTES: usize = 64 << 10;

fn code(profile: ErasureProfile) -> &'static ReedSolomon {
    static CODES: [OnceLock<ReedSolomon>; ErasureProfile::ALL.len()] =
        [const { OnceLock::new() }; ErasureProfile::ALL.len()];
    let index = ErasureProfile::ALL.iter().position(|&known| known == profile);
    CODES[index.expect("ALL has every profile")].get_or_init(|| {
        ReedSolomon::new(profile.data(), profile.parity()).expect("profiles are within the limits")
    })
}

fn blocks(shard_len: usize) -> impl Iterator<Item = Range<usize>> {
    (0..shard_len)
        .step_by(BLOCK_BYTES)
        .map(move |start| start..(start + BLOCK_BYTES).min(shard_len))
}

/// Computes the m parity shards, which follow the k data shards in `buffer`.
///
/// # Panics
/// If the length of `buffer` is not n · `shard_len`.
pub fn encode_parity(profile: ErasureProfile, shard_len: usize, buffer: &mut [u8]) {
    encode_parity_and_visit(profile, shard_len, buffer, |_, _| {});
}

/// Like [`encode_parity`]. Also passes each block of each shard to `visit`, with the index of the
/// shard, while it is in the processor's cache.
pub(crate) fn encode_parity_and_visit(
    profile: ErasureProfile,
    shard_len: usize,
    buffer: &mut [u8],
    mut visit: impl FnMut(usize, &[u8]),
) {
    assert_eq!(buffer.len(), profile.total() * shard_len, "buffer must have n shards");
    let (data, parity) = buffer.split_at_mut(profile.data() * shard_len);
    for block in blocks(shard_len) {
        let inputs: Vec<&[u8]> =
            data.chunks_exact(shard_len).map(|shard| &shard[block.clone()]).collect();
        let mut outputs: Vec<&mut [u8]> =
            parity.chunks_exact_mut(shard_len).map(|shard| &mut shard[block.clone()]).collect();
        code(profile).encode_sep(&inputs, &mut outputs).expect("blocks have the same length");
        let all = inputs.into_iter().chain(outputs.into_iter().map(|block| &*block));
        all.enumerate().for_each(|(shard, block)| visit(shard, block));
    }
}

/// Reconstructs the sealed chunk, k · `shard_len` bytes, from any k distinct shards.
///
/// # Errors
/// [`OpenError::TooFewShards`], [`OpenError::UnknownSlot`], [`OpenError::ShardLength`].
pub fn rebuild_data(
    profile: ErasureProfile,
    shard_len: usize,
    shards: &[(ShardSlot, &[u8])],
) -> Result<Vec<u8>, OpenError> {
    let mut given = by_slot(profile, shard_len, shards)?;
    let (have, need) = (given.iter().flatten().count(), profile.data());
    if have < need {
        return Err(OpenError::TooFewShards { have, need });
    }
    let (data, parity) = given.split_at_mut(need);
    if data.iter().all(Option::is_some) {
        return Ok(data.iter().flatten().copied().collect::<Vec<_>>().concat());
    }
    // Only as many parity shards as there are missing data shards are read.
    let mut missing = data.iter().filter(|shard| shard.is_none()).count();
    for shard in parity.iter_mut().filter(|shard| shard.is_some()) {
        match missing.checked_sub(1) {
            Some(rest) => missing = rest,
            None => *shard = None,
        }
    }

    let mut sealed = vec![0; need * shard_len];
    for (out, shard) in sealed.chunks_exact_mut(shard_len).zip(&*data) {
        if let Some(shard) = shard {
            out.copy_from_slice(shard);
        }
    }
    for block in blocks(shard_len) {
        // The library requires mutable slices of the parity shards too.
        let mut parity: Vec<(Vec<u8>, bool)> = parity
            .iter()
            .map(|shard| match shard {
                Some(shard) => (shard[block.clone()].to_vec(), true),
                None => (Vec::new(), false),
            })
            .collect();
        let mut word: Vec<(&mut [u8], bool)> = sealed
            .chunks_exact_mut(shard_len)
            .zip(&*data)
            .map(|(out, shard)| (&mut out[block.clone()], shard.is_some()))
            .chain(parity.iter_mut().map(|(bytes, is_given)| (bytes.as_mut_slice(), *is_given)))
            .collect();
        code(profile).reconstruct_data(&mut word).expect("k blocks of the same length");
    }
    Ok(sealed)
}

/// Returns the shard of `slot`, computed from the verified `sealed_data` (k · `shard_len` bytes).
///
/// # Panics
/// If `sealed_data` has another length, or the profile has no such slot.
#[must_use]
pub fn encode_shard(
    profile: ErasureProfile,
    shard_len: usize,
    sealed_data: &[u8],
    slot: ShardSlot,
) -> Vec<u8> {
    assert_eq!(sealed_data.len(), profile.data() * shard_len, "data must have k shards");
    let index = usize::from(slot.0);
    let k = profile.data();
    if index < k {
        return sealed_data[index * shard_len..][..shard_len].to_vec();
    }
    // The library only computes all m parity shards at once, which takes m times the time and memory.
    // The parity of unit vectors is its matrix.
    let mut matrix = vec![0; profile.total() * k];
    (0..k).for_each(|i| matrix[i * k + i] = 1);
    encode_parity(profile, k, &mut matrix);
    let mut shard = vec![0; shard_len];
    for block in blocks(shard_len) {
        for (i, data) in sealed_data.chunks_exact(shard_len).enumerate() {
            let (input, output) = (&data[block.clone()], &mut shard[block.clone()]);
            Gf256::mul_slice_add(matrix[index * k + i], input, output);
        }
    }
    shard
}

/// Sorts shards by slot. Duplicates count once.
fn by_slot<'a>(
    profile: ErasureProfile,
    shard_len: usize,
    shards: &[(ShardSlot, &'a [u8])],
) -> Result<Vec<Option<&'a [u8]>>, OpenError> {
    let total = profile.total();
    let mut given = vec![None; total];
    for &(slot, bytes) in shards {
        let entry =
            given.get_mut(usize::from(slot.0)).ok_or(OpenError::UnknownSlot { slot, total })?;
        if bytes.len() != shard_len {
            let found = bytes.len();
            return Err(OpenError::ShardLength { slot, expected: shard_len, found });
        }
        *entry = Some(bytes);
    }
    Ok(given)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Byte j of data shard i is 1 if i = j, so byte j of a parity shard is the coefficient of data
    /// shard j.
    #[test]
    fn the_parity_matrix_is_the_documented_one() {
        for (profile, matrix) in [
            (ErasureProfile::P2_1, "03 02"),
            (ErasureProfile::P4_2, "1b 1c 12 14 1c 1b 14 12"),
            (
                ErasureProfile::P8_3,
                "1a 84 ba 33 e7 10 c6 27 84 1a 33 ba 10 e7 27 c6 ba 33 1a 84 c6 27 e7 10",
            ),
            (
                ErasureProfile::P10_4,
                "81 96 af b8 d2 c4 fe e8 03 02 96 81 b8 af c4 d2 e8 fe 02 03 \
                 bf d6 62 0a 06 6f df b7 05 04 d6 bf 0a 62 6f 06 b7 df 04 05",
            ),
        ] {
            let data = profile.data();
            let mut buffer = vec![0; profile.total() * data];
            (0..data).for_each(|i| buffer[i * data + i] = 1);
            encode_parity(profile, data, &mut buffer);
            let rows: Vec<String> =
                buffer[data * data..].iter().map(|byte| format!("{byte:02x}")).collect();
            assert_eq!(rows.join(" "), matrix, "{profile}");
        }
    }

    #[test]
    fn a_single_shard_equals_that_of_the_whole_code_word() {
        for profile in ErasureProfile::ALL {
            let shard_len = BLOCK_BYTES + 5;
            let mut buffer = vec![0; profile.total() * shard_len];
            blake3::Hasher::new().update(b"erasure").finalize_xof().fill(&mut buffer);
            encode_parity(profile, shard_len, &mut buffer);
            let sealed = &buffer[..profile.data() * shard_len];
            for (slot, expected) in (0..).map(ShardSlot).zip(buffer.chunks_exact(shard_len)) {
                let shard = encode_shard(profile, shard_len, sealed, slot);
                assert!(shard == expected, "{profile}, slot {slot}");
            }
        }
    }

    #[test]
    fn invalid_shards_are_rejected() {
        let profile = ErasureProfile::P2_1;
        let shard = [0; 10];
        for (second, expected) in [
            ((ShardSlot(3), &shard[..]), OpenError::UnknownSlot { slot: ShardSlot(3), total: 3 }),
            (
                (ShardSlot(2), &shard[..9]),
                OpenError::ShardLength { slot: ShardSlot(2), expected: 10, found: 9 },
            ),
            ((ShardSlot(0), &shard[..]), OpenError::TooFewShards { have: 1, need: 2 }),
        ] {
            let shards = [(ShardSlot(0), &shard[..]), second];
            assert_eq!(rebuild_data(profile, 10, &shards), Err(expected));
        }
    }
}
