use custos_gateway_client as inner;
use prost::Message;

use crate::{
    Client, ClientError,
    core::{
        LogIndex, limits,
        records::{RecordKind, Revision},
    },
    pages::Pages,
    wire::{CommandRequest, GetRequest, ProtoField, PublicCommand, Resource, Rpc, statement, v1},
};

impl Client {
    /// Executes a command. Returns the entry of the custody log that records it, and the record as
    /// it is afterwards.
    ///
    /// Retries for a minute while the cluster is unavailable. All attempts have the same request
    /// ID, so the command is executed at most once.
    ///
    /// # Errors
    /// A rejection, with its rule and field. [`ErrorKind::Unknown`](crate::core::ErrorKind) if it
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
    /// As [`execute`](Self::execute); [`ErrorKind::Aborted`](crate::core::ErrorKind) if the record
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
        let request = command.to_request(inner::random_request_id(), etag);
        // The server reports an invalid request.
        let parts = request.clone().into_any_parts().ok();
        if let Some(command) = parts.as_ref().map(|it| &it.command) {
            let (len, bytes_max) = (request.encoded_len(), limits::command_bytes_max(command));
            if len > bytes_max {
                let field = statement::largest_field(command);
                return Err(inner::ClientError::too_large(&field, len, bytes_max).into());
            }
        }
        let statement = parts.and_then(|it| statement::to_sign(&it.command, it.expected_revision));
        let response = self.0.execute_at(C::Request::PATH, request, statement.as_ref()).await?;
        Ok(C::parse_response(response)?)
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
