//! Recovery: updates the index from the extents before a disk goes into service.

pub(crate) mod read_only;
pub(crate) mod scan;

use std::{
    collections::{HashMap, HashSet},
    io,
    sync::{Arc, atomic::Ordering},
};

use custos_ports::{Quarantined, ShardKey};

use self::scan::{ScanEnd, ScanStart, scan};
use crate::{
    disk::{DiskFile, FileAccess, aligned::AlignedBuffer},
    engine::{
        disk_state::DiskState,
        quarantine::UnknownBlocks,
        reader::{ReadFailure, read_record},
    },
    extents::{
        EXTENTS_DIR, extent_name, list_extents,
        open_extents::{is_no_space, is_shortage},
    },
    format::{
        completed_watermark::CompletedWatermark,
        extent_header::{ExtentHeader, RetentionMonth},
        record::{BLOCK_BYTES, RecordHead, Stamp, bytes_of},
    },
    index::{
        IndexChange, extent_usage::Checkpoint, index_entry::IndexEntry, index_store::IndexError,
    },
    report::ScanReport,
};

/// Index changes per batch.
const CHANGES_PER_BATCH: usize = 1024;
/// Sequence numbers to skip if an extent cannot be read: more than an extent can contain.
const SEQUENCE_GAP: u64 = 1 << 32;

