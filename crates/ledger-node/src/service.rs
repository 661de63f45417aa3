use std::sync::Arc;

use custos_core::{
    Actor, Epoch, LedgerMemberId, NodeRole, Rejection, RejectionCode, Rule,
    limits::GRPC_MESSAGE_BYTES_MAX,
};
use custos_ledger::{Command, Envelope, GetClusterMap, Query, maintenance::MaintenanceCommand};
use custos_ports::{Ledger, LedgerError, LedgerExt};
use custos_remote::{
    access::{self, Authorized},
    check_not_revoked,
    failure::ledger_error_to_status,
    node_of,
};
use custos_wire::{
    ProtoField, WireError,
    internal_v1::{
        BackupRequest, BackupResponse, ListMembersRequest, ListMembersResponse, QueryRequest,
        QueryResponse, RemoveMemberRequest, RemoveMemberResponse, SubmitRequest, SubmitResponse,
        TransferLeadershipRequest, TransferLeadershipResponse,
        ledger_service_server::{LedgerService, LedgerServiceServer},
    },
};
use futures::{StreamExt, stream::BoxStream};
use tonic::{Code, Extensions, Request, Response, Status};

use crate::RaftAdmin;

/// Serves the ledger and its Raft group to the nodes of the cluster.
///
/// Gateways send commands of the users that they have authenticated, so the actor of their commands
/// is not checked here. Storage nodes act only for themselves.
pub struct LedgerHandler {
    ledger: Arc<dyn Ledger>,
    group: RaftAdmin,
    origin: String,
}

impl LedgerHandler {
    /// Serves `ledger` and its `group`. `origin` is the origin line of the cluster's custody log.
    #[must_use]
    pub fn new(ledger: Arc<dyn Ledger>, group: RaftAdmin, origin: String) -> Self {
        Self { ledger, group, origin }
    }

    /// Returns the service for a tonic router. It rejects revoked nodes.
    #[must_use]
    pub fn into_server(self) -> Authorized<LedgerServiceServer<Self>> {
        let store = self.group.store.clone();
        let server = LedgerServiceServer::new(self);
        Authorized::new(server.max_decoding_message_size(GRPC_MESSAGE_BYTES_MAX), move || {
            store.revocations()
        })
    }

    /// Checks that the caller may submit a command. A node is the actor of what it reports itself,
    /// and a gateway cannot upload or read back in the name of another.
    /// The commands of a storage node must be about that node.
    async fn check_submitter(
        &self,
        caller: &Extensions,
        envelope: &mut Envelope,
    ) -> Result<(), Status> {
        let node = node_of(caller, access::submitters(&envelope.command))?;
        // The caller can have started the request before its revocation.
        check_not_revoked(caller, &self.group.store.revocations())?;
        let is_report = match &envelope.command {
            Command::Maintenance(it) => !matches!(
                **it,
                MaintenanceCommand::ChargeUpload(_) | MaintenanceCommand::ReportStation(_)
            ),
            other => matches!(other, Command::AdoptKey { .. } | Command::RecordRejection { .. }),
        };
        if is_report || node.role == NodeRole::Storage {
            envelope.actor = Actor { name: node.name.clone(), ..Actor::system() };
        }
        match &mut envelope.command {
            Command::OpenUpload { gateway, .. } => gateway.clone_from(&node.name),
            Command::Seal { written, .. } => written.gateway.clone_from(&node.name),
            Command::ConfirmReadBack(read) => read.gateway.clone_from(&node.name),
            _ => {}
        }
        if node.role != NodeRole::Storage {
            return Ok(());
        }
        let map = self.ledger.read(GetClusterMap { newer_than: Epoch(0) }).await;
        let map = map.map_err(|error| ledger_error_to_status(&error))?;
        if access::is_about_own_node(&map.unwrap_or_default(), &node.name, &envelope.command) {
            return Ok(());
        }
        let reason = format!(
            "is that of node {node}, but the command is about another node; issue a certificate \
             with the name of the node"
        );
        let code = RejectionCode::PermissionDenied;
        Err(rejected(Rejection::new(code, Rule::I8, "client_certificate", reason)))
    }

