//! Random samples (rule R16, ADR 23). A sample is a function of the public part of the custody log;
//! `docs/examples/recompute_sample.py` is a second implementation.

use std::collections::BTreeMap;

use custos_core::{
    CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, ParameterKey, Parameters, Period,
    Rejection, RejectionCode, Role, Rule, Sha256Hash,
    records::{
        CaseType, CreateSample, EvidenceMetadata, Record, RecordKind, RecordName, RecordsPolicy,
        Revision, Sample, SampleDesign, SampleGroup, SampleItem, SampleReport, SampleWeight,
    },
};
use sha2::{Digest, Sha256};

use super::reviews;
use crate::{
    CustodyLeaf, Kv, KvRead, Outcome, SamplingUnit, Subject,
    access::{principal::Principal, registers},
    apply::{
        checks::reject,
        context::{CommandContext, ancestors_of, find_sample, find_unit, known},
        dispatch::{RecordsContext, handlers},
    },
    catalogue::officers_of,
    custody,
    stored::{
        custody::custody_log,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
    },
};

handlers! {
    CreateSample => create,
}

/// Most items of a sample, so that its entry is smaller than 64 KiB.
const SAMPLE_ITEMS_MAX: usize = 2000;
/// Most entries of the custody log in the period. Other commands wait while they are read.
const PERIOD_ENTRIES_MAX: u64 = 1_000_000;
const PAGE_ENTRIES: u64 = 4096;

/// The evidence of each group with its weight. Groups are in order of their first item.
type Groups = Vec<Vec<(EvidenceId, u32)>>;

/// Returns what the entry of a seal publishes for later samples. `case_type` is that of the case or
/// the volume.
pub(crate) fn sampling_unit(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
    case_type: Option<CaseType>,
) -> Option<SamplingUnit> {
    let org_unit = metadata.org_unit.as_ref().filter(|_| record.is_audio_visual())?;
    let officer =
        officers_of(kv, record, metadata).iter().find_map(|it| registers::holder_of(kv, it));
    let registered = officer.and_then(|it| revisions::version(kv, RecordKind::Person, &it.id, 1));
    let matches = |it: &&SampleWeight| {
        it.case_type.is_none_or(|wanted| case_type == Some(wanted))
            && it.stage.is_none_or(|wanted| metadata.stage == Some(wanted))
            && (!it.unassigned || case_type.is_none())
    };
    let weights = policy.supervision.sample_weights.iter().filter(matches);
    Some(SamplingUnit {
        org_units: ancestors_of(kv, org_unit),
        officer: registered.map_or(0, |it| it.log_index.0),
        weight: weights.map(|it| it.weight).max().unwrap_or(1),
    })
}

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateSample,
) -> Result<Outcome, Rejection> {
    let unit = &request.org_unit;
    known(find_unit(kv, unit), Rule::R16, "org_unit", RecordKind::OrgUnit, unit)?;
    context.check_permission(kv, Some(unit))?;
    let design = design(context, request)?;
    check_not_repeated(kv, context, &design)?;
    let groups = population(kv, &design)?;
    let population: usize = groups.iter().map(Vec::len).sum();
    let size: usize = groups.iter().map(|it| share(&design, it.len())).sum();
    if size == 0 {
        let Period { since, until } = design.period;
        let reason = format!("no video or audio of {unit} was sealed from {since} until {until}");
        return reject(RejectionCode::InvalidState, Rule::R16, "since", reason);
    }
    if size > SAMPLE_ITEMS_MAX {
        let reason = format!("would draw {size} items; a sample has at most {SAMPLE_ITEMS_MAX}");
        let field = if design.count > 0 { "count" } else { "percent" };
        return reject(RejectionCode::LimitExceeded, Rule::I10, field, reason);
    }

    let id = revisions::next_id(kv, RecordKind::Sample);
    let name = RecordName { kind: RecordKind::Sample, id: id.clone() };
    let parameters = Parameters::default()
        .with(ParameterKey::OrgUnit, unit)
        .with(ParameterKey::Since, design.period.since)
        .with(ParameterKey::Until, design.period.until);
    let ordered = Subject::SampleOrdered(design.clone());
    context.publish(kv, CustodyEvent::SampleOrdered, name.clone(), parameters, ordered, 0);
    // The seed depends on the salt and the time of that entry, which the actor does not know.
    let seed = custody::checkpoint(kv);
    let drawn = Subject::SampleDrawn(draw(&seed.root, &design, groups));
    let parameters = Parameters::default().with(ParameterKey::Count, size);
    let log_index = context.publish(kv, context.event, name, parameters, drawn, 1);
    let sample = Sample {
        id,
        design,
        seed_size: seed.size,
        seed: Sha256Hash(seed.root),
        population: population as u32,
        size: size as u32,
        drawn_by: context.principal.name().to_owned(),
        drawn_as: context.principal.role(),
    };
    Ok(context.save_entered(kv, Record::Sample(sample), log_index))
}

