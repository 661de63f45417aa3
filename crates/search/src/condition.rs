//! Translates a filter, the reader's permissions and legal holds into one condition.

use std::{cell::OnceCell, collections::BTreeMap, ops::Range};

use custos_core::{
    Actor, EvidenceId, EvidenceKind, Rejection, RejectionCode, Role, Rule, Timestamp,
    records::{CaseState, CaseType, Classification, EvidenceFilter, Hold},
    reference::ReferenceKind,
    search::{Search, SearchFilter, TimeOfDay},
    statistics::Dimension,
};
use custos_ledger::{
    KvRead,
    catalogue::{ReadScope, Reader, agency_of, current_policy, in_dispositions},
    references::{Comparison, registered},
};
use rustc_hash::FxHashSet;

use self::Condition::{All, Any};
use crate::{
    cases,
    document::{Number, Tag, Text, counted, plain_media_type, uploader},
    names,
    text::Tokens,
};

#[derive(Debug)]
pub(crate) enum Condition {
    /// Evaluated in order, so the cheap and selective ones come first.
    All(Vec<Self>),
    Any(Vec<Self>),
    Not(Box<Self>),
    /// Has one of these sorted keywords.
    Keywords(Vec<String>),
    /// Is one of these items, which can be too many to look each up in each part.
    Among(FxHashSet<EvidenceId>),
    Phrase(Text, Tokens),
    /// Has a token that starts with this text.
    Prefix(Text, String),
    Since(i64),
    Until(i64),
    TimeOfDay(TimeOfDay),
    HoldTime(Range<i64>),
    Within(Number, Range<i64>),
    /// Is assigned to a case that meets the condition. These cases are found once for all parts.
    Case(Box<Self>, OnceCell<tantivy::Result<FxHashSet<i64>>>),
}

pub(crate) fn keywords(keywords: impl IntoIterator<Item = String>) -> Condition {
    let mut keywords = Vec::from_iter(keywords);
    keywords.sort_unstable();
    keywords.dedup();
    Condition::Keywords(keywords)
}

pub(crate) fn not(condition: Condition) -> Condition {
    Condition::Not(Box::new(condition))
}

fn in_case(condition: Condition) -> Condition {
    Condition::Case(Box::new(condition), OnceCell::new())
}

/// The evidence or its case has one of the keywords.
fn item_or_case(any: impl Iterator<Item = String> + Clone) -> Condition {
    Any(vec![keywords(any.clone()), in_case(keywords(any))])
}

