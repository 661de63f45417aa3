//! Asks the ledger about references that name no record.

use custos_core::{
    Actor,
    records::RecordKind,
    reference::{self, CheckReferences, Reference, ReferenceKind, UnknownReference},
};
use custos_ledger::maintenance::PROTOCOL_2;

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Returns the references that name no record, or `None` while the cluster uses protocol 1.
    ///
    /// # Errors
    /// If the reader may read no records, a limit is exceeded, or the ledger does not respond.
    pub async fn unknown_references(
        &self,
        reader: &Actor,
        references: Vec<Reference>,
    ) -> Result<Option<Vec<UnknownReference>>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(None);
        }
        self.read_as(reader, CheckReferences { references }).await.map(Some)
    }

    /// Returns the end of a message that names the records with a similar ID, or nothing.
    pub(super) async fn suggestion(&self, reader: &Actor, kind: RecordKind, id: &str) -> String {
        let Some(&kind) = ReferenceKind::ALL.iter().find(|it| it.record_kind() == Some(kind))
        else {
            return String::new();
        };
        // A failure must not replace the message that this only adds to.
        let found =
            self.unknown_references(reader, vec![Reference { kind, text: id.to_owned() }]).await;
        found.into_iter().flatten().flatten().map(|it| reference::suggestion(&it.similar)).collect()
    }
}
