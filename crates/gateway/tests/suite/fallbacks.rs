//! I1 with fallback disks: uploads continue when disks fail, and reads find the misplaced shards.

use std::time::Duration;

use custos_core::{ErasureProfile, ErrorKind, Receipt, Timestamp};
use custos_gateway::{GatewayError, GatewayOptions};
use custos_ports::{ShardStore, ShardWrite, WritePurpose, fakes::Fault};

use crate::rig::{CHUNK, Rig, footage, hash, officer, options, push_from, wait_until};

/// Two disks on each of six hosts: disks 0 to 5 are assigned disks, disk i + 6 is on the host of
/// disk i.
fn six_hosts() -> Rig {
    Rig::with_hosts(ErasureProfile::P4_2, 12, 6)
}

fn fail_hosts(rig: &Rig, hosts: &[usize], fault: Fault) {
    for host in hosts {
        rig.fail(&[*host, host + 6], fault);
    }
}

/// Uploads `bytes` and calls `inject_fault` after the first two chunks.
async fn put_with_fault(
    rig: &Rig,
    key: u8,
    bytes: &[u8],
    inject_fault: impl FnOnce(),
) -> Result<Receipt, GatewayError> {
    let mut upload = rig.start_put(key, &bytes[..2 * CHUNK]).await?;
    inject_fault();
    push_from(&mut upload, bytes, 2 * CHUNK).await?;
    upload.finish(bytes.len() as u64, hash(bytes)).await
}

#[tokio::test]
async fn i1_an_upload_survives_the_loss_of_two_of_six_hosts() {
    for fault in [Fault::Offline, Fault::Stuck] {
        let rig = six_hosts();
        let bytes = footage(5 * CHUNK + 77);
        let receipt = put_with_fault(&rig, 1, &bytes, || fail_hosts(&rig, &[1, 4], fault)).await;
        let receipt = receipt.unwrap_or_else(|error| panic!("{fault:?}: {error}"));
        // Two shards of each of four chunks and of the manifest.
        assert_eq!(rig.missing_shards(&receipt).await, 10, "{fault:?}");
        rig.check(&receipt, &bytes).await;
        rig.put(2, &bytes).await.expect("new uploads succeed too");
    }
}

#[tokio::test]
async fn i1_eight_concurrent_uploads_survive_the_loss_of_two_hosts() {
    let rig = six_hosts();
    let files: Vec<Vec<u8>> = (1..=8).map(|number| footage(3 * CHUNK + number * 1000)).collect();
    let puts = (0..).zip(&files).map(|(key, bytes)| {
        let rig = &rig;
        put_with_fault(rig, key, bytes, move || {
            if key == 0 {
                fail_hosts(rig, &[0, 5], Fault::Offline);
            }
        })
    });
    let receipts = futures::future::join_all(puts).await;
    for (receipt, bytes) in receipts.into_iter().zip(&files) {
        rig.check(&receipt.expect("uploaded"), bytes).await;
    }
}

#[tokio::test]
async fn i1_evidence_on_fallback_disks_survives_the_loss_of_another_host() {
    let rig = six_hosts();
    let bytes = footage(3 * CHUNK);
    fail_hosts(&rig, &[0, 3], Fault::Offline);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    for third in [1, 2, 4, 5] {
        fail_hosts(&rig, &[third], Fault::Offline);
        rig.check(&receipt, &bytes).await;
        fail_hosts(&rig, &[third], Fault::None);
    }
}

#[tokio::test]
async fn i1_writes_fail_while_three_of_six_hosts_are_lost_and_resume_when_one_returns() {
    for fault in [Fault::Offline, Fault::Stuck] {
        let rig = six_hosts();
        let bytes = footage(4 * CHUNK);
        let put = put_with_fault(&rig, 1, &bytes, || fail_hosts(&rig, &[0, 2, 5], fault)).await;
        let error = put.expect_err("three hosts are lost");
        assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
        assert!(error.to_string().contains("3 of 6 failure domains (host)"), "{fault:?}: {error}");

        fail_hosts(&rig, &[2], Fault::None);
        assert!(rig.open_new(1).await.durable_offset() >= 2 * CHUNK as u64);
        let receipt = rig.put(1, &bytes).await.expect("resumed");
        rig.check(&receipt, &bytes).await;
    }
}

#[tokio::test]
async fn the_shards_of_a_full_disk_go_to_a_fallback_disk_in_the_same_failure_domain() {
    let rig = six_hosts();
    rig.fail(&[3], Fault::Full);
    let bytes = footage(2 * CHUNK);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    assert_eq!(rig.stores[9].keys().len(), 3);
    assert_eq!(rig.metrics.fallback_shards.get(), 3);
    rig.check(&receipt, &bytes).await;
}

