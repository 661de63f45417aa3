//! Opens the log, the state and a snapshot as a start would find them, for reading only.

use std::path::Path;

use custos_rocksdb::{InspectError, Inspection, Synced, Tail};

use crate::{
    error::StoreError,
    log::{LOG_DIR, read_last_entry, read_purged},
    raft_types::LogId,
    rocks::RocksSetup,
    state::{Manifest, STATE_DIR, active_generation, read_installed, read_mark},
};

/// Checks that the log has every entry and vote that was synced. Returns its torn tail too.
pub(super) fn log(
    dir: &Path,
    setup: &RocksSetup,
    synced: Option<Synced>,
) -> Result<(Inspection, Option<Tail>), InspectError> {
    let dir = dir.join(LOG_DIR);
    let tail = Inspection::check_log(&dir, setup.options(), synced.map_or(0, |it| it.sequence))?;
    // A record is written only after the previous one is synced. Release 0.1.0, which has no sync
    // mark, syncs two records at a time.
    let unsynced_max = usize::from(synced.is_none());
    match tail {
        Some(tail) if tail.later_records > unsynced_max => Err(tail.into_damage()),
        tail => match Inspection::open(&dir, setup.options()) {
            // It has opened without its write-ahead log.
            Err(InspectError::Damaged { reason, .. }) => {
                Err(InspectError::damaged(dir.join("*.log"), reason))
            }
            opened => Ok((opened?, tail)),
        },
    }
}

/// Returns the last entry that the log no longer has.
pub(super) fn purged(log: &Inspection) -> Result<Option<LogId>, InspectError> {
    read_purged(log.db()).map_err(failed_read(log))
}

/// Checks that the active state has all entries that were purged from the log. It may lack later
/// ones, because they are applied again.
pub(super) fn state(
    dir: &Path,
    setup: &RocksSetup,
    purged: Option<LogId>,
) -> Result<Inspection, InspectError> {
    let state = Inspection::open(&active_generation(&dir.join(STATE_DIR))?, setup.options())?;
    if read_mark(state.db()).map_err(failed_read(&state))?.last_applied < purged {
        let reason = "it ends too early: the state lacks entries that the log no longer has";
        return Err(InspectError::damaged(state.manifest(), reason));
    }
    Ok(state)
}

/// Checks that the log has all entries that the state has applied. Without a sync mark, this shows
/// that its `tail` was not torn by a crash. Both databases must be closed.
pub(super) fn log_reaches_state(
    (log, tail): (&Inspection, Option<&Tail>),
    state: &Inspection,
) -> Result<(), InspectError> {
    let end = read_last_entry(log.db()).map_err(failed_read(log))?.max(purged(log)?);
    let applied = read_mark(state.db()).map_err(failed_read(state))?.last_applied;
    if end >= applied || applied == read_installed(state.db()).map_err(failed_read(state))? {
        return Ok(());
    }
    Err(tail.cloned().map_or_else(|| log.ends_early("applied entries are lost"), Tail::into_damage))
}

/// Checks that a snapshot has the state that its file `SNAPSHOT` names.
pub(super) fn snapshot(dir: &Path, setup: &RocksSetup) -> Result<Inspection, InspectError> {
    let Manifest { meta, .. } = Manifest::read(dir).map_err(|error| match error {
        StoreError::Io { path, source, .. } => InspectError::of_file(&path, &source),
        error => InspectError::damaged(dir, error),
    })?;
    let snapshot = Inspection::open(dir, setup.options())?;
    if read_mark(snapshot.db()).map_err(failed_read(&snapshot))?.last_applied != meta.last_log_id {
        return Err(InspectError::damaged(snapshot.manifest(), "it ends too early"));
    }
    Ok(snapshot)
}

fn failed_read(database: &Inspection) -> impl FnOnce(StoreError) -> InspectError {
    move |error| match error {
        StoreError::Rocks { source, .. } => database.error(&source),
        error => InspectError::Failed(error.to_string()),
    }
}
