//! Access to the files of one disk: its traits, direct I/O, and their buffers.

pub(crate) mod aligned;
pub(crate) mod block_writer;
pub(crate) mod directory_disk;
pub(crate) mod read_files;

use std::{fmt, io, path::PathBuf, sync::Arc};

use crate::format::record::BLOCK_BYTES;

/// The directory of one disk.
///
/// Names are relative to the directory, with `/` as separator; the empty name is the directory
/// itself. Calls block the thread. Content is durable only after a sync of the file, and a name
/// only after a sync of its directory. A power failure can lose anything else, in any order and in
/// units of one sector (512 bytes).
pub(crate) trait Disk: fmt::Debug + Send + Sync {
    /// The path of `name`, for messages.
    fn locate(&self, name: &str) -> PathBuf;

    /// Checks that the directory is still the one that was opened. If it was removed or replaced,
    /// writes to open files still succeed, but are lost. The error describes what happened.
    fn check_in_place(&self) -> Result<(), String>;

    /// Whether the disk was opened for reading only.
    fn is_read_only(&self) -> bool {
        false
    }

    /// Creates a directory and its parents, if missing.
    fn create_dir(&self, name: &str) -> io::Result<()>;

    /// Creates an empty file and opens it for reading and writing.
    fn create(&self, name: &str) -> io::Result<Arc<dyn DiskFile>>;

    fn open(&self, name: &str, access: FileAccess) -> io::Result<Arc<dyn DiskFile>>;

    /// The names in a directory, without its own path, in any order.
    fn list(&self, dir: &str) -> io::Result<Vec<String>>;

    fn remove(&self, name: &str) -> io::Result<()>;

    /// Renames a file and replaces an existing one.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Makes the names in a directory durable.
    fn sync_dir(&self, dir: &str) -> io::Result<()>;

    /// Space on the file system.
    fn space(&self) -> io::Result<DiskSpace>;

    /// Reads at most `bytes_max` bytes of a small file.
    fn read_small(&self, name: &str, bytes_max: usize) -> io::Result<Vec<u8>>;

    /// Writes a small file and syncs its content, but not its name.
    fn write_small(&self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Replaces a small file atomically and durably. `custos_fsutil::write_atomically` does the
    /// same, but the simulation must be able to crash between these calls.
    fn replace_small(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let temporary = format!("{name}.new");
        self.write_small(&temporary, bytes)?;
        self.rename(&temporary, name)?;
        self.sync_dir(name.rsplit_once('/').map_or("", |(dir, _)| dir))
    }
}

/// Access mode of an opened file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileAccess {
    Read,
    Append,
}

/// Space on a file system. A file system without an inode limit reports 0 inodes in total.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct DiskSpace {
    pub(crate) total_bytes: u64,
    /// Free bytes that this process may use.
    pub(crate) free_bytes: u64,
    pub(crate) total_inodes: u64,
    pub(crate) free_inodes: u64,
}

/// An open file of 4 KiB blocks. Offsets, lengths and buffer addresses are multiples of 4 KiB.
pub(crate) trait DiskFile: fmt::Debug + Send + Sync {
    /// Reads at least one byte at `offset`, unless the file ends there, and possibly fewer than
    /// requested.
    fn read_some_at(&self, out: &mut [u8], offset: u64) -> io::Result<usize>;

    /// Fills `out` up to the end of the file and returns the number of bytes.
    fn read_at(&self, out: &mut [u8], offset: u64) -> io::Result<usize> {
        let mut filled = 0;
        let mut stalls = 0;
        while filled < out.len() {
            // Direct reads must be aligned, so continue at the start of the current block.
            let from = filled - filled % BLOCK_BYTES;
            match self.read_some_at(&mut out[from..], offset + from as u64) {
                Ok(count) if from + count > filled => filled = from + count,
                // A short read does not mean the end of the file.
                Ok(_) if offset + filled as u64 >= self.byte_len()? => break,
                Ok(_) if stalls < READ_STALLS_MAX => stalls += 1,
                Ok(_) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(filled)
    }

    /// Writes all of `bytes` and extends the file if needed. After an error, any part may be
    /// written.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;

    /// Like [`write_all_at`](Self::write_all_at), for consecutive bytes in two buffers.
    fn write_both_at(&self, [first, second]: [&[u8]; 2], offset: u64) -> io::Result<()> {
        self.write_all_at(first, offset)?;
        self.write_all_at(second, offset + first.len() as u64)
    }

    /// Makes content and length durable. After an error, written data may be lost even if a later
    /// sync succeeds.
    fn sync_data(&self) -> io::Result<()>;

    /// Drops synced content from the page cache, so that reads return what the disk holds.
    fn forget_cached(&self) -> io::Result<()>;

    fn byte_len(&self) -> io::Result<u64>;

    /// Truncates the file, or extends it with zeros.
    fn set_len(&self, len: u64) -> io::Result<()>;

    /// Allocates zeroed space and extends the file. Does nothing if the file system does not
    /// support it.
    fn preallocate(&self, offset: u64, len: u64) -> io::Result<()>;

    /// Zeroes a range of the file without freeing its space. Fast for any length. Returns
    /// `Unsupported` if the file system cannot do this. After an error, any part may be zeroed.
    fn zero(&self, offset: u64, len: u64) -> io::Result<()>;

    /// Whether the file has no name left in any directory.
    fn is_unlinked(&self) -> io::Result<bool>;

    /// The first offset at or after `offset` that may contain data, or `None`. A file system that
    /// does not track holes returns `offset`.
    fn next_data(&self, offset: u64) -> io::Result<Option<u64>>;
}

/// Empty reads in a row before a read fails, although the file continues.
const READ_STALLS_MAX: u32 = 64;
