use std::path::{Path, PathBuf};

use custos_core::{Checkpoint, LedgerMemberId};
use custos_ledger::LedgerQuery;

use crate::{
    dir_lock::DirLock,
    durable,
    error::{OpenError, StoreError},
    export::LogPosition,
    identity::{Identity, Phase},
    log::{LOG_DIR, write_first_vote},
    raft_types::{LogId, Vote},
    rocks::RocksSetup,
    state::{self, STATE_DIR, StateDb},
};

/// A new directory that receives the files of a backup. All methods of this type and of
/// [`RestoredState`] block.
pub struct RestoreDraft {
    dir: PathBuf,
    lock: DirLock,
}

/// The state of a backup, before it belongs to a member.
pub struct RestoredState {
    // The lock is last, so that the database is closed first.
    state: StateDb,
    setup: RocksSetup,
    last_applied: LogId,
    checkpoint: Checkpoint,
    dir: PathBuf,
    _lock: DirLock,
}

impl RestoreDraft {
    /// Starts a restore into `dir`, which must be missing or empty.
    ///
    /// # Errors
    /// The directory is not empty, or the file system fails.
    pub fn begin(dir: &Path) -> Result<Self, OpenError> {
        durable::create_dir(dir)?;
        if let Some(found) = durable::file_names(dir)?.into_iter().next() {
            return Err(OpenError::NotARaftStore { dir: dir.to_owned(), found });
        }
        let (lock, _end) = DirLock::acquire(dir)?;
        durable::create_dir(&dir.join(STATE_DIR))?;
        let draft = Self { dir: dir.to_owned(), lock };
        durable::create_dir(&draft.files_dir())?;
        Ok(draft)
    }

    /// Directory for the files of the backup. The caller must write and sync them under their
    /// original names.
    #[must_use]
    pub fn files_dir(&self) -> PathBuf {
        state::first_generation(&self.dir.join(STATE_DIR))
    }

    /// Opens the files and reads them completely, which verifies all checksums.
    ///
    /// # Errors
    /// The files are damaged or are not a ledger.
    pub fn open(self) -> Result<RestoredState, OpenError> {
        let setup = RocksSetup::new();
        let state = StateDb::open(self.files_dir(), &setup, self.lock.clone())?;
        state.read_through()?;
        let (last_applied, checkpoint) = state::describe(state.db())?;
        let Self { dir, lock: _lock } = self;
        Ok(RestoredState { state, setup, last_applied, checkpoint, dir, _lock })
    }
}

impl RestoredState {
    /// Position of the last applied entry.
    #[must_use]
    pub fn position(&self) -> LogPosition {
        LogPosition::of(self.last_applied)
    }

    /// Checkpoint of the custody log.
    #[must_use]
    pub fn checkpoint(&self) -> &Checkpoint {
        &self.checkpoint
    }

    /// Runs a query on the state.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn read<Q: LedgerQuery>(&self, query: Q) -> Result<Q::Response, OpenError> {
        let damaged = |reason: String| StoreError::damaged("restored state", reason);
        let response = self.state.query(&query.into_query())?;
        let response = response.map_err(|rejection| damaged(rejection.to_string()))?;
        Ok(Q::from_response(response).ok_or_else(|| damaged("unexpected response".to_owned()))?)
    }

    /// Makes `node` the owner of the directory and the only member of its group. Its log is empty
    /// and continues after the restored state in a later term.
    ///
    /// # Errors
    /// The file system fails.
    pub fn give_to(self, node: LedgerMemberId) -> Result<(), OpenError> {
        let Self { state, setup, last_applied, dir, _lock, .. } = self;
        let state_dir = dir.join(STATE_DIR);
        state.give_to(node, last_applied)?;
        drop(state);
        state::activate_first_generation(&state_dir)?;
        let vote = Vote::new(last_applied.leader_id.term, node.0);
        write_first_vote(&dir.join(LOG_DIR), &setup, &vote)?;
        Identity::new(node, Phase::Member).write(&dir)?;
        for dir in [&dir.join(LOG_DIR), &state_dir, &dir] {
            durable::sync_dir(dir)?;
        }
        Ok(())
    }
}
