use std::time::Duration;

use backon::Retryable;
use custos_core::{
    LogIndex, limits,
    records::{RecordKind, Revision},
};
use custos_wire::{
    CommandRequest, GetRequest, ProtoField, PublicCommand, Resource, Rpc,
    statement::{self, Statement},
    v1,
};
use prost::Message;
use tokio::time::Instant;
use tracing::warn;

use crate::{Client, ClientError, connection::RETRY_PAUSES, pages::Pages};

/// How long a command is retried while the cluster is unavailable.
const RETRY_FOR: Duration = Duration::from_secs(60);

impl Client {
    /// Executes a command. Returns the entry of the custody log that records it, and the record as
    /// it is afterwards.
    ///
    /// Retries for a minute while the cluster is unavailable. All attempts have the same request
    /// ID, so the command is executed at most once.
    ///
    /// # Errors
    /// A rejection, with its rule and field. [`ErrorKind::Unknown`](custos_core::ErrorKind) if it
    /// is unknown whether the command was executed.
    pub async fn execute<C: PublicCommand>(
        &self,
        command: C,
    ) -> Result<(LogIndex, Option<Revision>), ClientError> {
        self.submit(command, String::new()).await
    }

    /// Executes a command that is based on `revision` of the record that it changes.
    ///
    /// # Errors
    /// As [`execute`](Self::execute); [`ErrorKind::Aborted`](custos_core::ErrorKind) if the record
    /// has changed since.
    pub async fn execute_on<C: PublicCommand>(
        &self,
        revision: &Revision,
        command: C,
    ) -> Result<(LogIndex, Option<Revision>), ClientError> {
        self.submit(command, revision.version.to_string()).await
    }

    async fn submit<C: PublicCommand>(
        &self,
        command: C,
        etag: String,
    ) -> Result<(LogIndex, Option<Revision>), ClientError> {
        let request = command.to_request(random_request_id(), etag);
        // The server reports an invalid request.
        let parts = request.clone().into_parts().ok();
        if let Some(command) = parts.as_ref().map(|it| &it.command) {
            let (len, bytes_max) = (request.encoded_len(), limits::command_bytes_max(command));
            if len > bytes_max {
                return Err(ClientError::too_large(
                    &statement::largest_field(command),
                    len,
                    bytes_max,
                ));
            }
        }
        let statement = parts.and_then(|it| statement::to_sign(&it.command, it.expected_revision));
        let response = self.execute_at(C::Request::PATH, request, statement.as_ref()).await?;
        Ok(C::parse_response(response)?)
    }

    /// As [`call_at`](Self::call_at), with the retries of a command. The request must have an ID.
    ///
    /// # Errors
    /// As [`execute`](Self::execute).
    pub async fn execute_at<Q: Message + Clone + 'static, A: Message + Default + 'static>(
        &self,
        path: &'static str,
        request: Q,
        statement: Option<&Statement>,
    ) -> Result<A, ClientError> {
        let call = || self.call_at(path, request.clone(), statement);
        let began = Instant::now();
        call.retry(RETRY_PAUSES)
            .when(|error| error.kind().is_retryable() && began.elapsed() < RETRY_FOR)
            .notify(|error, pause| warn!(%error, ?pause, "retrying the command"))
            .await
    }

    /// Returns the current revision of a record. The request determines its kind.
    ///
    /// # Errors
    /// `NotFound`, or a server that does not respond.
    pub async fn get<R: GetRequest>(&self, id: &str) -> Result<Revision, ClientError> {
        let item = R::item(self.call(R::for_id(id.to_owned())).await?);
        let item = item.ok_or_else(|| ClientError::missing("the record"))?;
        Ok(item.into_revision()?)
    }

    /// Returns the current revision of the policy.
    ///
    /// # Errors
    /// A server that does not respond.
    pub async fn policy(&self) -> Result<Revision, ClientError> {
        let response = self.call(v1::GetPolicyRequest {}).await?;
        let policy = response.policy.ok_or_else(|| ClientError::missing("policy"))?;
        Ok(policy.into_revision()?)
    }

    /// Lists every revision of a record, oldest first.
    pub fn revisions(&self, kind: RecordKind, id: &str) -> Pages<'_, Revision> {
        let request = v1::ListRevisionsRequest {
            kind: kind.to_proto(),
            id: id.to_owned(),
            ..v1::ListRevisionsRequest::default()
        };
        self.pages(
            request,
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.revisions)?, response.next_page_token)),
        )
    }
}

/// Returns a random UUID.
#[must_use]
pub fn random_request_id() -> String {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).expect("the system provides random bytes");
    uuid::Builder::from_random_bytes(bytes).into_uuid().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i6_each_command_has_another_request_id() {
        assert_ne!(random_request_id(), random_request_id());
    }
}
