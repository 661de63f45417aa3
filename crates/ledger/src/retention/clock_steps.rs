//! What a step of the clock entails, from protocol 2 on: its entry, the ends of links, sessions and
//! grants, and the record of the entries whose times are wrong (rule R3, ADR 38).

use custos_core::{
    Actor, CustodyEvent, EvidenceRecord, LogIndex, ParameterKey, Parameters, Timestamp,
    records::{ClockState, ClusterMode, Record, RecordKind, RecordName},
};
use sha2::{Digest, Sha256};

use crate::{
    ClockReading, Envelope, Kv, KvRead,
    access::expiry,
    apply::context::only,
    cluster::operation,
    custody::{self, NewEntry},
    stored::{
        cluster::{self, maintenance},
        custody::custody_log,
        records::revisions,
        retention::{
            clock::{self, Clock, between_ms, plus_ms},
            clock_errors::{self, ClockError},
            clock_tracking::{Step, TOLERANCE_MS, Tracking, Verdict},
            confirmed_steps::{self, ConfirmedStep},
        },
    },
};

/// A shorter step can be a delay in asking the members for their clocks.
const JITTER_MS_MAX: i64 = 5000;
/// A clock that is set this soon after a start has probably been wrong since the start. Later, the
/// machine was more probably suspended.
const FIRST_SETTING_MS_MAX: i64 = 24 * 3_600_000;

/// Follows a reading of the leader.
pub(super) fn follow(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &mut Clock,
    reading: ClockReading,
) {
    let (before, index) = (clock.clone(), custody_log::size(kv));
    let step @ Step { from, is_measured, verdict } = clock.track(reading, index);
    // Entries take their time from the stored clock.
    clock::save(kv, clock);
    let mut tracking = clock.tracking.expect("a reading was tracked");
    // A development cluster travels in time by restarting, so its clock counts as right until then.
    let has_restarted = before.tracking.is_some_and(|it| it.reading.since != reading.since);
    if tracking.unchecked_index.is_none()
        && (has_restarted || cluster::mode(kv) != ClusterMode::Development)
    {
        tracking.unchecked_index = Some(index);
    }
    let step_ms = between_ms(from, clock.time);
    if is_measured && step_ms > JITTER_MS_MAX {
        expiry::move_tokens_forward(kv, &mut tracking, step_ms);
    }
    let has_returned = before.proposed_time.is_some() && clock.proposed_time.is_none();
    let command = match verdict {
        Verdict::Proposed => "propose_time",
        Verdict::Unconfirmed => "advance_clock",
        Verdict::Accepted if has_returned => "withdraw_time",
        Verdict::Accepted if is_measured && step_ms > TOLERANCE_MS => "advance_clock",
        Verdict::Accepted => {
            clock.tracking = Some(tracking);
            return;
        }
    };
    let to = if verdict == Verdict::Proposed { reading.clock } else { clock.time };
    enter_step(kv, envelope, clock.time, command, from, to);

    // If the clock is right now, the entries from here on have times that are too early.
    let was_behind = before.offset_ms().is_some_and(i64::is_negative);
    let early_index = match before.proposed_time {
        Some(_) if was_behind => tracking.proposal_index,
        Some(_) => tracking.wrong_index,
        None if is_measured => tracking.lead_index,
        // The last correction can have been a mistake.
        None if before.log_time_ahead().is_some() => tracking.correction_index,
        None => index,
    };
    if verdict == Verdict::Unconfirmed {
        tracking.step_index = index;
    }
    if verdict == Verdict::Proposed {
        let is_behind = reading.clock < from;
        tracking.proposal_index = match before.proposed_time {
            // A proposal that changes its direction keeps the entries that can be too early.
            Some(_) if is_behind => early_index,
            Some(_) if !was_behind => tracking.proposal_index,
            _ => index,
        };
        tracking.wrong_index = match is_behind {
            true => propose_going_back(kv, envelope, clock, &tracking, step),
            // A jump of a running clock contradicts at least the last entry.
            false if is_measured => early_index.min(index.saturating_sub(1)),
            false => early_index,
        };
    } else if clock.proposed_time.is_none() && step_ms > TOLERANCE_MS {
        let is_doubtful =
            has_returned || (is_measured && reading.elapsed_ms <= FIRST_SETTING_MS_MAX);
        add_error(kv, early_index..index, step_ms, is_doubtful);
    } else if has_returned && before.time < before.seal_time() {
        // Evidence was sealed at the proposed time.
        add_error(kv, tracking.proposal_index..index, 0, true);
    }
    if let Some(offset_ms) = before.offset_ms().filter(|_| has_returned && before.undoes_step()) {
        // Their ends were converted from the clock, which is no longer behind.
        shorten_grants(kv, envelope, clock.time, |until, set_at| match set_at {
            _ if set_at < tracking.proposal_index => until,
            _ => plus_ms(until, offset_ms),
        });
        if !is_measured && before.unconfirmed_ms > 0 {
            // The clock may have caught up only because the ledger was stopped for so long.
            expiry::move_tokens_back(kv, offset_ms);
        }
    }
    clock.tracking = Some(tracking);
}

