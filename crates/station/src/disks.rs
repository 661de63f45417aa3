//! Unlocks and mounts cameras that appear as disks. A camera is mounted only while there is work.

use std::{
    collections::HashSet,
    fs, io,
    os::unix::fs::{FileTypeExt, MetadataExt},
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
    time::{Duration, Instant},
};

use custos_core::station::problem;
use rustix::fs::{Mode, OFlags, major, minor};
use tokio::{
    process::Command,
    time::{sleep, timeout},
};
use tracing::info;

use crate::{
    Station, Until, blocking,
    board::CameraState,
    camera::{Attachment, Camera, Session},
    config::DiskConfig,
    local::names::{readable_path, valid_name},
    pattern::Pattern,
    scan::{self, Met},
    sources::{POLL, name_of},
};

const COMMAND_TIME_MAX: Duration = Duration::from_secs(60);
const RETRY_AFTER: Duration = Duration::from_secs(30);
/// Cameras can lock themselves after wrong passwords.
const UNLOCK_ATTEMPTS: u32 = 3;
const MOUNTS: &str = "mounts";

/// A device, or the image of a card, from one appearance until it is removed.
#[derive(Debug, Clone)]
pub(crate) struct Device {
    path: PathBuf,
    identity: Option<(u64, u64, Option<String>)>,
}

impl Device {
    pub(crate) fn at(path: PathBuf) -> Self {
        // A card reader keeps its node when its card changes, but counts the cards.
        let card = attribute(&path, "diskseq");
        Self { identity: path.metadata().ok().map(|it| (it.rdev(), it.ino(), card)), path }
    }

    pub(crate) fn is_present(&self) -> bool {
        self.identity.is_some() && self.identity == Self::at(self.path.clone()).identity
    }

    /// Returns the serial number of the USB device that has this disk.
    fn serial(&self) -> Option<String> {
        let folder = sysfs(&self.path)?.canonicalize().ok()?;
        let usb = folder.ancestors().find(|it| it.join("idVendor").exists())?;
        let serial = fs::read_to_string(usb.join("serial")).ok()?;
        Some(valid_name(serial.trim())).filter(|it| !it.is_empty())
    }
}

/// Returns the folder in which the kernel describes a block device.
fn sysfs(device: &Path) -> Option<PathBuf> {
    let number = device.metadata().ok().filter(|it| it.file_type().is_block_device())?.rdev();
    Some(format!("/sys/dev/block/{}:{}", major(number), minor(number)).into())
}

fn attribute(device: &Path, name: &str) -> Option<String> {
    fs::read_to_string(sysfs(device)?.join(name)).ok()
}

fn children(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path())
}

/// Returns the paths that match `*` and `?`, with only one of the links to each target.
pub(crate) fn expand(pattern: &Path) -> Vec<PathBuf> {
    let mut paths = vec![PathBuf::new()];
    for name in pattern {
        match name.to_str().filter(|it| it.contains(['*', '?'])).map(Pattern::of_wildcards) {
            Some(pattern) => {
                let all = paths.iter().flat_map(|it| children(it));
                paths = all.filter(|it| pattern.matches(&it.to_string_lossy())).collect();
            }
            None => paths.iter_mut().for_each(|it| it.push(name)),
        }
    }
    paths.sort();
    let mut targets = HashSet::new();
    paths.retain(|it| it.canonicalize().is_ok_and(|it| targets.insert(it)));
    paths
}

/// Returns the matching devices that can have a file system: no empty reader or partitioned disk.
pub(crate) fn candidates(pattern: &Path) -> Vec<PathBuf> {
    let mut paths = expand(pattern);
    paths.retain(|path| match sysfs(path) {
        Some(folder) => {
            attribute(path, "size").as_deref() != Some("0\n")
                && !children(&folder).any(|it| it.join("partition").exists())
        }
        None => path.is_file(),
    });
    paths
}

/// Runs a program. An error has the first line of its own message.
async fn execute(command: &mut Command) -> Result<(), String> {
    let name = command.as_std().get_program().to_string_lossy().into_owned();
    let run = command.stdin(Stdio::null()).kill_on_drop(true).output();
    let run = timeout(COMMAND_TIME_MAX, run).await.unwrap_or(Err(io::ErrorKind::TimedOut.into()));
    let output = run.map_err(|error| format!("{name}: {error}"))?;
    let message = String::from_utf8_lossy(&output.stderr);
    match (output.status, message.lines().next().unwrap_or_default()) {
        (status, _) if status.success() => Ok(()),
        (status, message) => Err(format!("{name} has failed ({status}): {message}")),
    }
}

