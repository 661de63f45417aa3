//! The change feed (ADR 21). It is computed from the custody log and the revisions of records, so
//! the ledger keeps nothing for a consumer, however far behind it is.
//!
//! [`events`] says which record each entry has changed. The feed of a reader compares whether the
//! reader could read that record before and after the entry.

use std::{collections::BTreeSet, fmt};

use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, Rejection,
    feed::{Change, ChangeBatch, ChangeKind, Feed},
    records::{Classification, Record, RecordKind},
};
use data_encoding::BASE64URL_NOPAD;
use sha2::{Digest, Sha256};

use super::records::READ_MAX;
use crate::{
    CustodyLeaf, KvRead, ListChanges,
    access::reading::{ReadScope, Reader},
    apply::context::{is_within, unassigned},
    custody,
    evidence::queries::sealed,
    stored::{
        custody::custody_log,
        evidence::listing::{self, Listing},
        records::revisions,
    },
};

/// Records that are examined for a batch. So many of the largest fit into a gRPC message.
const BATCH_ITEMS_MAX: usize = 100;
/// Entries that are read for a batch.
const BATCH_ENTRIES_MAX: usize = 500;
/// Longest text of a position.
const POSITION_BYTES_MAX: usize = 256;

/// What an entry of the custody log has changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// Evidence was sealed, or its metadata, notes, relations or copies have changed.
    Evidence(EvidenceId),
    /// Evidence was destroyed.
    Destroyed(EvidenceId),
    /// Evidence was reviewed, has failed its read-back, or has had its gap explained. The feeds of
    /// readers do not report this.
    Reviewed(EvidenceId),
    /// A case was opened or has changed.
    Case(String),
    /// Neither evidence nor a case has changed.
    Other,
}

/// Returns the number of entries of the custody log.
pub fn log_size(kv: &impl KvRead) -> u64 {
    custody_log::size(kv)
}

/// Returns one event for each of up to `limit` entries, from `from` on.
///
/// # Panics
/// If a stored value does not decode.
pub fn events(kv: &impl KvRead, from: u64, limit: usize) -> impl Iterator<Item = Event> {
    use CustodyEvent as A;
    custody_log::leaves(kv, LogIndex(from), limit).into_iter().map(move |bytes| {
        let leaf = CustodyLeaf::decode(&bytes).expect("a stored entry decodes");
        match (leaf.action, leaf.evidence_id) {
            (A::Destroyed, Some(id)) => Event::Destroyed(id),
            // The seal of a derived file and the steps of a redaction change no record.
            (A::Related, _) if leaf.record.as_ref().is_none_or(|it| it.starts_with("grant/")) => {
                Event::Other
            }
            (A::Reviewed, Some(id)) => Event::Reviewed(id),
            (A::ReadBack, Some(id)) if matches!(leaf.subject, crate::Subject::ReadBack(0)) => {
                Event::Reviewed(id)
            }
            (
                A::Sealed
                | A::Assigned
                | A::EvidenceUpdated
                | A::Classified
                | A::RetentionExtended
                | A::Noted
                | A::Related
                | A::CopyRegistered
                | A::DispositionExecuted,
                Some(id),
            ) => Event::Evidence(id),
            (
                A::CaseOpened
                | A::CaseChanged
                | A::CaseClosed
                | A::CaseArchived
                | A::CaseReopened
                | A::LegalReviewRecorded
                | A::Classified,
                None,
            ) => {
                let path = custody::entry_at(kv, leaf.index).and_then(|entry| entry.record);
                let case = path.as_deref().and_then(|path| path.strip_prefix("case/"));
                case.map_or(Event::Other, |case| Event::Case(case.to_owned()))
            }
            (A::FindingClosed, _) => {
                explained(kv, leaf.index).map_or(Event::Other, Event::Reviewed)
            }
            _ => Event::Other,
        }
    })
}

/// Returns the records that entries name in public, such as `recorder/BWC-1`.
pub fn named_records(kv: &impl KvRead, entries: std::ops::Range<u64>) -> Vec<String> {
    let leaves = custody_log::leaves(kv, LogIndex(entries.start), entries.count());
    leaves.iter().filter_map(|it| CustodyLeaf::decode(it).ok()?.record).collect()
}

fn explained(kv: &impl KvRead, index: LogIndex) -> Option<EvidenceId> {
    let path = custody::entry_at(kv, index)?.record?;
    match super::catalogue::current(kv, RecordKind::Finding, path.strip_prefix("finding/")?)?.record
    {
        Record::Finding(it) => crate::cases::recordings::explained_by(&it),
        _ => None,
    }
}

