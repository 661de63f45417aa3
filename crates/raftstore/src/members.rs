use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use custos_core::{LedgerMemberId, LedgerMemberReport, Rejection, RejectionCode, Rule};
use custos_ports::{LedgerError, PeerLane, RaftPeer};
use futures::future::join_all;
use openraft::{
    ChangeMembers, RaftMetrics,
    error::{ChangeMembershipError, ClientWriteError, RaftError},
};
use tokio::{
    sync::Mutex,
    time::{self, sleep},
};

use crate::{
    commands::CommandQueue,
    elections::LEADER_LEASE,
    error::{unavailable, unknown},
    heartbeats::Heartbeats,
    leadership::Leader,
    network::{Group, MemberChange, Request, Response},
    raft_types::{GroupNode, Raft},
    tasks,
};

/// A learner must not be further behind than this to become a voter.
const LAG_ENTRIES_MAX: u64 = 100;
/// Longest wait for the status of a member.
const STATUS_DEADLINE: Duration = Duration::from_secs(1);
/// Longest wait for the commit of a membership change.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(8);
/// Longest wait for the election of a new leader in a leadership transfer.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

type Metrics = RaftMetrics<u64, GroupNode>;

/// Status of a member, or why it did not respond.
pub(crate) struct MemberReply {
    pub(crate) peer: RaftPeer,
    pub(crate) is_voter: bool,
    pub(crate) result: Result<LedgerMemberReport, String>,
}

/// Changes the group's membership, one change at a time. Only the leader does this. A change that
/// would lose the quorum is rejected.
#[derive(Clone)]
pub(crate) struct Members {
    raft: Raft,
    group: Group,
    commands: CommandQueue,
    heartbeats: Arc<Heartbeats>,
    change_lock: Arc<Mutex<()>>,
}

impl Members {
    pub(crate) fn new(raft: Raft, group: Group, commands: CommandQueue) -> Self {
        let heartbeats = Heartbeats::start(raft.clone());
        Self { raft, group, commands, heartbeats, change_lock: Arc::default() }
    }

    /// Makes a change if this member leads. Succeeds if the change was already made.
    ///
    /// # Errors
    /// `Unavailable` if this member does not lead or the other one is not ready, `Unknown` if the
    /// change may still be committed, or a rejection.
    pub(crate) async fn change(&self, change: MemberChange) -> Result<(), LedgerError> {
        let _lock = self.change_lock.lock().await;
        let metrics = self.leading()?;
        match change {
            MemberChange::AddLearner(peer) => self.add_learner(&metrics, peer).await,
            MemberChange::Promote(id) => self.promote(&metrics, id).await,
            MemberChange::Remove(id) => self.remove(&metrics, id).await,
            MemberChange::Lead(id) => self.lead(&metrics, id).await,
        }
    }

    async fn add_learner(&self, metrics: &Metrics, new: RaftPeer) -> Result<(), LedgerError> {
        let RaftPeer { id, name, endpoint } = new;
        if let Some(peer) = peer_of(metrics, id) {
            if peer.endpoint == endpoint {
                return Ok(());
            }
            let reason = format!(
                "node {id} is a member at {}: to move it to {endpoint}, remove it and let it join \
                 again with an empty directory",
                peer.endpoint
            );
            let code = RejectionCode::AlreadyExists;
            return Err(Rejection::new(code, Rule::I6, "endpoint", reason).into());
        }
        tracing::info!(%id, endpoint, "adding a learner");
        let node = GroupNode { name, endpoint };
        self.commit(ChangeMembers::AddNodes(BTreeMap::from([(id.0, node)]))).await
    }

    async fn promote(&self, metrics: &Metrics, id: LedgerMemberId) -> Result<(), LedgerError> {
        if is_voter(metrics, id) {
            return Ok(());
        }
        if peer_of(metrics, id).is_none() {
            return Err(unknown_member(id));
        }
        let last = metrics.last_log_index.unwrap_or(0);
        let matching = replicated(metrics, id.0).unwrap_or(0);
        if matching + LAG_ENTRIES_MAX < last {
            return Err(unavailable(format!("node {id} is {} entries behind", last - matching)));
        }
        self.commit(ChangeMembers::AddVoterIds(BTreeSet::from([id.0]))).await?;
        tracing::info!(%id, "learner promoted to voter");
        Ok(())
    }