#[tokio::test]
async fn reads_find_misplaced_shards_if_too_few_assigned_disks_respond() {
    let rig = six_hosts();
    // Single disks fail, not hosts, so their shards go to the other disks of the hosts.
    rig.fail(&[0, 1, 5], Fault::Offline);
    let bytes = footage(2 * CHUNK + 5);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    rig.fail(&[2], Fault::Offline);
    rig.check(&receipt, &bytes).await;
}

/// Copies all shards of a disk to another disk.
async fn copy_shards(rig: &Rig, from: usize, to: usize) {
    for key in rig.stores[from].keys() {
        let read = rig.stores[from].read(&key, None).await.expect("readable");
        let copy = ShardWrite {
            key,
            retain_until: Timestamp::from_millis(0),
            purpose: WritePurpose::Backfill,
            header: read.header,
            payload: read.payload,
        };
        rig.stores[to].write(copy).await.expect("written");
    }
}

#[tokio::test]
async fn copies_of_a_shard_count_once() {
    let rig = six_hosts();
    let bytes = footage(2 * CHUNK);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    // Only disk 9 has the fourth shard. The other fallback disks have copies of the first three.
    copy_shards(&rig, 3, 9).await;
    for fallback in [6, 7, 8, 10, 11] {
        for assigned in [0, 1, 2] {
            copy_shards(&rig, assigned, fallback).await;
        }
    }
    rig.fail(&[3, 4, 5], Fault::Offline);
    rig.check(&receipt, &bytes).await;
    rig.fail(&[9], Fault::Offline);
    let error = rig.get_all(&receipt).await.expect_err("three shards are left");
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
    assert!(error.to_string().contains("3 of 4 needed shards"), "{error}");
}

#[tokio::test]
async fn a_read_uses_a_misplaced_copy_of_a_corrupt_shard() {
    let rig = six_hosts();
    let bytes = footage(2 * CHUNK);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    copy_shards(&rig, 1, 8).await;
    rig.fail(&[1], Fault::Lies);
    rig.fail(&[4, 5], Fault::Offline);
    rig.check(&receipt, &bytes).await;
}

#[tokio::test]
async fn an_upload_resumes_from_misplaced_shards() {
    let rig = six_hosts();
    let bytes = footage(3 * CHUNK);
    for (key, full, offline, missing) in
        [(1, &[0, 1, 2, 3, 4, 5][..], &[][..], 12), (2, &[], &[2, 3, 8, 9], 4)]
    {
        rig.fail(full, Fault::Full);
        rig.fail(offline, Fault::Offline);
        drop(rig.start_put(key, &bytes[..2 * CHUNK]).await.expect("uploaded"));
        rig.fail(&[0, 1, 2, 3, 4, 5, 8, 9], Fault::None);
        assert_eq!(rig.open_new(key).await.durable_offset(), 2 * CHUNK as u64);
        let receipt = rig.put(key, &bytes).await.expect("resumed");
        assert!(rig.missing_shards(&receipt).await >= missing);
        rig.check(&receipt, &bytes).await;
    }
}

#[tokio::test]
async fn an_upload_resumes_while_two_hosts_are_offline() {
    let rig = six_hosts();
    let bytes = footage(4 * CHUNK);
    fail_hosts(&rig, &[2, 3], Fault::Offline);
    drop(rig.start_put(1, &bytes[..3 * CHUNK]).await.expect("uploaded"));
    assert_eq!(rig.open_new(1).await.durable_offset(), 3 * CHUNK as u64);
    let receipt = rig.put(1, &bytes).await.expect("resumed");
    // Two shards of each chunk and of the manifest.
    assert_eq!(rig.missing_shards(&receipt).await, 10);
    rig.check(&receipt, &bytes).await;
}

#[tokio::test]
async fn a_resumed_upload_completes_chunks_that_lost_two_shards() {
    let rig = six_hosts();
    let bytes = footage(3 * CHUNK);
    drop(rig.start_put(1, &bytes[..2 * CHUNK]).await.expect("uploaded"));
    fail_hosts(&rig, &[0, 4], Fault::Offline);
    assert_eq!(rig.open_new(1).await.durable_offset(), 2 * CHUNK as u64);
    let receipt = rig.put(1, &bytes).await.expect("resumed");
    fail_hosts(&rig, &[1], Fault::Offline);
    rig.check(&receipt, &bytes).await;
}

