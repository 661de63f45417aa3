//! Members of the ledger.

use custos_core::{
    Actor, LedgerMember, LedgerMemberId, LedgerMemberState, NodeIdentity, NodeRole, ParameterKey,
    Parameters, Rejection, RejectionCode, Rule, Timestamp, is_node_name,
};

use super::{
    operation::{check_endpoint, check_name, check_operator, check_reason, enter_change},
    revoke_node::revoke,
};
use crate::{
    Envelope, Kv, LEDGER_MEMBERS_EVER_MAX, LEDGER_MEMBERS_MAX, Outcome,
    apply::{checks::reject, context::CommandContext},
    custody::publish,
    retention::dispositions,
    stored::{cluster::ledger_member, retention::clock::Clock},
};

/// Admits a ledger node with a new ID, or updates the member with this token. Repeating the command
/// changes nothing.
///
/// A member that has lost its data replaces itself: it is the actor, and has the name and endpoint of
/// a member with another token. Its certificate stays valid.
pub(crate) fn admit(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    token: [u8; 16],
    name: &str,
    endpoint: &str,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_name("name", name)?;
    check_endpoint(endpoint)?;
    let members = ledger_member::all(kv);
    let known = members.iter().find(|member| member.token == token);
    if let Some(retired) = known.filter(|member| member.state == LedgerMemberState::Retired) {
        let reason = format!(
            "ledger node {} {:?} was removed; empty its folder, and it joins as a new node",
            retired.id, retired.name
        );
        return reject(RejectionCode::InvalidState, Rule::R14, "token", reason);
    }
    let mut others = members.clone();
    others.retain(|it| it.state == LedgerMemberState::Admitted && it.token != token);
    let may_replace = known.is_none() && envelope.actor.name == name;
    let is_replaced = |it: &LedgerMember| may_replace && it.name == name && it.endpoint == endpoint;
    let replaced = others.iter().position(is_replaced).map(|at| others.remove(at));
    check_others(&others, name, endpoint)?;

    let (name, endpoint) = (name.to_owned(), endpoint.to_owned());
    let member = match known {
        Some(before) => LedgerMember { name, endpoint, ..before.clone() },
        None => {
            if others.len() >= LEDGER_MEMBERS_MAX {
                let reason = format!("{} ledger nodes are the maximum; retire one", others.len());
                return reject(RejectionCode::LimitExceeded, Rule::I10, "members", reason);
            }
            check_ever(&members)?;
            let id = ledger_member::next_id(kv);
            let state = LedgerMemberState::Admitted;
            LedgerMember { id, name, endpoint, token, state, admitted_at: now }
        }
    };
    if known != Some(&member) {
        let parameters = Parameters::default()
            .with(ParameterKey::Member, member.id)
            .with(ParameterKey::Name, &member.name)
            .with(ParameterKey::Endpoint, &member.endpoint)
            .with_all(ParameterKey::RemovedMember, replaced.as_ref().map(|it| it.id));
        enter_change(kv, envelope, now, "admit_ledger_member", parameters);
        ledger_member::save(kv, &member);
    }
    if let Some(replaced) = replaced {
        ledger_member::save(kv, &LedgerMember { state: LedgerMemberState::Retired, ..replaced });
    }
    Ok(Outcome::LedgerMemberAdmitted(member))
}

/// Checks that names and endpoints are unique, and that the members can reach each other: only a
/// single member can have no endpoint.
fn check_others(others: &[LedgerMember], name: &str, endpoint: &str) -> Result<(), Rejection> {
    let describe = |it: &LedgerMember| format!("ledger node {} {:?}", it.id, it.name);
    if let Some(other) = others.iter().find(|other| other.name == name) {
        let reason =
            format!("{} has this name; change the name or retire that node", describe(other));
        return reject(RejectionCode::AlreadyExists, Rule::R14, "name", reason);
    }
    let Some(first) = others.first() else { return Ok(()) };
    if endpoint.is_empty() {
        let reason = format!("is empty; {} must be able to reach this node", describe(first));
        return reject(RejectionCode::FieldRequired, Rule::R14, "endpoint", reason);
    }
    if let Some(other) = others.iter().find(|other| other.endpoint == endpoint) {
        let reason =
            format!("{} has this endpoint; change it or retire that node", describe(other));
        return reject(RejectionCode::AlreadyExists, Rule::R14, "endpoint", reason);
    }
    if let Some(other) = others.iter().find(|other| other.endpoint.is_empty()) {
        let reason =
            format!("{} has no endpoint; configure one and restart it first", describe(other));
        return reject(RejectionCode::InvalidState, Rule::R14, "endpoint", reason);
    }
    Ok(())
}

