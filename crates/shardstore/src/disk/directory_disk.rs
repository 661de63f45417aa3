use std::{
    fs::{self, File, OpenOptions},
    io::{self, IoSlice, Read, Write},
    os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt},
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use custos_fsutil::{DirectoryLock, sync_directory, sync_parent};
use custos_ports::Fault;
use rustix::{
    fs::{Access, Advice, FallocateFlags, OFlags, SeekFrom},
    io::{Errno, pwritev, retry_on_intr},
};

use crate::{
    disk::{Disk, DiskFile, DiskSpace, FileAccess, aligned::AlignedBuffer},
    error::OpenError,
    format::record::BLOCK_BYTES,
};

/// A disk on which so much cannot be written could not open its index for writing either.
const PROBE_BYTES: usize = 256 << 10;

/// Whether the file system supports `O_DIRECT`, which avoids the page cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum IoMode {
    Direct,
    Buffered,
}

/// A disk in a directory of the file system.
#[derive(Debug)]
pub(crate) struct DirectoryDisk {
    dir: PathBuf,
    taken: OnceLock<Taken>,
}

#[derive(Debug)]
struct Taken {
    lock: DirectoryLock,
    /// Device and inode of the directory when it was locked.
    dir_inode: (u64, u64),
    io_mode: IoMode,
    /// Why the directory could not be written then.
    write_error: Option<String>,
}

impl DirectoryDisk {
    /// Does not access the directory.
    pub(crate) fn at(dir: &Path) -> Self {
        Self { dir: dir.to_owned(), taken: OnceLock::new() }
    }

    /// Locks the directory for this process and detects whether and how it can be written.
    pub(crate) fn take(&self) -> Result<(), OpenError> {
        let lock = match DirectoryLock::try_acquire(&self.dir) {
            Err(error) if allows_reads(&error) => DirectoryLock::try_acquire_read_only(&self.dir),
            lock => lock,
        };
        let lock = lock.map_err(OpenError::io("lock", &self.dir))?;
        let lock = lock.ok_or_else(|| OpenError::Locked { dir: self.dir.clone() })?;
        let found = fs::metadata(&self.dir).map_err(OpenError::io("read", &self.dir))?;
        let extents = self.dir.join("extents");
        let (io_mode, write_error) = match self.try_write().and_then(|()| IoMode::probe(&extents)) {
            Ok(io_mode) => (io_mode, None),
            Err(error) if allows_reads(&error) => (IoMode::Buffered, Some(error.to_string())),
            Err(error) => return Err(OpenError::io("use", &extents)(error)),
        };
        let taken = Taken { lock, dir_inode: (found.dev(), found.ino()), io_mode, write_error };
        assert!(self.taken.set(taken).is_ok(), "a disk is locked once");
        tracing::debug!(dir = %self.dir.display(), io = ?io_mode, "disk locked");
        Ok(())
    }

    /// Why the disk was opened for reading only.
    pub(crate) fn write_error(&self) -> Option<&str> {
        self.taken.get()?.write_error.as_deref()
    }

    /// Whether the mount or the permissions forbid writes now. Writes nothing.
    pub(crate) fn forbids_writes(&self) -> bool {
        self.check_access().is_err_and(|error| allows_reads(&error))
    }

    /// Writes a test file. After an error, a file system can reject writes that its mount allows.
    pub(crate) fn try_write(&self) -> io::Result<()> {
        self.check_access()?;
        let path = self.dir.join("extents/.probe");
        let written = fs::write(&path, vec![0xff; PROBE_BYTES]);
        written.and(fs::remove_file(&path))
    }

    fn check_access(&self) -> io::Result<()> {
        Ok(rustix::fs::access(&self.dir, Access::WRITE_OK)?)
    }

    fn io_mode(&self) -> IoMode {
        self.taken.get().map_or(IoMode::Buffered, |taken| taken.io_mode)
    }
}

impl Disk for DirectoryDisk {
    fn locate(&self, name: &str) -> PathBuf {
        // Joining the empty name would add a trailing slash.
        if name.is_empty() { self.dir.clone() } else { self.dir.join(name) }
    }

    fn check_in_place(&self) -> Result<(), String> {
        let Some(taken) = self.taken.get() else { return Ok(()) };
        let here = fs::metadata(&self.dir).map(|found| (found.dev(), found.ino()));
        // If the lock file cannot be read, assume that it exists: a broken disk fails other calls
        // too.
        let is_lock_deleted = taken.lock.is_deleted().unwrap_or(false);
        if !is_elsewhere(&here, taken.dir_inode) && !is_lock_deleted {
            return Ok(());
        }
        Err(format!("its directory {} was removed", self.dir.display()))
    }

    fn is_read_only(&self) -> bool {
        self.write_error().is_some()
    }

    fn create_dir(&self, name: &str) -> io::Result<()> {
        fs::create_dir_all(self.locate(name))
    }

    fn create(&self, name: &str) -> io::Result<Arc<dyn DiskFile>> {
        let mut options = File::options();
        options.read(true).write(true).create_new(true);
        let file = self.io_mode().open(&mut options, &self.locate(name))?;
        Ok(Arc::new(DirectoryFile { file }))
    }

    fn open(&self, name: &str, access: FileAccess) -> io::Result<Arc<dyn DiskFile>> {
        let mut options = File::options();
        options.read(true).write(access == FileAccess::Append);
        let file = self.io_mode().open(&mut options, &self.locate(name))?;
        Ok(Arc::new(DirectoryFile { file }))
    }

