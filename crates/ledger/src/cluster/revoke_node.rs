//! Revokes nodes.

use custos_core::{
    Epoch, LedgerMemberState, NodeIdentity, NodeRecord, NodeRole, ParameterKey, Parameters,
    Rejection, RejectionCode, RevokedNode, Rule,
};

use super::{
    maintenance_handlers::forget_process,
    operation::{check_operator, check_reason, enter_change},
};
use crate::{
    Envelope, Kv, Outcome, REVOKED_NODES_MAX,
    apply::checks::reject,
    stored::{
        cluster::{cluster_map, ledger_member},
        retention::clock::Clock,
    },
};

/// Revokes the certificates of a node that were issued before, for example because it was stolen. A
/// later revocation replaces an earlier one.
pub(crate) fn revoke_node(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    identity: &NodeIdentity,
    reason: &str,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_reason(reason)?;
    let members = ledger_member::all(kv);
    let mut admitted = members.iter().filter(|it| it.state == LedgerMemberState::Admitted);
    // A single ledger node is never admitted, so its name is unknown.
    let is_member = members.is_empty() || admitted.any(|it| it.name == identity.name);
    if identity.role == NodeRole::Ledger && is_member {
        let reason = "is a member of the ledger: use `custos ledger remove`";
        return reject(RejectionCode::InvalidValue, Rule::I8, "node", reason);
    }
    let revoked = cluster_map::revoked_nodes(kv);
    let is_new = revoked.iter().all(|revoked| revoked.identity != *identity);
    let is_storage = identity.role == NodeRole::Storage;
    let node = cluster_map::nodes(kv).into_iter().find(|it| is_storage && it.name == identity.name);
    // A gateway that fills the list with invented names must not prevent real revocations.
    let is_known = node.is_some()
        || (identity.role == NodeRole::Gateway && cluster_map::has_gateway(kv, &identity.name));
    if is_new && !is_known && revoked.len() >= REVOKED_NODES_MAX {
        let reason = format!("{REVOKED_NODES_MAX} nodes are revoked, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "node", reason);
    }
    let parameters =
        Parameters::default().with(ParameterKey::Node, identity).with(ParameterKey::Reason, reason);
    enter_change(kv, envelope, clock.time, "revoke_node", parameters);
    if let Some(node) = node {
        // Nobody calls the node until it registers with a new certificate.
        cluster_map::save_node(
            kv,
            &NodeRecord { endpoint: String::new(), signing_key: None, ..node },
        );
    }
    Ok(Outcome::MapChanged(revoke(kv, clock, identity.clone())))
}

/// Adds a revocation to the cluster map.
pub(crate) fn revoke(kv: &mut impl Kv, clock: &Clock, identity: NodeIdentity) -> Epoch {
    forget_process(kv, &identity);
    // During an unconfirmed step, cluster time is behind the clock of the certificate authority.
    let mut revoked = RevokedNode { identity, revoked_at: clock.latest_time() };
    if clock.log_time_ahead().is_some() {
        // Cluster time was set back, which must not make a revoked certificate valid again.
        let earlier =
            cluster_map::revoked_nodes(kv).into_iter().find(|it| it.identity == revoked.identity);
        revoked = earlier.filter(|it| revoked.revoked_at < it.revoked_at).unwrap_or(revoked);
    }
    cluster_map::save_revoked_node(kv, &revoked);
    cluster_map::advance_epoch(kv)
}
