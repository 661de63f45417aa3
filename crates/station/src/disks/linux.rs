//! Disks on Linux: sysfs describes them, and the agent mounts them in its state directory.

use std::{
    fs,
    os::unix::fs::{FileTypeExt, MetadataExt},
    path::{Path, PathBuf},
};

use rustix::{
    fs::{Mode, OFlags, major, minor},
    io::Errno,
};
use tokio::process::Command;

use super::{Access, children, execute, expand, usb::Usb, volume::Volume};
use crate::{blocking, config::DiskConfig, sources::name_of};

const MOUNTS: &str = "mounts";
const EXFAT_HELPER: &str = "/sbin/mount.exfat-fuse";

/// A device, or the image of a card, from one appearance until it is removed.
#[derive(Debug, Clone)]
pub(crate) struct Device {
    pub(super) path: PathBuf,
    identity: Option<(u64, u64, Card)>,
}

/// Tells apart the cards of a reader, which keeps its node when its card changes.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Card {
    /// The kernel counts the cards since Linux 5.15.
    Counted(String),
    /// Otherwise the card is read, which also notices the empty reader between two cards.
    Read(Option<Volume>),
}

impl Device {
    /// Blocks.
    pub(super) fn at(path: PathBuf) -> Self {
        let count = attribute(&path, "diskseq").or_else(|| attribute(&path, "../diskseq"));
        let card = count.map_or_else(|| Card::Read(Volume::read(&path)), Card::Counted);
        Self { identity: path.metadata().ok().map(|it| (it.rdev(), it.ino(), card)), path }
    }

    /// Blocks.
    pub(crate) fn is_present(&self) -> bool {
        self.identity.is_some() && self.identity == Self::at(self.path.clone()).identity
    }

    /// Names a camera that has no serial number.
    pub(super) fn name(&self) -> String {
        name_of(&self.path)
    }

    /// Returns the folder that has the files while the disk is mounted.
    pub(super) fn root(&self, state: &Path) -> PathBuf {
        let place = blake3::hash(self.path.as_os_str().as_encoded_bytes()).to_hex();
        state.join(MOUNTS).join(&place[..16])
    }

    /// Describes the USB device that has this disk. Blocks.
    pub(super) fn usb(&self) -> Option<Usb> {
        let folder = sysfs(&self.path)?.canonicalize().ok()?;
        let usb = folder.ancestors().find(|it| it.join("idVendor").exists())?;
        let scsi = folder.ancestors().find(|it| it.join("model").exists()).unwrap_or(usb);
        let names = [usb.join("product"), scsi.join("vendor"), scsi.join("model")];
        let names: Vec<_> = names.iter().filter_map(|it| read_value(it)).collect();
        Some(Usb { serial: read_value(&usb.join("serial"))?, model: names.join(" ") })
    }

    pub(super) async fn mount(
        &self,
        root: &Path,
        config: &DiskConfig,
        access: Access,
    ) -> Result<(), String> {
        let path = self.path.clone();
        let volume = blocking(move || check_unused(&path).map(|()| Volume::read(&path))).await?;
        let found = volume.and_then(|it| it.file_system);
        fs::create_dir_all(root).map_err(|it| format!("{}: {it}", root.display()))?;
        let mut failures = Vec::new();
        for name in config.file_systems.iter().map(String::as_str) {
            let mut mounted = self.mount_as(name, root, access).await;
            if mounted.is_err() && name == "exfat" && found == Some(name) && !kernel_has(name) {
                mounted = self.mount_exfat_by_fuse(root, access).await;
            }
            let Err(reason) = mounted else { return Ok(()) };
            failures.push((name, reason));
        }
        Err(explain(found, &failures))
    }

    async fn mount_exfat_by_fuse(&self, root: &Path, access: Access) -> Result<(), String> {
        if !Path::new(EXFAT_HELPER).exists() {
            return Err("this system has no driver for exFAT; install the package exfat-fuse \
                        (fuse-exfat on RHEL), or Linux 5.7 or later"
                .to_owned());
        }
        self.mount_as("exfat-fuse", root, access).await
    }

