//! The figures of `docs/reference/statistics.md`, and the records behind them.
//!
//! Evidence and most cases are counted from numbers in the index alone. Recorders and findings are
//! counted from the `roster`. Only the records of a list are read from the ledger.

pub(crate) mod cases;
mod members;
pub(crate) mod roster;
mod sums;

use std::{
    cell::RefCell,
    collections::{BTreeMap, HashMap},
    rc::Rc,
};

use custos_core::{
    Actor, EvidenceId, Period, Rejection, RejectionCode, Rule, Timestamp,
    records::{CaseState, Record, RecordKind, RecordsPolicy, Revision},
    statistics::{
        CountedPage, CountedRecord, Dimension, Figure, ListCounted, Population, Selector,
        Statistics, StatisticsFilter, StatisticsRow,
    },
};
use custos_ledger::{
    KvRead,
    catalogue::{self, Item, PAGE_BYTES_MAX, ReadScope, Reader, encoded_bytes, page_items},
    feed,
};
use fixedbitset::FixedBitSet;
use tantivy::Result;

use self::{
    roster::Roster,
    sums::{Share, Sums, Tally},
};
use crate::{
    condition::{Condition, in_units_and_cleared, keywords},
    document::{Number, counted, dimensions},
    results,
    view::{Part, View},
};

/// Most groups of a result, so that it fits into a gRPC message.
const ROWS_MAX: usize = 10_000;
/// Most records that are read for a page.
const READ_MAX: usize = 10_000;
/// For more officers than this, reading the directory costs less than looking each up.
const LOOKED_UP_MAX: usize = 2000;

/// Time and ID of a record, by which lists are sorted.
type Position = (Timestamp, String);

pub(crate) struct Counter<'a, K> {
    kv: &'a K,
    view: &'a View,
    roster: &'a Roster,
    reader: Reader<'a>,
    scope: ReadScope,
    filter: StatisticsFilter,
    now: Timestamp,
    ancestors: RefCell<HashMap<String, Rc<[String]>>>,
}

pub(crate) fn check_rows(statistics: Statistics) -> std::result::Result<Statistics, Rejection> {
    if statistics.rows.len() <= ROWS_MAX {
        return Ok(statistics);
    }
    let reason = format!("has more than {ROWS_MAX} groups; select a unit or a shorter period");
    Err(Rejection::new(RejectionCode::LimitExceeded, Rule::I10, "group_by", reason))
}

impl<'a, K: KvRead> Counter<'a, K> {
    /// `kv` must be the state that the view reflects.
    pub(crate) fn new(
        kv: &'a K,
        view: &'a View,
        roster: &'a Roster,
        actor: &'a Actor,
        filter: &StatisticsFilter,
    ) -> std::result::Result<Self, Rejection> {
        let reader = Reader::new(kv, actor)?;
        let (filter, scope) = (reader.restrict(kv, filter)?, reader.scope(kv)?);
        let (now, ancestors) = (catalogue::now(kv), RefCell::default());
        Ok(Self { kv, view, roster, reader, scope, filter, now, ancestors })
    }

