use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use custos_rocksdb::InspectError;
use parking_lot::RwLock;

use super::{database::StateDb, manifest::Manifest};
use crate::{dir_lock::DirLock, durable, error::StoreError, rocks::RocksSetup};

const ACTIVE_FILE: &str = "ACTIVE";
const PREFIX: &str = "gen-";

/// The databases of the state.
///
/// Installing a snapshot creates a new database, called a generation, next to the active one. The
/// file `ACTIVE` names the active generation. Replacing that file switches generations atomically.
pub(super) struct Generations {
    dir: PathBuf,
    setup: Arc<RocksSetup>,
    lock: DirLock,
    current: RwLock<Arc<StateDb>>,
}

/// A verified generation that is not active yet. Its directory is deleted if it is dropped.
pub(super) struct Staged {
    number: u64,
    state: StateDb,
}

impl Generations {
    /// Opens the active generation in `dir` and deletes the others.
    pub(super) fn open(
        dir: PathBuf,
        setup: Arc<RocksSetup>,
        lock: DirLock,
    ) -> Result<Self, StoreError> {
        durable::create_dir(&dir)?;
        let active = dir.join(ACTIVE_FILE);
        let names = durable::file_names(&dir)?;
        let number = match fs::read_to_string(&active) {
            Ok(name) => parse_name(name.trim_end()).ok_or_else(|| {
                StoreError::damaged("state", format!("ACTIVE names {name:?}, not a generation"))
            })?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                // ACTIVE is written before the first generation, so it is missing only in an empty
                // directory.
                if let Some(found) = names.iter().find(|name| *name != "ACTIVE.new") {
                    let reason = format!("the directory has {found} but no ACTIVE");
                    return Err(StoreError::damaged("state", reason));
                }
                activate_first(&dir)?;
                1
            }
            Err(error) => return Err(StoreError::io("read", active)(error)),
        };
        for other in names {
            if parse_name(&other).is_some_and(|other| other != number) {
                durable::remove_dir(&dir.join(other))?;
            }
        }
        let state = StateDb::open(dir.join(name(number)), &setup, lock.clone())?;
        Ok(Self { dir, setup, lock, current: RwLock::new(Arc::new(state)) })
    }

    pub(super) fn current(&self) -> Arc<StateDb> {
        Arc::clone(&self.current.read())
    }

    /// Creates a generation from the snapshot files in `files`, and verifies it.
    pub(super) fn stage(&self, manifest: &Manifest, files: &Path) -> Result<Staged, StoreError> {
        let number = self.current_number() + 1;
        let state = self.open_copy(manifest, files, self.dir.join(name(number)))?;
        state.set_installed(manifest.meta.last_log_id)?;
        Ok(Staged { number, state })
    }

    /// Opens a copy of the snapshot files in `dir`, and verifies its checksums and its mark.
    pub(super) fn open_copy(
        &self,
        manifest: &Manifest,
        files: &Path,
        dir: PathBuf,
    ) -> Result<StateDb, StoreError> {
        durable::remove_dir(&dir)?;
        durable::link_or_copy_files(files, manifest.file_names(), &dir)?;
        let state = StateDb::open(dir, &self.setup, self.lock.clone())?;
        // Deletes the directory on drop, until the generation is active.
        state.retire();
        state.read_through()?;
        let (meta, mark) = (&manifest.meta, state.mark()?);
        if mark.last_applied != meta.last_log_id || mark.membership != meta.last_membership {
            let reason = format!("the manifest names {meta}, but the state has {mark:?}");
            return Err(StoreError::damaged("snapshot", reason));
        }
        Ok(state)
    }

    /// Makes a staged generation the active one. Readers of the previous one are not affected.
    pub(super) fn activate(&self, staged: Staged) -> Result<(), StoreError> {
        let Staged { number, state } = staged;
        durable::replace_file(&self.dir.join(ACTIVE_FILE), name(number).as_bytes())?;
        state.keep();
        let before = std::mem::replace(&mut *self.current.write(), Arc::new(state));
        before.retire();
        Ok(())
    }

    fn current_number(&self) -> u64 {
        let current = self.current();
        let name = current.path().file_name().and_then(|name| name.to_str());
        name.and_then(parse_name).expect("the directory of a generation has its name")
    }
}

fn name(number: u64) -> String {
    format!("{PREFIX}{number:010}")
}

fn parse_name(text: &str) -> Option<u64> {
    let number = text.strip_prefix(PREFIX)?.parse().ok()?;
    (name(number) == text).then_some(number)
}

/// Path of the active generation in `dir`, which must have one.
pub(crate) fn active(dir: &Path) -> Result<PathBuf, InspectError> {
    let file = dir.join(ACTIVE_FILE);
    let text = fs::read(&file).map_err(|error| InspectError::of_file(&file, &error))?;
    let text = String::from_utf8_lossy(&text);
    let path = parse_name(text.trim_end()).map(|number| dir.join(name(number)));
    path.filter(|it| it.is_dir()).ok_or_else(|| {
        InspectError::damaged(file, format!("the state that it names, {text:?}, is missing"))
    })
}

/// Path of the first generation in `dir`.
pub(crate) fn first(dir: &Path) -> PathBuf {
    dir.join(name(1))
}

pub(crate) fn activate_first(dir: &Path) -> Result<(), StoreError> {
    durable::replace_file(&dir.join(ACTIVE_FILE), name(1).as_bytes())
}
