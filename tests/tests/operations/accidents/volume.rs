//! Hides a directory from a server, or makes it read-only.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::SystemTime,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Real,
    Missing,
    Empty,
    ReadOnly,
}

impl State {
    pub(super) const ALL: [Self; 4] = [Self::Real, Self::Missing, Self::Empty, Self::ReadOnly];

    pub(super) fn is_hidden(self) -> bool {
        matches!(self, Self::Missing | Self::Empty)
    }

    /// Puts `dir` into this state until the result is dropped.
    pub(super) fn apply(self, dir: &Path) -> Altered {
        if self.is_hidden() {
            fs::rename(dir, dir.with_extension("real")).expect("moved");
        }
        match self {
            Self::Empty => fs::create_dir(dir).expect("created"),
            Self::ReadOnly => mount("bind,ro", &[dir, dir]),
            Self::Real | Self::Missing => {}
        }
        Altered(dir.to_owned(), self)
    }
}

/// Puts the real directory back on drop. What was written in its place is lost, as under a mount.
pub(super) struct Altered(PathBuf, State);

impl Drop for Altered {
    fn drop(&mut self) {
        let Self(dir, state) = &*self;
        let is_restored = match state {
            State::Real => true,
            State::ReadOnly => {
                Command::new("umount").arg("-l").arg(dir).status().is_ok_and(|it| it.success())
            }
            State::Missing | State::Empty => {
                // The server need not have created it.
                let _ = fs::remove_dir_all(dir);
                fs::rename(dir.with_extension("real"), dir).is_ok()
            }
        };
        assert!(is_restored || std::thread::panicking(), "{} is not restored", dir.display());
    }
}

#[track_caller]
pub(super) fn mount(options: &str, paths: &[&Path]) {
    let status = Command::new("mount").args(["-o", options]).args(paths).status();
    assert!(status.expect("mount starts").success(), "mount -o {options} {paths:?}");
}

/// Returns the size and the time of the last change of each file below `dir`.
pub(super) fn files(dir: &Path) -> BTreeMap<PathBuf, (u64, SystemTime)> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(dir).expect("listed") {
        let path = entry.expect("an entry").path();
        let metadata = path.metadata().expect("exists");
        if metadata.is_dir() {
            found.extend(files(&path));
        } else {
            found.insert(path, (metadata.len(), metadata.modified().expect("a time")));
        }
    }
    found
}
