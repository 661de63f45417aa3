//! Linux grants a read lease only while nobody has the file open for writing. Unlike `/proc`, that
//! covers other users, containers, mapped memory and the kernel's own file servers.

use std::{
    ffi::{OsStr, OsString, c_int},
    fs::{self, File, Metadata},
    io,
    os::{
        fd::AsRawFd,
        unix::{ffi::OsStrExt, fs::MetadataExt},
    },
    path::{Path, PathBuf},
};

use rustix::{
    fs::{Access, AtFlags, CWD, RenameFlags, accessat, fstatfs, major, renameat_with, statvfs},
    io::Errno,
};

use super::{Held, Space};
use crate::{content::random_bytes, local::writers::Writers};

/// The crate `libc` lacks it.
const F_SETSIG: c_int = 10;
/// Starts the name that a file has in the moment before it is deleted.
const DOOMED: &str = ".custos-deleting.";
/// NFS, three kinds of SMB, 9p, Ceph and the shared folders of VirtualBox.
const SHARED_FILE_SYSTEMS: [u32; 7] =
    [0x6969, 0x517b, 0xff53_4d42, 0xfe53_4d42, 0x0102_1997, 0x00c3_6400, 0x786f_4256];
/// Without a block device, such as in sshfs or virtiofs, its files can have writers elsewhere too.
const FUSE: u32 = 0x6573_5546;

impl Held {
    /// Returns `None` if a program has the file open for writing.
    pub(crate) fn open(path: &Path) -> io::Result<Option<Self>> {
        let file = File::open(path)?;
        let (kind, device) = (fstatfs(&file)?.f_type as u32, file.metadata()?.dev());
        if SHARED_FILE_SYSTEMS.contains(&kind) || (kind == FUSE && major(device) == 0) {
            let doubt = "they are on the share of another machine or program";
            return Ok(Some(Self { file, doubt: Some(doubt.to_owned()) }));
        }
        // A writer that breaks the lease would send SIGIO, which ends a process. SIGURG is ignored.
        let lease = control(&file, F_SETSIG, libc::SIGURG)
            .and_then(|_| control(&file, libc::F_SETLEASE, libc::F_RDLCK));
        let doubt = match lease {
            Ok(_) => None,
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(None),
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                Some("they belong to another user, and the agent lacks CAP_LEASE".to_owned())
            }
            Err(error) => Some(format!("their file system grants no lease ({error})")),
        };
        Ok(Some(Self { file, doubt }))
    }

    /// Deletes the file, unless a program has opened or replaced it meanwhile. It loses its name before
    /// that is checked, so a program that comes later creates a new file.
    pub(crate) fn delete(self, path: &Path) -> io::Result<bool> {
        let doomed = with_prefix(DOOMED, path);
        let is_renamed = self.doubt.is_none() && rename_if_free(path, &doomed).is_ok();
        let place = if is_renamed { doomed.as_path() } else { path };
        let identity = |it: Metadata| (it.dev(), it.ino());
        let is_untouched = identity(self.file.metadata()?) == identity(place.symlink_metadata()?)
            && (self.doubt.is_some() || control(&self.file, libc::F_GETLEASE, 0)? == libc::F_RDLCK);
        drop(self);
        match is_untouched {
            true => fs::remove_file(place).map(|()| true),
            false => restore_name(place, |_| false).map(|_| false),
        }
    }
}

#[allow(unsafe_code, reason = "no library offers leases")]
fn control(file: &File, command: c_int, value: c_int) -> io::Result<c_int> {
    // SAFETY: the descriptor is open, and the commands of this module take no pointer.
    match unsafe { libc::fcntl(file.as_raw_fd(), command, value) } {
        -1 => Err(io::Error::last_os_error()),
        result => Ok(result),
    }
}

