//! Finds entries of the custody log by actor, subject, action and period.
//!
//! The state has indexes by subject, and the log is in order of time. For actors and actions, each
//! member keeps a [`LogSummary`] in memory. It is made from the log itself, so it also covers the
//! entries of earlier releases, and no file exists that could hide one.

use std::{
    collections::{BTreeSet, VecDeque},
    hash::{DefaultHasher, Hash, Hasher},
    ops::Range,
};

use custos_core::{
    Actor, CustodyEntry, CustodyEvent, EvidenceId, LogIndex, Rejection, RejectionCode, Rule,
    Timestamp,
    records::{Record, RecordKind, RecordPage, Revision},
};
use custos_wire::{FieldError, ProtoField};
use prost::Message;

use super::{PAGE_BYTES_MAX, encoded_bytes, page_items, records::READ_MAX};
use crate::{
    EntryPage, KvRead, ListEntries,
    access::{
        permissions::Permission,
        reading::{Reader, unit_of_record},
    },
    apply::checks::reject,
    convert::field,
    custody::{self, queries::check_entries},
    proto::{self, internal},
    stored::{custody::custody_log, records::revisions},
};

/// A summary has four bytes for each entry, and stops growing at 1 GiB.
const SUMMARY_ENTRIES_MAX: u64 = 1 << 28;
const ACTION_BITS: u32 = 0xff;

/// Requests the entries that match all fields, newest first. Needs protocol 2.
///
/// A page can be short or empty and still have a next one, whose `before` is its `next`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FindEntries {
    /// The name of who acted, in any role.
    pub actor: Option<String>,
    /// Only entries about this item.
    pub evidence_id: Option<EvidenceId>,
    /// Only entries about this record, such as `case/C-2026-17`. Not together with an item.
    pub record: Option<String>,
    /// Only this event, or the events that are stored under this action.
    pub action: Option<CustodyEvent>,
    /// The earliest time in the log.
    pub since: Option<Timestamp>,
    /// The first time that is too late.
    pub until: Option<Timestamp>,
    /// The page has only earlier entries.
    pub before: Option<LogIndex>,
    /// Page size; 0 for the default.
    pub limit: usize,
}

/// Requests the first holds whose release waits for approval. Needs protocol 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListReleases;

/// Who did what in consecutive entries. Queries read the entries that it does not cover yet.
#[derive(Default)]
pub struct LogSummary {
    /// For each entry, 24 bits of a hash of the actor, and the action.
    marks: Vec<u32>,
    /// Holds whose release was requested.
    releasing: BTreeSet<String>,
}

/// The entries that follow a summary.
pub struct Continuation {
    summary: LogSummary,
    released: Vec<String>,
}

fn actor_mark(name: &str) -> u32 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish() as u32 & !ACTION_BITS
}

fn actor_of(private: &[u8]) -> Option<String> {
    let body = proto::CustodyPrivate::decode(private).ok()?.body;
    Some(proto::CustodyPrivateBody::decode(&body[..]).ok()?.actor?.name)
}

impl LogSummary {
    fn len(&self) -> u64 {
        self.marks.len() as u64
    }

    /// Reads up to `limit` further entries. Queries can use the summary meanwhile.
    pub fn read_next(&self, kv: &impl KvRead, limit: usize) -> Continuation {
        let mut next = Continuation { summary: Self::default(), released: Vec::new() };
        let from = LogIndex(self.len());
        if from.0 >= custody_log::size(kv).min(SUMMARY_ENTRIES_MAX) {
            return next;
        }
        for leaf in custody_log::leaves(kv, from, limit) {
            let leaf = proto::CustodyLeaf::decode(&leaf[..]).unwrap_or_default();
            next.summary.marks.push(leaf.action() as u32 & ACTION_BITS);
            let hold = leaf.record.as_deref().and_then(|it| it.strip_prefix("hold/"));
            let hold = hold.map(str::to_owned);
            match leaf.action() {
                proto::CustodyAction::HoldReleaseRequested => next.summary.releasing.extend(hold),
                proto::CustodyAction::HoldReleased => next.released.extend(hold),
                _ => {}
            }
        }
        for (index, private) in custody_log::privates(kv, from, limit) {
            if let Some(mark) = next.summary.marks.get_mut((index.0 - from.0) as usize) {
                *mark |= actor_of(&private).map_or(0, |it| actor_mark(&it));
            }
        }
        next
    }

