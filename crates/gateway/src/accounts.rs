//! Passes enrolments and sign-ins to the ledger, which verifies them (ADR 52).

use custos_core::{
    Actor, ErrorKind,
    accounts::AccountStatus,
    limits::PAGE_ITEMS_MAX,
    records::{Change, Record},
};
use custos_ledger::{
    GetCluster, Outcome,
    accounts::{
        AccountCommand, AccountPage, Browser, GetInvitation, Invited, ListAccounts, invitation_id,
        totp,
    },
    maintenance::PROTOCOL_2,
    tokens::Account,
};
use sha2::{Digest, Sha256};

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Returns the accounts and invitations of all pages of a query.
    ///
    /// # Errors
    /// The ledger rejects the reader or does not respond.
    pub async fn accounts(
        &self,
        reader: &Actor,
        query: ListAccounts,
    ) -> Result<Vec<AccountStatus>, GatewayError> {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let query = ListAccounts { after, limit: PAGE_ITEMS_MAX, ..query.clone() };
            let page = self.account_page(reader, query).await?;
            all.extend(page.accounts);
            after = page.next;
            if after.is_none() {
                return Ok(all);
            }
        }
    }

    /// Returns one page of them.
    ///
    /// # Errors
    /// The ledger rejects the reader or does not respond.
    pub async fn account_page(
        &self,
        reader: &Actor,
        query: ListAccounts,
    ) -> Result<AccountPage, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(AccountPage::default());
        }
        self.read_as(reader, query).await
    }

    /// Returns for whom the invitation with this secret is.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn invitation(&self, secret: &str) -> Result<Invited, GatewayError> {
        self.check_has_accounts().await?;
        let now = self.checked_cluster_time().await?;
        self.read(GetInvitation { id: invitation_id(secret), now }).await
    }

    /// Submits the request of a browser. Returns the change, if an enrolment needs approval.
    ///
    /// # Errors
    /// The ledger rejects it or does not respond.
    pub async fn submit_for_browser(
        &self,
        actor: &Actor,
        browser: Browser,
        command: AccountCommand,
    ) -> Result<Option<Change>, GatewayError> {
        self.check_has_accounts().await?;
        let command = Account { browser, command: Box::new(command) };
        if let Outcome::RecordsChanged { record: Some(revision), .. } =
            self.submit(actor, command.into()).await?
            && let Record::Change(change) = revision.record
        {
            return Ok(Some(change));
        }
        Ok(None)
    }

    /// Returns the salt of a person's password. Every name has one, and a restore keeps it.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn password_salt(&self, person: &str) -> Result<[u8; 32], GatewayError> {
        let origin = self.read(GetCluster).await?.map(|it| it.origin).unwrap_or_default();
        Ok(Sha256::digest(format!("custos password\n{origin}\n{person}")).into())
    }

    /// Returns a new secret for an authenticator app.
    #[must_use]
    pub fn new_totp_secret(&self) -> totp::Secret {
        self.inner.deps.entropy.array()
    }

    /// A member of the ledger stops at a command that it does not know (ADR 31).
    async fn check_has_accounts(&self) -> Result<(), GatewayError> {
        if self.protocol().await? >= PROTOCOL_2 {
            return Ok(());
        }
        let message = "accounts are available when all servers of the cluster are upgraded";
        Err(GatewayError::new(ErrorKind::FailedPrecondition, message))
    }
}
