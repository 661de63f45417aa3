//! Recycled extents.

use std::sync::Arc;

use bytes::Bytes;
use custos_core::ChunkIndex;
use custos_ports::{ShardError, ShardKey, ShardWrite, fakes::Random};
use parking_lot::Mutex;

use super::{
    image::Effect,
    medium::Medium,
    run::{AUTHORIZATION, Event, FaultMode, Run, open, run_store},
    shards::{Shards, Subject, Version},
    sim_disk::SimDisk,
    sim_index::SimIndex,
    state::State,
};
use crate::{
    compaction::CompactionStep,
    disk::{Disk, FileAccess},
    engine::{
        Engine,
        operation::{CheckedShard, Operation},
        reader,
    },
    format::record::BLOCK_BYTES,
    limits::RECYCLED_EXTENTS_MAX,
};

const SEED: u64 = 20_261_122;
const NEVER_ZERO: u8 = 0x80;

/// Returns a shard. Three of these fill an extent.
pub(crate) fn shard(number: u8) -> ShardWrite {
    let mut shard = Shards::new(SEED).shard(Subject(0), Version(0)).clone();
    shard.key.chunk = ChunkIndex(u32::from(number));
    shard.payload = Bytes::from(vec![NEVER_ZERO | number; 12_000]);
    shard
}

pub(crate) fn key(number: u8) -> ShardKey {
    shard(number).key
}

pub(crate) fn write(engine: &mut Engine, number: u8) {
    let checked = CheckedShard::new(shard(number)).expect("within the limits");
    engine.commit(vec![Operation::Write(checked)]).remove(0).expect("written");
}

pub(crate) fn remove(engine: &mut Engine, numbers: &[u8]) {
    let keys = numbers.iter().map(|number| key(*number)).collect();
    let removal = Operation::Remove { keys, authorization: AUTHORIZATION };
    engine.commit(vec![removal]).remove(0).expect("removed");
}

pub(crate) fn compact(engine: &mut Engine) {
    while engine.compact_step().expect("compacted") != CompactionStep::Idle {}
}

pub(crate) fn new_disk() -> (SimDisk, SimIndex) {
    println!("seed {SEED}");
    let disk = SimDisk::new(Medium::default(), SEED);
    let index = SimIndex::new(disk.clone(), None);
    (disk, index)
}

/// Opens a disk with shards 0 to `count`.
pub(crate) fn disk_with(count: u8) -> (SimDisk, SimIndex, Engine) {
    let (disk, index) = new_disk();
    let mut engine = open(&disk, &index).expect("opened");
    (0..count).for_each(|number| write(&mut engine, number));
    (disk, index, engine)
}

/// Number of renames to a name that contains `part`.
fn renames_to(log: &[Event], part: &str) -> usize {
    let is_one = |event: &&Event| match event {
        Event::Effect(Effect::Rename { to, .. }) => to.contains(part),
        _ => false,
    };
    log.iter().filter(is_one).count()
}

/// Reads shard 0 and calls `meanwhile` after its extent was opened, before it is read.
fn read_while(meanwhile: impl FnOnce(&mut Engine) + Send + 'static) -> Result<Bytes, ShardError> {
    let (disk, _, mut engine) = disk_with(7);
    remove(&mut engine, &[1, 2]);
    let state = engine.state.clone();
    let engine = Arc::new(Mutex::new(engine));
    let held = engine.clone();
    disk.take_log();
    disk.at_next_read(move || {
        let mut engine = held.lock();
        meanwhile(&mut engine);
        compact(&mut engine);
        (7..10).for_each(|number| write(&mut engine, number));
    });
    let read = reader::read(&state, &key(0), None);
    let log = disk.take_log();
    assert!(renames_to(&log, "SPARE-00000001") == 1, "the extent was recycled");
    assert!(renames_to(&log, "EXT-") >= 1, "and reused");
    assert_eq!(state.offline.read().clone(), None);
    drop(engine);
    read.map(|read| read.payload)
}

