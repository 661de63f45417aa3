//! A group whose members run in one process, with a network in memory.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::LedgerMemberId;
use custos_ports::{PeerFault, PeerInbox, PeerLane, PeerTransport, RaftPeer};
use custos_raftstore::{Beginning, OpenError, Options, RaftOptions, RaftStore, RaftStoreHandle};
use parking_lot::Mutex;
use tempfile::TempDir;

use super::StepClock;

pub(crate) const ORIGIN: &str = "custos.test/0123abcd";

/// The network.
#[derive(Default)]
pub(crate) struct Fabric {
    inboxes: Mutex<BTreeMap<String, RaftStoreHandle>>,
    cut: Mutex<BTreeSet<u64>>,
    /// Number of snapshot messages that are still delivered.
    pieces_left: Mutex<Option<usize>>,
    pub(crate) pieces: Mutex<usize>,
}

impl Fabric {
    /// Drops all messages from and to a member.
    pub(crate) fn cut_off(&self, id: LedgerMemberId) {
        self.cut.lock().insert(id.0);
    }

    pub(crate) fn heal(&self) {
        self.cut.lock().clear();
        *self.pieces_left.lock() = None;
    }

    pub(crate) fn break_after_pieces(&self, pieces: usize) {
        *self.pieces_left.lock() = Some(pieces);
    }

    fn passes(&self, from: LedgerMemberId, to: LedgerMemberId, lane: PeerLane) -> bool {
        let cut = self.cut.lock();
        if cut.contains(&from.0) || cut.contains(&to.0) {
            return false;
        }
        if lane != PeerLane::Snapshot {
            return true;
        }
        *self.pieces.lock() += 1;
        match &mut *self.pieces_left.lock() {
            None => true,
            Some(0) => false,
            Some(left) => {
                *left -= 1;
                true
            }
        }
    }
}

/// Transport of one member.
struct Link {
    fabric: Arc<Fabric>,
    from: LedgerMemberId,
}

#[async_trait]
impl PeerTransport for Link {
    async fn exchange(
        &self,
        to: &RaftPeer,
        lane: PeerLane,
        message: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, PeerFault> {
        let unreachable = || PeerFault::Unreachable { reason: format!("{to:?} is unreachable") };
        if !self.fabric.passes(self.from, to.id, lane) {
            return Err(unreachable());
        }
        let inbox = self.fabric.inboxes.lock().get(&to.endpoint).cloned();
        let inbox = inbox.ok_or_else(unreachable)?;
        let response =
            tokio::time::timeout(deadline, inbox.receive(&Group::name(self.from.0), message)).await;
        // The member may have been cut off meanwhile.
        match response {
            Ok(response) if self.fabric.passes(to.id, self.from, PeerLane::Control) => response,
            _ => Err(PeerFault::Unknown { reason: "no response".to_owned() }),
        }
    }
}

/// Members, each with its own directory.
pub(crate) struct Group {
    pub(crate) fabric: Arc<Fabric>,
    folder: TempDir,
    pub(crate) members: BTreeMap<u64, RaftStoreHandle>,
}

impl Group {
    /// Creates a group with one member, and initializes the cluster.
    pub(crate) async fn found() -> Self {
        let mut group = Self {
            fabric: Arc::default(),
            folder: TempDir::new().expect("a folder"),
            members: BTreeMap::new(),
        };
        group.start(1, Beginning::Founding).await.expect("it opens");
        use custos_ports::Ledger as _;
        group.member(1).submit(super::init()).await.expect("the cluster begins");
        group
    }

    /// Creates a group with three voters.
    pub(crate) async fn of_three() -> Self {
        let mut group = Self::found().await;
        for id in [2, 3] {
            group.join(id).await;
        }
        group
    }

    pub(crate) fn endpoint(id: u64) -> String {
        format!("https://{}:7401", Self::name(id))
    }

    /// Name in the certificate of a member.
    fn name(id: u64) -> String {
        format!("member-{id}")
    }

    pub(crate) fn peer(id: u64) -> RaftPeer {
        RaftPeer { id: LedgerMemberId(id), name: Self::name(id), endpoint: Self::endpoint(id) }
    }

    pub(crate) fn dir(&self, id: u64) -> PathBuf {
        self.folder.path().join(id.to_string())
    }

    pub(crate) fn options(&self, id: u64, beginning: Beginning) -> Options {
        let link = Link { fabric: self.fabric.clone(), from: LedgerMemberId(id) };
        let RaftPeer { name, endpoint, .. } = Self::peer(id);
        let group = RaftOptions {
            snapshot_bytes_per_second: 0,
            introduced: (1..9).map(Self::peer).collect(),
            ..RaftOptions::new(ORIGIN, name, endpoint, Arc::new(link), beginning)
        };
        Options {
            node_id: LedgerMemberId(id),
            group: Some(group),
            ..Options::new(self.dir(id), StepClock::new())
        }
    }

    pub(crate) async fn start(&mut self, id: u64, beginning: Beginning) -> Result<(), OpenError> {
        self.start_with(id, self.options(id, beginning)).await
    }

    pub(crate) async fn start_with(&mut self, id: u64, options: Options) -> Result<(), OpenError> {
        let handle = RaftStore::open(options).await?;
        self.fabric.inboxes.lock().insert(Self::endpoint(id), handle.clone());
        self.members.insert(id, handle);
        Ok(())
    }

    /// Adds a member as a voter.
    pub(crate) async fn join(&mut self, id: u64) {
        self.start(id, Beginning::Joining).await.expect("it opens");
        self.member(1).add_learner(Self::peer(id)).await.expect("a learner");
        self.member(1).promote(LedgerMemberId(id)).await.expect("a voter");
    }

    pub(crate) fn member(&self, id: u64) -> RaftStoreHandle {
        self.members[&id].clone()
    }

    /// Disconnects a member and closes its files.
    pub(crate) async fn stop(&mut self, id: u64) {
        self.fabric.inboxes.lock().remove(&Self::endpoint(id));
        let handle = self.members.remove(&id).expect("it runs");
        handle.shutdown().await;
    }

    /// Waits until a connected member leads, and returns its ID.
    pub(crate) async fn leader(&self) -> u64 {
        loop {
            let cut = self.fabric.cut.lock().clone();
            let leads = self.members.iter().find(|(id, handle)| {
                let status = handle.status().expect("it runs");
                !cut.contains(id) && status.report.leader == Some(LedgerMemberId(**id))
            });
            if let Some((id, _)) = leads {
                return *id;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) async fn stop_all(mut self) {
        for id in self.members.keys().copied().collect::<Vec<_>>() {
            self.stop(id).await;
        }
    }
}

pub(crate) fn snapshots(dir: &Path) -> usize {
    let names = std::fs::read_dir(dir.join("snapshots")).expect("there").flatten();
    names.filter(|name| name.file_name().to_string_lossy().starts_with("snap-")).count()
}
