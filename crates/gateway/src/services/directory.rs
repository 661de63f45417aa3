use custos_core::{Rejection, RejectionCode, Rule};
use custos_ledger::preview::PreviewImport;
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, WireError,
    v1::{
        CheckReferencesRequest, CheckReferencesResponse, GetOrgUnitRequest, GetOrgUnitResponse,
        GetPersonRequest, GetPersonResponse, GetRecorderRequest, GetRecorderResponse,
        GetStationRequest, GetStationResponse, IssueCertificateRequest, IssueCertificateResponse,
        ListOrgUnitsRequest, ListOrgUnitsResponse, ListPersonsRequest, ListPersonsResponse,
        ListRecordersRequest, ListRecordersResponse, ListStationsRequest, ListStationsResponse,
        PreviewImportRequest, PreviewImportResponse, UpdateOrgUnitRequest, UpdateOrgUnitResponse,
        UpdatePersonRequest, UpdatePersonResponse, UpdateRecorderRequest, UpdateRecorderResponse,
        UpdateStationRequest, UpdateStationResponse, directory_service_server::DirectoryService,
    },
};
use tonic::{Request, Response};
use tracing::{Instrument, info_span};

use super::{Api, Reply, parse};

#[tonic::async_trait]
impl DirectoryService for Api {
    async fn get_org_unit(&self, request: Request<GetOrgUnitRequest>) -> Reply<GetOrgUnitResponse> {
        self.get(request).await
    }

    async fn list_org_units(
        &self,
        request: Request<ListOrgUnitsRequest>,
    ) -> Reply<ListOrgUnitsResponse> {
        self.list(request).await
    }

    async fn update_org_unit(
        &self,
        request: Request<UpdateOrgUnitRequest>,
    ) -> Reply<UpdateOrgUnitResponse> {
        self.update(request).await
    }

    async fn get_person(&self, request: Request<GetPersonRequest>) -> Reply<GetPersonResponse> {
        self.get(request).await
    }

    async fn list_persons(
        &self,
        request: Request<ListPersonsRequest>,
    ) -> Reply<ListPersonsResponse> {
        self.list(request).await
    }

    async fn update_person(
        &self,
        request: Request<UpdatePersonRequest>,
    ) -> Reply<UpdatePersonResponse> {
        self.update(request).await
    }

    async fn get_recorder(
        &self,
        request: Request<GetRecorderRequest>,
    ) -> Reply<GetRecorderResponse> {
        self.get(request).await
    }

    async fn list_recorders(
        &self,
        request: Request<ListRecordersRequest>,
    ) -> Reply<ListRecordersResponse> {
        self.list(request).await
    }

    async fn update_recorder(
        &self,
        request: Request<UpdateRecorderRequest>,
    ) -> Reply<UpdateRecorderResponse> {
        self.update(request).await
    }

    async fn get_station(&self, request: Request<GetStationRequest>) -> Reply<GetStationResponse> {
        self.get(request).await
    }

    async fn list_stations(
        &self,
        request: Request<ListStationsRequest>,
    ) -> Reply<ListStationsResponse> {
        self.list(request).await
    }

    async fn update_station(
        &self,
        request: Request<UpdateStationRequest>,
    ) -> Reply<UpdateStationResponse> {
        self.update(request).await
    }

    async fn check_references(
        &self,
        request: Request<CheckReferencesRequest>,
    ) -> Reply<CheckReferencesResponse> {
        let reader = actor_of(&request)?;
        let references = parse("references", request.into_inner().references)?;
        let unknown =
            self.gateway.unknown_references(&reader, references).await?.ok_or_else(|| {
                let reason = "can be checked when all servers are upgraded";
                WireError::from(Rejection::new(
                    RejectionCode::InvalidState,
                    Rule::R26,
                    "references",
                    reason,
                ))
            })?;
        Ok(Response::new(CheckReferencesResponse { unknown: unknown.to_proto() }))
    }

    async fn preview_import(
        &self,
        request: Request<PreviewImportRequest>,
    ) -> Reply<PreviewImportResponse> {
        let actor = actor_of(&request)?;
        let query = PreviewImport::from_proto(request.into_inner()).map_err(WireError::from)?;
        Ok(Response::new(self.gateway.preview_import(&actor, query).await?.to_proto()))
    }

    async fn issue_certificate(
        &self,
        request: Request<IssueCertificateRequest>,
    ) -> Reply<IssueCertificateResponse> {
        let actor = actor_of(&request)?;
        let IssueCertificateRequest { name, request_pem } = request.into_inner();
        let span = info_span!("issue_certificate", actor = %actor.name, name);
        let issued = self.gateway.issue_certificate(&actor, &name, &request_pem).instrument(span);
        let issued = issued.await?;
        Ok(Response::new(IssueCertificateResponse {
            certificate_pem: issued.certificate_pem,
            ca_pem: issued.ca_pem,
        }))
    }
}
