//! Flipped bits, truncated extents, misdirected writes, bad sectors and failed syncs.

use std::collections::HashSet;

use custos_ports::{ShardError, fakes::Random};

use super::{
    image::{Effect, Image},
    medium::Medium,
    model::{Model, Step},
    run::{FaultMode, Run, observe, open, operation, run_store},
    shards::{Shards, Subject, Version},
    sim_disk::{Fault, SimDisk},
    sim_index::{IndexImage, SimIndex},
    state::State,
};
use crate::{
    disk::Disk,
    engine::{Engine, reader},
    extents::EXTENTS_DIR,
    format::record::{BLOCK_BYTES, RecordBody, RecordHead},
};

const BLOCK: u64 = BLOCK_BYTES as u64;

/// A closed disk with some shards.
struct Sample {
    shards: Shards,
    image: Image,
    index: IndexImage,
    model: Model,
}

fn sample(seed: u64) -> Sample {
    let shards = Shards::new(seed);
    let mut random = Random::new(seed);
    let run = run_store(&shards, State::empty(), 16, FaultMode::None, &mut random);
    let Run { start: mut end, log } = run.expect("no faults");
    log.iter().try_for_each(|event| end.apply(event)).expect("valid responses");
    let disk = SimDisk::new(end.medium, 5);
    let index = SimIndex::new(disk.clone(), end.index.latest());
    open(&disk, &index).expect("opens").close();
    Sample { shards, image: disk.image(), index: index.image(), model: end.model }
}

/// A record on the disk.
struct Record {
    file: String,
    first_block: u64,
    blocks: u64,
    head_blocks: u64,
    /// Bytes from the start of the head to the end of the payload.
    len: u64,
    subject: Subject,
    is_tombstone: bool,
}

fn records(sample: &Sample) -> Vec<Record> {
    let mut found = Vec::new();
    for file in sample.image.names() {
        let content = sample.image.get(sample.image.find(file).expect("named")).expect("there");
        let mut bytes = vec![0; usize::try_from(content.len()).expect("small")];
        content.read(&mut bytes, 0);
        for (block, bytes) in (0..).zip(bytes.chunks(BLOCK_BYTES)) {
            let Ok(head) = RecordHead::decode(bytes) else { continue };
            let payload_len = match &head.body {
                RecordBody::Shard { payload_len, .. } => u64::from(*payload_len),
                RecordBody::Tombstone { .. } => 0,
            };
            found.push(Record {
                file: file.clone(),
                first_block: block,
                blocks: u64::from(head.total_blocks()),
                head_blocks: u64::from(head.head_blocks()),
                len: u64::from(head.head_blocks()) * BLOCK + payload_len,
                subject: Shards::subjects()
                    .find(|subject| sample.shards.key(*subject) == head.key)
                    .expect("one of ours"),
                is_tombstone: payload_len == 0,
            });
        }
    }
    found
}

fn start(image: Image, index: IndexImage) -> (SimDisk, Engine) {
    let disk = SimDisk::new(Medium::new(image), 5);
    let engine = open(&disk, &SimIndex::new(disk.clone(), index)).expect("opens");
    (disk, engine)
}

/// The stored version of a shard, or an error if it is corrupt. Panics if the content was never
/// written.
fn found(sample: &Sample, engine: &Engine, subject: Subject) -> Result<Option<Version>, String> {
    match reader::read(&engine.state, &sample.shards.key(subject), None) {
        Ok(read) => {
            let version = sample.shards.version_of(subject, &read.header, &read.payload);
            Ok(Some(version.expect("known content")))
        }
        Err(ShardError::NotFound { .. }) => Ok(None),
        Err(error @ ShardError::Corrupt { .. }) => Err(error.to_string()),
        Err(error) => panic!("{subject:?}: {error}"),
    }
}

