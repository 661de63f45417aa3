use custos_ledger::maintenance::MaintenanceCommand;
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, parse_field,
    v1::{
        GetJoinAddressRequest, GetJoinAddressResponse, InviteStationRequest, InviteStationResponse,
        ListStationStatusesRequest, ListStationStatusesResponse, ReportStationRequest,
        ReportStationResponse, station_service_server::StationService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, page_items, page_position, page_token};

#[tonic::async_trait]
impl StationService for Api {
    async fn get_join_address(
        &self,
        request: Request<GetJoinAddressRequest>,
    ) -> Reply<GetJoinAddressResponse> {
        actor_of(&request)?;
        Ok(Response::new(GetJoinAddressResponse {
            authorities_pem: self.gateway.authorities_for_stations().await?,
            console_url: self.gateway.join_url().to_owned(),
        }))
    }

    async fn invite_station(
        &self,
        request: Request<InviteStationRequest>,
    ) -> Reply<InviteStationResponse> {
        self.execute(request).await
    }

    async fn report_station(
        &self,
        request: Request<ReportStationRequest>,
    ) -> Reply<ReportStationResponse> {
        let station = actor_of(&request)?;
        let report = parse_field("report", request.into_inner().report)?;
        self.gateway.check_has_filing().await?;
        self.gateway.submit(&station, MaintenanceCommand::ReportStation(report).into()).await?;
        let mut own =
            self.gateway.station_page(&station, Some(station.name.clone()), None, 1).await?;
        Ok(Response::new(ReportStationResponse { status: own.statuses.pop().to_proto() }))
    }

    async fn list_station_statuses(
        &self,
        request: Request<ListStationStatusesRequest>,
    ) -> Reply<ListStationStatusesResponse> {
        const LIST: &str = "station statuses";
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let (after, limit) =
            (page_position(&LIST, &request.page_token)?, page_items(request.page_size));
        let page = self.gateway.station_page(&reader, request.station, after, limit).await?;
        Ok(Response::new(ListStationStatusesResponse {
            statuses: page.statuses.to_proto(),
            next_page_token: page_token(&LIST, page.next),
        }))
    }
}
