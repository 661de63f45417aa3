use crate::{
    Client, ClientError,
    core::{
        EvidenceId,
        redaction::{Proposals, RedactionDetails, RedactionPage, RedactionStep},
    },
    wire::{ProtoField, v1},
};

impl Client {
    /// Starts the redaction of an item or of a part of it, for the application `grant`. If the caller can
    /// still edit one with the same arguments, returns that one.
    ///
    /// # Errors
    /// A rejection, with its rule and field.
    pub async fn start_redaction(
        &self,
        evidence: EvidenceId,
        start_ms: u64,
        end_ms: Option<u64>,
        grant: Option<String>,
    ) -> Result<RedactionDetails, ClientError> {
        let evidence = evidence.to_string();
        parse(
            self.call(v1::StartRedactionRequest { evidence, start_ms, end_ms, grant })
                .await?
                .details,
        )
    }

    /// Takes one step of a redaction. Repeating it changes nothing.
    ///
    /// # Errors
    /// A rejection, with its rule and field.
    pub async fn advance_redaction(
        &self,
        id: &str,
        step: &RedactionStep,
    ) -> Result<RedactionDetails, ClientError> {
        let (redaction, step) = (id.to_owned(), Some(step.to_proto()));
        parse(self.call(v1::AdvanceRedactionRequest { redaction, step }).await?.details)
    }

    /// Finds a redaction by its ID, by that of its grant, or by that of its current copy.
    ///
    /// # Errors
    /// There is none, or the caller may not read its original.
    pub async fn redaction(&self, id: &str) -> Result<RedactionDetails, ClientError> {
        parse(self.call(v1::GetRedactionRequest { redaction: id.to_owned() }).await?.details)
    }

    /// Returns a page of the redactions of one item, or of all. `after` is `next` of the last page.
    ///
    /// # Errors
    /// The caller may read no records.
    pub async fn redactions(
        &self,
        evidence: Option<EvidenceId>,
        after: Option<String>,
    ) -> Result<RedactionPage, ClientError> {
        let (evidence, page_token) = (evidence.to_proto(), after.unwrap_or_default());
        let page = self.call(v1::ListRedactionsRequest { evidence, page_token }).await?;
        Ok(RedactionPage::from_proto(page)?)
    }

    /// Returns the face tracks of a redaction. That is one entry in the custody log.
    ///
    /// # Errors
    /// Its detection is not done, or the caller may not redact the item.
    pub async fn redaction_proposals(&self, id: &str) -> Result<Proposals, ClientError> {
        let tracks = self.call(v1::ReadProposalsRequest { redaction: id.to_owned() }).await?.tracks;
        Ok(Proposals { tracks: ProtoField::from_proto(tracks)? })
    }
}

fn parse(sent: Option<v1::RedactionDetails>) -> Result<RedactionDetails, ClientError> {
    Ok(RedactionDetails::from_proto(sent.unwrap_or_default())?)
}
