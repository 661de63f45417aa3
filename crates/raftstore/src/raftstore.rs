use std::{collections::BTreeMap, path::Path, sync::Arc, time::Duration};

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::LedgerMemberId;
use custos_ports::{PeerFault, PeerLane, PeerTransport, RaftPeer};
use custos_rocksdb::Tail;
use openraft::{
    ChangeMembers, Config, RaftMetrics, ServerState, SnapshotPolicy,
    error::{Fatal, InitializeError, RaftError},
};
use tokio::{sync::watch, task};

use crate::{
    damage::{self, SUSPECT_FILE, Scrub},
    dir_lock::{DirLock, LockEnd},
    durable,
    elections::LEADER_LEASE,
    error::OpenError,
    fault::Fault,
    handle::{RaftStoreHandle, Running},
    identity::{Identity, Phase},
    log::{LOG_DIR, LogStore},
    network::{Group, PeerNetwork},
    options::{Beginning, Options, RaftOptions},
    raft_types::{GroupNode, Raft},
    reads,
    rocks::RocksSetup,
    services::{Limits, Services},
    state::StateMachine,
    state_floor::StateFloor,
};

/// Longest wait for a follower to make entries durable.
const APPEND_TIMEOUT_MS: u64 = 1000;
/// Longest wait for a vote. `elections` replaces openraft's election timer.
const VOTE_TIMEOUT_MS: u64 = 500;
/// Entries in one message to a follower. Each entry is a batch of commands.
const PAYLOAD_ENTRIES_MAX: u64 = 64;

/// One member of the replicated ledger.
#[derive(Debug, Clone, Copy)]
pub struct RaftStore;

impl RaftStore {
    /// Opens the member's directory, or creates it. Must be called within a tokio runtime.
    ///
    /// If this member is the only voter, it leads when this returns, and its state includes all
    /// committed commands. In a larger group, requests wait until other members reach this one
    /// through [`PeerInbox`](custos_ports::PeerInbox).
    ///
    /// # Errors
    /// See [`OpenError`]. The directory is unlocked again when this returns an error.
    pub async fn open(options: Options) -> Result<RaftStoreHandle, OpenError> {
        let (running, lock_end) = open_running(options.clone()).await?;
        Ok(RaftStoreHandle::new(running, lock_end, options))
    }

    /// Looks for damage in a directory, as [`open`](Self::open) does, but does not open it.
    ///
    /// # Errors
    /// See [`OpenError::is_damage`]. The files are unchanged then.
    pub async fn check(dir: &Path) -> Result<(), OpenError> {
        let dir = dir.to_owned();
        blocking(move || {
            // The lock file would make an empty directory look used.
            if !dir.exists() || durable::file_names(&dir)?.is_empty() {
                return Ok(());
            }
            let _lock = DirLock::acquire(&dir)?;
            damage::check_closed(&dir, &RocksSetup::new()).map(drop)
        })
        .await
    }

    /// Returns whether the member in this directory has stopped because it found damage.
    #[must_use]
    pub fn is_suspect(dir: &Path) -> bool {
        dir.join(SUSPECT_FILE).exists()
    }

    /// Returns the member that owns the directory, or `None` if it is not a raftstore.
    ///
    /// # Errors
    /// The identity is damaged or has a newer format.
    pub fn node_of(dir: &Path) -> Result<Option<LedgerMemberId>, OpenError> {
        Identity::node_of(dir)
    }
}

/// Locks the directory and starts the member. The directory is unlocked again after an error.
pub(crate) async fn open_running(options: Options) -> Result<(Running, LockEnd), OpenError> {
    let dir = options.dir.clone();
    let (lock, mut lock_end) = blocking(move || {
        durable::create_dir(&dir)?;
        DirLock::acquire(&dir)
    })
    .await?;
    let fault = Fault::of_store(&options.dir);
    match start(options, lock, fault).await {
        Ok(running) => Ok((running, lock_end)),
        Err(error) => {
            // Other threads may still be closing files.
            lock_end.wait().await;
            Err(error)
        }
    }
}