    /// Adds what [`read_next`](Self::read_next) has just returned. Returns the number of entries.
    pub fn append(&mut self, Continuation { summary, released }: Continuation) -> usize {
        self.marks.extend(&summary.marks);
        self.releasing.extend(summary.releasing);
        for hold in released {
            self.releasing.remove(&hold);
        }
        summary.marks.len()
    }

    /// Answers [`FindEntries`]. An entry whose actor the reader may not learn matches no actor.
    ///
    /// # Errors
    /// The reader may read no records, or not the one that the query names.
    pub fn find(
        &self,
        kv: &impl KvRead,
        reader: &Actor,
        query: &FindEntries,
    ) -> Result<EntryPage, Rejection> {
        let reader = Reader::new(kv, reader)?;
        query.check(kv, &reader)?;
        let actor = query.actor.as_deref().map(|it| (!ACTION_BITS, actor_mark(it)));
        let action = query.action.map(|it| (ACTION_BITS, proto::CustodyAction::from(it) as u32));
        let [actor, action] = [actor, action].map(Option::unwrap_or_default);
        let (mask, wanted) = (actor.0 | action.0, actor.1 | action.1);
        let can_match =
            |at: &u64| self.marks.get(*at as usize).is_none_or(|it| it & mask == wanted);
        let range = query.range(kv);
        Ok(match query.evidence_id.is_some() || query.record.is_some() {
            true => query.page(kv, &reader, query.of_subject(kv, range, can_match).into_iter()),
            false => query.page(kv, &reader, range.rev().filter(can_match)),
        })
    }

    /// Answers [`ListReleases`], with the oldest hold first.
    ///
    /// # Errors
    /// The reader may read no records, or the summary is still far behind the log.
    pub fn releases(&self, kv: &impl KvRead, reader: &Actor) -> Result<RecordPage, Rejection> {
        let reader = Reader::new(kv, reader)?;
        reader.check_reads(kv)?;
        let newest = self.read_next(kv, READ_MAX).summary;
        if self.len() + newest.len() < custody_log::size(kv) {
            return reject(RejectionCode::IndexRebuilding, Rule::R15, "log", "is still being read");
        }
        let mut ids = Vec::from_iter(self.releasing.union(&newest.releasing));
        ids.sort_by_key(|it| it.len());
        let waits = |Revision { record, .. }: &Revision| {
            matches!(record, Record::Hold(it) if it.release_requested.is_some() && it.released.is_none())
                && reader.check_record(kv, record).is_ok()
        };
        let holds = ids.into_iter().filter_map(|id| revisions::load(kv, RecordKind::Hold, id));
        let mut bytes = 0;
        let mut items = Vec::from_iter(holds.filter(waits).take_while(|it| {
            bytes += encoded_bytes(it);
            bytes <= PAGE_BYTES_MAX
        }));
        // A screen shows only the first ones, so those of other units must not crowd out the reader's.
        items.sort_by_cached_key(|it| {
            unit_of_record(&it.record)
                .is_some_and(|it| !reader.may_in(kv, Permission::ReviewHold, it))
        });
        reader.withhold(kv, &mut items);
        Ok(RecordPage { items, next: None })
    }
}

impl FindEntries {
    fn check(&self, kv: &impl KvRead, reader: &Reader<'_>) -> Result<(), Rejection> {
        reader.check_reads(kv)?;
        let (evidence_id, record) = (self.evidence_id, self.record.clone());
        if evidence_id.is_some() && record.is_some() {
            let reason = "cannot be combined with an evidence item";
            return reject(RejectionCode::InvalidValue, Rule::R26, "record", reason);
        }
        let list = ListEntries { from: LogIndex(0), limit: 0, evidence_id, record };
        check_entries(kv, &list, Some(reader))
    }