#[test]
fn a_flipped_bit_is_detected_and_affects_only_its_record() {
    for seed in 1..=4 {
        let sample = sample(seed);
        let records = records(&sample);
        let files: Vec<String> = sample.image.names().cloned().collect();
        let mut random = Random::new(seed);
        for _ in 0..150 {
            let file = &files[random.below(files.len())];
            let mut image = sample.image.clone();
            let inode = image.find(file).expect("named");
            let len = usize::try_from(image.get(inode).expect("there").len()).expect("small");
            let at = random.below(len);
            image.content(inode).flip(at, u8::try_from(random.below(8)).expect("small"));
            let block = at as u64 / BLOCK;
            let hit = records.iter().find(|record| {
                record.file == *file
                    && (record.first_block..record.first_block + record.blocks).contains(&block)
            });
            for index in [sample.index.clone(), None] {
                let is_lost = index.is_none();
                let (_, engine) = start(image.clone(), index);
                for subject in Shards::subjects() {
                    let is_hit = hit.is_some_and(|hit| hit.subject == subject);
                    let is_expected = match found(&sample, &engine, subject) {
                        Ok(found) if sample.model.allows(subject, found) => continue,
                        // A removed shard reappears if its tombstone is corrupt and the index is
                        // lost.
                        Ok(Some(_)) => is_lost && hit.is_some_and(|hit| hit.is_tombstone),
                        // The shard is unknown if its head is corrupt and the index is lost.
                        Ok(None) => {
                            let in_head = |hit: &Record| block < hit.first_block + hit.head_blocks;
                            is_lost && hit.is_some_and(in_head)
                        }
                        Err(_) => true,
                    };
                    assert!(is_hit && is_expected, "seed {seed}, {file} byte {at}, {subject:?}");
                }
            }
        }
    }
}

#[test]
fn a_truncated_extent_loses_only_the_truncated_records() {
    let sample = sample(11);
    let records = records(&sample);
    let file = &records.last().expect("some").file;
    let inode = sample.image.find(file).expect("named");
    let len = sample.image.get(inode).expect("there").len();
    let around_blocks =
        |at: &u64| at % BLOCK < 3 || at % BLOCK > BLOCK - 3 || at.is_multiple_of(61);
    for cut in (0..len).filter(around_blocks) {
        let mut image = sample.image.clone();
        image.apply(&Effect::SetLen { inode, len: cut });
        for index in [sample.index.clone(), None] {
            let (_, mut engine) = start(image.clone(), index);
            for subject in Shards::subjects() {
                let is_cut = records.iter().any(|record| {
                    let end = record.first_block * BLOCK + record.len;
                    record.subject == subject && record.file == *file && end > cut
                });
                let found = found(&sample, &engine, subject);
                let is_right = found.is_ok_and(|found| sample.model.allows(subject, found));
                assert!(is_right || is_cut, "{file} cut at {cut}: {subject:?}");
            }
            let fresh = Step::Remove(vec![Subject(0)]);
            let outcome = engine.commit(vec![operation(&sample.shards, &fresh)]);
            outcome[0].as_ref().expect("the disk accepts writes");
        }
    }
}

#[test]
fn misdirected_writes_are_never_returned_as_another_shard() {
    for seed in 1..=40 {
        let shards = Shards::new(seed);
        let mut random = Random::new(seed);
        let disk = SimDisk::new(Medium::default(), seed);
        let index = SimIndex::new(disk.clone(), None);
        let mut engine = open(&disk, &index).expect("opens");
        let mut astray = HashSet::new();
        for subject in Shards::subjects() {
            if random.chance(1, 3) {
                disk.fail_after(Fault::Misdirect, random.below(3));
            }
            let before = disk.misdirected().len();
            let step = Step::Write(subject, Version(0));
            engine.commit(vec![operation(&shards, &step)]);
            if disk.misdirected().len() > before {
                astray.insert(subject);
            }
        }
        disk.clear_faults();
        let image = disk.image();
        for subject in Shards::subjects() {
            let entry = engine.state.index.get(&shards.key(subject)).expect("read");
            let entry = entry.expect("noted");
            let name = format!("{EXTENTS_DIR}/EXT-{:08}.ext", entry.location.extent);
            let inode = image.find(&name).expect("named");
            let (begin, len) = (entry.location.offset(), u64::from(entry.total_blocks()) * BLOCK);
            let is_hit = |(other, hit): &(_, std::ops::Range<u64>)| {
                *other == inode && hit.start < begin + len && begin < hit.end
            };
            if disk.misdirected().iter().any(is_hit) {
                astray.insert(subject);
            }
        }
        engine.close();
        let image = disk.image();
        let sample = Sample { shards, image: image.clone(), index: None, model: Model::empty() };
        for index in [index.image(), None] {
            let (_, mut engine) = start(image.clone(), index);
            for subject in Shards::subjects() {
                match found(&sample, &engine, subject) {
                    Ok(Some(found)) => assert_eq!(found, Version(0), "seed {seed}, {subject:?}"),
                    _ => assert!(astray.contains(&subject), "seed {seed}: {subject:?} is lost"),
                }
                let step = Step::Write(subject, Version(0));
                let outcome = engine.commit(vec![operation(&sample.shards, &step)]);
                outcome[0].as_ref().expect("a lost shard can be written again");
                assert_eq!(found(&sample, &engine, subject), Ok(Some(Version(0))));
            }
        }
    }
}

