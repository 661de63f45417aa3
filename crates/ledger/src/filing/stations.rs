//! The health of stations. A report replaces the last one, and makes no entry in the custody log.

use std::collections::BTreeSet;

use custos_core::{
    Actor, Rejection, RejectionCode, Role, Rule, Timestamp,
    health::{Alarm, AlarmKind},
    records::{RecordKind, RecordsPolicy},
    reference::ReferenceKind,
    station::{
        INTERVAL_SECONDS_DEFAULT, INTERVAL_SECONDS_MAX, PROBLEMS_MAX, ProblemKind, StationProblem,
        StationReport, StationState, StationStatus,
    },
};

use super::{ListStations, StationPage};
use crate::{
    Kv, KvRead,
    access::{permissions::Permission, principal::Principal},
    apply::{
        checks::{
            ID_BYTES_MAX, REASON_BYTES_MAX, TITLE_BYTES_MAX, check_count, check_id, check_line,
            reject,
        },
        context::{find_recorder, find_station},
    },
    custody,
    query::page_items,
    references,
    retention::policy,
    stored::{
        filing::stations::{self, StationHealth},
        records::revisions,
    },
};

/// A station is silent after it has missed this many reports.
const MISSED_REPORTS: u64 = 5;
/// Most unregistered recorders that are remembered for a station, and for how long.
const UNREGISTERED_MAX: usize = 16;
const UNREGISTERED_DAYS: u32 = 30;
/// Space is low below 2 % or 1 GiB, whichever is less.
const SPACE_LOW_PERCENT: u64 = 2;
const SPACE_LOW_BYTES: u64 = 1 << 30;
/// With the longest problems, a page of this many stations fits into one message.
const PAGE_ITEMS_MAX: usize = 100;
/// Most alarms of one kind.
const ALARMS_MAX: usize = 100;

pub(crate) fn report(
    kv: &mut impl Kv,
    actor: &Actor,
    now: Timestamp,
    report: &StationReport,
) -> Result<(), Rejection> {
    if Principal::new(kv, actor)?.role() != Role::Station {
        let reason = format!(
            "{} is not a station; only stations report their health",
            custody::actor_name(actor)
        );
        return reject(RejectionCode::PermissionDenied, Rule::R23, "role", reason);
    }
    if report.interval_seconds > INTERVAL_SECONDS_MAX {
        let reason =
            format!("is {}; must be at most {INTERVAL_SECONDS_MAX}", report.interval_seconds);
        return reject(RejectionCode::OutOfRange, Rule::I10, "report.interval_seconds", reason);
    }
    check_line("report.version", &report.version, ID_BYTES_MAX)?;
    check_count("report.problems", report.problems.len(), PROBLEMS_MAX)?;
    for problem in &report.problems {
        check_id("report.problems.kind", problem.kind.name(), ID_BYTES_MAX)?;
        check_line("report.problems.subject", &problem.subject, TITLE_BYTES_MAX)?;
        check_line("report.problems.detail", &problem.detail, REASON_BYTES_MAX)?;
    }
    let mut unregistered = stations::load(kv, &actor.name).unregistered;
    unregistered.retain(|it| is_unregistered(kv, it, now));
    let health =
        StationHealth { reported_at: Some(now), report: Some(report.clone()), unregistered };
    stations::save(kv, &actor.name, &health);
    Ok(())
}

/// Notes that a station has sealed evidence of a recorder that is not registered.
pub(super) fn note_unregistered(kv: &mut impl Kv, station: &str, serial: &str, now: Timestamp) {
    let mut health = stations::load(kv, station);
    let known = &mut health.unregistered;
    known.retain(|it| is_recent(it, now));
    if known.len() < UNREGISTERED_MAX && known.iter().all(|it| it.subject != serial) {
        known.push(StationProblem::new(ProblemKind::RecorderUnregistered, serial, "", Some(now)));
        stations::save(kv, station, &health);
    }
}

fn is_recent(problem: &StationProblem, now: Timestamp) -> bool {
    problem.since.is_some_and(|it| now < it.plus_days(UNREGISTERED_DAYS))
}

fn is_unregistered(kv: &impl KvRead, problem: &StationProblem, now: Timestamp) -> bool {
    is_recent(problem, now) && find_recorder(kv, &problem.subject).is_none()
}

/// Returns `None` for a station that is not registered and has never reported.
fn status(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    id: &str,
    now: Timestamp,
) -> Option<StationStatus> {
    let (station, health) = (find_station(kv, id), stations::load(kv, id));
    if station.is_none() && health.report.is_none() {
        return None;
    }
    let mut status = StationStatus::default();
    (status.id, status.state) = (id.to_owned(), StationState::NoAgent);
    if let Some((report, at)) = health.report.zip(health.reported_at) {
        judge(&mut status, policy, report, at, now);
    }
    for mut noted in health.unregistered.into_iter().filter(|it| is_unregistered(kv, it, now)) {
        if !status
            .problems
            .iter()
            .any(|it| (&it.kind, &it.subject) == (&noted.kind, &noted.subject))
        {
            let similar = references::suggestion(kv, ReferenceKind::Recorder, &noted.subject);
            noted.detail = format!("its footage is sealed, but attributed to nobody{similar}");
            status.problems.push(noted);
        }
    }
    if station.as_ref().is_some_and(|it| !it.active) {
        status.state = StationState::Inactive;
    } else if status.state == StationState::Ok && status.problem_count() > 0 {
        status.state = StationState::Problems;
    }
    status.org_unit = station.map(|it| it.org_unit);
    Some(status)
}

