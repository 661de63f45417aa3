use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::{ClusterMap, LedgerMemberId, LedgerMemberStatus, RaftVote};
use custos_ledger::{Envelope, KvRead, Outcome, Query, QueryResponse};
use custos_ports::{Ledger, LedgerError, LedgerState, PeerFault, PeerInbox, RaftPeer};

use crate::{
    damage::Scrub,
    dir_lock::LockEnd,
    export::LedgerExport,
    fault::{Fault, can_pass},
    lifecycle::{Lifecycle, retryable_if_passing},
    members::MemberReply,
    network::MemberChange,
    options::Options,
    services::Services,
    state::StateReader,
    status::RaftStoreStatus,
};

/// A running raftstore. It stops on [`shutdown`](Self::shutdown), or when the last clone is
/// dropped. During a shortage of space, descriptors or threads it is closed and calls fail with
/// `Unavailable`; it then opens again by itself.
#[derive(Clone)]
pub struct RaftStoreHandle {
    lifecycle: Arc<Lifecycle>,
}

pub(crate) struct Running {
    pub(crate) services: Services,
    pub(crate) reader: StateReader,
    pub(crate) fault: Fault,
    pub(crate) _scrub: Scrub,
}

impl RaftStoreHandle {
    pub(crate) fn new(running: Running, lock_end: LockEnd, options: Options) -> Self {
        Self { lifecycle: Lifecycle::start(running, lock_end, options) }
    }

    /// Status of this member, or `None` while it is closed and after a shutdown.
    #[must_use]
    pub fn status(&self) -> Option<RaftStoreStatus> {
        self.lifecycle.opened().map(|running| running.services.inbox.status())
    }

    /// Returns whether the member was shut down.
    #[must_use]
    pub fn has_stopped(&self) -> bool {
        self.lifecycle.has_stopped()
    }

    /// Waits for a fault that does not pass, such as a failed device or damaged data. All later
    /// calls fail, and the process should exit.
    pub async fn failed(&self) -> LedgerError {
        self.lifecycle.failed().await
    }

    /// Stops the member and waits until all its files are closed. Commands in flight fail with
    /// `Unknown`. Can be called repeatedly.
    pub async fn shutdown(&self) {
        self.lifecycle.stop().await;
    }

    /// Adds a member to the group as a learner, which receives the log and has no vote. Can be
    /// called on any member, and repeatedly.
    ///
    /// # Errors
    /// A rejection, or `Unavailable` or `Unknown`, after which the call can be repeated.
    pub async fn add_learner(&self, new: RaftPeer) -> Result<(), LedgerError> {
        self.change(MemberChange::AddLearner(new)).await
    }

    /// Returns the members in the log of this member.
    ///
    /// # Errors
    /// This member has stopped.
    pub fn peers(&self) -> Result<Vec<RaftPeer>, LedgerError> {
        Ok(self.running()?.services.inbox.peers())
    }

    /// Returns a cluster map with all revocations that this member has applied. Works without a
    /// leader. The map is empty after a shutdown, when all requests fail.
    #[must_use]
    pub fn revocations(&self) -> Arc<ClusterMap> {
        self.lifecycle.revocations()
    }

    /// Handles a message of a node whose certificate is revoked. The node can only learn that it
    /// was removed.
    ///
    /// # Errors
    /// A rejection with `reason` for all other messages.
    pub async fn receive_revoked(
        &self,
        message: Bytes,
        reason: String,
    ) -> Result<Bytes, PeerFault> {
        let fault = PeerFault::Rejected { reason };
        match self.running().map(|running| running.services.inbox.clone()) {
            Ok(inbox) => inbox.reject(message, fault).await,
            Err(_) => Err(fault),
        }
    }

    /// Makes a learner a voter.
    ///
    /// # Errors
    /// `Unavailable` while the learner is behind; else as [`add_learner`](Self::add_learner).
    pub async fn promote(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.change(MemberChange::Promote(id)).await
    }

    /// Removes a member from the group. Its ID is never reused.
    ///
    /// # Errors
    /// A rejection (invariant I6) if the remaining voters that respond are not a quorum; else as
    /// [`add_learner`](Self::add_learner).
    pub async fn remove_member(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.change(MemberChange::Remove(id)).await
    }