/// Returns the condition for the results of a search.
pub(crate) fn of_search(
    kv: &impl KvRead,
    actor: &Actor,
    reader: &Reader<'_>,
    search: &Search,
) -> Result<Condition, Rejection> {
    search.filter.check()?;
    let scope = reader.scope(kv)?;
    let SearchFilter {
        text,
        since,
        until,
        time_of_day,
        officer,
        recorder,
        station,
        location,
        org_unit,
        case,
        case_type,
        recording,
        kind,
        classification,
        held,
        hold,
        findings,
        evidence,
        among,
        stage,
        volume,
        media_type,
        consent,
        undescribed,
        important,
        mine,
        unassigned,
        expires_before,
        expires_since,
        declassifying,
        lenient,
    } = &search.filter;
    // Own evidence can belong to a case that the reader may not read.
    let in_readable_case = |condition| in_case(All(vec![condition, in_units(&scope)]));
    let station = station.as_ref().map(|it| Actor {
        name: spelled(kv, ReferenceKind::Station, it),
        role: Role::Station,
        ..Actor::system()
    });
    // A registered ID means only itself.
    let is_part = |kind, text: &str| *lenient && registered(kv, kind, text).is_empty();
    let fields = [
        evidence.map(|it| vec![Tag::Evidence.of(it)]),
        recording.as_ref().map(|it| Tag::Recording.alike(it)),
        officer.as_ref().map(|it| {
            let mut any = naming(kv, ReferenceKind::Officer, Tag::Officer, it);
            any.extend(lenient.then(|| names::of_officer(kv, reader, it)).unwrap_or_default());
            any
        }),
        recorder.as_ref().map(|it| {
            let mut any = naming(kv, ReferenceKind::Recorder, Tag::Recorder, it);
            any.extend(names::serial(it).filter(|_| is_part(ReferenceKind::Recorder, it)));
            any
        }),
        (!among.is_empty()).then(|| among.iter().map(|it| Tag::Evidence.of(it)).collect()),
        mine.then(|| names::evidence_of(&actor.name, scope.certificate_no.as_deref())),
        unassigned.then(|| vec![Tag::Unassigned.of("")]),
        declassifying.then(|| vec![Tag::Declassifying.of("")]),
        station.as_ref().map(|it| vec![uploader(it)]),
        org_unit.as_ref().map(|it| vec![Tag::Unit.of(spelled(kv, ReferenceKind::OrgUnit, it))]),
        kind.map(|it| vec![Tag::Kind.of(it)]),
        stage.map(|it| vec![Tag::Stage.of(it)]),
        volume.as_ref().map(|it| vec![Tag::Volume.of(it.trim_end_matches('/'))]),
        media_type.as_ref().map(|it| vec![Tag::MediaType.of(plain_media_type(it))]),
        consent.map(|it| vec![Tag::Consent.of(it)]),
        important.then(|| vec![Tag::Important.of("")]),
    ];
    let mut all: Vec<_> = fields.into_iter().flatten().map(keywords).collect();
    if let Some(case) = case {
        let mut any = vec![keywords(naming(kv, ReferenceKind::Case, Tag::Case, case))];
        if is_part(ReferenceKind::Case, case) && cases::words_of(case).next().is_some() {
            any.push(in_readable_case(cases::has_words(case)));
        }
        all.push(Any(any));
    }
    if let Some(time) = expires_before {
        all.extend([expiring(kv, *time), not(Condition::Among(in_dispositions(kv).collect()))]);
    }
    all.extend(expires_since.map(|it| not(expiring(kv, it))));
    if !findings.is_empty() {
        all.push(keywords(findings.iter().map(|it| Tag::Finding.of(it))));
    }
    if *undescribed {
        let pending =
            [CaseState::Open, CaseState::Closed].map(|it| counted(Dimension::CaseState, it.name()));
        all.extend([keywords([Tag::Undescribed.of("")]), in_readable_case(keywords(pending))]);
    }
    if let Some(id) = hold {
        all.push(held_by(kv, Some(reader.hold(kv, id)?).filter(|it| it.released.is_none())));
    }
    let has_phrase = |phrase: Tokens, of_item, of_case| {
        let in_case = in_readable_case(Condition::Phrase(of_case, phrase.clone()));
        Any(vec![Condition::Phrase(of_item, phrase), in_case])
    };
    if let Some(location) = location {
        all.push(has_phrase(phrase("filter.location", location)?, Text::Location, Text::Location));
    }
    all.extend(since.map(|it| Condition::Since(it.as_millis())));
    all.extend(until.map(|it| Condition::Until(it.as_millis())));
    let mut meant =
        if *lenient { names::of_phrases(kv, reader, text) } else { Vec::new() }.into_iter();
    for text in text {
        let mut any = vec![has_phrase(phrase("filter.text", text)?, Text::Evidence, Text::Case)];
        if let Some(meant) = meant.next() {
            any.push(keywords(meant));
            any.extend(names::serial(text).map(|it| in_readable_case(keywords([it]))));
        }
        all.push(Any(any));
    }
    all.extend(case_type.map(|it| in_readable_case(keywords([Tag::CaseType.of(it)]))));
    if let Some(is_held) = *held {
        let held = held_by(kv, reader.active_holds(kv));
        all.push(if is_held { held } else { not(held) });
    }
    all.extend(classification.map(|it| item_or_case([Tag::Classification.of(it)].into_iter())));
    all.push(in_scope(actor, &scope));
    all.extend(time_of_day.map(Condition::TimeOfDay));
    let highest = classification.map_or(scope.clearance, |it| it.min(scope.clearance));
    let higher = Classification::ALL.iter().filter(|it| **it > highest);
    all.push(not(item_or_case(higher.map(|it| Tag::Classification.of(it)))));
    Ok(All(all))
}

/// The indexed retention ends before a time, and the current policy does not extend it. Follows
/// `retention_status::retain_until` of the ledger, which alone decides about destruction.
fn expiring(kv: &impl KvRead, before: Timestamp) -> Condition {
    let (policy, before) = (current_policy(kv), before.as_millis());
    let mut by_days: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let kinds = EvidenceKind::ALL.iter().map(|it| (policy.days_of_kind(*it), Tag::Kind.of(it)));
    let types =
        CaseType::ALL.iter().map(|it| (policy.days_of_case_type(*it), Tag::CaseType.of(it)));
    let levels = Classification::ALL.iter();
    let levels = levels.map(|it| (policy.days_of_classification(*it), Tag::Classification.of(it)));
    for (days, keyword) in kinds.chain(types).chain(levels) {
        by_days.entry(days).or_default().push(keyword);
    }
    let classes = by_days.into_iter().map(|(days, any)| (days, item_or_case(any.into_iter())));
    let unassigned = (policy.days_unassigned(), Condition::Within(Number::Case, 0..1));
    let kept = classes.chain([unassigned]).map(|(days, class)| {
        let since = before.saturating_sub(i64::from(days) * 86_400_000);
        All(vec![Condition::Within(Number::RetainedFrom, since..i64::MAX), class])
    });
    All(vec![Condition::Within(Number::RetainedUntil, i64::MIN..before), not(Any(kept.collect()))])
}

