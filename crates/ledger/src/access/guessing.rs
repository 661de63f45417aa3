//! Limits and records failed sign-ins. Only passwords are blocked, so nobody can lock a passkey out.

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionDetail, Rule, Timestamp,
};

use crate::{
    Kv, KvRead,
    apply::context::CommandContext,
    stored::{
        access::accounts::{self, Failures, Handle},
        apply::rejections,
    },
    tokens::{Account, id_of},
};

/// After so many failures in a row, the next attempt waits a minute. Each further one doubles that.
const FREE_FAILURES: u32 = 5;
const WAIT_MINUTES_MAX: u64 = 60;
/// Failures are forgotten this long after the last one.
const MEMORY_DAYS: u32 = 1;
/// Names without an account are blocked too, so that a block does not show who has one. They share
/// this many counters.
const SHARED_COUNTERS: u64 = 1 << 16;

fn counter(kv: &impl KvRead, name_tag: u64) -> u64 {
    Handle::Name(name_tag).person(kv).map_or(name_tag % SHARED_COUNTERS, |_| name_tag)
}

pub(super) fn recent(kv: &impl KvRead, name_tag: u64, now: Timestamp) -> Option<Failures> {
    let is_recent = |it: &Failures| (it.last_at..it.last_at.plus_days(MEMORY_DAYS)).contains(&now);
    accounts::failures(kv, counter(kv, name_tag)).filter(is_recent)
}

/// Rejects an attempt that comes too early, before its password is looked at.
pub(super) fn check(kv: &impl KvRead, name_tag: u64, now: Timestamp) -> Result<(), Rejection> {
    let failures = recent(kv, name_tag, now).filter(|it| it.count >= FREE_FAILURES);
    let Some(Failures { count, last_at }) = failures else { return Ok(()) };
    let minutes = 2u64.saturating_pow(count - FREE_FAILURES).min(WAIT_MINUTES_MAX);
    let until = last_at.plus_seconds(60 * minutes);
    if until <= now {
        return Ok(());
    }
    let detail = RejectionDetail::AttemptsBlocked { until };
    Err(Rejection::detailed(detail, Rule::I10, "attempts", format!("are blocked until {until}")))
}

pub(super) fn count(kv: &mut impl Kv, name_tag: u64, now: Timestamp) {
    let count = recent(kv, name_tag, now).map_or(1, |it| it.count.saturating_add(1));
    accounts::save_failures(kv, counter(kv, name_tag), &Failures { count, last_at: now });
}

/// Enters a rejected request in the custody log. Equal ones are merged, whatever their addresses.
pub(super) fn record(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    Account { browser, command }: &Account,
    person: Option<&str>,
    rejection: &Rejection,
) {
    let attempt = format!("{}\n{}\n{}", command.name(), rejection.code, person.unwrap_or_default());
    let Some(count) = rejections::count(kv, &id_of(&attempt).0, context.now) else { return };
    let parameters = Parameters::default()
        .with(ParameterKey::Command, command.name())
        .with(ParameterKey::Code, rejection.code)
        .with(ParameterKey::Rule, rejection.rule)
        .with_all(ParameterKey::Person, person)
        .with(ParameterKey::Source, &browser.address)
        .with_all(ParameterKey::Count, Some(count).filter(|it| *it > 1));
    context.enter(kv, CustodyEvent::Rejected, None, None, parameters, 0);
}