#[test]
fn a_read_finds_a_shard_that_is_moved_meanwhile() {
    let payload = read_while(|_| {}).expect("read");
    assert_eq!(payload, shard(0).payload);
}

#[test]
fn a_read_of_a_shard_that_is_removed_meanwhile_returns_not_found() {
    let read = read_while(|engine| remove(engine, &[0]));
    assert!(matches!(read, Err(ShardError::NotFound { .. })), "{read:?}");
}

#[test]
fn a_reused_extent_contains_no_old_records() {
    let (disk, _, mut engine) = disk_with(7);
    remove(&mut engine, &[0, 1, 2, 3, 4, 5]);
    compact(&mut engine);
    (7..12).for_each(|number| write(&mut engine, number));
    assert!(renames_to(&disk.take_log(), "EXT-") >= 1, "one was reused");
    // Without an index, recovery scans every block.
    drop(engine);
    let index = SimIndex::new(disk.clone(), None);
    let engine = open(&disk, &index).expect("opened");
    assert_eq!(engine.state.quarantine(10).expect("listed"), []);
    for number in 6..12 {
        let read = reader::read(&engine.state, &key(number), None).expect("read");
        assert_eq!(read.payload, shard(number).payload, "shard {number}");
    }
}

#[test]
fn recycled_extents_found_at_an_open_are_zeroed_up_to_the_limit() {
    let (disk, index) = new_disk();
    for number in 0..RECYCLED_EXTENTS_MAX + 2 {
        let file = disk.create(&format!("extents/SPARE-{number:08}.ext")).expect("made");
        file.write_all_at(&[0xaa; 16 * BLOCK_BYTES], 0).expect("written");
    }
    // One is too short, and one too long.
    for (number, blocks) in [(90, 1), (91, 17)] {
        let file = disk.create(&format!("extents/SPARE-{number:08}.ext")).expect("made");
        file.set_len(blocks * BLOCK_BYTES as u64).expect("enlarged");
    }
    let engine = open(&disk, &index).expect("opened");
    let names = disk.list("extents").expect("listed");
    assert_eq!(names.len(), RECYCLED_EXTENTS_MAX, "{names:?}");
    for name in names {
        let file = disk.open(&format!("extents/{name}"), FileAccess::Read).expect("opened");
        assert_eq!(file.next_data(0).expect("looked at"), None, "{name}");
    }
    let recycled_bytes = (RECYCLED_EXTENTS_MAX * 16 * BLOCK_BYTES) as u64;
    assert_eq!(engine.state.holdings().recycled_bytes, recycled_bytes);
    assert_eq!(engine.state.quarantine(10).expect("listed"), []);
}

#[test]
fn a_lack_of_space_removes_recycled_extents() {
    let (disk, _, mut engine) = disk_with(7);
    remove(&mut engine, &[0, 1, 2, 3, 4, 5]);
    compact(&mut engine);
    let recycled = || {
        let names = disk.list("extents").expect("listed");
        names.iter().filter(|name| name.starts_with("SPARE-")).count()
    };
    assert!(recycled() > 0 && engine.state.holdings().recycled_bytes > 0);
    disk.set_capacity(disk.used_bytes() + 60_000);
    write(&mut engine, 7);
    assert_eq!((recycled(), engine.state.holdings().recycled_bytes), (0, 0));
}

#[test]
fn simulated_runs_recycle_and_reuse_extents() {
    let (mut made, mut reused) = (0, 0);
    for seed in 1..=10 {
        let mut random = Random::new(seed);
        let shards = Shards::new(seed);
        let run = run_store(&shards, State::empty(), 24, FaultMode::None, &mut random);
        let Run { log, .. } = run.unwrap_or_else(|what| panic!("seed {seed}: {what}"));
        made += renames_to(&log, "SPARE-");
        reused += renames_to(&log, "EXT-");
    }
    println!("{made} recycled extents in 10 runs, {reused} reused");
    assert!(made >= 10 && reused >= 10, "{made} made, {reused} reused");
}
