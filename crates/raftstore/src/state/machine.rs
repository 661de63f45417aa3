use std::{path::Path, sync::Arc};

use custos_core::ClusterMap;
use custos_ledger::{KvRead, Outcome, Query, QueryResponse};
use custos_ports::LedgerError;
use openraft::{LogState, OptionalSend, RaftSnapshotBuilder, storage::RaftStateMachine};
use parking_lot::RwLock;
use tokio::task;

use super::{
    SNAPSHOTS_DIR, STATE_DIR,
    applier::Applier,
    database::StateDb,
    generations::Generations,
    manifest::Manifest,
    snapshots::{self, SnapshotDir, Snapshots},
};
use crate::{
    dir_lock::DirLock,
    error::{OpenError, StoreError, storage_error},
    fault::Fault,
    raft_types::{
        Entry, LogId, Replies, Snapshot, SnapshotMeta, StorageError, StorageIoError,
        StoredMembership, TypeConfig,
    },
    recovery::{self, Marks, SnapshotFate},
    rocks::RocksSetup,
    state_floor::StateFloor,
};

/// Applies committed entries and takes snapshots, as openraft's state machine.
pub(crate) struct StateMachine {
    applier: Applier,
    stores: Arc<Stores>,
    floor: StateFloor,
    fault: Fault,
}

/// Reads the state concurrently with the state machine.
#[derive(Clone)]
pub(crate) struct StateReader {
    pub(super) stores: Arc<Stores>,
    pub(super) fault: Fault,
}

/// Takes a snapshot of the generation that was active when openraft requested it.
pub(crate) struct SnapshotBuilder {
    state: Arc<StateDb>,
    stores: Arc<Stores>,
    floor: StateFloor,
    fault: Fault,
}

pub(super) struct Stores {
    pub(super) generations: Generations,
    pub(super) snapshots: Snapshots,
    /// A cluster map with all revocations that were applied. Every call of a node reads it.
    revocations: RwLock<Arc<ClusterMap>>,
}

impl Stores {
    fn read_revocations(&self) -> Result<(), StoreError> {
        *self.revocations.write() = Arc::new(self.generations.current().cluster_map()?);
        Ok(())
    }
}

impl StateMachine {
    /// Opens state and snapshots in `dir`, and checks them against the log.
    pub(crate) fn open(
        dir: &Path,
        setup: &Arc<RocksSetup>,
        lock: &DirLock,
        floor: StateFloor,
        fault: Fault,
        log_state: &LogState<TypeConfig>,
    ) -> Result<Self, OpenError> {
        let generations = Generations::open(dir.join(STATE_DIR), Arc::clone(setup), lock.clone())?;
        let snapshots = Snapshots::open(dir.join(SNAPSHOTS_DIR), Arc::clone(setup), lock.clone())?;
        let state = generations.current();
        let marks = Marks {
            log_end: log_state.last_log_id,
            purged: log_state.last_purged_log_id,
            applied: state.mark()?.last_applied,
            installed: state.installed()?,
            snapshot: snapshots.last_log_id(),
        };
        match recovery::judge(dir, &marks)? {
            SnapshotFate::Keep => floor.raise(marks.snapshot),
            SnapshotFate::Discard => snapshots.discard(),
        }
        floor.raise(marks.installed);
        let revocations = RwLock::new(Arc::new(state.cluster_map()?));
        let stores = Arc::new(Stores { generations, snapshots, revocations });
        Ok(Self { applier: Applier::start()?, stores, floor, fault })
    }

    pub(crate) fn reader(&self) -> StateReader {
        StateReader { stores: Arc::clone(&self.stores), fault: self.fault.clone() }
    }

    /// Runs blocking work on the stores.
    async fn run<T: Send + 'static>(
        &self,
        build: fn(openraft::AnyError) -> StorageIoError,
        work: impl FnOnce(&Stores) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StorageError> {
        let stores = Arc::clone(&self.stores);
        run(&self.fault, build, self.applier.run(move || work(&stores))).await
    }
}

/// Runs work. Every error, and every panic of the ledger, raises the fault.
async fn run<T: Send + 'static>(
    fault: &Fault,
    build: fn(openraft::AnyError) -> StorageIoError,
    work: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, StorageError> {
    let result = match fault.check_store() {
        Ok(()) => work.await,
        Err(error) => Err(error),
    };
    result.map_err(|error| storage_error(build, &fault.raised_by(error)))
}

