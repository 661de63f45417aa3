use custos_core::{feed::Feed, records::CaseName};
use custos_remote::actor_of;
use custos_wire::ProtoField;
use custos_wire::v1::{
    ArchiveCaseRequest, ArchiveCaseResponse, ChangeCaseStageRequest, ChangeCaseStageResponse,
    ClassifyCaseRequest, ClassifyCaseResponse, CloseCaseRequest, CloseCaseResponse,
    CreateCaseRequest, CreateCaseResponse, CreateLegalReviewRequest, CreateLegalReviewResponse,
    GetCaseReportRequest, GetCaseReportResponse, GetCaseRequest, GetCaseResponse, ListCasesRequest,
    ListCasesResponse, MarkCaseMajorRequest, MarkCaseMajorResponse, ReopenCaseRequest,
    ReopenCaseResponse, SetCasePartiesRequest, SetCasePartiesResponse, UpdateCaseRequest,
    UpdateCaseResponse, WatchCasesRequest, WatchCasesResponse, case_service_server::CaseService,
};
use tonic::{Request, Response};

use super::{Api, Replies, Reply};

#[tonic::async_trait]
impl CaseService for Api {
    type WatchCasesStream = Replies<WatchCasesResponse>;

    async fn watch_cases(
        &self,
        request: Request<WatchCasesRequest>,
    ) -> Reply<Self::WatchCasesStream> {
        self.watch(actor_of(&request)?, Feed::Cases, request.into_inner().position).await
    }

    async fn create_case(&self, request: Request<CreateCaseRequest>) -> Reply<CreateCaseResponse> {
        self.execute(request).await
    }

    async fn get_case(&self, request: Request<GetCaseRequest>) -> Reply<GetCaseResponse> {
        self.get(request).await
    }

    async fn list_cases(&self, request: Request<ListCasesRequest>) -> Reply<ListCasesResponse> {
        self.list(request).await
    }

    async fn update_case(&self, request: Request<UpdateCaseRequest>) -> Reply<UpdateCaseResponse> {
        self.execute(request).await
    }

    async fn change_case_stage(
        &self,
        request: Request<ChangeCaseStageRequest>,
    ) -> Reply<ChangeCaseStageResponse> {
        self.execute(request).await
    }

    async fn close_case(&self, request: Request<CloseCaseRequest>) -> Reply<CloseCaseResponse> {
        self.execute(request).await
    }

    async fn archive_case(
        &self,
        request: Request<ArchiveCaseRequest>,
    ) -> Reply<ArchiveCaseResponse> {
        self.execute(request).await
    }

    async fn reopen_case(&self, request: Request<ReopenCaseRequest>) -> Reply<ReopenCaseResponse> {
        self.execute(request).await
    }

    async fn classify_case(
        &self,
        request: Request<ClassifyCaseRequest>,
    ) -> Reply<ClassifyCaseResponse> {
        self.execute(request).await
    }

    async fn set_case_parties(
        &self,
        request: Request<SetCasePartiesRequest>,
    ) -> Reply<SetCasePartiesResponse> {
        self.execute(request).await
    }

    async fn mark_case_major(
        &self,
        request: Request<MarkCaseMajorRequest>,
    ) -> Reply<MarkCaseMajorResponse> {
        self.execute(request).await
    }

    async fn create_legal_review(
        &self,
        request: Request<CreateLegalReviewRequest>,
    ) -> Reply<CreateLegalReviewResponse> {
        self.execute(request).await
    }

    async fn get_case_report(
        &self,
        request: Request<GetCaseReportRequest>,
    ) -> Reply<GetCaseReportResponse> {
        let reader = actor_of(&request)?;
        let query = CaseName { case: request.into_inner().case };
        let report = self.gateway.read_as(&reader, query).await?;
        let recordings = self.gateway.case_recordings(&reader, &report.case).await?.to_proto();
        Ok(Response::new(GetCaseReportResponse { report: Some(report.to_proto()), recordings }))
    }
}
