use aws_lc_rs::digest;

use custos_core::{Blake3Hash, ChunkSize, ErasureProfile};
use proptest::prelude::*;

use crate::stored::{Attempt, Evidence, noise};

const MIB: usize = 1 << 20;

fn check_hashes(evidence: &Evidence) {
    let expected = Blake3Hash(*blake3::hash(&evidence.plain).as_bytes());
    assert_eq!(evidence.root, expected, "BLAKE3 of {} bytes", evidence.size());
    let expected = digest::digest(&digest::SHA256, &evidence.plain);
    assert_eq!(evidence.sha256.as_bytes(), expected.as_ref(), "SHA-256");
}

#[test]
fn the_evidence_hash_is_blake3_at_all_frame_and_chunk_boundaries() {
    let chunk_size = ChunkSize::DEFAULT;
    for edge in [64 << 10, 8 * MIB] {
        for size in [edge - 1, edge, edge + 1] {
            let evidence = Evidence::seal(noise(size, 1), chunk_size, &[512 << 10]);
            check_hashes(&evidence);
        }
    }
    for size in [0, 1, 1023, 1024, 1025, MIB - 1, MIB, MIB + 1, 5 * MIB, 7 * MIB + 65_537] {
        let evidence = Evidence::seal(noise(size, 2), ChunkSize::MIN, &[100_000]);
        check_hashes(&evidence);
    }
}

#[test]
fn a_full_chunk_accepts_no_more_bytes() {
    let attempt = Attempt::first(ErasureProfile::P2_1);
    let layout = custos_codec::ChunkLayout::new(attempt.profile, MIB);
    let mut buffer = vec![0; layout.total_len()];
    let mut encoder = custos_codec::ChunkEncoder::new(
        &attempt.key,
        attempt.evidence_id,
        attempt.chunk,
        attempt.chunk_size,
        attempt.profile,
        attempt.salt,
    );
    let plain = noise(MIB + 5, 3);
    assert!(!encoder.is_full());
    assert_eq!(encoder.push(&plain, &mut buffer), MIB);
    assert!(encoder.is_full());
    assert_eq!(encoder.push(&plain[MIB..], &mut buffer), 0);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn hashes_do_not_depend_on_the_pieces(
        size in 0usize..3 * MIB,
        pieces in proptest::collection::vec(1usize..200_000, 1..5),
    ) {
        let evidence = Evidence::seal(noise(size, 5), ChunkSize::MIN, &pieces);
        check_hashes(&evidence);
    }
}
