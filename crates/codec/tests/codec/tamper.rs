use custos_codec::{ChunkDecoder, DataKey, OpenError, ShardHeader, verify_shard};
use custos_core::{
    ChunkIndex, ChunkSize, ErasureProfile, EvidenceId, PlacementGroupId, Salt, ShardKey, ShardSlot,
    units::FRAME_BYTES,
};
use proptest::prelude::*;

use crate::stored::{Attempt, StoredChunk, noise, open, rebuild_and_open};

fn small() -> (Attempt, Vec<u8>, StoredChunk) {
    let attempt = Attempt::first(ErasureProfile::P2_1);
    let plain = noise(700, 1);
    let stored = attempt.seal(&plain);
    (attempt, plain, stored)
}

/// Returns whether a shard matches the manifest entry of a chunk.
fn belongs_to(stored: &StoredChunk, header: &ShardHeader, payload: &[u8]) -> bool {
    let ShardHeader { evidence_id, chunk, slot, salt, .. } = *header;
    let key = ShardKey { placement_group: PlacementGroupId(0), evidence_id, chunk, slot, salt };
    verify_shard(&key, &header.encode(), payload) == Ok(stored.sealed.entry)
}

/// Changes a byte of a header and corrects the checksum.
fn forged(header: &[u8], at: usize, value: u8) -> Option<ShardHeader> {
    let mut bytes = header.to_vec();
    bytes[at] = value;
    let crc_at = bytes.len() - 4;
    let crc = crc_fast::crc32_iscsi(&bytes[..crc_at]);
    bytes[crc_at..].copy_from_slice(&crc.to_le_bytes());
    ShardHeader::decode(&bytes).ok()
}

#[test]
fn i2_every_altered_byte_of_a_sealed_chunk_is_detected() {
    let (attempt, _, stored) = small();
    let layout = stored.sealed.layout;
    let (evidence_id, chunk) = (attempt.evidence_id, attempt.chunk);
    for at in 0..layout.sealed_len() {
        let mut sealed = stored.data();
        sealed[at] ^= 1;
        let expected = if layout.outboard_range().contains(&at) {
            OpenError::Outboard { evidence_id, chunk }
        } else {
            OpenError::Frame { evidence_id, chunk, frame: 0 }
        };
        assert_eq!(open(&attempt.key, &stored.header(), sealed), Err(expected), "byte {at}");
    }
}

#[test]
fn i2_a_forged_header_is_detected() {
    let (attempt, plain, stored) = small();
    let good = &stored.sealed.headers[0];
    for at in 0..good.len() - 4 {
        for value in [good[at] ^ 1, good[at].wrapping_add(1)] {
            let Some(header) = forged(good, at, value) else { continue };
            let opened = ChunkDecoder::new(&attempt.key, &header).progress();
            if header.slot == stored.header().slot {
                let (evidence_id, chunk) = (header.evidence_id, header.chunk);
                assert_eq!(opened, Err(OpenError::Progress { evidence_id, chunk }), "byte {at}");
            }
            assert!(!belongs_to(&stored, &header, &stored.shards[0]), "byte {at}");
        }
    }
    assert_eq!(open(&attempt.key, &stored.header(), stored.data()), Ok(plain));
}

#[test]
fn i2_data_of_another_evidence_chunk_attempt_or_key_is_rejected() {
    let plain = noise(2 * FRAME_BYTES + 10, 2);
    let attempt = Attempt::first(ErasureProfile::P4_2);
    let stored = attempt.seal(&plain);
    let decoder = ChunkDecoder::new(&attempt.key, &stored.header());
    let (layout, outboard) = (stored.sealed.layout, stored.outboard(&attempt.key));
    let (evidence_id, chunk) = (attempt.evidence_id, attempt.chunk);
    let others = [
        Attempt { evidence_id: EvidenceId::from_bytes([9; 16]), ..attempt.clone() },
        Attempt { chunk: ChunkIndex(1), ..attempt.clone() },
        Attempt { chunk: ChunkIndex::MANIFEST, ..attempt.clone() },
        Attempt { salt: Salt([9; 16]), ..attempt.clone() },
        Attempt { chunk_size: ChunkSize::DEFAULT, ..attempt.clone() },
        Attempt { key: DataKey::new([9; 32]), ..attempt.clone() },
    ];
    for other in others {
        let foreign = other.seal(&plain);
        let mut sealed = foreign.data();
        for frame in 0..layout.frames() {
            let opened = decoder.frame(&outboard, frame, &mut sealed[layout.frame_range(frame)]);
            let expected = OpenError::Frame { evidence_id, chunk, frame };
            assert_eq!(opened.err(), Some(expected), "{other:?}");
        }
        let opened = decoder.outboard(&mut sealed[layout.outboard_range()]);
        assert_eq!(opened.err(), Some(OpenError::Outboard { evidence_id, chunk }));

        // The progress record of the other attempt in the header of this one.
        let sealed_progress = foreign.header().sealed_progress;
        let mixed = ShardHeader { sealed_progress, ..stored.header() };
        let opened = ChunkDecoder::new(&attempt.key, &mixed).progress();
        assert_eq!(opened, Err(OpenError::Progress { evidence_id, chunk }));
    }
}

