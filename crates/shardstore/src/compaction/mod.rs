//! Compaction: copies the live records of mostly empty extents to other extents, then removes the
//! old ones.

pub(crate) mod compaction_choice;
pub(crate) mod compactor;

use std::{collections::HashSet, io, ops::Range, sync::atomic::Ordering};

use bytes::Bytes;
use custos_ports::{ShardError, ShardKey};

use self::compaction_choice::{Choice, choose};
use crate::{
    disk::{DiskFile, FileAccess, aligned::AlignedBuffer},
    engine::{
        Engine, Subject,
        commit::{CommitPlan, Fate},
        reader::{ReadFailure, read_record},
    },
    extents::{
        EXTENTS_DIR, extent_name,
        open_extents::{SpaceClass, is_shortage},
    },
    format::record::{BLOCK_BYTES, RecordHead, bytes_of},
    index::index_entry::IndexEntry,
    recover::scan::{ScanStart, scan},
};

/// Payload bytes moved per step, unless a single record is larger. Writes wait while a step runs.
const STEP_BYTES_MAX: usize = 4 << 20;
/// Record heads read per step.
const STEP_HEADS_MAX: usize = 1024;

/// Result of one compaction step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CompactionStep {
    /// No extent can be compacted.
    Idle,
    /// This many bytes, possibly 0, were moved. The extent needs further steps.
    Moved { bytes: u64 },
    /// An extent was removed.
    Removed { bytes_freed: u64 },
    /// An extent is kept until the disk is reopened, because it contains damage.
    Kept,
}

/// The compaction state between steps. It is not stored: after a crash, moved records are valid
/// wherever they are.
#[derive(Debug)]
pub(crate) struct Compaction {
    pub(crate) job: Option<Job>,
    /// Extents that are never removed.
    pub(crate) kept: HashSet<u64>,
}

#[derive(Debug)]
pub(crate) struct Job {
    choice: Choice,
    /// The next block to read; earlier blocks are done.
    next_block: u32,
    /// Sequence number of the last record that was read.
    sequence_max: u64,
    /// Keys of the tombstones that are dropped together with the extent.
    tombstones: Vec<ShardKey>,
    /// The damage that prevents the removal of the extent.
    damage: Option<String>,
}

/// A live record.
struct Survivor {
    head: RecordHead,
    payload: Bytes,
}

/// The reason why a scan stopped early.
enum Halt {
    /// The step has reached its size limit.
    Enough,
    /// The extent cannot be read.
    Io(io::Error),
    /// The disk is out of service.
    Offline(ShardError),
}

impl From<io::Error> for Halt {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl Engine {
    /// Runs one bounded compaction step. Each live record is durable at its old or its new location
    /// at any time, and the index points to one of them.
    ///
    /// Returns `Full` if there is no space to copy records to. Nothing is lost then, and the next
    /// step starts over. After any other error the disk is out of service.
    pub(crate) fn compact_step(&mut self) -> Result<CompactionStep, ShardError> {
        self.state.check_in_service()?;
        let mut job = match self.compaction.job.take() {
            Some(job) => job,
            None => match self.next_job()? {
                Some(job) => job,
                None => return Ok(CompactionStep::Idle),
            },
        };
        let extent_usage = self.state.index.extent_usage(job.choice.extent).unwrap_or_default();
        if extent_usage.live_shards == 0 && extent_usage.tombstones == 0 {
            return self.remove_extent(job.choice.extent, &[]);
        }
        let (survivors, is_end) = match self.look_on(&mut job) {
            Ok(found) => found,
            Err(Halt::Offline(error)) => return Err(error),
            Err(Halt::Io(error)) if is_shortage(&error) => return Err(self.state.shortage(error)),
            Err(Halt::Io(error)) => {
                self.state.count_io_error();
                job.damage = Some(format!("it cannot be read: {error}"));
                return Ok(self.keep(&job));
            }
            Err(Halt::Enough) => unreachable!("the scan handles it"),
        };
        if injected!(UnlinkFirst) && is_end {
            let _ = self.state.disk.remove(&extent_name(job.choice.extent));
            let _ = self.state.disk.sync_dir(EXTENTS_DIR);
        }
        let bytes = self.move_records(survivors)?;
        if !is_end || bytes > 0 {
            self.compaction.job = Some(job);
            return Ok(CompactionStep::Moved { bytes });
        }
        let extent_usage = self.state.index.extent_usage(job.choice.extent).unwrap_or_default();
        let still_needed = extent_usage.tombstones as usize > job.tombstones.len();
        if job.damage.is_none() && (extent_usage.live_shards > 0 || still_needed) {
            job.damage = Some("some of its live records were not found".to_owned());
        }
        if job.damage.is_some() {
            return Ok(self.keep(&job));
        }
        self.remove_extent(job.choice.extent, &job.tombstones)
    }

