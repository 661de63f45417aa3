use custos_core::ErrorKind;
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        IncludeNotesRequest, IncludeNotesResponse, PreviewPackageRequest, PreviewPackageResponse,
        package_service_server::PackageService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply};
use crate::GatewayError;

#[tonic::async_trait]
impl PackageService for Api {
    async fn preview_package(
        &self,
        request: Request<PreviewPackageRequest>,
    ) -> Reply<PreviewPackageResponse> {
        let reader = actor_of(&request)?;
        let found = self.gateway.preview_package(&reader, &request.get_ref().grant).await?;
        let message = "packages have all notes until all servers of the cluster are upgraded";
        let found = found.ok_or_else(|| GatewayError::new(ErrorKind::Invalid, message))?;
        Ok(Response::new(found.to_proto()))
    }

    async fn include_notes(
        &self,
        request: Request<IncludeNotesRequest>,
    ) -> Reply<IncludeNotesResponse> {
        self.execute(request).await
    }
}
