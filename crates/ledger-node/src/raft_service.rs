use std::sync::Arc;

use bytes::Bytes;
use custos_core::{
    Actor, LedgerMember, LedgerMemberState, NodeIdentity, NodeRole, Rejection, RejectionCode, Rule,
};
use custos_ledger::{Command, Envelope, ListLedgerMembers};
use custos_ports::{Entropy, Ledger, LedgerError, LedgerExt, PeerFault, PeerInbox, RaftPeer};
use custos_raftstore::RaftStoreHandle;
use custos_remote::{
    access::Authorized,
    check_not_revoked,
    failure::ledger_error_to_status,
    limits::{GROUP_CALLS_MAX, GROUP_MESSAGE_BYTES_MAX},
    node_of,
};
use custos_wire::{
    WireError,
    internal_v1::{
        CallRequest, CallResponse, CompareSignedRequest, CompareSignedResponse, ExchangeRequest,
        ExchangeResponse, GetBackupKeyIdRequest, GetBackupKeyIdResponse, JoinRequest, JoinResponse,
        JoinedMember, SignRequest, SignResponse,
        raft_service_server::{RaftService, RaftServiceServer},
    },
};
use futures::{Stream, StreamExt, stream::BoxStream};
use parking_lot::RwLock;
use tonic::{Extensions, Request, Response, Status, Streaming};
use tracing::info;

use crate::{BackupKeys, Checkpoints};

/// Serves a member of the ledger's Raft group to the other members. Rejects all other callers.
/// It responds from the start of the process, so that members can start in any order (ADR 20).
#[derive(Clone, Default)]
pub struct RaftHandler {
    phase: Arc<RwLock<RaftPhase>>,
    checkpoints: Arc<RwLock<Option<Checkpoints>>>,
}

/// How far the start of a member has come.
#[derive(Clone, Default)]
pub enum RaftPhase {
    /// All calls are unavailable.
    #[default]
    Starting,
    /// The process has no data and belongs to no group. Its configuration has these members.
    Empty(Vec<String>),
    /// The member exchanges Raft messages. It admits nobody, because a founder must get the first ID.
    Replicating(RaftStoreHandle),
    /// The start is complete.
    Admitting(Admission),
}

/// What a member needs to admit others.
#[derive(Clone)]
pub struct Admission {
    /// Its ledger.
    pub store: RaftStoreHandle,
    /// Origin line of the cluster's custody log.
    pub origin: String,
    /// Source of request IDs.
    pub entropy: Arc<dyn Entropy>,
    /// The keys that new members receive.
    pub backup_keys: BackupKeys,
}

impl RaftHandler {
    /// Changes the phase of this handler and its clones.
    pub fn enter(&self, phase: RaftPhase) {
        *self.phase.write() = phase;
    }

    /// Lets this handler and its clones sign for other members.
    pub fn sign_with(&self, checkpoints: Checkpoints) {
        *self.checkpoints.write() = Some(checkpoints);
    }

    fn store(&self) -> Result<RaftStoreHandle, Status> {
        match &*self.phase.read() {
            RaftPhase::Replicating(store) | RaftPhase::Admitting(Admission { store, .. }) => {
                Ok(store.clone())
            }
            RaftPhase::Starting | RaftPhase::Empty(_) => Err(starting()),
        }
    }

    /// Returns the service for a tonic router.
    #[must_use]
    pub fn into_server(self) -> Authorized<RaftServiceServer<Self>> {
        let server = RaftServiceServer::new(self)
            .max_decoding_message_size(GROUP_MESSAGE_BYTES_MAX)
            .max_encoding_message_size(GROUP_MESSAGE_BYTES_MAX);
        // The methods check the revocations, because a stream outlasts them.
        Authorized::new(server, Arc::default)
    }
}

fn starting() -> Status {
    WireError::new(
        custos_core::ErrorKind::Unavailable,
        "the member is starting, or waits for a majority",
    )
    .into()
}