#[tokio::test]
async fn an_aborted_upload_is_also_deleted_from_fallback_disks() {
    let rig = six_hosts();
    let bytes = footage(2 * CHUNK);
    rig.fail(&[1], Fault::Full);
    let upload = rig.start_put(1, &bytes).await.expect("uploaded");
    assert!(!rig.stores[7].keys().is_empty());
    upload.finish(1, hash(&bytes)).await.expect_err("wrong size");
    wait_until(|| rig.stores.iter().all(|store| store.keys().is_empty())).await;
}

fn with_probe_pause(pause: Duration) -> Rig {
    let options = options(ErasureProfile::P4_2);
    Rig::with_options(12, 6, GatewayOptions { probe_after_min: pause, ..options })
}

#[tokio::test]
async fn a_suspect_store_gets_no_writes_before_its_next_probe() {
    let rig = with_probe_pause(Duration::from_secs(3600));
    rig.fail(&[2], Fault::Offline);
    rig.put(1, &footage(10)).await.expect("uploaded");
    assert_eq!(rig.metrics.suspect_stores.get(), 1);
    rig.fail(&[2], Fault::None);
    rig.put(2, &footage(20)).await.expect("uploaded");
    assert!(rig.stores[2].keys().is_empty());
    assert_eq!(rig.stores[8].keys().len(), 2);
}

#[tokio::test]
async fn a_successful_probe_makes_a_store_healthy_again() {
    let rig = with_probe_pause(Duration::from_millis(20));
    rig.fail(&[2], Fault::Stuck);
    rig.put(1, &footage(10)).await.expect("uploaded");
    assert_eq!(rig.metrics.suspect_stores.get(), 1);
    rig.fail(&[2], Fault::None);
    let mut key = 2;
    while rig.metrics.suspect_stores.get() > 0 {
        rig.put(key, &footage(20)).await.expect("uploaded");
        key += 1;
    }
    let before = rig.stores[2].keys().len();
    rig.put(key, &footage(30)).await.expect("uploaded");
    assert_eq!(rig.stores[2].keys().len(), before + 1);
}

async fn advance_time(duration: Duration) {
    tokio::time::pause();
    tokio::time::advance(duration).await;
    tokio::time::resume();
}

#[tokio::test]
async fn i9_a_disk_that_was_full_gets_uploads_again_although_other_groups_avoid_it() {
    let pause = Duration::from_secs(3600);
    let rig = with_probe_pause(pause);
    rig.fail(&[2], Fault::Full);
    rig.put(1, &footage(10)).await.expect("uploaded");
    rig.fail(&[2], Fault::None);
    let (actor, profile) = (officer(), ErasureProfile::P4_2);
    rig.gateway.create_placement_groups(&actor, profile, None, Some(7)).await.expect("created");
    let put_to_each_group = async |keys: std::ops::Range<u8>| {
        for key in keys {
            rig.put(key, &footage(20)).await.expect("uploaded");
        }
    };
    put_to_each_group(10..18).await;
    assert!(rig.stores[2].keys().is_empty(), "the probe is not due");
    advance_time(pause).await;
    put_to_each_group(20..28).await;
    assert_eq!(rig.metrics.suspect_stores.get(), 0);
    assert!(!rig.stores[2].keys().is_empty());
}

#[tokio::test]
async fn a_read_does_not_take_the_probe_of_a_store_that_it_does_not_use() {
    let pause = Duration::from_secs(3600);
    let rig = with_probe_pause(pause);
    let bytes = footage(10);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    rig.fail(&[5], Fault::Offline);
    rig.put(2, &footage(20)).await.expect("uploaded");
    rig.fail(&[5], Fault::None);
    advance_time(pause).await;
    rig.fail(&[0], Fault::Offline);
    rig.check(&receipt, &bytes).await;
    let before = rig.stores[5].keys().len();
    rig.put(3, &footage(30)).await.expect("uploaded");
    assert_eq!(rig.stores[5].keys().len(), before + 1, "the upload probes the store");
}

#[tokio::test]
async fn a_read_probes_a_store_even_if_another_one_is_suspect() {
    let pause = Duration::from_secs(3600);
    let rig = with_probe_pause(pause);
    let bytes = footage(CHUNK);
    let receipt = rig.put(1, &bytes).await.expect("uploaded");
    rig.fail(&[0], Fault::Offline);
    rig.put(2, &footage(20)).await.expect("uploaded");
    advance_time(pause / 2).await;
    rig.fail(&[1], Fault::Offline);
    rig.put(3, &footage(30)).await.expect("uploaded");
    assert_eq!(rig.metrics.suspect_stores.get(), 2);
    rig.fail(&[0, 1], Fault::None);
    advance_time(pause / 2).await;
    rig.check(&receipt, &bytes).await;
    assert_eq!(rig.metrics.suspect_stores.get(), 1, "the probe of store 0 was due");
}
