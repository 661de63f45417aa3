use std::{
    pin::Pin,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use backon::BackoffBuilder;
use custos_core::{
    LedgerMemberId, LedgerMemberStatus, RejectionCode, limits::LISTING_MESSAGE_BYTES_MAX,
    with_causes,
};
use custos_ledger::{DecodeError, Envelope, Outcome, Query, QueryResponse};
use custos_ports::{Entropy, Ledger, LedgerError};
use custos_wire::{
    ProtoField,
    internal_v1::{
        BackupRequest, ListMembersRequest, QueryRequest, RemoveMemberRequest, SubmitRequest,
        TransferLeadershipRequest, ledger_service_client::LedgerServiceClient,
    },
    v1::{BackupLedgerRequest, BackupLedgerResponse},
};
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep_until};
use tokio_stream::{Stream, StreamExt};
use tonic::{Request, Status};

use crate::{
    Channels, PeerError,
    channels::{Call, CallError, Channel, Peer, RpcError},
    failure::ledger_error_from_status,
    jitter,
    limits::{
        BACKUP_ATTEMPT_DEADLINE, BACKUP_DEADLINE, GROUP_CHANGE_ATTEMPT_DEADLINE,
        GROUP_CHANGE_DEADLINE, LEDGER_ATTEMPT_DEADLINE, LEDGER_DEADLINE, LEDGER_PAUSES,
    },
};

#[derive(Debug, Clone)]
pub struct RemoteLedgerOptions {
    /// Endpoints of the ledger nodes, at least one.
    pub endpoints: Vec<String>,
    /// Origin of the cluster. If it is unknown, the first response determines it, and responses of
    /// other clusters are then rejected.
    pub origin: Option<String>,
    /// For a command or query with all its attempts.
    pub deadline: Duration,
    pub attempt_deadline: Duration,
}

impl RemoteLedgerOptions {
    /// Sets the default deadlines.
    #[must_use]
    pub fn new(endpoints: Vec<String>, origin: Option<String>) -> Self {
        let (deadline, attempt_deadline) = (LEDGER_DEADLINE, LEDGER_ATTEMPT_DEADLINE);
        Self { endpoints, origin, deadline, attempt_deadline }
    }
}

#[derive(Clone, Copy)]
struct Deadlines {
    /// For all attempts.
    all: Duration,
    attempt: Duration,
    call: fn(Instant) -> Call,
    first: First,
}

/// The first node to call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum First {
    /// The node that responded last.
    Preferred,
    /// The first configured node. Its files are those of the previous backup.
    Configured,
}

const GROUP_CHANGE: Deadlines = Deadlines {
    all: GROUP_CHANGE_DEADLINE,
    attempt: GROUP_CHANGE_ATTEMPT_DEADLINE,
    call: Call::Control,
    first: First::Preferred,
};
/// For the start of a backup. Its duration is not limited.
const BACKUP: Deadlines = Deadlines {
    all: BACKUP_DEADLINE,
    attempt: BACKUP_ATTEMPT_DEADLINE,
    call: Call::Bulk,
    first: First::Configured,
};

/// A backup from a ledger node: the head, then the files.
pub type BackupParts =
    Pin<Box<dyn Stream<Item = Result<BackupLedgerResponse, LedgerError>> + Send>>;

/// The ledger in other processes.
///
/// A command whose outcome is unknown is retried with the same request ID until the deadline. The
/// ledger detects retries and returns the first outcome.
pub struct RemoteLedger {
    members: Vec<Arc<Peer>>,
    /// Index of the member that responded last.
    preferred: AtomicUsize,
    origin: OnceLock<String>,
    deadline: Duration,
    attempt_deadline: Duration,
    entropy: Arc<dyn Entropy>,
}

impl RemoteLedger {
    /// Does not connect to the ledger yet.
    ///
    /// # Errors
    /// If there is no endpoint, or one is invalid.
    pub fn new(
        options: RemoteLedgerOptions,
        channels: &Channels,
        entropy: Arc<dyn Entropy>,
    ) -> Result<Self, PeerError> {
        let RemoteLedgerOptions { endpoints, origin, deadline, attempt_deadline } = options;
        if endpoints.is_empty() {
            let reason = "no ledger node is configured".to_owned();
            return Err(PeerError::Endpoint { endpoint: String::new(), reason });
        }
        let members = endpoints.iter().map(|one| channels.peer(one)).collect::<Result<_, _>>()?;
        let preferred = AtomicUsize::new(0);
        let origin = origin.map_or_else(OnceLock::new, OnceLock::from);
        Ok(Self { members, preferred, origin, deadline, attempt_deadline, entropy })
    }

    /// Returns an empty text if the origin is unknown.
    fn origin(&self) -> String {
        self.origin.get().cloned().unwrap_or_default()
    }