    pub(crate) fn statistics(&self, group_by: Option<Dimension>) -> Result<Statistics> {
        let current = catalogue::current(self.kv, RecordKind::Policy, RecordsPolicy::ID);
        let current = current.expect("the first entry sets a policy");
        let at_end = catalogue::before(self.kv, current.clone(), self.filter.period.until);
        let (calendar, at_end) =
            (policy_in(&current).supervision.calendar(), at_end.unwrap_or(current));
        let mut sums = Sums::new(calendar);
        for (part, docs) in self.evidence(&self.filter.selectors)? {
            sums.add_indexed((part, &docs), Number::Sealed, group_by, |doc| {
                Share::of_evidence(part, doc)
            })?;
        }
        for population in [Population::CasesOpened, Population::CasesDue] {
            self.count_cases(
                &mut sums,
                population,
                group_by.filter(|it| it.applies_to(population)),
            )?;
        }
        for population in [Population::Recorders, Population::Findings] {
            let group_by = group_by.filter(|it| it.applies_to(population));
            for member in self.members(population)? {
                debug_assert!(
                    self.load(population, &(member.time, member.id.to_owned())).is_some_and(|it| {
                        self.reader.may_read(self.kv, &it.0.record.record)
                            && (population == Population::Recorders || it.1 == member.share)
                    }),
                    "{} is stale",
                    member.id
                );
                self.count_member(&mut sums, &member, group_by);
            }
        }
        Ok(Statistics {
            total: sums.total.counts(),
            rows: group_by.map(|it| self.rows(it, sums.groups())).unwrap_or_default(),
            weights: policy_in(&at_end).supervision.assessment_weights.clone(),
            policy_revision: at_end.version,
            time: self.now,
            log_size: feed::log_size(self.kv),
        })
    }

    fn rows(&self, by: Dimension, mut groups: Vec<(&str, &Tally)>) -> Vec<StatisticsRow> {
        groups.retain(|(key, _)| self.is_selected(by, key));
        groups.truncate(ROWS_MAX + 1);
        let mut names = HashMap::new();
        if by == Dimension::Officer && groups.len() > LOOKED_UP_MAX {
            for found in self.reader.directory(self.kv, RecordKind::Person) {
                if let Record::Person(it) = found.record {
                    names.extend(it.certificate_no.zip(it.title.or(Some(it.id))));
                }
            }
        }
        let row = |(key, tally): (&str, &Tally)| StatisticsRow {
            title: names.remove(key).or_else(|| self.title(by, key)),
            key: key.to_owned(),
            counts: tally.counts(),
        };
        groups.into_iter().map(row).collect()
    }

    fn count_cases(
        &self,
        sums: &mut Sums,
        population: Population,
        group_by: Option<Dimension>,
    ) -> Result<()> {
        let (time, basis) = (cases::time_of(population), cases::basis(self.kv));
        for (part, docs) in self.cases(population)? {
            let indexed = |doc| cases::share_of((part, doc), population, self.now, basis);
            let mut read = HashMap::new();
            // In a debug build, each test of the statistics also compares the index with the ledger.
            for doc in docs.ones().filter(|doc| cfg!(debug_assertions) || indexed(*doc).is_none()) {
                let position = (Timestamp::from_millis(part.number(time, doc)), part.case_id(doc)?);
                let counts = self.load(population, &position).map(|it| it.1).unwrap_or_default();
                debug_assert!(indexed(doc).is_none_or(|it| it == counts), "{position:?} is stale");
                read.insert(doc, counts);
            }
            sums.add_indexed((part, &docs), time, group_by, |doc| {
                indexed(doc).unwrap_or_else(|| read[&doc])
            })?;
        }
        Ok(())
    }

    fn cases(&self, population: Population) -> Result<Vec<(&'a Part, FixedBitSet)>> {
        if !self.filter.applies_to(population) {
            return Ok(Vec::new());
        }
        self.view.cases(&self.condition(&self.filter.selectors, cases::time_of(population)))
    }

    /// Returns enough of the first cases that can count for a figure to fill a page, in order.
    fn first_cases(
        &self,
        figure: Figure,
        after: Option<&Position>,
        limit: usize,
    ) -> Result<Vec<Position>> {
        let (population, basis, mut all) = (figure.population(), cases::basis(self.kv), Vec::new());
        for (part, docs) in self.cases(population)? {
            for doc in docs.ones() {
                let time = Timestamp::from_millis(part.number(cases::time_of(population), doc));
                let counts = cases::share_of((part, doc), population, self.now, basis);
                if after.is_none_or(|it| it.0 <= time) && counts.is_none_or(|it| it.get(figure) > 0)
                {
                    all.push((time, part, doc, counts.is_some()));
                }
            }
        }
        all.sort_unstable_by_key(|it| it.0);
        let (mut first, mut certain) = (Vec::new(), 0);
        for of_one_time in all.chunk_by(|one, other| one.0 == other.0) {
            for (time, part, doc, is_certain) in of_one_time {
                let position = (*time, part.case_id(*doc)?);
                certain += usize::from(*is_certain && Some(&position) > after);
                first.push(position);
            }
            if certain > limit {
                break;
            }
        }
        first.sort_unstable();
        Ok(first)
    }

