//! A gateway that has taken no part in an upload confirms that the shards have the sealed content
//! (ADR 27).

use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    Timestamp,
};

use crate::{
    Envelope, Kv, KvRead, Outcome, Subject,
    apply::{check_opener, checks::reject, context::sealed},
    cluster::operation::check_name,
    custody::{self, NewEntry},
    proofs::ConfirmReadBack,
    stored::{access::signatures, custody::custody_log},
};

/// Upload and read-back must be among so many first entries about the evidence.
const ENTRIES_MAX: usize = 256;

/// What the first entries about evidence say.
#[derive(Default)]
pub(crate) struct Findings {
    /// The gateways that have had the data key before the seal, or have sealed.
    writers: Vec<String>,
    /// Not for recovered evidence, nor for an upload from before a restore.
    are_writers_known: bool,
    /// The first confirmation.
    pub(crate) confirmed: Option<LogIndex>,
    /// The entry that reports a wrong chunk.
    pub(crate) failed: Option<LogIndex>,
    is_full: bool,
}

impl Findings {
    pub(crate) fn of(kv: &impl KvRead, id: EvidenceId) -> Self {
        let indexes = custody_log::indexes_of(kv, id, LogIndex(0), ENTRIES_MAX);
        let mut found = Self { is_full: indexes.len() == ENTRIES_MAX, ..Self::default() };
        // A restore loses the entries of the gateways that have resumed the upload since the backup.
        let backup_size = signatures::origin(kv).1.map_or(0, |restored| restored.from.size);
        let is_complete = indexes.first().is_some_and(|first| first.0 >= backup_size);
        for index in indexes {
            let leaf = custody::leaf_at(kv, index);
            match (leaf.action, leaf.subject) {
                (_, Subject::ReadBack(0)) => found.failed = Some(index),
                (_, Subject::ReadBack(_)) => found.confirmed = Some(index),
                (action @ (CustodyEvent::UploadOpened | CustodyEvent::Sealed), _) => {
                    let gateway = gateway_in(kv, index);
                    found.are_writers_known =
                        is_complete && action == CustodyEvent::Sealed && gateway.is_some();
                    found.writers.extend(gateway);
                }
                _ => {}
            }
        }
        found
    }

    /// Returns no gateway if they are not all known.
    pub(crate) fn writers(self) -> Vec<String> {
        if self.are_writers_known { self.writers } else { Vec::new() }
    }
}

/// Returns whether a gateway has read evidence back and found a wrong chunk.
pub fn has_failed_read_back(kv: &impl KvRead, id: EvidenceId) -> bool {
    // The first two entries open and seal the upload.
    let mut later = custody_log::indexes_of(kv, id, LogIndex(0), ENTRIES_MAX).into_iter().skip(2);
    later.any(|index| matches!(custody::leaf_at(kv, index).subject, Subject::ReadBack(0)))
}

fn gateway_in(kv: &impl KvRead, index: LogIndex) -> Option<String> {
    let mut parameters = custody::entry_at(kv, index)?.parameters.0.into_iter();
    parameters.find_map(|(key, value)| (key == ParameterKey::Gateway).then_some(value))
}

/// Enters in the custody log that a further gateway gets the data key of an open upload.
pub(crate) fn add_writer(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    id: EvidenceId,
    gateway: &str,
) {
    let found = Findings::of(kv, id);
    if !gateway.is_empty() && !found.is_full && !found.writers.iter().any(|it| it == gateway) {
        let parameters = Parameters::default().with(ParameterKey::Gateway, gateway);
        let entry = NewEntry::new(envelope, now, CustodyEvent::UploadOpened, parameters);
        custody::enter(kv, &NewEntry { evidence_id: Some(id), ..entry });
    }
}

/// Enters the first confirmation, and the first failure. A failure is final, because a later sample
/// could miss the wrong chunk.
pub(crate) fn confirm(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    ConfirmReadBack { evidence_id, gateway, log_size, chunks }: &ConfirmReadBack,
) -> Result<Outcome, Rejection> {
    let record = sealed(kv, *evidence_id)?;
    check_opener(&record.actor, &envelope.actor)?;
    check_name("gateway", gateway)?;
    let count = record.manifest_root().chunks;
    if *chunks > count || count == 0 {
        let reason = format!("is {chunks}, and the evidence has {count}");
        return reject(RejectionCode::OutOfRange, Rule::R6, "chunks", reason);
    }
    if !(record.seal_index.0 + 1..=custody_log::size(kv)).contains(log_size) {
        let reason = "is not the size of a checkpoint with the seal";
        return reject(RejectionCode::OutOfRange, Rule::R6, "log_size", reason);
    }
    let found = Findings::of(kv, *evidence_id);
    let (earlier, is_full) =
        (found.failed.or(found.confirmed.filter(|_| *chunks > 0)), found.is_full);
    crate::proofs::check_reader(&found.writers(), gateway)?;
    if let Some(log_index) = earlier {
        return Ok(Outcome::RecordsChanged { log_index, record: None });
    }
    if is_full {
        let reason = format!("has {ENTRIES_MAX} entries in the custody log; that is too late");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "evidence", reason);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Gateway, gateway)
        .with_all(ParameterKey::Code, (*chunks == 0).then_some(RejectionCode::HashMismatch))
        .with(ParameterKey::Count, chunks)
        .with(ParameterKey::LogIndex, log_size - 1);
    let entry = NewEntry::new(envelope, now, CustodyEvent::ReadBack, parameters);
    let entry = NewEntry { evidence_id: Some(*evidence_id), ..entry };
    let log_index = custody::append(kv, &entry, |_| Subject::ReadBack(*chunks));
    Ok(Outcome::RecordsChanged { log_index, record: None })
}