    /// Lists the members of the ledger's Raft group. Works without a leader.
    ///
    /// # Errors
    /// If no ledger node responds before the deadline.
    pub async fn members(&self) -> Result<Vec<LedgerMemberStatus>, LedgerError> {
        self.call(self.default_deadlines(), |mut ledger, limit| {
            let message = ListMembersRequest { origin: self.origin() };
            async move {
                let response = ledger.list_members(timed(message, limit)).await?.into_inner();
                Ok(ProtoField::from_proto(response.members)?)
            }
        })
        .await
        .map_err(read_error)
    }

    /// Removes a member from the Raft group. The envelope has a `RetireLedgerMember`. A retry
    /// completes an interrupted removal.
    ///
    /// # Errors
    /// If the removal is rejected or its outcome is unknown.
    pub async fn remove_member(&self, envelope: Envelope) -> Result<(), LedgerError> {
        let envelope = envelope.encode();
        self.call(GROUP_CHANGE, |mut ledger, limit| {
            let message = RemoveMemberRequest { envelope: envelope.clone(), origin: self.origin() };
            async move {
                ledger.remove_member(timed(message, limit)).await?;
                Ok(())
            }
        })
        .await
    }

    /// # Errors
    /// Those of [`remove_member`](Self::remove_member).
    pub async fn transfer_leadership(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.call(GROUP_CHANGE, |mut ledger, limit| {
            let message = TransferLeadershipRequest { id: id.0, origin: self.origin() };
            async move {
                ledger.transfer_leadership(timed(message, limit)).await?;
                Ok(())
            }
        })
        .await
    }

    /// Starts a backup on the first available ledger node. `known_files` are the BLAKE3 hashes of
    /// files to omit. `recorded_at` is absent.
    ///
    /// # Errors
    /// If no backup starts before the deadline. The stream returns an error if it is interrupted.
    pub async fn backup(&self, known_files: Vec<u8>) -> Result<BackupParts, LedgerError> {
        let parts = self
            .call(BACKUP, |mut ledger, _limit| {
                let backup = Some(BackupLedgerRequest { known_files: known_files.clone() });
                let message = BackupRequest { backup, origin: self.origin() };
                // A timeout would apply to the whole stream.
                async move { Ok(ledger.backup(message).await?.into_inner()) }
            })
            .await
            .map_err(read_error)?;
        Ok(Box::pin(parts.map(|response| match response {
            Ok(response) => Ok(response.part.unwrap_or_default()),
            Err(status) => Err(interrupted(&status)),
        })))
    }

    fn default_deadlines(&self) -> Deadlines {
        Deadlines {
            all: self.deadline,
            attempt: self.attempt_deadline,
            call: Call::Control,
            first: First::Preferred,
        }
    }

    /// Calls the ledger nodes in turn until one decides or the deadline has passed.
    async fn call<T, F>(
        &self,
        deadlines: Deadlines,
        rpc: impl Fn(LedgerServiceClient<Channel>, Duration) -> F + Send + Sync,
    ) -> Result<T, LedgerError>
    where
        F: Future<Output = Result<T, RpcError>> + Send,
    {
        let deadline = Instant::now() + deadlines.all;
        let (mut maybe_executed, mut reasons) = (None, Vec::new());
        let mut pauses = LEDGER_PAUSES.build();
        loop {
            let (mut unavailable, mut foreign, mut rebuilding) = (Vec::new(), 0, None);
            let first = match deadlines.first {
                First::Preferred => self.preferred.load(Ordering::Relaxed),
                First::Configured => 0,
            };
            for offset in 0..self.members.len() {
                let number = (first + offset) % self.members.len();
                let peer = &self.members[number];
                let attempt = deadline.min(Instant::now() + deadlines.attempt);
                let limit = attempt.saturating_duration_since(Instant::now());
                let call = |channel| rpc(client(channel), limit);
                let error = match peer.call((deadlines.call)(attempt), call).await {
                    Ok(response) => {
                        if deadlines.first == First::Preferred {
                            self.preferred.store(number, Ordering::Relaxed);
                        }
                        return Ok(response);
                    }
                    Err(error) => classify(peer, error),
                };
                match error {
                    LedgerError::Unknown { reason } => maybe_executed = Some(reason),
                    LedgerError::Unavailable { reason } => unavailable.push(reason),
                    // An earlier attempt may have been accepted.
                    full @ LedgerError::QueueFull { .. } if maybe_executed.is_some() => {
                        unavailable.push(full.to_string());
                    }
                    // The other endpoints can still belong to the cluster of this process.
                    LedgerError::Rejected(it)
                        if it.field == "origin"
                            && (foreign + 1 < self.members.len() || maybe_executed.is_some()) =>
                    {
                        foreign += 1;
                        unavailable.push(format!("{}: {it}", peer.endpoint()));
                    }
                    // Each member has its own index.
                    LedgerError::Rejected(it) if it.code == RejectionCode::IndexRebuilding => {
                        rebuilding = Some(it);
                    }
                    decided => return Err(decided),
                }
                if Instant::now() >= deadline {
                    break;
                }
            }
            if let Some(rejection) = rebuilding {
                return Err(rejection.into());
            }
            // The last attempt often has too little time to learn a reason.
            if !unavailable.is_empty() {
                reasons = unavailable;
            }
            let pause = pauses.next().map(|pause| jitter::spread(&*self.entropy, pause));
            let next = pause.map(|pause| Instant::now() + pause).filter(|next| *next < deadline);
            let Some(next) = next else {
                return Err(match maybe_executed {
                    Some(reason) => {
                        LedgerError::Unknown { reason: [vec![reason], reasons].concat().join("; ") }
                    }
                    None => LedgerError::Unavailable { reason: reasons.join("; ") },
                });
            };
            sleep_until(next).await;
        }
    }
}

