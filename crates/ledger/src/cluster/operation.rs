//! What all commands on nodes, disks, placement groups, damage and ledger members share.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, LogIndex, NodeId, ParameterKey, Parameters, Rejection,
    RejectionCode, Role, Rule, Timestamp,
};

use crate::{
    ABORT_REASON_BYTES_MAX, Envelope, Kv, KvRead, Outcome,
    apply::checks::{check_line, reject},
    custody::{self, NewEntry},
    stored::cluster::cluster_map,
};

/// Longest name of a node or disk, and longest label: 64 bytes.
pub(crate) const NAME_BYTES_MAX: usize = 64;
/// Longest endpoint: 256 bytes.
const ENDPOINT_BYTES_MAX: usize = 256;

/// Rejects actors that may not operate the cluster (rule R23).
pub(crate) fn check_operator(actor: &Actor) -> Result<(), Rejection> {
    if actor.role == Role::System || actor.role.operates_cluster() {
        return Ok(());
    }
    let name = custody::actor_name(actor);
    let reason = format!("{name} may not operate the cluster, its own services may");
    reject(RejectionCode::PermissionDenied, Rule::R23, "actor", reason)
}

pub(crate) fn check_name(field: &str, name: &str) -> Result<(), Rejection> {
    if name.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R14, field, "is empty");
    }
    check_line(field, name, NAME_BYTES_MAX)
}

pub(super) fn check_endpoint(endpoint: &str) -> Result<(), Rejection> {
    check_line("endpoint", endpoint, ENDPOINT_BYTES_MAX)
}

pub(crate) fn check_reason(reason: &str) -> Result<(), Rejection> {
    if reason.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R26, "reason", "is empty");
    }
    check_line("reason", reason, ABORT_REASON_BYTES_MAX)
}

/// Rejects a list that is empty or too long (invariant I10).
pub(crate) fn check_count(field: &str, count: usize, items_max: usize) -> Result<(), Rejection> {
    if (1..=items_max).contains(&count) {
        return Ok(());
    }
    let reason = format!("has {count} items; must have 1 to {items_max}");
    reject(RejectionCode::OutOfRange, Rule::I10, field, reason)
}

/// Returns the name of a node, or its ID if it is not registered.
pub(super) fn node_name(kv: &impl KvRead, id: NodeId) -> String {
    cluster_map::node(kv, id).map_or_else(|| id.to_string(), |node| node.name)
}

/// Enters a change of nodes, disks, placement groups or ledger members in the custody log.
pub(crate) fn enter_change(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    command: &str,
    mut parameters: Parameters,
) -> LogIndex {
    parameters.0.insert(0, (ParameterKey::Command, command.to_owned()));
    custody::enter(kv, &NewEntry::new(envelope, now, CustodyEvent::ClusterChanged, parameters))
}

/// Enters a call that a node has rejected in the custody log (invariant I4).
pub(crate) fn record_rejection(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    caller: &str,
    call: &str,
    evidence_id: Option<EvidenceId>,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_line("caller", caller, ENDPOINT_BYTES_MAX)?;
    check_name("call", call)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Command, call)
        .with(ParameterKey::Caller, caller)
        .with(ParameterKey::Code, RejectionCode::PermissionDenied)
        .with(ParameterKey::Rule, Rule::I8);
    let entry = NewEntry::new(envelope, now, CustodyEvent::Rejected, parameters);
    let log_index = custody::enter(kv, &NewEntry { evidence_id, ..entry });
    Ok(Outcome::RecordsChanged { log_index, record: None })
}
