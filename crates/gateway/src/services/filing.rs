use custos_ledger::filing::{CheckLines, ListRules};
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        AllowDispatchRequest, AllowDispatchResponse, CheckDispatchLinesRequest,
        CheckDispatchLinesResponse, CreateDispatchRulesRequest, CreateDispatchRulesResponse,
        DeclineHoldRequest, DeclineHoldResponse, DismissMatchRequest, DismissMatchResponse,
        GetFilingRequest, GetFilingResponse, ListDispatchRulesRequest, ListDispatchRulesResponse,
        WithdrawDispatchRuleRequest, WithdrawDispatchRuleResponse,
        filing_service_server::FilingService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, page_items, page_position, page_token, parse};

#[tonic::async_trait]
impl FilingService for Api {
    async fn get_filing(&self, request: Request<GetFilingRequest>) -> Reply<GetFilingResponse> {
        let reader = actor_of(&request)?;
        let id = parse("evidence", request.into_inner().evidence)?;
        Ok(Response::new(self.gateway.filing(&reader, id).await?.to_proto()))
    }

    async fn check_dispatch_lines(
        &self,
        request: Request<CheckDispatchLinesRequest>,
    ) -> Reply<CheckDispatchLinesResponse> {
        let reader = actor_of(&request)?;
        let lines = parse("lines", request.into_inner().lines)?;
        self.gateway.check_has_filing().await?;
        Ok(Response::new(self.gateway.read_as(&reader, CheckLines { lines }).await?.to_proto()))
    }

    async fn list_dispatch_rules(
        &self,
        request: Request<ListDispatchRulesRequest>,
    ) -> Reply<ListDispatchRulesResponse> {
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let query =
            ListRules { officer: request.officer, case: request.case, ..ListRules::default() };
        let (before, limit) =
            (page_position(&query, &request.page_token)?, page_items(request.page_size));
        self.gateway.check_has_filing().await?;
        let page =
            self.gateway.read_as(&reader, ListRules { before, limit, ..query.clone() }).await?;
        Ok(Response::new(ListDispatchRulesResponse {
            rules: page.rules.to_proto(),
            next_page_token: page_token(&query, page.next),
            integrations: page.integrations,
        }))
    }

    async fn create_dispatch_rules(
        &self,
        request: Request<CreateDispatchRulesRequest>,
    ) -> Reply<CreateDispatchRulesResponse> {
        self.execute(request).await
    }

    async fn withdraw_dispatch_rule(
        &self,
        request: Request<WithdrawDispatchRuleRequest>,
    ) -> Reply<WithdrawDispatchRuleResponse> {
        self.execute(request).await
    }

    async fn allow_dispatch(
        &self,
        request: Request<AllowDispatchRequest>,
    ) -> Reply<AllowDispatchResponse> {
        self.execute(request).await
    }

    async fn dismiss_match(
        &self,
        request: Request<DismissMatchRequest>,
    ) -> Reply<DismissMatchResponse> {
        self.execute(request).await
    }

    async fn decline_hold(
        &self,
        request: Request<DeclineHoldRequest>,
    ) -> Reply<DeclineHoldResponse> {
        self.execute(request).await
    }
}