    async fn remove(&self, metrics: &Metrics, id: LedgerMemberId) -> Result<(), LedgerError> {
        if peer_of(metrics, id).is_none() {
            return Ok(());
        }
        if !is_voter(metrics, id) {
            return self.commit(ChangeMembers::RemoveNodes(BTreeSet::from([id.0]))).await;
        }
        let rest: Vec<u64> = voters(metrics).into_iter().filter(|it| *it != id.0).collect();
        if rest.is_empty() {
            let reason = format!("node {id} is the last voter and cannot be removed");
            return Err(rejected(RejectionCode::QuorumRequired, reason));
        }
        let unresponsive = self.unresponsive(metrics, &rest).await;
        let quorum = rest.len() / 2 + 1;
        if rest.len() - unresponsive.len() < quorum {
            let reason = format!(
                "without node {id}, {quorum} of the other {} voters must respond, but node {} does \
                 not: bring it back or remove it first",
                rest.len(),
                unresponsive.join(", ")
            );
            return Err(rejected(RejectionCode::QuorumRequired, reason));
        }
        if id.0 == metrics.id {
            self.transfer_leadership(metrics, None).await?;
            return Err(unavailable("leadership was transferred to remove this node"));
        }
        self.commit(ChangeMembers::RemoveVoters(BTreeSet::from([id.0]))).await?;
        tracing::info!(%id, "member removed");
        Ok(())
    }

    async fn lead(&self, metrics: &Metrics, id: LedgerMemberId) -> Result<(), LedgerError> {
        if id.0 == metrics.id {
            return Ok(());
        }
        if peer_of(metrics, id).is_none() {
            return Err(unknown_member(id));
        }
        if !is_voter(metrics, id) {
            let reason = format!("node {id} is a learner: only a voter can lead");
            return Err(rejected(RejectionCode::InvalidState, reason));
        }
        self.transfer_leadership(metrics, Some(id)).await
    }

    /// Transfers the leadership to another voter before a planned stop. Does nothing if this member
    /// does not lead or is the only voter.
    pub(crate) async fn leave_lead(&self) -> Result<(), LedgerError> {
        let _lock = self.change_lock.lock().await;
        match self.leading() {
            Ok(metrics) if voters(&metrics).len() > 1 => {
                self.transfer_leadership(&metrics, None).await
            }
            _ => Ok(()),
        }
    }

    /// Lets `successor`, or the voter with the longest log, stand for election. Commands are
    /// rejected meanwhile.
    async fn transfer_leadership(
        &self,
        metrics: &Metrics,
        successor: Option<LedgerMemberId>,
    ) -> Result<(), LedgerError> {
        let successor = successor.or_else(|| best_successor(metrics));
        let successor = successor.ok_or_else(|| unavailable("no other voter has the log"))?;
        let peer = peer_of(metrics, successor).ok_or_else(|| unknown_member(successor))?;
        let _pause = WritePause::begin(self);
        // Voters reject other candidates until the lease of this leader has expired.
        sleep(LEADER_LEASE + Duration::from_millis(10)).await;
        match self.group.call(&peer, PeerLane::Control, &Request::Elect, STATUS_DEADLINE).await {
            Ok(Response::Done) => {}
            Ok(_) => return Err(unavailable(format!("{peer:?} cannot stand for election"))),
            Err(fault) => return Err(unavailable(fault.to_string())),
        }
        let moved = tasks::wait_for(self.raft.metrics(), |metrics| {
            matches!(Leader::of(metrics), Leader::Other(_)) || metrics.running_state.is_err()
        });
        if time::timeout(TRANSFER_TIMEOUT, moved).await.is_err() {
            return Err(unavailable(format!("{peer:?} was not elected in time")));
        }
        tracing::info!(to = ?peer, "leadership transferred");
        Ok(())
    }

    async fn unresponsive(&self, metrics: &Metrics, ids: &[u64]) -> Vec<String> {
        let checks = ids.iter().filter(|id| **id != metrics.id).map(|id| async move {
            let is_up = match peer_of(metrics, LedgerMemberId(*id)) {
                Some(peer) => self.status(&peer).await.is_ok(),
                None => false,
            };
            (!is_up).then(|| id.to_string())
        });
        join_all(checks).await.into_iter().flatten().collect()
    }

    async fn status(&self, peer: &RaftPeer) -> Result<LedgerMemberReport, String> {
        match self.group.call(peer, PeerLane::Control, &Request::Status, STATUS_DEADLINE).await {
            Ok(Response::Status(status)) => Ok(status),
            Ok(_) => Err("unexpected response".to_owned()),
            Err(fault) => Err(fault.to_string()),
        }
    }

