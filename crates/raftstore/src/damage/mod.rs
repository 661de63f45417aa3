//! Finds damage in the files of a member, and tells it from what a crash leaves (ADR 32).
//!
//! `checks` has what is checked. [`check_closed`] runs the checks before the store opens, and `scrub`
//! repeats them while it runs. What a member does about damage is up to the caller.

mod checks;
mod scrub;

use std::{fs, ops::ControlFlow, path::Path};

use custos_rocksdb::{InspectError, Synced, Tail};
pub(crate) use scrub::Scrub;

use crate::{
    durable,
    error::{OpenError, StoreError},
    identity::{Identity, Phase},
    log::{LOG_DIR, sync_mark_path},
    rocks::RocksSetup,
    state::{SNAPSHOTS_DIR, STATE_DIR, finished_snapshots},
};

/// Exists from when a running member finds damage until a check of all its data passes.
pub(crate) const SUSPECT_FILE: &str = "suspect";
/// How much of each database an ordinary start reads. The scrub reads the rest.
const START_BYTES_MAX: usize = 32 << 20;

/// Checks a directory that is locked but not open. Returns the torn tail of its log, if it has one.
/// Changes nothing if it fails. Otherwise it deletes damaged snapshots, because the state has all
/// that they had.
pub(crate) fn check_closed(dir: &Path, setup: &RocksSetup) -> Result<Option<Tail>, OpenError> {
    let synced = Synced::read(&sync_mark_path(&dir.join(LOG_DIR)));
    let is_member = Identity::check(dir, synced)?.is_some_and(|it| it.phase() == Phase::Member);
    // An interrupted first start can leave incomplete databases.
    if !is_member && synced.is_none_or(|it| it.sequence == 0) {
        return Ok(None);
    }
    let suspect = dir.join(SUSPECT_FILE);
    let bytes_max = if suspect.exists() { usize::MAX } else { START_BYTES_MAX };
    let budget = || {
        let mut left = bytes_max;
        move |bytes: usize| {
            left = left.saturating_sub(bytes);
            if left == 0 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        }
    };
    let (log, tail) = checks::log(dir, setup, synced)?;
    log.read_tables(&mut budget())?;
    let purged = checks::purged(&log)?;
    // A log that was never purged can rebuild the whole state.
    if purged.is_some() || dir.join(STATE_DIR).exists() {
        let state = checks::state(dir, setup, purged)?;
        state.read_tables(&mut budget())?;
        checks::log_reaches_state((&log, tail.as_ref()), &state)?;
    }
    for path in finished_snapshots(&dir.join(SNAPSHOTS_DIR))? {
        match checks::snapshot(&path, setup).and_then(|it| it.read_tables(&mut budget())) {
            Err(error @ InspectError::Damaged { .. }) => {
                tracing::warn!(%error, "deleting a damaged snapshot; the state has all its data");
                durable::remove_dir(&path)?;
            }
            other => other?,
        }
    }
    if suspect.exists() {
        fs::remove_file(&suspect).map_err(StoreError::io("remove", &suspect))?;
    }
    Ok(tail)
}
