use custos_core::search::Search;
use custos_remote::actor_of;
use custos_transcript::{Line, Moment, Transcript};
use custos_wire::{
    ProtoField, WireError, search,
    v1::{
        self, CorrectTranscriptRequest, CorrectTranscriptResponse, GetTranscriptRequest,
        GetTranscriptResponse, SearchTranscriptsRequest, SearchTranscriptsResponse,
        transcript_service_server::TranscriptService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, page_items, page_position, page_token, parse};
use crate::SpokenResult;

#[tonic::async_trait]
impl TranscriptService for Api {
    async fn get_transcript(
        &self,
        request: Request<GetTranscriptRequest>,
    ) -> Reply<GetTranscriptResponse> {
        let reader = actor_of(&request)?;
        let GetTranscriptRequest { evidence, grant } = request.into_inner();
        let id = parse("evidence", evidence)?;
        let transcript = self.gateway.transcript(&reader, id, grant.as_deref()).await?;
        let (mut transcript, item) =
            (message(transcript), self.gateway.evidence(&reader, id).await);
        if item.is_ok_and(|it| it.current_descriptor().notice_at_ms.is_some()) {
            transcript.proposed_notice_at_ms = None;
        }
        Ok(Response::new(GetTranscriptResponse { transcript: Some(transcript) }))
    }

    async fn correct_transcript(
        &self,
        request: Request<CorrectTranscriptRequest>,
    ) -> Reply<CorrectTranscriptResponse> {
        let actor = actor_of(&request)?;
        let CorrectTranscriptRequest { evidence, corrections } = request.into_inner();
        let id = parse("evidence", evidence)?;
        let lines: Vec<_> = corrections.into_iter().map(|it| (it.line, it.text)).collect();
        let transcript = self.gateway.correct_transcript(&actor, id, &lines).await?;
        Ok(Response::new(CorrectTranscriptResponse { transcript: Some(message(transcript)) }))
    }

    async fn search_transcripts(
        &self,
        request: Request<SearchTranscriptsRequest>,
    ) -> Reply<SearchTranscriptsResponse> {
        let reader = actor_of(&request)?;
        let request = request.into_inner().search.unwrap_or_default();
        let filter = ProtoField::from_proto((request.filter, request.refinement))
            .map_err(WireError::from)?;
        let mut page = Search { filter, oldest_first: request.oldest_first, after: None, limit: 0 };
        let query = search::identity(&page, search::protocol(&page.filter).max(2));
        page.after = page_position(&query, &request.page_token)?;
        page.limit = page_items(request.page_size);
        let page = self.gateway.search_transcripts(&reader, page).await?;
        let console = self.gateway.inner.options.console_url.as_ref();
        let results = page.results.into_iter().map(|SpokenResult { result, moments }| {
            let id = result.evidence.evidence_id;
            let moments = moments.into_iter().map(|Moment { at_ms, text }| {
                let url = console.map(|it| format!("{it}/evidence/{id}#t={}", at_ms / 1000));
                v1::SpokenMoment { at_ms, text, url }
            });
            v1::SpokenResult { result: Some(result.to_proto()), moments: moments.collect() }
        });
        Ok(Response::new(SearchTranscriptsResponse {
            results: results.collect(),
            next_page_token: page_token(&query, page.next),
            incomplete: page.is_incomplete,
        }))
    }
}

fn message(transcript: Transcript) -> v1::Transcript {
    let line = |line: &Line| v1::TranscriptLine {
        start_ms: line.start_ms,
        end_ms: line.end_ms,
        text: line.text(),
        machine_text: line.correction.as_ref().map(|_| line.machine_text()),
        corrected_by: line.correction.as_ref().map(|it| it.by.clone()),
        corrected_at: line.correction.as_ref().map(|it| it.at.to_proto()),
    };
    v1::Transcript {
        proposed_notice_at_ms: transcript.notice().map(|it| transcript.lines[it].start_ms),
        lines: transcript.lines.iter().map(line).collect(),
        model: transcript.model,
    }
}
