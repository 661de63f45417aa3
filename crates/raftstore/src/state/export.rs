use custos_core::{Checkpoint, LedgerMemberId, Timestamp};
use custos_ledger::{GetCheckpoint, GetCluster, LedgerQuery};
use custos_rocksdb::DB;

use super::{
    database::read_mark,
    machine::{StateReader, Stores},
    manifest::data_files,
    view::StateView,
};
use crate::{
    error::StoreError,
    export::{ExportedFile, LedgerExport, LogPosition},
    raft_types::LogId,
    tasks,
};

impl StateReader {
    /// Copies the current state. Table files are hard links, so this costs little more than a
    /// flush. An error does not raise the fault, because the state itself is not affected.
    pub(crate) async fn export(
        &self,
        by: LedgerMemberId,
        taken: Timestamp,
    ) -> Result<LedgerExport, StoreError> {
        self.fault.check_store()?;
        let stores = self.stores.clone();
        let exported = tasks::spawn_blocking(move || export(&stores, by, taken)).await;
        exported.unwrap_or_else(|error| {
            Err(StoreError::Stopped { reason: format!("the export was interrupted: {error}") })
        })
    }
}

fn export(
    stores: &Stores,
    by: LedgerMemberId,
    taken: Timestamp,
) -> Result<LedgerExport, StoreError> {
    let state = stores.generations.current();
    let dir = stores.snapshots.checkpoint(&state)?;
    let (last_applied, checkpoint) = describe(&stores.snapshots.open_checkpoint(&dir)?)?;
    let files = data_files(dir.path())?.into_iter();
    let files = files.map(|(name, bytes)| {
        let path = dir.path().join(&name);
        ExportedFile { name, bytes, path }
    });
    let (files, position) = (files.collect(), LogPosition::of(last_applied));
    Ok(LedgerExport { by, taken, position, checkpoint, files, _dir: dir })
}

/// Reads the last applied entry and the custody log's checkpoint of a state. The checkpoint has the
/// origin of the cluster, which a restore does not change, unlike that of the log.
pub(crate) fn describe(db: &DB) -> Result<(LogId, Checkpoint), StoreError> {
    let last_applied = read_mark(db)?
        .last_applied
        .ok_or_else(|| StoreError::damaged("state", "it has no applied entry"))?;
    let view = StateView::new(db);
    let response = custos_ledger::query(&view, &GetCheckpoint.into_query());
    let cluster = custos_ledger::query(&view, &GetCluster.into_query());
    view.finish()?;
    let origin = cluster.ok().and_then(GetCluster::from_response).flatten().map(|it| it.origin);
    match response.ok().and_then(GetCheckpoint::from_response).zip(origin) {
        Some((checkpoint, origin)) => Ok((last_applied, Checkpoint { origin, ..checkpoint })),
        None => Err(StoreError::damaged("state", "it has no custody log")),
    }
}
