use custos_core::{
    feed::{ChangeBatch, Feed},
    search::SearchResult,
};
use custos_wire::{ProtoField, v1};
use futures::{StreamExt, stream::BoxStream};

use crate::{Client, ClientError, Pages, methods};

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
        let position = position.to_owned();
        Ok(match feed {
            Feed::Evidence => {
                let request = v1::WatchEvidenceRequest { position };
                let batches = self
                    .stream_at::<_, v1::WatchEvidenceResponse>(methods::WATCH_EVIDENCE, request);
                batches.await?.map(|batch| Ok(ProtoField::from_proto(batch?)?)).boxed()
            }
            Feed::Cases => {
                let request = v1::WatchCasesRequest { position };
                let batches =
                    self.stream_at::<_, v1::WatchCasesResponse>(methods::WATCH_CASES, request);
                batches.await?.map(|batch| Ok(ProtoField::from_proto(batch?)?)).boxed()
            }
        })
    }
}
