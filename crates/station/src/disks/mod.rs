//! Unlocks and mounts cameras that appear as disks. A camera is mounted only while there is work.
//!
//! This file has the life of a disk. `system` knows how the operating system lists, identifies and
//! mounts it.

#[cfg(unix)]
mod linux;
mod usb;
#[cfg(unix)]
mod volume;
#[cfg(windows)]
mod windows;

use std::{
    collections::HashSet,
    fs, io,
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
    time::{Duration, Instant},
};

use custos_core::station::ProblemKind;
use tokio::{
    process::Command,
    time::{sleep, timeout},
};
use tracing::info;

#[cfg(unix)]
use self::linux as system;
pub(crate) use self::system::{Device, detach_all};
#[cfg(windows)]
use self::windows as system;
#[cfg(windows)]
pub(crate) use self::windows::check_drives;
use crate::{
    Station, Until, blocking,
    board::CameraState,
    camera::{Attachment, Camera, Session},
    config::DiskConfig,
    local::names::readable_path,
    pattern::Pattern,
    scan::{self, Met},
    sources::POLL,
};

const COMMAND_TIME_MAX: Duration = Duration::from_secs(60);
const RETRY_AFTER: Duration = Duration::from_secs(30);
/// Nothing else writes to a disk that the agent has mounted, but any program can to a drive of Windows.
const SETTLE: Duration = Duration::from_secs(if cfg!(windows) { 10 } else { 0 });
/// Cameras can lock themselves after wrong passwords.
const UNLOCK_ATTEMPTS: u32 = 3;

/// Mounting a card for writing changes it, even if no file is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Write,
}

/// How the work on a mounted camera has ended.
enum Visit {
    Ended,
    Pulled,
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

/// Returns the devices of the `[[disk]]` with this number, without those of earlier ones. Blocks.
pub(crate) fn candidates(disks: &[DiskConfig], number: usize) -> Vec<PathBuf> {
    let mut paths = system::candidates(&disks[number].devices);
    let earlier = disks[..number].iter().flat_map(|it| system::candidates(&it.devices));
    let taken: HashSet<_> = earlier.filter_map(|it| it.canonicalize().ok()).collect();
    paths.retain(|it| !it.canonicalize().is_ok_and(|it| taken.contains(&it)));
    paths
}

async fn wait_until_removed(device: &Device) {
    loop {
        sleep(POLL).await;
        let device = device.clone();
        if !blocking(move || device.is_present()).await {
            return;
        }
    }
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
    path: PathBuf,
    command: Vec<String>,
    until: Until,
) {
    let subject = readable_path(&path);
    let device = blocking(move || Device::at(path)).await;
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
        station.board.report(ProblemKind::MountFailed, &subject, format!("not unlocked: {reason}"));
        sleep(2 * POLL).await;
    }
    if until == Until::Stopped {
        wait_until_removed(&device).await;
    }
}

/// Serves a device of the `[[disk]]` with this number until it is removed.
pub(crate) async fn serve(station: Arc<Station>, number: usize, path: PathBuf, until: Until) {
    let config = &station.config.disks[number];
    let (usb, device) = blocking(move || {
        let device = Device::at(path);
        (device.usb(), device)
    })
    .await;
    let serial = usb.and_then(|it| it.serial_of_camera(config.usb_serial));
    let camera = Arc::new(Camera {
        name: serial.clone().unwrap_or_else(|| device.name()),
        root: device.root(&station.config.state),
        attachment: Attachment::Disk(device.clone()),
        recorder: config.recorder.clone().or(serial),
        profiles: station.profiles(config.profile.as_deref()),
        settle: SETTLE,
        trusts_settle: false,
        deletes: config.delete.unwrap_or(station.config.delete),
    });
    let access = if camera.deletes { Access::Write } else { Access::Read };
    let mut session = Session::new(station.clone(), camera.clone());
    let (mut retry_at, mut is_known) = (Some(Instant::now()), config.profile.is_some());
    while session.is_docked().await {
        let is_due = match retry_at {
            Some(time) => time <= Instant::now(),
            None => session.has_work() || session.look_again().await,
        };
        if is_due {
            session.show(CameraState::Working);
            let visit = async {
                if !is_known {
                    recognize(&device, &camera, config).await?;
                    is_known = true;
                }
                device.mount(&camera.root, config, access).await?;
                // The mount outlives a card, and would go on with the next one in its reader.
                tokio::select! {
                    () = session.work(until) => device.unmount(&camera.root).await.map(|()| Visit::Ended),
                    () = wait_until_removed(&device) => Ok(Visit::Pulled),
                }
            };
            match visit.await {
                Ok(Visit::Ended) if session.is_docked().await => {
                    station.board.resolve(ProblemKind::MountFailed, &camera.name);
                    session.show(session.state());
                    retry_at = None;
                }
                Err(reason) if session.is_docked().await => {
                    station.board.report(ProblemKind::MountFailed, &camera.name, reason);
                    session.show(CameraState::Failed);
                    retry_at = Some(Instant::now() + RETRY_AFTER);
                }
                _ => {
                    camera.report_pulled(&station);
                    // Both end the transfers. A single run keeps the camera for its summary.
                    match until {
                        Until::Stopped => session.undock(),
                        Until::Idle => drop(session),
                    }
                    let _gone = device.unmount(&camera.root).await;
                    return;
                }
            }
        }
        if until == Until::Idle && (retry_at.is_some() || !session.expects_more()) {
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
    device.mount(&camera.root, config, Access::Read).await?;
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
    device.unmount(&camera.root).await?;
    match is_camera.map_err(|it| it.to_string())? {
        true => Ok(()),
        false => {
            Err("is left alone, because it has no folder DCIM and no file that fits a profile; \
                      if it is a camera, set `profile` in [[disk]]"
                .to_owned())
        }
    }
}
