//! Secondary indexes of records: `0x72 ‖ index (u8) ‖ … ‖ length of ID (u8) ‖ ID` → ID.
//! `docs/formats/ledger.md` lists them. Times in keys are big-endian with the sign bit flipped, so
//! that they sort.

use custos_core::{
    EvidenceId, Timestamp,
    records::{CaseState, ChangeState, DispositionState, EvidenceFilter, GrantState, Record},
};

use crate::{
    Kv, KvRead,
    stored::{prefix, scan_after},
};

/// An index, with the first part of its keys.
pub(crate) enum SecondaryIndex<'a> {
    /// Persons by certificate number.
    Certificate(&'a str),
    /// Closed cases by the time at which they must be archived.
    ArchiveDue,
    /// Active holds by the time of their review.
    HoldReview,
    /// Active holds on this evidence item.
    HoldsOfEvidence(EvidenceId),
    /// Active holds on this case that name neither an evidence item nor a recording.
    HoldsOfCase(&'a str),
    /// Active holds on this recording that do not name an evidence item.
    HoldsOfRecording(&'a str),
    /// All other active holds.
    HoldsByFilter,
    /// Pending grants by the time at which a decision is due.
    GrantsPending,
    /// Dispositions that are neither done nor cancelled.
    DispositionsPending,
    /// The pending disposition of this evidence item.
    DispositionOf(EvidenceId),
    /// Evidence without a case. The values are empty.
    Unassigned,
    /// Registered copies of this evidence item.
    CopiesOf(EvidenceId),
    /// The samples that this actor has drawn.
    SamplesOf(&'a str),
    /// Findings that are not closed, by their deadline.
    FindingsOpen,
    /// Findings by the time at which they rise to the unit above.
    FindingsToEscalate,
    /// Changes without a decision.
    ChangesPending,
    /// The keys of this holder that are not revoked.
    KeysOf(&'a str),
    /// Keys that the recovery key has registered and that are not revoked.
    KeysRecovered,
}

impl SecondaryIndex<'_> {
    fn prefix(&self) -> Vec<u8> {
        let plain = |index: u8| vec![prefix::RECORD_INDEX, index];
        let text = |index: u8, text: &str| [&plain(index)[..], text.as_bytes(), &[0]].concat();
        let evidence = |index: u8, id: &EvidenceId| [&plain(index)[..], id.as_bytes()].concat();
        match self {
            Self::Certificate(number) => text(1, number),
            Self::ArchiveDue => plain(2),
            Self::HoldReview => plain(3),
            Self::HoldsOfEvidence(id) => evidence(4, id),
            Self::HoldsOfCase(case) => text(5, case),
            Self::HoldsOfRecording(recording) => text(6, recording),
            Self::HoldsByFilter => plain(7),
            Self::GrantsPending => plain(8),
            Self::DispositionsPending => plain(9),
            Self::DispositionOf(id) => evidence(10, id),
            Self::Unassigned => plain(11),
            Self::CopiesOf(id) => evidence(12, id),
            Self::SamplesOf(name) => text(13, name),
            Self::FindingsOpen => plain(14),
            Self::FindingsToEscalate => plain(15),
            Self::ChangesPending => plain(16),
            Self::KeysOf(holder) => text(17, holder),
            Self::KeysRecovered => plain(18),
        }
    }
}

/// Returns up to `limit` IDs after the position `after`, each with its position in the index.
pub(crate) fn page(
    kv: &impl KvRead,
    index: &SecondaryIndex<'_>,
    after: Option<&[u8]>,
    limit: usize,
) -> Vec<(Vec<u8>, String)> {
    let prefix = index.prefix();
    let after = after.map(|after| [&prefix[..], after].concat());
    let item = |(key, id): (Vec<u8>, Vec<u8>)| {
        (key[prefix.len()..].to_vec(), String::from_utf8(id).expect("an ID is stored as text"))
    };
    scan_after(kv, &prefix, after, limit).into_iter().map(item).collect()
}

/// Returns all IDs of an index. Only for indexes whose size is limited.
pub(crate) fn all(kv: &impl KvRead, index: &SecondaryIndex<'_>) -> Vec<String> {
    page(kv, index, None, usize::MAX).into_iter().map(|(_, id)| id).collect()
}

/// Returns the texts of an index by text that are alike `text`. The text in `index` is ignored.
pub(crate) fn spellings(kv: &impl KvRead, index: &SecondaryIndex<'_>, text: &str) -> Vec<String> {
    super::spellings::find(kv, &index.prefix()[..2], text)
}

/// Returns the time at the start of a position in an index by time.
pub(crate) fn time_of(position: &[u8]) -> Option<Timestamp> {
    let sortable = u64::from_be_bytes(*position.first_chunk()?);
    Some(Timestamp::from_millis((sortable ^ (1 << 63)).cast_signed()))
}

pub(crate) fn set_unassigned(kv: &mut impl Kv, id: EvidenceId, unassigned: bool) {
    let key = [&SecondaryIndex::Unassigned.prefix()[..], id.as_bytes()].concat();
    match unassigned {
        true => kv.put(&key, Vec::new()),
        false => kv.delete(&key),
    }
}

/// Updates the indexes after a record has changed.
pub(in crate::stored) fn replace(kv: &mut impl Kv, before: Option<&Record>, now: Option<&Record>) {
    let (old, new) = (before.map_or_else(Vec::new, keys), now.map_or_else(Vec::new, keys));
    for key in old.iter().filter(|key| !new.contains(key)) {
        kv.delete(key);
    }
    if let Some(now) = now {
        for key in new.iter().filter(|key| !old.contains(key)) {
            kv.put(key, now.id().as_bytes().to_vec());
        }
    }
}

/// Returns the keys of all index entries of a record.
pub(in crate::stored) fn keys(record: &Record) -> Vec<Vec<u8>> {
    let key = |index: SecondaryIndex<'_>| [&index.prefix()[..], &shortlex(record.id())].concat();
    let timed_key = |index: SecondaryIndex<'_>, time: Timestamp| {
        let sortable = time.as_millis().cast_unsigned() ^ (1 << 63);
        [&index.prefix()[..], &sortable.to_be_bytes(), &shortlex(record.id())].concat()
    };
    match record {
        Record::Person(person) => {
            let number = person.certificate_no.as_deref();
            number.map(|number| key(SecondaryIndex::Certificate(number))).into_iter().collect()
        }
        Record::Case(case) if case.state == CaseState::Closed => {
            let due = case.archive_due;
            due.map(|due| timed_key(SecondaryIndex::ArchiveDue, due)).into_iter().collect()
        }
        Record::Hold(hold) if hold.released.is_none() => vec![
            timed_key(SecondaryIndex::HoldReview, hold.review_at),
            key(index_of_target(&hold.target)),
        ],
        Record::Grant(grant) if grant.state == GrantState::Pending => {
            vec![timed_key(SecondaryIndex::GrantsPending, grant.response_due)]
        }
        Record::Disposition(it)
            if !matches!(it.state, DispositionState::Done | DispositionState::Cancelled) =>
        {
            let is_pending = |id: &&EvidenceId| {
                !it.destroyed.contains(id) && it.excluded.iter().all(|one| one.evidence != **id)
            };
            let items = it.evidence.iter().filter(is_pending);
            let mut keys = vec![key(SecondaryIndex::DispositionsPending)];
            keys.extend(items.map(|id| key(SecondaryIndex::DispositionOf(*id))));
            keys
        }
        Record::Change(it) if it.state == ChangeState::Pending => {
            vec![key(SecondaryIndex::ChangesPending)]
        }
        Record::Key(it) if it.revoked.is_none() => {
            let recovered = it.valid_from.map(|_| key(SecondaryIndex::KeysRecovered));
            [key(SecondaryIndex::KeysOf(&it.holder))].into_iter().chain(recovered).collect()
        }
        Record::MediaCopy(copy) => vec![key(SecondaryIndex::CopiesOf(copy.evidence))],
        Record::Sample(sample) => vec![key(SecondaryIndex::SamplesOf(&sample.drawn_by))],
        Record::Finding(it) if it.closed.is_none() => {
            let next = it.escalate_at.map(|at| timed_key(SecondaryIndex::FindingsToEscalate, at));
            [timed_key(SecondaryIndex::FindingsOpen, it.due)].into_iter().chain(next).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the most selective index for a hold, so that few holds are read for an evidence item.
fn index_of_target(target: &EvidenceFilter) -> SecondaryIndex<'_> {
    match target {
        EvidenceFilter { evidence: Some(id), .. } => SecondaryIndex::HoldsOfEvidence(*id),
        EvidenceFilter { recording: Some(recording), .. } => {
            SecondaryIndex::HoldsOfRecording(recording)
        }
        EvidenceFilter { case: Some(case), .. } => SecondaryIndex::HoldsOfCase(case),
        _ => SecondaryIndex::HoldsByFilter,
    }
}

/// The ID after its length, so that `H10` sorts after `H9`.
fn shortlex(id: &str) -> Vec<u8> {
    let len = u8::try_from(id.len()).unwrap_or(u8::MAX);
    [&[len], id.as_bytes()].concat()
}
