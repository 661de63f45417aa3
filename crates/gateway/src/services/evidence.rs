use custos_core::{
    Actor, EvidenceSummary,
    feed::Feed,
    records::{ListPage, RecordKind, RecordList},
    search::Search,
};
use custos_ledger::ListEvidence;
use custos_remote::actor_of;
use custos_wire::{
    FieldError, PartialUpdate, ProtoField, WireError, search,
    v1::{
        AssignEvidenceRequest, AssignEvidenceResponse, AssignVolumeRequest, AssignVolumeResponse,
        CheckRecordingRequest, CheckRecordingResponse, ClassifyEvidenceRequest,
        ClassifyEvidenceResponse, CreateMediaCopyRequest, CreateMediaCopyResponse,
        CreateNoteRequest, CreateNoteResponse, CreateRelationRequest, CreateRelationResponse,
        GetEvidenceDetailsRequest, GetEvidenceDetailsResponse, GetEvidenceRequest,
        GetEvidenceResponse, ListEvidenceRequest, ListEvidenceResponse, ListMediaCopiesRequest,
        ListMediaCopiesResponse, ListNotesRequest, ListNotesResponse, ListRelationsRequest,
        ListRelationsResponse, RecordingReport, SearchEvidenceRequest, SearchEvidenceResponse,
        UpdateEvidenceDetailsRequest, UpdateEvidenceDetailsResponse, UpdateEvidenceRequest,
        UpdateEvidenceResponse, WatchEvidenceRequest, WatchEvidenceResponse,
        evidence_service_server::EvidenceService,
    },
};
use futures::{StreamExt, TryStreamExt, stream};
use tonic::{Request, Response};

use super::{Api, Replies, Reply, exclusive, page_items, page_position, page_token, parse};
use crate::{GatewayError, records::CheckedRecording};

/// Concurrent ledger reads for one page.
const CONCURRENT_READS_MAX: usize = 16;

impl Api {
    async fn evidence_page(
        &self,
        reader: &Actor,
        request: ListEvidenceRequest,
    ) -> Result<(Vec<EvidenceSummary>, String), GatewayError> {
        let ListEvidenceRequest {
            page_size,
            page_token: token,
            case,
            recording,
            unassigned,
            retention_expired,
            org_unit,
        } = request;
        let list = match (unassigned, retention_expired) {
            (false, false) => {
                if org_unit.is_some() {
                    let reason = "requires `unassigned` or `retention_expired`";
                    return Err(FieldError::new(reason).in_field("org_unit").into());
                }
                if case.is_some() && recording.is_some() {
                    return Err(exclusive("recording"));
                }
                let query = ListEvidence { after: None, limit: 0, case, recording };
                let after = page_position(&query, &token)?;
                let page = ListEvidence { after, limit: page_items(page_size), ..query.clone() };
                let page = self.gateway.read_as(reader, page).await?;
                return Ok((page.items, page_token(&query, page.resume_after)));
            }
            (true, false) => RecordList::Unassigned,
            (false, true) => RecordList::RetentionExpired,
            (true, true) => return Err(exclusive("retention_expired")),
        };
        if case.is_some() || recording.is_some() {
            return Err(exclusive("case"));
        }
        let query = ListPage { list, kind: None, org_unit, prefix: None, after: None, limit: 0 };
        let after = page_position(&query, &token)?;
        let page = ListPage { after, limit: page_size, ..query.clone() };
        let page = self.gateway.read_as(reader, page).await?;
        let evidence = stream::iter(page.items)
            .map(|metadata| async move {
                let id =
                    metadata.record.id().parse().map_err(|_| GatewayError::unexpected("id"))?;
                self.gateway.evidence(reader, id).await
            })
            .buffered(CONCURRENT_READS_MAX);
        Ok((evidence.try_collect().await?, page_token(&query, page.next)))
    }
}

#[tonic::async_trait]
impl EvidenceService for Api {
    type WatchEvidenceStream = Replies<WatchEvidenceResponse>;

    async fn watch_evidence(
        &self,
        request: Request<WatchEvidenceRequest>,
    ) -> Reply<Self::WatchEvidenceStream> {
        self.watch(actor_of(&request)?, Feed::Evidence, request.into_inner().position).await
    }

    async fn search_evidence(
        &self,
        request: Request<SearchEvidenceRequest>,
    ) -> Reply<SearchEvidenceResponse> {
        let reader = actor_of(&request)?;
        let SearchEvidenceRequest {
            filter,
            oldest_first,
            page_size,
            page_token: token,
            refinement,
        } = request.into_inner();
        let filter = ProtoField::from_proto((filter, refinement)).map_err(WireError::from)?;
        let mut page = Search { filter, oldest_first, after: None, limit: 0 };
        page.filter.check().map_err(WireError::from)?;
        let query = search::identity(&page, search::protocol(&page.filter));
        (page.after, page.limit) = (page_position(&query, &token)?, page_items(page_size));
        let page = self.gateway.search(&reader, page).await?;
        Ok(Response::new(SearchEvidenceResponse {
            results: page.results.to_proto(),
            next_page_token: page_token(&query, page.next),
            total_size: page.total_size,
            log_size: page.log_size,
        }))
    }

