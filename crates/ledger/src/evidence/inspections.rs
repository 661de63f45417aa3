//! What gateways have read from the content of evidence, at sealing and later (ADR 40). The sealed
//! record never changes; readers get it with the properties of the last reading.

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Rule,
    media::{FileProperties, Inspection},
    records::{RecordInspection, RecordName, RecordsPolicy},
};
use custos_wire::statement::REINSPECTION;

use super::{metadata::permitted, zones};
use crate::{
    Kv, KvRead, Outcome,
    access::reading::Reader,
    apply::{
        checks::{check_reason, reject},
        context::{content, original},
        dispatch::{RecordsContext, handlers},
    },
    custody,
    stored::evidence::inspections as stored,
};

handlers! {
    RecordInspection => record,
}

/// Most readings of one evidence item.
pub const INSPECTIONS_MAX: usize = 32;
/// Most evidence items in one [`GetInspections`].
pub const QUERY_ITEMS_MAX: usize = 100;
/// A reading must be recorded within this time after its view: 1 hour.
const READING_SECONDS_MAX: u64 = 3600;

/// Requests the [`Inspections`] of each item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetInspections(pub Vec<EvidenceId>);

/// Requests the zone of a recorder or station.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetZone(pub RecordName);

/// The readings of one evidence item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inspections {
    /// Oldest first. There is at least one.
    pub items: Vec<Inspection>,
}

impl Inspections {
    fn of(kv: &impl KvRead, record: &EvidenceRecord) -> Self {
        stored::load(kv, record.evidence_id).unwrap_or_else(|| {
            let sealed = record.parts.media.as_deref().cloned();
            Self { items: vec![Inspection::new(record.seal_index, sealed)] }
        })
    }

    /// Returns the last reading.
    #[must_use]
    pub fn current(mut self) -> Inspection {
        self.items.pop().unwrap_or_default()
    }
}

pub(crate) fn current(kv: &impl KvRead, record: &EvidenceRecord) -> Inspection {
    Inspections::of(kv, record).current()
}

/// Returns a record for readers. It must not be stored.
pub(crate) fn with_current_media(kv: &impl KvRead, mut record: EvidenceRecord) -> EvidenceRecord {
    record.parts.media = current(kv, &record).properties.and_then(|it| it.summary()).map(Box::new);
    record
}

pub(crate) fn respond(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    ids: &[EvidenceId],
) -> Result<Vec<Inspections>, Rejection> {
    if ids.len() > QUERY_ITEMS_MAX {
        let reason = format!("has {} items; must have at most {QUERY_ITEMS_MAX}", ids.len());
        return reject(RejectionCode::LimitExceeded, Rule::I10, "evidence", reason);
    }
    let of_one = |id: &EvidenceId| {
        reader.check_evidence(kv, &original(kv, *id)?)?;
        Ok(Inspections::of(kv, &content(kv, *id)?))
    };
    ids.iter().map(of_one).collect()
}

pub(super) fn check(properties: Option<&FileProperties>) -> Result<(), Rejection> {
    if properties.is_none_or(FileProperties::is_valid) {
        return Ok(());
    }
    let reason = "has an invalid format, time, codec name or area";
    reject(RejectionCode::InvalidValue, Rule::R6, "properties", reason)
}

/// Saves the reading of a seal.
pub(super) fn save_first(
    kv: &mut impl Kv,
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    properties: Option<&FileProperties>,
) {
    if let Some(properties) = properties {
        let properties = zones::apply(kv, policy, record, properties.clone());
        let items = vec![Inspection::new(record.seal_index, Some(properties))];
        stored::save(kv, record.evidence_id, &Inspections { items });
    }
}

/// Appends a reading. If it equals the current one, the outcome names the entry of the view.
fn record(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RecordInspection { evidence, view, properties, reason }: &RecordInspection,
) -> Result<Outcome, Rejection> {
    let (mut record, metadata) = permitted(kv, context, *evidence)?;
    reason.as_deref().map_or(Ok(()), check_reason)?;
    check(properties.as_ref())?;
    check_view(kv, context, *evidence, *view)?;
    record.descriptor = metadata.descriptor.unwrap_or(record.descriptor);
    let properties = properties.clone().map(|it| zones::apply(kv, &context.policy, &record, it));
    let mut all = Inspections::of(kv, &record);
    let before = all.clone().current();
    if before.properties == properties {
        return Ok(Outcome::RecordsChanged { log_index: *view, record: None });
    }
    if *view < before.log_index {
        let reason = "is older than the current properties; read them again";
        return reject(RejectionCode::InvalidState, Rule::I8, "view", reason);
    }
    if all.items.len() == INSPECTIONS_MAX {
        let reason = format!("has {INSPECTIONS_MAX} different readings, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "evidence", reason);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::LogIndex, view)
        .with_all(ParameterKey::PreviousTime, before.properties.and_then(|it| it.captured_at))
        .with_all(ParameterKey::Time, properties.as_ref().and_then(|it| it.captured_at))
        .with_all(ParameterKey::Reason, reason.as_ref());
    let log_index = context.enter(kv, context.event, Some(*evidence), None, parameters, 0);
    all.items.push(Inspection::new(log_index, properties));
    stored::save(kv, *evidence, &all);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// The actor has signed the view, so a gateway cannot change properties unasked.
fn check_view(
    kv: &impl KvRead,
    context: &RecordsContext<'_>,
    evidence: EvidenceId,
    view: LogIndex,
) -> Result<(), Rejection> {
    let is_valid = custody::entry_at(kv, view).is_some_and(|it| {
        (it.action, it.evidence_id) == (CustodyEvent::Viewed, Some(evidence))
            && it.actor == Some(custody::actor_name(&context.envelope.actor))
            && it.parameters.0.contains(&(ParameterKey::Purpose, REINSPECTION.to_owned()))
            && context.now <= it.time.plus_seconds(READING_SECONDS_MAX)
    });
    if is_valid {
        return Ok(());
    }
    let reason = "is not one with which the actor has read the properties in the last hour";
    reject(RejectionCode::InvalidReference, Rule::I8, "view", reason)
}
