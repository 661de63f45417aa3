//! Tests of a store with a faulty disk.

use std::sync::Arc;
use std::time::Duration;

use custos_core::DiskKind;
use custos_ports::fakes::{Fault, conformance};
use custos_ports::{ShardError, ShardStore};

use super::{HealthLimits, MemoryDisk, NodeStore};

fn in_service(kind: DiskKind, limits: HealthLimits) -> (Arc<MemoryDisk>, Arc<NodeStore>) {
    let disk = MemoryDisk::new(kind);
    let store = disk.in_service(limits);
    (disk, store)
}

#[tokio::test]
async fn failed_reads_make_a_disk_suspect_and_are_counted() {
    let (disk, store) = in_service(DiskKind::Local, HealthLimits::default());
    let write = conformance::shard(1, 100);
    store.write(write.clone()).await.expect("written");
    disk.store.set_fault(Fault::Corrupt);
    for _ in 0..3 {
        assert_eq!(store.status().await.suspect, None);
        assert!(matches!(store.read(&write.key, None).await, Err(ShardError::Corrupt { .. })));
    }
    let status = store.status().await;
    assert_eq!(status.suspect, Some("the last 3 reads failed".to_owned().into()));
    assert_eq!(status.io_errors, 3);
    disk.store.set_fault(Fault::None);
    store.read(&write.key, None).await.expect("readable");
    assert_eq!(store.status().await.suspect, None);
}

#[tokio::test]
async fn failed_reads_do_not_make_a_bucket_suspect() {
    for kind in [DiskKind::S3, DiskKind::Tiered] {
        let (disk, store) = in_service(kind, HealthLimits::default());
        let write = conformance::shard(1, 100);
        store.write(write.clone()).await.expect("written");
        disk.store.set_fault(Fault::Corrupt);
        for _ in 0..9 {
            store.read(&write.key, None).await.expect_err("damaged");
        }
        assert_eq!(store.status().await.suspect, None, "{kind}");
    }
}

#[tokio::test]
async fn a_hanging_write_makes_the_disk_suspect_and_keeps_its_memory() {
    let limits = HealthLimits { stuck_after: Duration::ZERO, ..HealthLimits::default() };
    let (disk, store) = in_service(DiskKind::Local, limits);
    disk.store.set_fault(Fault::Stuck);
    let (writing, write) = (store.clone(), conformance::shard(1, 64 << 20));
    let hanging = tokio::spawn(async move { writing.write(write).await });
    // The write has started when it has reserved all memory.
    while store.status().await.suspect.is_none() || store.reserve(1).is_ok() {
        tokio::task::yield_now().await;
    }
    let suspect = store.status().await.suspect;
    assert!(suspect.expect("suspect").to_string().starts_with("a write has been running"));
    let rejected = store.write(conformance::shard(2, 1)).await;
    assert!(matches!(rejected, Err(ShardError::Overloaded { .. })), "{rejected:?}");
    hanging.abort();
    assert!(hanging.await.expect_err("aborted").is_cancelled());
    store.reserve(1).expect_err("the disk still has the payload");
    store.close("aborted").await;
    drop(disk);
    store.reserve(64 << 20).expect("the payload was dropped");
}

#[tokio::test]
async fn memory_is_reserved_before_a_read() {
    let (disk, store) = in_service(DiskKind::S3, HealthLimits::default());
    let write = conformance::shard(1, 100);
    store.write(write.clone()).await.expect("written");
    let others = store.reserve(61 << 20).expect("free");
    disk.store.set_fault(Fault::Stuck);
    let rejected = store.read_reserved(write.key, None).await;
    assert!(matches!(rejected, Err(ShardError::Overloaded { .. })), "{rejected:?}");
    disk.store.set_fault(Fault::None);
    drop(others);
    let (read, reservation) = store.read_reserved(write.key, None).await.expect("read");
    assert_eq!(read.payload, write.payload);
    store.reserve(63 << 20).expect("only the size of the shard is reserved");
    drop(reservation);
}

#[tokio::test]
async fn a_hanging_disk_is_queried_once_and_its_previous_status_is_returned() {
    let limits =
        HealthLimits { status_time_max: Duration::from_millis(300), ..HealthLimits::default() };
    let (disk, store) = in_service(DiskKind::Local, limits);
    store.write(conformance::shard(1, 100)).await.expect("written");
    assert_eq!(store.status().await.shards, 1);
    disk.hang();
    for _ in 0..2 {
        let status = store.status().await;
        assert_eq!(status.shards, 1);
        assert!(
            status
                .suspect
                .expect("suspect")
                .to_string()
                .contains("did not return its status within 0.3 s")
        );
    }
    assert_eq!(disk.hung_calls(), 1);
    disk.resume();
    assert_eq!(store.status().await.suspect, None);
}

#[tokio::test]
async fn a_write_is_rejected_after_the_disk_was_taken_out_of_service() {
    let (disk, store) = in_service(DiskKind::Local, HealthLimits::default());
    let write = conformance::shard(1, 100);
    let reservation = store.reserve(100).expect("free");
    store.take_offline("another node has it");
    let rejected = store.write_reserved(write.clone(), reservation).await;
    assert!(rejected.expect_err("rejected").to_string().contains("another node has it"));
    store.take_offline("a second reason");
    assert_eq!(store.status().await.offline.as_deref(), Some("another node has it"));
    assert!(disk.store.keys().is_empty());
    store.close("closed").await;
    assert_eq!(Arc::strong_count(&disk), 1, "a closed store drops its disk");
}