    /// Units above the selected ones and colleagues of the selected officers would have only a part of
    /// their records, so they get no row.
    fn is_selected(&self, dimension: Dimension, key: &str) -> bool {
        let values = match dimension {
            Dimension::OrgUnit => self.ancestors(key),
            _ => Rc::from([key.to_owned()]),
        };
        let mut selectors = self.filter.selectors.iter().filter(|it| it.dimension == dimension);
        selectors.all(|selector| values.iter().any(|it| selector.values.contains(it)))
    }

    fn title(&self, dimension: Dimension, key: &str) -> Option<String> {
        let found = match dimension {
            Dimension::OrgUnit => catalogue::current(self.kv, RecordKind::OrgUnit, key),
            Dimension::Officer => catalogue::current(
                self.kv,
                RecordKind::Person,
                &catalogue::holder_of(self.kv, key)?,
            ),
            _ => None,
        };
        match found.map(|it| it.record).filter(|it| self.reader.may_read(self.kv, it))? {
            Record::OrgUnit(it) => Some(it.title),
            Record::Person(it) => it.title.or(Some(it.id)),
            _ => None,
        }
    }

    pub(crate) fn page(&self, query: &ListCounted) -> Result<CountedPage> {
        let (figure, limit) = (query.figure.listed(), page_items(query.limit));
        let after = query.after.as_deref().and_then(|it| it.split_once('_'));
        let after = after
            .and_then(|(ms, id)| Some((Timestamp::from_millis(ms.parse().ok()?), id.to_owned())));
        let population = figure.population();
        if population == Population::Evidence {
            let first = self.first_evidence(figure, after, limit + 1)?.into_iter();
            let records = first.map(|(time, id, part, doc)| {
                Ok(((time, id.to_string()), self.load_evidence(figure, part, doc)?))
            });
            return paged(records, limit);
        }
        let candidates = match population {
            Population::CasesOpened | Population::CasesDue => {
                self.first_cases(figure, after.as_ref(), limit)?
            }
            _ => {
                let all =
                    self.members(population)?.into_iter().filter(|it| it.share.get(figure) > 0);
                let mut all: Vec<_> = all.map(|it| (it.time, it.id.to_owned())).collect();
                all.sort_unstable();
                all
            }
        };
        let records =
            candidates.into_iter().filter(|it| Some(it) > after.as_ref()).map(|position| {
                let found = self.load(population, &position).filter(|(record, counts)| {
                    // The ledger checks again, so that a wrong index cannot disclose a case.
                    (population == Population::Recorders || counts.get(figure) > 0)
                        && self.reader.may_read(self.kv, &record.record.record)
                });
                Ok((position, found.map(|(record, _)| record)))
            });
        paged(records, limit)
    }

    fn within(&self, number: Number) -> Condition {
        let Period { since, until } = self.filter.period;
        // 0 stands for no time.
        Condition::Within(number, since.as_millis().max(1)..until.as_millis())
    }

    fn evidence(&self, selectors: &[Selector]) -> Result<Vec<(&'a Part, FixedBitSet)>> {
        self.view.items(&self.condition(selectors, Number::Sealed))
    }

    fn condition(&self, selectors: &[Selector], time: Number) -> Condition {
        let selected = selectors
            .iter()
            .map(|it| keywords(it.values.iter().map(|value| counted(it.dimension, value))));
        let others = [self.within(time), in_units_and_cleared(&self.scope)];
        Condition::All(selected.chain(others).collect())
    }

