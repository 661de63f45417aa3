//! Commands on dispatch rules, and who may sign them.

use std::collections::BTreeSet;

use custos_core::{
    EvidenceId, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Stage, Timestamp,
    filing::{DispatchLine, DispatchRule, LINES_MAX, PERIOD_MS_MAX},
    records::{
        AllowDispatch, Case, CreateDispatchRules, Person, Record, RecordKind, RecordName,
        WithdrawDispatchRule,
    },
    reference::ReferenceKind,
};

use super::{
    attribution::PLAUSIBLE_MS_MIN,
    matching::{self, FOLLOW_MS, Occasion},
};
use crate::{
    Kv, KvRead, Outcome,
    access::{permissions::Permission, principal::Principal, registers::holder_of},
    apply::{
        checks::{
            CASE_BYTES_MAX, ID_BYTES_MAX, TITLE_BYTES_MAX, check_count, check_optional,
            check_reason, check_text, reject,
        },
        context::{agency_of, check_not_archived, find_person, known, known_case},
        dispatch::{RecordsContext, handlers},
    },
    references,
    retention::policy,
    stored::filing::{self, Span},
};

handlers! {
    CreateDispatchRules => create,
    WithdrawDispatchRule => withdraw,
    AllowDispatch => allow,
}

/// Most active rules of an officer that start on one day (UTC). It limits the work of a seal.
const RULES_PER_DAY_MAX: usize = 100;
/// Most evidence items that one command compares with its rules.
pub(super) const ITEMS_MAX: usize = 5000;
/// A later period is a typing error.
const AHEAD_DAYS_MAX: u32 = 366;

/// Checks that an actor may send dispatch lists at all.
pub(super) fn check_sender(kv: &impl KvRead, sender: &Principal<'_>) -> Result<(), Rejection> {
    sender.check(kv, Permission::Dispatch, None)?;
    let name = sender.name();
    if sender.role() != Role::Integration || filing::is_allowed(kv, name) {
        return Ok(());
    }
    let reason = format!(
        "{name} may not send dispatch lists; two administrators can allow it with `custos dispatch allow {name}`"
    );
    reject(RejectionCode::PermissionDenied, Rule::I8, "actor", reason)
}

/// Checks that an actor may have rules for a case.
pub(super) fn check_signer(
    kv: &impl KvRead,
    signer: &Principal<'_>,
    case: &Case,
) -> Result<(), Rejection> {
    check_sender(kv, signer)?;
    signer.check(kv, Permission::Dispatch, Some(&case.org_unit))?;
    signer.check_cleared(case.classification)
}

/// Finds a person by certificate number or ID.
pub(super) fn known_officer(kv: &impl KvRead, text: &str) -> Result<Person, Rejection> {
    check_text(Rule::R7, "officer", text, ID_BYTES_MAX)?;
    holder_of(kv, text).or_else(|| find_person(kv, text)).ok_or_else(|| {
        let similar = references::suggestion(kv, ReferenceKind::Officer, text);
        let reason =
            format!("{text:?} is neither a certificate number nor the ID of a person{similar}");
        Rejection::new(RejectionCode::InvalidReference, Rule::R7, "officer", reason)
    })
}

pub(super) fn named_case(kv: &impl KvRead, text: &str) -> Result<Case, Rejection> {
    check_text(Rule::R1, "case", text, CASE_BYTES_MAX)?;
    known_case(kv, text)
}

fn check_period(
    now: Timestamp,
    &DispatchLine { from, until, .. }: &DispatchLine,
) -> Result<(), Rejection> {
    let (field, reason) =
        if from.as_millis() < PLAUSIBLE_MS_MIN || from > now.plus_days(AHEAD_DAYS_MAX) {
            ("from", format!("is {from}; must be after 2000 and at most a year ahead"))
        } else if until <= from {
            ("until", format!("is {until}; must be after the start at {from}"))
        } else if until.as_millis() - from.as_millis() > PERIOD_MS_MAX {
            ("until", format!("is {until}; must be at most 24 hours after the start at {from}"))
        } else {
            return Ok(());
        };
    reject(RejectionCode::OutOfRange, Rule::R3, field, reason)
}

