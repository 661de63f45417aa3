use custos_gateway_client::{methods, random_request_id};
use futures::{Stream, StreamExt};

use crate::{
    Client, ClientError, Pages,
    core::{
        LogIndex,
        records::ExportRecords,
        statistics::{
            AnyFigure, CountedRecord, Figure, GetStatistics, Statistics, StatisticsFilter,
        },
    },
    wire::{ProtoField, v1},
};

impl Client {
    /// Returns figures in total and for each group.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn statistics(&self, query: &GetStatistics) -> Result<Statistics, ClientError> {
        let request: v1::GetStatisticsRequest = query.to_proto();
        Ok(ProtoField::from_proto(self.call(request).await?)?)
    }

    /// Lists the records behind a figure, oldest first.
    pub fn counted(
        &self,
        filter: &StatisticsFilter,
        figure: Figure,
        page_size: u32,
    ) -> Pages<'_, CountedRecord> {
        self.any_counted(filter, figure.into(), page_size)
    }

    /// Like [`counted`](Self::counted), for every figure.
    pub fn any_counted(
        &self,
        filter: &StatisticsFilter,
        figure: AnyFigure,
        page_size: u32,
    ) -> Pages<'_, CountedRecord> {
        let request = v1::ListCountedRecordsRequest {
            filter: Some(filter.to_proto()),
            figure: figure.to_string(),
            page_size,
            page_token: String::new(),
        };
        self.pages(
            request,
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.records)?, response.next_page_token)),
        )
    }

    /// Streams all records that the figures count, with the entry that records the export.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn export(
        &self,
        export: &ExportRecords,
    ) -> Result<impl Stream<Item = Result<(LogIndex, Vec<CountedRecord>), ClientError>>, ClientError>
    {
        let request =
            v1::ExportRecordsRequest { request_id: random_request_id(), ..export.to_proto() };
        Ok(self.0.stream_at(methods::EXPORT_RECORDS, request).await?.map(|response| {
            let response: v1::ExportRecordsResponse = response?;
            Ok((LogIndex(response.log_index), ProtoField::from_proto(response.records)?))
        }))
    }
}