/// Returns whether a case has more than this many items.
pub fn is_case_larger(kv: &impl KvRead, case: &str, items: usize) -> bool {
    listing::page(kv, Listing::Case(case), None, items + 1).len() > items
}

/// Identifies the first `log_size` entries for one consumer. It differs in another cluster, and
/// after a restore that lost some of them, because each entry is salted.
pub fn checksum(kv: &impl KvRead, consumer: &str, log_size: u64) -> u64 {
    let last = log_size.checked_sub(1).and_then(|it| custody_log::leaf(kv, LogIndex(it)));
    let digest =
        Sha256::new().chain_update(last.unwrap_or_default()).chain_update(consumer).finalize();
    u64::from_be_bytes(std::array::from_fn(|at| digest[at]))
}

/// Where the feed of a reader continues.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Position {
    /// The next entry.
    pub index: u64,
    /// `None` if the reader has named only the entry.
    checksum: Option<u64>,
    /// The records that existed before the entry are being listed.
    is_listing: bool,
    /// The last examined ID of the list, or of the evidence that the entry affects; empty if none.
    after: String,
}

impl Position {
    /// Parses a displayed position, or the number of an entry.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() > POSITION_BYTES_MAX {
            return None;
        }
        let (index, checksum, phase, after) = match text.split('.').collect::<Vec<_>>()[..] {
            [index] => (index, None, "e", ""),
            [index, phase @ ("e" | "l"), after, sum] if sum.len() == 16 => {
                (index, Some(u64::from_str_radix(sum, 16).ok()?), phase, after)
            }
            _ => return None,
        };
        let after = String::from_utf8(BASE64URL_NOPAD.decode(after.as_bytes()).ok()?).ok()?;
        Some(Self { index: index.parse().ok()?, checksum, is_listing: phase == "l", after })
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(sum) = self.checksum else { return self.index.fmt(f) };
        let phase = if self.is_listing { "l" } else { "e" };
        let after = BASE64URL_NOPAD.encode(self.after.as_bytes());
        write!(f, "{}.{phase}.{after}.{sum:016x}", self.index)
    }
}

/// Returns the next batch of a reader's feed.
pub(crate) fn batch(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    ListChanges { feed, position }: &ListChanges,
) -> Result<ChangeBatch, Rejection> {
    reader.check_watches(kv)?;
    let size = log_size(kv);
    let checksum = |it: &Position| {
        checksum(kv, &format!("{} {feed} {} {}", reader.name, it.is_listing, it.after), it.index)
    };
    let continued = position.clone().filter(|it| {
        it.index <= size
            && it.checksum.is_none_or(|sum| sum == checksum(it))
            && reader.is_unchanged_since(kv, it.index)
    });
    let reset = continued.is_none();
    let list = Position { index: size, checksum: None, is_listing: true, after: String::new() };
    let mut cursor = Cursor {
        kv,
        reader,
        feed: *feed,
        scope: reader.scope(kv)?,
        position: continued.unwrap_or(list),
        budget: BATCH_ITEMS_MAX,
        changes: Vec::new(),
    };
    match cursor.position.is_listing {
        true => cursor.list(),
        false => cursor.follow(),
    }
    let Cursor { mut position, changes, .. } = cursor;
    position.checksum = Some(checksum(&position));
    let current = position.index == size && !position.is_listing;
    Ok(ChangeBatch { reset, changes, position: position.to_string(), current })
}

struct Cursor<'a, K> {
    kv: &'a K,
    reader: &'a Reader<'a>,
    feed: Feed,
    scope: ReadScope,
    position: Position,
    /// Records that may still be examined.
    budget: usize,
    changes: Vec<Change>,
}