/// Opens the stores and runs Raft on them until the member can serve. On an error, every clone of
/// `lock` is dropped, some of them by other threads a little later.
async fn start(options: Options, lock: DirLock, fault: Fault) -> Result<Running, OpenError> {
    let (dir, node_id, stores_fault) = (options.dir.clone(), options.node_id, fault.clone());
    let opened = blocking(move || open_stores(&dir, node_id, &lock, &stores_fault));
    let (identity, log, machine) = opened.await?;

    let reader = machine.reader();
    let (dir, pause) = (options.dir.clone(), options.scrub_pause_min);
    let scrub = Scrub::start(dir, log.database(), reader.clone(), pause, fault.clone())?;
    let config = Arc::new(raft_config(&options)?);
    let alone = RaftOptions::new("", "", "", Arc::new(NoPeers), Beginning::Founding);
    let member = options.group.clone().unwrap_or(alone);
    let group = Group::new(&member.origin, node_id, member.transport.clone());
    let network = PeerNetwork::new(group.clone(), member.snapshot_bytes_per_second);
    let raft = Raft::new(node_id.0, config, network, log, machine).await.map_err(raft_error)?;
    tokio::spawn(raise_on_fatal(raft.metrics(), fault.clone()));
    if let Err(error) = join_group(&raft, identity, &options, &member).await {
        if let Err(error) = raft.shutdown().await {
            tracing::error!(%error, "raft did not stop cleanly");
        }
        return Err(error);
    }

    let Options { clock, request_timeout: timeout, queue_items_max, .. } = options;
    let limits = Limits { queue_items_max, timeout };
    Ok(Running {
        services: Services::start(
            raft,
            Some(reader.clone()),
            group,
            clock,
            limits,
            member.introduced,
            fault.clone(),
        ),
        reader,
        fault,
        _scrub: scrub,
    })
}

/// Transport of a member without a group.
struct NoPeers;

#[async_trait]
impl PeerTransport for NoPeers {
    async fn exchange(
        &self,
        to: &RaftPeer,
        _lane: PeerLane,
        _message: Bytes,
        _deadline: Duration,
    ) -> Result<Bytes, PeerFault> {
        Err(PeerFault::Unreachable { reason: format!("no transport is configured for {to:?}") })
    }
}

pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, OpenError> + Send + 'static,
) -> Result<T, OpenError> {
    task::spawn_blocking(work).await.unwrap_or_else(|error| {
        Err(OpenError::Storage { reason: format!("opening was interrupted: {error}") })
    })
}

fn open_stores(
    dir: &Path,
    node_id: LedgerMemberId,
    lock: &DirLock,
    fault: &Fault,
) -> Result<(Identity, LogStore, StateMachine), OpenError> {
    let setup = Arc::new(RocksSetup::new());
    let tail = damage::check_closed(dir, &setup)?;
    let identity = Identity::read_or_create(dir, node_id)?;
    if let Some(Tail { file, offset, bytes, .. }) = tail {
        tracing::warn!(
            file = %file.display(), offset, bytes,
            "dropping the incomplete last record of the Raft log, as a power failure leaves it"
        );
    }
    let floor = StateFloor::new();
    let (log_dir, log_lock) = (dir.join(LOG_DIR), lock.clone());
    let log = LogStore::open(&log_dir, node_id, &setup, log_lock, floor.clone(), fault.clone())?;
    let machine = StateMachine::open(dir, &setup, lock, floor, fault.clone(), &log.state()?)?;
    Ok((identity, log, machine))
}

pub(crate) fn raft_config(options: &Options) -> Result<Config, OpenError> {
    let config = Config {
        cluster_name: "custos".to_owned(),
        enable_heartbeat: false,
        enable_elect: false,
        election_timeout_min: VOTE_TIMEOUT_MS,
        // openraft also uses this as the leader's lease.
        election_timeout_max: u64::try_from(LEADER_LEASE.as_millis()).unwrap_or(u64::MAX),
        max_payload_entries: PAYLOAD_ENTRIES_MAX,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(options.snapshot_entries),
        max_in_snapshot_log_to_keep: options.snapshot_tail_entries,
        // With a lower threshold, a follower that lags would receive one snapshot after another
        // although the log still has the entries that it needs.
        replication_lag_threshold: options.snapshot_entries + options.snapshot_tail_entries,
        ..Config::default()
    };
    // `heartbeats` replaces openraft's timer, so this setting only limits an append. The validation
    // would compare it with the election timeout.
    Ok(Config { heartbeat_interval: APPEND_TIMEOUT_MS, ..config.validate().map_err(raft_error)? })
}

