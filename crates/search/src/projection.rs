//! Applies the change feed to the index. Documents are made from the current state of the ledger, so
//! the index is exact whenever it has reached the end of the log.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use custos_core::{
    EvidenceId,
    continuity::Finding,
    records::{Case, Record, RecordKind},
};
use custos_ledger::{
    KvRead,
    catalogue::{self, CheckedSegments, Item, Recording},
    feed::{self, Event},
};
use tantivy::Result;

use crate::{
    conflicts::Conflict,
    document::{Document, Tag},
    findings,
    statistics::roster::Roster,
    store::Position,
    view::{Part, View},
};

/// Entries of the custody log that are applied together.
const BATCH_ENTRIES_MAX: usize = 1024;

pub(crate) struct Projection {
    pub(crate) view: Arc<View>,
    pub(crate) roster: Arc<Roster>,
    pub(crate) position: Position,
    /// Keys of committed documents that were replaced since.
    pub(crate) replaced: Vec<String>,
    /// Size of the documents in memory.
    pub(crate) recent_bytes: usize,
}

pub(crate) fn position_at(kv: &impl KvRead, log_size: u64) -> Position {
    Position { log_size, checksum: feed::checksum(kv, "search", log_size) }
}

impl Projection {
    pub(crate) fn new(committed: Vec<Part>, roster: Arc<Roster>, position: Position) -> Self {
        let view = Arc::new(View([Part::default()].into_iter().chain(committed).collect()));
        Self { view, roster, position, replaced: Vec::new(), recent_bytes: 0 }
    }

    /// Adds a document in memory. It replaces the one with the same key.
    pub(crate) fn put(&mut self, document: Arc<Document>) -> Result<()> {
        let before = self.view.linked(std::slice::from_ref(&document.key))?;
        // This copies the view only while a search or a commit uses it.
        let View(parts) = Arc::make_mut(&mut self.view);
        for (part, doc) in before {
            parts[part].items.remove(doc);
            parts[part].cases.remove(doc);
            if part > 0 {
                self.replaced.push(document.key.clone());
            }
        }
        self.recent_bytes += document.bytes();
        parts[0].push(document);
        Ok(())
    }

    /// Applies the next entries of the custody log.
    pub(crate) fn advance(&mut self, kv: &impl KvRead) -> Result<()> {
        let from = self.position.log_size;
        let (mut end, mut evidence, mut cases) = (from, BTreeSet::new(), BTreeSet::new());
        for event in feed::events(kv, from, BATCH_ENTRIES_MAX) {
            match event {
                Event::Evidence(id) | Event::Reviewed(id) | Event::Destroyed(id) => {
                    evidence.extend([id])
                }
                Event::Case(id) => cases.extend([id]),
                Event::Other => {}
            }
            end += 1;
        }
        let changed = evidence.iter().map(|id| Tag::Evidence.of(id));
        let changed = changed.chain(cases.iter().map(|id| Tag::CaseRecord.of(id)));
        Roster::advance(&mut self.roster, kv, from..end, changed);
        let mut batch =
            Batch { kv, from, end, recordings: BTreeMap::new(), affected: BTreeSet::new() };
        for id in evidence {
            let involving = self.view.linked(&[Tag::Involved.of(id)])?.into_iter();
            batch.affected.extend(involving.map(|(part, doc)| self.view.0[part].evidence_id(doc)));
            cases.extend(self.replace(&mut batch, id)?);
            batch.affected.remove(&id);
        }
        // The facts of these items have not changed, so they affect no further ones.
        for id in std::mem::take(&mut batch.affected) {
            cases.extend(self.replace(&mut batch, id)?);
        }
        for case in cases.iter().filter_map(|id| case_to_index(kv, id, end)) {
            self.put(Arc::new(Document::of_case(kv, &case)))?;
        }
        self.position = position_at(kv, end);
        Ok(())
    }

    /// Replaces the document of evidence. Returns the cases that must be judged again.
    fn replace(
        &mut self,
        batch: &mut Batch<'_, impl KvRead>,
        id: EvidenceId,
    ) -> Result<Vec<String>> {
        let item = Item::load(batch.kv, id);
        let document = match &item {
            Some(item) => self.document(batch, item)?,
            None => Document::destroyed(id),
        };
        let cases =
            crate::statistics::cases::touched_by(batch.kv, &self.view, &document, item.as_ref())?;
        self.put(Arc::new(document)).map(|()| cases)
    }

    /// Makes the document of evidence, and notes the evidence that it is in conflict with.
    fn document(&self, batch: &mut Batch<'_, impl KvRead>, item: &Item) -> Result<Document> {
        let kv = batch.kv;
        let document = Document::of_item(kv, item);
        let mut found = batch.continuity(item).unwrap_or_else(|| findings::of_single(kv, item));
        found.extend(findings::of_media(kv, item));
        found.extend(findings::of_failed_checks(kv, item));
        for conflict in Conflict::ALL {
            let mut first = None;
            for (other, is_marked) in
                conflict.candidates(&self.view, item, |it| document.numbers[it as usize])?
            {
                if (first.is_none() || !is_marked)
                    && let Some(finding) =
                        Item::load(kv, other).and_then(|it| conflict.check(item, &it))
                {
                    batch.affected.extend((!is_marked).then_some(other));
                    first.get_or_insert(finding);
                }
            }
            found.extend(first);
        }
        Ok(document.with_findings(found))
    }
}

/// Returns a case, unless an entry from `end` on will replace its document anyway.
fn case_to_index(kv: &impl KvRead, id: &str, end: u64) -> Option<Case> {
    let current = catalogue::current(kv, RecordKind::Case, id)?;
    let at = current.log_index.0;
    let follows = at >= end && feed::events(kv, at, 1).any(|it| it == Event::Case(id.to_owned()));
    match current.record {
        Record::Case(case) if !follows => Some(case),
        _ => None,
    }
}

/// The entries `from..end` while they are applied.
struct Batch<'a, K> {
    kv: &'a K,
    from: u64,
    end: u64,
    /// Each recording is checked once.
    recordings: BTreeMap<String, CheckedSegments>,
    /// Evidence whose findings can have changed with other evidence.
    affected: BTreeSet<EvidenceId>,
}

impl<K: KvRead> Batch<'_, K> {
    /// Returns the findings of a segment, and notes the segments whose findings have changed.
    fn continuity(&mut self, item: &Item) -> Option<Vec<Finding>> {
        let recording = item.record.descriptor.recording.as_ref()?;
        let found = self.recordings.entry(recording.clone()).or_insert_with(|| {
            let recording = Recording::load(self.kv, recording);
            let [before, after] = [self.from, self.end].map(|size| recording.check(self.kv, size));
            // Both checks use the current properties, so they cannot show a change of those.
            let is_reinspected = recording.is_reinspected(self.from);
            let has_changed = |id| before.get(id).map(|it| &it.0) != after.get(id).map(|it| &it.0);
            self.affected.extend(before.keys().filter(|id| is_reinspected || has_changed(*id)));
            after
        });
        // A notice that is marked later, or no longer, changes the finding of another segment.
        let mut corrections =
            item.earlier.iter().chain([&item.metadata]).flat_map(|it| &it.descriptor);
        if corrections.any(|it| it.notice_at_ms != item.record.descriptor.notice_at_ms) {
            self.affected.extend(found.keys());
        }
        found.get(&item.record.evidence_id).map(|(findings, _)| findings.clone())
    }
}
