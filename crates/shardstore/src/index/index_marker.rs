//! `index.damaged`: requests a rebuild of the index at the next open. Damage usually shows up when
//! the index is read, not when it is opened.

use std::io;

use crate::disk::Disk;

const FILE: &str = "index.damaged";
/// Longest stored reason.
const REASON_BYTES_MAX: usize = 1024;

/// The damage that was found, if the index must be rebuilt.
pub(crate) fn reason(disk: &dyn Disk) -> io::Result<Option<String>> {
    match disk.read_small(FILE, REASON_BYTES_MAX) {
        Ok(reason) => Ok(Some(String::from_utf8_lossy(&reason).into_owned())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

pub(crate) fn set(disk: &dyn Disk, reason: &str) -> io::Result<()> {
    let reason: Vec<u8> = reason.bytes().take(REASON_BYTES_MAX).collect();
    disk.write_small(FILE, &reason)?;
    disk.sync_dir("")
}

/// Removes the file. The new index must be durable.
pub(crate) fn clear(disk: &dyn Disk) -> io::Result<()> {
    disk.remove(FILE)?;
    disk.sync_dir("")
}
