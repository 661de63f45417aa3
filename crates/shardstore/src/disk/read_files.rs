use std::io;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::disk::{Disk, DiskFile, FileAccess};
use crate::extents::extent_name;
use crate::limits::READ_EXTENTS_OPEN_MAX;

/// Extents that are open for reading. The least recently used one is closed first.
#[derive(Debug, Default)]
pub(crate) struct ReadFiles {
    /// Ordered by last use.
    open: Mutex<Vec<(u64, Arc<dyn DiskFile>)>>,
}

impl ReadFiles {
    pub(crate) fn get(&self, disk: &dyn Disk, number: u64) -> io::Result<Arc<dyn DiskFile>> {
        {
            let mut open = self.open.lock();
            if let Some(at) = open.iter().position(|(found, _)| *found == number) {
                let used = open.remove(at);
                let file = used.1.clone();
                open.push(used);
                return Ok(file);
            }
        }
        // Open without the lock, so that a slow disk does not delay reads of other extents.
        let file = disk.open(&extent_name(number), FileAccess::Read)?;
        let mut open = self.open.lock();
        if open.len() >= READ_EXTENTS_OPEN_MAX {
            open.remove(0);
        }
        open.push((number, file.clone()));
        Ok(file)
    }

    /// Closes a removed extent after the last read of it.
    pub(crate) fn forget(&self, number: u64) {
        self.open.lock().retain(|(found, _)| *found != number);
    }
}