#[test]
fn a_bad_sector_affects_only_its_record() {
    for seed in 21..=28 {
        let sample = sample(seed);
        let records = records(&sample);
        for bad in &records {
            let disk = SimDisk::new(Medium::new(sample.image.clone()), 5);
            disk.make_unreadable(&bad.file, bad.first_block);
            let index = SimIndex::new(disk.clone(), None);
            let engine = open(&disk, &index).expect("opens");
            for subject in Shards::subjects().filter(|subject| *subject != bad.subject) {
                let found = found(&sample, &engine, subject).ok().flatten();
                let context = format!("seed {seed}, {} block {}", bad.file, bad.first_block);
                assert!(sample.model.allows(subject, found), "{context}: {subject:?}");
            }
            engine.close();
            disk.make_readable();
            let engine = open(&disk, &index).expect("opens");
            observe(&sample.shards, &engine, &sample.model).expect("all shards are readable again");
        }
    }
}

#[test]
fn a_disk_accepts_no_writes_after_a_failed_sync() {
    for fault in [Fault::Sync, Fault::Write] {
        let shards = Shards::new(1);
        let disk = SimDisk::new(Medium::default(), 1);
        let mut engine = open(&disk, &SimIndex::new(disk.clone(), None)).expect("opens");
        let write = |subject| operation(&shards, &Step::Write(Subject(subject), Version(0)));
        engine.commit(vec![write(0)])[0].as_ref().expect("written");
        // Removing a shard appends to the extent that is already open.
        let again = Step::Remove(vec![Subject(0)]);
        disk.fail_after(fault, 0);
        let outcome = engine.commit(vec![operation(&shards, &again)]);
        assert!(matches!(outcome[0], Err(ShardError::Io { .. })), "{fault:?}: {outcome:?}");
        disk.take_log();
        let outcome = engine.commit(vec![write(1), operation(&shards, &again)]);
        let rejected = |outcome| matches!(outcome, Err(ShardError::Offline { .. }));
        assert!(outcome.into_iter().all(rejected), "{fault:?}");
        let read = reader::read(&engine.state, &shards.key(Subject(0)), None);
        assert!(matches!(read, Err(ShardError::Offline { .. })), "{fault:?}");
        assert_eq!(engine.state.io_errors.load(std::sync::atomic::Ordering::Relaxed), 1);
        engine.close();
        assert!(disk.take_log().is_empty(), "{fault:?}: the disk is not changed");
    }
}

#[test]
fn unknown_records_and_files_are_quarantined_and_kept() {
    let sample = sample(31);
    let records = records(&sample);
    let ends_with_data = |record: &&Record| {
        let content = sample.image.find(&record.file).and_then(|inode| sample.image.get(inode));
        // Blocks of zeros look like unused space.
        let last_block = (record.first_block + record.blocks - 1) * BLOCK;
        content.expect("there").next_data(last_block) == Some(last_block)
    };
    let of_a_later_version =
        records.iter().filter(|record| !record.is_tombstone).rfind(ends_with_data).expect("some");
    let mut image = sample.image.clone();
    let inode = image.find(&of_a_later_version.file).expect("named");
    let at = of_a_later_version.first_block * BLOCK;
    let version = bytes::Bytes::from_static(&[9, 0]);
    image.apply(&Effect::Write { inode, offset: at + 8, bytes: version });
    let disk = SimDisk::new(Medium::new(image), 5);
    let notes = format!("{EXTENTS_DIR}/notes.txt");
    disk.write_small(&notes, b"mine").expect("written");
    let index = SimIndex::new(disk.clone(), None);
    let kept = |disk: &SimDisk| {
        let mut bytes = vec![0; usize::try_from(of_a_later_version.blocks * BLOCK).expect("small")];
        disk.image().get(inode).expect("there").read(&mut bytes, at);
        (bytes, disk.read_small(&notes, 100).expect("there"))
    };
    let before = kept(&disk);
    for round in ["rebuilt", "with its index"] {
        let engine = open(&disk, &index).expect("opens");
        let listed = engine.state.quarantine(100).expect("listed");
        let quarantined = engine.state.quarantined.load(std::sync::atomic::Ordering::Relaxed);
        assert_eq!(quarantined, listed.len() as u64, "{round}");
        let file = listed.iter().find(|found| found.location == notes).expect("the file");
        assert_eq!(file.len, 4, "{round}");
        let location = format!("at offset {at}");
        let record = listed.iter().find(|found| found.location.ends_with(&location));
        let record = record.unwrap_or_else(|| panic!("{round}: {listed:?}"));
        assert_eq!(record.reason, "record version is 9; must be 1", "{round}");
        assert_eq!(record.len, of_a_later_version.blocks * BLOCK, "{round}");
        engine.close();
    }
    assert!(kept(&disk) == before, "nothing was changed");
}
