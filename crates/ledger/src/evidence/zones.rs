//! The zones of recorders and stations, and the conversion of the local times in their files.

use custos_core::{
    EvidenceRecord, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Timestamp,
    media::{FileProperties, TimeSource, UtcOffset, Zone, ZoneSource},
    records::{Record, RecordKind, RecordName, RecordsPolicy, SetZone},
    reference::ReferenceKind,
};

use crate::{
    Kv, KvRead, Outcome,
    access::reading::{Reader, unit_of},
    apply::{
        checks::reject,
        context::{agency_of, find_recorder, find_station, known},
        dispatch::{RecordsContext, handlers},
    },
    references::registered,
    retention::policy,
    stored::evidence::zones,
};

handlers! {
    SetZone => set,
}

/// A camera names a file within this time of writing its header.
const NAMING_SECONDS_MAX: i64 = 3;

/// Returns a recorder or station with its unit.
fn device(
    kv: &impl KvRead,
    kind: RecordKind,
    id: &str,
) -> Result<(ZoneSource, String, Record), Rejection> {
    let found = match kind {
        RecordKind::Recorder => find_recorder(kv, id)
            .map(|it| (ZoneSource::Recorder, it.org_unit.clone(), Record::Recorder(it))),
        RecordKind::Station => find_station(kv, id)
            .map(|it| (ZoneSource::Station, it.org_unit.clone(), Record::Station(it))),
        _ => {
            let reason = format!("is {kind}; must be recorder or station");
            return reject(RejectionCode::InvalidValue, Rule::R3, "kind", reason);
        }
    };
    known(found, Rule::R26, "id", kind, id)
}

fn set(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    SetZone { kind, id, utc_offset_minutes: minutes }: &SetZone,
) -> Result<Outcome, Rejection> {
    let (source, org_unit, record) = device(kv, *kind, id)?;
    context.check_permission(kv, Some(&org_unit))?;
    if let Some(minutes) = minutes.filter(|it| !UtcOffset(*it).is_valid()) {
        let reason = format!("is {minutes}; must be -720 to 840");
        return reject(RejectionCode::OutOfRange, Rule::R3, "utc_offset_minutes", reason);
    }
    let zone = minutes.map_or_else(|| "none".to_owned(), |it| UtcOffset(it).to_string());
    let id = record.id().to_owned();
    let outcome = context.save(kv, Parameters::default().with(ParameterKey::Zone, zone), record)?;
    zones::save(kv, source, &id, *minutes);
    Ok(outcome)
}

/// Returns the zone of a recorder or station, or else that of the agency.
pub(crate) fn of_device(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    name: &RecordName,
) -> Result<Zone, Rejection> {
    let (source, org_unit, record) = device(kv, name.kind, &name.id)?;
    // A station needs the zones of its agency's devices to read the times in file names.
    let station_unit = unit_of(kv, reader.actor()).filter(|_| reader.actor().role == Role::Station);
    if station_unit.is_none_or(|it| agency_of(kv, &it) != agency_of(kv, &org_unit)) {
        reader.check_record(kv, &record)?;
    }
    Ok(zones::load(kv, source, record.id()).unwrap_or_else(|| of_agency(&policy::current(kv))))
}

fn of_agency(policy: &RecordsPolicy) -> Zone {
    Zone::new(policy.supervision.utc_offset_minutes, ZoneSource::Agency)
}

fn of_evidence(kv: &impl KvRead, policy: &RecordsPolicy, record: &EvidenceRecord) -> Zone {
    let recorder = record.descriptor.recorder.as_deref().and_then(|serial| {
        find_recorder(kv, serial).or_else(|| {
            let [alike] = &registered(kv, ReferenceKind::Recorder, serial)[..] else { return None };
            find_recorder(kv, alike)
        })
    });
    let station = (record.actor.role == Role::Station).then_some(&record.actor.name);
    recorder
        .and_then(|it| zones::load(kv, ZoneSource::Recorder, &it.id))
        .or_else(|| zones::load(kv, ZoneSource::Station, station?))
        .unwrap_or_else(|| of_agency(policy))
}

/// Converts the time of capture to UTC if it is a local time.
pub(super) fn apply(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    mut file: FileProperties,
) -> FileProperties {
    if let (Some(stated), Some(source @ (TimeSource::Local | TimeSource::Header))) =
        (file.captured_at, file.time_source)
    {
        let zone = of_evidence(kv, policy, record);
        let duration_ms = file.duration_ms.unwrap_or(0);
        if source == TimeSource::Local || is_header_local(policy, record, zone, stated, duration_ms)
        {
            (file.captured_at, file.zone) = (Some(zone.to_utc(stated)), Some(zone));
        }
    }
    file
}

/// Decides whether a camera has written its local time into a header that is defined as UTC.
fn is_header_local(
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    zone: Zone,
    stated: Timestamp,
    duration_ms: u64,
) -> bool {
    let tolerance_seconds = u64::from(policy.clock_tolerance_seconds);
    let descriptor = &record.descriptor;
    // Some recorders write the time at which they close the file.
    let is_claimed = |time: Timestamp| {
        descriptor.captured_at.is_some_and(|start| {
            let ends = [0, duration_ms].map(|ms| start.as_millis().saturating_add_unsigned(ms));
            ends.iter().any(|it| it.abs_diff(time.as_millis()) <= tolerance_seconds * 1000)
        })
    };
    let is_future = |time| time > record.opened_at.plus_seconds(tolerance_seconds);
    let converted = zone.to_utc(stated);
    if is_claimed(stated) || is_claimed(converted) {
        !is_claimed(stated)
    } else if zone.source == ZoneSource::Recorder {
        true
    } else {
        let is_named = || descriptor.file_name.as_ref().is_some_and(|it| has_time(it, stated));
        !is_future(converted) && (is_future(stated) || is_named())
    }
}

/// Whether a name such as `20260310_083000.MP4` has the digits of a time. Cameras name their files
/// by the clock that they display.
fn has_time(file_name: &str, time: Timestamp) -> bool {
    let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
    let name = digits(file_name);
    name.len() >= 12
        && (-NAMING_SECONDS_MAX..=NAMING_SECONDS_MAX).any(|seconds| {
            let near = Timestamp::from_millis(time.as_millis().saturating_add(seconds * 1000));
            digits(&near.to_string()).get(2..14).is_some_and(|it| name.contains(it))
        })
}
