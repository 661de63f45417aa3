use std::{collections::HashMap, io, sync::Arc};

use custos_ports::Fault;

use crate::{
    disk::{DiskFile, FileAccess, aligned::AlignedBuffer, block_writer::BlockWriter},
    engine::disk_state::DiskState,
    extents::{EXTENTS_DIR, extent_name, recycled_extents::RecycledExtents, write_header},
    format::{
        extent_header::{ExtentHeader, RetentionMonth},
        record::{BLOCK_BYTES, Location, bytes_of},
    },
    index::extent_usage::Checkpoint,
    limits::WRITE_EXTENTS_OPEN_MAX,
};

/// Whether a record may use the reserved space.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SpaceClass {
    Shard,
    /// May use reserved space. Removals and compaction must work on a full disk.
    Any,
}

/// The extents that new records are appended to, at most one per retention month.
///
/// Space is reserved, then written and synced, then committed. If a commit fails, its space is
/// rolled back.
pub(crate) struct OpenExtents {
    state: Arc<DiskState>,
    extent_blocks_max: u32,
    preallocate_blocks: u32,
    open: Vec<OpenExtent>,
    pub(crate) recycled: RecycledExtents,
    resumable: HashMap<RetentionMonth, (u64, u32)>,
    next_extent: u64,
    uses: u64,
}

struct OpenExtent {
    number: u64,
    month: RetentionMonth,
    sequence_min: u64,
    unknown_blocks: u32,
    file: Arc<dyn DiskFile>,
    /// Earlier blocks are durable and indexed.
    committed_block: u32,
    /// End of the records in the current group commit.
    reserved_block: u32,
    /// End of the allocated space.
    allocated_block: u32,
    /// Accepts no more records.
    is_full: bool,
    last_use: u64,
}

impl OpenExtent {
    fn new(number: u64, month: RetentionMonth, file: Arc<dyn DiskFile>, end: u32) -> Self {
        Self {
            number,
            month,
            sequence_min: 0,
            unknown_blocks: 0,
            file,
            committed_block: end,
            reserved_block: end,
            allocated_block: end,
            is_full: false,
            last_use: 0,
        }
    }

    fn ahead_blocks(&self) -> u32 {
        self.allocated_block.saturating_sub(self.committed_block)
    }

    /// Frees the preallocated space.
    fn truncate(&mut self, disk: &str) -> bool {
        let truncated = self.file.set_len(bytes_of(self.committed_block));
        match &truncated {
            Ok(()) => self.allocated_block = self.committed_block,
            Err(error) => {
                let extent = self.number;
                tracing::warn!(disk, extent, %error, "cannot free preallocated space");
            }
        }
        truncated.is_ok()
    }
}

impl OpenExtents {
    pub(crate) fn new(
        state: Arc<DiskState>,
        next_extent: u64,
        resumable: HashMap<RetentionMonth, (u64, u32)>,
    ) -> Self {
        let blocks = |bytes: u64| {
            let blocks = bytes.div_ceil(BLOCK_BYTES as u64).clamp(1, u64::from(u32::MAX / 4));
            u32::try_from(blocks).expect("clamped")
        };
        let extent_blocks_max = blocks(state.options.extent_bytes_max);
        Self {
            recycled: RecycledExtents::new(state.clone(), extent_blocks_max),
            extent_blocks_max,
            preallocate_blocks: blocks(state.options.preallocate_bytes),
            state,
            open: Vec::new(),
            resumable,
            next_extent,
            uses: 0,
        }
    }

    /// Reserves `blocks` blocks for a record. Returns `StorageFull` if there is no space.
    pub(crate) fn reserve(
        &mut self,
        month: RetentionMonth,
        blocks: u32,
        sequence: u64,
        class: SpaceClass,
    ) -> io::Result<Location> {
        self.uses += 1;
        let at = self.extent_for(month, blocks, sequence, class)?;
        let end = self.open[at].reserved_block + blocks;
        self.allocate(at, end, class)?;
        let extent = &mut self.open[at];
        let location = Location { extent: extent.number, first_block: extent.reserved_block };
        extent.reserved_block = end;
        extent.last_use = self.uses;
        Ok(location)
    }

