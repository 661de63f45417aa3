//! Windows opens a file without sharing it for writing only while no program can write to it. Until
//! that handle is closed, nobody can write, rename or replace the file.

#![allow(unsafe_code, reason = "the standard library has no deletion by handle, and no volumes")]

use std::{
    fs::{self, File, Metadata},
    io,
    os::windows::{ffi::OsStrExt, fs::OpenOptionsExt, io::AsRawHandle},
    path::{Component, Path, PathBuf, Prefix},
    ptr::null_mut,
    time::UNIX_EPOCH,
};

use windows_sys::Win32::{
    Foundation::{ERROR_LOCK_VIOLATION, ERROR_SHARING_VIOLATION, GENERIC_READ},
    Storage::FileSystem::{
        DELETE, FILE_DISPOSITION_INFO, FILE_FLAG_BACKUP_SEMANTICS, FILE_SHARE_READ,
        FileDispositionInfo, GetDiskFreeSpaceExW, GetVolumeInformationByHandleW,
        SetFileInformationByHandle,
    },
    System::SystemServices::FILE_READ_ONLY_VOLUME,
};

use super::{Held, Space};
use crate::scan::Stamp;

impl Held {
    /// Returns `None` if a program has the file open for writing.
    pub(crate) fn open(path: &Path) -> io::Result<Option<Self>> {
        // A player that has the file open prevents only its deletion.
        let opened = open(path, GENERIC_READ | DELETE).or_else(|_| open(path, GENERIC_READ));
        let file = match opened {
            Err(error) if is_locked(&error) => return Ok(None),
            opened => opened?,
        };
        // A file server need not know of the programs that write to its disks directly.
        let doubt =
            is_on_share(path).then(|| "they are on the share of another machine".to_owned());
        Ok(Some(Self { file, doubt }))
    }

    /// Deletes the file, also if it is read-only, as cameras mark their important recordings.
    pub(crate) fn delete(self, path: &Path) -> io::Result<bool> {
        let metadata = self.file.metadata()?;
        let permissions = metadata.permissions();
        if permissions.readonly() {
            let mut writable = permissions.clone();
            #[allow(clippy::permissions_set_readonly_false, reason = "it grants no right here")]
            writable.set_readonly(false);
            fs::set_permissions(path, writable)?;
        }
        let Err(error) = delete_on_close(&self.file) else {
            drop(self);
            // The deletion happens when the handle is closed, which reports no failure.
            return match File::open(path).and_then(|it| it.metadata()) {
                Ok(left) if Stamp::of(&left) == Stamp::of(&metadata) => {
                    Err(io::Error::other("a file is still there after its deletion"))
                }
                _ => Ok(true),
            };
        };
        if permissions.readonly() {
            fs::set_permissions(path, permissions)?;
        }
        drop(self);
        // This error says why the handle did not get the right to delete.
        open(path, DELETE).and(Err(error))
    }
}

fn open(path: &Path, access: u32) -> io::Result<File> {
    File::options().read(true).access_mode(access).share_mode(FILE_SHARE_READ).open(path)
}

fn delete_on_close(file: &File) -> io::Result<()> {
    let order = FILE_DISPOSITION_INFO { DeleteFile: true };
    let (handle, size) = (file.as_raw_handle(), size_of_val(&order) as u32);
    let order = (&raw const order).cast();
    // SAFETY: the handle is open, and the structure is the one of this class.
    match unsafe { SetFileInformationByHandle(handle, FileDispositionInfo, order, size) } {
        0 => Err(io::Error::last_os_error()),
        _ => Ok(()),
    }
}

fn is_on_share(path: &Path) -> bool {
    // This also resolves the letter of a network drive.
    match path.canonicalize().as_deref().unwrap_or(path).components().next() {
        Some(Component::Prefix(it)) => {
            matches!(it.kind(), Prefix::UNC(..) | Prefix::VerbatimUNC(..))
        }
        _ => false,
    }
}

/// A deletion renames nothing here.
pub(crate) fn restore_name(path: &Path, _: impl Fn(&Path) -> bool) -> io::Result<Option<PathBuf>> {
    Ok(Some(path.to_owned()))
}

/// Returns a function that says whether a program has a file open for writing.
pub(crate) fn writers_of(_: &[PathBuf]) -> impl Fn(&Path) -> Option<String> + use<> {
    |path| open(path, GENERIC_READ).err().filter(is_locked).map(|_| "another program".to_owned())
}

/// Whether a file cannot be opened or read because another program is using it.
pub(crate) fn is_locked(error: &io::Error) -> bool {
    let code = error.raw_os_error().map(i32::cast_unsigned);
    matches!(code, Some(ERROR_SHARING_VIOLATION | ERROR_LOCK_VIOLATION))
}

/// Finds a locked card. The right to delete belongs to each file, so only a deletion tests it.
pub(crate) fn check_writable(folder: &Path) -> io::Result<()> {
    let folder =
        File::options().read(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(folder)?;
    let (handle, mut flags) = (folder.as_raw_handle(), 0);
    let (text, number) = (null_mut(), null_mut());
    // SAFETY: the handle is open, and each result is optional.
    match unsafe {
        GetVolumeInformationByHandleW(handle, text, 0, number, number, &mut flags, text, 0)
    } {
        0 => Err(io::Error::last_os_error()),
        _ if flags & FILE_READ_ONLY_VOLUME != 0 => Err(io::ErrorKind::ReadOnlyFilesystem.into()),
        _ => Ok(()),
    }
}

pub(crate) fn space(folder: &Path) -> Option<Space> {
    let name: Vec<u16> = folder.join("").as_os_str().encode_wide().chain([0]).collect();
    let (mut free, mut total) = (0, 0);
    // SAFETY: the name ends with a zero, and the last result is optional.
    let result = unsafe { GetDiskFreeSpaceExW(name.as_ptr(), &mut free, &mut total, null_mut()) };
    (result != 0).then_some(Space { free, total })
}

/// Returns a time since 1970 that a copy does not take from its original.
pub(crate) fn changed_ns(it: &Metadata) -> i64 {
    let created = it.created().ok().and_then(|it| it.duration_since(UNIX_EPOCH).ok());
    created.unwrap_or_default().as_nanos() as i64
}