    /// Transfers the leadership to a member. Commands wait for about a second.
    ///
    /// # Errors
    /// A rejection (invariant I6) if the member has no vote; else as
    /// [`add_learner`](Self::add_learner).
    pub async fn lead(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.change(MemberChange::Lead(id)).await
    }

    async fn change(&self, change: MemberChange) -> Result<(), LedgerError> {
        let router = self.running()?.services.router.clone();
        router.change(&change).await
    }

    /// Lists the members of the Raft group and their reports. Works without a leader. Names and
    /// states are `None`, because only the ledger knows them.
    ///
    /// # Errors
    /// This member has stopped.
    pub async fn members(&self) -> Result<Vec<LedgerMemberStatus>, LedgerError> {
        let Services { router, inbox, .. } = self.running()?.services.clone();
        let members = router.members.statuses(inbox.status().report).await;
        let members =
            members.into_iter().map(|MemberReply { peer, is_voter, result }| LedgerMemberStatus {
                id: peer.id,
                name: None,
                endpoint: peer.endpoint,
                vote: if is_voter { RaftVote::Voter } else { RaftVote::Learner },
                state: None,
                unreachable: result.as_ref().err().cloned(),
                report: result.ok(),
            });
        Ok(members.collect())
    }

    /// Transfers the leadership before a planned stop, if this member leads and is not the only
    /// voter. Takes a second or two.
    pub async fn leave_lead(&self) {
        let Ok(running) = self.running() else { return };
        if let Err(error) = running.services.router.members.leave_lead().await {
            tracing::warn!(%error, "cannot transfer the leadership before the stop");
        }
    }

    /// Waits until a leader is known and this member's state is current.
    ///
    /// # Errors
    /// The request timeout has expired, or this member has stopped.
    pub async fn wait_until_current(&self) -> Result<(), LedgerError> {
        let router = self.running()?.services.router.clone();
        router.wait_until_current().await.map_err(retryable_if_passing)
    }

    /// Copies the ledger for a backup. The copy includes all commands acknowledged before the call.
    /// Requests continue meanwhile.
    ///
    /// # Errors
    /// `Unavailable` if there is no leader, or a fault if the copy fails.
    pub async fn export(&self) -> Result<LedgerExport, LedgerError> {
        self.wait_until_current().await?;
        let running = self.running()?;
        let Services { router, inbox, .. } = &running.services;
        let (taken, by) = (inbox.status().report.clock, router.raft.metrics().borrow().id);
        let reader = running.reader.clone();
        drop(running);
        let exported = reader.export(LedgerMemberId(by), taken).await;
        exported.map_err(|error| LedgerError::Fault { reason: error.to_string() })
    }

    fn running(&self) -> Result<Arc<Running>, LedgerError> {
        self.lifecycle.running()
    }
}

#[async_trait]
impl Ledger for RaftStoreHandle {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        let router = self.running()?.services.router.clone();
        router.submit(envelope).await.map_err(|error| match error {
            LedgerError::Fault { reason } if can_pass(&reason) => LedgerError::Unknown { reason },
            error => error,
        })
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        let running = self.running()?;
        let (router, reader) = (running.services.router.clone(), running.reader.clone());
        drop(running);
        router.wait_until_current().await.map_err(retryable_if_passing)?;
        reader.query(query).await.map_err(retryable_if_passing)
    }
}

impl LedgerState for RaftStoreHandle {
    fn with_snapshot<T>(&self, read: impl FnOnce(&dyn KvRead) -> T) -> Result<T, LedgerError> {
        let reader = self.lifecycle.caught_up()?.reader.clone();
        reader.with_snapshot(read).map_err(retryable_if_passing)
    }
}

#[async_trait]
impl PeerInbox for RaftStoreHandle {
    async fn receive(&self, sender: &str, message: Bytes) -> Result<Bytes, PeerFault> {
        let running = self.running();
        let inbox = running.map(|running| running.services.inbox.clone());
        let inbox = inbox.map_err(|error| PeerFault::Rejected { reason: error.to_string() })?;
        inbox.receive(sender, message).await
    }
}
