use custos_core::{
    feed::{ChangeBatch, Feed},
    search::SearchResult,
};
use custos_wire::{
    ProtoField,
    v1::{
        self, case_service_client::CaseServiceClient,
        evidence_service_client::EvidenceServiceClient,
    },
};
use futures::{StreamExt, stream::BoxStream};
use tonic::Streaming;

use crate::{Client, ClientError, Pages};

type Batches<'a> = BoxStream<'a, Result<ChangeBatch, ClientError>>;

impl Client {
    /// Searches evidence. Each result comes with the number of all results, if that is known.
    pub fn search(
        &self,
        request: v1::SearchEvidenceRequest,
    ) -> Pages<'_, (SearchResult, Option<u64>)> {
        self.pages(
            request,
            |request, token| request.page_token = token,
            |response| {
                let results: Vec<SearchResult> = ProtoField::from_proto(response.results)?;
                Ok((
                    results.into_iter().map(|it| (it, response.total_size)).collect(),
                    response.next_page_token,
                ))
            },
        )
    }

    /// Streams the changes since the position of a batch. An empty position starts with a list.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond. After a retryable error of the
    /// stream, call this again with the last position.
    pub async fn watch(&self, feed: Feed, position: &str) -> Result<Batches<'_>, ClientError> {
        let evidence = || async {
            let request = v1::WatchEvidenceRequest { position: position.to_owned() };
            EvidenceServiceClient::new(self.channel.clone()).watch_evidence(request).await
        };
        let cases = || async {
            let request = v1::WatchCasesRequest { position: position.to_owned() };
            CaseServiceClient::new(self.channel.clone()).watch_cases(request).await
        };
        Ok(match feed {
            Feed::Evidence => self.batches(self.send(evidence).await?),
            Feed::Cases => self.batches(self.send(cases).await?),
        })
    }

    fn batches<M: 'static>(&self, stream: Streaming<M>) -> Batches<'_>
    where
        ChangeBatch: ProtoField<M>,
    {
        stream
            .map(|it| Ok(ProtoField::from_proto(it.map_err(|status| self.error_of(status))?)?))
            .boxed()
    }
}
