//! Notices cameras as they appear. It polls, because network file systems send no events.

use std::{
    collections::HashSet,
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use custos_core::station::ProblemKind;
use futures::future::{join, join_all};
use tokio::{task::JoinSet, time::sleep};

use crate::{
    Station, Until, blocking,
    camera::{Attachment, Camera, Session},
    config::FolderConfig,
    disks, joined,
    local::{
        kind,
        names::{readable_path, valid_name},
    },
    profile::Profiles,
    treatment::Hidden,
};

pub(crate) const POLL: Duration = Duration::from_millis(500);

/// Serves all folders and disks of the configuration.
pub(crate) async fn serve(station: &Arc<Station>, until: Until) {
    let config = &station.config;
    let folders = join_all(config.folders.iter().map(|it| serve_folder(station, it, until)));
    let unlocks = join_all(config.unlocks.iter().map(|hook| {
        let (pattern, command) = (hook.devices.clone(), &hook.command);
        let unlock = move |path| disks::unlock(station.clone(), path, command.clone(), until);
        watch(until, move || disks::expand(&pattern), unlock)
    }));
    let disks = join_all((0..config.disks.len()).map(|number| {
        let serve = move |path| disks::serve(station.clone(), number, path, until);
        let station = station.clone();
        watch(until, move || disks::candidates(&station.config.disks, number), serve)
    }));
    let devices = async {
        if until == Until::Idle {
            unlocks.await;
            disks.await;
        } else {
            join(unlocks, disks).await;
        }
    };
    join(folders, devices).await;
}

/// Keeps one task running for each path that `list` returns.
async fn watch<F: Future<Output = ()> + Send + 'static>(
    until: Until,
    list: impl Fn() -> Vec<PathBuf> + Clone + Send + 'static,
    serve: impl Fn(PathBuf) -> F,
) {
    let (mut served, mut tasks) = (HashSet::new(), JoinSet::new());
    loop {
        for path in blocking(list.clone()).await {
            if served.insert(path.clone()) {
                let task = serve(path.clone());
                tasks.spawn(async move {
                    task.await;
                    path
                });
            }
        }
        if until == Until::Idle {
            tasks.join_all().await;
            return;
        }
        sleep(POLL).await;
        while let Some(ended) = tasks.try_join_next() {
            served.remove(&joined(ended).await);
        }
    }
}

async fn serve_folder(station: &Arc<Station>, folder: &FolderConfig, until: Until) {
    let profiles = station.profiles(folder.profile.as_deref());
    let serve = |root: PathBuf| {
        let name = name_of(&root);
        let camera = Camera {
            recorder: folder.recorder.clone().or_else(|| folder.cameras.then(|| name.clone())),
            name,
            root,
            attachment: if folder.cameras { Attachment::Folder } else { Attachment::Inbox },
            profiles: profiles.clone(),
            settle: folder.settle,
            trusts_settle: folder.trust_settle || folder.settle.is_zero(),
            deletes: folder.delete.unwrap_or(station.config.delete),
        };
        Session::new(station.clone(), Arc::new(camera)).serve(until)
    };
    let (station, profiles, path, has_cameras) =
        (station.clone(), profiles.clone(), folder.path.clone(), folder.cameras);
    let list = move || match has_cameras {
        true => cameras_in(&station, &path, &profiles),
        false => vec![path.clone()],
    };
    watch(until, list, serve).await;
}

pub(crate) fn name_of(path: &Path) -> String {
    valid_name(&readable_path(path.file_name().map_or(path, Path::new)))
}

/// What a folder with `cameras = true` contains.
#[derive(Default)]
struct Bays {
    cameras: Vec<PathBuf>,
    /// The files beside them.
    strays: Vec<PathBuf>,
}

impl Bays {
    fn list(folder: &Path, profiles: &Profiles) -> io::Result<Self> {
        let mut bays = Self::default();
        for entry in fs::read_dir(folder)? {
            let (path, kind) = entry.and_then(|it| Ok((it.path(), it.file_type()?)))?;
            let name = readable_path(&path);
            let is_footage = |it: Hidden| it.is_footage(&path, profiles).unwrap_or(false);
            let is_hidden_footage = kind.is_file()
                && !profiles.is_excluded(&name)
                && Hidden::of(folder, &path).is_some_and(is_footage);
            match profiles.is_ignored(&name) && !is_hidden_footage {
                true => {}
                false if kind.is_dir() => bays.cameras.push(path),
                false => bays.strays.push(path),
            }
        }
        bays.strays.sort();
        Ok(bays)
    }
}

/// Returns the folders in a folder, and reports the files beside them.
fn cameras_in(station: &Station, folder: &Path, profiles: &Profiles) -> Vec<PathBuf> {
    let (subject, bays) = (readable_path(folder), Bays::list(folder, profiles));
    match bays.as_ref().map(|it| it.strays.as_slice()) {
        Err(error) => station.board.report(ProblemKind::Unreadable, &subject, error),
        Ok([]) => station.resolved(&subject),
        Ok([first, others @ ..]) => {
            let name = name_of(first);
            let more = match others.len() {
                0 => String::new(),
                count => format!("; the same applies to {count} more"),
            };
            let detail =
                format!("{name} is not uploaded, because it is not in a camera's folder{more}");
            station.board.report(ProblemKind::NotUnderstood, &subject, detail);
        }
    }
    bays.unwrap_or_default().cameras
}

/// Whether recordings lie beside the folders of cameras. Blocks.
pub(crate) fn has_stray_footage(station: &Station) -> bool {
    station.config.folders.iter().filter(|it| it.cameras).any(|folder| {
        let bays = Bays::list(&folder.path, &station.profiles(folder.profile.as_deref()));
        bays.unwrap_or_default().strays.iter().any(|it| kind::of_file(it).is_audio_visual())
    })
}
