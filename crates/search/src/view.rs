//! The whole index at one position: committed segments, and newer documents in memory. Conditions
//! are evaluated in the same way on both, as sets of document numbers.

use std::{collections::BTreeSet, hash::BuildHasher, sync::Arc};

use custos_core::{EvidenceId, continuity::Finding};
use fixedbitset::FixedBitSet;
use parking_lot::Mutex;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use tantivy::Result;

use crate::{
    condition::Condition,
    document::{Document, Number},
    store::Segment,
};

/// About this many documents are looked up by links at a time, however many have them.
const LINKED_MAX: usize = 1024;
/// For more keywords than this, reading all with their prefix costs less than looking each up.
const LOOKED_UP_MAX: usize = 2048;
/// A segment remembers what is [`Common`] to a link that has this many documents.
const REMEMBERED_MIN: usize = 64;

/// The case and the place of all documents with one link, where they are the same. Thousands of files
/// can come from one officer, day and place, and each would otherwise be compared with all others.
#[derive(Clone, Copy)]
struct Common([Option<i64>; 2]);

impl Common {
    fn of(number: impl Fn(Number) -> i64) -> Self {
        Self([Number::ListedCase, Number::Place].map(number).map(Some))
    }

    fn with(self, other: Self) -> Self {
        Self([0, 1].map(|at| self.0[at].filter(|it| Some(*it) == other.0[at])))
    }

    fn has(self, (number, value): (Number, i64)) -> bool {
        match number {
            Number::ListedCase => self.0[0] == Some(value),
            Number::Place => self.0[1] == Some(value),
            _ => false,
        }
    }
}

#[derive(Clone, Default)]
pub(crate) struct Part {
    /// `None` for the part in memory.
    pub(crate) segment: Option<Arc<Segment>>,
    /// The documents of the part in memory, in order of change.
    pub(crate) recent: Vec<Arc<Document>>,
    /// Hash of each of their links, with the document.
    links: BTreeSet<(u64, usize)>,
    /// By the hash of a link.
    common_in_memory: FxHashMap<u64, Common>,
    common_in_segment: Arc<Mutex<FxHashMap<String, Common>>>,
    /// The documents that were not replaced.
    pub(crate) items: FixedBitSet,
    pub(crate) cases: FixedBitSet,
}

impl Part {
    pub(crate) fn committed(segment: Segment) -> Result<Self> {
        let [items, cases] = segment.alive()?;
        Ok(Self { segment: Some(Arc::new(segment)), items, cases, ..Self::default() })
    }

    /// Adds a document to the part in memory.
    pub(crate) fn push(&mut self, document: Arc<Document>) {
        let doc = self.recent.len();
        self.items.grow(doc + 1);
        self.cases.grow(doc + 1);
        let alive = if document.case_id().is_some() { &mut self.cases } else { &mut self.items };
        alive.set(doc, !document.keywords.is_empty());
        let own = Common::of(|number| document.numbers[number as usize]);
        for hash in document.links().map(|it| FxBuildHasher.hash_one(it)) {
            self.links.insert((hash, doc));
            self.common_in_memory.entry(hash).and_modify(|it| *it = it.with(own)).or_insert(own);
        }
        self.recent.push(document);
    }

    /// Returns about `limit` documents with a link, or none if all are known to have the number
    /// `unless`.
    fn linked(
        &self,
        link: &str,
        limit: usize,
        unless: Option<(Number, i64)>,
    ) -> Result<Vec<usize>> {
        let (hash, mut docs) = (FxBuildHasher.hash_one(link), Vec::new());
        let common = match self.segment {
            Some(_) => self.common_in_segment.lock().get(link).copied(),
            None => self.common_in_memory.get(&hash).copied(),
        };
        if common.zip(unless).is_some_and(|(common, number)| common.has(number)) {
            return Ok(docs);
        }
        if let Some(segment) = &self.segment {
            segment.each_with(link, limit, |doc| docs.push(doc))?;
            if docs.len() >= REMEMBERED_MIN && common.is_none() {
                let of = |doc| Common::of(|number| segment.number(number, doc));
                let mut common = of(docs[0]);
                segment.each_with(link, usize::MAX, |doc| common = common.with(of(doc)))?;
                self.common_in_segment.lock().insert(link.to_owned(), common);
            }
        } else if common.is_some() {
            let newest = self.links.range((hash, 0)..(hash, usize::MAX)).rev().take(limit);
            docs.extend(newest.map(|it| it.1));
            docs.retain(|doc| self.recent[*doc].links().any(|it| it == link));
        }
        docs.retain(|doc| self.is_alive(*doc));
        Ok(docs)
    }

    fn is_alive(&self, doc: usize) -> bool {
        self.items[doc] || self.cases[doc]
    }

