use std::{sync::Arc, time::Duration};

use custos_ports::{Clock, LedgerError, RaftPeer};
use tokio::sync::mpsc::{self, error::TrySendError};

use crate::{
    cluster_time::TimeKeeper,
    commands::CommandQueue,
    elections::Elections,
    error::unavailable,
    fault::Fault,
    leadership::LeaderWatch,
    members::Members,
    network::{Follower, Group, Inbox, Senders},
    raft_types::Raft,
    reads::ReadBarrier,
    router::Router,
    state::StateReader,
};

/// Everything that a member runs above Raft, on real or simulated stores. The tasks end when it is
/// dropped.
#[derive(Clone)]
pub(crate) struct Services {
    pub(crate) router: Router,
    pub(crate) inbox: Arc<Inbox>,
    _time_keeper: Arc<TimeKeeper>,
}

/// Limits on waiting commands, and separately on waiting queries.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) queue_items_max: usize,
    pub(crate) timeout: Duration,
}

impl Limits {
    pub(crate) fn enqueue<T>(&self, queue: &mpsc::Sender<T>, item: T) -> Result<(), LedgerError> {
        queue.try_send(item).map_err(|error| match error {
            TrySendError::Full(_) => LedgerError::QueueFull { limit: self.queue_items_max },
            TrySendError::Closed(_) => unavailable("the ledger is stopping"),
        })
    }
}

impl Services {
    pub(crate) fn start(
        raft: Raft,
        state: Option<StateReader>,
        group: Group,
        clock: Arc<dyn Clock>,
        limits: Limits,
        introduced: Vec<RaftPeer>,
        fault: Fault,
    ) -> Self {
        let (agreed, time) = TimeKeeper::channel();
        let commands = CommandQueue::start(raft.clone(), time, limits, fault.clone());
        let leader = LeaderWatch::start(&raft);
        let barrier =
            ReadBarrier::start(raft.clone(), leader.clone(), group.clone(), limits, fault.clone());
        let members = Members::new(raft.clone(), group.clone(), commands.clone());
        let time_keeper = TimeKeeper::start(raft.clone(), members.clone(), clock.clone(), agreed);
        let elections = Elections::start(raft.clone(), group.clone(), fault);
        let timeout = limits.timeout;
        let senders = Senders::new(raft.clone(), group.clone(), introduced);
        let follower = Follower::new(raft.clone(), state);
        let router = Router { raft, leader, group, commands, barrier, members, timeout };
        let inbox = Arc::new(Inbox::new(router.clone(), elections, senders, clock, follower));
        Self { router, inbox, _time_keeper: time_keeper }
    }
}