/// The state from which the engine continues.
#[derive(Debug, Default)]
pub(crate) struct Recovered {
    pub(crate) next_extent: u64,
    pub(crate) next_sequence: u64,
    /// Extents that accept more records, with their end block, by retention month.
    pub(crate) resumable: HashMap<RetentionMonth, (u64, u32)>,
    /// Recycled extents of an earlier process.
    pub(crate) recycled: Vec<u64>,
    /// Damaged extents. They are never removed and may contain unknown records.
    pub(crate) damaged: HashSet<u64>,
    pub(crate) watermark: CompletedWatermark,
    pub(crate) report: ScanReport,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum RecoverError {
    #[error("index: {0}")]
    Index(#[from] IndexError),
    #[error("{0}")]
    Io(#[from] io::Error),
}

/// Scans the extents that the index does not cover, and adds their complete records to the index.
/// The payload of a record that is known to be complete is not read. If it is damaged, reads report
/// corruption, and the record is not mistaken for an interrupted write.
pub(crate) fn recover(state: &DiskState) -> Result<Recovered, RecoverError> {
    let mut recovery = Recovery::new(state, state.index.checkpoints());
    // A killed process may have created an extent whose name is not durable yet.
    if !injected!(TrustNames) && !state.disk.is_read_only() {
        state.disk.sync_dir(EXTENTS_DIR)?;
    }
    let listing = list_extents(&*state.disk)?;
    for name in &listing.foreign {
        recovery.foreign_file(name);
    }
    for number in &listing.numbers {
        recovery.extent(*number)?;
    }
    recovery.note_missing(&listing.numbers);
    recovery.recycled_extents(listing.recycled);
    recovery.finish()
}

struct ScannedExtent {
    number: u64,
    file: Arc<dyn DiskFile>,
    file_len: u64,
    month: Option<RetentionMonth>,
    sequence_min: u64,
    unknown_blocks: u64,
    end: ScanEnd,
}

struct Recovery<'a> {
    state: &'a DiskState,
    known: HashMap<u64, Checkpoint>,
    /// The highest durable sequence number of each run, according to its records.
    durable: HashMap<u64, u64>,
    /// Records that may be incomplete.
    unconfirmed: Vec<(ShardKey, Stamp, IndexEntry)>,
    changes: Vec<IndexChange>,
    unknown: Vec<UnknownBlocks>,
    scanned: Vec<ScannedExtent>,
    recovered: Recovered,
}

impl<'a> Recovery<'a> {
    fn new(state: &'a DiskState, known: HashMap<u64, Checkpoint>) -> Self {
        let sequence_max = known.values().map(|known| known.sequence_max).max().unwrap_or(0);
        let extent_max = known.keys().copied().max().unwrap_or(0);
        let watermark = CompletedWatermark::load(&*state.disk, state.id);
        let recovered = Recovered {
            next_extent: extent_max.saturating_add(1),
            next_sequence: sequence_max.max(watermark.up_to()).saturating_add(1),
            watermark,
            ..Recovered::default()
        };
        Self {
            state,
            known,
            durable: HashMap::new(),
            unconfirmed: Vec::new(),
            changes: Vec::new(),
            unknown: Vec::new(),
            scanned: Vec::new(),
            recovered,
        }
    }

    fn extent(&mut self, number: u64) -> Result<(), RecoverError> {
        self.recovered.next_extent = self.recovered.next_extent.max(number.saturating_add(1));
        let known = self.known.get(&number).copied();
        let access =
            if self.state.disk.is_read_only() { FileAccess::Read } else { FileAccess::Append };
        let opened = self.state.disk.open(&extent_name(number), access);
        let opened = opened.and_then(|file| Ok((file.byte_len()?, file)));
        let (file_len, file) = match opened {
            Ok(opened) => opened,
            Err(error) if is_shortage(&error) => return Err(error.into()),
            Err(error) => {
                self.damaged_extent(number, &format!("it cannot be read: {error}"));
                return Ok(());
            }
        };
        if let Some(known) = known {
            let known_len = bytes_of(known.end_block);
            if file_len == known_len || (injected!(TrustIndex) && file_len > known_len) {
                if let Some(month) = known.month {
                    self.resume(month, number, known.end_block);
                }
                return Ok(());
            }
            if file_len < known_len && known.end_block <= 1 && known.month.is_none() {
                // The process was killed after it had created the file and before it wrote the
                // header.
                return Ok(());
            }
            if file_len < known_len {
                self.damaged_extent(number, "it was truncated");
                return Ok(());
            }
        }
        // Records of a killed process may exist only in the page cache. After a failed sync, the
        // cache can even contain data that will never reach the disk. If the sync fails here, the
        // disk is not opened.
        if access == FileAccess::Append {
            file.sync_data()?;
        }
        if !injected!(KeepCache) {
            file.forget_cached()?;
        }
        match self.scan_extent(number, known, file, file_len) {
            Ok(mut scanned) => {
                self.recovered.report.extents_scanned += 1;
                self.recovered.report.damaged_blocks += scanned.end.damaged_blocks;
                self.unknown.append(&mut scanned.end.unknown);
                if self.unknown.len() >= CHANGES_PER_BATCH {
                    self.state.index.add_unknown(&std::mem::take(&mut self.unknown))?;
                }
                if scanned.end.unreadable_blocks > 0 {
                    self.damaged_extent(number, "it has blocks that cannot be read");
                }
                self.note_sequence(scanned.end.sequence_max);
                self.scanned.push(scanned);
            }
            // A bad sector must not make other extents unavailable.
            Err(RecoverError::Io(error)) if !is_shortage(&error) => {
                self.damaged_extent(number, &format!("it cannot be read: {error}"));
            }
            Err(error) => return Err(error),
        }
        self.accept_confirmed()?;
        Ok(())
    }

    fn scan_extent(
        &mut self,
        number: u64,
        known: Option<Checkpoint>,
        file: Arc<dyn DiskFile>,
        file_len: u64,
    ) -> Result<ScannedExtent, RecoverError> {
        let disk = self.state.id;
        let (before, start) = match known {
            Some(known) => {
                let sequence_max = known.sequence_max;
                let first_block = known.end_block;
                (known, ScanStart { disk, extent: number, first_block, sequence_max })
            }
            None => {
                let header = self.header_of(number, &*file)?;
                let sequence_min = header.as_ref().map_or(0, |header| header.sequence_min);
                let sequence_max = sequence_min.saturating_sub(1);
                let start = ScanStart { disk, extent: number, first_block: 1, sequence_max };
                // A damaged header block is an unknown block.
                let unknown_blocks = u32::from(self.recovered.damaged.contains(&number));
                let month = header.map(|header| header.month);
                let nothing = Checkpoint::default();
                (Checkpoint { sequence_min, month, unknown_blocks, ..nothing }, start)
            }
        };
        let mut heads = 0_u64;
        let end = scan(&*file, start, |head| {
            heads += 1;
            self.record(head)
        })?;
        tracing::debug!(disk = %self.state.name, extent = number, records = heads, "scanned");
        let Checkpoint { month, sequence_min, unknown_blocks, .. } = before;
        let unknown_blocks = u64::from(unknown_blocks) + end.damaged_blocks;
        Ok(ScannedExtent { number, file, file_len, month, sequence_min, unknown_blocks, end })
    }

    /// The header of the extent, if it is valid. Records can be read without it.
    fn header_of(&mut self, number: u64, file: &dyn DiskFile) -> io::Result<Option<ExtentHeader>> {
        let mut block = AlignedBuffer::new(BLOCK_BYTES);
        let len = file.read_at(&mut block, 0)?;
        let problem = match ExtentHeader::decode(&block[..len]) {
            Ok(header) if header.disk == self.state.id && header.number == number => {
                return Ok(Some(header));
            }
            Ok(header) => {
                format!("its header names extent {} of disk {}", header.number, header.disk)
            }
            // The power failed before the header was written. The extent is empty.
            Err(_) if block.iter().all(|byte| *byte == 0) => return Ok(None),
            Err(error) => error.to_string(),
        };
        let reason = format!("invalid extent header: {problem}");
        self.unknown.push(UnknownBlocks { extent: number, first_block: 0, blocks: 1, reason });
        self.damaged_extent(number, &problem);
        Ok(None)
    }

    fn record(&mut self, head: RecordHead) -> Result<(), RecoverError> {
        let stamp = head.stamp;
        let durable = self.durable.entry(stamp.run).or_default();
        *durable = stamp.durable_sequence.max(*durable);
        match IndexEntry::of(&head) {
            Some(entry) => {
                self.recovered.report.shards += 1;
                self.unconfirmed.push((head.key, stamp, entry));
                if self.unconfirmed.len() >= CHANGES_PER_BATCH {
                    self.accept_confirmed()?;
                }
            }
            // A tombstone consists of a head only, so it is complete.
            None => {
                self.recovered.report.tombstones += 1;
                let (sequence, extent) = (stamp.sequence, head.location.extent);
                self.changes.push(IndexChange::Remove { key: head.key, sequence, extent });
                self.apply_many()?;
            }
        }
        Ok(())
    }

    /// Accepts the records that a later record of the same run, or the completed watermark,
    /// confirms.
    fn accept_confirmed(&mut self) -> Result<(), IndexError> {
        let (durable, watermark) = (&self.durable, &self.recovered.watermark);
        let is_confirmed = |stamp: &Stamp| {
            watermark.confirms(stamp.sequence)
                || durable.get(&stamp.run).is_some_and(|up_to| *up_to >= stamp.sequence)
        };
        let confirmed = self.unconfirmed.extract_if(.., |(_, stamp, _)| is_confirmed(stamp));
        self.changes.extend(confirmed.map(|(key, _, entry)| IndexChange::Put { key, entry }));
        self.apply_many()
    }

    fn apply_many(&mut self) -> Result<(), IndexError> {
        if self.changes.len() >= CHANGES_PER_BATCH {
            self.state.index.apply(std::mem::take(&mut self.changes), &[])?;
        }
        Ok(())
    }

    fn finish(mut self) -> Result<Recovered, RecoverError> {
        let mut torn_blocks: HashMap<u64, u64> = HashMap::new();
        for (key, stamp, entry) in std::mem::take(&mut self.unconfirmed) {
            let whole = 0..entry.payload_len as usize;
            let read = match read_record(self.state, &key, &entry, whole) {
                Err(ReadFailure::Io(error)) if is_shortage(&error) => return Err(error.into()),
                read => read,
            };
            // An unreadable record may be complete. Reads of it will report the error.
            if read.is_err() {
                self.recovered.watermark.add_unconfirmed(stamp.sequence);
            }
            if injected!(TakeTornRecords) || !matches!(read, Err(ReadFailure::Damage(_))) {
                self.changes.push(IndexChange::Put { key, entry });
                continue;
            }
            self.recovered.report.torn_records += 1;
            self.recovered.report.shards -= 1;
            let blocks = torn_blocks.entry(entry.location.extent).or_default();
            *blocks += u64::from(entry.total_blocks());
            self.unknown.push(UnknownBlocks {
                extent: entry.location.extent,
                first_block: entry.location.first_block,
                blocks: entry.total_blocks(),
                reason: "an incomplete record of an interrupted write".to_owned(),
            });
            let sequence = stamp.sequence;
            tracing::warn!(disk = %self.state.name, ?key, sequence, "torn record quarantined");
        }
        let mut checkpoints = Vec::new();
        for scanned in &self.scanned {
            // Extents with unreadable blocks are scanned again at the next open.
            if scanned.end.unreadable_blocks > 0 {
                continue;
            }
            let ScanEnd { end_block, sequence_max, .. } = scanned.end;
            let &ScannedExtent { number, month, sequence_min, unknown_blocks, .. } = scanned;
            // Torn records are never removed, because they may be the remains of complete ones.
            let torn = torn_blocks.get(&number).copied().unwrap_or(0);
            let unknown_blocks = u32::try_from(unknown_blocks + torn).unwrap_or(u32::MAX);
            let checkpoint =
                Checkpoint { end_block, sequence_min, sequence_max, month, unknown_blocks };
            checkpoints.push((number, checkpoint));
        }
        self.state.index.add_unknown(&self.unknown)?;
        self.state.index.apply(std::mem::take(&mut self.changes), &checkpoints)?;
        for scanned in std::mem::take(&mut self.scanned) {
            if scanned.end.tail_is_empty && !torn_blocks.contains_key(&scanned.number) {
                self.free_tail(&scanned)?;
            }
        }
        self.count_quarantined()?;
        self.store_watermark()?;
        let report = &self.recovered.report;
        if *report != ScanReport::default() {
            tracing::info!(disk = %self.state.name, ?report, "extents scanned");
        }
        Ok(self.recovered)
    }

    /// Stores that all accepted records are complete, so that later damage is reported as
    /// corruption.
    fn store_watermark(&mut self) -> io::Result<()> {
        let Recovered { next_sequence, damaged, watermark, .. } = &mut self.recovered;
        if !damaged.is_empty() {
            *next_sequence = next_sequence.saturating_add(SEQUENCE_GAP);
        }
        let before = watermark.up_to();
        watermark.extend(next_sequence.saturating_sub(1));
        if watermark.up_to() == before || self.state.disk.is_read_only() {
            return Ok(());
        }
        match watermark.store(&*self.state.disk, self.state.id) {
            Err(error) if is_no_space(&error) => {
                tracing::warn!(disk = %self.state.name, %error, "cannot store the watermark");
                Ok(())
            }
            stored => stored,
        }
    }

    /// Frees the preallocated space, and allows further appends to the extent.
    fn free_tail(&mut self, scanned: &ScannedExtent) -> io::Result<()> {
        let Some(month) = scanned.month else { return Ok(()) };
        let end = bytes_of(scanned.end.end_block);
        if scanned.file_len > end && !self.state.disk.is_read_only() {
            scanned.file.set_len(end)?;
        }
        self.resume(month, scanned.number, scanned.end.end_block);
        Ok(())
    }

    fn resume(&mut self, month: RetentionMonth, number: u64, end_block: u32) {
        let slot = self.recovered.resumable.entry(month).or_insert((number, end_block));
        if slot.0 <= number {
            *slot = (number, end_block);
        }
    }

    fn note_sequence(&mut self, sequence: u64) {
        let next = &mut self.recovered.next_sequence;
        *next = (*next).max(sequence.saturating_add(1));
    }

    fn note_missing(&mut self, present: &[u64]) {
        let mut missing: Vec<u64> = self.known.keys().copied().collect();
        missing.retain(|number| present.binary_search(number).is_err());
        for number in missing {
            self.damaged_extent(number, "it is missing");
        }
    }

    fn recycled_extents(&mut self, numbers: Vec<u64>) {
        // A recycled extent has the number of a former extent, which must not be used again.
        let after_last = numbers.last().map_or(0, |number| number.saturating_add(1));
        self.recovered.next_extent = self.recovered.next_extent.max(after_last);
        self.recovered.recycled = numbers;
    }

    fn foreign_file(&mut self, name: &str) {
        tracing::warn!(disk = %self.state.name, name, "unknown file quarantined");
        let location = format!("{EXTENTS_DIR}/{name}");
        let file = self.state.disk.open(&location, FileAccess::Read);
        let len = file.and_then(|file| file.byte_len()).unwrap_or(0);
        let reason = "it does not have the name of an extent".to_owned();
        self.state.unknown_files.lock().push(Quarantined::new(location, len, reason));
    }

    fn count_quarantined(&self) -> Result<(), IndexError> {
        let files = self.state.unknown_files.lock().len();
        let mut count = files as u64;
        for unknown in self.state.index.unknown() {
            unknown?;
            count += 1;
        }
        self.state.quarantined.store(count, Ordering::Relaxed);
        Ok(())
    }

    fn damaged_extent(&mut self, number: u64, problem: &str) {
        self.recovered.report.damaged_extents += 1;
        self.recovered.damaged.insert(number);
        self.state.index.note_unread(number);
        let file = self.state.disk.locate(&extent_name(number));
        tracing::error!(
            disk = %self.state.name, file = %file.display(), problem,
            "extent is damaged and kept; reads of its corrupt shards fail"
        );
    }
}
