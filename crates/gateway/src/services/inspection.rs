use custos_core::records::RecordName;
use custos_ledger::{inspections::GetZone, maintenance::PROTOCOL_2};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, WireError, parse_request_id,
    v1::{
        GetInspectionsRequest, GetInspectionsResponse, GetZoneRequest, GetZoneResponse,
        ReinspectEvidenceRequest, ReinspectEvidenceResponse, SetZoneRequest, SetZoneResponse,
        inspection_service_server::InspectionService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, parse};

#[tonic::async_trait]
impl InspectionService for Api {
    async fn get_inspections(
        &self,
        request: Request<GetInspectionsRequest>,
    ) -> Reply<GetInspectionsResponse> {
        let reader = actor_of(&request)?;
        let id = parse("evidence", request.into_inner().evidence)?;
        let inspections = self.gateway.inspections(&reader, id).await?.to_proto();
        Ok(Response::new(GetInspectionsResponse { inspections }))
    }

    async fn reinspect_evidence(
        &self,
        request: Request<ReinspectEvidenceRequest>,
    ) -> Reply<ReinspectEvidenceResponse> {
        let (actor, gateway) = (actor_of(&request)?, self.signed(&request));
        let ReinspectEvidenceRequest { request_id, evidence, reason } = request.into_inner();
        let request_id = parse_request_id(&request_id).map_err(WireError::from)?;
        let id = parse("evidence", evidence)?;
        let log_index = gateway.reinspect(&actor, request_id, id, reason).await?;
        let all = gateway.inspections(&actor, id).await?;
        let changed = all.iter().any(|it| it.log_index == log_index);
        Ok(Response::new(ReinspectEvidenceResponse { inspections: all.to_proto(), changed }))
    }

    async fn get_zone(&self, request: Request<GetZoneRequest>) -> Reply<GetZoneResponse> {
        let reader = actor_of(&request)?;
        let GetZoneRequest { kind, id } = request.into_inner();
        let name = RecordName { kind: parse("kind", kind)?, id };
        self.gateway.check_cluster_has(PROTOCOL_2).await?;
        let zone = self.gateway.read_as(&reader, GetZone(name)).await?;
        Ok(Response::new(GetZoneResponse { zone: Some(zone.to_proto()) }))
    }

    async fn set_zone(&self, request: Request<SetZoneRequest>) -> Reply<SetZoneResponse> {
        self.execute(request).await
    }
}
