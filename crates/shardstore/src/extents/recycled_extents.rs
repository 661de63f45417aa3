use std::{
    io,
    sync::{Arc, atomic::Ordering},
};

use custos_core::Fullness;

use crate::{
    disk::{DiskFile, FileAccess},
    engine::disk_state::DiskState,
    extents::{EXTENTS_DIR, extent_name, open_extents::is_no_space, recycled_name, write_header},
    format::{
        extent_header::ExtentHeader,
        record::{BLOCK_BYTES, bytes_of},
    },
    limits::RECYCLED_EXTENTS_MAX,
};

/// Files of removed extents that are kept for new extents, because direct writes to allocated space
/// are faster.
///
/// A recycled extent is durably zeroed, and gets the header of the new extent before its name.
/// After a crash, an extent therefore never contains old records. Even if it did, they would be
/// ignored, because each record names its extent.
pub(crate) struct RecycledExtents {
    state: Arc<DiskState>,
    extent_blocks_max: u32,
    kept: Vec<RecycledExtent>,
}

#[derive(Debug, Clone, Copy)]
struct RecycledExtent {
    /// Number of the former extent.
    number: u64,
    blocks: u32,
}

impl RecycledExtents {
    pub(crate) fn new(state: Arc<DiskState>, extent_blocks_max: u32) -> Self {
        Self { state, extent_blocks_max, kept: Vec::new() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.kept.is_empty()
    }

    /// Takes over the recycled extents of an earlier process, up to the limit, and removes the
    /// others. Fails if a sync fails.
    pub(crate) fn adopt(&mut self, numbers: &[u64]) -> io::Result<()> {
        for &number in numbers {
            let file = self.state.disk.open(&recycled_name(number), FileAccess::Append);
            if file.is_ok_and(|file| self.wants(&*file)) {
                // The earlier process may not have zeroed the whole file.
                self.add(number)?;
            } else {
                self.unlink(number);
            }
        }
        Ok(())
    }

    /// Recycles the file of an extent, or removes it if it is not needed. The extent must not be in
    /// the index. The removal of its name is durable on return.
    pub(crate) fn recycle(&mut self, extent: u64) -> io::Result<()> {
        let disk = &self.state.disk;
        let file = disk.open(&extent_name(extent), FileAccess::Read);
        let is_taken = self.kept.iter().any(|recycled| recycled.number == extent);
        if is_taken || !file.is_ok_and(|file| self.wants(&*file)) {
            disk.remove(&extent_name(extent))?;
            return disk.sync_dir(EXTENTS_DIR);
        }
        disk.rename(&extent_name(extent), &recycled_name(extent))?;
        if injected!(ZeroFirst) {
            self.add(extent)?;
            return self.state.disk.sync_dir(EXTENTS_DIR);
        }
        // Zero the file only after the rename is durable. Otherwise a crash could bring the extent
        // back without its tombstones.
        disk.sync_dir(EXTENTS_DIR)?;
        self.add(extent)
    }

    /// Turns a recycled extent into a new extent. Returns the open file and its length in blocks,
    /// or `None` if there is no recycled extent.
    pub(crate) fn begin(
        &mut self,
        header: &ExtentHeader,
    ) -> io::Result<Option<(Arc<dyn DiskFile>, u32)>> {
        let Some(recycled) = self.kept.pop() else { return Ok(None) };
        self.note_bytes();
        let disk = &self.state.disk;
        let file = match disk.open(&recycled_name(recycled.number), FileAccess::Append) {
            Ok(file) => file,
            Err(error) => {
                self.unfit(recycled.number, &error);
                return Ok(None);
            }
        };
        // Write the header before the rename, so that an extent always has one.
        match write_header(&*file, header) {
            Err(error) if is_no_space(&error) => {
                self.unfit(recycled.number, &error);
                return Ok(None);
            }
            outcome => outcome?,
        }
        if let Err(error) = self.reuse(recycled.number, header.number) {
            self.unfit(recycled.number, &error);
            return Err(error);
        }
        if !injected!(SkipDirSync) {
            disk.sync_dir(EXTENTS_DIR).inspect_err(|_| {
                // The new extent is empty.
                let _ = disk.remove(&extent_name(header.number));
            })?;
        }
        Ok(Some((file, recycled.blocks)))
    }

    fn reuse(&self, recycled: u64, number: u64) -> io::Result<()> {
        let (disk, name) = (&self.state.disk, extent_name(number));
        match disk.open(&name, FileAccess::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                disk.rename(&recycled_name(recycled), &name)
            }
            Ok(_) => Err(io::ErrorKind::AlreadyExists.into()),
            Err(error) => Err(error),
        }
    }

