//! Runs the real repair workers and controllers beside a [`Rig`], in virtual time. Each has its own
//! cached cluster map, and each of its commands and shard operations is a step that can fail.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::{Deref, Range},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use custos_core::{
    Actor, ChunkIndex, ClusterMap, DiskId, EvidenceId, LogIndex, PlacementGroupId, Timestamp,
    repair::RepairStatus,
};
use custos_ledger::{
    Command, Envelope, GetRepairCounts, Outcome, Query, QueryResponse, holdings::NodeSignature,
    repair::RepairCommand,
};
use custos_ports::{
    Cluster, DeletionAuthorization, DiskReport, Entropy, Ledger, LedgerError, LedgerExt,
    Quarantined, RemovalReason, ShardEntry, ShardError, ShardKey, ShardPage, ShardRead, ShardStore,
    ShardWrite,
    fakes::{Fault, MemoryLedger, MemoryShardStore, Random, node_key},
};
use custos_repair::{Controller, DiskWorker, Observations, OwnStore, RepairDeps, Workers};
use parking_lot::Mutex;
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep},
};

use super::Rig;

const TICK: Duration = Duration::from_secs(2);
const CONTROLLERS: usize = 2;
const PARTITION: Duration = Duration::from_secs(40);
const MOVED: DeletionAuthorization =
    DeletionAuthorization { reason: RemovalReason::Moved, ledger_index: LogIndex(0) };

/// What happens to a process at a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failure {
    /// It loses its memory and starts again.
    Crash,
    /// It is cut off from all others for a while.
    Partition,
    /// It is lost for good, with its disk.
    Loss,
    /// The disk that it calls is lost for good.
    PeerLoss,
}

/// Processes are numbered: first the node of each disk, then the controllers.
struct World {
    ledger: Arc<MemoryLedger>,
    stores: Vec<Arc<MemoryShardStore>>,
    started: Instant,
    random: Mutex<Random>,
    faults: Mutex<Faults>,
}

#[derive(Default)]
struct Faults {
    steps: usize,
    planned: Option<(usize, Failure)>,
    crashed: BTreeSet<usize>,
    /// With the end of the partition; `None` for a loss.
    cut_off: BTreeMap<usize, Option<Instant>>,
}

pub(crate) struct Simulation {
    rig: Rig,
    world: Arc<World>,
    processes: Vec<JoinHandle<()>>,
    pub(crate) workers: BTreeMap<usize, Arc<DiskWorker>>,
}

pub(crate) fn disk_id(number: usize) -> DiskId {
    DiskId([u8::try_from(number + 1).expect("few disks"); 16])
}

pub(crate) fn number_of(disk: DiskId) -> usize {
    usize::from(disk.0[0]) - 1
}

impl Deref for Simulation {
    type Target = Rig;

    fn deref(&self) -> &Rig {
        &self.rig
    }
}

impl Drop for Simulation {
    fn drop(&mut self) {
        self.processes.iter().for_each(JoinHandle::abort);
    }
}

impl Simulation {
    /// The rig must have one disk on each host.
    pub(crate) fn start(rig: Rig) -> Self {
        let world = Arc::new(World {
            ledger: rig.ledger.clone(),
            stores: rig.stores.clone(),
            started: Instant::now(),
            random: Mutex::new(Random::new(1)),
            faults: Mutex::default(),
        });
        let mut simulation = Self { rig, world, processes: Vec::new(), workers: BTreeMap::new() };
        let numbers = 0..simulation.stores.len() + CONTROLLERS;
        simulation.processes = numbers.map(|number| simulation.spawn(number)).collect();
        simulation
    }

    fn spawn(&mut self, number: usize) -> JoinHandle<()> {
        let (world, map) = (self.world.clone(), Mutex::new(Arc::new(self.ledger.map())));
        let process = Arc::new(Process { world: world.clone(), number, map });
        let deps = RepairDeps {
            ledger: process.clone(),
            cluster: process.clone(),
            entropy: world.clone(),
            actor: node_actor(number),
        };
        if number >= self.stores.len() {
            return tokio::spawn(async move {
                let mut controller = Controller::new(deps);
                loop {
                    sleep(TICK).await;
                    let Ok(map) = process.refresh().await else { continue };
                    let _ = controller.step(&map, &world.observe().await, world.now()).await;
                }
            });
        }
        let own = Arc::new(Link { world, from: number, to: number });
        let worker = Arc::new(DiskWorker::new(Workers::new(deps), disk_id(number), own, 10 * TICK));
        self.workers.insert(number, worker.clone());
        tokio::spawn(async move {
            let poll = async {
                loop {
                    sleep(TICK).await;
                    let _ = process.refresh().await;
                }
            };
            tokio::join!(worker.run(), poll);
        })
    }

    /// Stops the worker of a disk. The disk still responds.
    pub(crate) fn stop_worker(&mut self, number: usize) {
        std::mem::replace(&mut self.processes[number], tokio::spawn(std::future::pending()))
            .abort();
    }

    pub(crate) fn restart(&mut self, number: usize) {
        self.processes[number].abort();
        self.processes[number] = self.spawn(number);
    }

