use custos_core::records::{RecordKind, RecordsPolicy};
use custos_ledger::GetRetentionStatus;
use custos_remote::actor_of;
use custos_wire::v1::{
    ApproveDispositionRequest, ApproveDispositionResponse, CancelDispositionRequest,
    CancelDispositionResponse, CreateDispositionRequest, CreateDispositionResponse,
    CreateHoldRequest, CreateHoldResponse, ExecuteDispositionRequest, ExecuteDispositionResponse,
    ExtendRetentionRequest, ExtendRetentionResponse, GetDestructionRecordRequest,
    GetDestructionRecordResponse, GetDispositionRequest, GetDispositionResponse, GetHoldRequest,
    GetHoldResponse, GetPolicyRequest, GetPolicyResponse, GetRetentionStatusRequest,
    GetRetentionStatusResponse, ListDispositionsRequest, ListDispositionsResponse,
    ListHoldsRequest, ListHoldsResponse, ReleaseHoldRequest, ReleaseHoldResponse,
    ReportInvalidPolicyRequest, ReportInvalidPolicyResponse, ReviewHoldRequest, ReviewHoldResponse,
    UpdatePolicyRequest, UpdatePolicyResponse, UpdatePolicySettingsRequest,
    UpdatePolicySettingsResponse, retention_service_server::RetentionService,
};
use custos_wire::{ProtoField, Resource, v1};
use tonic::{Request, Response};

use super::{Api, Reply, parse};

#[tonic::async_trait]
impl RetentionService for Api {
    async fn get_policy(&self, request: Request<GetPolicyRequest>) -> Reply<GetPolicyResponse> {
        let reader = actor_of(&request)?;
        let policy = self.gateway.record(&reader, RecordKind::Policy, RecordsPolicy::ID).await?;
        let policy = v1::RecordsPolicy::from_revision(&policy);
        let settings = self.gateway.settings().await?.unwrap_or_default().to_proto();
        Ok(Response::new(GetPolicyResponse { policy, settings }))
    }

    async fn update_policy(
        &self,
        request: Request<UpdatePolicyRequest>,
    ) -> Reply<UpdatePolicyResponse> {
        self.execute(request).await
    }

    async fn update_policy_settings(
        &self,
        request: Request<UpdatePolicySettingsRequest>,
    ) -> Reply<UpdatePolicySettingsResponse> {
        self.execute(request).await
    }

    async fn report_invalid_policy(
        &self,
        request: Request<ReportInvalidPolicyRequest>,
    ) -> Reply<ReportInvalidPolicyResponse> {
        self.execute(request).await
    }

    async fn get_retention_status(
        &self,
        request: Request<GetRetentionStatusRequest>,
    ) -> Reply<GetRetentionStatusResponse> {
        let reader = actor_of(&request)?;
        let query = GetRetentionStatus(parse("evidence", request.into_inner().evidence)?);
        let status = self.gateway.read_as(&reader, query).await?;
        Ok(Response::new(GetRetentionStatusResponse { status: Some(status.to_proto()) }))
    }

    async fn extend_retention(
        &self,
        request: Request<ExtendRetentionRequest>,
    ) -> Reply<ExtendRetentionResponse> {
        self.execute(request).await
    }

    async fn create_hold(&self, request: Request<CreateHoldRequest>) -> Reply<CreateHoldResponse> {
        self.execute(request).await
    }

    async fn get_hold(&self, request: Request<GetHoldRequest>) -> Reply<GetHoldResponse> {
        self.get(request).await
    }

    async fn list_holds(&self, request: Request<ListHoldsRequest>) -> Reply<ListHoldsResponse> {
        self.list(request).await
    }

    async fn review_hold(&self, request: Request<ReviewHoldRequest>) -> Reply<ReviewHoldResponse> {
        self.execute(request).await
    }

    async fn request_hold_release(
        &self,
        request: Request<v1::RequestHoldReleaseRequest>,
    ) -> Reply<v1::RequestHoldReleaseResponse> {
        self.execute(request).await
    }

    async fn release_hold(
        &self,
        request: Request<ReleaseHoldRequest>,
    ) -> Reply<ReleaseHoldResponse> {
        self.execute(request).await
    }

    async fn create_disposition(
        &self,
        request: Request<CreateDispositionRequest>,
    ) -> Reply<CreateDispositionResponse> {
        self.execute(request).await
    }

    async fn get_disposition(
        &self,
        request: Request<GetDispositionRequest>,
    ) -> Reply<GetDispositionResponse> {
        self.get(request).await
    }

    async fn list_dispositions(
        &self,
        request: Request<ListDispositionsRequest>,
    ) -> Reply<ListDispositionsResponse> {
        self.list(request).await
    }

    async fn approve_disposition(
        &self,
        request: Request<ApproveDispositionRequest>,
    ) -> Reply<ApproveDispositionResponse> {
        self.execute(request).await
    }

    async fn cancel_disposition(
        &self,
        request: Request<CancelDispositionRequest>,
    ) -> Reply<CancelDispositionResponse> {
        self.execute(request).await
    }

    async fn execute_disposition(
        &self,
        request: Request<ExecuteDispositionRequest>,
    ) -> Reply<ExecuteDispositionResponse> {
        self.execute(request).await
    }

    async fn get_destruction_record(
        &self,
        request: Request<GetDestructionRecordRequest>,
    ) -> Reply<GetDestructionRecordResponse> {
        let reader = actor_of(&request)?;
        let evidence = parse("evidence", request.into_inner().evidence)?;
        let record = self.gateway.destruction_record(&reader, evidence).await?;
        Ok(Response::new(GetDestructionRecordResponse { record: Some(record.to_proto()) }))
    }
}