    #[inline]
    pub(crate) fn number(&self, number: Number, doc: usize) -> i64 {
        match &self.segment {
            Some(segment) => segment.number(number, doc),
            None => self.recent[doc].numbers[number as usize],
        }
    }

    pub(crate) fn evidence_id(&self, doc: usize) -> EvidenceId {
        let halves = [Number::IdHigh, Number::IdLow].map(|it| self.number(it, doc).to_be_bytes());
        EvidenceId(std::array::from_fn(|at| halves[at / 8][at % 8]))
    }

    pub(crate) fn findings(&self, doc: usize) -> Result<Vec<Finding>> {
        match &self.segment {
            Some(segment) => segment.findings(doc),
            None => Ok(self.recent[doc].findings.clone()),
        }
    }

    pub(crate) fn case_id(&self, doc: usize) -> Result<String> {
        match &self.segment {
            Some(segment) => segment.case_id(doc),
            None => Ok(self.recent[doc].case_id().unwrap_or_default().to_owned()),
        }
    }

    /// See [`Segment::each_keyword`]. In memory, a keyword can come several times.
    pub(crate) fn each_keyword(
        &self,
        prefix: &str,
        candidates: &FixedBitSet,
        mut visit: impl FnMut(&str, &[usize]),
    ) -> Result<()> {
        match &self.segment {
            Some(_) if candidates.is_clear() => {}
            Some(segment) => segment.each_keyword(prefix, candidates, visit)?,
            None => candidates.ones().for_each(|doc| {
                let values =
                    self.recent[doc].keywords.iter().filter_map(|it| it.strip_prefix(prefix));
                values.for_each(|value| visit(value, &[doc]));
            }),
        }
        Ok(())
    }

    /// Removes each value that, after `prefix`, is a keyword of a candidate that `counts`.
    pub(crate) fn strike_out(
        &self,
        prefix: &str,
        values: &mut FxHashSet<&str>,
        candidates: &FixedBitSet,
        counts: impl Fn(usize) -> bool,
    ) -> Result<()> {
        let are_few = values.len() <= LOOKED_UP_MAX && !candidates.is_clear();
        let Some(segment) = self.segment.as_ref().filter(|_| are_few) else {
            return self.each_keyword(prefix, candidates, |value, docs| {
                if values.contains(value) && docs.iter().any(|doc| counts(*doc)) {
                    values.remove(value);
                }
            });
        };
        for value in values.clone() {
            let mut is_found = false;
            segment.each_with(&[prefix, value].concat(), usize::MAX, |doc| {
                is_found = is_found || (candidates[doc] && counts(doc));
            })?;
            if is_found {
                values.remove(value);
            }
        }
        Ok(())
    }

    /// Returns the candidates that meet a condition.
    fn select(
        &self,
        view: &View,
        condition: &Condition,
        mut candidates: FixedBitSet,
    ) -> Result<FixedBitSet> {
        if candidates.is_clear() {
            return Ok(candidates);
        }
        let (first, last) =
            (|doc| self.number(Number::First, doc), |doc| self.number(Number::Last, doc));
        match (condition, &self.segment) {
            (Condition::All(conditions), _) => {
                for condition in conditions {
                    candidates = self.select(view, condition, candidates)?;
                }
            }
            (Condition::Any(conditions), _) => {
                let mut rest = candidates.clone();
                for condition in conditions {
                    rest.difference_with(&self.select(view, condition, rest.clone())?);
                }
                candidates.difference_with(&rest);
            }
            (Condition::Not(condition), _) => {
                candidates.difference_with(&self.select(view, condition, candidates.clone())?)
            }
            (Condition::Keywords(keywords), Some(segment)) => {
                let mut found = FixedBitSet::with_capacity(candidates.len());
                for keyword in keywords {
                    segment.each_with(keyword, usize::MAX, |doc| found.insert(doc))?;
                }
                candidates.intersect_with(&found);
            }
            (Condition::Keywords(keywords), None) => {
                retain(&mut candidates, |doc| intersect(keywords, &self.recent[doc].keywords))
            }
            (Condition::Among(ids), _) if ids.is_empty() => candidates.clear(),
            (Condition::Among(ids), _) => {
                retain(&mut candidates, |doc| ids.contains(&self.evidence_id(doc)))
            }
            (Condition::Phrase(text, phrase), Some(segment)) => {
                candidates = segment.with_phrase(*text, phrase, &candidates)?
            }
            (Condition::Phrase(text, phrase), None) => retain(&mut candidates, |doc| {
                self.recent[doc].texts[*text as usize].contains(phrase)
            }),
            (Condition::Prefix(text, prefix), Some(segment)) => {
                candidates.intersect_with(&segment.with_prefix(*text, prefix)?)
            }
            (Condition::Prefix(text, prefix), None) => retain(&mut candidates, |doc| {
                self.recent[doc].texts[*text as usize].has_prefix(prefix)
            }),
            (Condition::Since(ms), Some(it)) if it.latest(Number::Last) < *ms => candidates.clear(),
            (Condition::Until(ms), Some(it)) if it.latest(Number::First) < *ms => {}
            (Condition::Since(ms), _) => retain(&mut candidates, |doc| last(doc) >= *ms),
            (Condition::Until(ms), _) => retain(&mut candidates, |doc| first(doc) < *ms),
            (Condition::Within(number, range), Some(it))
                if it.latest(*number) < range.start || it.earliest(*number) >= range.end =>
            {
                candidates.clear()
            }
            (Condition::Within(number, range), _) => {
                retain(&mut candidates, |doc| range.contains(&self.number(*number, doc)))
            }
            (Condition::TimeOfDay(period), _) => {
                retain(&mut candidates, |doc| period.overlaps(first(doc), last(doc)))
            }
            (Condition::HoldTime(range), Some(segment)) => {
                retain(&mut candidates, |doc| segment.hold_times(doc).any(|it| range.contains(&it)))
            }
            (Condition::HoldTime(range), None) => retain(&mut candidates, |doc| {
                self.recent[doc].hold_times.iter().any(|it| range.contains(it))
            }),
            (Condition::Case(condition, cases), _) => {
                match cases.get_or_init(|| view.case_hashes(condition)) {
                    Ok(cases) if cases.is_empty() => candidates.clear(),
                    Ok(cases) => retain(&mut candidates, |doc| {
                        cases.contains(&self.number(Number::Case, doc))
                    }),
                    Err(error) => return Err(error.clone()),
                }
            }
        }
        Ok(candidates)
    }
}