    /// Selects the next extent. Returns `Full` if there is no space for its live records: a partial
    /// copy would take space without freeing any.
    fn next_job(&mut self) -> Result<Option<Job>, ShardError> {
        let (extents, kept) = (&self.extents, &self.compaction.kept);
        let is_open = |extent| extents.is_open(extent);
        let is_kept = |extent| kept.contains(&extent);
        let choice = self.state.index.with_usage(|usage| choose(usage, is_open, is_kept));
        let Some(choice) = choice else { return Ok(None) };
        let extent_usage = self.state.index.extent_usage(choice.extent);
        let Some(known) = extent_usage.and_then(|extent_usage| extent_usage.checkpoint) else {
            return Ok(None);
        };
        if choice.blocks_to_move > 0 && !self.fits(choice.blocks_to_move) {
            return Err(self.full());
        }
        self.extents.close_for_good(choice.extent);
        tracing::debug!(
            disk = %self.state.name, extent = choice.extent, blocks = choice.blocks_to_move,
            "compacting an extent"
        );
        Ok(Some(Job {
            choice,
            next_block: 1,
            sequence_max: known.sequence_min.saturating_sub(1),
            tombstones: Vec::new(),
            damage: None,
        }))
    }

    /// Whether there is space for this many blocks while half of the reserved space stays free for
    /// removals.
    fn fits(&self, blocks: u32) -> bool {
        let recycled_bytes = self.state.recycled_bytes.load(Ordering::Relaxed);
        let free_bytes = self.state.space().free_bytes.saturating_add(recycled_bytes);
        let kept_bytes = self.state.options.reserved_bytes / 2;
        free_bytes.saturating_sub(kept_bytes) >= bytes_of(blocks)
    }

    /// Reads the next live records of the extent. Returns true at the end of the extent.
    fn look_on(&self, job: &mut Job) -> Result<(Vec<Survivor>, bool), Halt> {
        let extent = job.choice.extent;
        let file = self.state.disk.open(&extent_name(extent), FileAccess::Read)?;
        let start = ScanStart {
            disk: self.state.id,
            extent,
            first_block: job.next_block,
            sequence_max: job.sequence_max,
        };
        let (mut survivors, mut bytes, mut heads) = (Vec::new(), 0, 0);
        let end = scan(&*file, start, |head| {
            // Blocks before this record count only for this scan, which may stop early.
            if let Some(block) = unknown_block(&*file, job.next_block..head.location.first_block)? {
                job.damage.get_or_insert_with(|| format!("block {block} belongs to no record"));
            }
            job.next_block = head.location.first_block.saturating_add(head.total_blocks());
            job.sequence_max = head.stamp.sequence;
            if let Some(survivor) = self.survivor(job, head)? {
                bytes += survivor.payload.len();
                survivors.push(survivor);
            }
            heads += 1;
            if bytes >= STEP_BYTES_MAX || heads >= STEP_HEADS_MAX {
                return Err(Halt::Enough);
            }
            Ok(())
        });
        match end {
            Ok(end) => {
                if end.damaged_blocks > 0 {
                    let block = job.next_block;
                    job.damage.get_or_insert_with(|| format!("no record follows block {block}"));
                }
                Ok((survivors, true))
            }
            Err(Halt::Enough) => Ok((survivors, false)),
            Err(halt) => Err(halt),
        }
    }