    fn list(&self, dir: &str) -> io::Result<Vec<String>> {
        let entries = fs::read_dir(self.locate(dir))?;
        entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.locate(name))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.locate(from), self.locate(to))
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        sync_directory(&self.locate(dir))?;
        // The directory itself may be new.
        if dir.is_empty() { sync_parent(&self.dir) } else { Ok(()) }
    }

    fn space(&self) -> io::Result<DiskSpace> {
        let found = rustix::fs::statvfs(&self.dir)?;
        Ok(DiskSpace {
            total_bytes: found.f_blocks.saturating_mul(found.f_frsize),
            free_bytes: found.f_bavail.saturating_mul(found.f_frsize),
            total_inodes: found.f_files,
            free_inodes: found.f_favail,
        })
    }

    fn read_small(&self, name: &str, bytes_max: usize) -> io::Result<Vec<u8>> {
        let mut content = Vec::new();
        File::open(self.locate(name))?.take(bytes_max as u64).read_to_end(&mut content)?;
        Ok(content)
    }

    fn write_small(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = File::create(self.locate(name))?;
        file.write_all(bytes)?;
        file.sync_all()
    }
}

impl IoMode {
    /// Detects the mode with a test file in `dir`.
    fn probe(dir: &Path) -> io::Result<Self> {
        let path = dir.join(".probe");
        let outcome = Self::try_direct(&path);
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        match outcome {
            Ok(()) => Ok(Self::Direct),
            Err(error) if Fault::of(&error) == Fault::Process => Err(error),
            Err(_) => Ok(Self::Buffered),
        }
    }

    fn try_direct(path: &Path) -> io::Result<()> {
        let mut block = AlignedBuffer::new(BLOCK_BYTES);
        let mut options = File::options();
        options.read(true).write(true).create(true).truncate(true);
        let file = Self::Direct.open(&mut options, path)?;
        file.write_all_at(&block, 0)?;
        file.read_exact_at(&mut block, 0)
    }

    fn open(self, options: &mut OpenOptions, path: &Path) -> io::Result<File> {
        if self == Self::Direct {
            let flags = i32::try_from(OFlags::DIRECT.bits()).expect("an open flag fits an int");
            options.custom_flags(flags);
        }
        options.open(path)
    }
}

/// Whether the error of a write says nothing against reading the disk.
fn allows_reads(error: &io::Error) -> bool {
    matches!(Fault::of(error), Fault::ReadOnly | Fault::Space)
        || error.kind() == io::ErrorKind::PermissionDenied
}

/// Whether `found`, the current device and inode of the path, shows that the directory was removed
/// or replaced.
fn is_elsewhere(found: &io::Result<(u64, u64)>, dir_inode: (u64, u64)) -> bool {
    match found {
        Ok(found) => *found != dir_inode,
        Err(error) => {
            matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
        }
    }
}

/// An open file of the file system.
#[derive(Debug)]
struct DirectoryFile {
    file: File,
}

impl DiskFile for DirectoryFile {
    fn read_some_at(&self, out: &mut [u8], offset: u64) -> io::Result<usize> {
        self.file.read_at(out, offset)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.file.write_all_at(bytes, offset)
    }

    fn write_both_at(&self, parts: [&[u8]; 2], mut offset: u64) -> io::Result<()> {
        let written = retry_on_intr(|| pwritev(&self.file, &parts.map(IoSlice::new), offset))?;
        // After a short write, the next one returns the reason.
        let end = offset + written as u64;
        for part in parts {
            let done = end.saturating_sub(offset).min(part.len() as u64);
            let rest = &part[usize::try_from(done).expect("within the part")..];
            self.write_all_at(rest, offset + done)?;
            offset += part.len() as u64;
        }
        Ok(())
    }

    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    fn forget_cached(&self) -> io::Result<()> {
        match rustix::fs::fadvise(&self.file, 0, None, Advice::DontNeed) {
            Err(Errno::NOSYS | Errno::OPNOTSUPP | Errno::INVAL) => Ok(()),
            outcome => Ok(outcome?),
        }
    }

    fn byte_len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }

    fn preallocate(&self, offset: u64, len: u64) -> io::Result<()> {
        match rustix::fs::fallocate(&self.file, FallocateFlags::empty(), offset, len) {
            Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
            outcome => Ok(outcome?),
        }
    }

    fn zero(&self, offset: u64, len: u64) -> io::Result<()> {
        let flags = FallocateFlags::ZERO_RANGE | FallocateFlags::KEEP_SIZE;
        Ok(rustix::fs::fallocate(&self.file, flags, offset, len)?)
    }

    fn is_unlinked(&self) -> io::Result<bool> {
        Ok(rustix::fs::fstat(&self.file)?.st_nlink == 0)
    }

    fn next_data(&self, offset: u64) -> io::Result<Option<u64>> {
        match rustix::fs::seek(&self.file, SeekFrom::Data(offset)) {
            Ok(at) => Ok(Some(at)),
            Err(Errno::NXIO) => Ok(None),
            Err(Errno::INVAL | Errno::OPNOTSUPP) => Ok(Some(offset)),
            Err(error) => Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_or_replaced_directory_counts_as_removed() {
        let ours = (8, 1234);
        assert!(!is_elsewhere(&Ok(ours), ours));
        assert!(is_elsewhere(&Ok((8, 1235)), ours));
        assert!(is_elsewhere(&Ok((9, 1234)), ours));
        let failed = |error: Errno| Err(io::Error::from(error));
        assert!(is_elsewhere(&failed(Errno::NOENT), ours));
        assert!(is_elsewhere(&failed(Errno::NOTDIR), ours));
        for passing in [Errno::IO, Errno::MFILE, Errno::NOMEM, Errno::ACCESS, Errno::INTR] {
            assert!(!is_elsewhere(&failed(passing), ours), "{passing}");
        }
    }
}