/// Checks a line, which follows the `new` lines of its list. Returns it as a rule has it, with the ID
/// of its rule if that exists.
pub(super) fn resolve(
    kv: &impl KvRead,
    signer: &Principal<'_>,
    now: Timestamp,
    line: &DispatchLine,
    new: &[DispatchLine],
) -> Result<(DispatchLine, Option<String>), Rejection> {
    check_period(now, line)?;
    check_optional("reference", line.reference.as_deref(), ID_BYTES_MAX)?;
    let case = named_case(kv, &line.case)?;
    check_signer(kv, signer, &case)?;
    let person = known_officer(kv, &line.officer)?;
    if agency_of(kv, &person.org_unit) != agency_of(kv, &case.org_unit) {
        let reason = format!("{} belongs to another agency than the case", line.officer);
        return reject(RejectionCode::InvalidReference, Rule::R7, "officer", reason);
    }
    let policy = policy::current(kv);
    let stages = policy.stages_of(case.case_type);
    let usual = stages.iter().find(|it| **it == Stage::Investigation).or(stages.first());
    let stage = line.stage.or(usual.copied()).unwrap_or(Stage::Initiation);
    if !stages.contains(&stage) {
        let reason = format!("a {} has no stage {stage}", case.case_type);
        return reject(RejectionCode::StageNotAllowed, Rule::R1, "stage", reason);
    }
    let line = DispatchLine { officer: person.id, stage: Some(stage), ..line.clone() };

    let span = Span::of(&line);
    let midnight = span.0 - span.0 % PERIOD_MS_MAX;
    let day = midnight..midnight + PERIOD_MS_MAX;
    let mut active = filing::active_rules(kv, &line.officer, Span(day.start, day.end));
    active.retain(|it| day.contains(&it.0.0));
    let mut alike =
        active.iter().filter(|it| it.0 == span).filter_map(|it| filing::rule(kv, &it.1));
    // A rule whose signer has lost the permission does not stand in the way of a new one.
    if let Some(rule) =
        alike.find(|it| is_same(&it.line, &line) && matching::is_in_force(kv, it, &case))
    {
        return Ok((line, Some(rule.id)));
    }
    check_not_archived(&case, "case")?;
    let added =
        new.iter().filter(|it| it.officer == line.officer && day.contains(&it.from.as_millis()));
    if active.len() + added.count() >= RULES_PER_DAY_MAX {
        let reason = format!(
            "{} has {RULES_PER_DAY_MAX} rules on that day, which is the maximum",
            line.officer
        );
        return reject(RejectionCode::LimitExceeded, Rule::I10, "officer", reason);
    }
    Ok((line, None))
}

pub(super) fn is_same(one: &DispatchLine, other: &DispatchLine) -> bool {
    (&one.officer, Span::of(one), &one.case, one.stage)
        == (&other.officer, Span::of(other), &other.case, other.stage)
}