    pub(crate) fn fail_at(&self, step: usize, failure: Failure) {
        self.world.faults.lock().planned = Some((step, failure));
    }

    pub(crate) fn steps(&self) -> usize {
        self.world.faults.lock().steps
    }

    pub(crate) async fn pass(&mut self, seconds: u64) {
        for _ in 0..seconds.div_ceil(TICK.as_secs()) {
            sleep(TICK).await;
            assert!(self.processes.iter().all(|it| !it.is_finished()), "a process has panicked");
            self.ledger.set_time(self.world.now());
            self.cluster.refresh().await.expect("a map");
            let crashed = std::mem::take(&mut self.world.faults.lock().crashed);
            crashed.into_iter().for_each(|number| self.restart(number));
            self.world.faults.lock().cut_off.retain(|number, end| {
                let is_over = end.is_some_and(|end| end <= Instant::now());
                self.stores
                    .get(*number)
                    .filter(|_| is_over)
                    .inspect(|it| it.set_fault(Fault::None));
                !is_over
            });
        }
    }

    pub(crate) async fn status(&self) -> RepairStatus {
        let counts = self.ledger.read(GetRepairCounts { with_usage: true }).await.expect("counts");
        self.world.observe().await.status(&self.ledger.map(), &counts, self.world.now())
    }

    /// Waits until redundancy is full, nothing moves, and no reachable disk has a shard of another.
    pub(crate) async fn settle(&mut self) {
        for _ in 0..300 {
            self.pass(1).await;
            let (status, map) = (self.status().await, self.ledger.map());
            let is_own = |disk: DiskId, key: &ShardKey| assigned(&map, key) == disk;
            let mut serving = self.world.observe().await.serving.into_keys();
            if status.fully_redundant
                && status.remaining_moves == 0
                && self.world.faults.lock().cut_off.values().all(Option::is_none)
                && serving.all(|disk| {
                    self.stores[number_of(disk)].keys().iter().all(|key| is_own(disk, key))
                })
            {
                return;
            }
        }
        panic!("not settled after ten minutes: {:#?}", self.status().await);
    }

    /// Returns the number of shards of evidence that are intact on their assigned disks.
    pub(crate) async fn assigned_shards(&self, id: EvidenceId) -> usize {
        let (map, mut count) = (self.ledger.map(), 0);
        for (number, store) in self.stores.iter().enumerate() {
            for key in store.keys().iter().filter(|key| key.evidence_id == id) {
                count += usize::from(
                    assigned(&map, key) == disk_id(number) && store.verify(key).await.is_ok(),
                );
            }
        }
        count
    }

    /// Deletes all shards of a disk unnoticed. Returns their keys.
    pub(crate) async fn lose_shards(&self, number: usize) -> Vec<ShardKey> {
        let keys = self.stores[number].keys();
        self.stores[number].remove(&keys, MOVED).await.expect("deleted");
        keys
    }

    pub(crate) async fn submit(&self, command: Command) {
        let node = match &command {
            Command::Repair(it) => it.reporting_disk(),
            _ => None,
        };
        let actor = node.map_or_else(Actor::system, |disk| node_actor(number_of(disk)));
        let request_id = (&*self.world as &dyn Entropy).array();
        self.ledger
            .submit(Envelope { signature: None, request_id, actor, entry_salt: [0; 16], command })
            .await
            .expect("accepted");
    }

    pub(crate) async fn command(&self, command: RepairCommand) {
        self.submit(Command::Repair(command)).await;
    }

    pub(crate) fn written_bytes(&self) -> u64 {
        self.workers.values().map(|worker| worker.report().written_bytes).sum()
    }
}

fn node_actor(number: usize) -> Actor {
    Actor { name: format!("host {number}"), ..Actor::system() }
}

fn assigned(map: &ClusterMap, key: &ShardKey) -> DiskId {
    map.placement_group(key.placement_group).and_then(|it| it.disk(key.slot)).expect("a slot")
}

impl World {
    fn now(&self) -> Timestamp {
        let start: Timestamp = "2026-03-01T08:00:00Z".parse().expect("a time");
        start.plus_seconds(self.started.elapsed().as_secs())
    }

    async fn observe(&self) -> Observations {
        let mut seen = Observations::default();
        for (number, store) in self.stores.iter().enumerate() {
            let report = store.status().await;
            seen.serving.extend(report.offline.is_none().then_some((disk_id(number), report)));
        }
        seen
    }

    fn is_connected(&self, process: usize) -> bool {
        !self.faults.lock().cut_off.contains_key(&process)
    }

    /// Runs a call with a step before and after it. Returns `None` if it gets no response.
    async fn call<T>(&self, from: usize, to: usize, call: impl Future<Output = T>) -> Option<T> {
        self.step(from, to).await?;
        let result = call.await;
        self.step(from, to).await.map(|()| result)
    }

