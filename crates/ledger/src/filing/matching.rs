//! Compares evidence with dispatch rules, whichever arrives last, and assigns it or makes it a task.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, EvidenceRecord, ParameterKey, Parameters, Role, Stage,
    Timestamp,
    details::DescriptorDetails,
    filing::{DispatchRule, Doubt, Unattributed},
    records::{Case, CaseState, EvidenceMetadata, Record, RecordKind, RecordName},
};
use sha2::{Digest, Sha256};

use super::{rules, stations};
use crate::{
    Command, Envelope, Kv, KvRead,
    access::{permissions::Permission, principal::Principal},
    apply::context::{agency_of, find_case, find_key, metadata_of},
    custody::{self, NewEntry},
    evidence::queries::sealed,
    retention::policy,
    stored::{
        custody::custody_log,
        evidence::listing::{self, Listing},
        filing::{self, FilingState, Span},
        records::{record_index, revisions},
    },
};

/// An officer can start to record this long before the dispatch is entered: 5 minutes.
const LEAD_MS: i64 = 300_000;
/// Further segments of a matching recording follow it if they are this close to the period: 1 hour.
pub(super) const FOLLOW_MS: i64 = 3_600_000;
/// Most sealed segments that follow the first match of their recording.
const FOLLOWERS_MAX: usize = 256;
/// Most rules that a doubt names.
const CANDIDATES_MAX: usize = 8;

/// The command that has brought evidence and rules together.
#[derive(Clone, Copy)]
pub(crate) struct Occasion<'a> {
    pub(crate) envelope: &'a Envelope,
    pub(crate) now: Timestamp,
}

/// Returns the case and stage to which [`after_seal`] will assign new evidence. The entry of the seal
/// comes first, and publishes the unit and weight that follow from them.
pub(crate) fn destination(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
    state: &FilingState,
) -> Option<(Case, Option<Stage>)> {
    let rules = matching_rules(kv, record, state, &near_rules(kv, state));
    let [only] = one_for_each_place(&rules)[..] else { return None };
    let case = find_case(kv, &only.line.case)?;
    let stage = acting_rule(kv, &rules, &case, metadata, state).ok()?.line.stage;
    Some((case, stage))
}

/// Saves the first state of evidence that was just sealed, and applies the rules to it.
pub(crate) fn after_seal(
    kv: &mut impl Kv,
    occasion: Occasion<'_>,
    record: &EvidenceRecord,
    details: &DescriptorDetails,
    state: Option<FilingState>,
) {
    let Some(mut state) = state else { return };
    state.filing.hold_undecided = details.important;
    if let (Role::Station, Some(serial), Some(Unattributed::RecorderUnregistered)) =
        (record.actor.role, &record.descriptor.recorder, state.filing.unattributed)
    {
        stations::note_unregistered(kv, &record.actor.name, serial, occasion.now);
    }
    if state == FilingState::default() {
        return;
    }
    let near = near_rules(kv, &state);
    let is_first_match = note_recording(kv, record, &state, &near);
    decide(kv, occasion, record, &mut state, &near);
    filing::replace(kv, record.evidence_id, None, Some(&state));
    if let Some(recording) = record.descriptor.recording.as_ref().filter(|_| is_first_match) {
        let mut earlier = listing::page(kv, Listing::Recording(recording), None, FOLLOWERS_MAX);
        earlier.retain(|it| *it != record.evidence_id);
        reconsider(kv, occasion, earlier);
    }
}

/// Applies the current rules to sealed evidence.
pub(super) fn reconsider(
    kv: &mut impl Kv,
    occasion: Occasion<'_>,
    ids: impl IntoIterator<Item = EvidenceId>,
) {
    let mut items = Vec::new();
    for id in ids {
        let Some((state, record)) = filing::load(kv, id).zip(sealed(kv, id)) else { continue };
        if !state.is_settled {
            let near = near_rules(kv, &state);
            note_recording(kv, &record, &state, &near);
            items.push((record, state, near));
        }
    }
    // A segment can follow a later one, so all recordings are noted first.
    for (record, before, near) in items {
        let mut state = before.clone();
        decide(kv, occasion, &record, &mut state, &near);
        filing::replace(kv, record.evidence_id, Some(&before), Some(&state));
    }
}

