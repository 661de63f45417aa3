//! Tests with unreadable shards.

use std::sync::Arc;
use std::time::Duration;

use custos_core::{
    Actor, DiskGeneration, DiskId, DiskKind, Labels, NodeId, RunId, ShardDamage, Timestamp,
};
use custos_ledger::{Command, DamagePage, DiskClaim, Envelope, ListDamage, Query, QueryResponse};
use custos_ports::fakes::conformance;
use custos_ports::fakes::{CountingEntropy, Fault, FixedClock, MemoryLedger};
use custos_ports::{Ledger, ShardKey, ShardStore};

use super::{DamageReporter, ScrubHandle, ScrubSettings, ScrubbedStore, Scrubber};
use crate::disk::MemoryDisk;

impl ScrubbedStore for MemoryDisk {}

fn now() -> Timestamp {
    Timestamp::from_millis(1_800_000_000_000)
}

const DISK: DiskId = DiskId([7; 16]);

pub(crate) fn start_scrub(
    dir: &tempfile::TempDir,
    store: Arc<dyn ScrubbedStore>,
    kind: DiskKind,
) -> ScrubHandle {
    start_with(Arc::new(MemoryLedger::new(now())), dir, store, kind)
}

fn start_with(
    ledger: Arc<MemoryLedger>,
    dir: &tempfile::TempDir,
    store: Arc<dyn ScrubbedStore>,
    kind: DiskKind,
) -> ScrubHandle {
    let scrubber = Scrubber {
        disk_id: DISK,
        kind,
        store,
        reporter: DamageReporter {
            ledger,
            entropy: Arc::new(CountingEntropy::default()),
            actor: Actor::system(),
        },
        clock: Arc::new(FixedClock(now())),
        file: dir.path().join("scrub"),
        retry_pause: Duration::from_millis(1),
    };
    scrubber.start(ScrubSettings { bytes_per_second: u64::MAX / 4, ..ScrubSettings::default() })
}

/// Creates a disk with four shards, some of them unreadable.
async fn disk(kind: DiskKind, unreadable: &[usize]) -> Arc<MemoryDisk> {
    let disk = MemoryDisk::new(kind);
    for number in 0..4 {
        disk.write(conformance::shard(number, 100)).await.expect("written");
    }
    let keys: Vec<ShardKey> = disk.store.keys();
    unreadable.iter().for_each(|number| disk.make_unreadable(keys[*number]));
    disk
}

#[tokio::test(flavor = "multi_thread")]
async fn unreadable_shards_are_reported_on_every_kind_of_disk() {
    for kind in [DiskKind::Local, DiskKind::S3, DiskKind::Tiered] {
        for unreadable in [&[0][..], &[3], &[1, 2]] {
            let dir = tempfile::tempdir().expect("tempdir");
            let scrub = start_scrub(&dir, disk(kind, unreadable).await, kind);
            let mut progress = scrub.progress();
            let ended = progress.wait_for(|progress| progress.pass_ended.is_some()).await;
            let ended = *ended.expect("it runs");
            assert_eq!(ended.shards_checked, 4, "{kind} {unreadable:?}");
            assert_eq!(ended.damaged, unreadable.len() as u64, "{kind} {unreadable:?}");
            scrub.stop().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_scrub_waits_for_an_offline_bucket() {
    let dir = tempfile::tempdir().expect("tempdir");
    let disk = disk(DiskKind::S3, &[]).await;
    disk.store.set_fault(Fault::Offline);
    let scrub = start_scrub(&dir, disk.clone(), DiskKind::S3);
    let mut progress = scrub.progress();
    progress.wait_for(|progress| progress.in_pass).await.expect("it runs");
    disk.store.set_fault(Fault::None);
    let ended = progress.wait_for(|progress| progress.pass_ended.is_some()).await;
    assert_eq!(ended.expect("it runs").damaged, 0);
    scrub.stop().await;
}

async fn submit(ledger: &MemoryLedger, number: u8, command: Command) {
    let actor = Actor::system();
    let envelope =
        Envelope { signature: None, request_id: [number; 16], actor, entry_salt: [0; 16], command };
    ledger.submit(envelope).await.expect("the ledger takes it");
}

/// A ledger with recorded damage of these shards on three disks.
async fn ledger_with_damage(keys: &[ShardKey]) -> Arc<MemoryLedger> {
    let ledger = MemoryLedger::new(now());
    let (node_id, run) = (NodeId([1; 16]), RunId([1; 16]));
    let labels = Labels { host: "a".to_owned(), ..Labels::default() };
    let (name, endpoint) = ("a".to_owned(), String::new());
    submit(
        &ledger,
        1,
        Command::RegisterNode { node_id, name, endpoint, labels, run, signing_key: None },
    )
    .await;
    // The records of other disks must not change.
    let ids = [DiskId([6; 16]), DISK, DiskId([8; 16])];
    let claims = ids.map(|disk_id| DiskClaim {
        disk_id,
        name: "disk".to_owned(),
        weight: 1,
        generation: DiskGeneration(1),
        opening: run,
    });
    submit(&ledger, 2, Command::RegisterDisks { node_id, disks: claims.to_vec() }).await;
    let mut number = 3;
    for disk_id in ids {
        for key in keys {
            let damage = ShardDamage { key: *key, what: "checksum".to_owned() };
            submit(&ledger, number, Command::ReportDamage { disk_id, damage }).await;
            number += 1;
        }
    }
    Arc::new(ledger)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pass_removes_only_readable_shards_from_the_damage_records() {
    let dir = tempfile::tempdir().expect("tempdir");
    let disk = disk(DiskKind::Local, &[2]).await;
    let keys = disk.store.keys();
    let gone = conformance::shard(99, 100).key;
    // The first shard is readable, the second is not, and the third does not exist.
    let ledger = ledger_with_damage(&[keys[1], keys[2], gone]).await;
    let scrub = start_with(ledger.clone(), &dir, disk.clone(), DiskKind::Local);
    let mut progress = scrub.progress();
    progress.wait_for(|progress| progress.pass_ended.is_some()).await.expect("it runs");
    scrub.stop().await;
    let query = Query::ListDamage(ListDamage { after: None, limit: 0 });
    let Ok(QueryResponse::Damage(DamagePage { items, .. })) = ledger.query(query).await else {
        panic!("damage")
    };
    let left: Vec<_> = items.iter().filter(|item| item.disk_id == DISK).collect();
    assert_eq!(items.len() - left.len(), 6, "records of other disks");
    let mut left: Vec<_> = left.iter().map(|item| item.damage.key).collect();
    let mut expected = vec![keys[2], gone];
    left.sort();
    expected.sort();
    assert_eq!(left, expected);
}