    fn first_evidence(
        &self,
        figure: Figure,
        after: Option<Position>,
        wanted: usize,
    ) -> Result<Vec<(Timestamp, EvidenceId, &'a Part, usize)>> {
        let after = after.and_then(|(time, id)| Some((time, id.parse().ok()?)));
        let earliest = after.map_or(i64::MIN, |(time, _)| time.as_millis());
        let (mut first, mut latest) = (BTreeMap::new(), i64::MAX);
        for (part, docs) in self.evidence(&self.filter.selectors)? {
            for doc in docs.ones() {
                let ms = part.number(Number::Sealed, doc);
                if !(earliest..=latest).contains(&ms)
                    || Share::of_evidence(part, doc).get(figure) == 0
                {
                    continue;
                }
                let key = (Timestamp::from_millis(ms), part.evidence_id(doc));
                if Some(key) > after {
                    first.insert(key, (part, doc));
                }
                if first.len() > wanted
                    && let Some(((time, _), _)) = first.pop_last()
                {
                    latest = time.as_millis();
                }
            }
        }
        Ok(first.into_iter().map(|((time, id), (part, doc))| (time, id, part, doc)).collect())
    }

    fn load_evidence(
        &self,
        figure: Figure,
        part: &Part,
        doc: usize,
    ) -> Result<Option<CountedRecord>> {
        let (kv, id) = (self.kv, part.evidence_id(doc));
        let Some((mut evidence, item)) = self.reader.evidence(kv, id).zip(Item::load(kv, id))
        else {
            return Ok(None);
        };
        let may_read = |id| self.reader.evidence(kv, id).is_some();
        let mut findings = part.findings(doc)?;
        // The figures count these faults, so they are shown, but without the other evidence.
        findings.iter_mut().for_each(|it| it.previous = it.previous.filter(|id| may_read(*id)));
        findings.extend(results::conflicts(kv, self.view, (part, doc), may_read)?);
        Ok(evidence.metadata.take().map(|record| CountedRecord {
            record,
            time: Timestamp::from_millis(part.number(Number::Sealed, doc)),
            amount: Share::of_evidence(part, doc).get(figure),
            keys: dimensions(kv, &item),
            evidence: Some(evidence),
            findings,
            reviews: self.reader.reviews(kv, id),
            missing: Vec::from_iter(item.lacks_note(kv).then(|| "note".to_owned())),
            missing_items: Vec::new(),
        }))
    }