    /// Returns the record if it is live and must be copied. A corrupt record stays where it is.
    fn survivor(&self, job: &mut Job, head: RecordHead) -> Result<Option<Survivor>, Halt> {
        let key = head.key;
        let Some(entry) = IndexEntry::of(&head) else {
            let latest = self.state.tombstone(&key).map_err(Halt::Offline)?;
            if latest.is_none_or(|latest| latest.sequence != head.stamp.sequence) {
                return Ok(None);
            }
            if job.choice.is_oldest || injected!(DropTombstones) {
                job.tombstones.push(key);
                return Ok(None);
            }
            return Ok(Some(Survivor { head, payload: Bytes::new() }));
        };
        if self.state.entry(&key).map_err(Halt::Offline)?.as_ref() != Some(&entry) {
            return Ok(None);
        }
        match read_record(&self.state, &key, &entry, 0..entry.payload_len as usize) {
            Ok(read) => Ok(Some(Survivor { head, payload: read.payload })),
            Err(ReadFailure::Damage(damage)) => {
                job.damage.get_or_insert_with(|| damage.to_string());
                Ok(None)
            }
            Err(ReadFailure::Io(error)) if is_shortage(&error) => Err(Halt::Io(error)),
            Err(ReadFailure::Io(error)) => {
                self.state.count_io_error();
                job.damage.get_or_insert_with(|| format!("a record cannot be read: {error}"));
                Ok(None)
            }
            Err(ReadFailure::Unlinked) => {
                Err(Halt::Offline(self.state.lost_extent(entry.location.extent)))
            }
            Err(ReadFailure::Offline(error)) => Err(Halt::Offline(error)),
        }
    }

    /// Writes records again with new sequence numbers, syncs them and updates the index.
    fn move_records(&mut self, survivors: Vec<Survivor>) -> Result<u64, ShardError> {
        let mut plan = CommitPlan::default();
        let mut outcome = Ok(());
        for Survivor { head, payload } in survivors {
            let RecordHead { key, retain_until, body, .. } = head;
            let subject = Subject { key, retain_until, class: SpaceClass::Any };
            match self.plan_record(&mut plan, subject, body, payload) {
                Ok(record) => plan.add_fate(Fate::WithRecords(vec![record])),
                Err(error) => {
                    outcome = Err(error);
                    break;
                }
            }
        }
        // Records with a reserved location are written even if there was no space for the rest.
        self.state.check_in_service()?;
        let bytes = plan.records.iter().map(|record| record.head.len() + record.payload.len());
        let bytes = bytes.sum::<usize>() as u64;
        let failed = self.make_durable(&plan)?;
        self.finish_commit();
        if let Some(error) = failed.into_values().next() {
            outcome = Err(error);
        }
        outcome.map(|()| bytes)
    }

    /// Removes an extent without live records, together with the given tombstones.
    fn remove_extent(
        &mut self,
        extent: u64,
        tombstones: &[ShardKey],
    ) -> Result<CompactionStep, ShardError> {
        let extent_usage = self.state.index.extent_usage(extent);
        let bytes_freed = extent_usage.map_or(0, |extent_usage| extent_usage.held_bytes());
        let forgotten = self.state.index.forget_extent(extent, tombstones);
        forgotten.map_err(|error| self.index_failed("updating the index", &error))?;
        // The removal of the file name must be durable before its space is used again, and before
        // anything relies on the removed tombstones.
        let removed = self.extents.recycled.recycle(extent);
        if !injected!(UnlinkFirst) {
            removed.map_err(|error| self.broken("removing an extent", &error))?;
        }
        self.state.read_files.forget(extent);
        self.finish_commit();
        tracing::info!(disk = %self.state.name, extent, bytes_freed, "extent compacted");
        Ok(CompactionStep::Removed { bytes_freed })
    }

    fn keep(&mut self, job: &Job) -> CompactionStep {
        let extent = job.choice.extent;
        let file = self.state.disk.locate(&extent_name(extent));
        tracing::error!(
            disk = %self.state.name, file = %file.display(),
            problem = job.damage.as_deref().unwrap_or_default(),
            "extent is damaged and kept; reads of its corrupt shards fail"
        );
        self.compaction.kept.insert(extent);
        CompactionStep::Kept
    }
}

/// The first block in this range that is not all zeros. Usually there are no blocks between
/// records.
fn unknown_block(file: &dyn DiskFile, blocks: Range<u32>) -> io::Result<Option<u32>> {
    let mut memory = AlignedBuffer::new(BLOCK_BYTES);
    for block in blocks {
        file.read_at(&mut memory, bytes_of(block))?;
        if memory.iter().any(|byte| *byte != 0) {
            return Ok(Some(block));
        }
    }
    Ok(None)
}
