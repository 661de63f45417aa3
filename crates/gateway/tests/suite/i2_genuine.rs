//! I2: reads return the sealed bytes or an error, whatever the stores do.

use custos_core::{ErasureProfile, ErrorKind};
use custos_ports::fakes::Fault;
use proptest::prelude::*;

use crate::rig::{CHUNK, Rig, footage, hash};

const READ_FAULTS: [Fault; 6] = [
    Fault::Offline,
    Fault::Corrupt,
    Fault::Stuck,
    Fault::Lies,
    Fault::Misdirects,
    Fault::CutsShort,
];

#[tokio::test]
async fn i2_evidence_of_any_size_reads_back_unchanged() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let sizes = [0, 1, 65_535, 65_536, 65_537, CHUNK - 1, CHUNK, CHUNK + 1, 3 * CHUNK + 12_345];
    for (key, size) in (0..).zip(sizes) {
        let bytes = footage(size);
        let receipt = rig.put(key, &bytes).await.expect("uploaded");
        assert_eq!(receipt.blake3, hash(&bytes), "{size}");
        rig.check(&receipt, &bytes).await;
    }
}

#[tokio::test]
async fn i2_reads_survive_any_fault_of_any_two_of_six_stores() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let bytes = footage(2 * CHUNK + 70_000);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    for first in 0..6 {
        for second in first + 1..6 {
            rig.fail(&[first], READ_FAULTS[(first * 6 + second) % READ_FAULTS.len()]);
            rig.fail(&[second], READ_FAULTS[second]);
            rig.check(&receipt, &bytes).await;
            rig.fail(&[first, second], Fault::None);
        }
    }
}

#[tokio::test]
async fn i2_a_third_fault_causes_an_error() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let receipt = rig.put(1, &footage(CHUNK + 5)).await.expect("uploaded");
    for fault in READ_FAULTS {
        rig.fail(&[0, 2, 5], fault);
        let error = rig.get_all(&receipt).await.expect_err("only three shards are left");
        let expected = match fault {
            Fault::Lies => ErrorKind::Integrity,
            _ => ErrorKind::Unavailable,
        };
        assert_eq!(error.kind(), expected, "{fault:?}: {error}");
        rig.fail(&[0, 2, 5], Fault::None);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn i2_any_range_reads_back_unchanged(
        size in 0..3 * CHUNK, a in any::<u64>(), b in any::<u64>(), broken in 0..6usize,
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all().build().expect("a runtime");
        runtime.block_on(async {
            let rig = Rig::new(ErasureProfile::P4_2);
            let bytes = footage(size);
            let receipt = rig.put(1, &bytes).await.expect("uploaded");
            let (a, b) = (a % (size as u64 + 1), b % (size as u64 + 1));
            let (start, end) = (a.min(b), a.max(b));
            rig.fail(&[broken], READ_FAULTS[broken]);
            let read = rig.get(receipt.evidence_id, receipt.blake3, start, Some(end)).await;
            let expected = &bytes[usize::try_from(start).unwrap()..usize::try_from(end).unwrap()];
            assert!(read.expect("readable") == expected, "{start}..{end} of {size}");
        });
    }
}

#[tokio::test]
async fn a_range_past_the_end_is_invalid() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let receipt = rig.put(1, &footage(10)).await.expect("uploaded");
    let read = rig.get(receipt.evidence_id, receipt.blake3, 5, Some(11)).await;
    let error = read.expect_err("past the end");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert!(error.to_string().contains("range"), "{error}");
}

#[tokio::test]
async fn r6_media_properties_are_read_from_any_chunk_of_a_resumed_upload() {
    let clip = include_bytes!("../../../media/tests/files/clip.mp4");
    let moov = clip.windows(4).rposition(|it| it == b"moov").expect("a box") - 4;
    // The box then spans the end of the second chunk.
    let padding = 2 * CHUNK - 100 - moov;
    let size = u32::try_from(padding).expect("small").to_be_bytes();
    let intact = [&clip[..moov], &size, b"free", &vec![0; padding - 8], &clip[moov..]].concat();
    let mut oversized = intact.clone();
    oversized[moov + padding..][..4].fill(0xff);
    let rig = Rig::new(ErasureProfile::P4_2);
    rig.fail(&[0], Fault::Offline);
    for (key, bytes, sent) in [(1, &intact, 1), (2, &intact, CHUNK), (3, &oversized, 1)] {
        drop(rig.start_put(key, &bytes[..sent]).await.expect("uploaded"));
        let id = rig.put(key, bytes).await.expect("sealed").evidence_id;
        let sealed = rig.gateway.evidence(&custos_core::Actor::system(), id).await.expect("read");
        let media = sealed.media.expect("recognized");
        assert_eq!((media.duration_ms, media.incomplete), (Some(2000), key == 3));
    }
}
