//! I1: a chunk is acknowledged when enough distinct stores have it, and an upload resumes from
//! there.

use custos_core::{Descriptor, ErasureProfile, ErrorKind, EvidenceKind, Rule, UploadKey};
use custos_gateway::upload::{OpenUpload, Opened};
use custos_ports::fakes::Fault;
use custos_wire::WireError;

use crate::rig::{self, CHUNK, Rig, footage, hash, push_from, wait_until};

#[tokio::test]
async fn i1_an_upload_survives_the_fault_of_one_of_six_stores_but_not_of_two() {
    for fault in [Fault::Offline, Fault::Full, Fault::Stuck] {
        let rig = Rig::new(ErasureProfile::P4_2);
        let bytes = footage(2 * CHUNK);
        rig.fail(&[3], fault);
        let receipt = rig.put(1, &bytes).await.expect("five stores are enough");
        assert_eq!(rig.missing_shards(&receipt).await, 3, "of two chunks and the manifest");
        rig.fail(&[3, 4], fault);
        let error = rig.put(2, &bytes).await.expect_err("four stores are too few");
        let expected =
            if fault == Fault::Full { ErrorKind::Exhausted } else { ErrorKind::Unavailable };
        assert_eq!(error.kind(), expected, "{fault:?}: {error}");
        rig.fail(&[3, 4], Fault::None);
        rig.check(&receipt, &bytes).await;
    }
}

#[tokio::test]
async fn i1_an_upload_resumes_at_its_durable_offset() {
    let rig = Rig::new(ErasureProfile::P4_2);
    for (key, size, sent) in [
        (1, 3 * CHUNK + 100, 2 * CHUNK + 100),
        (2, CHUNK, CHUNK - 1),
        (3, CHUNK, CHUNK),
        (4, CHUNK + 1, CHUNK),
        (5, 5 * CHUNK, 3 * CHUNK + 7),
    ] {
        let bytes = footage(size);
        let upload = rig.start_put(key, &bytes[..sent]).await.expect("uploaded");
        assert_eq!(upload.durable_offset(), (sent / CHUNK * CHUNK) as u64);
        let durable = upload.durable_offset();
        drop(upload);
        assert_eq!(rig.open_new(key).await.durable_offset(), durable);
        let receipt = rig.put(key, &bytes).await.expect("sealed");
        assert_eq!(receipt.blake3, hash(&bytes));
        rig.check(&receipt, &bytes).await;
    }
}

#[tokio::test]
async fn i10_a_store_that_hangs_delays_neither_uploads_nor_reads() {
    let rig = Rig::new(ErasureProfile::P4_2);
    // More chunks than buffers, because the store keeps the buffers of its writes.
    let bytes = footage(40 * CHUNK);
    rig.fail(&[2], Fault::Stuck);
    let receipt = rig.put(1, &bytes).await.expect("five stores are enough");
    assert_eq!(rig.missing_shards(&receipt).await, 41, "of all chunks and the manifest");
    rig.check(&receipt, &bytes).await;
}

#[tokio::test]
async fn i1_a_resumed_upload_still_counts_the_missing_shards_of_earlier_chunks() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let bytes = footage(3 * CHUNK);
    rig.fail(&[1], Fault::Offline);
    drop(rig.start_put(1, &bytes[..2 * CHUNK]).await.expect("uploaded"));
    rig.fail(&[1], Fault::Stuck);
    let mut upload = rig.open_new(1).await;
    assert_eq!(upload.durable_offset(), 2 * CHUNK as u64);
    rig.fail(&[1], Fault::None);
    push_from(&mut upload, &bytes, 2 * CHUNK).await.expect("uploaded");
    let receipt = upload.finish(bytes.len() as u64, hash(&bytes)).await.expect("sealed");
    assert_eq!(rig.missing_shards(&receipt).await, 2);
}

#[tokio::test]
async fn the_key_of_a_sealed_upload_returns_its_receipt() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let first = rig.put(1, &footage(1000)).await.expect("uploaded");
    let Opened::Sealed(second) = rig.open(1).await.expect("opened") else { panic!("not sealed") };
    assert_eq!(second.evidence_id, first.evidence_id);
    assert!(!first.already_sealed && second.already_sealed);
}

#[tokio::test]
async fn r6_an_upload_with_a_wrong_size_or_hash_is_aborted_and_deleted() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let bytes = footage(2 * CHUNK + 1);
    let size = bytes.len() as u64;
    for (key, size, claimed) in [(1, size + 1, hash(&bytes)), (2, size, hash(b"x"))] {
        let mut upload = rig.open_new(key).await;
        push_from(&mut upload, &bytes, 0).await.expect("uploaded");
        let error = upload.finish(size, claimed).await.expect_err("wrong content");
        assert_eq!(error.kind(), ErrorKind::Integrity);
        wait_until(|| rig.stores.iter().all(|store| store.keys().is_empty())).await;
        assert!(rig.open(key).await.is_err(), "the upload cannot be resumed");
    }
}

