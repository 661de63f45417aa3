use crate::{
    Client, ClientError, Pages,
    core::{
        records::CopyFailure,
        tasks::{Task, WorkList},
    },
    wire::{ProtoField, v1},
};

impl Client {
    /// Lists tasks, optionally only those of a unit and the units below it.
    pub fn tasks(
        &self,
        list: WorkList,
        org_unit: Option<String>,
        page_size: u32,
    ) -> Pages<'_, Task> {
        let (list, page_token) = (list.to_string(), String::new());
        self.pages(
            v1::ListTasksRequest { list, org_unit, page_size, page_token },
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.tasks)?, response.next_page_token)),
        )
    }

    /// Returns those of up to 1000 copies whose medium has failed a check.
    ///
    /// # Errors
    /// The caller may read no records, or the server does not respond.
    pub async fn copy_failures(
        &self,
        copies: Vec<String>,
    ) -> Result<Vec<CopyFailure>, ClientError> {
        let response = self.call(v1::GetCopyFailuresRequest { copies }).await?;
        Ok(ProtoField::from_proto(response.failures)?)
    }
}
