use std::{future::Future, iter, sync::Arc, time::Duration};

use custos_ports::{PeerFault, PeerLane, RaftPeer};
use openraft::{
    OptionalSend, RaftNetwork, RaftNetworkFactory,
    error::{
        Fatal, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable,
    },
    network::{Backoff, RPCOption},
    raft::{
        AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
    },
};

use super::{
    Group, Request, Response,
    continuity::is_continuous,
    peer_log::{PeerLog, Trouble},
    snapshot_sender::SnapshotSender,
};
use crate::raft_types::{GroupNode, Snapshot, TypeConfig, Vote};

/// Pause before an unreachable member is tried again. Short, so that it soon catches up.
const BACKOFF: Duration = Duration::from_millis(100);

/// A call ends this long before openraft would cancel it, so that the failure can be logged.
const DEADLINE_MARGIN: Duration = Duration::from_millis(10);

/// Creates a client for each of the other members.
#[derive(Clone)]
pub(crate) struct PeerNetwork {
    group: Group,
    log: Arc<PeerLog>,
    snapshot_bytes_per_second: u64,
}

impl PeerNetwork {
    pub(crate) fn new(group: Group, snapshot_bytes_per_second: u64) -> Self {
        Self { group, log: Arc::default(), snapshot_bytes_per_second }
    }
}

/// Sends openraft's messages to one other member.
pub(crate) struct PeerClient {
    group: Group,
    log: Arc<PeerLog>,
    peer: RaftPeer,
    /// Index of the last entry that the member has acknowledged to this leader.
    acknowledged: Option<u64>,
    snapshot_bytes_per_second: u64,
}

type RpcError = RPCError<u64, GroupNode, RaftError<u64>>;

impl RaftNetworkFactory<TypeConfig> for PeerNetwork {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, node: &GroupNode) -> PeerClient {
        PeerClient {
            group: self.group.clone(),
            log: Arc::clone(&self.log),
            peer: node.peer(target),
            acknowledged: None,
            snapshot_bytes_per_second: self.snapshot_bytes_per_second,
        }
    }
}

impl PeerClient {
    async fn call(
        &self,
        lane: PeerLane,
        request: &Request,
        option: &RPCOption,
    ) -> Result<Response, RpcError> {
        let deadline = option.hard_ttl().saturating_sub(DEADLINE_MARGIN);
        match self.group.call(&self.peer, lane, request, deadline).await {
            Ok(Response::Failure(error)) => {
                let reason = error.to_string();
                Err(self.failed(Trouble::Rejection, &PeerFault::Rejected { reason }))
            }
            Ok(response) => {
                self.log.responded(&self.peer);
                Ok(response)
            }
            Err(fault @ PeerFault::Rejected { .. }) => Err(self.failed(Trouble::Rejection, &fault)),
            Err(fault) => Err(self.failed(Trouble::NoResponse, &fault)),
        }
    }

    fn failed(&self, trouble: Trouble, fault: &PeerFault) -> RpcError {
        self.log.failed(&self.peer, trouble, fault);
        RPCError::Unreachable(Unreachable::new(fault))
    }
}

impl RaftNetwork<TypeConfig> for PeerClient {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RpcError> {
        if !is_continuous(&request) {
            // openraft then checks again what the member needs, and finds that it is a snapshot.
            let purged = PeerFault::Rejected {
                reason: "the entries were purged before they could be sent".to_owned(),
            };
            return Err(RPCError::Network(NetworkError::new(&purged)));
        }
        let previous = request.prev_log_id.map(|it| it.index);
        let last = request.entries.last().map(|it| it.log_id.index).or(previous);
        match self.call(PeerLane::Log, &Request::Append(request), &option).await? {
            Response::Append(AppendEntriesResponse::Success) => {
                self.acknowledged = self.acknowledged.max(last);
                Ok(AppendEntriesResponse::Success)
            }
            // openraft assumes that this never happens.
            Response::Append(AppendEntriesResponse::Conflict) if previous <= self.acknowledged => {
                let reason = format!(
                    "{} has lost entries that it had acknowledged; start it with an empty data \
                     directory",
                    self.peer.name
                );
                Err(self.failed(Trouble::LostEntries, &PeerFault::Rejected { reason }))
            }
            Response::Append(response) => Ok(response),
            _ => Err(self.failed(Trouble::Rejection, &unexpected_response())),
        }
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, RpcError> {
        match self.call(PeerLane::Control, &Request::Vote(request), &option).await? {
            Response::Vote(response) => Ok(response),
            _ => Err(self.failed(Trouble::Rejection, &unexpected_response())),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<TypeConfig, Fatal<u64>>> {
        let sender = SnapshotSender {
            group: &self.group,
            peer: &self.peer,
            bytes_per_second: self.snapshot_bytes_per_second,
        };
        tokio::select! {
            biased;
            closed = cancel => Err(closed.into()),
            sent = sender.send(vote, &snapshot) => match sent {
                Ok(vote) => Ok(SnapshotResponse { vote }),
                Err(fault) => {
                    self.log.failed(&self.peer, Trouble::Snapshot, &fault);
                    Err(Unreachable::new(&fault).into())
                }
            },
        }
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(iter::repeat(BACKOFF))
    }
}

pub(super) fn unexpected_response() -> PeerFault {
    PeerFault::Unknown { reason: "unexpected response".to_owned() }
}