    async fn get_evidence(
        &self,
        request: Request<GetEvidenceRequest>,
    ) -> Reply<GetEvidenceResponse> {
        let reader = actor_of(&request)?;
        let id = parse("evidence", request.into_inner().evidence)?;
        let evidence = self.gateway.evidence(&reader, id).await?;
        Ok(Response::new(GetEvidenceResponse { evidence: Some(evidence.to_proto()) }))
    }

    async fn list_evidence(
        &self,
        request: Request<ListEvidenceRequest>,
    ) -> Reply<ListEvidenceResponse> {
        let reader = actor_of(&request)?;
        let (evidence, next_page_token) = self.evidence_page(&reader, request.into_inner()).await?;
        let evidence = evidence.to_proto();
        Ok(Response::new(ListEvidenceResponse { evidence, next_page_token }))
    }

    async fn update_evidence(
        &self,
        mut request: Request<UpdateEvidenceRequest>,
    ) -> Reply<UpdateEvidenceResponse> {
        if let Some((id, number)) = request.get_ref().base().map_err(WireError::from)? {
            let reader = actor_of(&request)?;
            let mut base = self.gateway.evidence(&reader, parse("evidence", id)?).await?;
            let id = base.evidence_id.to_string();
            // Revision 0 is the evidence as it was sealed, and is not stored.
            base.metadata = match number {
                0 => None,
                _ => Some(self.gateway.revision(&reader, RecordKind::Evidence, id, number).await?),
            };
            request
                .get_mut()
                .complete(base.current_descriptor().to_proto())
                .map_err(WireError::from)?;
        }
        self.execute(request).await
    }

    async fn get_evidence_details(
        &self,
        request: Request<GetEvidenceDetailsRequest>,
    ) -> Reply<GetEvidenceDetailsResponse> {
        let reader = actor_of(&request)?;
        let id = parse("evidence", request.into_inner().evidence)?;
        let details = self.gateway.details(&reader, id).await?;
        Ok(Response::new(GetEvidenceDetailsResponse { details: Some(details.to_proto()) }))
    }

    async fn update_evidence_details(
        &self,
        request: Request<UpdateEvidenceDetailsRequest>,
    ) -> Reply<UpdateEvidenceDetailsResponse> {
        self.execute(request).await
    }

    async fn assign_evidence(
        &self,
        request: Request<AssignEvidenceRequest>,
    ) -> Reply<AssignEvidenceResponse> {
        self.execute(request).await
    }

    async fn assign_volume(
        &self,
        request: Request<AssignVolumeRequest>,
    ) -> Reply<AssignVolumeResponse> {
        self.execute(request).await
    }

    async fn classify_evidence(
        &self,
        request: Request<ClassifyEvidenceRequest>,
    ) -> Reply<ClassifyEvidenceResponse> {
        self.execute(request).await
    }

    async fn create_note(&self, request: Request<CreateNoteRequest>) -> Reply<CreateNoteResponse> {
        self.execute(request).await
    }

    async fn list_notes(&self, request: Request<ListNotesRequest>) -> Reply<ListNotesResponse> {
        let id = parse("evidence", request.get_ref().evidence.clone())?;
        self.gateway.evidence(&actor_of(&request)?, id).await?;
        self.list(request).await
    }

    async fn create_relation(
        &self,
        request: Request<CreateRelationRequest>,
    ) -> Reply<CreateRelationResponse> {
        self.execute(request).await
    }

    async fn list_relations(
        &self,
        request: Request<ListRelationsRequest>,
    ) -> Reply<ListRelationsResponse> {
        self.list(request).await
    }

    async fn create_media_copy(
        &self,
        request: Request<CreateMediaCopyRequest>,
    ) -> Reply<CreateMediaCopyResponse> {
        self.execute(request).await
    }

    async fn list_media_copies(
        &self,
        request: Request<ListMediaCopiesRequest>,
    ) -> Reply<ListMediaCopiesResponse> {
        self.list(request).await
    }

    async fn check_recording(
        &self,
        request: Request<CheckRecordingRequest>,
    ) -> Reply<CheckRecordingResponse> {
        let reader = actor_of(&request)?;
        let recording = request.into_inner().recording;
        let CheckedRecording { report, truncated, ends, notice_marked_later } =
            self.gateway.check_recording(&reader, &recording).await?;
        let report = RecordingReport {
            recording,
            segments: report.segments,
            captured_from: report.captured_from.to_proto(),
            captured_until: report.captured_until.to_proto(),
            findings: report.findings.to_proto(),
            truncated,
            ends: Some(ends.to_proto()),
            notice_marked_later,
        };
        Ok(Response::new(CheckRecordingResponse { report: Some(report) }))
    }
}