impl Admission {
    /// Takes the member with this name and endpoint out of the Raft group, if it has lost its data.
    /// It has forgotten its votes, so it must not return under its ID.
    async fn remove_predecessor(
        &self,
        token: [u8; 16],
        name: &str,
        endpoint: &str,
    ) -> Result<(), LedgerError> {
        let recorded = self.store.read(ListLedgerMembers).await?;
        let old = recorded.iter().find(|it| {
            it.state == LedgerMemberState::Admitted && it.name == name && it.endpoint == endpoint
        });
        let Some(old) = old.filter(|_| recorded.iter().all(|it| it.token != token)) else {
            return Ok(());
        };
        if self.store.members().await?.iter().any(|it| it.id == old.id && it.report.is_some()) {
            let reason = format!("member {} {name:?} still responds at {endpoint}", old.id);
            return Err(
                Rejection::new(RejectionCode::AlreadyExists, Rule::I6, "name", reason).into()
            );
        }
        // A missing quorum can return, so the caller must retry.
        let removed = self.store.remove_member(old.id).await;
        removed.map_err(|error| LedgerError::Unavailable { reason: error.to_string() })?;
        info!(id = %old.id, name, "replacing a member that has lost its data");
        Ok(())
    }

    async fn admit(
        &self,
        node: NodeIdentity,
        request: JoinRequest,
    ) -> Result<JoinResponse, LedgerError> {
        let JoinRequest { token, name, endpoint } = request;
        if name != node.name {
            let reason = format!("is {name:?}, but the certificate is that of node {node}");
            let code = RejectionCode::PermissionDenied;
            return Err(Rejection::new(code, Rule::I8, "name", reason).into());
        }
        let token = token.try_into().map_err(|given: Vec<u8>| {
            let reason = format!("is {} bytes; must be 16", given.len());
            Rejection::new(RejectionCode::InvalidValue, Rule::R14, "token", reason)
        })?;
        // A member gets the whole ledger anyway.
        let backup_keys = self.backup_keys.encode().await?;
        self.remove_predecessor(token, &name, &endpoint).await?;
        let envelope = Envelope {
            signature: None,
            request_id: self.entropy.array(),
            actor: Actor { name: node.name, ..Actor::system() },
            entry_salt: self.entropy.array(),
            command: Command::AdmitLedgerMember { token, name, endpoint },
        };
        let member: LedgerMember = self.store.submit(envelope).await?.try_into()?;
        let LedgerMember { id, name, endpoint, .. } = member;
        self.store.add_learner(RaftPeer { id, name: name.clone(), endpoint }).await?;
        info!(%id, name, "member admitted");
        let members = self
            .store
            .peers()?
            .into_iter()
            .map(|RaftPeer { id, name, endpoint }| JoinedMember { id: id.0, endpoint, name });
        let origin = self.origin.clone();
        Ok(JoinResponse {
            origin,
            id: id.0,
            members: members.collect(),
            backup_key: backup_keys.to_vec(),
            configured_members: Vec::new(),
        })
    }
}

#[tonic::async_trait]
impl RaftService for RaftHandler {
    type ExchangeStream = BoxStream<'static, Result<ExchangeResponse, Status>>;

    async fn call(&self, request: Request<CallRequest>) -> Result<Response<CallResponse>, Status> {
        let sender = Sender::of(&request)?;
        let body = sender.deliver(&self.store()?, request.into_inner().body).await;
        let body = body.map_err(|fault| status_of(&fault))?;
        Ok(Response::new(CallResponse { body }))
    }

    async fn exchange(
        &self,
        request: Request<Streaming<ExchangeRequest>>,
    ) -> Result<Response<Self::ExchangeStream>, Status> {
        let sender = Sender::of(&request)?.into();
        Ok(Response::new(responses(self.store()?, sender, request.into_inner()).boxed()))
    }