/// Founds or joins a group, or continues in the group that the directory belongs to.
async fn join_group(
    raft: &Raft,
    mut identity: Identity,
    options: &Options,
    member: &RaftOptions,
) -> Result<(), OpenError> {
    let me = options.node_id.0;
    let is_empty = !raft.is_initialized().await.map_err(raft_error)?;
    match (is_empty, identity.phase(), member.beginning) {
        (true, Phase::Member, _) => return Err(OpenError::LogLost { dir: options.dir.clone() }),
        (true, Phase::New | Phase::Joining, Beginning::Joining) => {
            identity.set_phase(&options.dir, Phase::Joining)?;
            tokio::spawn(become_member(raft.metrics(), identity, options.dir.clone()));
            return Ok(());
        }
        (true, Phase::Joining, Beginning::Founding) => {
            return Err(raft_error("this node began to join a group and cannot found another one"));
        }
        (true, Phase::New, Beginning::Founding) => {
            let members = BTreeMap::from([(me, member.node())]);
            match raft.initialize(members).await {
                Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
                Err(error) => return Err(raft_error(error)),
            }
        }
        (false, _, _) => {}
    }
    if identity.phase() != Phase::Member {
        identity.set_phase(&options.dir, Phase::Member)?;
    }
    let membership = raft.with_raft_state(|state| state.membership_state.effective().clone());
    let membership = membership.await.map_err(raft_error)?;
    let recorded = membership.membership().get_node(&me).cloned();
    let changed = recorded.filter(|recorded| *recorded != member.node());
    let is_only_voter = membership.voter_ids().eq([me]);
    if is_only_voter {
        lead_alone(raft, options.start_timeout).await?;
    }
    match changed {
        None => Ok(()),
        // No other voter relies on the old name and endpoint.
        Some(_) if is_only_voter => {
            let change = ChangeMembers::SetNodes(BTreeMap::from([(me, member.node())]));
            raft.change_membership(change, true).await.map(drop).map_err(raft_error)
        }
        Some(recorded) => {
            let [recorded, configured] =
                [recorded, member.node()].map(|node| Box::new(node.peer(me)));
            Err(OpenError::Moved { dir: options.dir.clone(), recorded, configured })
        }
    }
}

fn raft_error(error: impl ToString) -> OpenError {
    OpenError::Raft { reason: error.to_string() }
}

/// Elects the only voter at once, without waiting for an election timeout.
async fn lead_alone(raft: &Raft, timeout: Duration) -> Result<(), OpenError> {
    raft.trigger().elect().await.map_err(raft_error)?;
    let wait = raft.wait(Some(timeout));
    let led = wait.metrics(|metrics| metrics.state == ServerState::Leader, "this node leads").await;
    led.map_err(|_| OpenError::NoLeader {
        waited_ms: u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX),
    })?;
    reads::confirm(raft, timeout).await.map_err(raft_error)
}

/// Records that this node is a member as soon as it has received a log entry.
async fn become_member(
    mut metrics: watch::Receiver<RaftMetrics<u64, GroupNode>>,
    mut identity: Identity,
    dir: std::path::PathBuf,
) {
    let Ok(_) = metrics.wait_for(|metrics| metrics.last_log_index.is_some()).await else { return };
    let written = task::spawn_blocking(move || identity.set_phase(&dir, Phase::Member)).await;
    match written {
        Ok(Ok(())) => tracing::info!("this node has joined its group"),
        Ok(Err(error)) => tracing::error!(%error, "cannot record that this node has joined"),
        Err(_) => {}
    }
}

/// Raises the fault if Raft stops for a reason other than a shutdown.
async fn raise_on_fatal(mut metrics: watch::Receiver<RaftMetrics<u64, GroupNode>>, fault: Fault) {
    let stopped = metrics.wait_for(|metrics| metrics.running_state.is_err()).await;
    // Raft publishes the reason before it drops the sender.
    let Ok(metrics) = stopped else { return };
    match &metrics.running_state {
        Ok(()) | Err(Fatal::Stopped) => {}
        Err(fatal) => fault.raise(format!("raft stopped: {fatal}")),
    }
}