/// Runs a hook for a device that has appeared, and waits until the device is gone.
pub(crate) async fn unlock(
    station: Arc<Station>,
    device: Device,
    command: Vec<String>,
    until: Until,
) {
    let subject = readable_path(&device.path);
    for _ in 0..UNLOCK_ATTEMPTS {
        let mut hook = Command::new(&command[0]);
        hook.args(&command[1..])
            .arg(&device.path)
            .current_dir(station.config.resolve(Path::new("")));
        let Err(reason) = execute(&mut hook).await else {
            info!(device = subject, "unlocked");
            station.resolved(&subject);
            break;
        };
        station.board.report(problem::MOUNT_FAILED, &subject, format!("not unlocked: {reason}"));
        sleep(2 * POLL).await;
    }
    while until == Until::Stopped && device.is_present() {
        sleep(POLL).await;
    }
}

/// Serves a device of the `[[disk]]` with this number until it is removed.
pub(crate) async fn serve(station: Arc<Station>, number: usize, device: Device, until: Until) {
    let config = &station.config.disks[number];
    let place = blake3::hash(device.path.as_os_str().as_encoded_bytes()).to_hex();
    let camera = Arc::new(Camera {
        name: device.serial().unwrap_or_else(|| name_of(&device.path)),
        root: station.config.state.join(MOUNTS).join(&place[..16]),
        attachment: Attachment::Disk(device.clone()),
        recorder: device.serial(),
        profiles: station.profiles(config.profile.as_deref()),
        // Nothing else writes to a disk that the agent has mounted.
        settle: Duration::ZERO,
        deletes: config.delete.unwrap_or(station.config.delete),
    });
    let mut session = Session::new(station.clone(), camera.clone());
    let (mut retry_at, mut is_known) = (Some(Instant::now()), config.profile.is_some());
    while session.is_docked().await {
        if retry_at.map_or_else(|| session.has_work(), |it| it <= Instant::now()) {
            session.show(CameraState::Working);
            let visit = async {
                if !is_known {
                    recognize(&device, &camera, config).await?;
                    is_known = true;
                }
                mount(&device, &camera.root, config, "defaults").await?;
                session.work(until).await;
                unmount(&camera.root).await
            };
            if let Err(reason) = visit.await {
                station.board.report(problem::MOUNT_FAILED, &camera.name, reason);
                session.show(CameraState::Failed);
                retry_at = Some(Instant::now() + RETRY_AFTER);
            } else {
                station.board.resolve(problem::MOUNT_FAILED, &camera.name);
                if until == Until::Stopped && !session.is_docked().await {
                    break;
                }
                session.show(session.state());
                retry_at = None;
            }
        }
        if until == Until::Idle {
            return;
        }
        sleep(POLL).await;
    }
    session.undock();
}

/// Checks, without writing, that a disk is a camera and not somebody's memory stick.
async fn recognize(
    device: &Device,
    camera: &Arc<Camera>,
    config: &DiskConfig,
) -> Result<(), String> {
    mount(device, &camera.root, config, "ro").await?;
    let (root, profiles) = (camera.root.clone(), camera.profiles.clone());
    let is_camera = blocking(move || {
        let (mut has_files, mut fits) = (false, root.join("DCIM").is_dir());
        let visit = |path: PathBuf, met| {
            if let Met::File = met {
                has_files = true;
                fits = fits || profiles.understand(&readable_path(&path)).is_some();
            }
        };
        let walked = scan::walk(&root, |it| profiles.is_ignored(&readable_path(it)), visit);
        walked.map(|()| fits || !has_files)
    })
    .await;
    unmount(&camera.root).await?;
    match is_camera.map_err(|it| it.to_string())? {
        true => Ok(()),
        false => {
            Err("is left alone, because it has no folder DCIM and no file that fits a profile; \
                      if it is a camera, set `profile` in [[disk]]"
                .to_owned())
        }
    }
}

async fn mount(
    device: &Device,
    target: &Path,
    config: &DiskConfig,
    mode: &str,
) -> Result<(), String> {
    // The kernel denies this for a disk that is mounted in any namespace, or is part of a volume.
    match rustix::fs::open(&device.path, OFlags::EXCL | OFlags::CLOEXEC, Mode::empty()) {
        Err(rustix::io::Errno::BUSY) => {
            return Err("is left alone, because it is in use".to_owned());
        }
        opened => drop(opened.map_err(|it| format!("{}: {it}", device.path.display()))?),
    }
    fs::create_dir_all(target).map_err(|it| format!("{}: {it}", target.display()))?;
    let mut reason = String::new();
    for file_system in &config.file_systems {
        let of_fat = if file_system == "vfat" { ",utf8,tz=UTC" } else { "" };
        let options = format!("{mode},nosuid,nodev,noexec,noatime{of_fat}");
        let mut mount = Command::new("mount");
        mount.args(["-t", file_system, "-o", &options]).arg(&device.path).arg(target);
        match execute(&mut mount).await {
            Ok(()) => return Ok(()),
            Err(error) => reason = error,
        }
    }
    Err(format!("cannot be mounted as {}: {reason}", config.file_systems.join(" or ")))
}

async fn unmount(target: &Path) -> Result<(), String> {
    let unmounted = execute(Command::new("umount").arg(target)).await;
    let target = target.to_owned();
    blocking(move || detach(&target)).await;
    unmounted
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