    fn extent_for(
        &mut self,
        month: RetentionMonth,
        blocks: u32,
        sequence: u64,
        class: SpaceClass,
    ) -> io::Result<usize> {
        let blocks_max = self.extent_blocks_max;
        let fits = |end: u32| end == 1 || end + blocks <= blocks_max;
        let mut candidates = self.open.iter().enumerate();
        let current = candidates.find(|(_, open)| open.month == month && !open.is_full);
        if let Some((at, extent)) = current {
            if fits(extent.reserved_block) {
                return Ok(at);
            }
            self.open[at].is_full = true;
        }
        let resumed = match self.resumable.remove(&month) {
            Some((number, end)) if fits(end) => self.resume(month, number, end)?,
            _ => None,
        };
        let extent = match resumed {
            Some(extent) => extent,
            None => self.create(month, sequence, class)?,
        };
        self.open.push(extent);
        Ok(self.open.len() - 1)
    }

    fn resume(
        &self,
        month: RetentionMonth,
        number: u64,
        end: u32,
    ) -> io::Result<Option<OpenExtent>> {
        let file = self.state.disk.open(&extent_name(number), FileAccess::Append)?;
        // The extent was changed by another process.
        if file.byte_len()? != bytes_of(end) {
            return Ok(None);
        }
        let usage = self.state.index.extent_usage(number);
        let known = usage.and_then(|usage| usage.checkpoint).unwrap_or_default();
        Ok(Some(OpenExtent {
            sequence_min: known.sequence_min,
            unknown_blocks: known.unknown_blocks,
            ..OpenExtent::new(number, month, file, end)
        }))
    }

    fn create(
        &mut self,
        month: RetentionMonth,
        sequence: u64,
        class: SpaceClass,
    ) -> io::Result<OpenExtent> {
        if self.recycled.is_empty() {
            self.check_space(1, class)?;
        }
        let number = self.next_extent;
        self.next_extent += 1;
        let header = ExtentHeader { disk: self.state.id, number, month, sequence_min: sequence };
        let (file, allocated_block) = match self.recycled.begin(&header)? {
            Some(begun) => begun,
            None => (self.begin(&header)?, 1),
        };
        tracing::debug!(
            disk = %self.state.name, extent = number, month = month.0, blocks = allocated_block,
            "extent created"
        );
        Ok(OpenExtent {
            sequence_min: sequence,
            allocated_block,
            ..OpenExtent::new(number, month, file, 1)
        })
    }

    /// Creates the file of a new extent.
    fn begin(&self, header: &ExtentHeader) -> io::Result<Arc<dyn DiskFile>> {
        let file = self.state.disk.create(&extent_name(header.number))?;
        let written = write_header(&*file, header).and_then(|()| match injected!(SkipDirSync) {
            true => Ok(()),
            false => self.state.disk.sync_dir(EXTENTS_DIR),
        });
        if let Err(error) = written {
            // The file is empty.
            let _ = self.state.disk.remove(&extent_name(header.number));
            return Err(error);
        }
        Ok(file)
    }

    /// Allocates space up to `end`, and one preallocation step more if there is enough unreserved
    /// space.
    fn allocate(&mut self, at: usize, end: u32, class: SpaceClass) -> io::Result<()> {
        let from = self.open[at].allocated_block;
        if end <= from {
            return Ok(());
        }
        let ahead = end.next_multiple_of(self.preallocate_blocks).min(self.extent_blocks_max);
        let mut outcome = Ok(());
        for (target, class) in [(ahead.max(end), SpaceClass::Shard), (end, class)] {
            let blocks = target - from;
            outcome = self.check_space(blocks, class).and_then(|()| {
                let offset = bytes_of(from);
                self.open[at].file.preallocate(offset, bytes_of(blocks))
            });
            match &outcome {
                Ok(()) => {
                    self.open[at].allocated_block = target;
                    break;
                }
                Err(error) if is_no_space(error) => {}
                Err(_) => break,
            }
        }
        outcome
    }

    /// Checks that there is enough free space, and removes recycled extents if necessary.
    fn check_space(&mut self, blocks: u32, class: SpaceClass) -> io::Result<()> {
        let reserved = match class {
            SpaceClass::Shard => self.state.options.reserved_bytes,
            SpaceClass::Any => 0,
        };
        let needed = reserved.saturating_add(bytes_of(blocks));
        while self.state.space().free_bytes < needed {
            if !self.recycled.drop_one() {
                return Err(io::ErrorKind::StorageFull.into());
            }
        }
        Ok(())
    }

    fn find(&mut self, number: u64) -> &mut OpenExtent {
        let found = self.open.iter_mut().find(|open| open.number == number);
        found.expect("an extent with reserved records is open")
    }

