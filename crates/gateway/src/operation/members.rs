use std::time::Duration;

use custos_core::{Actor, LedgerMemberId, LedgerMemberStatus, NodeIdentity, NodeRole};
use custos_ledger::Command;
use custos_remote::limits::MAP_POLL_INTERVAL;
use tokio::time::{Instant, sleep};
use tracing::info;

use crate::{Gateway, GatewayError};

/// Longest wait for nodes that respond but do not know a revocation yet.
const REVOCATION_DEADLINE: Duration = MAP_POLL_INTERVAL.saturating_mul(4);
/// Pause before these nodes are asked again.
const REVOCATION_PAUSE: Duration = Duration::from_millis(200);

impl Gateway {
    /// Lists the members of the ledger's Raft group. Works without a leader.
    ///
    /// # Errors
    /// If no member responds.
    pub async fn ledger_members(&self) -> Result<Vec<LedgerMemberStatus>, GatewayError> {
        Ok(self.inner.deps.ledger_admin.members().await?)
    }

    /// Removes a ledger member permanently. A retry completes an interrupted removal. Returns the
    /// nodes that did not confirm the revocation of its certificates.
    ///
    /// # Errors
    /// `NotFound`, or a rejection, such as a removal that would cost the group its quorum.
    pub async fn remove_ledger_member(
        &self,
        actor: &Actor,
        id: LedgerMemberId,
        reason: String,
    ) -> Result<Vec<String>, GatewayError> {
        let envelope = self.envelope(actor, Command::RetireLedgerMember { id, reason });
        self.inner.deps.ledger_admin.remove_member(envelope).await?;
        info!(actor = %actor.name, %id, "ledger member removed");
        Ok(self.wait_for_revocation(None).await)
    }

    /// Revokes the certificates of a node. Returns the nodes that did not confirm it.
    ///
    /// # Errors
    /// A rejection by the ledger.
    pub async fn revoke_node(
        &self,
        actor: &Actor,
        identity: NodeIdentity,
        reason: String,
    ) -> Result<Vec<String>, GatewayError> {
        info!(actor = %actor.name, %identity, "revoking a node");
        let command = Command::RevokeNode { identity: identity.clone(), reason };
        self.submit(actor, command.clone()).await?;
        let unconfirmed = self.wait_for_revocation(Some(&identity)).await;
        // A registration that was in progress can have restored the endpoint.
        if identity.role == NodeRole::Storage
            && let Ok(map) = self.inner.deps.cluster.refresh().await
            && map.nodes.iter().any(|it| it.name == identity.name && !it.endpoint.is_empty())
        {
            self.submit(actor, command).await?;
        }
        Ok(unconfirmed)
    }

    /// Waits until the nodes that respond know all committed revocations. Returns the others,
    /// except for the `revoked` node itself.
    async fn wait_for_revocation(&self, revoked: Option<&NodeIdentity>) -> Vec<String> {
        let deadline = Instant::now() + REVOCATION_DEADLINE;
        let (members, nodes) = tokio::join!(
            self.wait_for_members(deadline),
            self.wait_for_storage_nodes(revoked, deadline)
        );
        // The ledger does not respond if this gateway has revoked itself.
        let all = |role: NodeRole| vec![format!("{role}/*")];
        let members = members.unwrap_or_else(|| all(NodeRole::Ledger));
        [members, nodes.unwrap_or_else(|| all(NodeRole::Storage))].concat()
    }

    async fn wait_for_members(&self, deadline: Instant) -> Option<Vec<String>> {
        let mut members = self.members_now().await.ok()?;
        let goal = members.iter().filter_map(|it| it.report.as_ref()?.last_log).max();
        loop {
            members.retain(|it| it.report.as_ref().is_none_or(|report| report.applied < goal));
            if members.iter().all(|it| it.report.is_none()) || Instant::now() >= deadline {
                let names = members.into_iter().map(|it| it.name.unwrap_or(it.id.to_string()));
                return Some(names.map(|name| format!("ledger/{name}")).collect());
            }
            sleep(REVOCATION_PAUSE).await;
            members = self.members_now().await.ok()?;
        }
    }

    async fn wait_for_storage_nodes(
        &self,
        revoked: Option<&NodeIdentity>,
        deadline: Instant,
    ) -> Option<Vec<String>> {
        let map = self.inner.deps.cluster.refresh().await.ok()?;
        let revoked = revoked.filter(|it| it.role == NodeRole::Storage).map(|it| &it.name);
        let mut nodes: Vec<_> = map.nodes.iter().filter(|it| Some(&it.name) != revoked).collect();
        loop {
            let reports = self.node_reports(nodes.iter().map(|it| it.node_id).collect()).await;
            nodes.retain(|it| !reports[&it.node_id].as_ref().is_ok_and(|it| it.epoch >= map.epoch));
            if nodes.iter().all(|it| reports[&it.node_id].is_err()) || Instant::now() >= deadline {
                return Some(nodes.iter().map(|it| format!("storage/{}", it.name)).collect());
            }
            sleep(REVOCATION_PAUSE).await;
        }
    }

    /// Makes a ledger member the leader.
    ///
    /// # Errors
    /// `NotFound`, or a rejection if the member has no vote.
    pub async fn transfer_leadership(
        &self,
        actor: &Actor,
        id: LedgerMemberId,
    ) -> Result<(), GatewayError> {
        self.inner.deps.ledger_admin.transfer_leadership(id).await?;
        info!(actor = %actor.name, %id, "leadership transferred");
        Ok(())
    }
}
