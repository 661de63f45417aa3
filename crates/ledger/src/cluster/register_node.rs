//! Registers storage nodes.

use custos_core::{
    NodeRecord, ParameterKey, Parameters, Rejection, RejectionCode, Rule, Timestamp,
};

use super::operation::{NAME_BYTES_MAX, check_endpoint, check_name, check_operator, enter_change};
use crate::{
    Envelope, Kv, KvRead, NODES_MAX, Outcome,
    apply::checks::{check_line, reject},
    stored::cluster::cluster_map,
};

/// Adds a node to the cluster map, or updates it. Repeating the command changes nothing.
///
/// A new process run with its key is not entered in the custody log. It starts a new epoch, so that
/// another process with the same node ID notices it.
pub(crate) fn register_node(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    node: NodeRecord,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_name("name", &node.name)?;
    check_endpoint(&node.endpoint)?;
    check_line("zone", &node.labels.zone, NAME_BYTES_MAX)?;
    check_line("rack", &node.labels.rack, NAME_BYTES_MAX)?;
    check_name("host", &node.labels.host)?;
    check_unique(kv, &node)?;

    let before = cluster_map::node(kv, node.node_id);
    let registered_at = before.as_ref().map_or(now, |before| before.registered_at);
    let after = NodeRecord { registered_at, ..node };
    if before.as_ref() == Some(&after) {
        return Ok(Outcome::MapChanged(cluster_map::epoch(kv)));
    }
    let (run, signing_key) = (after.run, after.signing_key);
    let restarted =
        before.filter(|it| it.run != run).map(|it| NodeRecord { run, signing_key, ..it });
    if restarted.as_ref() != Some(&after) {
        let parameters = Parameters::default()
            .with(ParameterKey::Node, after.node_id)
            .with(ParameterKey::Name, &after.name)
            .with(ParameterKey::Endpoint, &after.endpoint)
            .with(ParameterKey::Zone, &after.labels.zone)
            .with(ParameterKey::Rack, &after.labels.rack)
            .with(ParameterKey::Host, &after.labels.host);
        enter_change(kv, envelope, now, "register_node", parameters);
    }
    cluster_map::save_node(kv, &after);
    Ok(Outcome::MapChanged(cluster_map::advance_epoch(kv)))
}

fn check_unique(kv: &impl KvRead, node: &NodeRecord) -> Result<(), Rejection> {
    let mut others = cluster_map::nodes(kv);
    others.retain(|other| other.node_id != node.node_id);
    if let Some(other) = others.iter().find(|other| other.name == node.name) {
        let reason = format!("node {} already has the name {:?}", other.node_id, other.name);
        return reject(RejectionCode::AlreadyExists, Rule::R14, "name", reason);
    }
    let has_endpoint =
        |other: &&NodeRecord| !node.endpoint.is_empty() && other.endpoint == node.endpoint;
    if let Some(other) = others.iter().find(has_endpoint) {
        let reason = format!("node {:?} already has the endpoint {}", other.name, other.endpoint);
        return reject(RejectionCode::AlreadyExists, Rule::R14, "endpoint", reason);
    }
    if others.len() >= NODES_MAX {
        let reason = format!("the cluster already has {NODES_MAX} nodes, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "node_id", reason);
    }
    Ok(())
}