fn retain(set: &mut FixedBitSet, keep: impl Fn(usize) -> bool) {
    // This is the inner loop of broad searches.
    for (block, first) in set.as_mut_slice().iter_mut().zip((0..).step_by(usize::BITS as usize)) {
        let mut rest = *block;
        while rest != 0 {
            let bit = rest.trailing_zeros() as usize;
            *block ^= usize::from(!keep(first + bit)) << bit;
            rest &= rest - 1;
        }
    }
}

/// Whether two sorted lists have a common item.
fn intersect(a: &[String], b: &[String]) -> bool {
    let (short, long) = if a.len() < b.len() { (a, b) } else { (b, a) };
    short.iter().any(|it| long.binary_search(it).is_ok())
}

/// The parts of the index. The first one is in memory.
#[derive(Clone)]
pub(crate) struct View(pub(crate) Vec<Part>);

impl View {
    pub(crate) fn check_files(&self) -> Result<()> {
        self.0.iter().filter_map(|it| it.segment.as_deref()).try_for_each(Segment::check_files)
    }

    /// Returns part and number of documents that have one of the links.
    pub(crate) fn linked(&self, links: &[String]) -> Result<Vec<(usize, usize)>> {
        self.linked_unless(links, None)
    }

    /// Like [`linked`](Self::linked), but can leave out documents that have the number `unless`.
    pub(crate) fn linked_unless(
        &self,
        links: &[String],
        unless: Option<(Number, i64)>,
    ) -> Result<Vec<(usize, usize)>> {
        let mut found = Vec::new();
        for (number, part) in self.0.iter().enumerate() {
            for link in links {
                let limit = LINKED_MAX.saturating_sub(found.len());
                found
                    .extend(part.linked(link, limit, unless)?.into_iter().map(|doc| (number, doc)));
            }
        }
        Ok(found)
    }

    /// Returns the evidence of each part that meets a condition.
    pub(crate) fn items(&self, condition: &Condition) -> Result<Vec<(&Part, FixedBitSet)>> {
        self.0
            .iter()
            .map(|part| Ok((part, part.select(self, condition, part.items.clone())?)))
            .collect()
    }

    /// Returns the cases of each part that meet a condition.
    pub(crate) fn cases(&self, condition: &Condition) -> Result<Vec<(&Part, FixedBitSet)>> {
        self.0
            .iter()
            .map(|part| Ok((part, part.select(self, condition, part.cases.clone())?)))
            .collect()
    }

    fn case_hashes(&self, condition: &Condition) -> Result<FxHashSet<i64>> {
        let mut cases = FxHashSet::default();
        for (part, found) in self.cases(condition)? {
            cases.extend(found.ones().map(|doc| part.number(Number::Case, doc)));
        }
        Ok(cases)
    }
}

pub(crate) fn count(found: &[(&Part, FixedBitSet)]) -> u64 {
    found.iter().map(|(_, docs)| docs.count_ones(..) as u64).sum()
}