    /// Collects the status of every member. `own` is that of this one.
    pub(crate) async fn statuses(&self, own: LedgerMemberReport) -> Vec<MemberReply> {
        let metrics = &self.raft.metrics().borrow().clone();
        let own = &own;
        let nodes = metrics.membership_config.membership().nodes();
        let replies = nodes.map(|(id, node)| async move {
            let peer = node.peer(*id);
            let result = if *id == metrics.id { Ok(own.clone()) } else { self.status(&peer).await };
            MemberReply { is_voter: is_voter(metrics, peer.id), peer, result }
        });
        join_all(replies).await
    }

    /// Returns the metrics if this member leads.
    fn leading(&self) -> Result<Metrics, LedgerError> {
        let metrics = self.raft.metrics().borrow().clone();
        match Leader::of(&metrics) {
            // A removed leader continues until another one is elected. openraft panics if it is
            // asked to change the membership in that time.
            Leader::Me if peer_of(&metrics, LedgerMemberId(metrics.id)).is_none() => {
                Err(unavailable("this node leads but was removed from the group"))
            }
            Leader::Me => Ok(metrics),
            leader => Err(unavailable(leader.elsewhere())),
        }
    }

    async fn commit(&self, change: ChangeMembers<u64, GroupNode>) -> Result<(), LedgerError> {
        // Any change also completes an interrupted earlier one. If that was the removal of this
        // node, another leader must complete it.
        let metrics = self.leading()?;
        let configs = metrics.membership_config.membership().get_joint_config();
        if configs.len() > 1 && !configs.last().is_some_and(|last| last.contains(&metrics.id)) {
            self.transfer_leadership(&metrics, None).await?;
            return Err(unavailable("leadership was transferred to complete an earlier change"));
        }
        let changed = time::timeout(CHANGE_TIMEOUT, self.raft.change_membership(change, false));
        match changed.await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(change_error(&error)),
            Err(_) => Err(unknown("the change was not committed in time")),
        }
    }
}

/// Stops commands and heartbeats of this leader until it is dropped. This also covers a request
/// that is cancelled during the transfer.
struct WritePause<'a> {
    members: &'a Members,
}

impl<'a> WritePause<'a> {
    fn begin(members: &'a Members) -> Self {
        members.commands.pause();
        members.heartbeats.pause();
        Self { members }
    }
}

impl Drop for WritePause<'_> {
    fn drop(&mut self) {
        self.members.heartbeats.resume();
        self.members.commands.resume();
    }
}

fn change_error(error: &RaftError<u64, ClientWriteError<u64, GroupNode>>) -> LedgerError {
    let reason = error.to_string();
    match error {
        RaftError::APIError(ClientWriteError::ChangeMembershipError(
            ChangeMembershipError::InProgress(_),
        )) => unavailable(reason),
        RaftError::APIError(ClientWriteError::ChangeMembershipError(_)) => {
            rejected(RejectionCode::InvalidState, reason)
        }
        // The first of the two steps of a change may have been committed.
        RaftError::APIError(ClientWriteError::ForwardToLeader(_)) | RaftError::Fatal(_) => {
            unknown(reason)
        }
    }
}

fn rejected(code: RejectionCode, reason: String) -> LedgerError {
    Rejection::new(code, Rule::I6, "member", reason).into()
}

fn unknown_member(id: LedgerMemberId) -> LedgerError {
    rejected(RejectionCode::NotFound, format!("the group has no member {id}"))
}

fn voters(metrics: &Metrics) -> Vec<u64> {
    metrics.membership_config.voter_ids().collect()
}

fn is_voter(metrics: &Metrics, id: LedgerMemberId) -> bool {
    voters(metrics).contains(&id.0)
}

fn peer_of(metrics: &Metrics, id: LedgerMemberId) -> Option<RaftPeer> {
    let node = metrics.membership_config.membership().get_node(&id.0)?;
    Some(node.peer(id.0))
}

/// Index of the last entry that the member is known to have.
fn replicated(metrics: &Metrics, id: u64) -> Option<u64> {
    Some(metrics.replication.as_ref()?.get(&id).copied().flatten()?.index)
}

/// The other voter with the longest log.
fn best_successor(metrics: &Metrics) -> Option<LedgerMemberId> {
    metrics.replication.as_ref()?;
    let others = voters(metrics).into_iter().filter(|id| *id != metrics.id);
    others.max_by_key(|id| replicated(metrics, *id)).map(LedgerMemberId)
}
