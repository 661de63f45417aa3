use custos_wire::v1::{
    ApproveGrantRequest, ApproveGrantResponse, CreateGrantRequest, CreateGrantResponse,
    DenyGrantRequest, DenyGrantResponse, GetGrantRequest, GetGrantResponse, ListGrantsRequest,
    ListGrantsResponse, RecordGrantArrivalRequest, RecordGrantArrivalResponse, RevokeGrantRequest,
    RevokeGrantResponse, grant_service_server::GrantService,
};
use tonic::Request;

use super::{Api, Reply};

#[tonic::async_trait]
impl GrantService for Api {
    async fn create_grant(
        &self,
        request: Request<CreateGrantRequest>,
    ) -> Reply<CreateGrantResponse> {
        self.execute(request).await
    }

    async fn record_grant_arrival(
        &self,
        request: Request<RecordGrantArrivalRequest>,
    ) -> Reply<RecordGrantArrivalResponse> {
        self.execute(request).await
    }

    async fn get_grant(&self, request: Request<GetGrantRequest>) -> Reply<GetGrantResponse> {
        self.get(request).await
    }

    async fn list_grants(&self, request: Request<ListGrantsRequest>) -> Reply<ListGrantsResponse> {
        self.list(request).await
    }

    async fn approve_grant(
        &self,
        request: Request<ApproveGrantRequest>,
    ) -> Reply<ApproveGrantResponse> {
        self.execute(request).await
    }

    async fn deny_grant(&self, request: Request<DenyGrantRequest>) -> Reply<DenyGrantResponse> {
        self.execute(request).await
    }

    async fn revoke_grant(
        &self,
        request: Request<RevokeGrantRequest>,
    ) -> Reply<RevokeGrantResponse> {
        self.execute(request).await
    }
}
