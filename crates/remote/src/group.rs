use std::{collections::HashMap, sync::Arc, time::Duration};

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::{ErrorKind, LedgerMemberId};
use custos_ports::{PeerFault, PeerLane, PeerTransport, RaftPeer};
use custos_wire::{
    WireError,
    internal_v1::{
        CallRequest, CompareSignedRequest, GetBackupKeyIdRequest, JoinRequest, JoinResponse,
        JoinedMember, SignRequest, raft_service_client::RaftServiceClient,
    },
};
use parking_lot::RwLock;
use tokio::time::Instant;
use tonic::{Request, Status};

use crate::{
    Channels, PeerError,
    channels::{Call, CallError, Channel, Peer},
    limits::{GROUP_MESSAGE_BYTES_MAX, STATUS_DEADLINE},
    raft_stream::RaftStream,
};

/// Transfers messages between the members of the ledger's Raft group. It needs separate connections
/// so that other calls cannot delay heartbeats.
#[derive(Clone)]
pub struct RaftTransport {
    channels: Channels,
    streams: Arc<RwLock<Streams>>,
}

/// By endpoint and lane. Streams of removed members are kept because there are few.
type Streams = HashMap<(String, PeerLane), Arc<RaftStream>>;

/// Response to a process that asks to join the Raft group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JoinReply {
    Joined(Joined),
    /// The called process belongs to no group either. Its configuration has these members.
    Empty(Vec<String>),
}

/// The membership of a process that has joined.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Joined {
    pub origin: String,
    pub id: LedgerMemberId,
    /// The members of the group.
    pub members: Vec<RaftPeer>,
    /// ID and secret of each key of backups, the oldest first.
    pub backup_key: Vec<u8>,
}

impl RaftTransport {
    /// `channels` must not be used for other calls.
    #[must_use]
    pub fn new(channels: Channels) -> Self {
        Self { channels, streams: Arc::default() }
    }

    fn stream(&self, peer: &Arc<Peer>, lane: PeerLane) -> Arc<RaftStream> {
        let key = (peer.endpoint().to_owned(), lane);
        if let Some(stream) = self.streams.read().get(&key) {
            return Arc::clone(stream);
        }
        let made = || Arc::new(RaftStream::new(Arc::clone(peer), lane));
        Arc::clone(self.streams.write().entry(key).or_insert_with(made))
    }

    /// Joins the Raft group through the member at the endpoint `member`. The `token` identifies
    /// this process in retries.
    ///
    /// # Errors
    /// If the member does not respond, or the group rejects the process.
    pub async fn join(
        &self,
        member: &str,
        token: [u8; 16],
        name: &str,
        endpoint: &str,
    ) -> Result<JoinReply, PeerError> {
        let peer = self.channels.peer(member)?;
        let limit = STATUS_DEADLINE * 4;
        let mut request = Request::new(JoinRequest {
            token: token.to_vec(),
            name: name.to_owned(),
            endpoint: endpoint.to_owned(),
        });
        request.set_timeout(limit);
        let response = peer.call(Call::Control(Instant::now() + limit), |channel| async move {
            Ok(client(channel).join(request).await?.into_inner())
        });
        let response = response.await.map_err(|error| peer.error(error))?;
        let JoinResponse { origin, id, members, backup_key, configured_members } = response;
        if !configured_members.is_empty() {
            return Ok(JoinReply::Empty(configured_members));
        }
        let members = members.into_iter().map(|JoinedMember { id, endpoint, name }| RaftPeer {
            id: LedgerMemberId(id),
            name,
            endpoint,
        });
        let members = members.collect();
        Ok(JoinReply::Joined(Joined { origin, id: LedgerMemberId(id), members, backup_key }))
    }

    /// Tells the member at the endpoint `member` what this one has signed, and returns its answer.
    ///
    /// # Errors
    /// If the member does not respond within `limit`, or rejects the call.
    pub async fn compare_signed(
        &self,
        member: &str,
        checkpoint: String,
        limit: Duration,
    ) -> Result<String, PeerError> {
        let peer = self.channels.peer(member)?;
        let response = peer.call(Call::Control(Instant::now() + limit), |channel| async move {
            let request = CompareSignedRequest { checkpoint };
            Ok(client(channel).compare_signed(request).await?.into_inner().checkpoint)
        });
        response.await.map_err(|error| peer.error(error))
    }

    /// Returns the ID of the newest backup key of the member at the endpoint `member`.
    ///
    /// # Errors
    /// If the member does not respond within `limit`, or its release does not have the call.
    pub async fn backup_key_id(&self, member: &str, limit: Duration) -> Result<u64, PeerError> {
        let peer = self.channels.peer(member)?;
        let response = peer.call(Call::Control(Instant::now() + limit), |channel| async move {
            Ok(client(channel).get_backup_key_id(GetBackupKeyIdRequest {}).await?.into_inner().id)
        });
        response.await.map_err(|error| peer.error(error))
    }

    /// Asks the member at the endpoint `member` for a signature line.
    ///
    /// # Errors
    /// If the member does not respond, or does not sign.
    pub async fn sign(&self, member: &str, request: SignRequest) -> Result<String, PeerError> {
        let peer = self.channels.peer(member)?;
        let mut request = Request::new(request);
        request.set_timeout(STATUS_DEADLINE);
        let call = Call::Control(Instant::now() + STATUS_DEADLINE);
        let response = peer.call(call, |channel| async move {
            Ok(client(channel).sign(request).await?.into_inner().signature)
        });
        response.await.map_err(|error| peer.error(error))
    }
}

#[async_trait]
impl PeerTransport for RaftTransport {
    async fn exchange(
        &self,
        to: &RaftPeer,
        lane: PeerLane,
        message: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, PeerFault> {
        let unreachable = |error: PeerError| PeerFault::Unreachable { reason: error.to_string() };
        let peer = self.channels.peer(&to.endpoint).map_err(unreachable)?;
        let at = Instant::now() + deadline;
        if lane != PeerLane::Snapshot {
            return self.stream(&peer, lane).exchange(message, at).await;
        }
        let mut request = Request::new(CallRequest { body: message });
        request.set_timeout(deadline);
        let response = peer.call(Call::Bulk(at), |channel| async move {
            Ok(client(channel).call(request).await?.into_inner().body)
        });
        response.await.map_err(|error| fault_of(&peer, error))
    }
}

pub(super) fn fault_of(peer: &Peer, error: CallError) -> PeerFault {
    let is_undelivered = matches!(error, CallError::Unreachable(_) | CallError::Busy);
    let is_rejected = matches!(&error, CallError::Failed(status) if is_rejection(status));
    let reason = peer.error(error).to_string();
    match (is_undelivered, is_rejected) {
        (true, _) => PeerFault::Unreachable { reason },
        (_, true) => PeerFault::Rejected { reason },
        _ => PeerFault::Unknown { reason },
    }
}

fn is_rejection(status: &Status) -> bool {
    let kind = WireError::from(status.clone()).kind;
    kind.is_rejection() || matches!(kind, ErrorKind::Invalid | ErrorKind::NotFound)
}

pub(super) fn client(channel: Channel) -> RaftServiceClient<Channel> {
    RaftServiceClient::new(channel)
        .max_decoding_message_size(GROUP_MESSAGE_BYTES_MAX)
        .max_encoding_message_size(GROUP_MESSAGE_BYTES_MAX)
}
