use custos_ledger::tokens::{LinkTarget, ListLinks, RevokeLink, SignOut, Token, TokenKind};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        self, CreateLinkRequest, CreateLinkResponse, CreateSignInLinkRequest,
        CreateSignInLinkResponse, EndSessionsRequest, EndSessionsResponse, ListLinksRequest,
        ListLinksResponse, RevokeLinkRequest, RevokeLinkResponse, link_service_server::LinkService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, parse};
use crate::tokens::SIGN_IN_SECONDS;

fn link_of(token: Token) -> Option<v1::Link> {
    let TokenKind::Link(link) = token.kind else { return None };
    Some(v1::Link {
        blocked: link.is_blocked(),
        id: token.id.to_proto(),
        evidence: link.target.evidence_id.to_proto(),
        range: link.target.range.to_proto(),
        purpose: link.target.purpose,
        grant: link.target.grant,
        needs_code: link.target.code.is_some(),
        log_index: link.log_index.to_proto(),
        expires_at: Some(token.expires_at.to_proto()),
    })
}

#[tonic::async_trait]
impl LinkService for Api {
    async fn create_link(&self, request: Request<CreateLinkRequest>) -> Reply<CreateLinkResponse> {
        let (actor, gateway) = (actor_of(&request)?, self.signed(&request));
        let CreateLinkRequest { evidence, range, purpose, grant, valid_seconds } =
            request.into_inner();
        let (evidence_id, range) = (parse("evidence", evidence)?, parse("range", range)?);
        let target = LinkTarget { evidence_id, range, purpose, grant, session: None, code: None };
        let new = gateway.create_link(&actor, target, valid_seconds).await?;
        let link = link_of(self.gateway.token(&new.secret).await?.token);
        Ok(Response::new(CreateLinkResponse { link, url: new.url, code: new.code }))
    }

    async fn list_links(&self, request: Request<ListLinksRequest>) -> Reply<ListLinksResponse> {
        let links = self.gateway.read_as(&actor_of(&request)?, ListLinks).await?;
        let links = links.into_iter().filter_map(link_of).collect();
        Ok(Response::new(ListLinksResponse { links }))
    }

    async fn revoke_link(&self, request: Request<RevokeLinkRequest>) -> Reply<RevokeLinkResponse> {
        let actor = actor_of(&request)?;
        let link = parse("link", request.into_inner().link)?;
        let entry = self.gateway.change_token(&actor, RevokeLink { link }).await?;
        Ok(Response::new(RevokeLinkResponse { log_index: entry.unwrap_or_default().0 }))
    }

    async fn create_sign_in_link(
        &self,
        request: Request<CreateSignInLinkRequest>,
    ) -> Reply<CreateSignInLinkResponse> {
        let url = self
            .signed(&request)
            .create_sign_in_link(&actor_of(&request)?, SIGN_IN_SECONDS)
            .await?;
        Ok(Response::new(CreateSignInLinkResponse { url }))
    }

    async fn end_sessions(
        &self,
        request: Request<EndSessionsRequest>,
    ) -> Reply<EndSessionsResponse> {
        let entry =
            self.gateway.change_token(&actor_of(&request)?, SignOut { session: None }).await?;
        Ok(Response::new(EndSessionsResponse { log_index: entry.unwrap_or_default().0 }))
    }
}