    /// Reads a candidate with what it adds to the counts, if the selectors match it. Only `members`
    /// knows whether a recorder is silent.
    fn load(
        &self,
        population: Population,
        (time, id): &Position,
    ) -> Option<(CountedRecord, Share)> {
        let Self { kv, now, .. } = *self;
        let record = match population {
            Population::Findings => catalogue::current(kv, RecordKind::Finding, id),
            Population::Recorders => {
                let current = catalogue::current(kv, RecordKind::Recorder, id)?;
                let at_end = catalogue::before(kv, current, self.filter.period.until);
                at_end.filter(|it| self.reader.may_read(kv, &it.record))
            }
            _ => catalogue::current(kv, RecordKind::Case, id),
        }?;
        let (unit, officers, own) = match &record.record {
            Record::Case(it) => {
                let state = Selector::new(Dimension::CaseState, it.state);
                (
                    &it.org_unit,
                    it.officers.clone(),
                    vec![
                        Selector::new(Dimension::CaseType, it.case_type),
                        Selector::new(Dimension::Stage, it.stage),
                        state,
                    ],
                )
            }
            Record::Finding(it) => (&it.org_unit, it.officers.clone(), Vec::new()),
            Record::Recorder(it) if it.active => {
                let number = |holder| catalogue::certificate_at(kv, holder, record.log_index);
                let officers = Vec::from_iter(it.issued_to.as_deref().and_then(number));
                (&it.org_unit, officers, vec![Selector::new(Dimension::Recorder, id)])
            }
            _ => return None,
        };
        let mut keys = vec![
            Selector { dimension: Dimension::OrgUnit, values: self.ancestors(unit).to_vec() },
            Selector { dimension: Dimension::Officer, values: officers },
        ];
        keys.extend(own);
        let mut counted = CountedRecord {
            record,
            time: *time,
            amount: 1,
            keys,
            evidence: None,
            findings: Vec::new(),
            reviews: Vec::new(),
            missing: Vec::new(),
            missing_items: Vec::new(),
        };
        let matches = |selector: &Selector| {
            or_empty(counted.values(selector.dimension))
                .any(|value| selector.values.iter().any(|it| it == value))
        };
        if !self.filter.selectors.iter().all(matches) {
            return None;
        }
        let (all, faulty, is_faulty) = match (&counted.record.record, population) {
            (Record::Case(it), Population::CasesOpened) => {
                counted.missing_items = catalogue::overdue_in(kv, it);
                counted.missing = counted.missing_items.iter().map(ToString::to_string).collect();
                (Figure::Cases, Figure::IncompleteCases, !counted.missing.is_empty())
            }
            (Record::Case(it), _) => {
                let archived_at = it.archived_at.filter(|_| it.state == CaseState::Archived);
                (Figure::ArchivesDue, Figure::LateArchives, archived_at.unwrap_or(now) > *time)
            }
            (Record::Finding(it), _) => {
                (Figure::Findings, Figure::OverdueFindings, it.is_overdue(now))
            }
            _ => (Figure::Recorders, Figure::SilentRecorders, false),
        };
        Some((counted, Share::of(all).with(faulty, is_faulty)))
    }

    fn ancestors(&self, unit: &str) -> Rc<[String]> {
        let mut known = self.ancestors.borrow_mut();
        if let Some(ancestors) = known.get(unit) {
            return ancestors.clone();
        }
        let ancestors: Rc<[String]> = catalogue::ancestors_of(self.kv, unit).into();
        known.insert(unit.to_owned(), ancestors.clone());
        ancestors
    }
}

fn or_empty(values: &[String]) -> impl Iterator<Item = &str> {
    values.iter().map(String::as_str).chain(values.is_empty().then_some(""))
}

fn policy_in(revision: &Revision) -> &RecordsPolicy {
    let Record::Policy(policy) = &revision.record else {
        unreachable!("it has the ID of the policy")
    };
    policy
}

/// Takes one page of examined positions, of which some have no record.
fn paged(
    mut examined: impl Iterator<Item = Result<(Position, Option<CountedRecord>)>>,
    limit: usize,
) -> Result<CountedPage> {
    let (mut records, mut bytes, mut last) = (Vec::new(), 0, None);
    for read in 0.. {
        let Some((position, record)) = examined.next().transpose()? else { break };
        if records.len() == limit || bytes >= PAGE_BYTES_MAX || read == READ_MAX {
            let next = last.map(|(time, id): Position| format!("{}_{id}", time.as_millis()));
            return Ok(CountedPage { records, next });
        }
        bytes += record.as_ref().map_or(0, approximate_bytes);
        records.extend(record);
        last = Some(position);
    }
    Ok(CountedPage { records, next: None })
}

fn approximate_bytes(record: &CountedRecord) -> usize {
    let texts = record.keys.iter().flat_map(|it| &it.values).chain(&record.missing);
    let texts = texts.chain(record.findings.iter().map(|it| &it.text));
    record.reviews.iter().chain([&record.record]).map(encoded_bytes).sum::<usize>()
        + record.evidence.as_ref().map_or(0, catalogue::approximate_bytes)
        + texts.map(|it| it.len() + 4).sum::<usize>()
        + 100 * (record.findings.len() + record.missing_items.len())
}
