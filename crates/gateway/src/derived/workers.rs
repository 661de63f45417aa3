//! The service for media workers. The gateway keeps no state for them: the ledger checks the
//! assignment for every read. Keys stay in the gateway, and a worker gets only plain bytes.

use std::time::Duration;

use custos_core::{
    Actor, ErrorKind, EvidenceId, Role, ViewSession,
    derived::{JobKind, ORIGINALS_MAX, SOURCE_READ_BYTES_MAX},
    limits::GRPC_MESSAGE_BYTES_MAX,
    search::{Search, SearchFilter},
};
use custos_ledger::{
    derived::{
        AddSibling, Assignment, AssignmentId, ClaimJob, DerivedOutcome, GetAssignment, GetPlan,
        IsClaimDue, UpdateJob,
    },
    maintenance::PROTOCOL_2,
};
use custos_remote::worker_of;
use custos_wire::{
    ProtoField, WireError,
    internal_v1::{
        AddSiblingRequest, AddSiblingResponse, AssignedJob, AssignedSource, ClaimJobRequest,
        ClaimJobResponse, ReadSourceRequest, ReadSourceResponse, StoreFileRequest,
        StoreFileResponse, UpdateJobRequest, UpdateJobResponse,
        worker_service_server::{WorkerService, WorkerServiceServer},
    },
};
use futures::{Stream, StreamExt};
use tokio::time::sleep;
use tonic::{Request, Response, Streaming};

use crate::{
    Gateway, GatewayError,
    playback::Content,
    services::{Reply, parse},
    upload::DerivedPart,
};

/// An upload ends within this time after its assignment.
const ASSIGNMENT_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// A viewer counts as waiting for this long after a request.
const VIEWER_WAIT: Duration = Duration::from_secs(10);

pub(crate) struct Workers(Gateway);

pub(crate) fn worker_service(gateway: Gateway) -> WorkerServiceServer<Workers> {
    WorkerServiceServer::new(Workers(gateway)).max_decoding_message_size(GRPC_MESSAGE_BYTES_MAX)
}

impl Gateway {
    async fn assignment(
        &self,
        worker: &Actor,
        id: AssignmentId,
    ) -> Result<Assignment, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        let found = self.read_as(worker, GetAssignment { id, now: self.cluster_time() }).await?;
        found.ok_or_else(|| GatewayError::unexpected("GetAssignment"))
    }

    /// Checks that a worker holds an assignment, and returns its original.
    pub(crate) async fn check_assignment(
        &self,
        worker: &Actor,
        assignment: &[u8],
    ) -> Result<EvidenceId, GatewayError> {
        Ok(self.assignment(worker, parse("assignment", assignment.to_vec())?).await?.id.original)
    }

    async fn assignment_ended(self, worker: Actor, id: AssignmentId) {
        while !self.assignment(&worker, id).await.is_err_and(|it| !it.kind().is_retryable()) {
            sleep(ASSIGNMENT_CHECK_INTERVAL).await;
        }
    }

    /// Returns other items of the same recorder. Those that are nearest in time come first, because
    /// the settings of a camera can change.
    async fn siblings(&self, id: EvidenceId) -> Result<Vec<EvidenceId>, GatewayError> {
        let system = Actor::system();
        let item = self.evidence(&system, id).await?;
        let descriptor = item.current_descriptor();
        let at = descriptor.captured_at.unwrap_or(item.sealed_at);
        let mut found = Vec::new();
        for (since, until) in [(None, Some(at)), (Some(at), None)] {
            let (recorder, kind) = (descriptor.recorder.clone(), Some(descriptor.kind));
            let filter = SearchFilter { recorder, kind, since, until, ..Default::default() };
            let search = Search {
                filter,
                oldest_first: since.is_some(),
                after: None,
                limit: ORIGINALS_MAX / 2,
            };
            let results = self.read_as(&system, search).await?.results;
            found.extend(results.into_iter().map(|it| it.evidence.evidence_id).enumerate());
        }
        found.sort_by_key(|(distance, _)| *distance);
        Ok(found.into_iter().map(|(_, id)| id).collect())
    }

    async fn assigned(
        &self,
        worker: &Actor,
        command: custos_ledger::Command,
    ) -> Result<Option<Assignment>, GatewayError> {
        Ok(Box::<DerivedOutcome>::try_from(self.submit(worker, command).await?)?.assignment)
    }
}

fn source_of(view: &ViewSession) -> AssignedSource {
    AssignedSource { evidence: view.record.evidence_id.to_string(), size: view.record.parts.size }
}

fn parts_of(
    messages: Streaming<StoreFileRequest>,
) -> impl Stream<Item = Result<DerivedPart, GatewayError>> {
    messages.map(|message| {
        let StoreFileRequest { data, derivation, blake3, .. } = message.map_err(WireError::from)?;
        Ok(match parse("derivation", derivation)? {
            Some(derivation) => DerivedPart::End(derivation, Some(parse("blake3", blake3)?)),
            None => DerivedPart::Data(data),
        })
    })
}

