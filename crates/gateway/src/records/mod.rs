//! Records as the gateway serves them: commands and queries are passed to the ledger; recordings
//! are checked and certificates issued here.

mod certificate;
mod details;
mod finding;
mod preview;
mod recording;
mod references;

use custos_core::{
    Actor, LogIndex, Rejection, RejectionCode, Rule,
    records::{HistoryPage, RecordKind, RecordName, RecordPage, RecordsCommand, Revision},
};
use custos_ledger::{Command, Envelope, Outcome};
use custos_wire::CommandParts;

pub use certificate::{CertificateAuthority, SignedCertificate};
pub use recording::CheckedRecording;

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Executes a command. Returns its entry in the custody log and the record that it changed. A
    /// repeated request ID returns the first result.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn execute(
        &self,
        actor: &Actor,
        parts: CommandParts,
    ) -> Result<(LogIndex, Option<Revision>), GatewayError> {
        let CommandParts { request_id, expected_revision, mut command } = parts;
        if let RecordsCommand::CreateGrant(application) = &mut command {
            self.complete_clip(actor, request_id, application).await?;
        }
        let command = Command::Records { command: Box::new(command), expected_revision };
        let envelope = Envelope { request_id, ..self.envelope(actor, command) };
        match self.submit_envelope(envelope).await? {
            Outcome::RecordsChanged { log_index, record } => Ok((log_index, record.map(|it| *it))),
            _ => Err(GatewayError::unexpected("Records")),
        }
    }

    /// Returns the current revision of a record.
    ///
    /// # Errors
    /// `NotFound`, or if the reader may not read the record or the ledger does not respond.
    pub async fn record(
        &self,
        reader: &Actor,
        kind: RecordKind,
        id: &str,
    ) -> Result<Revision, GatewayError> {
        let found = self.read_as(reader, RecordName { kind, id: id.to_owned() }).await?;
        if let Some(found) = found {
            return Ok(found);
        }
        let mut rejection = no_record(&kind.name().replace('-', "_"), id);
        rejection.reason += &self.suggestion(reader, kind, id).await;
        Err(rejection.into())
    }

    /// Returns the revision of a record that an etag names.
    pub(crate) async fn revision(
        &self,
        reader: &Actor,
        kind: RecordKind,
        id: String,
        number: u32,
    ) -> Result<Revision, GatewayError> {
        let current = self.record(reader, kind, &id).await?;
        if current.version == number {
            return Ok(current);
        }
        // A retry names an earlier revision.
        let page = HistoryPage { kind, id, after: number.saturating_sub(1), limit: 1 };
        let found = self.read_as(reader, page).await?.items.pop();
        found.filter(|it| it.version == number).ok_or_else(|| {
            let reason = format!("is {number}, but the current revision is {}", current.version);
            Rejection::new(RejectionCode::RevisionMismatch, Rule::R26, "etag", reason).into()
        })
    }

    /// Returns a page of the revisions of a record, oldest first.
    ///
    /// # Errors
    /// As [`record`](Self::record).
    pub async fn revisions(
        &self,
        reader: &Actor,
        page: HistoryPage,
    ) -> Result<RecordPage, GatewayError> {
        // The metadata of evidence has no revision until someone changes it.
        let must_exist = page.after == 0 && page.kind != RecordKind::Evidence;
        let id = page.id.clone();
        let found = self.read_as(reader, page).await?;
        match found.items.is_empty() && must_exist {
            true => Err(no_record("id", &id).into()),
            false => Ok(found),
        }
    }
}

fn no_record(field: &str, id: &str) -> Rejection {
    let (code, reason) = match id {
        "" => (RejectionCode::FieldRequired, "is required".to_owned()),
        _ => (RejectionCode::NotFound, format!("{id} does not exist")),
    };
    Rejection::new(code, Rule::R26, field, reason)
}