    /// Writes the records that were reserved since the last commit.
    pub(crate) fn append<'a>(
        &mut self,
        number: u64,
        buffer: &mut AlignedBuffer,
        records: impl Iterator<Item = (&'a [u8], &'a [u8])>,
    ) -> io::Result<()> {
        let extent = self.find(number);
        let offset = bytes_of(extent.committed_block);
        let mut out = BlockWriter::new(&*extent.file, buffer, offset);
        for (head, payload) in records {
            out.push(head)?;
            out.push(payload)?;
            out.pad();
        }
        out.flush()
    }

    pub(crate) fn sync(&mut self, number: u64) -> io::Result<()> {
        if injected!(SkipDataSync, AckBeforeSync) {
            return Ok(());
        }
        self.find(number).file.sync_data()
    }

    /// Performs the late sync of the injected bug `AckBeforeSync`.
    #[cfg(test)]
    pub(crate) fn sync_late(&mut self) {
        self.open.iter().for_each(|extent| extent.file.sync_data().expect("no injected faults"));
    }

    pub(crate) fn is_unlinked(&mut self, number: u64) -> io::Result<bool> {
        self.find(number).file.is_unlinked()
    }

    /// Discards the records since the last commit.
    pub(crate) fn roll_back(&mut self, number: u64) -> io::Result<()> {
        let extent = self.find(number);
        if injected!(SkipRollBack) {
            extent.reserved_block = extent.committed_block;
            return Ok(());
        }
        extent.file.set_len(bytes_of(extent.committed_block))?;
        extent.file.sync_data()?;
        extent.reserved_block = extent.committed_block;
        extent.allocated_block = extent.committed_block;
        // The file system had less space than it reported.
        self.recycled.drop_all();
        Ok(())
    }

    /// The checkpoint of an extent after its reserved records are durable.
    pub(crate) fn checkpoint(&mut self, number: u64, sequence_max: u64) -> Checkpoint {
        let extent = self.find(number);
        Checkpoint {
            end_block: extent.reserved_block,
            sequence_min: extent.sequence_min,
            sequence_max,
            month: Some(extent.month),
            unknown_blocks: extent.unknown_blocks,
        }
    }

    pub(crate) fn commit(&mut self, number: u64) {
        let extent = self.find(number);
        extent.committed_block = extent.reserved_block;
    }

    /// Closes full extents and the least recently used ones, between two group commits.
    pub(crate) fn close_surplus(&mut self) {
        while let Some(at) = self.open.iter().position(|open| open.is_full) {
            self.close(at);
        }
        while self.open.len() > WRITE_EXTENTS_OPEN_MAX {
            let oldest = self.open.iter().enumerate().min_by_key(|(_, open)| open.last_use);
            let (at, _) = oldest.expect("not empty");
            self.close(at);
        }
    }

    /// If space is short, frees recycled extents and preallocated space, between two group commits.
    pub(crate) fn release_if_short(&mut self) {
        let step = self.preallocate_blocks;
        let has_much = self.open.iter().any(|open| open.ahead_blocks() > step);
        if (self.recycled.is_empty() && !has_much) || !self.recycled.is_space_short() {
            return;
        }
        self.recycled.drop_all();
        for extent in self.open.iter_mut().filter(|open| open.ahead_blocks() > step) {
            extent.truncate(&self.state.name);
        }
    }

    pub(crate) fn is_open(&self, number: u64) -> bool {
        self.open.iter().any(|open| open.number == number)
    }

    /// Closes an extent permanently, between two group commits.
    pub(crate) fn close_for_good(&mut self, number: u64) {
        if let Some(at) = self.open.iter().position(|open| open.number == number) {
            self.close(at);
        }
        self.resumable.retain(|_, (resumable, _)| *resumable != number);
    }

    /// Preallocated bytes that are not written yet.
    pub(crate) fn ahead_bytes(&self) -> u64 {
        self.open.iter().map(|open| bytes_of(open.ahead_blocks())).sum()
    }

    pub(crate) fn close_all(&mut self) {
        while !self.open.is_empty() {
            self.close(0);
        }
    }

    fn close(&mut self, at: usize) {
        let mut extent = self.open.swap_remove(at);
        if extent.truncate(&self.state.name) && !extent.is_full {
            self.resumable.insert(extent.month, (extent.number, extent.committed_block));
        }
    }
}

/// Whether an error means a lack of space, and not a broken disk.
pub(crate) fn is_no_space(error: &io::Error) -> bool {
    Fault::of(error) == Fault::Space
}

/// Whether an error means that the process lacks a resource. It says nothing about the disk.
pub(crate) fn is_shortage(error: &io::Error) -> bool {
    Fault::of(error) == Fault::Process
}
