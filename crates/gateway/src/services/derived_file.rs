use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        GetMediaStatusRequest, GetMediaStatusResponse, ListDerivedFilesRequest,
        ListDerivedFilesResponse, RequestJobRequest, RequestJobResponse,
        derived_file_service_server::DerivedFileService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, parse};

#[tonic::async_trait]
impl DerivedFileService for Api {
    async fn list_derived_files(
        &self,
        request: Request<ListDerivedFilesRequest>,
    ) -> Reply<ListDerivedFilesResponse> {
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let id = parse("evidence", request.evidence)?;
        let found = self.gateway.derivatives_of(&reader, id, request.grant.as_deref()).await?;
        Ok(Response::new(ListDerivedFilesResponse { derivatives: Some(found.to_proto()) }))
    }

    async fn request_job(&self, request: Request<RequestJobRequest>) -> Reply<RequestJobResponse> {
        let actor = actor_of(&request)?;
        let RequestJobRequest { evidence, kind, grant, retry } = request.into_inner();
        let (id, kind) = (parse("evidence", evidence)?, parse("kind", kind)?);
        let found = self.gateway.request_job(&actor, id, kind, grant.as_deref(), retry).await?;
        Ok(Response::new(RequestJobResponse { derivatives: Some(found.to_proto()) }))
    }

    async fn get_media_status(
        &self,
        request: Request<GetMediaStatusRequest>,
    ) -> Reply<GetMediaStatusResponse> {
        actor_of(&request)?;
        let status = Some(self.gateway.media_status().await?.to_proto());
        Ok(Response::new(GetMediaStatusResponse { status }))
    }
}