    /// Whether there is too little space for recycled extents: less than one extent besides the
    /// reserved space.
    pub(crate) fn is_space_short(&self) -> bool {
        let extent_bytes = bytes_of(self.extent_blocks_max);
        let needed = self.state.options.reserved_bytes.saturating_add(extent_bytes);
        self.state.space().free_bytes < needed || self.state.fullness() > Fullness::Normal
    }

    /// Removes one recycled extent. Returns false if there was none.
    pub(crate) fn drop_one(&mut self) -> bool {
        let Some(recycled) = self.kept.pop() else { return false };
        self.unlink(recycled.number);
        self.note_bytes();
        true
    }

    pub(crate) fn drop_all(&mut self) {
        while self.drop_one() {}
    }

    /// Whether a file should be kept: it must be at least half as long as a full extent.
    fn wants(&self, file: &dyn DiskFile) -> bool {
        let blocks_max = u64::from(self.extent_blocks_max);
        let is_fit = file.byte_len().is_ok_and(|len| {
            let blocks = len / BLOCK_BYTES as u64;
            len % BLOCK_BYTES as u64 == 0 && (blocks_max.div_ceil(2)..=blocks_max).contains(&blocks)
        });
        is_fit && self.kept.len() < RECYCLED_EXTENTS_MAX && !self.is_space_short()
    }

    /// Zeroes a file and keeps it as recycled extent, or removes it if this is not possible. Fails
    /// if the sync fails.
    fn add(&mut self, number: u64) -> io::Result<()> {
        let zeroed =
            self.state.disk.open(&recycled_name(number), FileAccess::Append).and_then(|file| {
                let len = file.byte_len()?;
                if !injected!(SkipZeros) {
                    file.zero(0, len)?;
                }
                Ok((file, len))
            });
        let (file, len) = match zeroed {
            Ok(zeroed) => zeroed,
            Err(error) => {
                self.unfit(number, &error);
                return Ok(());
            }
        };
        file.sync_data()?;
        let blocks =
            u32::try_from(len / BLOCK_BYTES as u64).expect("at most the size of an extent");
        self.kept.push(RecycledExtent { number, blocks });
        self.note_bytes();
        Ok(())
    }

    /// Removes a recycled extent after an error. It contains no data.
    fn unfit(&self, number: u64, error: &io::Error) {
        if error.kind() != io::ErrorKind::Unsupported {
            tracing::warn!(disk = %self.state.name, number, %error, "cannot use recycled extent");
        }
        self.unlink(number);
    }

    /// Removes the file. If a crash brings it back, the next open handles it.
    fn unlink(&self, number: u64) {
        if let Err(error) = self.state.disk.remove(&recycled_name(number)) {
            let disk = &self.state.name;
            tracing::warn!(%disk, number, %error, "cannot remove recycled extent");
        }
    }

    fn note_bytes(&self) {
        let blocks: u64 = self.kept.iter().map(|recycled| u64::from(recycled.blocks)).sum();
        self.state.recycled_bytes.store(blocks * BLOCK_BYTES as u64, Ordering::Relaxed);
    }
}