impl<K: KvRead> Cursor<'_, K> {
    fn list(&mut self) {
        let mut ids = match self.feed {
            Feed::Evidence => self.next_evidence(&[Listing::All], self.budget),
            Feed::Cases => {
                let after = Some(self.position.after.as_str());
                let cases = revisions::page(self.kv, RecordKind::Case, "", after, self.budget);
                cases.iter().map(|it| it.record.id().to_owned()).collect()
            }
        };
        let size = self.position.index;
        for id in &ids {
            if self.was_readable(self.feed, id, size) {
                self.push(ChangeKind::Appeared, size - 1, id);
            }
        }
        self.position.is_listing = ids.len() == self.budget;
        self.position.after = ids.pop().filter(|_| self.position.is_listing).unwrap_or_default();
    }

    fn follow(&mut self) {
        for event in events(self.kv, self.position.index, BATCH_ENTRIES_MAX) {
            match (self.feed, event) {
                _ if self.budget == 0 => return,
                (Feed::Evidence, Event::Evidence(id)) => self.report(&id.to_string()),
                (Feed::Cases, Event::Case(id)) => self.report(&id),
                (Feed::Evidence, Event::Destroyed(id)) => {
                    self.budget -= 1;
                    self.push(ChangeKind::Destroyed, self.position.index, &id.to_string());
                }
                (Feed::Evidence, Event::Case(case)) => {
                    let is_complete = self.report_evidence_of(&case);
                    if !is_complete {
                        return;
                    }
                }
                _ => {}
            }
            self.position.index += 1;
        }
    }

    fn report(&mut self, id: &str) {
        self.budget -= 1;
        if let Some(kind) = self.effect(self.feed, id) {
            self.push(kind, self.position.index, id);
        }
    }

    /// Reports the evidence that appears or is withdrawn with its case. Returns whether that was all.
    fn report_evidence_of(&mut self, case: &str) -> bool {
        let effect = self.effect(Feed::Cases, case);
        let Some(kind @ (ChangeKind::Appeared | ChangeKind::Withdrawn)) = effect else {
            return true;
        };
        let ids = self.next_evidence(&[Listing::Case(case), Listing::FormerCase(case)], READ_MAX);
        // A batch ends at a reported item if it can, so that its position names no hidden one.
        for (id, examined) in ids.into_iter().zip(1..) {
            if self.effect(Feed::Evidence, &id) == effect {
                self.budget -= 1;
                self.push(kind, self.position.index, &id);
            }
            if self.budget == 0 || examined == READ_MAX {
                self.position.after = id;
                return false;
            }
        }
        self.position.after.clear();
        self.budget -= 1;
        true
    }

    fn next_evidence(&self, listings: &[Listing<'_>], limit: usize) -> Vec<String> {
        let after = self.position.after.parse().ok();
        let ids: BTreeSet<_> =
            listings.iter().flat_map(|it| listing::page(self.kv, *it, after, limit)).collect();
        ids.iter().take(limit).map(EvidenceId::to_string).collect()
    }

    /// Returns what the current entry means for a record.
    fn effect(&self, feed: Feed, id: &str) -> Option<ChangeKind> {
        let index = self.position.index;
        match [index, index + 1].map(|size| self.was_readable(feed, id, size)) {
            [false, false] => None,
            [false, true] => Some(ChangeKind::Appeared),
            [true, true] => Some(ChangeKind::Changed),
            [true, false] => Some(ChangeKind::Withdrawn),
        }
    }

    fn was_readable(&self, feed: Feed, id: &str, log_size: u64) -> bool {
        let protection = match feed {
            Feed::Evidence => evidence_at(self.kv, id, log_size),
            Feed::Cases => case_at(self.kv, id, log_size),
        };
        protection.is_some_and(|(org_unit, classification)| {
            let units = org_unit.zip(self.scope.org_unit.as_ref());
            classification <= self.scope.clearance
                && units.is_none_or(|(unit, above)| is_within(self.kv, &unit, above))
        })
    }

    fn push(&mut self, kind: ChangeKind, index: u64, id: &str) {
        let Self { kv, reader, .. } = *self;
        let (evidence, case) = match (kind, self.feed) {
            (ChangeKind::Withdrawn | ChangeKind::Destroyed, _) => (None, None),
            (_, Feed::Evidence) => (id.parse().ok().and_then(|id| reader.evidence(kv, id)), None),
            (_, Feed::Cases) => {
                let case = revisions::load(kv, RecordKind::Case, id);
                (None, case.filter(|it| reader.check_record(kv, &it.record).is_ok()))
            }
        };
        self.changes.push(Change {
            kind,
            log_index: LogIndex(index),
            id: id.to_owned(),
            evidence,
            case,
        });
    }
}

/// Unit and effective classification of a record.
type Protection = (Option<String>, Classification);

fn case_at(kv: &impl KvRead, id: &str, log_size: u64) -> Option<Protection> {
    match revisions::at(kv, RecordKind::Case, id, log_size)?.record {
        Record::Case(case) => Some((Some(case.org_unit), case.classification)),
        _ => None,
    }
}

fn evidence_at(kv: &impl KvRead, id: &str, log_size: u64) -> Option<Protection> {
    let metadata = match revisions::at(kv, RecordKind::Evidence, id, log_size).map(|it| it.record) {
        Some(Record::Evidence(metadata)) => metadata,
        _ => unassigned(&*sealed(kv, id.parse().ok()?).filter(|it| it.seal_index.0 < log_size)?),
    };
    let case = metadata.case.and_then(|case| case_at(kv, &case, log_size));
    let own = metadata.classification;
    Some((metadata.org_unit, case.map_or(own, |(_, of_case)| of_case.max(own))))
}