    async fn compare_signed(
        &self,
        request: Request<CompareSignedRequest>,
    ) -> Result<Response<CompareSignedResponse>, Status> {
        let node = node_of(request.extensions(), &[NodeRole::Ledger])?;
        let checkpoints = self.checkpoints.read().clone().ok_or_else(starting)?;
        check_not_revoked(request.extensions(), &checkpoints.store().revocations())?;
        let checkpoint = checkpoints.compare(&node.name, &request.get_ref().checkpoint);
        let checkpoint = checkpoint.map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(CompareSignedResponse { checkpoint }))
    }

    async fn sign(&self, request: Request<SignRequest>) -> Result<Response<SignResponse>, Status> {
        let node = node_of(request.extensions(), &[NodeRole::Ledger])?;
        let checkpoints = self.checkpoints.read().clone().ok_or_else(starting)?;
        check_not_revoked(request.extensions(), &checkpoints.store().revocations())?;
        let signature = checkpoints.respond(&node.name, request.into_inner()).await;
        let signature = signature.map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(SignResponse { signature }))
    }

    async fn get_backup_key_id(
        &self,
        request: Request<GetBackupKeyIdRequest>,
    ) -> Result<Response<GetBackupKeyIdResponse>, Status> {
        let RaftPhase::Admitting(member) = self.phase.read().clone() else {
            return Err(starting());
        };
        check_not_revoked(request.extensions(), &member.store.revocations())?;
        let id = member.backup_keys.newest_id().await;
        let id = id.map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(GetBackupKeyIdResponse { id }))
    }

    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinResponse>, Status> {
        let node = node_of(request.extensions(), &[NodeRole::Ledger])?;
        let phase = self.phase.read().clone();
        let member = match phase {
            RaftPhase::Admitting(member) => member,
            RaftPhase::Empty(configured_members) => {
                return Ok(Response::new(JoinResponse {
                    configured_members,
                    ..Default::default()
                }));
            }
            RaftPhase::Starting | RaftPhase::Replicating(_) => return Err(starting()),
        };
        member.store.wait_until_current().await.map_err(|_| {
            let message = "the member has data, but reaches no majority; start the others with \
                           their volumes, and only if those are lost, restore a backup";
            WireError::new(custos_core::ErrorKind::Unavailable, message)
        })?;
        check_not_revoked(request.extensions(), &member.store.revocations())?;
        let joined = member.admit(node, request.into_inner()).await;
        Ok(Response::new(joined.map_err(|error| ledger_error_to_status(&error))?))
    }
}

/// The ledger node in the certificate of a caller.
struct Sender {
    name: String,
    caller: Extensions,
}

impl Sender {
    fn of<T>(request: &Request<T>) -> Result<Self, Status> {
        let caller = request.extensions().clone();
        Ok(Self { name: node_of(&caller, &[NodeRole::Ledger])?.name, caller })
    }

    /// The name is not enough, because a new member can have that of a removed one.
    async fn deliver(&self, store: &RaftStoreHandle, message: Bytes) -> Result<Bytes, PeerFault> {
        match check_not_revoked(&self.caller, &store.revocations()) {
            Ok(()) => store.receive(&self.name, message).await,
            Err(error) => store.receive_revoked(message, error.message).await,
        }
    }
}

fn responses(
    store: RaftStoreHandle,
    sender: Arc<Sender>,
    requests: Streaming<ExchangeRequest>,
) -> impl Stream<Item = Result<ExchangeResponse, Status>> {
    requests
        .map(move |request| {
            let (store, sender) = (store.clone(), sender.clone());
            async move {
                let ExchangeRequest { number, body } = request?;
                let (body, rejected) = match sender.deliver(&store, body).await {
                    Ok(body) => (body, None),
                    Err(fault) => (Bytes::new(), Some(fault.to_string())),
                };
                Ok(ExchangeResponse { number, body, rejected })
            }
        })
        .buffer_unordered(GROUP_CALLS_MAX)
}

fn status_of(fault: &PeerFault) -> Status {
    let reason = fault.to_string();
    match fault {
        PeerFault::Rejected { .. } => {
            WireError::from(Rejection::new(RejectionCode::InvalidState, Rule::I6, "group", reason))
        }
        PeerFault::Unreachable { .. } | PeerFault::Unknown { .. } => {
            WireError::new(custos_core::ErrorKind::Unavailable, reason)
        }
    }
    .into()
}
