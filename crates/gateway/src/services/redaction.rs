use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        AdvanceRedactionRequest, AdvanceRedactionResponse, GetRedactionRequest,
        GetRedactionResponse, ListRedactionsRequest, ListRedactionsResponse, ReadProposalsRequest,
        ReadProposalsResponse, StartRedactionRequest, StartRedactionResponse,
        redaction_service_server::RedactionService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, parse};

#[tonic::async_trait]
impl RedactionService for Api {
    async fn start_redaction(
        &self,
        request: Request<StartRedactionRequest>,
    ) -> Reply<StartRedactionResponse> {
        let actor = actor_of(&request)?;
        let StartRedactionRequest { evidence, start_ms, end_ms, grant } = request.into_inner();
        let (id, grant) = (parse("evidence", evidence)?, grant.as_deref());
        let details = self.gateway.start_redaction(&actor, id, start_ms, end_ms, grant).await?;
        Ok(Response::new(StartRedactionResponse { details: Some(details.to_proto()) }))
    }

    async fn get_redaction(
        &self,
        request: Request<GetRedactionRequest>,
    ) -> Reply<GetRedactionResponse> {
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let details = self.gateway.redaction(&reader, &request.redaction).await?;
        Ok(Response::new(GetRedactionResponse { details: Some(details.to_proto()) }))
    }

    async fn list_redactions(
        &self,
        request: Request<ListRedactionsRequest>,
    ) -> Reply<ListRedactionsResponse> {
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let original = parse("evidence", request.evidence)?;
        let after = Some(request.page_token).filter(|it| !it.is_empty());
        Ok(Response::new(self.gateway.redactions(&reader, original, after).await?.to_proto()))
    }

    async fn read_proposals(
        &self,
        request: Request<ReadProposalsRequest>,
    ) -> Reply<ReadProposalsResponse> {
        let (actor, request) = (actor_of(&request)?, request.into_inner());
        let proposals = self.gateway.redaction_proposals(&actor, &request.redaction).await?;
        Ok(Response::new(ReadProposalsResponse { tracks: proposals.tracks.to_proto() }))
    }

    async fn advance_redaction(
        &self,
        request: Request<AdvanceRedactionRequest>,
    ) -> Reply<AdvanceRedactionResponse> {
        let (actor, request) = (actor_of(&request)?, request.into_inner());
        let step = parse("step", request.step.unwrap_or_default())?;
        let details = self.gateway.advance_redaction(&actor, &request.redaction, step).await?;
        Ok(Response::new(AdvanceRedactionResponse { details: Some(details.to_proto()) }))
    }
}
