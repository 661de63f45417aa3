use custos_core::ErrorKind;
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        AttributeEvidenceRequest, AttributeEvidenceResponse, GetAttributionRequest,
        GetAttributionResponse, RejectAttributionRequest, RejectAttributionResponse,
        attribution_service_server::AttributionService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, parse};
use crate::GatewayError;

#[tonic::async_trait]
impl AttributionService for Api {
    async fn get_attribution(
        &self,
        request: Request<GetAttributionRequest>,
    ) -> Reply<GetAttributionResponse> {
        let reader = actor_of(&request)?;
        let id = parse("evidence", request.into_inner().evidence)?;
        let found = self.gateway.attribution(&reader, id).await?;
        let message = "this is available when all servers of the cluster are upgraded";
        let found =
            found.ok_or_else(|| GatewayError::new(ErrorKind::FailedPrecondition, message))?;
        Ok(Response::new(GetAttributionResponse { attribution: Some(found.to_proto()) }))
    }

    async fn attribute_evidence(
        &self,
        request: Request<AttributeEvidenceRequest>,
    ) -> Reply<AttributeEvidenceResponse> {
        self.execute(request).await
    }

    async fn reject_attribution(
        &self,
        request: Request<RejectAttributionRequest>,
    ) -> Reply<RejectAttributionResponse> {
        self.execute(request).await
    }
}
