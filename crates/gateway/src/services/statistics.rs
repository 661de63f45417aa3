use custos_core::{
    limits::PAGE_ITEMS_MAX,
    records::ExportRecords,
    statistics::{Figure, GetStatistics, ListCounted, StatisticsFilter},
};
use custos_remote::actor_of;
use custos_wire::{
    CommandParts, ProtoField, WireError, parse_field, parse_request_id,
    v1::{
        ExportRecordsRequest, ExportRecordsResponse, GetStatisticsRequest, GetStatisticsResponse,
        ListCountedRecordsRequest, ListCountedRecordsResponse,
        statistics_service_server::StatisticsService,
    },
};
use futures::{StreamExt, stream};
use tonic::{Request, Response, Status};

use super::{Api, Replies, Reply, page_items, page_position, page_token, parse};

/// The figures that together count all records.
const EXPORTED: [Figure; 5] =
    [Figure::Items, Figure::Cases, Figure::ArchivesDue, Figure::Recorders, Figure::Findings];

#[tonic::async_trait]
impl StatisticsService for Api {
    type ExportRecordsStream = Replies<ExportRecordsResponse>;

    async fn get_statistics(
        &self,
        request: Request<GetStatisticsRequest>,
    ) -> Reply<GetStatisticsResponse> {
        let reader = actor_of(&request)?;
        let query = GetStatistics::from_proto(request.into_inner()).map_err(WireError::from)?;
        query.filter.check().map_err(WireError::from)?;
        let statistics = self.gateway.read_as(&reader, query).await?;
        Ok(Response::new(GetStatisticsResponse::from(&*statistics)))
    }

    async fn list_counted_records(
        &self,
        request: Request<ListCountedRecordsRequest>,
    ) -> Reply<ListCountedRecordsResponse> {
        let reader = actor_of(&request)?;
        let ListCountedRecordsRequest { filter, figure, page_size, page_token: token } =
            request.into_inner();
        let filter: StatisticsFilter = parse_field("filter", filter)?;
        filter.check().map_err(WireError::from)?;
        let figure: Figure = parse("figure", figure)?;
        self.gateway.check_cluster_has(figure.protocol()).await?;
        let query = ListCounted { filter, figure, after: None, limit: 0 };
        let page = ListCounted {
            after: page_position(&query, &token)?,
            limit: page_items(page_size),
            ..query.clone()
        };
        let page = self.gateway.read_as(&reader, page).await?;
        Ok(Response::new(ListCountedRecordsResponse {
            records: page.records.to_proto(),
            next_page_token: page_token(&query, page.next),
        }))
    }

    async fn export_records(
        &self,
        request: Request<ExportRecordsRequest>,
    ) -> Reply<Self::ExportRecordsStream> {
        let (reader, gateway) = (actor_of(&request)?, self.gateway.clone());
        let request_id =
            parse_request_id(&request.get_ref().request_id).map_err(WireError::from)?;
        let export = ExportRecords::from_proto(request.into_inner()).map_err(WireError::from)?;
        export.filter.check().map_err(WireError::from)?;
        let filter = export.filter.clone();
        let parts = CommandParts { request_id, expected_revision: None, command: export.into() };
        let log_index = gateway.execute(&reader, parts).await?.0.0;
        let pages = stream::try_unfold((0, None), move |(list, after): (usize, _)| {
            let (reader, gateway, filter) = (reader.clone(), gateway.clone(), filter.clone());
            async move {
                let Some(&figure) = EXPORTED.get(list) else { return Ok(None) };
                let query = ListCounted { filter, figure, after, limit: PAGE_ITEMS_MAX };
                let page = gateway.read_as(&reader, query).await?;
                let response =
                    ExportRecordsResponse { log_index, records: page.records.to_proto() };
                Ok::<_, Status>(Some((
                    response,
                    (list + usize::from(page.next.is_none()), page.next),
                )))
            }
        });
        Ok(Response::new(pages.boxed()))
    }
}