fn near_rules(kv: &impl KvRead, state: &FilingState) -> Vec<(Span, String)> {
    let span = state.span().widened(FOLLOW_MS);
    state.persons.iter().flat_map(|it| filing::active_rules(kv, it, span)).collect()
}

/// Returns the rules that overlap a capture, or else those that begin shortly after its start.
fn by_time(capture: Span, near: &[(Span, String)]) -> Vec<&String> {
    let within = |span| near.iter().filter(move |it| it.0.overlaps(span)).map(|it| &it.1);
    match within(capture).next() {
        Some(_) => within(capture).collect(),
        None => within(Span(capture.0, capture.0 + LEAD_MS)).collect(),
    }
}

/// Notes the rules that match the recording of a segment. Returns whether one of them is new.
fn note_recording(
    kv: &mut impl Kv,
    record: &EvidenceRecord,
    state: &FilingState,
    near: &[(Span, String)],
) -> bool {
    let Some(recording) = &record.descriptor.recording else { return false };
    let mut rules = by_time(state.span(), near);
    rules.retain(|it| !filing::has_recording(kv, it, recording));
    for rule in &rules {
        filing::add_recording(kv, rule, recording);
    }
    !rules.is_empty()
}

fn matching_rules(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    state: &FilingState,
    near: &[(Span, String)],
) -> Vec<DispatchRule> {
    let mut ids = by_time(state.span(), near);
    let overlaps = near.iter().any(|it| it.0.overlaps(state.span()));
    if let Some(recording) = record.descriptor.recording.as_ref().filter(|_| !overlaps) {
        let others = near.iter().map(|it| &it.1).filter(|it| !ids.contains(it));
        ids.extend(Vec::from_iter(others.filter(|it| filing::has_recording(kv, it, recording))));
    }
    ids.into_iter().filter_map(|it| filing::rule(kv, it)).collect()
}

/// Returns one rule for each case and stage.
fn one_for_each_place<'a>(
    rules: impl IntoIterator<Item = &'a DispatchRule>,
) -> Vec<&'a DispatchRule> {
    let mut distinct = Vec::from_iter(rules);
    distinct.sort_by_key(|&it| (&it.line.case, it.line.stage));
    distinct.dedup_by_key(|&mut it| (&it.line.case, it.line.stage));
    distinct
}

fn decide(
    kv: &mut impl Kv,
    occasion: Occasion<'_>,
    record: &EvidenceRecord,
    state: &mut FilingState,
    near: &[(Span, String)],
) {
    let matching = matching_rules(kv, record, state, near);
    let filed = state.filing.rule.as_ref().and_then(|it| filing::rule(kv, it));
    let distinct = one_for_each_place(filed.iter().chain(&matching));
    let is_unsupported = matching.is_empty() || distinct.len() > 1;
    let doubt = match &filed {
        Some(rule) if is_unsupported && rule.withdrawn.is_some() => Some(Doubt::RuleWithdrawn),
        Some(rule) if is_unsupported && !state.persons.contains(&rule.line.officer) => {
            Some(Doubt::OfficerChanged)
        }
        _ if distinct.len() > 1 => Some(Doubt::Ambiguous),
        None if !matching.is_empty() => file(kv, occasion, record, state, &matching),
        _ => None,
    };
    let named = if doubt.is_some() { CANDIDATES_MAX } else { 0 };
    state.filing.candidates = distinct.iter().take(named).map(|it| it.id.clone()).collect();
    state.filing.doubt = doubt;
}