    /// Rejects callers of another cluster. A new caller does not know its cluster yet and sends no
    /// origin.
    fn check_origin(&self, given: &str) -> Result<(), Status> {
        if given.is_empty() || given == self.origin {
            return Ok(());
        }
        let reason = format!(
            "the ledger belongs to cluster {}, but the caller to {given:?}; check the ledger \
             endpoints in the caller's configuration, and that the ledger's volumes are mounted",
            self.origin
        );
        Err(rejected(Rejection::new(RejectionCode::InvalidState, Rule::R14, "origin", reason)))
    }
}

#[tonic::async_trait]
impl LedgerService for LedgerHandler {
    type BackupStream = BoxStream<'static, Result<BackupResponse, Status>>;

    async fn backup(
        &self,
        request: Request<BackupRequest>,
    ) -> Result<Response<Self::BackupStream>, Status> {
        let BackupRequest { backup, origin } = request.into_inner();
        self.check_origin(&origin)?;
        let parts = self.group.backup(&backup.unwrap_or_default().known_files).await;
        let parts = parts.map_err(|error| ledger_error_to_status(&error))?;
        let parts = parts.map(|part| match part {
            Ok(part) => Ok(BackupResponse { part: Some(part) }),
            Err(error) => Err(ledger_error_to_status(&error)),
        });
        Ok(Response::new(parts.boxed()))
    }

    async fn submit(
        &self,
        request: Request<SubmitRequest>,
    ) -> Result<Response<SubmitResponse>, Status> {
        let (_, caller, SubmitRequest { envelope, origin }) = request.into_parts();
        self.check_origin(&origin)?;
        let mut envelope = envelope_of(&envelope)?;
        if let Err(status) = self.check_submitter(&caller, &mut envelope).await {
            if status.code() == Code::PermissionDenied {
                access::record_rejection(&caller, envelope.command.evidence_id()).await;
            }
            return Err(status);
        }
        let outcome = self.ledger.submit(envelope).await;
        let outcome = outcome.map_err(|error| ledger_error_to_status(&error))?.encode();
        Ok(Response::new(SubmitResponse { outcome }))
    }

    async fn query(
        &self,
        request: Request<QueryRequest>,
    ) -> Result<Response<QueryResponse>, Status> {
        let (_, caller, QueryRequest { query, origin }) = request.into_parts();
        self.check_origin(&origin)?;
        let query = Query::decode(&query)
            .map_err(|error| WireError::invalid("query", with_source(&error)))?;
        if let Err(error) = node_of(&caller, access::readers(&query)) {
            access::record_rejection(&caller, None).await;
            return Err(error.into());
        }
        let response = self.ledger.query(query).await;
        let response = response.map_err(|error| ledger_error_to_status(&error))?.encode();
        let members = self.group.size().map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(QueryResponse { response, members }))
    }

    async fn list_members(
        &self,
        request: Request<ListMembersRequest>,
    ) -> Result<Response<ListMembersResponse>, Status> {
        self.check_origin(&request.get_ref().origin)?;
        let members = self.group.members().await;
        let members = members.map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(ListMembersResponse { members: members.to_proto() }))
    }

    async fn remove_member(
        &self,
        request: Request<RemoveMemberRequest>,
    ) -> Result<Response<RemoveMemberResponse>, Status> {
        let RemoveMemberRequest { envelope, origin } = request.into_inner();
        self.check_origin(&origin)?;
        let removed = self.group.remove(envelope_of(&envelope)?).await;
        removed.map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(RemoveMemberResponse {}))
    }

    async fn transfer_leadership(
        &self,
        request: Request<TransferLeadershipRequest>,
    ) -> Result<Response<TransferLeadershipResponse>, Status> {
        let TransferLeadershipRequest { id, origin } = request.into_inner();
        self.check_origin(&origin)?;
        let led = self.group.lead(LedgerMemberId(id)).await;
        led.map_err(|error| ledger_error_to_status(&error))?;
        Ok(Response::new(TransferLeadershipResponse {}))
    }
}

fn envelope_of(bytes: &[u8]) -> Result<Envelope, Status> {
    Envelope::check_size(bytes).map_err(rejected)?;
    let envelope = Envelope::decode(bytes)
        .map_err(|error| WireError::invalid("envelope", with_source(&error)))?;
    Ok(envelope)
}

fn rejected(rejection: Rejection) -> Status {
    ledger_error_to_status(&LedgerError::Rejected(rejection))
}

fn with_source(error: &dyn std::error::Error) -> String {
    match error.source() {
        Some(source) => format!("{error}: {source}"),
        None => error.to_string(),
    }
}