/// Returns the path of a file, after it has undone the renaming of an interrupted deletion. Returns
/// `None` while that deletion `is_running`.
pub(crate) fn restore_name(
    path: &Path,
    is_running: impl Fn(&Path) -> bool,
) -> io::Result<Option<PathBuf>> {
    let name = path.file_name().unwrap_or_default().as_bytes();
    let Some(name) = name.strip_prefix(DOOMED.as_bytes()) else { return Ok(Some(path.to_owned())) };
    let former = path.with_file_name(OsStr::from_bytes(name));
    if is_running(&former) {
        return Ok(None);
    }
    match rename_if_free(path, &former) {
        Err(Errno::EXIST) => {
            let prefix = data_encoding::HEXLOWER.encode(&random_bytes()[..4]);
            let other = with_prefix(&format!("{prefix}-"), &former);
            Ok(rename_if_free(path, &other).map(|()| Some(other))?)
        }
        renamed => Ok(renamed.map(|()| Some(former))?),
    }
}

fn with_prefix(prefix: &str, path: &Path) -> PathBuf {
    path.with_file_name(OsString::from_iter([
        OsStr::new(prefix),
        path.file_name().unwrap_or_default(),
    ]))
}

fn rename_if_free(from: &Path, to: &Path) -> Result<(), Errno> {
    renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE)
}

/// Returns a function that names the program that has one of these files open for writing.
pub(crate) fn writers_of(files: &[PathBuf]) -> impl Fn(&Path) -> Option<String> + use<> {
    let visible = if files.is_empty() { Writers::default() } else { Writers::find(files) };
    move |path| {
        let is_open = || matches!(Held::open(path), Ok(None));
        visible.of(path).or_else(|| is_open().then(|| "another program".to_owned()))
    }
}

/// Whether a file cannot be opened because another program is using it, as on the share of Windows.
pub(crate) fn is_locked(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::ResourceBusy
}

pub(crate) fn check_writable(folder: &Path) -> io::Result<()> {
    Ok(match accessat(CWD, folder, Access::WRITE_OK, AtFlags::EACCESS) {
        // The flag needs `faccessat2`, which the filters of systemd before 247 answer in this way.
        Err(Errno::PERM) => accessat(CWD, folder, Access::WRITE_OK, AtFlags::empty()),
        checked => checked,
    }?)
}

pub(crate) fn space(folder: &Path) -> Option<Space> {
    let it = statvfs(folder).ok()?;
    Some(Space { free: it.f_bavail * it.f_frsize, total: it.f_blocks * it.f_frsize })
}

/// Returns a time since 1970 that a copy does not take from its original.
pub(crate) fn changed_ns(it: &Metadata) -> i64 {
    it.ctime().wrapping_mul(1_000_000_000).wrapping_add(it.ctime_nsec())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::OpenOptionsExt;

    use super::*;

    #[test]
    fn a_file_that_is_opened_or_replaced_in_the_last_moment_stays() {
        let folder = tempfile::tempdir().expect("created");
        let [path, new] = ["a.mp4", "new"].map(|it| folder.path().join(it));
        let hold = || Held::open(&path).expect("opens");
        let writer = File::create(&path).expect("created");
        assert!(hold().is_none());
        drop(writer);

        let held = hold().expect("closed");
        let late = File::options().write(true).custom_flags(libc::O_NONBLOCK).open(&path);
        assert_eq!(late.expect_err("it would wait").kind(), io::ErrorKind::WouldBlock);
        assert!(!held.delete(&path).expect("kept"));

        let held = hold().expect("closed");
        fs::write(&new, "other").and_then(|()| fs::rename(&new, &path)).expect("replaced");
        assert!(!held.delete(&path).expect("kept"));
        assert_eq!(fs::read(&path).expect("read"), b"other");

        assert!(hold().expect("closed").delete(&path).expect("deleted"));
        assert_eq!(fs::read_dir(folder.path()).expect("listed").count(), 0);
    }

    #[test]
    fn an_interrupted_deletion_is_undone_without_replacing_a_newer_file() {
        let folder = tempfile::tempdir().expect("created");
        let path = folder.path().join("a.mp4");
        let doomed = with_prefix(DOOMED, &path);
        for content in ["first", "second"] {
            fs::write(&doomed, content).expect("written");
            assert_eq!(restore_name(&doomed, |it| it == path).expect("left"), None);
            let restored = restore_name(&doomed, |_| false).expect("renamed").expect("a path");
            let read = [&path, &restored].map(|it| fs::read_to_string(it).expect("read"));
            assert_eq!(read, ["first", content]);
        }
    }
}
