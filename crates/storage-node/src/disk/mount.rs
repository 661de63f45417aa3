//! How the directory of a disk is mounted. An empty directory that is mounted differently than the
//! disk before it may be the bare mount point of that disk (ADR 37).

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The properties of a directory that a reboot and a new device of the same kind do not change.
/// Those that are `None` are unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Mount {
    /// The highest directory of its path that is on the same device.
    pub(crate) mount_point: Option<String>,
    /// Whether neither the system nor another disk uses its file system.
    pub(crate) is_exclusive: Option<bool>,
    /// Whether something is mounted at the directory itself, which can be a bind mount.
    pub(crate) is_mounted: Option<bool>,
    /// Levels between the root of its file system and the directory. Unlike the mount point, this
    /// shows what the host has mounted behind a bind mount of a container.
    pub(crate) depth: Option<u64>,
}

impl Mount {
    /// `others` are the directories of the system and of the other disks. Blocks the thread.
    pub(crate) fn of(folder: &Path, others: &[PathBuf]) -> io::Result<Self> {
        let folder = folder.canonicalize()?;
        let device = fs::metadata(&folder)?.dev();
        let is_on_device = |dir: &Path| fs::metadata(dir).is_ok_and(|it| it.dev() == device);
        let top = folder.ancestors().take_while(|dir| is_on_device(dir)).last();
        let entry = TableEntry::of(&folder)?;
        let below = |it: &TableEntry| levels(&folder).saturating_sub(it.target_levels);
        Ok(Self {
            mount_point: top.map(|top| top.display().to_string()),
            is_exclusive: Some(!others.iter().any(|dir| is_on_device(dir))),
            is_mounted: entry.as_ref().map(|it| below(it) == 0),
            depth: entry.as_ref().map(|it| it.source_levels + below(it)),
        })
    }

    /// Returns why a directory that was mounted like `before` may lack its mount now.
    pub(crate) fn doubt(&self, before: &Self) -> Option<&'static str> {
        let has_lost = |now, before| (now, before) == (Some(false), Some(true));
        if has_lost(self.is_exclusive, before.is_exclusive) {
            Some("it now shares the file system of the system or of another disk")
        } else if has_lost(self.is_mounted, before.is_mounted)
            || before.mount_point.is_some() && before.mount_point != self.mount_point
            || before.depth.is_some() && self.depth > before.depth
        {
            Some("it is not mounted as before")
        } else {
            None
        }
    }
}

/// Returns a text that is equal for directories on one file system of one running machine, also in
/// different containers. Blocks the thread.
pub(crate) fn file_system_id(folder: &Path) -> Option<String> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(format!("{} {}", boot.trim(), TableEntry::of(folder).ok()??.device))
}

/// A line of `/proc/self/mountinfo`.
struct TableEntry {
    device: String,
    /// Levels of the mounted directory within its file system.
    source_levels: u64,
    /// Levels of the path at which it is mounted.
    target_levels: u64,
}

impl TableEntry {
    /// Returns `None` if the system does not show its mounts.
    fn of(folder: &Path) -> io::Result<Option<Self>> {
        let read = |path: &str| match fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
            bytes => bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()),
        };
        let opened = File::open(folder)?;
        let info = read(&format!("/proc/self/fdinfo/{}", opened.as_raw_fd()))?;
        let wanted = info.lines().find_map(|line| line.strip_prefix("mnt_id:")).map(str::trim);
        Ok(read("/proc/self/mountinfo")?.lines().find_map(|line| {
            let [id, _, device, source, target, ..] = line.split(' ').collect::<Vec<_>>()[..]
            else {
                return None;
            };
            (Some(id) == wanted).then(|| Self {
                device: device.to_owned(),
                source_levels: levels(source.as_ref()),
                target_levels: levels(target.as_ref()),
            })
        }))
    }
}

fn levels(path: &Path) -> u64 {
    path.components().skip(1).count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_directory_that_is_mounted_as_before_is_beyond_doubt() {
        let mount = |point: &str, is_exclusive, is_mounted, depth| Mount {
            mount_point: Some(point.to_owned()),
            is_exclusive: Some(is_exclusive),
            is_mounted: Some(is_mounted),
            depth: Some(depth),
        };
        let (device, volume) = (mount("/d", true, true, 0), mount("/d", false, true, 4));
        for (what, before, now, is_doubtful) in [
            ("a new device", &device, device.clone(), false),
            ("a new volume in a directory of the host", &volume, volume.clone(), false),
            ("a device in the place of such a volume", &volume, device.clone(), false),
            ("no record", &Mount::default(), volume.clone(), false),
            ("a bare mount point", &device, mount("/", false, false, 1), true),
            ("a bare mount point of the host", &device, mount("/d", true, true, 2), true),
            ("the device of another disk", &device, mount("/d", false, true, 0), true),
            ("no bind mount", &mount("/", false, true, 1), mount("/", false, false, 1), true),
        ] {
            assert_eq!(now.doubt(before).is_some(), is_doubtful, "{what}");
        }
    }
}
