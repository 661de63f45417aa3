//! Decides at the seal whose evidence an item is. Only two people together can change that
//! (`corrections.rs`), so neither a later issue of the recorder nor a corrected descriptor gives
//! anybody access.

use custos_core::{
    EvidenceId, EvidenceRecord, Role, Timestamp,
    filing::{AttributionDecision, Filing, PERIOD_MS_MAX, Unattributed},
    media::{FileProperties, TimeSource},
    records::{Person, Record, RecordKind, Recorder, RecordsPolicy, Revision},
    reference::fold,
};

use crate::{
    KvRead,
    access::{reading::unit_of, registers::holder_of},
    apply::context::{agency_of, find_person},
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    stored::{
        cluster,
        filing::{self, FilingState, Span},
        records::revisions,
    },
};

/// 2001-01-01. A camera that has lost its time starts in 1970, 1980 or 2000.
pub(super) const PLAUSIBLE_MS_MIN: i64 = 978_307_200_000;
/// A clock that is off by this much has only drifted: 5 minutes.
const DRIFT_MS_MAX: i64 = 300_000;
/// File names and FAT round times down by up to 2 seconds.
const ROUNDING_MS: i64 = 2000;
/// Most officers of a descriptor whose rules apply.
const OFFICERS_MAX: usize = 4;

/// Returns ID and certificate number of the person to whom evidence is attributed.
pub fn attributed(kv: &impl KvRead, id: EvidenceId) -> Option<(String, Option<String>)> {
    let filing = filing::load(kv, id)?.filing;
    Some((filing.attributed_to?, filing.officer))
}

/// Returns the last decision of two people on the attribution of evidence.
pub(crate) fn decided(kv: &impl KvRead, id: EvidenceId) -> Option<AttributionDecision> {
    filing::load(kv, id)?.decisions.pop()
}

/// Returns the certificate numbers to which evidence was attributed before. Legal holds still match them.
pub fn former_officers(kv: &impl KvRead, id: EvidenceId) -> Vec<String> {
    let decisions = filing::load(kv, id).unwrap_or_default().decisions;
    decisions.into_iter().filter_map(|it| it.previous_officer).collect()
}

/// Returns the officers of the sealed descriptor, unless two people have overruled them.
pub fn named_officers<'a>(kv: &impl KvRead, record: &'a EvidenceRecord) -> &'a [String] {
    match decided(kv, record.evidence_id) {
        Some(it) if !it.overruled.is_empty() => &[],
        _ => &record.descriptor.officers,
    }
}

/// Returns the officers of the sealed descriptor, if the attributed person is not among them.
pub(super) fn named_instead(record: &EvidenceRecord, filing: &Filing) -> Vec<String> {
    // Cameras fill their field with zeros, and have only zeros until somebody sets a number.
    let plain = |text: &String| fold(text).trim_start_matches('0').to_owned();
    let own = Vec::from_iter(filing.attributed_to.iter().chain(&filing.officer).map(plain));
    let named = Vec::from_iter(record.descriptor.officers.iter().map(plain));
    if own.is_empty()
        || named.iter().all(String::is_empty)
        || named.iter().any(|it| own.contains(it))
    {
        return Vec::new();
    }
    record.descriptor.officers.clone()
}

/// Returns the numbers that put an attribution in doubt. A holder who uploads a file in person has
/// typed them, and leaves no doubt about who had the recorder.
pub(super) fn conflicting(record: &EvidenceRecord, state: &FilingState) -> Vec<String> {
    let is_by_holder = record.actor.role.is_person()
        && state.filing.attributed_to.as_ref() == Some(&record.actor.name);
    if is_by_holder || !state.decisions.is_empty() {
        return Vec::new();
    }
    named_instead(record, &state.filing)
}

/// Returns the first state of new evidence, or `None` under protocol 1.
pub(crate) fn decide(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    file: Option<&FileProperties>,
) -> Option<FilingState> {
    if cluster::protocol(kv) < PROTOCOL_2 {
        return None;
    }
    let (descriptor, mut state) = (&record.descriptor, FilingState::default());
    let span = capture(policy, record, file);
    match descriptor.recorder.as_deref().map(|serial| holder(kv, record, serial, span)) {
        Some(Ok((person, recorder_unit))) => {
            (state.filing.attributed_to, state.filing.officer) =
                (Some(person.id), person.certificate_no);
            state.recorder_unit = Some(recorder_unit);
        }
        Some(Err(cause)) => state.filing.unattributed = Some(cause),
        None => {}
    }
    state.has_conflict =
        cluster::protocol(kv) >= PROTOCOL_3 && !conflicting(record, &state).is_empty();
    if let Ok(span) = span {
        select_rules(kv, record, span, &mut state);
    }
    Some(state)
}

/// Notes whose dispatch rules apply to evidence with a plausible time.
pub(super) fn select_rules(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    span: Span,
    state: &mut FilingState,
) {
    let descriptor = &record.descriptor;
    let is_from_device = descriptor.recorder.is_some() || record.actor.role == Role::Station;
    // An uploader who names a case or a routine has said where the evidence belongs.
    if is_from_device && descriptor.case.is_none() && descriptor.routine.is_none() {
        state.persons = dispatched(kv, record, state);
        if !state.persons.is_empty() {
            Span(state.first_ms, state.last_ms) = span;
        }
    }
}

