//! Damaged disks and indexes, unreadable sectors and full disks.

use custos_core::Timestamp;
use custos_ports::ShardError;

use super::{
    recycled_tests::{compact, disk_with, key, new_disk, remove, shard, write},
    run::{AUTHORIZATION, open},
    sim_disk::SimDisk,
    sim_index::SimIndex,
};
use crate::{
    disk::{Disk, FileAccess},
    engine::{
        Engine,
        operation::{CheckedShard, Operation},
        reader,
    },
    format::record::BLOCK_BYTES,
    index::index_store::IndexError,
};

const FIRST_EXTENT: &str = "extents/EXT-00000001.ext";
/// Offset of the payload of the second shard in the first extent.
const SECOND_PAYLOAD_AT: u64 = 6 * BLOCK_BYTES as u64;

fn block_at(disk: &SimDisk, offset: u64) -> Vec<u8> {
    let mut block = vec![0; BLOCK_BYTES];
    let file = disk.open(FIRST_EXTENT, FileAccess::Read).expect("there");
    file.read_at(&mut block, offset).expect("read");
    block
}

fn flip_second_payload(disk: &SimDisk) {
    let mut block = block_at(disk, SECOND_PAYLOAD_AT);
    block[99] ^= 1;
    let file = disk.open(FIRST_EXTENT, FileAccess::Append).expect("there");
    file.write_all_at(&block, SECOND_PAYLOAD_AT).expect("written");
}

fn open_without_index(disk: &SimDisk) -> Engine {
    open(disk, &SimIndex::new(disk.clone(), None)).expect("opened")
}

fn assert_whole(engine: &Engine, number: u8) {
    let read = reader::read(&engine.state, &key(number), None);
    assert_eq!(read.expect("read").payload, shard(number).payload, "shard {number}");
}

fn assert_absent(engine: &Engine, number: u8) {
    let read = reader::read(&engine.state, &key(number), None);
    assert!(matches!(read, Err(ShardError::NotFound { .. })), "shard {number}: {read:?}");
}

#[test]
fn a_corrupt_record_is_reported_and_kept_after_a_clean_close() {
    let (disk, _, engine) = disk_with(2);
    engine.close();
    flip_second_payload(&disk);
    let mut engine = open_without_index(&disk);
    let is_corrupt = |engine: &Engine| {
        let read = reader::read(&engine.state, &key(1), None);
        assert!(matches!(read, Err(ShardError::Corrupt { .. })), "{read:?}");
    };
    is_corrupt(&engine);
    (2..8).for_each(|number| write(&mut engine, number));
    remove(&mut engine, &[0, 2, 3, 4]);
    let before = block_at(&disk, SECOND_PAYLOAD_AT);
    compact(&mut engine);
    is_corrupt(&engine);
    assert_eq!(block_at(&disk, SECOND_PAYLOAD_AT), before);
    write(&mut engine, 1);
    assert_whole(&engine, 1);
}

#[test]
fn an_unconfirmed_corrupt_record_is_quarantined_with_its_extent() {
    let (disk, _, engine) = disk_with(2);
    // Simulates a killed process.
    drop(engine);
    flip_second_payload(&disk);
    let mut engine = open_without_index(&disk);
    assert_absent(&engine, 1);
    (2..8).for_each(|number| write(&mut engine, number));
    remove(&mut engine, &[0, 2, 3, 4]);
    let before = block_at(&disk, SECOND_PAYLOAD_AT);
    compact(&mut engine);
    assert_eq!(block_at(&disk, SECOND_PAYLOAD_AT), before);
    engine.close();
    // The record stays quarantined, although later records of the run are complete.
    let engine = open_without_index(&disk);
    assert_absent(&engine, 1);
    assert_eq!(engine.state.quarantine(10).expect("listed").len(), 1);
    assert_eq!(block_at(&disk, SECOND_PAYLOAD_AT), before);
}

