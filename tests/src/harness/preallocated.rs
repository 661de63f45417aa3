use std::{
    fs::{self, File},
    path::Path,
};

use rustix::fs::{FallocateFlags, fallocate};

use super::scratch::unwrap_io;

/// Stays allocated, so that a write in progress is not harmed.
const MARGIN_BYTES: u64 = 16 << 10;

/// Frees the space that RocksDB has reserved after the end of the write-ahead log in `dir`, which
/// must be on tmpfs. A full disk then fails one of the next writes, instead of one after thousands.
pub fn release_preallocated(dir: &Path) {
    for entry in unwrap_io(dir, fs::read_dir(dir)) {
        let path = unwrap_io(dir, entry).path();
        if path.extension().is_some_and(|it| it == "log") {
            let file = unwrap_io(&path, File::options().write(true).open(&path));
            let start = unwrap_io(&path, file.metadata()).len() + MARGIN_BYTES;
            let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
            unwrap_io(&path, fallocate(&file, flags, start, 1 << 30));
        }
    }
}
