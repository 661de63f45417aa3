//! A node of the simulated group: the production code above the stores, on a simulated disk and
//! network.

use std::{collections::BTreeMap, future::Future, path::Path, sync::Arc, time::Duration};

use custos_core::LedgerMemberId;
use custos_ledger::{Envelope, Outcome, Query, QueryResponse};
use custos_ports::LedgerError;
use openraft::{Config, error::InitializeError, error::RaftError};
use tokio::task::JoinHandle;

use super::{
    ORIGIN,
    clock::SimClock,
    disk::SimDisk,
    fabric::Fabric,
    history::Record,
    injected_bug::{InjectedBug, is_injected},
    log_store::SimLog,
    machine::SimMachine,
    random::Random,
    runtime::Life,
    snapshot_files::SnapshotFiles,
    transport::{SimTransport, group_node, introduced},
};
use crate::{
    fault::Fault,
    network::{Group, MemberChange, PeerNetwork},
    raft_types::Raft,
    recovery::{self, Marks, SnapshotFate},
    services::{Limits, Services},
    state_floor::StateFloor,
};

/// Longest wait of a command or query.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
const QUEUE_ITEMS_MAX: usize = 64;

/// The parts of a node that survive a crash of its process.
pub(crate) struct SimNode {
    pub(crate) id: u64,
    pub(crate) clock: Arc<SimClock>,
    pub(crate) disk: SimDisk,
    config: Arc<Config>,
    fabric: Fabric,
    files: SnapshotFiles,
    record: Record,
    pub(crate) process: Option<Process>,
}

#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) life: Life,
    pub(crate) raft: Raft,
    services: Services,
    machine: SimMachine,
}

impl SimNode {
    pub(crate) fn new(
        id: u64,
        config: Arc<Config>,
        fabric: Fabric,
        files: SnapshotFiles,
        record: Record,
        random: Random,
    ) -> Self {
        let disk = SimDisk::new(random);
        record.watch_disk(id, disk.clone());
        let clock = Arc::new(SimClock::new());
        Self { id, clock, disk, config, fabric, files, record, process: None }
    }

    /// Starts the process with the contents of the disk. Resolves to `None` if that fails.
    pub(crate) fn starting(&self) -> impl Future<Output = Option<Process>> + use<> {
        self.record.trace.note(format_args!("node {} starts", self.id));
        let verdict = self.judge_marks();
        if let Ok(SnapshotFate::Discard) = verdict {
            self.disk.discard_snapshot();
        }
        let (id, config, disk) = (self.id, Arc::clone(&self.config), self.disk.clone());
        let floor = StateFloor::new();
        let snapshot = self.disk.snapshot().and_then(|stored| stored.meta.last_log_id);
        floor.raise(snapshot);
        floor.raise(self.disk.state().installed);
        let (fabric, files) = (self.fabric.clone(), self.files.clone());
        let (clock, record) = (Arc::clone(&self.clock), self.record.clone());
        async move {
            let life = Life::default();
            let log = SimLog::new(id, disk.clone(), floor.clone());
            let machine = SimMachine::new(id, disk, floor, files, clock.clone(), record.clone());
            let run = run(id, config, fabric.clone(), log, machine.clone(), clock);
            let started = match verdict {
                Ok(_) => life.spawn(run).await.map_err(|error| error.to_string()).flatten(),
                Err(error) => Err(error.to_string()),
            };
            match started {
                Ok(services) => {
                    let raft = services.router.raft.clone();
                    fabric.connect(id, life.clone(), services.inbox.clone(), raft.clone());
                    Some(Process { life, raft, services, machine })
                }
                Err(reason) => {
                    record.stopped(format!("node {id} does not start: {reason}"));
                    None
                }
            }
        }
    }

    /// Makes the checks that the real store makes when it opens.
    fn judge_marks(&self) -> Result<SnapshotFate, crate::OpenError> {
        let state = self.disk.state();
        let (log_end, purged) = self.disk.log(|log| (log.end(), log.purged));
        let marks = Marks {
            log_end,
            purged,
            applied: state.last_applied,
            installed: state.installed,
            snapshot: self.disk.snapshot().and_then(|stored| stored.meta.last_log_id),
        };
        recovery::judge(Path::new("simulated"), &marks)
    }

    /// Kills the process and cuts the power of the disk.
    pub(crate) fn crash(&mut self) {
        let Some(process) = self.process.take() else { return };
        self.fabric.disconnect(self.id);
        process.life.end();
        let lost = self.disk.crash();
        self.record.trace.note(format_args!("node {} crashes, {lost} writes are lost", self.id));
    }

    /// Replaces the disk with an empty one.
    pub(crate) fn wipe(&mut self, random: Random) {
        assert!(self.process.is_none(), "node {} runs", self.id);
        self.disk = SimDisk::new(random);
        self.record.watch_disk(self.id, self.disk.clone());
    }
}

/// Starts Raft and the services above it.
async fn run(
    id: u64,
    config: Arc<Config>,
    fabric: Fabric,
    log: SimLog,
    machine: SimMachine,
    clock: Arc<SimClock>,
) -> Result<Services, String> {
    let group = Group::new(ORIGIN, LedgerMemberId(id), Arc::new(SimTransport { from: id, fabric }));
    let started = Raft::new(id, config, PeerNetwork::new(group.clone(), 0), log, machine).await;
    let raft = started.map_err(|error| error.to_string())?;
    let limits = Limits { queue_items_max: QUEUE_ITEMS_MAX, timeout: REQUEST_TIMEOUT };
    Ok(Services::start(raft, None, group, clock, limits, introduced(), Fault::new()))
}

impl Process {
    /// Founds a group with this node as its only member.
    pub(crate) async fn found(&self, me: u64) {
        let members = BTreeMap::from([(me, group_node(me))]);
        match self.raft.initialize(members).await {
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
            Err(error) => panic!("the group cannot be founded: {error}"),
        }
    }

    pub(crate) fn submit(&self, envelope: Envelope) -> JoinHandle<Result<Outcome, LedgerError>> {
        let router = self.services.router.clone();
        self.life.spawn(async move { router.submit(envelope).await })
    }

    pub(crate) fn query(&self, query: Query) -> JoinHandle<Result<QueryResponse, LedgerError>> {
        let (router, machine) = (self.services.router.clone(), self.machine.clone());
        self.life.spawn(async move {
            if !is_injected(InjectedBug::ReadUnconfirmed) {
                router.wait_until_current().await?;
            }
            Ok(machine.query(&query))
        })
    }

    pub(crate) fn change(&self, change: MemberChange) -> JoinHandle<Result<(), LedgerError>> {
        let router = self.services.router.clone();
        self.life.spawn(async move { router.change(&change).await })
    }
}
