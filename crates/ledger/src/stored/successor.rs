//! Checks that a state from another member keeps what no command can change (invariants I3, I4,
//! ADR 17).

use custos_core::{
    CustodyEvent, DiskState, EvidenceId, EvidenceRecord, LedgerMember, LedgerMemberState, LogIndex,
    PlacementGroupRecord, RevokedNode, Timestamp,
    records::{Record, RecordKind, RecordsPolicy, Revision},
};
use data_encoding::HEXLOWER;

use super::{
    cluster::cluster_map,
    custody::custody_log,
    decode_stored,
    derived::{keeps_files, original_of},
    evidence::{
        self, EvidenceLifecycle,
        data_key::{self, KekState},
    },
    load_number, prefix,
    records::{record_index, revisions},
    retention::{clock, confirmed_steps},
};
use crate::{CustodyLeaf, KvRead, apply::context::metadata_of, proto};

/// Pairs of each state that are in memory at a time.
const PAGE_ITEMS: usize = 256;

/// Why commands cannot have led from one state to another.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotASuccessor {
    /// The value of this key is missing, or has changed in a way that no command permits.
    #[error("key {} is missing or was changed", HEXLOWER.encode(.0))]
    Key(Vec<u8>),
    /// This new entry of the custody log is missing, invalid, or not in the Merkle tree.
    #[error("entry {0} of the custody log is invalid")]
    Entry(LogIndex),
}

/// Checks that `later` continues `own`. It accepts every state that commands can make of `own`.
/// Memory use does not depend on the size of the states.
///
/// # Errors
/// The first violation.
///
/// # Panics
/// If a stored value does not decode. The caller must treat this as a violation.
pub fn check_successor<K: KvRead>(own: &K, later: &K) -> Result<(), NotASuccessor> {
    let states = States { own, later, keks: [own, later].map(KekState::load) };
    if !states.keks[0].is_continued_by(&states.keks[1]) {
        return Err(NotASuccessor::Key(vec![prefix::KEKS]));
    }
    let mut start = Vec::new();
    loop {
        let page = own.scan(&start, &[u8::MAX], PAGE_ITEMS);
        let Some((last, _)) = page.last() else { break };
        let end = [last, &[0][..]].concat();
        // One scan finds most values, and costs much less than a lookup of each.
        let others = later.scan(&start, &end, PAGE_ITEMS);
        for (key, value) in page {
            let other = match others.binary_search_by(|(other, _)| other.cmp(&key)) {
                Ok(found) => Some(others[found].1.clone()),
                Err(_) => later.get(&key),
            };
            if !states.is_continued(&key, &value, other.as_deref()) {
                return Err(NotASuccessor::Key(key));
            }
        }
        start = end;
    }
    let is_valid = |index: LogIndex| {
        custody_log::leaf(later, index).is_some_and(|leaf| {
            CustodyLeaf::decode(&leaf).is_ok_and(|leaf| leaf.index == index)
                && custody_log::is_in_tree(later, index, &leaf)
        })
    };
    let invalid = states.new_entries().map(LogIndex).find(|index| !is_valid(*index));
    invalid.map_or(Ok(()), |index| Err(NotASuccessor::Entry(index)))
}

struct States<'a, K> {
    own: &'a K,
    later: &'a K,
    /// Of both states.
    keks: [KekState; 2],
}

