use custos_core::{
    Actor, EvidenceId, LogIndex, PlacementGroupId, limits::PAGE_ITEMS_MAX, records::ClockQuery,
};
use custos_ledger::{Command, GetUpload, ListGroupItems, UPLOAD_DAYS_MAX};
use tracing::debug;

use super::cleanup;
use crate::{Gateway, GatewayError};

impl Gateway {
    /// Aborts an open upload and deletes its shards in the background.
    ///
    /// # Errors
    /// If the ledger rejects the command or does not respond.
    pub async fn abort_upload(
        &self,
        actor: &Actor,
        evidence_id: EvidenceId,
        reason: &str,
    ) -> Result<(), GatewayError> {
        let upload = self.read(GetUpload(evidence_id)).await?;
        self.abort(actor, evidence_id, upload.map(|it| it.placement_group), reason).await
    }

    /// Aborts the uploads that have been open for too long, and frees their space.
    ///
    /// # Errors
    /// If the ledger does not respond.
    pub async fn expire_uploads(&self) -> Result<(), GatewayError> {
        let now = self.read(ClockQuery { limit: 0 }).await?.compliance_time;
        let groups = self.inner.deps.cluster.map().placement_groups.len();
        for placement_group in (0..).take(groups).map(PlacementGroupId) {
            let mut after = None;
            loop {
                let query = ListGroupItems {
                    placement_group,
                    after,
                    limit: PAGE_ITEMS_MAX,
                    incomplete_only: true,
                };
                let items = self.read(query).await?.items;
                for item in items.iter().filter(|it| it.policy.manifest.is_none()) {
                    let upload = self.read(GetUpload(item.evidence_id)).await?;
                    if upload.is_some_and(|it| it.opened_at.plus_days(UPLOAD_DAYS_MAX) <= now) {
                        self.expire(placement_group, item.evidence_id).await?;
                    }
                }
                after = items.last().map(|it| it.evidence_id);
                if items.len() < PAGE_ITEMS_MAX {
                    break;
                }
            }
        }
        Ok(())
    }

    async fn expire(&self, group: PlacementGroupId, id: EvidenceId) -> Result<(), GatewayError> {
        match self.abort(&Actor::system(), id, Some(group), "expired").await {
            // It is from before a restore, or has just been sealed.
            Err(error) if error.kind().is_rejection() => {
                debug!(evidence = %id, %error, "upload kept")
            }
            aborted => aborted?,
        }
        Ok(())
    }

    /// `placement_group` is `None` if the upload is not open. Then it has no shards to delete.
    pub(super) async fn abort(
        &self,
        actor: &Actor,
        evidence_id: EvidenceId,
        placement_group: Option<PlacementGroupId>,
        reason: &str,
    ) -> Result<(), GatewayError> {
        let command = Command::AbortUpload { evidence_id, reason: reason.to_owned() };
        let index: LogIndex = self.submit(actor, command).await?.try_into()?;
        debug!(evidence = %evidence_id, reason, "upload aborted");
        if let Some(placement_group) = placement_group {
            cleanup::spawn_aborted(self.clone(), (placement_group, evidence_id), index);
        }
        Ok(())
    }
}