/// Fills in what follows from a report that arrived at the cluster time `at`.
fn judge(
    status: &mut StationStatus,
    policy: &RecordsPolicy,
    mut report: StationReport,
    at: Timestamp,
    now: Timestamp,
) {
    let sent_ms = report.time.unwrap_or(at).as_millis();
    let waited =
        |since: Timestamp| sent_ms.saturating_sub(since.as_millis()).max(0).unsigned_abs() / 1000;
    status.oldest_waiting_seconds = report.oldest_waiting_since.map(waited);
    status.clock_ahead_ms = report.time.map(|_| sent_ms.saturating_sub(at.as_millis()));
    status.problems = std::mem::take(&mut report.problems);
    let off_seconds = status.clock_ahead_ms.unwrap_or(0).unsigned_abs() / 1000;
    if off_seconds > u64::from(policy.clock_tolerance_seconds) {
        let detail = format!("the station's clock differs from cluster time by {off_seconds} s");
        status.problems.push(StationProblem::new(ProblemKind::StationClockWrong, "", detail, None));
    }
    if let Some((free, total)) = report.free_bytes.zip(report.total_bytes)
        && free < SPACE_LOW_BYTES.min(total / 100 * SPACE_LOW_PERCENT)
    {
        let detail = format!("{} MiB are free", free >> 20);
        status.problems.push(StationProblem::new(ProblemKind::SpaceLow, "", detail, None));
    }
    let interval =
        Some(report.interval_seconds).filter(|it| *it > 0).unwrap_or(INTERVAL_SECONDS_DEFAULT);
    // A report from before cluster time was set back is ahead of it.
    let age_ms = now.as_millis().abs_diff(at.as_millis());
    status.state = if age_ms > MISSED_REPORTS * u64::from(interval) * 1000 {
        StationState::Silent
    } else if status.oldest_waiting_seconds > Some(u64::from(policy.late_after_hours) * 3600 / 2) {
        StationState::Behind
    } else {
        StationState::Ok
    };
    (status.reported_at, status.report) = (Some(at), Some(report));
}

/// The gateway's estimate can lag behind the last command.
fn latest(kv: &impl KvRead, estimate: Timestamp) -> Timestamp {
    crate::stored::retention::clock::load(kv).map_or(estimate, |it| it.time.max(estimate))
}

pub(super) fn list(
    kv: &impl KvRead,
    reader: &Principal<'_>,
    query: &ListStations,
) -> Result<StationPage, Rejection> {
    let role = reader.role();
    let is_own = role == Role::Station && query.station.as_deref() == Some(reader.name());
    let check = |unit: Option<&str>| match is_own || role == Role::Operator {
        true => Ok(()),
        false => reader.check(kv, Permission::Read, unit),
    };
    check(None)?;
    let (after, limit) = (query.after.as_deref(), page_items(query.limit).min(PAGE_ITEMS_MAX));
    let mut ids = BTreeSet::from_iter(query.station.clone());
    if ids.is_empty() {
        ids.extend(stations::ids(kv, after, limit + 1));
        let registered = revisions::page(kv, RecordKind::Station, "", after, limit + 1);
        ids.extend(registered.iter().map(|it| it.record.id().to_owned()));
    }
    let next = ids.iter().nth(limit - 1).filter(|_| ids.len() > limit).cloned();
    let (policy, now) = (policy::current(kv), latest(kv, query.now));
    let mut statuses: Vec<_> =
        ids.iter().take(limit).filter_map(|it| status(kv, &policy, it, now)).collect();
    statuses.retain(|it| check(it.org_unit.as_deref()).is_ok());
    // The names of files tell who has recorded when.
    if !is_own
        && !matches!(
            role,
            Role::Administrator
                | Role::Custodian
                | Role::UnitHead
                | Role::Auditor
                | Role::Developer
        )
    {
        for problem in statuses.iter_mut().flat_map(|it| &mut it.problems) {
            (problem.subject, problem.detail) = Default::default();
        }
    }
    Ok(StationPage { statuses, next })
}

pub(crate) fn alarms(kv: &impl KvRead, now: Timestamp) -> Vec<Alarm> {
    let (policy, now) = (policy::current(kv), latest(kv, now));
    let (mut silent, mut behind) = (Vec::new(), Vec::new());
    for it in
        stations::ids(kv, None, usize::MAX).iter().filter_map(|id| status(kv, &policy, id, now))
    {
        let id = &it.id;
        match (it.state, it.reported_at, it.oldest_waiting_seconds) {
            (StationState::Silent, Some(at), _) if silent.len() < ALARMS_MAX => {
                let message = format!(
                    "station {id} has not reported since {at}; check its power, network and agent"
                );
                silent.push(Alarm::new(AlarmKind::StationSilent, message).of(id));
            }
            (StationState::Behind, _, Some(seconds)) if behind.len() < ALARMS_MAX => {
                let hours = seconds.div_ceil(3600);
                let message = format!(
                    "a file has waited at station {id} for about {hours} h; run `custos station show {id}`"
                );
                behind.push(Alarm::new(AlarmKind::StationBehind, message).of(id));
            }
            _ => {}
        }
    }
    silent.append(&mut behind);
    silent
}
