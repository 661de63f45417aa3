//! What Linux and Windows do differently with files. `disks` has the same for devices. All functions
//! block.

#[cfg_attr(unix, path = "linux.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod native;

use std::fs::File;

pub(crate) use native::{changed_ns, check_writable, is_locked, restore_name, space, writers_of};

/// An open file. Unless there is a doubt, no program has it open for writing.
#[derive(Debug)]
pub(crate) struct Held {
    pub(crate) file: File,
    /// Why the system cannot tell, and what would help.
    pub(crate) doubt: Option<String>,
}

/// The bytes of a file system.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Space {
    pub(crate) free: u64,
    pub(crate) total: u64,
}
