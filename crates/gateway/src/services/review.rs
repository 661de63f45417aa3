use custos_core::{Rejection, RejectionCode, Rule, records::SampleName};
use custos_ledger::tokens::{GetPermissions, Permission};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, WireError,
    v1::{
        CloseFindingRequest, CloseFindingResponse, CreateFindingRequest, CreateFindingResponse,
        CreateReviewRequest, CreateReviewResponse, CreateSampleRequest, CreateSampleResponse,
        GetFindingRequest, GetFindingResponse, GetSampleReportRequest, GetSampleReportResponse,
        ListFindingsRequest, ListFindingsResponse, ListReviewsRequest, ListReviewsResponse,
        ListSamplesRequest, ListSamplesResponse, ReplyToFindingRequest, ReplyToFindingResponse,
        review_service_server::ReviewService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, parse};

#[tonic::async_trait]
impl ReviewService for Api {
    async fn create_sample(
        &self,
        request: Request<CreateSampleRequest>,
    ) -> Reply<CreateSampleResponse> {
        self.execute(request).await
    }

    async fn list_samples(
        &self,
        request: Request<ListSamplesRequest>,
    ) -> Reply<ListSamplesResponse> {
        self.list(request).await
    }

    async fn create_review(
        &self,
        request: Request<CreateReviewRequest>,
    ) -> Reply<CreateReviewResponse> {
        self.execute(request).await
    }

    async fn list_reviews(
        &self,
        request: Request<ListReviewsRequest>,
    ) -> Reply<ListReviewsResponse> {
        // An empty list would say that there is no review.
        let evidence_id = Some(parse("evidence", request.get_ref().evidence.clone())?);
        let query = GetPermissions { org_unit: None, evidence_id };
        if !self
            .gateway
            .read_as(&actor_of(&request)?, query)
            .await?
            .contains(&Permission::Supervise)
        {
            let reason = format!("may not {}", Permission::Supervise);
            let rejection =
                Rejection::new(RejectionCode::PermissionDenied, Rule::R23, "role", reason);
            return Err(WireError::from(rejection).into());
        }
        self.list(request).await
    }

    async fn create_finding(
        &self,
        request: Request<CreateFindingRequest>,
    ) -> Reply<CreateFindingResponse> {
        self.execute(request).await
    }

    async fn get_finding(&self, request: Request<GetFindingRequest>) -> Reply<GetFindingResponse> {
        self.get(request).await
    }

    async fn list_findings(
        &self,
        request: Request<ListFindingsRequest>,
    ) -> Reply<ListFindingsResponse> {
        self.list(request).await
    }

    async fn reply_to_finding(
        &self,
        request: Request<ReplyToFindingRequest>,
    ) -> Reply<ReplyToFindingResponse> {
        self.execute(request).await
    }

    async fn close_finding(
        &self,
        request: Request<CloseFindingRequest>,
    ) -> Reply<CloseFindingResponse> {
        self.execute(request).await
    }

    async fn get_sample_report(
        &self,
        request: Request<GetSampleReportRequest>,
    ) -> Reply<GetSampleReportResponse> {
        let reader = actor_of(&request)?;
        let query = SampleName { sample: request.into_inner().sample };
        let report = self.gateway.read_as(&reader, query).await?;
        Ok(Response::new(GetSampleReportResponse { report: Some(report.to_proto()) }))
    }
}
