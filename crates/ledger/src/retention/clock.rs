//! Large steps of cluster time (rule R3), and the confirmation of these steps and of a restore.

use custos_core::{
    Actor, ParameterKey, Parameters, Rejection, RejectionCode, Rule, Timestamp,
    records::ConfirmClock,
};
use sha2::{Digest, Sha256};

use crate::{
    Envelope, Kv, Outcome,
    access::keys,
    apply::{
        checks::{check_reason, reject},
        dispatch::{RecordsContext, handlers},
    },
    cluster::operation,
    stored::clock::Clock,
};

handlers! {
    ConfirmClock => confirm(clock),
}

/// Follows the leader's clock before a command is executed. A step that two persons must confirm is
/// entered before the entry of the command, because later times may be wrong by that much, and
/// cluster time never goes back (invariant I4).
pub(crate) fn follow(kv: &mut impl Kv, envelope: &Envelope, clock: &mut Clock, stamped: Timestamp) {
    let from = clock.time;
    if !clock.follow(stamped) {
        return;
    }
    // Another salt than that of the command, so that disclosing this entry reveals nothing about
    // it.
    let digest = Sha256::new().chain_update([5]).chain_update(envelope.entry_salt).finalize();
    let entry_salt = *digest.first_chunk().expect("a digest has 32 bytes");
    let envelope =
        Envelope { actor: Actor::system(), entry_salt, signature: None, ..envelope.clone() };
    let command = match clock.proposed_time {
        None => "advance_clock",
        Some(_) => "propose_time",
    };
    let parameters = Parameters::default()
        .with(ParameterKey::PreviousTime, from)
        .with(ParameterKey::Time, stamped);
    operation::enter_change(kv, &envelope, clock.time, command, parameters);
}

/// Confirms the clock, and that everything lost by a restore was repeated. The second confirmation
/// takes effect.
fn confirm(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &mut Clock,
    ConfirmClock { reason }: &ConfirmClock,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_reason(reason)?;
    if !clock.is_unconfirmed() {
        let reason = "has no unconfirmed step or restore";
        return reject(RejectionCode::InvalidState, Rule::R3, "clock", reason);
    }
    // The entry states what the person has confirmed.
    let confirmed = Parameters::default()
        .with_all(ParameterKey::Source, clock.restored.as_ref().map(|restored| &restored.reason))
        .with_all(ParameterKey::Time, clock.proposed_time);
    let parameters = match clock.confirmed_by.as_ref().filter(|it| !keys::is_withdrawn(kv, it)) {
        None => {
            clock.confirmed_by = Some(context.attribution(reason));
            confirmed.with(ParameterKey::Approvals, 1)
        }
        Some(first) => {
            let code = if first.actor == context.principal.name() {
                Some(RejectionCode::SelfApproval)
            } else if first.role == context.principal.role() {
                Some(RejectionCode::ApproverRoleNotDistinct)
            } else {
                None
            };
            if let Some(code) = code {
                let reason = format!(
                    "{} ({}) confirmed it already; another person and role must confirm it",
                    first.actor, first.role
                );
                return reject(code, Rule::I8, "actor", reason);
            }
            clock.confirm();
            confirmed
                .with(ParameterKey::Approvals, 2)
                .with(ParameterKey::ComplianceTime, context.compliance_time)
        }
    };
    let parameters = parameters.with(ParameterKey::Reason, reason);
    let log_index = context.enter(kv, context.action, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}
