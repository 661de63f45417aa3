//! Opens the ledger of this process and initializes the cluster at the first start.

use std::{fs, path::Path, sync::Arc};

use custos_core::{
    ErrorKind,
    records::{ClusterMode, HistoryPage, Record, RecordKind, RecordsPolicy, SigningQuery},
};
use custos_ledger::{Command, GetCluster};
use custos_ports::{Entropy, Ledger, LedgerError, LedgerExt};
use custos_raftstore::{Beginning, Options, RaftStore, RaftStoreHandle};

use crate::{
    ServerError, adapters::entropy::system_envelope, config::LedgerConfig, data_dir::Stage,
    running::reports::check_protocol, startup::waiting::wait_for,
};

/// Opens the ledger, or creates it at the first start.
pub(crate) async fn open(options: Options, stage: Stage) -> Result<RaftStoreHandle, ServerError> {
    let has_files = fs::read_dir(&options.dir).is_ok_and(|mut entries| entries.next().is_some());
    let is_joining = options.group.as_ref().is_some_and(|it| it.beginning == Beginning::Joining);
    if stage == Stage::Initialized && !has_files && !is_joining {
        return Err(lost(&options.dir));
    }
    Ok(RaftStore::open(options).await?)
}

/// Waits for the other members of the Raft group. Then initializes the cluster at its first start;
/// later, checks that the ledger belongs to the cluster `origin`.
pub(crate) async fn initialize(
    ledger: &RaftStoreHandle,
    dir: &Path,
    (origin, stage): (&str, Stage),
    LedgerConfig { policy, development, .. }: &LedgerConfig,
    entropy: &Arc<dyn Entropy>,
) -> Result<(), ServerError> {
    let is_retryable = |error: &LedgerError| {
        matches!(error, LedgerError::Unavailable { .. }) && !ledger.has_stopped()
    };
    let members = "a majority of the ledger's members with their data";
    wait_for(members, || ledger.wait_until_current(), is_retryable).await?;
    if stage == Stage::FirstStart {
        // A repeated `InitCluster`, after an interrupted first start, changes nothing.
        let command = Command::InitCluster {
            origin: origin.to_owned(),
            policy: policy.clone(),
            production: !development,
            protocol: custos_ledger::maintenance::PROTOCOL_NEWEST,
        };
        ledger.submit(system_envelope(command, entropy)).await?;
        tracing::info!(%origin, "cluster initialized");
        return Ok(());
    }
    let cluster = ledger.read(GetCluster).await?.ok_or_else(|| lost(dir))?;
    if cluster.origin != origin {
        let message = format!(
            "the ledger in {} belongs to cluster {}, but this data directory belongs to {origin}",
            dir.display(),
            cluster.origin
        );
        return Err(ServerError::new(ErrorKind::Integrity, message));
    }
    check_protocol(cluster.protocol)?;
    let mode = ledger.read(SigningQuery { caller: None, now: cluster.clock.time }).await?.mode;
    if (mode == ClusterMode::Development) != *development {
        tracing::warn!(
            %mode,
            "`development` in the configuration has no effect; it applies only when a cluster is \
             initialized"
        );
    }
    let (kind, id) = (RecordKind::Policy, RecordsPolicy::ID.to_owned());
    let first = ledger.read(HistoryPage { kind, id, after: 0, limit: 1 }).await?.items;
    if first.first().is_some_and(|first| first.record != Record::Policy(policy.clone())) {
        tracing::warn!(
            "the [policy] table of the configuration has changed, but it applies only when a \
             cluster is initialized; use `custos policy set`"
        );
    }
    Ok(())
}

fn lost(dir: &Path) -> ServerError {
    let message = format!(
        "the ledger in {} is missing; restore it from a backup or mount its volume, because the \
         shards on the disks are unusable without it",
        dir.display()
    );
    ServerError::new(ErrorKind::Integrity, message)
}
