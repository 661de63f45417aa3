//! Selects the recorders and findings of a query from the roster.

use custos_core::{
    Timestamp,
    statistics::{Dimension, Figure, Population},
};
use custos_ledger::{KvRead, tokens::Permission};
use rustc_hash::{FxHashMap, FxHashSet};
use tantivy::Result;

use super::{
    Counter, or_empty,
    sums::{Share, Sums},
};
use crate::document::{Number, counted, flag};

/// A recorder or finding that counts.
pub(super) struct Member<'a> {
    pub(super) id: &'a str,
    pub(super) time: Timestamp,
    pub(super) share: Share,
    unit: &'a str,
    officers: &'a [String],
}

impl<'a, K: KvRead> Counter<'a, K> {
    /// Returns those that match the filter, and that the reader may read.
    pub(super) fn members(&self, population: Population) -> Result<Vec<Member<'a>>> {
        match population {
            _ if !self.filter.applies_to(population) => Ok(Vec::new()),
            Population::Findings => Ok(self.findings()),
            // Nothing is silent in a period that has not started.
            _ if self.filter.period.since > self.now => Ok(Vec::new()),
            _ => self.recorders(),
        }
    }

    pub(super) fn count_member(&self, sums: &mut Sums, it: &Member<'_>, by: Option<Dimension>) {
        sums.add(it.share, it.time, by);
        if let Some(dimension) = by.filter(|it| !it.is_time()) {
            self.each_value(it, dimension, |key| sums.group(key).add(it.share));
        }
    }

    fn each_value(&self, member: &Member<'_>, dimension: Dimension, mut visit: impl FnMut(&str)) {
        match dimension {
            Dimension::OrgUnit => self.ancestors(member.unit).iter().for_each(|it| visit(it)),
            Dimension::Officer => or_empty(member.officers).for_each(visit),
            Dimension::Recorder => visit(member.id),
            _ => visit(""),
        }
    }

    fn selects(&self, member: &Member<'_>) -> bool {
        self.filter.selectors.iter().all(|selector| {
            let mut matches = false;
            self.each_value(member, selector.dimension, |value| {
                matches |= selector.values.iter().any(|it| it == value);
            });
            matches
        })
    }

    /// Follows `findings::check_reader` of the ledger, which checks again before one is listed.
    fn findings(&self) -> Vec<Member<'a>> {
        let (mut found, mut supervised) = (Vec::new(), FxHashMap::default());
        let (own_id, own_numbers) = self.reader.names_in_findings(self.kv);
        for (id, it) in &self.roster.findings {
            if !self.filter.period.contains(it.opened) || it.clearance > self.scope.clearance {
                continue;
            }
            let unit = it.unit.as_str();
            let supervises = || self.reader.may_in(self.kv, Permission::Supervise, unit);
            let may_read = *supervised.entry(unit).or_insert_with(supervises)
                || own_id == Some(it.responsible.as_str())
                || own_numbers.iter().any(|number| it.officers.contains(number));
            let is_overdue = it.closed.unwrap_or(self.now) > it.due;
            let share = Share::of(Figure::Findings).with(Figure::OverdueFindings, is_overdue);
            let member = Member { id, time: it.opened, share, unit, officers: &it.officers };
            if may_read && self.selects(&member) {
                found.push(member);
            }
        }
        found
    }

    fn recorders(&self) -> Result<Vec<Member<'a>>> {
        let (mut found, mut readable) = (Vec::new(), FxHashMap::default());
        let (time, share) = (self.filter.period.since, Share::of(Figure::Recorders));
        for (id, it) in self.roster.recorders_before(self.filter.period.until) {
            let unit = it.unit.as_str();
            let member = Member { id, time, share, unit, officers: it.officer.as_slice() };
            let reads = || self.reader.may_in(self.kv, Permission::Read, unit);
            if it.is_active && self.selects(&member) && *readable.entry(unit).or_insert_with(reads)
            {
                found.push(member);
            }
        }
        let silent = self.silent(found.iter().map(|it| it.id).collect())?;
        for it in &mut found {
            it.share = share.with(Figure::SilentRecorders, silent.contains(it.id));
        }
        Ok(found)
    }

    /// Returns those of some recorders that have no video or audio in the period.
    fn silent(&self, mut recorders: FxHashSet<&'a str>) -> Result<FxHashSet<&'a str>> {
        if recorders.is_empty() {
            return Ok(recorders);
        }
        let (prefix, bit) = (counted(Dimension::Recorder, ""), flag(Figure::AudioVisual));
        for (part, docs) in self.evidence(&[])? {
            let is_use = |doc| part.number(Number::Flags, doc) & bit != 0;
            part.strike_out(&prefix, &mut recorders, &docs, is_use)?;
        }
        Ok(recorders)
    }
}
