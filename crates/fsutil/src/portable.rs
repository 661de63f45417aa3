//! What the standard library has only for Unix.

#[cfg_attr(unix, path = "portable/unix.rs")]
#[cfg_attr(windows, path = "portable/windows.rs")]
mod native;

pub use native::{FileExt, MetadataExt, create_private_directory, private_file};
pub(crate) use native::{create_new, lock_file, sync_directory};
