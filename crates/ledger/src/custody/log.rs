use custos_core::{
    Checkpoint, CustodyEntry, InclusionProof, LogIndex, ParameterKey, Parameters, Timestamp,
    records::{RecordKind, RecordName},
};

use super::{CustodyLeaf, NewEntry, Subject, entry::PrivatePart};
use crate::{
    ConsistencyProof, Kv, KvRead, merkle,
    stored::{
        cluster,
        custody::{
            custody_log::{self, Tree},
            reach::{self, Scope},
        },
        retention::clock::{self, Clock},
    },
};

/// Appends an entry without further public content, and returns its position.
pub(crate) fn enter(kv: &mut impl Kv, entry: &NewEntry<'_>) -> LogIndex {
    append(kv, entry, |_| Subject::None)
}

/// Appends an entry and returns its position. `subject` is called with its private part.
pub(crate) fn append(
    kv: &mut impl Kv,
    entry: &NewEntry<'_>,
    subject: impl FnOnce(&PrivatePart) -> Subject,
) -> LogIndex {
    let index = LogIndex(custody_log::size(kv));
    let clock = clock::load(kv);
    let times = clock.as_ref().map(|it| other_times(it, entry.time)).unwrap_or_default();
    let private = PrivatePart::of(entry, times);
    let is_public = |it: &&RecordName| !matches!(it.kind, RecordKind::Person | RecordKind::Case);
    let evidence_id = entry.evidence_id.map(|id| subject_of(kv, entry, id));
    let leaf = CustodyLeaf {
        index,
        time: clock.and_then(|it| it.log_time_ahead()).unwrap_or(entry.time),
        action: entry.event.action(),
        evidence_id,
        record: entry.record.as_ref().filter(is_public).map(record_path),
        subject: subject(&private),
        private_commitment: private.commitment(),
    };
    custody_log::push(kv, index, evidence_id, leaf.encode(), private.encode());
    if let Some(record) = &entry.record {
        custody_log::enter_record(kv, &record_path(record), index);
        if let Subject::SampleDrawn(drawn) = &leaf.subject {
            drawn.iter().for_each(|id| reach::add(kv, Scope::Evidence(*id), index, record));
        }
    }
    index
}

/// Grants, links and rejections for a derived file belong to the history of its original.
fn subject_of(
    kv: &impl KvRead,
    entry: &NewEntry<'_>,
    id: custos_core::EvidenceId,
) -> custos_core::EvidenceId {
    use custos_core::CustodyEvent::{LinkRevoked, Rejected};
    let is_about_access = matches!(entry.event, LinkRevoked | Rejected)
        || entry.record.as_ref().is_some_and(|it| it.kind == RecordKind::Grant);
    if is_about_access { crate::stored::derived::original_of(kv, id) } else { id }
}

/// Returns the times that are earlier than that of the leaf: cluster time after a correction, and the
/// clock before one. They are parameters with an existing key, so that every verifier shows them.
fn other_times(clock: &Clock, now: Timestamp) -> Parameters {
    let corrected = clock.log_time_ahead().map(|_| format!("{}{now}", CustodyEntry::CORRECTED));
    let proposed =
        clock.proposed_time.filter(|it| *it < clock.time).map(|it| format!("proposed {it}"));
    Parameters::default().with_all(ParameterKey::Time, corrected.into_iter().chain(proposed))
}

/// Returns the path by which entries name a record: `case/C-2026-17`.
pub(crate) fn record_path(name: &RecordName) -> String {
    format!("{}/{}", name.kind, name.id)
}

/// Returns size and root of the log. The origin is empty before the cluster is initialized.
pub(crate) fn checkpoint(kv: &impl KvRead) -> Checkpoint {
    checkpoint_at(kv, None).expect("the current size")
}

/// Returns an earlier checkpoint, or the current one. `None` if the log is shorter.
fn checkpoint_at(kv: &impl KvRead, size: Option<u64>) -> Option<Checkpoint> {
    let current = custody_log::size(kv);
    let size = size.unwrap_or(current);
    (size <= current).then(|| Checkpoint {
        origin: cluster::origin(kv).unwrap_or_default(),
        size,
        root: merkle::root(&Tree(kv), size),
    })
}

/// Returns the private part of an entry, unless it was deleted.
pub(crate) fn private_at(kv: &impl KvRead, index: LogIndex) -> Option<PrivatePart> {
    let stored = custody_log::private(kv, index)?;
    Some(PrivatePart::decode(&stored).expect("a stored private part decodes"))
}

/// Returns the public part of an existing entry.
pub(crate) fn leaf_at(kv: &impl KvRead, index: LogIndex) -> CustodyLeaf {
    let bytes = custody_log::leaf(kv, index).expect("the log has no gaps");
    CustodyLeaf::decode(&bytes).expect("a stored entry decodes")
}

/// Returns the first entry at or after a time, or the size of the log. Its times never go back.
pub(crate) fn first_entry_at(kv: &impl KvRead, time: Timestamp) -> u64 {
    let (mut low, mut high) = (0, custody_log::size(kv));
    while low < high {
        let middle = low.midpoint(high);
        match leaf_at(kv, LogIndex(middle)).time < time {
            true => low = middle + 1,
            false => high = middle,
        }
    }
    low
}

/// Returns an entry with its decoded private part.
pub(crate) fn entry_at(kv: &impl KvRead, index: LogIndex) -> Option<CustodyEntry> {
    let bytes = custody_log::leaf(kv, index)?;
    let leaf = CustodyLeaf::decode(&bytes)
        .unwrap_or_else(|error| panic!("entry {index} of the custody log: {error}"));
    let private = private_at(kv, index).map(|private| {
        private
            .open()
            .unwrap_or_else(|error| panic!("private part {index} of the custody log: {error}"))
    });
    let (actor, parameters, case) = match private {
        Some((actor, parameters, case)) => (Some(actor), parameters, case),
        None => Default::default(),
    };
    Some(CustodyEntry {
        index,
        time: leaf.time,
        action: leaf.action,
        evidence_id: leaf.evidence_id,
        record: leaf.record.or(case),
        actor,
        parameters,
        leaf: bytes,
    })
}

/// Proves that a checkpoint includes an entry.
pub(crate) fn inclusion(
    kv: &impl KvRead,
    index: LogIndex,
    size: Option<u64>,
) -> Option<InclusionProof> {
    let leaf = custody_log::leaf(kv, index)?;
    let checkpoint = checkpoint_at(kv, size).filter(|it| index.0 < it.size)?;
    let path = merkle::prove_inclusion(&Tree(kv), index.0, checkpoint.size);
    Some(InclusionProof { index, leaf, path, checkpoint })
}

/// Proves that the log of the first `old` entries is a prefix of a later log.
pub(crate) fn consistency(
    kv: &impl KvRead,
    old: u64,
    size: Option<u64>,
) -> Option<ConsistencyProof> {
    let checkpoint = checkpoint_at(kv, size).filter(|it| old <= it.size)?;
    let path = merkle::prove_consistency(&Tree(kv), old, checkpoint.size);
    Some(ConsistencyProof { old, path, checkpoint })
}
