//! The calls that read a field which the feature `shapes-0-1` removes.

use crate::{
    Client, ClientError,
    core::{
        details::CaseRecording,
        records::{DoubtfulTimes, PolicySettings},
    },
    wire::{ProtoField, v1},
};

impl Client {
    /// Returns the entries of the custody log that were made with a wrong or unconfirmed clock.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn doubtful_times(&self) -> Result<DoubtfulTimes, ClientError> {
        let response = self.call(v1::GetClockRequest {}).await?;
        Ok(DoubtfulTimes(ProtoField::from_proto(response.doubtful_entries)?))
    }

    /// Returns the recordings of a case, and whether their ends are known.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn case_recordings(&self, case: &str) -> Result<Vec<CaseRecording>, ClientError> {
        let response = self.call(v1::GetCaseReportRequest { case: case.to_owned() }).await?;
        Ok(ProtoField::from_proto(response.recordings)?)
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
}