fn check_ever(members: &[LedgerMember]) -> Result<(), Rejection> {
    if members.len() < LEDGER_MEMBERS_EVER_MAX {
        return Ok(());
    }
    let reason =
        format!("{} ledger nodes were admitted so far, which is the maximum", members.len());
    reject(RejectionCode::LimitExceeded, Rule::I10, "members", reason)
}

/// Removes a ledger node permanently, and revokes its certificates. Repeating the command changes
/// nothing.
pub(crate) fn retire(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    id: LedgerMemberId,
    reason: &str,
) -> Result<Outcome, Rejection> {
    let members = ledger_member::all(kv);
    let member = check_retire_ledger_member(&members, &envelope.actor, id, reason)?.clone();
    if member.state == LedgerMemberState::Retired {
        return Ok(Outcome::LedgerMemberRetired(member));
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Member, id)
        .with(ParameterKey::Name, &member.name)
        .with(ParameterKey::Reason, reason);
    enter_change(kv, envelope, clock.time, "retire_ledger_member", parameters);
    // No certificate can have another name.
    if is_node_name(&member.name) {
        revoke(kv, clock, NodeIdentity { role: NodeRole::Ledger, name: member.name.clone() });
    }
    let retired = LedgerMember { state: LedgerMemberState::Retired, ..member };
    ledger_member::save(kv, &retired);
    Ok(Outcome::LedgerMemberRetired(retired))
}

/// Checks whether [`Command::RetireLedgerMember`](crate::Command) would be accepted with these
/// members, and returns the member that it names.
///
/// # Errors
/// The rejection of the command.
pub fn check_retire_ledger_member<'m>(
    members: &'m [LedgerMember],
    actor: &Actor,
    id: LedgerMemberId,
    reason: &str,
) -> Result<&'m LedgerMember, Rejection> {
    check_operator(actor)?;
    check_reason(reason)?;
    let Some(member) = members.iter().find(|member| member.id == id) else {
        let reason = format!("there is no ledger member {id}");
        return reject(RejectionCode::NotFound, Rule::R14, "member", reason);
    };
    let mut admitted = members.iter().filter(|it| it.state == LedgerMemberState::Admitted);
    if member.state == LedgerMemberState::Admitted && admitted.all(|it| it.id == id) {
        let reason =
            format!("{id} {:?} is the last ledger node; admit another one first", member.name);
        return reject(RejectionCode::QuorumRequired, Rule::R14, "member", reason);
    }
    Ok(member)
}

/// Continues the ledger from a backup: retires all members, admits the ledger node that restored
/// the backup, and suspends what `apply/restore.rs` lists. Repeating the command with the same token
/// changes nothing.
pub(crate) fn restore(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &mut Clock,
    token: [u8; 16],
    source: &str,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_reason(source)?;
    let context = CommandContext::new(kv, envelope, clock)?;
    let members = ledger_member::all(kv);
    if let Some(known) = members.iter().find(|member| member.token == token) {
        return Ok(Outcome::LedgerMemberAdmitted(known.clone()));
    }
    check_ever(&members)?;
    if members.is_empty() {
        // A single ledger node is never admitted, but it has ID 1.
        ledger_member::next_id(kv);
    }
    let id = ledger_member::next_id(kv);
    let mut removed = Vec::new();
    for member in members.into_iter().filter(|it| it.state == LedgerMemberState::Admitted) {
        removed.push(member.id);
        ledger_member::save(kv, &LedgerMember { state: LedgerMemberState::Retired, ..member });
    }
    let origin = publish::start_new_log(kv, clock.log_time(), token);
    let parameters = Parameters::default()
        .with(ParameterKey::Source, source)
        .with(ParameterKey::Origin, origin)
        .with(ParameterKey::Member, id)
        .with_all(ParameterKey::RemovedMember, removed);
    enter_change(kv, envelope, clock.time, "restore_ledger", parameters);
    dispositions::cancel_all(kv, &context, source, |_| true);
    clock.restored = Some(context.attribution(source));
    // The first person confirmed a state of the backup.
    clock.confirmed_by = None;
    let restored = LedgerMember {
        id,
        name: format!("restored-{id}"),
        endpoint: String::new(),
        token,
        state: LedgerMemberState::Admitted,
        admitted_at: clock.time,
    };
    ledger_member::save(kv, &restored);
    Ok(Outcome::LedgerMemberAdmitted(restored))
}