/// Returns the evidence that a rule can affect, and one item more than [`ITEMS_MAX`] at most.
pub(super) fn near_items(kv: &impl KvRead, line: &DispatchLine) -> Vec<(Span, EvidenceId)> {
    filing::captures(kv, &line.officer, Span::of(line).widened(FOLLOW_MS), ITEMS_MAX + 1)
}

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    CreateDispatchRules { lines, source }: &CreateDispatchRules,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_sender(kv, &context.principal)?;
    check_count("lines", lines.len(), LINES_MAX)?;
    check_optional("source", source.as_deref(), TITLE_BYTES_MAX)?;
    if lines.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R26, "lines", "is empty");
    }
    let (mut new, mut items) = (Vec::new(), BTreeSet::new());
    for (index, line) in lines.iter().enumerate() {
        let (line, existing) = resolve(kv, &context.principal, context.now, line, &new)
            .map_err(|it| Rejection { field: format!("lines[{index}].{}", it.field), ..it })?;
        if existing.is_none() && !new.iter().any(|it| is_same(it, &line)) {
            items.extend(near_items(kv, &line).into_iter().map(|it| it.1));
            new.push(line);
        }
        if items.len() > ITEMS_MAX {
            let reason = format!(
                "are near more than {ITEMS_MAX} evidence items; send fewer lines or shorter periods"
            );
            return reject(RejectionCode::LimitExceeded, Rule::I10, "lines", reason);
        }
    }
    let ids: Vec<_> = (filing::rule_count(kv) + 1..).take(new.len()).map(filing::rule_id).collect();
    let range = match &ids[..] {
        [first, .., last] => Some(format!("{first}-{last}")),
        _ => ids.first().cloned(),
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "create_dispatch_rules")
        .with(ParameterKey::Count, new.len())
        .with_all(ParameterKey::Rule, range)
        .with_all(ParameterKey::Source, source.as_ref());
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    let added = context.attribution(source.as_deref().unwrap_or("create_dispatch_rules"));
    for (id, line) in ids.into_iter().zip(new) {
        let key = context.principal.actor.key_id();
        let (added, withdrawn) = (added.clone(), None);
        filing::save_rule(kv, &DispatchRule { id, line, added, key, log_index, withdrawn });
    }
    matching::reconsider(kv, Occasion { envelope: context.envelope, now: context.now }, items);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

fn withdraw(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    WithdrawDispatchRule { rule: id, reason }: &WithdrawDispatchRule,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_text(Rule::R26, "rule", id, ID_BYTES_MAX)?;
    let Some(mut rule) = filing::rule(kv, id) else {
        let reason = format!("there is no dispatch rule {id:?}; `custos dispatch ls` lists them");
        return reject(RejectionCode::NotFound, Rule::R26, "rule", reason);
    };
    check_signer(kv, &context.principal, &known_case(kv, &rule.line.case)?)?;
    if context.principal.role() == Role::Integration && rule.added.actor != context.principal.name()
    {
        let reason = format!(
            "{} has signed it; an integration may only withdraw its own rules",
            rule.added.actor
        );
        return reject(RejectionCode::NotOwner, Rule::R23, "rule", reason);
    }
    check_reason(reason)?;
    if rule.withdrawn.is_some() {
        return reject(
            RejectionCode::NoChange,
            Rule::R26,
            "rule",
            format!("{id} is already withdrawn"),
        );
    }
    let parameters =
        Parameters::default().with(ParameterKey::Rule, &rule.id).with(ParameterKey::Reason, reason);
    // The entries of a case are part of the history of its evidence.
    let case = RecordName { kind: RecordKind::Case, id: rule.line.case.clone() };
    let log_index = context.enter(kv, context.event, None, Some(case), parameters, 0);
    rule.withdrawn = Some(context.attribution(reason));
    filing::save_rule(kv, &rule);
    let items = near_items(kv, &rule.line).into_iter().map(|it| it.1);
    matching::reconsider(kv, Occasion { envelope: context.envelope, now: context.now }, items);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

fn allow(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    AllowDispatch { integration: id, allowed }: &AllowDispatch,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    let person = known(find_person(kv, id), Rule::R26, "integration", RecordKind::Person, id)?;
    if *allowed && !(person.active && person.role == Role::Integration) {
        let reason =
            format!("{id} is not an active integration; custodians need no such permission");
        return reject(RejectionCode::InvalidReference, Rule::R24, "integration", reason);
    }
    if filing::is_allowed(kv, id) == *allowed {
        let state = if *allowed { "already" } else { "not" };
        let reason = format!("{id} is {state} allowed to send dispatch lists");
        return reject(RejectionCode::NoChange, Rule::R24, "integration", reason);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "allow_dispatch")
        .with(ParameterKey::Person, id)
        .with(ParameterKey::Active, allowed);
    let outcome = context.save(kv, parameters, Record::Person(person))?;
    match allowed {
        true => filing::allow(kv, id),
        false => filing::disallow(kv, id),
    }
    Ok(outcome)
}
