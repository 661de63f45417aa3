//! Limits what a station or unit uploads in a day (invariant I10). A quota delays uploads, and never
//! prevents a seal.

use custos_core::{
    Actor, Calendar, CalendarUnit, EvidenceId, QuotaUse, Rejection, RejectionCode, Role, Rule,
    Timestamp,
    limits::UPLOADS_WITHOUT_RESERVATION_MAX,
    records::{Quota, RecordKind, RecordsPolicy},
    text,
};

use crate::{
    Kv, KvRead,
    access::reading::unit_of,
    apply::{
        check_opener,
        checks::{ID_BYTES_MAX, check_id, reject},
        context::ancestors_of,
        no_such_evidence,
    },
    maintenance::CHARGE_BYTES,
    retention::policy,
    stored::{
        cluster::maintenance,
        evidence::{self, EvidenceLifecycle, uploads},
    },
};

const QUOTAS_MAX: usize = 1000;
const EACH_STATION: &str = "*";

pub(crate) fn check_policy(policy: &RecordsPolicy) -> Result<(), Rejection> {
    let lists = [("station_quotas", &policy.station_quotas), ("unit_quotas", &policy.unit_quotas)];
    for (field, quotas) in lists {
        let invalid = |reason| reject(RejectionCode::InvalidValue, Rule::I10, field, reason);
        if quotas.len() > QUOTAS_MAX {
            return invalid(format!("has more than {QUOTAS_MAX} entries"));
        }
        for (at, Quota { id, mib_per_day }) in quotas.iter().enumerate() {
            if id != EACH_STATION {
                check_id(field, id, ID_BYTES_MAX)?;
            }
            let is_for_all_units = field == "unit_quotas" && id == EACH_STATION;
            if *mib_per_day == 0 || is_for_all_units || quotas[..at].iter().any(|it| it.id == *id) {
                return invalid(format!(
                    "must name {id} once, with at least 1 MiB; only stations have *"
                ));
            }
        }
    }
    Ok(())
}

fn bytes_max(policy: &RecordsPolicy, kind: RecordKind, id: &str) -> Option<u64> {
    let quotas = match kind {
        RecordKind::Station => &policy.station_quotas,
        _ => &policy.unit_quotas,
    };
    let find = |id| quotas.iter().find(|it| it.id == id);
    find(id).or_else(|| find(EACH_STATION)).map(|it| u64::from(it.mib_per_day) << 20)
}

fn calendar(policy: &RecordsPolicy) -> Calendar {
    Calendar { utc_offset_minutes: policy.supervision.utc_offset_minutes }
}

fn today(policy: &RecordsPolicy, now: Timestamp) -> Timestamp {
    calendar(policy).around(CalendarUnit::Day, now).since
}

/// Returns the quotas that apply to an uploader.
pub(crate) fn of(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    actor: &Actor,
    now: Timestamp,
) -> Vec<QuotaUse> {
    if policy.station_quotas.is_empty() && policy.unit_quotas.is_empty() {
        return Vec::new();
    }
    let station = (actor.role == Role::Station).then(|| (RecordKind::Station, actor.name.clone()));
    let units = unit_of(kv, actor).map_or(Vec::new(), |unit| ancestors_of(kv, &unit));
    let all = station.into_iter().chain(units.into_iter().map(|it| (RecordKind::OrgUnit, it)));
    all.filter_map(|(kind, id)| {
        let (record, bytes_max) = (format!("{kind}/{id}"), bytes_max(policy, kind, &id)?);
        let bytes = maintenance::uploaded(kv, &record, today(policy, now));
        Some(QuotaUse { record, bytes, bytes_max })
    })
    .collect()
}

/// Returns whether the uploader of a new upload has a quota. Each open upload can have up to
/// [`CHARGE_BYTES`] that are not counted yet.
pub(super) fn check_new_upload(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    actor: &Actor,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let quotas = of(kv, policy, actor, now);
    if quotas.is_empty() {
        return Ok(false);
    }
    check(&quotas, 1, &tomorrow(policy, now))?;
    let open = uploads::open_count(kv, actor);
    let advice = format!("complete or abort some of the {open} open uploads");
    let reserved = open.saturating_sub(UPLOADS_WITHOUT_RESERVATION_MAX.into()) * CHARGE_BYTES;
    check(&quotas, reserved, &advice).map(|()| true)
}

fn tomorrow(policy: &RecordsPolicy, now: Timestamp) -> String {
    format!("continue after {}", calendar(policy).around(CalendarUnit::Day, now).until)
}

/// Checks that all quotas have room for `more` bytes.
fn check(quotas: &[QuotaUse], more: u64, advice: &str) -> Result<(), Rejection> {
    let is_exceeded = |it: &&QuotaUse| it.bytes.saturating_add(more) > it.bytes_max;
    let Some(QuotaUse { record, bytes, bytes_max }) = quotas.iter().find(is_exceeded) else {
        return Ok(());
    };
    let (used, max) = (text::size(*bytes), text::size(*bytes_max));
    let reason =
        format!("{record} has uploaded {used} of {max} today, which leaves too little; {advice}");
    reject(RejectionCode::LimitExceeded, Rule::I10, "quota", reason)
}

pub(crate) fn charge_upload(
    kv: &mut impl Kv,
    actor: &Actor,
    now: Timestamp,
    id: EvidenceId,
) -> Result<(), Rejection> {
    let Some(EvidenceLifecycle::Open(session)) = evidence::load(kv, id) else {
        return Err(no_such_evidence(id));
    };
    check_opener(&session.actor, actor)?;
    let policy = policy::current(kv);
    check(&of(kv, &policy, actor, now), CHARGE_BYTES, &tomorrow(&policy, now))?;
    charge(kv, &policy, actor, now, CHARGE_BYTES);
    Ok(())
}

pub(super) fn charge(
    kv: &mut impl Kv,
    policy: &RecordsPolicy,
    actor: &Actor,
    now: Timestamp,
    bytes: u64,
) {
    for quota in of(kv, policy, actor, now) {
        let sum = quota.bytes.saturating_add(bytes);
        maintenance::save_uploaded(kv, &quota.record, today(policy, now), sum);
    }
}

/// Returns the quotas of which something was used today.
pub(crate) fn used(kv: &impl KvRead, policy: &RecordsPolicy, now: Timestamp) -> Vec<QuotaUse> {
    let with_limit = |(record, bytes): (String, u64)| {
        let (kind, id) = record.split_once('/')?;
        let bytes_max = bytes_max(policy, RecordKind::from_name(kind)?, id)?;
        Some(QuotaUse { record, bytes, bytes_max })
    };
    maintenance::all_uploaded(kv, today(policy, now)).into_iter().filter_map(with_limit).collect()
}
