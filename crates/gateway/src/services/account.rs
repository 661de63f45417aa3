use custos_ledger::accounts::ListAccounts;
use custos_remote::actor_of;
use custos_wire::{
    ProtoField,
    v1::{
        CancelInvitationRequest, CancelInvitationResponse, InviteFirstAdministratorRequest,
        InviteFirstAdministratorResponse, InvitePersonRequest, InvitePersonResponse,
        ListAccountsRequest, ListAccountsResponse, account_service_server::AccountService,
    },
};
use tonic::{Request, Response};

use super::{Api, Reply, page_items, page_position, page_token};

#[tonic::async_trait]
impl AccountService for Api {
    async fn invite_person(
        &self,
        request: Request<InvitePersonRequest>,
    ) -> Reply<InvitePersonResponse> {
        self.execute(request).await
    }

    async fn invite_first_administrator(
        &self,
        request: Request<InviteFirstAdministratorRequest>,
    ) -> Reply<InviteFirstAdministratorResponse> {
        self.execute(request).await
    }

    async fn cancel_invitation(
        &self,
        request: Request<CancelInvitationRequest>,
    ) -> Reply<CancelInvitationResponse> {
        self.execute(request).await
    }

    async fn list_accounts(
        &self,
        request: Request<ListAccountsRequest>,
    ) -> Reply<ListAccountsResponse> {
        let (reader, request) = (actor_of(&request)?, request.into_inner());
        let after = page_position(&"accounts", &request.page_token)?;
        let query =
            ListAccounts { after, limit: page_items(request.page_size), ..Default::default() };
        let page = self.gateway.account_page(&reader, query).await?;
        Ok(Response::new(ListAccountsResponse {
            accounts: page.accounts.to_proto(),
            next_page_token: page_token(&"accounts", page.next),
            console_url: self.gateway.inner.options.console_url.clone(),
        }))
    }
}