#[tonic::async_trait]
impl WorkerService for Workers {
    async fn claim_job(&self, request: Request<ClaimJobRequest>) -> Reply<ClaimJobResponse> {
        let (worker, request, gateway) = (worker_of(&request)?, request.into_inner(), &self.0);
        gateway.check_cluster_has(PROTOCOL_2).await?;
        let mut claim = ClaimJob {
            nonce: gateway.inner.deps.entropy.array(),
            host: request.host,
            kinds: parse("kinds", request.kinds)?,
            problems: request.problems,
            requested: parse("requested", request.requested)?,
            background: parse("background", request.background)?,
            lease_seconds: request.lease_seconds,
        };
        // A worker in this process can show its preview only to the viewers of this gateway, so it leaves
        // new requests of other gateways to their workers.
        let has_viewer =
            gateway.inner.job_requested_at.lock().is_some_and(|it| it.elapsed() < VIEWER_WAIT);
        if worker.role == Role::System && !has_viewer {
            claim.requested.retain(|it| *it != JobKind::ViewingCopy);
        }
        let is_due = IsClaimDue { claim: claim.clone(), now: gateway.cluster_time() };
        if !gateway.read_as(&worker, is_due).await? {
            return Ok(Response::new(ClaimJobResponse { job: None }));
        }
        let (assigned, mut plan) = (gateway.assigned(&worker, claim.into()).await?, String::new());
        let has_plan = |kind: JobKind| kind.is_for_redaction() || kind == JobKind::ViewingCopy;
        if let Some(it) = assigned.as_ref().filter(|it| has_plan(it.kind)) {
            plan = gateway
                .read_as(&worker, GetPlan { id: it.id, now: gateway.cluster_time() })
                .await?;
        }
        let job = assigned.map(|it| AssignedJob {
            assignment: it.id.to_proto(),
            kind: it.kind.to_proto(),
            original: Some(source_of(&it.original)),
            is_requested: it.is_requested,
            stored: it.stored.to_proto(),
            plan: plan.into_bytes(),
        });
        Ok(Response::new(ClaimJobResponse { job }))
    }

    async fn update_job(&self, request: Request<UpdateJobRequest>) -> Reply<UpdateJobResponse> {
        let worker = worker_of(&request)?;
        let UpdateJobRequest { assignment, state, percent, code, detail } = request.into_inner();
        let (assignment, state) = (parse("assignment", assignment)?, parse("state", state)?);
        self.0.check_cluster_has(PROTOCOL_2).await?;
        self.0
            .submit(&worker, UpdateJob { assignment, state, percent, code, detail }.into())
            .await?;
        Ok(Response::new(UpdateJobResponse {}))
    }

    async fn add_sibling(&self, request: Request<AddSiblingRequest>) -> Reply<AddSiblingResponse> {
        let worker = worker_of(&request)?;
        let assignment = parse("assignment", request.into_inner().assignment)?;
        let original = self.0.assignment(&worker, assignment).await?.id.original;
        let command = AddSibling { assignment, candidates: self.0.siblings(original).await? };
        let assigned = self.0.assigned(&worker, command.into()).await?;
        let sibling = assigned.and_then(|it| it.siblings.last().map(source_of));
        Ok(Response::new(AddSiblingResponse { sibling }))
    }

    async fn read_source(&self, request: Request<ReadSourceRequest>) -> Reply<ReadSourceResponse> {
        let worker = worker_of(&request)?;
        let ReadSourceRequest { assignment, evidence, offset, length } = request.into_inner();
        let id: EvidenceId = parse("evidence", evidence)?;
        let assigned = self.0.assignment(&worker, parse("assignment", assignment)?).await?;
        let mut sources = [assigned.original].into_iter().chain(assigned.siblings);
        let view = sources.find(|it| it.record.evidence_id == id).ok_or_else(|| {
            WireError::new(
                ErrorKind::PermissionDenied,
                format!("{id} is not part of this assignment"),
            )
        })?;
        let (size, end) = (view.record.parts.size, offset.saturating_add(length.into()));
        if length > SOURCE_READ_BYTES_MAX || end > size {
            let reason =
                format!("must be at most {SOURCE_READ_BYTES_MAX}, and end within {size} bytes");
            return Err(WireError::invalid("length", reason).into());
        }
        let mut data = Vec::with_capacity(length as usize);
        Content::open(self.0.for_client(&worker), view).await?.read(offset..end, &mut data).await?;
        Ok(Response::new(ReadSourceResponse { data }))
    }

    async fn store_file(
        &self,
        request: Request<Streaming<StoreFileRequest>>,
    ) -> Reply<StoreFileResponse> {
        let (worker, mut messages) = (worker_of(&request)?, request.into_inner());
        let first = messages.message().await?.unwrap_or_default();
        let (id, kind) = (parse("assignment", first.assignment)?, parse("kind", first.kind)?);
        let gateway = self.0.for_client(&worker);
        let original = gateway.assignment(&worker, id).await?.id.original;
        // The task aborts the upload even if the worker is gone.
        let stored = tokio::spawn(async move {
            let upload = gateway.open_derived(&worker, original, kind, Some(id)).await?;
            let parts = parts_of(messages).take_until(gateway.assignment_ended(worker, id));
            upload.receive_derived(original, parts).await
        });
        stored.await.map_err(GatewayError::internal)??;
        Ok(Response::new(StoreFileResponse {}))
    }
}