    async fn step(&self, from: usize, to: usize) -> Option<()> {
        let delay = Duration::from_millis(self.random.lock().next() % 100);
        sleep(delay).await;
        let has_crashed = {
            let mut faults = self.faults.lock();
            faults.steps += 1;
            match faults.planned.filter(|(step, _)| *step == faults.steps).map(|(_, it)| it) {
                None => {}
                Some(Failure::Crash) => drop(faults.crashed.insert(from)),
                Some(failure) => {
                    let victim = if failure == Failure::PeerLoss { to } else { from };
                    let end = (failure == Failure::Partition).then(|| Instant::now() + PARTITION);
                    faults.cut_off.insert(victim, end);
                    self.stores.get(victim).inspect(|it| it.set_fault(Fault::Offline));
                }
            }
            faults.crashed.contains(&from)
        };
        if has_crashed {
            std::future::pending::<()>().await;
        }
        self.is_connected(from).then_some(())
    }
}

impl Entropy for World {
    fn fill(&self, out: &mut [u8]) {
        out.fill_with(|| self.random.lock().next().to_le_bytes()[0]);
    }
}

struct Process {
    world: Arc<World>,
    number: usize,
    map: Mutex<Arc<ClusterMap>>,
}

fn no_ledger() -> LedgerError {
    LedgerError::Unknown { reason: "partition".to_owned() }
}

#[async_trait]
impl Ledger for Process {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        let submit = self.world.ledger.submit(envelope);
        self.world.call(self.number, self.number, submit).await.ok_or_else(no_ledger)?
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        self.world.is_connected(self.number).then_some(()).ok_or_else(no_ledger)?;
        self.world.ledger.query(query).await
    }
}

#[async_trait]
impl Cluster for Process {
    fn map(&self) -> Arc<ClusterMap> {
        self.map.lock().clone()
    }

    async fn refresh(&self) -> Result<Arc<ClusterMap>, LedgerError> {
        if let Some(map) =
            self.read(custos_ledger::GetClusterMap { newer_than: self.map().epoch }).await?
        {
            *self.map.lock() = map.into();
        }
        Ok(self.map())
    }

    fn store(&self, disk: DiskId) -> Arc<dyn ShardStore> {
        Arc::new(Link { world: self.world.clone(), from: self.number, to: number_of(disk) })
    }
}

/// A disk as one process reaches it.
struct Link {
    world: Arc<World>,
    from: usize,
    to: usize,
}

impl Link {
    fn offline(&self) -> ShardError {
        ShardError::Offline { store: self.name().to_owned(), reason: "partition".to_owned() }
    }

    fn disk(&self) -> Result<&MemoryShardStore, ShardError> {
        self.world
            .is_connected(self.from)
            .then(|| &*self.world.stores[self.to])
            .ok_or_else(|| self.offline())
    }

    async fn call<T>(
        &self,
        call: impl Future<Output = Result<T, ShardError>>,
    ) -> Result<T, ShardError> {
        self.world.call(self.from, self.to, call).await.ok_or_else(|| self.offline())?
    }
}

#[async_trait]
impl OwnStore for Link {
    async fn remove_moved(&self, keys: &[ShardKey]) -> Result<(), ShardError> {
        let map = self.world.ledger.map();
        for key in keys {
            let owner = number_of(assigned(&map, key));
            assert!(
                owner != self.to && self.world.stores[owner].keys().contains(key),
                "deleted too early: {key}"
            );
        }
        self.remove(keys, MOVED).await
    }

    async fn sign(&self, statement: Vec<u8>) -> NodeSignature {
        let map = self.world.ledger.map();
        node_key(map.disk(disk_id(self.to)).expect("a disk").node_id).sign(statement)
    }
}

#[async_trait]
impl ShardStore for Link {
    fn name(&self) -> &str {
        self.world.stores[self.to].name()
    }

    async fn write(&self, shard: ShardWrite) -> Result<(), ShardError> {
        self.call(self.disk()?.write(shard)).await
    }

    async fn read(
        &self,
        key: &ShardKey,
        range: Option<Range<u64>>,
    ) -> Result<ShardRead, ShardError> {
        self.call(self.disk()?.read(key, range)).await
    }

    async fn remove(&self, keys: &[ShardKey], by: DeletionAuthorization) -> Result<(), ShardError> {
        self.call(self.disk()?.remove(keys, by)).await
    }

    async fn list(
        &self,
        group: PlacementGroupId,
        id: EvidenceId,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.disk()?.list(group, id, after, limit).await
    }

    async fn list_chunk(
        &self,
        group: PlacementGroupId,
        id: EvidenceId,
        chunk: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        self.disk()?.list_chunk(group, id, chunk).await
    }

    async fn list_all(
        &self,
        group: Option<PlacementGroupId>,
        after: Option<ShardKey>,
        limit: usize,
    ) -> Result<ShardPage, ShardError> {
        self.disk()?.list_all(group, after, limit).await
    }

    async fn verify(&self, key: &ShardKey) -> Result<(), ShardError> {
        self.disk()?.verify(key).await
    }

    async fn quarantine(&self, limit: usize) -> Result<Vec<Quarantined>, ShardError> {
        self.disk()?.quarantine(limit).await
    }

    async fn status(&self) -> DiskReport {
        self.world.stores[self.to].status().await
    }
}
