use custos_ledger::{GetCopyFailures, maintenance::PROTOCOL_2};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        GetCopyFailuresRequest, GetCopyFailuresResponse, RecordMediumFailureRequest,
        RecordMediumFailureResponse, copy_service_server::CopyService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply};

#[tonic::async_trait]
impl CopyService for Api {
    async fn record_medium_failure(
        &self,
        request: Request<RecordMediumFailureRequest>,
    ) -> Reply<RecordMediumFailureResponse> {
        self.execute(request).await
    }

    async fn get_copy_failures(
        &self,
        request: Request<GetCopyFailuresRequest>,
    ) -> Reply<GetCopyFailuresResponse> {
        let reader = actor_of(&request)?;
        if self.gateway.protocol().await? < PROTOCOL_2 {
            return Ok(Response::new(GetCopyFailuresResponse::default()));
        }
        let query = GetCopyFailures(request.into_inner().copies);
        let failures = self.gateway.read_as(&reader, query).await?.to_proto();
        Ok(Response::new(GetCopyFailuresResponse { failures }))
    }
}