/// Returns the first entry whose time is too late if the clock is right.
fn propose_going_back(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    tracking: &Tracking,
    step: Step,
) -> u64 {
    if !step.is_measured {
        // Access has gone on expiring after the last command, and nothing tells for how long.
        let (now, reached) = (clock.time, clock.time.plus_seconds(ClockState::ADVANCE_SECONDS));
        expiry::end_tokens(kv, reached);
        shorten_grants(kv, envelope, now, |until, _| if until <= reached { now } else { until });
    }
    let in_future = custody::first_entry_at(kv, tracking.reading.clock);
    let first = if clock.undoes_step() { in_future.min(tracking.step_index) } else { in_future };
    first.min(tracking.proposal_index).max(tracking.correction_index)
}

/// Applies the second confirmation.
pub(super) fn confirm(kv: &mut impl Kv, envelope: &Envelope, clock: &mut Clock) {
    let (from, log_time, index) = (clock.time, clock.log_time(), custody_log::size(kv));
    let (seal_time, unconfirmed_ms) = (clock.seal_time(), clock.unconfirmed_ms);
    clock.confirm();
    let Some(mut tracking) = clock.tracking else { return };
    let (to, step_ms) = (clock.time, between_ms(from, clock.time));
    keep_unchecked(kv, &mut tracking, unconfirmed_ms.saturating_add(step_ms), to);
    tracking.doubt_index = None;
    tracking.log_time = Some(log_time).filter(|it| to < *it);
    if step_ms > 0 {
        expiry::move_tokens_forward(kv, &mut tracking, step_ms);
        let is_doubtful = tracking.reading.elapsed_ms <= FIRST_SETTING_MS_MAX;
        add_error(kv, tracking.wrong_index..tracking.proposal_index, step_ms, is_doubtful);
        add_error(kv, tracking.proposal_index..index, between_ms(seal_time, to), true);
    } else if step_ms < 0 {
        tracking.correction_index = index;
        tracking.lead_time = plus_ms(tracking.lead_time, step_ms);
        add_error(kv, tracking.wrong_index..index, 0, true);
    }
    clock.tracking = Some(tracking);
    clock::save(kv, clock);
    if step_ms >= 0 {
        return;
    }
    enter_step(kv, envelope, to, "correct_clock", from, to);
    shorten_grants(kv, envelope, to, |until, set_at| match set_at {
        _ if tracking.wrong_index <= set_at => plus_ms(until, step_ms),
        _ if until <= from => to,
        _ => until,
    });
    expiry::end_tokens(kv, from);
    expiry::move_tokens_back(kv, step_ms);
    maintenance::set_back(kv, to);
}

