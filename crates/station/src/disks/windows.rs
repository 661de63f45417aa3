//! Disks on Windows: the system mounts them under a drive letter, for all programs.

#![allow(unsafe_code, reason = "the standard library knows no drives")]

use std::{
    env,
    fs::File,
    io,
    path::{Component, Path, PathBuf, Prefix},
    ptr::null_mut,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use windows_sys::Win32::{
    Foundation::{
        ERROR_FILE_NOT_FOUND, ERROR_INVALID_FUNCTION, ERROR_NO_MEDIA_IN_DRIVE, ERROR_NOT_READY,
        ERROR_NOT_SUPPORTED, ERROR_PATH_NOT_FOUND, ERROR_WRITE_PROTECT, GetLastError,
    },
    Storage::FileSystem::{GetDriveTypeW, GetVolumeInformationW},
    System::{
        Diagnostics::Debug::{GetErrorMode, SEM_FAILCRITICALERRORS, SetErrorMode},
        WindowsProgramming::DRIVE_REMOVABLE,
    },
};

use super::{Access, usb::Usb};
use crate::{blocking, config::DiskConfig};

/// The answers of a letter without a drive, and of a reader without a card.
const ABSENT: [u32; 4] =
    [ERROR_FILE_NOT_FOUND, ERROR_PATH_NOT_FOUND, ERROR_NOT_READY, ERROR_NO_MEDIA_IN_DRIVE];
/// The answers of a locked card, and of a device without a cache.
const NOTHING_TO_FLUSH: [u32; 3] =
    [ERROR_WRITE_PROTECT, ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED];

/// A drive with one card, from its appearance until it is removed.
#[derive(Debug, Clone)]
pub(crate) struct Device {
    pub(super) path: PathBuf,
    /// The error is the code of Windows for a card that it cannot read.
    volume: Option<Result<Volume, u32>>,
    needs_flush: Arc<AtomicBool>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Volume {
    /// A card gets it when it is formatted.
    serial: u32,
    /// As `file_systems` names it.
    file_system: String,
}

impl Device {
    /// Blocks.
    pub(super) fn at(path: PathBuf) -> Self {
        Self { volume: Drive::of(&path).and_then(Drive::volume), path, needs_flush: Arc::default() }
    }

    /// Blocks.
    pub(crate) fn is_present(&self) -> bool {
        self.volume.is_some()
            && self.volume == Drive::of(&self.path).and_then(Drive::volume)
            // `[[unlock]]` can name a file on a drive.
            && (self.path.parent().is_none() || self.path.exists())
    }

    /// Returns the letter with its colon.
    pub(super) fn name(&self) -> String {
        self.path.to_string_lossy().trim_end_matches('\\').to_owned()
    }

    pub(super) fn root(&self, _state: &Path) -> PathBuf {
        self.path.clone()
    }

    /// The serial number of a drive need not be that of its USB device, so it names no recorder.
    pub(super) fn usb(&self) -> Option<Usb> {
        None
    }

    /// Checks what Windows has mounted.
    pub(super) async fn mount(
        &self,
        _root: &Path,
        config: &DiskConfig,
        access: Access,
    ) -> Result<(), String> {
        self.needs_flush.store(access == Access::Write, Ordering::Relaxed);
        match self.volume.clone().unwrap_or(Err(ERROR_NOT_READY)).map(|it| it.file_system) {
            Ok(found) if config.file_systems.iter().any(|it| it.eq_ignore_ascii_case(&found)) => {
                Ok(())
            }
            Ok(found) => Err(format!("is left alone, because {found} is not in `file_systems`")),
            Err(code) => {
                Err(format!("cannot be read: {}", io::Error::from_raw_os_error(code.cast_signed())))
            }
        }
    }

    /// Writes all changes to the card. The drive keeps its letter.
    pub(super) async fn unmount(&self, _root: &Path) -> Result<(), String> {
        if !self.needs_flush.load(Ordering::Relaxed) {
            return Ok(());
        }
        let volume = format!(r"\\.\{}", self.name());
        let flushed = blocking(move || File::options().write(true).open(volume)?.sync_all()).await;
        flushed.or_else(|error| match error.raw_os_error() {
            Some(code) if NOTHING_TO_FLUSH.contains(&code.cast_unsigned()) => Ok(()),
            _ => Err(format!("cannot be flushed, so eject it in Windows: {error}")),
        })
    }
}

/// A capital letter. Its methods block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Drive(u8);

impl Drive {
    fn of(path: &Path) -> Option<Self> {
        let Component::Prefix(prefix) = path.components().next()? else { return None };
        let (Prefix::Disk(letter) | Prefix::VerbatimDisk(letter)) = prefix.kind() else {
            return None;
        };
        Some(Self(letter.to_ascii_uppercase()))
    }

    /// Returns `None` unless the pattern is a letter or `?`, with a colon.
    fn matching(pattern: &Path) -> Option<Vec<Self>> {
        match pattern.to_str()?.trim_end_matches(['\\', '/']).as_bytes() {
            // A and B are for floppy disks.
            b"?:" => Some(
                (b'C'..=b'Z')
                    .map(Self)
                    .filter(|it| it.is_removable() && !it.has_windows())
                    .collect(),
            ),
            [_, b':'] => Some(vec![Self::of(pattern)?]),
            _ => None,
        }
    }

    fn root(self) -> PathBuf {
        format!(r"{}:\", char::from(self.0)).into()
    }

    fn wide_root(self) -> [u16; 4] {
        [self.0, b':', b'\\', 0].map(u16::from)
    }

    fn has_windows(self) -> bool {
        self == env::var_os("SystemRoot").and_then(|it| Self::of(it.as_ref())).unwrap_or(Self(b'C'))
    }

    fn is_removable(self) -> bool {
        // SAFETY: the name ends with a zero.
        unsafe { GetDriveTypeW(self.wide_root().as_ptr()) == DRIVE_REMOVABLE }
    }

    fn volume(self) -> Option<Result<Volume, u32>> {
        let (root, mut serial, mut name) = (self.wide_root(), 0, [0; 64]);
        let (none, len) = (null_mut(), name.len() as u32);
        // SAFETY: the root ends with a zero, `name` has this length, and each result is optional.
        unsafe {
            // Otherwise an empty reader opens a dialog, and the call waits for a click.
            SetErrorMode(GetErrorMode() | SEM_FAILCRITICALERRORS);
            let (root, name) = (root.as_ptr(), name.as_mut_ptr());
            if GetVolumeInformationW(root, null_mut(), 0, &mut serial, none, none, name, len) == 0 {
                return Some(GetLastError()).filter(|it| !ABSENT.contains(it)).map(Err);
            }
        }
        let name = String::from_utf16_lossy(name.split(|it| *it == 0).next()?).to_lowercase();
        let file_system = if name.starts_with("fat") { "vfat".to_owned() } else { name };
        Some(Ok(Volume { serial, file_system }))
    }
}

/// Returns the roots of the matching drives that have a card.
pub(super) fn candidates(pattern: &Path) -> Vec<PathBuf> {
    let drives = Drive::matching(pattern).into_iter().flatten();
    drives.filter(|it| it.volume().is_some()).map(Drive::root).collect()
}

/// Rejects a `[[disk]]` that names no drive, the drive of Windows, or that of a path in `used`.
pub(crate) fn check_drives(disk: &DiskConfig, used: &[PathBuf]) -> Result<(), String> {
    let wrong = |reason: &str| Err(format!("disk.devices is {}; {reason}", disk.devices.display()));
    let Some(drives) = Drive::matching(&disk.devices) else {
        return wrong("must be a drive such as E:, or ?: for all removable drives");
    };
    if drives.iter().any(|it| it.has_windows()) {
        return wrong("must not be the drive of Windows");
    }
    if let Some(path) = used.iter().find(|it| Drive::of(it).is_some_and(|it| drives.contains(&it)))
    {
        return wrong(&format!("must not be the drive of {}", path.display()));
    }
    if disk.usb_serial == Some(true) {
        return Err("disk.usb_serial is not available on Windows; set `recorder`".to_owned());
    }
    Ok(())
}

/// The agent has mounted nothing.
pub(crate) fn detach_all(_state: &Path) {}
