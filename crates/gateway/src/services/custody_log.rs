use custos_core::{
    ErrorKind, LogIndex,
    records::{HistoryPage, RecordKind},
};
use custos_ledger::{
    ListEntries, ProveConsistency, ProveInclusion,
    proofs::{DiscloseEntries, FoundRelease, GetEndorsements, GetHistory, GetRelease},
};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField, WireError,
    v1::{
        CreateExportRequest, CreateExportResponse, DiscloseEntriesRequest, DiscloseEntriesResponse,
        GetCheckpointRequest, GetCheckpointResponse, GetConsistencyProofRequest,
        GetConsistencyProofResponse, GetEndorsementsRequest, GetEndorsementsResponse,
        GetHistoryRequest, GetHistoryResponse, GetInclusionProofRequest, GetInclusionProofResponse,
        GetReceiptRequest, GetReceiptResponse, GetReleaseRequest, GetReleaseResponse,
        ListEntriesRequest, ListEntriesResponse, ListRevisionsRequest, ListRevisionsResponse,
        custody_log_service_server::CustodyLogService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, exclusive, page_items, page_position, page_token, parse};
use crate::Signed;

#[tonic::async_trait]
impl CustodyLogService for Api {
    async fn get_checkpoint(
        &self,
        request: Request<GetCheckpointRequest>,
    ) -> Reply<GetCheckpointResponse> {
        actor_of(&request)?;
        let Signed { checkpoint, note, key_sets } =
            self.gateway.signed_checkpoint(u64::MAX).await?;
        let checkpoint = Some(checkpoint.to_proto());
        Ok(Response::new(GetCheckpointResponse { checkpoint, signed_note: note, key_sets }))
    }

    async fn get_receipt(&self, request: Request<GetReceiptRequest>) -> Reply<GetReceiptResponse> {
        let (reader, gateway) = (actor_of(&request)?, self.signed(&request));
        let GetReceiptRequest { evidence, read_back } = request.into_inner();
        let evidence_id = parse("evidence", evidence)?;
        if read_back {
            gateway.read_back(&reader, evidence_id).await?;
        }
        let signed_receipt = self.gateway.signed_receipt(&reader, evidence_id).await?;
        Ok(Response::new(GetReceiptResponse { signed_receipt }))
    }

    async fn get_history(&self, request: Request<GetHistoryRequest>) -> Reply<GetHistoryResponse> {
        let reader = actor_of(&request)?;
        let GetHistoryRequest { log_index, log_size, page_token: token } = request.into_inner();
        let query = GetHistory { copy: LogIndex(log_index), size: log_size, from: LogIndex(0) };
        let from = LogIndex(page_position(&query, &token)?.unwrap_or_default());
        let lines = self.gateway.read_as(&reader, GetHistory { from, ..query }).await?;
        let next_page_token = page_token(&query, lines.next);
        Ok(Response::new(GetHistoryResponse { text: lines.text, next_page_token }))
    }

    async fn get_release(&self, request: Request<GetReleaseRequest>) -> Reply<GetReleaseResponse> {
        let reader = actor_of(&request)?;
        let query = GetRelease::from_proto(request.into_inner()).map_err(WireError::from)?;
        let release = self.gateway.release_proof(&reader, query).await?;
        Ok(Response::new(FoundRelease { release }.to_proto()))
    }

    async fn get_endorsements(
        &self,
        request: Request<GetEndorsementsRequest>,
    ) -> Reply<GetEndorsementsResponse> {
        actor_of(&request)?;
        let GetEndorsementsRequest { log_index, log_size } = request.into_inner();
        let query = GetEndorsements { entry: LogIndex(log_index), size: log_size };
        Ok(Response::new(self.gateway.read(query).await?.to_proto()))
    }

    async fn create_export(
        &self,
        request: Request<CreateExportRequest>,
    ) -> Reply<CreateExportResponse> {
        actor_of(&request)?;
        self.gateway.check_proofs_upgraded().await?;
        self.execute(request).await
    }

    async fn disclose_entries(
        &self,
        request: Request<DiscloseEntriesRequest>,
    ) -> Reply<DiscloseEntriesResponse> {
        let reader = actor_of(&request)?;
        let query = DiscloseEntries::from_proto(request.into_inner()).map_err(WireError::from)?;
        self.gateway.check_proofs_upgraded().await?;
        Ok(Response::new(self.gateway.read_as(&reader, query).await?.to_proto()))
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
        let Signed { checkpoint, note, .. } = self.gateway.signed_checkpoint(u64::MAX).await?;
        let query = ProveInclusion { index: LogIndex(index), size: Some(checkpoint.size) };
        let proof = self.gateway.read(query).await?;
        let proof = proof.ok_or_else(|| {
            let message = format!("the custody log has no entry {index}");
            WireError::new(ErrorKind::NotFound, message)
        })?;
        Ok(Response::new(GetInclusionProofResponse {
            index,
            leaf: proof.leaf,
            path: proof.path.to_proto(),
            checkpoint: Some(checkpoint.to_proto()),
            signed_note: note,
        }))
    }

    async fn get_consistency_proof(
        &self,
        request: Request<GetConsistencyProofRequest>,
    ) -> Reply<GetConsistencyProofResponse> {
        actor_of(&request)?;
        let earlier_size = request.into_inner().earlier_size;
        let Signed { checkpoint, note, .. } = self.gateway.signed_checkpoint(u64::MAX).await?;
        let query = ProveConsistency { old: earlier_size, size: Some(checkpoint.size) };
        let proof = self.gateway.read(query).await?;
        let proof = proof.ok_or_else(|| {
            let message = format!("the custody log has fewer than {earlier_size} entries");
            WireError::new(ErrorKind::NotFound, message)
        })?;
        Ok(Response::new(GetConsistencyProofResponse {
            earlier_size,
            path: proof.path.to_proto(),
            checkpoint: Some(checkpoint.to_proto()),
            signed_note: note,
        }))
    }
}