/// Keeps a confirmed step from counting for the evidence since the previous confirmation: what looks
/// like an outage can have corrected the clock that sealed it. From `measured_index` on, the clock
/// was the one that is now confirmed.
fn keep_unchecked(
    kv: &mut impl Kv,
    tracking: &mut Tracking,
    step_ms: i64,
    confirmed_at: Timestamp,
) {
    if let Some(start_index) = tracking.unchecked_index.take()
        && start_index < tracking.measured_index
        && step_ms > 0
    {
        let step = ConfirmedStep { start_index, step_ms, confirmed_at };
        confirmed_steps::add(kv, tracking.measured_index, &step);
    }
}

/// Returns the time from which the retention of evidence counts: the latest at which it can have
/// been sealed (rule R10).
pub(crate) fn retention_start(kv: &impl KvRead, record: &EvidenceRecord) -> Timestamp {
    let (errors, LogIndex(index)) = (clock_errors::all(kv), record.seal_index);
    let step = confirmed_steps::of_entry(kv, record.seal_index);
    let stepped = step.map(|it| plus_ms(record.sealed_at, it.step_ms).min(it.confirmed_at));
    let start = stepped.map_or(record.sealed_at, |it| it.max(record.sealed_at));
    if errors.is_empty() {
        return start;
    }
    let own = errors.iter().filter(|it| (it.start_index..it.end_index).contains(&index));
    let sealed_at = own.fold(record.sealed_at, |time, it| plus_ms(time, it.behind_ms));
    // The entry is later after a correction, which can itself have been a mistake.
    start.max(sealed_at).max(custody::leaf_at(kv, record.seal_index).time)
}

fn add_error(kv: &mut impl Kv, entries: std::ops::Range<u64>, behind_ms: i64, is_doubtful: bool) {
    if !entries.is_empty() {
        let (start_index, end_index) = (entries.start, entries.end);
        clock_errors::add(kv, ClockError { start_index, end_index, behind_ms, is_doubtful });
    }
}

fn shorten_grants(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    new_end: impl Fn(Timestamp, u64) -> Timestamp,
) {
    for (mut grant, end) in expiry::grants_to_shorten(kv, now, new_end) {
        let parameters = Parameters::default()
            .with(ParameterKey::Command, "correct_grant")
            .with_all(ParameterKey::PreviousUntil, grant.valid_until.replace(end))
            .with(ParameterKey::Until, end);
        let envelope = of_system(envelope, &custody_log::size(kv).to_be_bytes());
        let entry = NewEntry {
            evidence_id: only(&grant.evidence),
            record: Some(RecordName { kind: RecordKind::Grant, id: grant.id.clone() }),
            ..NewEntry::new(&envelope, now, CustodyEvent::ClusterChanged, parameters)
        };
        let index = custody::enter(kv, &entry);
        revisions::save(kv, Record::Grant(grant), now, custody::actor_name(&envelope.actor), index);
    }
}

fn enter_step(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    command: &'static str,
    from: Timestamp,
    to: Timestamp,
) {
    let envelope = of_system(envelope, &custody_log::size(kv).to_be_bytes());
    let parameters =
        Parameters::default().with(ParameterKey::PreviousTime, from).with(ParameterKey::Time, to);
    operation::enter_change(kv, &envelope, now, command, parameters);
}

/// Returns the envelope for an entry that the ledger makes by itself. It has another salt than the
/// command, so that disclosing the entry reveals nothing about that.
pub(super) fn of_system(envelope: &Envelope, part: &[u8]) -> Envelope {
    let hash = Sha256::new().chain_update([5]).chain_update(envelope.entry_salt).chain_update(part);
    let entry_salt = *hash.finalize().first_chunk().expect("a digest has 32 bytes");
    Envelope { actor: Actor::system(), entry_salt, signature: None, ..envelope.clone() }
}