/// Returns the period of the capture, if the camera's clock was plausible.
pub(super) fn capture(
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    file: Option<&FileProperties>,
) -> Result<Span, Unattributed> {
    let descriptor = &record.descriptor;
    let start = descriptor.captured_at.ok_or(Unattributed::NoTime)?.as_millis();
    let duration_ms = file.and_then(|it| it.duration_ms).unwrap_or(0);
    let end = descriptor
        .captured_until
        .map_or(start.saturating_add_unsigned(duration_ms), Timestamp::as_millis);
    let slack_ms = DRIFT_MS_MAX.max(i64::from(policy.clock_tolerance_seconds) * 1000);
    let by_gps =
        file.filter(|it| it.time_source == Some(TimeSource::Gps)).and_then(|it| it.captured_at);
    let is_plausible = (PLAUSIBLE_MS_MIN..=record.opened_at.as_millis() + slack_ms)
        .contains(&start)
        && descriptor
            .captured_until
            .is_none_or(|it| it.as_millis() <= record.sealed_at.as_millis() + slack_ms)
        && descriptor.device_ahead_ms.is_none_or(|it| it.saturating_abs() <= slack_ms)
        && by_gps.is_none_or(|it| it.as_millis().abs_diff(start) <= slack_ms.unsigned_abs());
    match is_plausible {
        true => Ok(Span(start, (end - 1).clamp(start, start + PERIOD_MS_MAX))),
        false => Err(Unattributed::ClockImplausible),
    }
}

/// Returns who had a recorder at the capture, and the unit that the recorder had.
fn holder(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    serial: &str,
    span: Result<Span, Unattributed>,
) -> Result<(Person, String), Unattributed> {
    let current = revisions::load(kv, RecordKind::Recorder, serial)
        .ok_or(Unattributed::RecorderUnregistered)?;
    let Span(start, _) = span?;
    let issued = |ms| {
        recorder_at(kv, &current, ms)
            .filter(|it| it.active)
            .and_then(|it| Some((it.issued_to?, it.org_unit)))
    };
    let issued = |ms| issued(ms).or_else(|| issued(ms + ROUNDING_MS));
    let (holder, unit) = issued(start).ok_or(Unattributed::NotIssued)?;
    // Around a handover, even a small drift decides between two persons.
    let corrected = record.descriptor.device_ahead_ms.and_then(|ms| issued(start - ms));
    if corrected.is_some_and(|(other, _)| other != holder) {
        return Err(Unattributed::ClockImplausible);
    }
    let is_of_agency = |other: &str| other == unit || agency_of(kv, other) == agency_of(kv, &unit);
    if unit_of(kv, &record.actor).is_some_and(|it| !is_of_agency(&it)) {
        return Err(Unattributed::RecorderUnregistered);
    }
    if !may_speak_for(record, &holder) {
        return Err(Unattributed::OtherUploader);
    }
    let person = find_person(kv, &holder).filter(|it| is_of_agency(&it.org_unit));
    Ok((person.ok_or(Unattributed::NotIssued)?, unit))
}

/// Officers and auxiliaries must not be able to pass a file off as a colleague's.
fn may_speak_for(record: &EvidenceRecord, person: &str) -> bool {
    !matches!(record.actor.role, Role::Officer | Role::Auxiliary) || record.actor.name == person
}

/// Returns a recorder as it was at a time. Pooled cameras get a revision for each shift and footage
/// is recent, so the search goes back in growing steps before it bisects.
pub(crate) fn recorder_at(kv: &impl KvRead, current: &Revision, ms: i64) -> Option<Recorder> {
    // Revision `low` is early enough or 0, and revision `high` is too late.
    let (mut found, mut low, mut high, mut step) = (None, 0u32, current.version + 1, 1u32);
    while high - low > 1 {
        let number = high.saturating_sub(step).max(low.midpoint(high));
        let revision = match number == current.version {
            true => current.clone(),
            false => revisions::version(kv, RecordKind::Recorder, current.record.id(), number)?,
        };
        match revision.changed_at.as_millis() <= ms {
            true => (low, found) = (number, Some(revision.record)),
            false => (high, step) = (number, step.saturating_mul(2)),
        }
    }
    match found? {
        Record::Recorder(recorder) => Some(recorder),
        _ => None,
    }
}

/// Returns the persons whose rules apply. A camera that does not name its holder can still have the
/// number of an earlier one, so then the descriptor does not count.
fn dispatched(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    FilingState { filing, .. }: &FilingState,
) -> Vec<String> {
    let named = &record.descriptor.officers;
    let mut persons = Vec::from_iter(filing.attributed_to.clone());
    let is_believed = match filing.unattributed {
        Some(Unattributed::ClockImplausible) => false,
        _ => persons.is_empty() || filing.officer.as_ref().is_some_and(|it| named.contains(it)),
    };
    if is_believed {
        let others =
            named.iter().take(OFFICERS_MAX).filter(|it| Some(*it) != filing.officer.as_ref());
        let is_of_agency = |person: &Person| {
            unit_of(kv, &record.actor)
                .is_none_or(|it| agency_of(kv, &it) == agency_of(kv, &person.org_unit))
        };
        let others = others.filter_map(|it| holder_of(kv, it)).filter(is_of_agency).map(|it| it.id);
        persons.extend(others.filter(|it| may_speak_for(record, it)));
    }
    persons.sort_unstable();
    persons.dedup();
    persons
}