    async fn mount_as(&self, file_system: &str, root: &Path, access: Access) -> Result<(), String> {
        // Unlike `rw`, `defaults` accepts a card whose switch is set to "lock".
        let mode = if access == Access::Write { "defaults" } else { "ro" };
        let of_fat = if file_system == "vfat" { ",utf8,tz=UTC" } else { "" };
        let options = format!("{mode},nosuid,nodev,noexec,noatime{of_fat}");
        let mut mount = Command::new("mount");
        execute(mount.args(["-t", file_system, "-o", &options]).arg(&self.path).arg(root)).await
    }

    /// The mount point is removed also if this fails.
    pub(super) async fn unmount(&self, root: &Path) -> Result<(), String> {
        let unmounted = execute(Command::new("umount").arg(root)).await;
        let root = root.to_owned();
        blocking(move || detach(&root)).await;
        unmounted
    }
}

/// Returns the folder in which the kernel describes a block device.
fn sysfs(device: &Path) -> Option<PathBuf> {
    let number = device.metadata().ok().filter(|it| it.file_type().is_block_device())?.rdev();
    Some(format!("/sys/dev/block/{}:{}", major(number), minor(number)).into())
}

fn attribute(device: &Path, name: &str) -> Option<String> {
    read_value(&sysfs(device)?.join(name))
}

fn read_value(file: &Path) -> Option<String> {
    Some(fs::read_to_string(file).ok()?.trim().to_owned()).filter(|it| !it.is_empty())
}

/// Returns the matching devices that can have a file system: no empty reader or partitioned disk.
pub(super) fn candidates(pattern: &Path) -> Vec<PathBuf> {
    let mut paths = expand(pattern);
    paths.retain(|path| match sysfs(path) {
        Some(folder) => {
            attribute(path, "size").as_deref() != Some("0")
                && !children(&folder).any(|it| it.join("partition").exists())
        }
        None => path.is_file(),
    });
    paths
}

fn check_unused(device: &Path) -> Result<(), String> {
    // The kernel denies this for a disk that is mounted in any namespace, or is part of a volume.
    match rustix::fs::open(device, OFlags::EXCL | OFlags::CLOEXEC, Mode::empty()) {
        Err(Errno::BUSY) => Err("is left alone, because it is in use".to_owned()),
        opened => opened.map(drop).map_err(|it| format!("{}: {it}", device.display())),
    }
}

/// A driver that is a module is listed only after an attempt to mount has loaded it.
fn kernel_has(file_system: &str) -> bool {
    let drivers = fs::read_to_string("/proc/filesystems").unwrap_or_default();
    drivers.split_whitespace().any(|it| it == file_system)
}

/// Gives the error of the file system that the card has, or else all errors.
fn explain(found: Option<&str>, failures: &[(&str, String)]) -> String {
    let describe = |(name, reason): &(&str, String)| format!("as {name}: {reason}");
    let all = failures.iter().map(describe).collect::<Vec<_>>().join("; ");
    match (found, failures.iter().find(|it| Some(it.0) == found)) {
        (_, Some(own)) => format!("cannot be mounted {}", describe(own)),
        (Some(found), None) => {
            format!("has {found}, which is not in `file_systems`, and cannot be mounted {all}")
        }
        (None, None) => format!("cannot be mounted {all}"),
    }
}

/// Removes a mount point, also if its device is gone or busy.
fn detach(target: &Path) {
    if fs::remove_dir(target).is_err() {
        let detached = std::process::Command::new("umount").arg("--lazy").arg(target).output();
        // If it stays mounted, the next attempt reports that the device is in use.
        let _mounted = detached.and_then(|_| fs::remove_dir(target));
    }
}

/// Unmounts all cameras of a state directory. Blocks.
pub(crate) fn detach_all(state: &Path) {
    children(&state.join(MOUNTS)).for_each(|it| detach(&it));
}