#[async_trait]
impl Ledger for RemoteLedger {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        let bytes = envelope.encode_checked()?;
        self.call(self.default_deadlines(), |mut ledger, limit| {
            let message = SubmitRequest { envelope: bytes.clone(), origin: self.origin() };
            async move {
                let response = ledger.submit(timed(message, limit)).await?.into_inner();
                Outcome::decode(&response.outcome).map_err(invalid)
            }
        })
        .await
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        let bytes = query.encode();
        let response = self.call(self.default_deadlines(), |mut ledger, limit| {
            let message = QueryRequest { query: bytes.clone(), origin: self.origin() };
            async move {
                let response = ledger.query(timed(message, limit)).await?.into_inner();
                QueryResponse::decode(&response.response).map_err(invalid)
            }
        });
        let response = response.await.map_err(read_error)?;
        if let QueryResponse::Cluster(Some(cluster)) = &response {
            // An origin that is already known was compared by the service.
            let _ = self.origin.set(cluster.origin.clone());
        }
        Ok(response)
    }

    async fn query_majority(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        let message = &QueryRequest { query: query.encode(), origin: self.origin() };
        let limit = self.attempt_deadline;
        let mut calls = FuturesUnordered::new();
        for peer in &self.members {
            calls.push(async move {
                let response =
                    peer.call(Call::Control(Instant::now() + limit), |channel| async move {
                        let response = client(channel)
                            .query(timed(message.clone(), limit))
                            .await?
                            .into_inner();
                        Ok((
                            QueryResponse::decode(&response.response).map_err(invalid)?,
                            response.members,
                        ))
                    });
                response.await.map_err(|error| read_error(classify(peer, error)))
            });
        }
        let (mut responses, mut failures) = (Vec::new(), String::new());
        while let Some(result) = calls.next().await {
            match result {
                Ok(response) => {
                    // A member can understate the size of the group, and the configuration can omit
                    // members.
                    let members = response.1.max(self.members.len() as u64);
                    let agreeing = 1 + responses.iter().filter(|it| **it == response).count();
                    if agreeing as u64 > members / 2 {
                        return Ok(response.0);
                    }
                    responses.push(response);
                }
                Err(error) => failures = format!("{failures}; {error}"),
            }
        }
        let reason = format!(
            "no majority of its members agrees: {} of {} configured ones responded; `ledger` in \
             the configuration must list every member{failures}",
            responses.len(),
            self.members.len()
        );
        Err(LedgerError::Unavailable { reason })
    }
}

/// The outcome of a read does not matter if there is no response.
fn read_error(error: LedgerError) -> LedgerError {
    match error {
        LedgerError::Unknown { reason } => LedgerError::Unavailable { reason },
        error => error,
    }
}

fn interrupted(status: &Status) -> LedgerError {
    // Only local errors have a source.
    match std::error::Error::source(status) {
        Some(source) => LedgerError::Unavailable {
            reason: format!("connection to the ledger node failed: {}", with_causes(source)),
        },
        None => ledger_error_from_status(status),
    }
}

fn classify(peer: &Peer, error: CallError) -> LedgerError {
    match error {
        CallError::Failed(status) => ledger_error_from_status(&status),
        CallError::Unreachable(_) | CallError::Busy => {
            LedgerError::Unavailable { reason: peer.error(error).to_string() }
        }
        CallError::Late(_) | CallError::Broken(_) | CallError::UnexpectedResponse(_) => {
            LedgerError::Unknown { reason: peer.error(error).to_string() }
        }
    }
}

fn client(channel: Channel) -> LedgerServiceClient<Channel> {
    LedgerServiceClient::new(channel).max_decoding_message_size(LISTING_MESSAGE_BYTES_MAX)
}

fn timed<T>(message: T, limit: Duration) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(limit);
    request
}

fn invalid(error: DecodeError) -> RpcError {
    RpcError::UnexpectedResponse(error.to_string())
}