/// The ledger panics if the stored state is damaged. Work is cancelled if the runtime shuts down.
fn interrupted(error: &task::JoinError) -> StoreError {
    if error.is_panic() {
        StoreError::damaged("state", error.to_string())
    } else {
        StoreError::Stopped { reason: error.to_string() }
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), StorageError> {
        let read = self
            .run(StorageIoError::read_state_machine, |stores| stores.generations.current().mark());
        let mark = read.await?;
        Ok((mark.last_applied, mark.membership))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<Replies>, StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let applied = self.run(StorageIoError::write_state_machine, move |stores| {
            let state = stores.generations.current();
            let replies = entries.into_iter().map(|entry| state.apply(entry));
            let replies = replies.collect::<Result<Vec<_>, _>>()?;
            let mut outcomes = replies.iter().flat_map(|replies| &replies.0).flatten();
            if outcomes
                .any(|it| matches!(it, Outcome::MapChanged(_) | Outcome::LedgerMemberRetired(_)))
            {
                stores.read_revocations()?;
            }
            Ok(replies)
        });
        applied.await
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            state: self.stores.generations.current(),
            stores: Arc::clone(&self.stores),
            floor: self.floor.clone(),
            fault: self.fault.clone(),
        }
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<SnapshotDir>, StorageError> {
        let begun = self.run(
            |source| StorageIoError::write_snapshot(None, source),
            |stores| stores.snapshots.begin_receiving(),
        );
        begun.await.map(Box::new)
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Box<SnapshotDir>,
    ) -> Result<(), StorageError> {
        let (meta, last) = (meta.clone(), meta.last_log_id);
        let installed = self.run(
            |source| StorageIoError::write_snapshot(None, source),
            move |stores| {
                let manifest = Manifest::read(snapshot.path())?;
                if manifest.meta != meta {
                    let reason = format!("expected {meta}, found {}", manifest.meta);
                    return Err(StoreError::damaged("snapshot", reason));
                }
                let staged = stores.generations.stage(&manifest, snapshot.path())?;
                // The state comes first. A crash in between leaves a state without its snapshot,
                // which is harmless, but never a snapshot that is ahead of the state.
                stores.generations.activate(staged)?;
                stores.read_revocations()?;
                stores.snapshots.adopt(&manifest, &snapshot)
            },
        );
        installed.await?;
        self.floor.raise(last);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, StorageError> {
        Ok(self.stores.snapshots.current())
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    async fn build_snapshot(&mut self) -> Result<Snapshot, StorageError> {
        let (stores, state) = (Arc::clone(&self.stores), Arc::clone(&self.state));
        let build = async {
            let built = task::spawn_blocking(move || stores.snapshots.build(&state)).await;
            built.unwrap_or_else(|error| Err(interrupted(&error)))
        };
        let built = run(&self.fault, |source| StorageIoError::write_snapshot(None, source), build);
        let snapshot = built.await?;
        self.floor.raise(snapshot.meta.last_log_id);
        Ok(snapshot)
    }
}

impl StateReader {
    pub(crate) fn current(&self) -> Arc<StateDb> {
        self.stores.generations.current()
    }

    pub(crate) fn current_snapshot(&self) -> Option<SnapshotDir> {
        self.stores.snapshots.current().map(|it| *it.snapshot)
    }

    pub(crate) fn revocations(&self) -> Arc<ClusterMap> {
        self.stores.revocations.read().clone()
    }

    /// Checks that a snapshot from another member can be installed, and that it continues the
    /// current state. Unlike a failed installation, an error does not stop this member.
    pub(crate) async fn check_snapshot(&self, files: SnapshotDir) -> Result<(), StoreError> {
        let stores = Arc::clone(&self.stores);
        let checked = task::spawn_blocking(move || {
            let manifest = Manifest::read(files.path())?;
            // The ID becomes the path of a directory.
            let (id, due) =
                (&manifest.meta.snapshot_id, snapshots::name(manifest.meta.last_log_id));
            if *id != due {
                return Err(StoreError::damaged("snapshot", format!("its ID must be {due}")));
            }
            let draft = stores.snapshots.draft()?;
            let later =
                stores.generations.open_copy(&manifest, files.path(), draft.path().into())?;
            later.cluster_map()?;
            stores.generations.current().check_successor(&later)
        });
        // The ledger panics if a value does not decode.
        checked
            .await
            .unwrap_or_else(|error| Err(StoreError::damaged("snapshot", error.to_string())))
    }

    pub(crate) fn with_snapshot<T>(
        &self,
        read: impl FnOnce(&dyn KvRead) -> T,
    ) -> Result<T, LedgerError> {
        let result = self.stores.generations.current().with_snapshot(read);
        result
            .map_err(|error| LedgerError::Fault { reason: self.fault.raised_by(error).to_string() })
    }

    /// Runs a query on the current local state, without a read barrier.
    pub(crate) async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        let state = self.stores.generations.current();
        let response = task::spawn_blocking(move || state.query(&query)).await;
        match response {
            Ok(Ok(response)) => Ok(response?),
            Ok(Err(error)) => {
                let reason = self.fault.raised_by(error).to_string();
                Err(LedgerError::Fault { reason })
            }
            Err(error) => {
                Err(LedgerError::Fault { reason: format!("the query was interrupted: {error}") })
            }
        }
    }
}
