//! Warns of references that name no record.

use custos_client::ClientError;
use custos_core::{
    ErrorKind,
    reference::{REFERENCES_MAX, Reference, UnknownReference},
};
use custos_wire::{ProtoField, v1::CheckReferencesRequest};

use super::Session;
use crate::printable;

impl Session<'_> {
    /// Warns of each reference that is not spelled as it is registered.
    pub(super) async fn warn_of_unknown(&self, references: Vec<Reference>) {
        self.warn_of(&references, |_| true).await;
    }

    /// For holds and searches, which accept every spelling.
    pub(super) async fn warn_of_unmatched(&self, references: Vec<Reference>) {
        self.warn_of(&references, |it| !it.is_spelling()).await;
    }

    /// Never fails, because the check is only advice.
    async fn warn_of(&self, references: &[Reference], matters: fn(&UnknownReference) -> bool) {
        for references in references.chunks(REFERENCES_MAX) {
            match self.unknown(references).await {
                Ok(unknown) => {
                    for it in unknown.into_iter().filter(matters) {
                        self.console.warn(&printable::line(&it.to_string()));
                    }
                }
                Err(error) if error.kind().is_retryable() || error.kind() == ErrorKind::Invalid => {
                    return self.console.warn(&format!("the references were not checked: {error}"));
                }
                // The server is older, or the role may not ask.
                Err(_) => return,
            }
        }
    }

    async fn unknown(
        &self,
        references: &[Reference],
    ) -> Result<Vec<UnknownReference>, ClientError> {
        let request = CheckReferencesRequest { references: references.to_vec().to_proto() };
        Ok(ProtoField::from_proto(self.client.call(request).await?.unknown)?)
    }
}