#[test]
fn i2_swapped_frames_are_detected() {
    let attempt = Attempt::first(ErasureProfile::P4_2);
    let stored = attempt.seal(&noise(3 * FRAME_BYTES, 3));
    let layout = stored.sealed.layout;
    let mut sealed = stored.data();
    let first = sealed[layout.frame_range(0)].to_vec();
    sealed.copy_within(layout.frame_range(1), 0);
    sealed[layout.frame_range(1)].copy_from_slice(&first);
    let (evidence_id, chunk) = (attempt.evidence_id, attempt.chunk);
    let expected = OpenError::Frame { evidence_id, chunk, frame: 0 };
    assert_eq!(open(&attempt.key, &stored.header(), sealed), Err(expected));
}

#[test]
fn i2_data_of_the_wrong_length_is_rejected() {
    let (attempt, _, stored) = small();
    let decoder = ChunkDecoder::new(&attempt.key, &stored.header());
    let outboard = stored.outboard(&attempt.key);
    let layout = stored.sealed.layout;
    let sealed = stored.data();
    for (what, range) in
        [("sealed frame", layout.frame_range(0)), ("outboard", layout.outboard_range())]
    {
        let good = &sealed[range];
        for len in [0, 1, 15, 16, 17, good.len() - 1, good.len() + 1] {
            let mut bytes = good.to_vec();
            bytes.resize(len, 0);
            let error = if what == "outboard" {
                decoder.outboard(&mut bytes).expect_err("wrong length")
            } else {
                decoder.frame(&outboard, 0, &mut bytes).expect_err("wrong length")
            };
            let (evidence_id, chunk) = (attempt.evidence_id, attempt.chunk);
            let (expected, found) = (good.len(), len);
            assert_eq!(error, OpenError::Length { evidence_id, chunk, what, expected, found });
        }
    }
}

/// The replacement is encrypted with the same key and salt, so only the hash tree detects it.
#[test]
fn i2_content_replaced_with_the_right_key_does_not_match_the_hash() {
    let (attempt, plain, stored) = small();
    let mut other_plain = plain;
    other_plain[5] ^= 1;
    let replaced = attempt.seal(&other_plain);
    let (evidence_id, chunk) = (attempt.evidence_id, attempt.chunk);
    let opened = open(&attempt.key, &stored.header(), replaced.data());
    assert_eq!(opened, Err(OpenError::OutboardMismatch { evidence_id, chunk }));

    let decoder = ChunkDecoder::new(&attempt.key, &stored.header());
    let mut sealed = replaced.data();
    let range = stored.sealed.layout.frame_range(0);
    let opened = decoder.frame(&stored.outboard(&attempt.key), 0, &mut sealed[range]);
    assert_eq!(opened.err(), Some(OpenError::FrameMismatch { evidence_id, chunk, frame: 0 }));
}

#[test]
fn i1_every_loss_of_up_to_m_shards_is_tolerated() {
    for profile in ErasureProfile::ALL {
        let attempt = Attempt::first(profile);
        let plain = noise(100_000, 1);
        let stored = attempt.seal(&plain);
        let all = stored.with_slots();
        for lost in 0u32..1 << profile.total() {
            if lost.count_ones() as usize > profile.parity() {
                continue;
            }
            let kept: Vec<(ShardSlot, &[u8])> =
                all.iter().filter(|(slot, _)| lost >> slot.0 & 1 == 0).copied().collect();
            let opened = rebuild_and_open(&attempt.key, &stored.header(), &kept);
            assert!(opened.as_ref() == Ok(&plain), "{profile}, lost {lost:b}: {:?}", opened.err());
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn i2_a_flipped_bit_in_a_shard_never_returns_wrong_plaintext(
        profile in proptest::sample::select(ErasureProfile::ALL.to_vec()),
        len in 1usize..300_000,
        corrupt: prop::sample::Index,
        location: prop::sample::Index,
        bit in 0u32..8,
    ) {
        let attempt = Attempt::first(profile);
        let plain = noise(len, 4);
        let mut stored = attempt.seal(&plain);
        let corrupt = corrupt.index(profile.total());
        let at = location.index(stored.shards[corrupt].len());
        stored.shards[corrupt][at] ^= 1 << bit;

        // Read from k shards that include the corrupt one. Damage of the padding has no effect.
        let mut used = stored.with_slots();
        used.rotate_left(corrupt);
        used.truncate(profile.data());
        match rebuild_and_open(&attempt.key, &stored.header(), &used) {
            Ok(opened) => prop_assert!(opened == plain),
            Err(error) => prop_assert!(
                matches!(error, OpenError::Frame { .. } | OpenError::Outboard { .. }),
                "{error}"
            ),
        }
        for (slot, payload) in stored.with_slots() {
            let is_genuine = belongs_to(&stored, &ShardHeader { slot, ..stored.header() }, payload);
            prop_assert_eq!(is_genuine, usize::from(slot.0) != corrupt);
        }
    }

    #[test]
    fn random_bytes_are_not_a_valid_header(bytes in proptest::collection::vec(any::<u8>(), 0..400)) {
        prop_assert!(ShardHeader::decode(&bytes).is_err());
    }
}
