//! Large steps of cluster time (rule R3), and the confirmation of these steps and of a restore.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Rule, records::ConfirmClock,
};

use super::clock_steps;
use crate::{
    ClockReading, Envelope, Kv, KvRead, Outcome, Stamp,
    access::keys,
    apply::{
        checks::{check_reason, reject},
        dispatch::{RecordsContext, handlers},
    },
    cluster::{maintenance::PROTOCOL_2, operation},
    stored::{cluster, custody::custody_log, retention::clock::Clock},
};

handlers! {
    ConfirmClock => confirm(clock),
}

/// Follows the leader's clock before a command is executed. A step that two persons must confirm is
/// entered before the entry of the command, because later times may be wrong by that much, and
/// the time of the log never goes back (invariant I4).
pub(crate) fn follow(kv: &mut impl Kv, envelope: &Envelope, clock: &mut Clock, stamp: Stamp) {
    if let Some(reading) = reading_of(kv, stamp) {
        return clock_steps::follow(kv, envelope, clock, reading);
    }
    let (from, stamped) = (clock.time, stamp.time);
    if clock.tracking.is_some() || !clock.follow(stamped) {
        return;
    }
    let envelope = clock_steps::of_system(envelope, &[]);
    let command = match clock.proposed_time {
        None => "advance_clock",
        Some(_) => "propose_time",
    };
    let parameters = Parameters::default()
        .with(ParameterKey::PreviousTime, from)
        .with(ParameterKey::Time, stamped);
    operation::enter_change(kv, &envelope, clock.time, command, parameters);
}

/// Returns the clock as [`follow`] would set it, without storing anything.
pub(crate) fn preview(kv: &impl KvRead, clock: &Clock, stamp: Stamp) -> Clock {
    let mut clock = clock.clone();
    if let Some(reading) = reading_of(kv, stamp) {
        clock.track(reading, custody_log::size(kv));
    } else if clock.tracking.is_none() {
        clock.follow(stamp.time);
    }
    clock
}

fn reading_of(kv: &impl KvRead, stamp: Stamp) -> Option<ClockReading> {
    stamp.reading.filter(|_| cluster::protocol(kv) >= PROTOCOL_2)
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
    let first = clock.confirmed_by.clone().filter(|it| !keys::is_withdrawn(kv, it));
    let parameters = match &first {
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
            confirmed
                .with(ParameterKey::Approvals, 2)
                .with(ParameterKey::ComplianceTime, context.compliance_time)
        }
    };
    let parameters = parameters.with(ParameterKey::Reason, reason);
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    if first.is_some() {
        clock_steps::confirm(kv, context.envelope, clock);
    }
    Ok(Outcome::RecordsChanged { log_index, record: None })
}