#[tokio::test]
async fn shards_of_repeated_chunk_writes_are_deleted_after_the_seal() {
    let rig = Rig::new(ErasureProfile::P4_2);
    let bytes = footage(CHUNK + 10);
    // The short last chunk is written but not sealed, so the resumed upload writes it again.
    let mut upload = rig.open_new(1).await;
    push_from(&mut upload, &bytes, 0).await.expect("uploaded");
    rig.fail(&[0, 1], Fault::Offline);
    upload.finish(bytes.len() as u64, hash(&bytes)).await.expect_err("four stores are too few");
    rig.fail(&[0, 1], Fault::None);
    assert!(rig.stores[5].keys().len() >= 2, "the first write is on the store");

    let receipt = rig.put(1, &bytes).await.expect("sealed");
    // Two chunks and the manifest remain.
    wait_until(|| rig.stores.iter().all(|store| store.keys().len() == 3)).await;
    rig.check(&receipt, &bytes).await;
}

#[tokio::test]
async fn bytes_at_a_wrong_offset_are_invalid() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let mut upload = rig.open_new(1).await;
    upload.push(0, b"abc").await.expect("uploaded");
    let error = upload.push(7, b"def").await.expect_err("a gap");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert!(error.to_string().contains("offset"), "{error}");
    upload.push(3, b"").await.expect_err("no bytes");
}

#[tokio::test]
async fn a_profile_without_a_placement_group_is_rejected_with_the_command_to_run() {
    let rig = Rig::new(ErasureProfile::P2_1);
    let open = OpenUpload {
        upload_key: UploadKey([1; 32]),
        descriptor: Descriptor::of_kind(EvidenceKind::Video),
        profile: Some(ErasureProfile::P8_3),
    };
    let error = rig.gateway.open_upload(&rig::officer(), open).await.err().expect("rejected");
    let rejection = WireError::from(error);
    assert_eq!((rejection.kind, rejection.rule), (ErrorKind::FailedPrecondition, Some(Rule::I1)));
    assert_eq!(rejection.field.as_deref(), Some("erasure_profile"));
    let command = "custos cluster placement-groups create --profile 8+3";
    assert!(rejection.message.contains(command), "{rejection}");
}

#[tokio::test]
async fn i8_a_store_with_an_endless_listing_does_not_block_a_resume() {
    let rig = Rig::new(ErasureProfile::P4_2);
    drop(rig.start_put(1, &footage(2 * CHUNK)).await.expect("uploaded"));
    rig.fail(&[2], Fault::ListsForever);
    assert_eq!(rig.open_new(1).await.durable_offset(), 2 * CHUNK as u64);
}

#[tokio::test]
async fn i1_shards_that_are_lost_before_the_seal_are_replaced_or_prevent_it() {
    for (disks, size) in [(6, 5 * CHUNK), (8, 5 * CHUNK), (8, CHUNK)] {
        let (rig, bytes) = (Rig::with_hosts(ErasureProfile::P4_2, disks, disks), footage(size));
        let upload = rig.start_put(1, &bytes).await.expect("uploaded");
        rig.fail(&[0, 1], Fault::Offline);
        let sealed = upload.finish(size as u64, hash(&bytes)).await;
        if disks == 6 {
            assert_eq!(sealed.expect_err("four disks").kind(), ErrorKind::Unavailable);
            continue;
        }
        rig.fail(&[2, 3], Fault::Offline);
        rig.check(&sealed.expect("sealed with fallback disks"), &bytes).await;
    }
}

#[tokio::test]
async fn i8_a_node_that_accepts_shards_but_does_not_sign_for_them_prevents_no_seal() {
    for fault in [Fault::SignsFalsely, Fault::SignsNothing] {
        // Each shard of 2+1 is needed. Host 0 has the disks 0, 3, 6 and so on.
        let (rig, bytes) = (Rig::with_hosts(ErasureProfile::P2_1, 18, 3), footage(3 * CHUNK + 1));
        let own: Vec<_> = (0..18).step_by(3).collect();
        rig.fail(&own, fault);
        let receipt = rig.put(1, &bytes).await.unwrap_or_else(|it| panic!("{fault:?}: {it}"));
        rig.fail(&own, Fault::Offline);
        rig.check(&receipt, &bytes).await;
    }
}