fn design(context: &CommandContext<'_>, request: &CreateSample) -> Result<SampleDesign, Rejection> {
    let invalid = |field, reason| reject(RejectionCode::OutOfRange, Rule::R16, field, reason);
    let (since, until) = (request.since, request.until.unwrap_or(context.now));
    if until > context.now {
        let reason = format!("is {until}; a sample is drawn after its period has ended");
        return reject(RejectionCode::InvalidState, Rule::R16, "until", reason);
    }
    if until <= since {
        return invalid("since", format!("is {since}; must be before {until}"));
    }
    let (percent, count) = match (request.percent, request.count) {
        (None, None) => (context.policy.supervision.sample_percent, 0),
        (Some(percent @ 1..=100), None) => (percent, 0),
        (Some(percent), None) => {
            return invalid("percent", format!("is {percent}; must be 1 to 100"));
        }
        (None, Some(count @ 1..)) => (0, count),
        (None, Some(0)) => return invalid("count", "is 0; must be at least 1".to_owned()),
        (Some(_), Some(_)) => {
            return invalid("count", "cannot be combined with percent".to_owned());
        }
    };
    let (org_unit, period) = (request.org_unit.clone(), Period { since, until });
    Ok(SampleDesign { org_unit, period, per: request.per, percent, count })
}

/// Nobody draws again until the result is pleasant. Others can draw, so that a small sample cannot
/// block a larger one.
fn check_not_repeated(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    design: &SampleDesign,
) -> Result<(), Rejection> {
    let name = context.principal.name();
    let own = record_index::all(kv, &SecondaryIndex::SamplesOf(name));
    let overlapping = own.iter().filter_map(|id| find_sample(kv, id)).find(|it| {
        let (one, other) = (it.design.period, design.period);
        it.design.org_unit == design.org_unit && one.since < other.until && other.since < one.until
    });
    let Some(Sample { id, design, .. }) = overlapping else { return Ok(()) };
    let Period { since, until } = design.period;
    let reason = format!("{name} has already drawn {id} for this unit from {since} until {until}");
    reject(RejectionCode::AlreadyExists, Rule::R16, "since", reason)
}

fn population(kv: &impl KvRead, design: &SampleDesign) -> Result<Groups, Rejection> {
    let [first, end] =
        [design.period.since, design.period.until].map(|it| custody::first_entry_at(kv, it));
    if end - first > PERIOD_ENTRIES_MAX {
        let reason = format!(
            "the period has {} entries of the custody log; divide it into periods of at most \
             {PERIOD_ENTRIES_MAX}",
            end - first
        );
        return reject(RejectionCode::LimitExceeded, Rule::I10, "since", reason);
    }
    let (mut groups, mut numbers) = (Groups::new(), BTreeMap::new());
    for from in (first..end).step_by(PAGE_ENTRIES as usize) {
        let leaves = custody_log::leaves(kv, LogIndex(from), PAGE_ENTRIES.min(end - from) as usize);
        for (id, mut unit) in leaves.iter().filter_map(|it| SamplingUnit::in_leaf(it)) {
            if !unit.org_units.contains(&design.org_unit) {
                continue;
            }
            let key = match design.per {
                SampleGroup::All => (String::new(), 0),
                SampleGroup::OrgUnit => (unit.org_units.swap_remove(0), 0),
                SampleGroup::Officer => (String::new(), unit.officer),
            };
            let number = *numbers.entry(key).or_insert(groups.len());
            groups.resize_with(groups.len().max(number + 1), Vec::new);
            groups[number].push((id, unit.weight));
        }
    }
    Ok(groups)
}

fn share(design: &SampleDesign, items: usize) -> usize {
    (items * design.percent as usize).div_ceil(100).max(design.count as usize).min(items)
}

/// An item has as many random numbers as its weight. Those with the lowest numbers are drawn.
fn draw(seed: &[u8; 32], design: &SampleDesign, groups: Groups) -> Vec<EvidenceId> {
    let lowest = |(id, weight): (EvidenceId, u32)| {
        let hash = Sha256::new().chain_update(seed).chain_update(id.0);
        let number = |at: u32| <[u8; 32]>::from(hash.clone().chain_update([at as u8]).finalize());
        ((0..weight).map(number).min(), id)
    };
    let mut drawn = Vec::new();
    for group in groups {
        let mut group: Vec<_> = group.into_iter().map(lowest).collect();
        group.sort_unstable();
        drawn.extend_from_slice(&group[..share(design, group.len())]);
    }
    drawn.sort_unstable();
    drawn.into_iter().map(|(_, id)| id).collect()
}

/// Returns the evidence of a sample, and what `reader` can review of it.
pub(crate) fn report(kv: &impl KvRead, reader: &Principal<'_>, sample: Revision) -> SampleReport {
    let CustodyLeaf { subject: Subject::SampleDrawn(drawn), .. } =
        custody::leaf_at(kv, sample.log_index)
    else {
        unreachable!("a sample has one revision, and its entry lists the evidence")
    };
    let is_internal = matches!(&sample.record, Record::Sample(it) if it.drawn_as == Role::UnitHead);
    // Unit heads are assessed by an outside check, so they cannot settle it.
    let settles = |role| is_internal || role != Role::UnitHead;
    let item =
        |evidence| SampleItem { evidence, state: reviews::state(kv, reader, evidence, settles) };
    SampleReport { sample, items: drawn.into_iter().map(item).collect() }
}
