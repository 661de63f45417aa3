use custos_core::{
    records::{CopyFailure, PolicySettings},
    tasks::{Task, WorkList},
};
use custos_wire::{ProtoField, v1};

use crate::{Client, ClientError, Pages};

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

    /// Returns all settings of the policy, or `None` while a server has version 0.1.0.
    ///
    /// # Errors
    /// A server that does not respond.
    pub async fn policy_settings(&self) -> Result<Option<PolicySettings>, ClientError> {
        let settings =
            PolicySettings::from_proto(self.call(v1::GetPolicyRequest {}).await?.settings)?;
        Ok(Some(settings).filter(|it| !it.is_empty()))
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
