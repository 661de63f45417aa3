use crate::{
    Client, ClientError, Pages,
    bridge::to_inner,
    core::{accounts::AccountStatus, records::Person},
    wire::{ProtoField, v1},
};

impl Client {
    /// Invites a person to the console, for 7 days if `valid_seconds` is 0. Returns the link.
    ///
    /// # Errors
    /// The gateway has no console, or the ledger rejects the invitation.
    pub async fn invite(&self, person: Person, valid_seconds: u32) -> Result<String, ClientError> {
        Ok(self.0.invite(to_inner(&person), valid_seconds).await?)
    }

    /// Returns a link whose holder becomes an administrator. It replaces the earlier such link.
    ///
    /// # Errors
    /// The gateway has no console, or the setup of the cluster is over.
    pub async fn invite_first_administrator(&self) -> Result<String, ClientError> {
        Ok(self.0.invite_first_administrator().await?)
    }

    /// Lists the people who have an account of the console, or an invitation.
    pub fn accounts(&self, page_size: u32) -> Pages<'_, AccountStatus> {
        self.pages(
            v1::ListAccountsRequest { page_size, page_token: String::new() },
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.accounts)?, response.next_page_token)),
        )
    }
}
