//! What two persons must confirm, and clocks that cluster time does not follow.

use super::{Alarm, AlarmKind};
use crate::{ClusterStatus, Timestamp, continuity::Length};

const CONFIRM: &str =
    "two people with different roles run `custos cluster clock confirm --reason TEXT`";
/// Cluster time slows down by itself for a clock that is less far behind.
const BEHIND_SECONDS_MAX: u64 = 60;

pub(super) fn alarms(status: &ClusterStatus) -> Vec<Alarm> {
    let (clock, mut alarms) = (&status.clock, Vec::new());
    if let Some(restored) = &clock.restored {
        let message = format!(
            "views, grants and dispositions are suspended because the ledger was restored from {}: \
             repeat what was done since, then {CONFIRM}",
            restored.reason
        );
        alarms.push(Alarm::new(AlarmKind::RestoreUnconfirmed, message));
    }
    let is_behind = |it: &Timestamp| it.plus_seconds(BEHIND_SECONDS_MAX) < clock.time;
    match clock.proposed_time.or_else(|| clock_of_ledger(status).filter(is_behind)) {
        Some(proposed) if proposed < clock.time => {
            let gap = Length(clock.time.as_millis().saturating_sub(proposed.as_millis()));
            let first = if status.protocol < 2 { "upgrade all servers, and then " } else { "" };
            let message = format!(
                "the clock of the ledger is at {proposed}, {gap} behind cluster time: if this clock \
                 is wrong, correct it; if it is right, {first}{CONFIRM}, which sets cluster time back"
            );
            alarms.push(Alarm::new(AlarmKind::ClockBehind, message));
            // The same confirmation settles the steps, and separate advice would only confuse.
            return alarms;
        }
        Some(proposed) => {
            let message = format!(
                "cluster time does not follow the clock of the ledger, which is at {proposed}: \
                 correct this clock, or {CONFIRM}"
            );
            alarms.push(Alarm::new(AlarmKind::ClockAhead, message));
        }
        None => {}
    }
    if clock.unconfirmed_ms > 0 {
        let step = Length(clock.unconfirmed_ms);
        let message = format!(
            "{step} of cluster time do not count for retention until {CONFIRM}; if the time is \
             wrong, correct the clock of the ledger first"
        );
        alarms.push(Alarm::new(AlarmKind::ClockUnconfirmed, message));
    }
    alarms
}

/// Returns the lower median of the members' clocks, which the ledger sees only with its next command.
fn clock_of_ledger(status: &ClusterStatus) -> Option<Timestamp> {
    let reports = status.ledger_members.iter().filter_map(|it| it.report.as_ref());
    let mut clocks: Vec<_> = reports.map(|it| it.clock).collect();
    clocks.sort_unstable();
    clocks.get(clocks.len().checked_sub(1)? / 2).copied()
}
