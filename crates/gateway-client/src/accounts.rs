use aws_lc_rs::digest::{SHA256, digest};
use custos_core::{
    Rejection, RejectionCode, Rule, Sha256Hash,
    accounts::{AccountStatus, invitation_url},
    records::{InviteFirstAdministrator, InvitePerson, Person},
};
use custos_wire::{ProtoField, v1};
use data_encoding::HEXLOWER;

use crate::{Client, ClientError, Pages, random_upload_key};

impl Client {
    /// Invites a person to the console, for 7 days if `valid_seconds` is 0. Returns the link.
    ///
    /// # Errors
    /// The gateway has no console, or the ledger rejects the invitation.
    pub async fn invite(&self, person: Person, valid_seconds: u32) -> Result<String, ClientError> {
        let (url, invitation) = self.new_invitation().await?;
        self.execute(InvitePerson { person, invitation, valid_seconds }).await?;
        Ok(url)
    }

    /// Returns a link whose holder becomes an administrator. It replaces the earlier such link.
    ///
    /// # Errors
    /// The gateway has no console, or the setup of the cluster is over.
    pub async fn invite_first_administrator(&self) -> Result<String, ClientError> {
        let (url, invitation) = self.new_invitation().await?;
        self.execute(InviteFirstAdministrator { invitation }).await?;
        Ok(url)
    }

    /// Lists the people who have an account of the console, or an invitation.
    pub fn accounts(&self, page_size: u32) -> Pages<'_, AccountStatus> {
        self.pages(
            v1::ListAccountsRequest { page_size, page_token: String::new() },
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.accounts)?, response.next_page_token)),
        )
    }

    /// Returns a new link, and the hash of its secret.
    async fn new_invitation(&self) -> Result<(String, Sha256Hash), ClientError> {
        let request = v1::ListAccountsRequest { page_size: 1, page_token: String::new() };
        let Some(console) = self.call(request).await?.console_url else {
            let reason = "is not configured on this gateway; add the table [console] to its file";
            let rejection =
                Rejection::new(RejectionCode::InvalidState, Rule::R24, "console", reason);
            return Err(ClientError::Server(rejection.into()));
        };
        let secret = HEXLOWER.encode(&random_upload_key().0[..16]);
        let hash = Sha256Hash::from_slice(digest(&SHA256, secret.as_bytes()).as_ref());
        Ok((invitation_url(&console, &secret), hash.expect("a digest has 32 bytes")))
    }
}