/// Assigns evidence by the first of the rules that may do so. All have the same case and stage.
fn file(
    kv: &mut impl Kv,
    occasion: Occasion<'_>,
    record: &EvidenceRecord,
    state: &mut FilingState,
    rules: &[DispatchRule],
) -> Option<Doubt> {
    let (mut metadata, case) = (metadata_of(kv, record), find_case(kv, &rules[0].line.case)?);
    if metadata.disposition.is_some() {
        return None;
    }
    let rule = match acting_rule(kv, rules, &case, &metadata, state) {
        Ok(rule) => rule,
        Err(doubt) => return Some(doubt),
    };
    let (id, line, signer) =
        (record.evidence_id, &rule.line, custody::actor_name(&signer_of(rule)));
    let parameters = Parameters::default()
        .with(ParameterKey::Case, &case.id)
        .with_all(ParameterKey::Stage, line.stage)
        .with(ParameterKey::Rule, &rule.id)
        .with(ParameterKey::Person, &line.officer)
        .with(ParameterKey::Since, line.from)
        .with(ParameterKey::Until, line.until)
        .with_all(ParameterKey::Source, line.reference.as_ref())
        .with(ParameterKey::RequestedBy, &signer)
        .with(ParameterKey::LogIndex, rule.log_index);
    let envelope = of_ledger(kv, occasion.envelope);
    let entry = NewEntry {
        evidence_id: Some(id),
        record: Some(RecordName { kind: RecordKind::Evidence, id: metadata.id.clone() }),
        ..NewEntry::new(&envelope, occasion.now, CustodyEvent::Assigned, parameters)
    };
    let index = custody::enter(kv, &entry);
    listing::add(kv, Listing::Case(&case.id), id);
    record_index::set_unassigned(kv, id, false);
    (metadata.org_unit, metadata.case) = (Some(case.org_unit), Some(case.id));
    (metadata.stage, metadata.reason) = (line.stage, None);
    revisions::save(kv, Record::Evidence(metadata), occasion.now, signer, index);
    state.filing.rule = Some(rule.id.clone());
    None
}

fn acting_rule<'a>(
    kv: &impl KvRead,
    rules: &'a [DispatchRule],
    case: &Case,
    metadata: &EvidenceMetadata,
    state: &FilingState,
) -> Result<&'a DispatchRule, Doubt> {
    if case.state == CaseState::Archived {
        return Err(Doubt::CaseArchived);
    }
    rules.iter().find(|it| is_permitted(kv, it, case, metadata, state)).ok_or(Doubt::NotPermitted)
}

fn signer_of(rule: &DispatchRule) -> Actor {
    Actor { name: rule.added.actor.clone(), role: rule.added.role, fingerprint: [0; 32] }
}

/// A rule acts with the permissions that its signer has now.
pub(super) fn is_in_force(kv: &impl KvRead, rule: &DispatchRule, case: &Case) -> bool {
    Principal::new(kv, &signer_of(rule)).is_ok_and(|it| rules::check_signer(kv, &it, case).is_ok())
        && find_key(kv, &rule.key).is_none_or(|it| it.revoked.is_none())
}

fn is_permitted(
    kv: &impl KvRead,
    rule: &DispatchRule,
    case: &Case,
    metadata: &EvidenceMetadata,
    state: &FilingState,
) -> bool {
    let actor = signer_of(rule);
    let Ok(signer) = Principal::new(kv, &actor) else { return false };
    let has = |unit: &String| signer.check(kv, Permission::Dispatch, Some(unit)).is_ok();
    // Several units can share a station, so the unit of the recorder counts too.
    let is_in_scope = |unit: &String| {
        *unit == case.org_unit
            || agency_of(kv, unit) == agency_of(kv, &case.org_unit)
                && (has(unit) || state.recorder_unit.iter().any(has))
    };
    is_in_force(kv, rule, case)
        && signer.check_cleared(metadata.classification).is_ok()
        && metadata.org_unit.iter().all(is_in_scope)
        && rule
            .line
            .stage
            .is_some_and(|it| policy::current(kv).stages_of(case.case_type).contains(&it))
}

/// Returns the envelope for the next entry, of which only actor and salt count. Packages disclose the
/// entry, so it must not have the signature, which names the other lines of the list.
fn of_ledger(kv: &impl KvRead, cause: &Envelope) -> Envelope {
    let salt = Sha256::new_with_prefix(b"filing").chain_update(cause.entry_salt);
    let salt = salt.chain_update(custody_log::size(kv).to_be_bytes()).finalize();
    Envelope {
        request_id: cause.request_id,
        actor: Actor::system(),
        entry_salt: *salt.first_chunk().expect("a digest has 32 bytes"),
        signature: None,
        command: Command::AdvanceClock,
    }
}