impl<K: KvRead> States<'_, K> {
    /// Returns whether commands can change the `value` of `key` to `other`.
    fn is_continued(&self, key: &[u8], value: &[u8], other: Option<&[u8]>) -> bool {
        let Self { own, later, .. } = *self;
        match key[0] {
            prefix::EVIDENCE => other.is_some_and(|it| self.is_evidence_continued(value, it)),
            prefix::REVISION => self.is_record_continued(revisions::decode(value)),
            _ if other == Some(value) => true,
            prefix::EARLIER_REVISION => self.is_deleted(&revisions::decode(value).record),
            prefix::LIST_BY_ID
            | prefix::LIST_BY_RECORDING
            | prefix::LIST_BY_CONTENT
            | prefix::LIST_BY_FORMER_CASE => {
                key.last_chunk().is_some_and(|id| self.is_destroyed(EvidenceId::from_bytes(*id)))
            }
            prefix::FILING => key.last_chunk().is_some_and(|id| {
                let id = EvidenceId::from_bytes(*id);
                let is_entered =
                    |index| self.entered_at(index, CustodyEvent::EvidenceUpdated, id).is_some();
                match other {
                    Some(other) => super::filing::continues_attribution(value, other, is_entered),
                    None => self.is_destroyed(id),
                }
            }),
            prefix::DERIVED => {
                keeps_files(value, other)
                    || key
                        .last_chunk()
                        .is_some_and(|id| self.is_destroyed(EvidenceId::from_bytes(*id)))
            }
            prefix::REDACTION => {
                super::redactions::may_change([own, later], key, |id| self.is_destroyed(id))
            }
            prefix::DISPATCH_RULE if key.len() == 1 => {
                load_number(later, key) >= load_number(own, key)
            }
            // The withdrawal is the last field.
            prefix::DISPATCH_RULE => other.is_some_and(|it| it.starts_with(value)),
            // These values only grow.
            prefix::DETAILS | prefix::GAP_EXPLAINED | prefix::INSPECTIONS => {
                other.is_some_and(|it| it.starts_with(value))
                    || key
                        .last_chunk()
                        .is_some_and(|id| self.is_destroyed(EvidenceId::from_bytes(*id)))
            }
            prefix::CLOCK if confirmed_steps::is_key(key) => false,
            prefix::CLOCK => {
                let clocks = clock::load(own).zip(clock::load(later));
                other.is_some()
                    && clocks.is_some_and(|(own, later)| {
                        later.log_time() >= own.log_time()
                            && (later.time >= own.time || self.is_clock_corrected())
                    })
            }
            prefix::SIGNED_OUT if self.is_clock_corrected() => other.is_some(),
            prefix::LOG_SIZE
            | prefix::MODE
            | prefix::SIGNED_OUT
            | prefix::PROTOCOL
            | prefix::LAST_REVOCATION
            | prefix::LAST_KEY_SET
            | prefix::LAST_TIME_STAMP
            | prefix::MAP_EPOCH
            | prefix::LISTED_DISPOSITIONS
            | prefix::LEDGER_MEMBER_LAST_ID
            | prefix::RECORD_NUMBER => load_number(later, key) >= load_number(own, key),
            prefix::SETTINGS => {
                let policy = |kv| revisions::load(kv, RecordKind::Policy, RecordsPolicy::ID);
                other.is_some() && policy(own) != policy(later)
            }
            prefix::LEDGER_MEMBER => {
                let member: LedgerMember = decode_stored::<proto::LedgerMember, _>(value);
                other.is_some() && member.state == LedgerMemberState::Admitted
            }
            prefix::REVOKED_NODE => other.is_some_and(|other| {
                let again: RevokedNode = decode_stored::<proto::RevokedNode, _>(other);
                let before: RevokedNode = decode_stored::<proto::RevokedNode, _>(value);
                clock::load(own).is_some_and(|clock| again.revoked_at >= clock.time)
                    || (self.is_clock_corrected() && again.revoked_at >= before.revoked_at)
            }),
            prefix::GROUP_ITEM => {
                let id = key.last_chunk().map(|id| EvidenceId::from_bytes(*id));
                let found = id.and_then(|id| evidence::load(later, id));
                matches!(
                    found,
                    Some(EvidenceLifecycle::Aborted(_) | EvidenceLifecycle::Destroyed(_))
                )
            }
            prefix::PLACEMENT_GROUP => other.is_some_and(|other| {
                let [before, after] = [value, other]
                    .map(decode_stored::<proto::PlacementGroupRecord, PlacementGroupRecord>);
                let fixed = |it: &PlacementGroupRecord| {
                    (it.placement_group_id, it.profile, it.level, it.slots.len())
                };
                fixed(&before) == fixed(&after)
                    && cluster_map::epoch(later) > cluster_map::epoch(own)
            }),
            prefix::NODE => {
                other.is_some()
                    || cluster_map::disks(later).iter().all(|disk| {
                        disk.node_id.as_bytes()[..] != key[1..] || disk.state == DiskState::Removed
                    })
            }
            prefix::KEKS
            | prefix::CONTENT_INDEXED
            | prefix::QUOTA_DAY
            | prefix::JOB_QUEUE
            | prefix::JOB_COUNTS
            | prefix::STATION_HEALTH
            | prefix::ENDORSER_FAULTS
            | prefix::PROVIDER
            | prefix::REPAIR_STATE
            | prefix::RESTORED_LOG
            | prefix::DISK
            | prefix::RECORDER_SEEN => other.is_some(),
            // Data keys and index entries are checked with their evidence or record. Commands
            // delete the other keys.
            prefix::DATA_KEY
            | prefix::PROCESS
            | prefix::ZONE
            | prefix::JOB_LANE
            | prefix::FILING_INDEX
            | prefix::RECORD_INDEX
            | prefix::OPEN_UPLOADS
            | prefix::LIST_BY_CASE
            | prefix::SIGNED_CHECKPOINT
            | prefix::COSIGNED_CHECKPOINT
            | prefix::REQUEST
            | prefix::REQUEST_ORDER
            | prefix::REJECTIONS
            | prefix::INCOMPLETE_ITEM
            | prefix::INCOMPLETE_TOTAL
            | prefix::GROUP_USAGE
            | prefix::CONSOLE_ACCOUNT
            | prefix::ACCOUNT_HANDLE
            | prefix::SIGN_IN_FAILURES
            | prefix::UNCONFIRMED
            | prefix::PROPOSAL
            | prefix::JOIN_CODE
            | prefix::TOKEN
            | prefix::TOKEN_OF_OWNER
            | prefix::DAMAGE_COUNT
            | prefix::DAMAGE => true,
            // All other keys are written once, such as the origin and the custody log.
            _ => false,
        }
    }

    /// Returns whether cluster time was set back after a new confirmation.
    fn is_clock_corrected(&self) -> bool {
        let index = clock::load(self.later).and_then(|it| it.correction_index().checked_sub(1));
        let index = index.filter(|it| self.new_entries().contains(it));
        let leaf = index.and_then(|it| custody_log::leaf(self.later, LogIndex(it)));
        leaf.and_then(|it| CustodyLeaf::decode(&it).ok())
            .is_some_and(|it| it.action == CustodyEvent::ClockConfirmed)
    }

    fn is_evidence_continued(&self, value: &[u8], other: &[u8]) -> bool {
        use CustodyEvent::{Destroyed, Related, Sealed, UploadAborted};
        use EvidenceLifecycle as State;
        let keeps_key = |id| {
            let key = data_key::key(id);
            let keys = self.own.get(&key).zip(self.later.get(&key));
            keys.is_some_and(|(own, later)| self.keks[0].rewraps(&self.keks[1], own, &later))
        };
        match [value, other].map(decode_stored::<proto::EvidenceLifecycle, State>) {
            [State::Open(open), State::Open(_)] => value == other && keeps_key(open.evidence_id),
            [State::Open(open), State::Sealed(sealed)] => {
                keeps_key(open.evidence_id)
                    && sealed.descriptor == open.descriptor
                    && sealed.retain_until >= open.retain_until
                    && self.entered_at(sealed.seal_index, Sealed, open.evidence_id).is_some()
            }
            [State::Open(open), State::Derived(file)] => {
                let original = original_of(self.own, open.evidence_id);
                original != open.evidence_id
                    && keeps_key(open.evidence_id)
                    && self.entered_at(file.seal_index, Related, original).is_some()
            }
            [State::Derived(file), State::Derived(_)] => {
                value == other && keeps_key(file.evidence_id)
            }
            [State::Derived(file), State::Destroyed(_)] => {
                self.is_destroyed(original_of(self.own, file.evidence_id))
            }
            [State::Open(open), State::Aborted(aborted)] => {
                self.entered_at(aborted.abort_index, UploadAborted, open.evidence_id).is_some()
            }
            [State::Open(open), State::Destroyed(it)] => {
                let at = self.entered_at(
                    it.destruction_index,
                    Destroyed,
                    original_of(self.own, open.evidence_id),
                );
                at >= Some(open.retain_until)
            }
            [State::Sealed(sealed), State::Sealed(_)] => {
                // Storage nodes delete the shards as soon as the destruction is authorized.
                let authorized_at = metadata_of(self.later, &sealed).authorized_at;
                value == other
                    && keeps_key(sealed.evidence_id)
                    && authorized_at.is_none_or(|index| self.is_authorized(&sealed, index))
            }
            [State::Sealed(sealed), State::Destroyed(it)] => {
                it.blake3 == sealed.parts.blake3
                    && self.is_authorized(&sealed, it.authorization_index)
                    && self
                        .entered_at(it.destruction_index, Destroyed, sealed.evidence_id)
                        .is_some()
            }
            _ => value == other,
        }
    }

    /// Returns whether an entry authorizes the destruction of evidence after its retention.
    fn is_authorized(&self, record: &EvidenceRecord, index: LogIndex) -> bool {
        let metadata = metadata_of(self.own, record);
        let at = self.entered_at(index, CustodyEvent::DispositionExecuted, record.evidence_id);
        metadata.authorized_at == Some(index)
            || at >= Some(record.retain_until.max(metadata.retain_until))
    }

    /// Returns whether the current revision of a record is still current, or in its history.
    fn is_record_continued(&self, mut own: Revision) -> bool {
        let (kind, id) = (own.record.kind(), own.record.id());
        let Some(current) = revisions::load(self.later, kind, id) else {
            return self.is_deleted(&own.record);
        };
        // A hold without its index entry protects nothing.
        let is_indexed = |key: &Vec<u8>| self.later.get(key).as_deref() == Some(id.as_bytes());
        if !record_index::keys(&current.record).iter().all(is_indexed) {
            return false;
        }
        let is_revised =
            current.version > own.version && self.new_entries().contains(&current.log_index.0);
        let kept = match is_revised {
            true => revisions::version(self.later, kind, id, own.version),
            false => Some(current),
        };
        let Some(kept) = kept else { return false };
        // The uses of a grant are counted without a new revision.
        if let (Record::Grant(own), Record::Grant(kept)) = (&mut own.record, &kept.record) {
            own.uses = own.uses.max(kept.uses);
        }
        own == kept
    }

    /// Returns whether a record was deleted with its evidence.
    fn is_deleted(&self, record: &Record) -> bool {
        let evidence = record.id().split('/').next().and_then(|id| id.parse().ok());
        matches!(
            record.kind(),
            RecordKind::Evidence | RecordKind::Note | RecordKind::Relation | RecordKind::Review
        ) && evidence.is_some_and(|id| self.is_destroyed(id))
    }

    fn is_destroyed(&self, id: EvidenceId) -> bool {
        matches!(evidence::load(self.later, id), Some(EvidenceLifecycle::Destroyed(_)))
    }

    /// Returns the time of a new custody log entry, if it records this action on this evidence.
    fn entered_at(
        &self,
        index: LogIndex,
        action: CustodyEvent,
        id: EvidenceId,
    ) -> Option<Timestamp> {
        let leaf = CustodyLeaf::decode(&custody_log::leaf(self.later, index)?).ok()?;
        let is_valid = self.new_entries().contains(&index.0)
            && (leaf.action, leaf.evidence_id) == (action, Some(id))
            && leaf.time <= clock::load(self.later)?.log_time();
        is_valid.then_some(leaf.time)
    }

    fn new_entries(&self) -> std::ops::Range<u64> {
        custody_log::size(self.own)..custody_log::size(self.later)
    }
}
