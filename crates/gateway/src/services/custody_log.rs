use custos_core::{
    ErrorKind, LogIndex,
    records::{HistoryPage, RecordKind},
};
use custos_ledger::{GetCheckpoint, ListEntries, ProveConsistency, ProveInclusion};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, WireError,
    v1::{
        GetCheckpointRequest, GetCheckpointResponse, GetConsistencyProofRequest,
        GetConsistencyProofResponse, GetInclusionProofRequest, GetInclusionProofResponse,
        ListEntriesRequest, ListEntriesResponse, ListRevisionsRequest, ListRevisionsResponse,
        custody_log_service_server::CustodyLogService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, exclusive, page_items, page_position, page_token, parse};

#[tonic::async_trait]
impl CustodyLogService for Api {
    async fn get_checkpoint(
        &self,
        request: Request<GetCheckpointRequest>,
    ) -> Reply<GetCheckpointResponse> {
        actor_of(&request)?;
        let checkpoint = self.gateway.read(GetCheckpoint).await?;
        Ok(Response::new(GetCheckpointResponse { checkpoint: Some(checkpoint.to_proto()) }))
    }

    async fn list_entries(
        &self,
        request: Request<ListEntriesRequest>,
    ) -> Reply<ListEntriesResponse> {
        let reader = actor_of(&request)?;
        let request = request.into_inner();
        if request.evidence.is_some() && request.record.is_some() {
            return Err(exclusive("record").into());
        }
        if let Some(path) = &request.record {
            // A misspelled kind must not look like a record without entries.
            let kind = path.split_once('/').map_or("", |(kind, _)| kind);
            parse::<_, RecordKind>("record", kind.to_owned())?;
        }
        let evidence_id = parse("evidence", request.evidence)?;
        let query =
            ListEntries { from: LogIndex(0), limit: 0, evidence_id, record: request.record };
        let next = page_position(&query, &request.page_token)?;
        let from = LogIndex(next.unwrap_or(request.start_index));
        let page = ListEntries { from, limit: page_items(request.page_size), ..query.clone() };
        let page = self.gateway.read_as(&reader, page).await?;
        Ok(Response::new(ListEntriesResponse {
            entries: page.items.to_proto(),
            next_page_token: page_token(&query, page.next),
        }))
    }

    async fn list_revisions(
        &self,
        request: Request<ListRevisionsRequest>,
    ) -> Reply<ListRevisionsResponse> {
        let reader = actor_of(&request)?;
        let request = request.into_inner();
        let ListRevisionsRequest { kind, id, page_size, page_token: token } = request;
        let query = HistoryPage { kind: parse("kind", kind)?, id, after: 0, limit: 0 };
        let after = page_position(&query, &token)?.unwrap_or_default();
        let page = HistoryPage { after, limit: page_size, ..query.clone() };
        let page = self.gateway.revisions(&reader, page).await?;
        Ok(Response::new(ListRevisionsResponse {
            revisions: page.items.to_proto(),
            next_page_token: page_token(&query, page.next),
        }))
    }

    async fn get_inclusion_proof(
        &self,
        request: Request<GetInclusionProofRequest>,
    ) -> Reply<GetInclusionProofResponse> {
        actor_of(&request)?;
        let index = request.into_inner().index;
        let query = ProveInclusion(LogIndex(index));
        let proof = self.gateway.read(query).await?;
        let proof = proof.ok_or_else(|| {
            let message = format!("the custody log has no entry {index}");
            WireError::new(ErrorKind::NotFound, message)
        })?;
        Ok(Response::new(GetInclusionProofResponse {
            index,
            leaf: proof.leaf,
            path: proof.path.to_proto(),
            checkpoint: Some(proof.checkpoint.to_proto()),
        }))
    }

    async fn get_consistency_proof(
        &self,
        request: Request<GetConsistencyProofRequest>,
    ) -> Reply<GetConsistencyProofResponse> {
        actor_of(&request)?;
        let earlier_size = request.into_inner().earlier_size;
        let query = ProveConsistency { old: earlier_size };
        let proof = self.gateway.read(query).await?;
        let proof = proof.ok_or_else(|| {
            let message = format!("the custody log has fewer than {earlier_size} entries");
            WireError::new(ErrorKind::NotFound, message)
        })?;
        Ok(Response::new(GetConsistencyProofResponse {
            earlier_size,
            path: proof.path.to_proto(),
            checkpoint: Some(proof.checkpoint.to_proto()),
        }))
    }
}
