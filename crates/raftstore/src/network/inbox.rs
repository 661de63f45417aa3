use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::{LedgerMemberId, Rejection, RejectionCode, Rule};
use custos_ledger::{Command, Envelope};
use custos_ports::{Clock, LedgerError, PeerFault, PeerInbox, RaftPeer};

use super::{Follower, Request, Response, Senders, encoding, snapshot_receiver::SnapshotReceiver};
use crate::{elections::Elections, error::unavailable, router::Router, status::RaftStoreStatus};

/// Handles requests of the other members.
pub(crate) struct Inbox {
    router: Router,
    elections: Arc<Elections>,
    senders: Senders,
    clock: Arc<dyn Clock>,
    follower: Follower,
    snapshots: SnapshotReceiver,
}

impl Inbox {
    pub(crate) fn new(
        router: Router,
        elections: Arc<Elections>,
        senders: Senders,
        clock: Arc<dyn Clock>,
        follower: Follower,
    ) -> Self {
        Self { router, elections, senders, clock, follower, snapshots: SnapshotReceiver::default() }
    }

    async fn handle(
        &self,
        from: LedgerMemberId,
        request: Request,
    ) -> Result<Response, LedgerError> {
        let Router { raft, commands, barrier, members, .. } = &self.router;
        Ok(match request {
            Request::Append(append) => {
                Response::Append(self.follower.append(append).await.map_err(unavailable)?)
            }
            Request::Vote(vote) => Response::Vote(raft.vote(vote).await.map_err(raft_error)?),
            Request::SnapshotOffer { vote: _, manifest } => {
                let have = self.snapshots.offer(raft, from, &manifest).await;
                Response::SnapshotOffer(have.map_err(unavailable)?)
            }
            Request::SnapshotPiece { snapshot_id, file, offset, data } => {
                let stored = self.snapshots.piece(from, &snapshot_id, file, offset, data).await;
                stored.map_err(unavailable)?;
                Response::Done
            }
            Request::SnapshotInstall { vote, snapshot_id } => {
                let snapshot = self.snapshots.complete(from, &snapshot_id).await;
                let vote = self.follower.install(vote, snapshot.map_err(unavailable)?).await;
                match &vote {
                    Ok(_) => tracing::info!(snapshot = snapshot_id, "snapshot passed to raft"),
                    Err(reason) => tracing::error!(%from, reason, "snapshot rejected"),
                }
                Response::SnapshotInstall(vote.map_err(unavailable)?)
            }
            Request::Submit(envelope) => {
                Envelope::check_size(&envelope)?;
                let decoded = Envelope::decode(&envelope).map_err(|error| LedgerError::Fault {
                    reason: format!("cannot decode a forwarded command: {error}"),
                })?;
                // It would retire all members.
                if matches!(decoded.command, Command::RestoreLedger { .. }) {
                    let (code, reason) = (RejectionCode::PermissionDenied, "cannot be forwarded");
                    return Err(Rejection::new(code, Rule::I8, "restore_ledger", reason).into());
                }
                // Goes to the local queue, because a forwarded command is not forwarded again.
                Response::Submit(Box::new(commands.submit(envelope).await?))
            }
            Request::ReadIndex => Response::ReadIndex(barrier.confirm_leading().await?),
            Request::Status => Response::Status(self.status().report),
            Request::Peers => Response::Peers(self.senders.members()),
            Request::PreVote => {
                Response::PreVote(self.elections.pre_vote(from).await.map_err(raft_error)?)
            }
            Request::Elect => {
                raft.trigger().elect().await.map_err(raft_error)?;
                Response::Done
            }
            Request::Change(change) => {
                members.change(change).await?;
                Response::Done
            }
        })
    }

    /// Responds to a sender that is not accepted as a member with `fault`. The exception is a
    /// pre-vote, which changes nothing and tells a removed member to stop.
    pub(crate) async fn reject(
        &self,
        message: Bytes,
        fault: PeerFault,
    ) -> Result<Bytes, PeerFault> {
        match self.router.group.open(message) {
            Ok((from, Request::PreVote)) => Ok(self.respond(from, Request::PreVote).await),
            _ => Err(fault),
        }
    }

    async fn respond(&self, from: LedgerMemberId, request: Request) -> Bytes {
        let response = self.handle(from, request).await.unwrap_or_else(Response::Failure);
        encoding::encode_response(&response)
    }

    pub(crate) fn peers(&self) -> Vec<RaftPeer> {
        self.senders.members().peers
    }

    pub(crate) fn status(&self) -> RaftStoreStatus {
        RaftStoreStatus::of(&self.router.raft, self.clock.now())
    }
}

#[async_trait]
impl PeerInbox for Inbox {
    async fn receive(&self, sender: &str, message: Bytes) -> Result<Bytes, PeerFault> {
        let (from, request) = self.router.group.open(message)?;
        // Any ledger node may send a pre-vote: see `reject`.
        if !matches!(request, Request::PreVote) {
            self.senders.check(from, sender).await?;
        }
        if let Some(vote) = request.vote().filter(|vote| vote.leader_id.node_id != from.0) {
            let named = vote.leader_id.node_id;
            let reason =
                format!("the message is from node {from}, but its vote names node {named}");
            return Err(PeerFault::Rejected { reason });
        }
        Ok(self.respond(from, request).await)
    }
}

fn raft_error(error: impl ToString) -> LedgerError {
    unavailable(error.to_string())
}
