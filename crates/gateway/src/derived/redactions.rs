//! Redactions (ADR 58). The ledger decides each step.

use custos_core::{
    Actor, EvidenceId, Rejection, RejectionCode, Rule,
    redaction::{Proposals, RedactionDetails, RedactionPage, RedactionStep},
};
use custos_ledger::{
    Command,
    derived::{
        AdvanceRedaction, ConfirmRedaction, DerivedOutcome, GetRedaction, ListRedactions,
        ReadProposals, StartRedaction,
    },
    maintenance::PROTOCOL_2,
};

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Starts a redaction, or returns the actor's editable one with the same arguments.
    ///
    /// # Errors
    /// The ledger rejects it, or does not respond.
    pub async fn start_redaction(
        &self,
        actor: &Actor,
        original: EvidenceId,
        start_ms: u64,
        end_ms: Option<u64>,
        grant: Option<&str>,
    ) -> Result<RedactionDetails, GatewayError> {
        let command =
            StartRedaction { original, start_ms, end_ms, grant: grant.map(str::to_owned) };
        self.change_redaction(actor, command.into()).await
    }

    /// Takes one step, and returns the redaction as it is afterwards.
    ///
    /// # Errors
    /// The ledger rejects it, or does not respond.
    pub async fn advance_redaction(
        &self,
        actor: &Actor,
        id: &str,
        step: RedactionStep,
    ) -> Result<RedactionDetails, GatewayError> {
        // The ledger would reject too many masks only as too many bytes.
        if let RedactionStep::Save { draft, .. } = &step {
            draft.check()?;
        }
        self.change_redaction(actor, AdvanceRedaction { redaction: id.to_owned(), step }.into())
            .await
    }

    /// Records that the actor has checked the masks of an older redaction.
    ///
    /// # Errors
    /// The ledger rejects it, or does not respond.
    pub async fn confirm_redaction(
        &self,
        actor: &Actor,
        id: &str,
        reason: String,
    ) -> Result<(), GatewayError> {
        self.submit(actor, ConfirmRedaction { redaction: id.to_owned(), reason }.into())
            .await
            .map(drop)
    }

    async fn change_redaction(
        &self,
        actor: &Actor,
        command: Command,
    ) -> Result<RedactionDetails, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        let outcome: Box<DerivedOutcome> = self.submit(actor, command).await?.try_into()?;
        let changed = outcome.redaction.ok_or_else(|| GatewayError::unexpected("a redaction"))?;
        let mut details = self.redaction(actor, &changed.id).await?;
        // If another editor has saved meanwhile, this caller's next step must notice that.
        details.redaction.revision = changed.revision;
        Ok(details)
    }

    /// Finds a redaction by its ID, by that of its grant, or by that of its current copy.
    ///
    /// # Errors
    /// There is none, or the reader may not read its original.
    pub async fn redaction(
        &self,
        reader: &Actor,
        id: &str,
    ) -> Result<RedactionDetails, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            let reason = "exists only when all servers are upgraded";
            return Err(
                Rejection::new(RejectionCode::NotFound, Rule::R19, "redaction", reason).into()
            );
        }
        let query = GetRedaction { id: id.to_owned(), now: self.cluster_time() };
        self.read_as(reader, query).await?.ok_or_else(|| GatewayError::unexpected("GetRedaction"))
    }

    /// Returns a page of the redactions of one item, or of all.
    ///
    /// # Errors
    /// The reader may read no records, or the ledger does not respond.
    pub async fn redactions(
        &self,
        reader: &Actor,
        original: Option<EvidenceId>,
        after: Option<String>,
    ) -> Result<RedactionPage, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(RedactionPage::default());
        }
        self.read_as(reader, ListRedactions { original, after }).await
    }

    /// Returns the face tracks. That is one entry in the custody log.
    ///
    /// # Errors
    /// The detection is not done, the actor may not redact the item, or the disks fail.
    pub async fn redaction_proposals(
        &self,
        actor: &Actor,
        id: &str,
    ) -> Result<Proposals, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        let command = ReadProposals { redaction: id.to_owned() };
        let mut outcome: Box<DerivedOutcome> =
            self.submit(actor, command.into()).await?.try_into()?;
        let file = outcome.files.pop().ok_or_else(|| GatewayError::unexpected("ReadProposals"))?;
        let bytes = self.for_client(actor).read_whole(file.view).await?;
        Proposals::from_json(&bytes).map_err(GatewayError::internal)
    }
}