#[test]
fn a_shard_removed_while_its_extent_is_unreadable_stays_removed() {
    for (removed, extent) in [(0, 1), (6, 3)] {
        for is_vouched in [true, false] {
            let (disk, _, engine) = disk_with(7);
            engine.close();
            if !is_vouched {
                disk.remove("completed_watermark").expect("there");
            }
            (0..16).for_each(|block| {
                disk.make_unreadable(&format!("extents/EXT-{extent:08}.ext"), block)
            });
            let mut engine = open_without_index(&disk);
            assert_absent(&engine, removed);
            remove(&mut engine, &[removed]);
            remove(&mut engine, &[removed]);
            let extent_usage = engine.state.index.extent_usage(4).expect("a new extent");
            assert_eq!(extent_usage.tombstones, 1, "the second removal writes no tombstone");
            write(&mut engine, 7);
            engine.close();
            disk.make_readable();
            let engine = open_without_index(&disk);
            assert_absent(&engine, removed);
            (0..8).filter(|number| *number != removed).for_each(|number| {
                assert_whole(&engine, number);
            });
        }
    }
}

#[test]
fn a_damaged_index_takes_the_disk_out_of_service_and_is_rebuilt_on_reopen() {
    let (disk, index, engine) = disk_with(4);
    index.damage();
    let read = reader::read(&engine.state, &key(0), None).expect_err("damaged");
    assert!(matches!(&read, ShardError::Offline { reason, .. } if reason.contains("index")));
    engine.close();
    let engine = open(&disk, &index).expect("opened");
    (0..4).for_each(|number| assert_whole(&engine, number));
    assert!(!disk.image().names().any(|name| name.contains("damaged")));
}

#[test]
fn an_index_found_damaged_during_recovery_is_rebuilt_at_once() {
    let (disk, index, mut engine) = disk_with(1);
    let older = index.image();
    write(&mut engine, 1);
    engine.close();
    let index = SimIndex::new(disk.clone(), older);
    index.damage();
    let engine = open(&disk, &index).expect("opened");
    (0..2).for_each(|number| assert_whole(&engine, number));
}

#[test]
fn a_lack_of_space_in_the_index_fails_the_write_and_not_the_disk() {
    let (disk, index, mut engine) = disk_with(1);
    index.fail_write(IndexError::NoSpace("No space left on device".to_owned()));
    let rejected = CheckedShard::new(shard(1)).expect("within the limits");
    let outcome = engine.commit(vec![Operation::Write(rejected)]).remove(0);
    assert!(matches!(outcome, Err(ShardError::Full { .. })), "{outcome:?}");
    assert_eq!(engine.state.offline.read().clone(), None);
    assert_absent(&engine, 1);
    write(&mut engine, 2);
    drop(engine);
    let engine = open_without_index(&disk);
    assert_absent(&engine, 1);
    [0, 2].into_iter().for_each(|number| assert_whole(&engine, number));
}

#[test]
fn each_removal_on_a_full_disk_needs_one_reserved_block() {
    let (disk, index) = new_disk();
    let mut engine = open(&disk, &index).expect("opened");
    for number in 0..4 {
        let mut shard = shard(number);
        shard.retain_until = Timestamp::from_millis(0).plus_days(u32::from(number) * 30);
        let checked = CheckedShard::new(shard).expect("within the limits");
        engine.commit(vec![Operation::Write(checked)]).remove(0).expect("written");
    }
    engine.close();
    let mut engine = open(&disk, &index).expect("opened");
    disk.set_capacity(disk.used_bytes() + 4 * BLOCK_BYTES as u64);
    for number in 0..4 {
        let removal = Operation::Remove { keys: vec![key(number)], authorization: AUTHORIZATION };
        engine.commit(vec![removal]).remove(0).expect("removed");
    }
}

#[test]
fn compaction_starts_only_with_enough_space() {
    let (disk, index, mut engine) = disk_with(7);
    remove(&mut engine, &[0, 1]);
    // The reserved space for removals is free, but not the four blocks for the copies.
    let kept_bytes = engine.state.options.reserved_bytes;
    disk.set_capacity(disk.used_bytes() + kept_bytes / 2 + 3 * BLOCK_BYTES as u64);
    let before = index.image();
    let step = engine.compact_step();
    assert!(matches!(step, Err(ShardError::Full { .. })), "{step:?}");
    assert_eq!(index.image(), before, "nothing was copied");
    disk.set_capacity(disk.used_bytes() + kept_bytes / 2 + 4 * BLOCK_BYTES as u64);
    compact(&mut engine);
    assert!(disk.open(FIRST_EXTENT, FileAccess::Read).is_err(), "it was removed");
    (2..7).for_each(|number| assert_whole(&engine, number));
}