/// Returns the keywords of every spelling of a reference, unless it is one of several registered twins.
fn naming(kv: &impl KvRead, kind: ReferenceKind, tag: Tag, text: &String) -> Vec<String> {
    let twins = registered(kv, kind, text);
    if twins.len() > 1 && twins.contains(text) { vec![tag.of(text)] } else { tag.alike(text) }
}

/// Returns the only registered spelling of a reference, or else the text.
fn spelled(kv: &impl KvRead, kind: ReferenceKind, text: &str) -> String {
    <[String; 1]>::try_from(registered(kv, kind, text))
        .map_or_else(|_| text.to_owned(), |[only]| only)
}

/// The evidence or case is in the units of the reader, and within the clearance.
pub(crate) fn in_units_and_cleared(scope: &ReadScope) -> Condition {
    let higher = Classification::ALL.iter().filter(|it| **it > scope.clearance);
    All(vec![in_units(scope), not(item_or_case(higher.map(|it| Tag::Classification.of(it))))])
}

fn phrase(field: &str, text: &str) -> Result<Tokens, Rejection> {
    Some(Tokens::of([text])).filter(|it| !it.is_empty()).ok_or_else(|| {
        Rejection::new(
            RejectionCode::InvalidValue,
            Rule::R15,
            field,
            "each phrase must have a letter or a digit",
        )
    })
}

fn in_units(scope: &ReadScope) -> Condition {
    match &scope.org_unit {
        Some(unit) => keywords([Tag::Unit.of(unit), Tag::Unit.of("")]),
        None => All(Vec::new()),
    }
}

fn in_scope(actor: &Actor, scope: &ReadScope) -> Condition {
    let mut any = vec![in_units(scope)];
    if scope.includes_own {
        let owner = scope.certificate_no.iter().map(|it| Tag::Owner.of(it));
        any.push(keywords(
            owner.clone().chain([uploader(actor), crate::document::holder(&actor.name)]),
        ));
        any.push(in_case(All(vec![keywords(owner), not(in_units(scope))])));
    }
    Any(any)
}

/// The evidence has or had one of the keywords.
fn ever(any: impl IntoIterator<Item = String>) -> Condition {
    keywords(any.into_iter().flat_map(|it| [Tag::Past.of(&it), it]))
}

/// Follows `retention_status::holds` of the ledger, which alone decides about destruction.
fn held_by(kv: &impl KvRead, holds: impl IntoIterator<Item = Hold>) -> Condition {
    let mut by_unit: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for hold in holds {
        by_unit.entry(hold.org_unit).or_default().push(hold.target);
    }
    let mut by_agency: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (unit, targets) in by_unit {
        by_agency.entry(unit.map(|it| agency_of(kv, &it))).or_default().extend(targets);
    }
    let of_agency = |(agency, targets): (Option<String>, _)| {
        let agency = agency.map(|it| ever([Tag::Unit.of(it), Tag::Unit.of("")]));
        All([any_target(Comparison::current(kv), targets)].into_iter().chain(agency).collect())
    };
    Any(by_agency.into_iter().map(of_agency).collect())
}

fn any_target(comparison: Comparison, targets: Vec<EvidenceFilter>) -> Condition {
    let compared = |tag: Tag, text: &str| match comparison {
        Comparison::Exact => vec![tag.of(text)],
        Comparison::Alike => tag.alike(text),
    };
    // Most holds name one case or item. Together they are one condition.
    let (mut single, mut any) = (Vec::new(), Vec::new());
    for target in targets {
        let EvidenceFilter {
            evidence,
            recording,
            case,
            stage,
            org_unit,
            recorder,
            officer,
            location,
            kind,
            from,
            until,
        } = target;
        let fields = [
            evidence.map(|it| vec![Tag::Evidence.of(it)]),
            recording.map(|it| compared(Tag::Recording, &it)),
            case.map(|it| compared(Tag::Case, &it)),
            recorder.map(|it| compared(Tag::Recorder, &it)),
            officer.map(|it| compared(Tag::Officer, &it)),
            location.map(|it| compared(Tag::Location, &it)),
            org_unit.map(|it| vec![Tag::Unit.of(it)]),
            stage.map(|it| vec![Tag::Stage.of(it)]),
            kind.map(|it| vec![Tag::Kind.of(it)]),
        ];
        let fields: Vec<_> = fields.into_iter().flatten().collect();
        let period = from.map_or(i64::MIN, Timestamp::as_millis)
            ..until.map_or(i64::MAX, Timestamp::as_millis);
        match from.or(until).map(|_| Condition::HoldTime(period)) {
            None if fields.len() == 1 => single.extend(fields.concat()),
            time => any.push(All(fields.into_iter().map(ever).chain(time).collect())),
        }
    }
    any.push(ever(single));
    Any(any)
}