    fn range(&self, kv: &impl KvRead) -> Range<u64> {
        let [start, end] =
            [self.since, self.until].map(|it| it.map(|it| custody::first_entry_at(kv, it)));
        let end = end.unwrap_or_else(|| custody_log::size(kv));
        start.unwrap_or(0)..self.before.map_or(end, |it| it.0.min(end))
    }

    /// Returns more of the newest entries about the item or record than a page reads. The state can
    /// be read only forwards.
    fn of_subject(
        &self,
        kv: &impl KvRead,
        mut range: Range<u64>,
        can_match: impl Fn(&u64) -> bool,
    ) -> VecDeque<u64> {
        let (mut newest, path) = (VecDeque::new(), self.record.as_deref().unwrap_or_default());
        while !range.is_empty() {
            let found = match self.evidence_id {
                Some(id) => custody_log::indexes_of(kv, id, LogIndex(range.start), READ_MAX),
                None => custody_log::indexes_of_record(kv, path, LogIndex(range.start), READ_MAX),
            };
            let wanted = found.iter().map(|it| it.0).filter(|it| *it < range.end && can_match(it));
            wanted.for_each(|it| newest.push_front(it));
            newest.truncate(READ_MAX + 1);
            range.start = found.get(READ_MAX - 1).map_or(range.end, |it| it.0 + 1);
        }
        newest
    }

    fn matches(&self, entry: &CustodyEntry) -> bool {
        let actor = entry.actor.as_deref().and_then(|it| Some(it.rsplit_once(" (")?.0));
        self.action.is_none_or(|it| it == entry.action || it == entry.event())
            && (self.actor.is_none() || self.actor.as_deref() == actor)
    }

    fn page(
        &self,
        kv: &impl KvRead,
        reader: &Reader<'_>,
        candidates: impl Iterator<Item = u64>,
    ) -> EntryPage {
        let (mut items, mut bytes, mut last) = (Vec::new(), 0, None);
        for (read, index) in candidates.map(LogIndex).enumerate() {
            if items.len() == page_items(self.limit) || bytes >= PAGE_BYTES_MAX || read == READ_MAX
            {
                return EntryPage { items, next: last };
            }
            last = Some(index);
            let found = custody::entry_at(kv, index).filter(|it| self.matches(it));
            let Some(mut entry) = found else { continue };
            reader.redact(kv, &mut entry);
            if self.matches(&entry) {
                bytes +=
                    ProtoField::<custos_wire::v1::CustodyEntry>::to_proto(&entry).encoded_len();
                items.push(entry);
            }
        }
        EntryPage { items, next: None }
    }
}

impl ProtoField<internal::FindEntries> for FindEntries {
    fn to_proto(&self) -> internal::FindEntries {
        internal::FindEntries {
            actor: self.actor.clone(),
            evidence_id: self.evidence_id.to_proto(),
            record: self.record.clone(),
            action: self.action.map(|it| it.action().to_string()),
            event: self.action.map(|it| it.to_string()).unwrap_or_default(),
            since_ms: self.since.to_proto(),
            until_ms: self.until.to_proto(),
            before: self.before.to_proto(),
            limit: self.limit.to_proto(),
        }
    }

    fn from_proto(sent: internal::FindEntries) -> Result<Self, FieldError> {
        Ok(Self {
            actor: sent.actor,
            evidence_id: field("evidence_id", sent.evidence_id)?,
            record: sent.record,
            action: CustodyEvent::from_name(&sent.event).or(field("action", sent.action)?),
            since: field("since_ms", sent.since_ms)?,
            until: field("until_ms", sent.until_ms)?,
            before: field("before", sent.before)?,
            limit: field("limit", sent.limit)?,
        })
    }
}
