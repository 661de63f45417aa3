#![allow(unsafe_code, reason = "the standard library cannot create a file with an access list")]

use std::{
    fs::{File, Metadata, OpenOptions},
    io,
    os::windows::{
        ffi::OsStrExt,
        fs::{FileExt as _, MetadataExt as _, OpenOptionsExt},
        io::FromRawHandle,
    },
    path::{self, Path},
    ptr::null_mut,
};

use windows_sys::{
    Win32::{
        Foundation::{
            ERROR_ACCESS_DENIED, ERROR_INVALID_FUNCTION, ERROR_INVALID_PARAMETER,
            ERROR_NOT_SUPPORTED, GENERIC_WRITE, INVALID_HANDLE_VALUE, LocalFree,
        },
        Security::{
            Authorization::{
                ConvertStringSecurityDescriptorToSecurityDescriptorW, SDDL_REVISION_1,
            },
            SECURITY_ATTRIBUTES,
        },
        Storage::FileSystem::{
            CREATE_NEW, CreateDirectoryW, CreateFileW, FILE_FLAG_BACKUP_SEMANTICS, FILE_SHARE_READ,
            FILE_SHARE_WRITE,
        },
    },
    core::{PCWSTR, w},
};

use crate::Readers;

/// Inherits nothing, and gives all rights to the system, the administrators and the owner.
const PRIVATE: PCWSTR = w!("D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FA;;;S-1-3-4)");
const TICKS_PER_SECOND: u64 = 10_000_000;
const SECONDS_FROM_1601_TO_1970: i64 = 11_644_473_600;

/// Reads and writes at an offset. Unlike on Unix, this moves the position of the file.
pub trait FileExt {
    fn read_exact_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()>;
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

impl FileExt for File {
    fn read_exact_at(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        let mut done = 0;
        while done < bytes.len() {
            match self.seek_read(&mut bytes[done..], offset + done as u64)? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                count => done += count,
            }
        }
        Ok(())
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        let mut done = 0;
        while done < bytes.len() {
            match self.seek_write(&bytes[done..], offset + done as u64)? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                count => done += count,
            }
        }
        Ok(())
    }
}

/// The time of the last write, in seconds since 1970 and nanoseconds.
pub trait MetadataExt {
    fn mtime(&self) -> i64;
    fn mtime_nsec(&self) -> i64;
}

impl MetadataExt for Metadata {
    fn mtime(&self) -> i64 {
        (self.last_write_time() / TICKS_PER_SECOND).cast_signed() - SECONDS_FROM_1601_TO_1970
    }

    fn mtime_nsec(&self) -> i64 {
        (self.last_write_time() % TICKS_PER_SECOND).cast_signed() * 100
    }
}

/// Returns options for a file in a private directory, whose access list it inherits.
#[must_use]
pub fn private_file() -> OpenOptions {
    OpenOptions::new()
}

/// Creates a directory that only its owner and administrators can enter, and its missing parents.
///
/// # Errors
/// If a directory cannot be created.
pub fn create_private_directory(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    path::absolute(path)?.parent().map(create_private_directory).transpose()?;
    let created = create_privately(path, |name, security| {
        // SAFETY: both arguments are valid during the call.
        (unsafe { CreateDirectoryW(name, security) } != 0).then_some(())
    });
    created.or_else(|error| if path.is_dir() { Ok(()) } else { Err(error) })
}

pub(crate) fn create_new(path: &Path, readers: Readers) -> io::Result<File> {
    match readers {
        Readers::Everyone => File::create_new(path),
        // SAFETY: both arguments are valid during the call, and the handle has no other owner.
        Readers::OwnerOnly => create_privately(path, |name, security| unsafe {
            let file = CreateFileW(name, GENERIC_WRITE, 0, security, CREATE_NEW, 0, null_mut());
            (file != INVALID_HANDLE_VALUE).then(|| File::from_raw_handle(file))
        }),
    }
}

/// A list that is set afterwards would not affect a program that has opened the file meanwhile.
fn create_privately<T>(
    path: &Path,
    create: impl FnOnce(PCWSTR, &SECURITY_ATTRIBUTES) -> Option<T>,
) -> io::Result<T> {
    let path = path::absolute(path)?;
    let (parent, name) = path.parent().zip(path.file_name()).ok_or(io::ErrorKind::NotFound)?;
    // Only a canonical path can have more than 260 characters.
    let path = parent.canonicalize().unwrap_or_else(|_| parent.to_owned()).join(name);
    let name: Vec<u16> = path.as_os_str().encode_wide().chain([0]).collect();
    let mut security = SECURITY_ATTRIBUTES {
        nLength: size_of::<SECURITY_ATTRIBUTES>() as u32,
        ..Default::default()
    };
    let parse = ConvertStringSecurityDescriptorToSecurityDescriptorW;
    let descriptor = &raw mut security.lpSecurityDescriptor;
    // SAFETY: the text ends with a zero, and the last argument is optional.
    if unsafe { parse(PRIVATE, SDDL_REVISION_1, descriptor, null_mut()) } == 0 {
        return Err(io::Error::last_os_error());
    }
    let created = create(name.as_ptr(), &security).ok_or_else(io::Error::last_os_error);
    // SAFETY: `parse` has allocated it, and it is not used again.
    unsafe { LocalFree(security.lpSecurityDescriptor) };
    created
}

/// Nobody can delete the file while it is open.
pub(crate) fn lock_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.share_mode(FILE_SHARE_READ | FILE_SHARE_WRITE);
    options
}

pub(crate) fn sync_directory(directory: &Path) -> io::Result<()> {
    // Shares cannot flush a directory. In `C:\`, a user may create one, but not flush its name.
    const IMPOSSIBLE: [u32; 4] =
        [ERROR_INVALID_FUNCTION, ERROR_INVALID_PARAMETER, ERROR_NOT_SUPPORTED, ERROR_ACCESS_DENIED];
    let file = File::options().write(true).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(directory);
    file.and_then(|it| it.sync_all()).or_else(|error| match error.raw_os_error() {
        Some(code) if IMPOSSIBLE.contains(&code.cast_unsigned()) => Ok(()),
        _ => Err(error),
    })
}
