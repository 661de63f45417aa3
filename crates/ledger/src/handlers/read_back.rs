//! A second gateway confirms that the shards have the sealed content (ADR 27).

use custos_core::{
    CustodyAction, EvidenceId, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    Timestamp,
};

use super::{check_opener, checks::reject, context::sealed, operation::check_name};
use crate::{
    Envelope, Kv, KvRead, Outcome, Subject,
    custody::{self, NewEntry},
    proofs::ConfirmReadBack,
    stored::custody_log,
};

/// The confirmation must be among so many entries about the evidence, from its seal on.
const ENTRIES_MAX: usize = 256;

/// Only the first confirmation is entered.
pub(super) fn confirm(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    ConfirmReadBack { evidence_id, gateway, log_size, chunks }: &ConfirmReadBack,
) -> Result<Outcome, Rejection> {
    let record = sealed(kv, *evidence_id)?;
    check_opener(&record.actor, &envelope.actor)?;
    check_name("gateway", gateway)?;
    let (seal, count) = (record.seal_index, record.manifest_root().chunks);
    if !(1..=count).contains(chunks) {
        let reason = format!("is {chunks}; must be 1 to {count}");
        return reject(RejectionCode::OutOfRange, Rule::R6, "chunks", reason);
    }
    if !(seal.0 + 1..=custody_log::size(kv)).contains(log_size) {
        let reason = "is not the size of a checkpoint with the seal";
        return reject(RejectionCode::OutOfRange, Rule::R6, "log_size", reason);
    }
    if gateway_of(kv, seal).is_none_or(|sealer| sealer == *gateway) {
        let reason = format!("{gateway} may have received the upload itself; ask another one");
        return reject(RejectionCode::SameGateway, Rule::I8, "gateway", reason);
    }
    if let Some(log_index) = find(kv, *evidence_id, seal) {
        return Ok(Outcome::RecordsChanged { log_index, record: None });
    }
    if custody_log::indexes_of(kv, *evidence_id, seal, ENTRIES_MAX).len() == ENTRIES_MAX {
        let reason = format!("has {ENTRIES_MAX} entries since its seal; that is too late");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "evidence", reason);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Gateway, gateway)
        .with(ParameterKey::Count, chunks)
        .with(ParameterKey::LogIndex, log_size - 1);
    let entry = NewEntry::new(envelope, now, CustodyAction::ReadBack, parameters);
    let entry = NewEntry { evidence_id: Some(*evidence_id), ..entry };
    let log_index = custody::append(kv, &entry, |_| Subject::ReadBack(*chunks));
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Returns the gateway that has sealed evidence. Recovered evidence has none.
pub(super) fn gateway_of(kv: &impl KvRead, seal: LogIndex) -> Option<String> {
    let mut parameters = custody::entry_at(kv, seal)?.parameters.0.into_iter();
    parameters.find_map(|(key, value)| (key == ParameterKey::Gateway).then_some(value))
}

/// Returns the entry that confirms the read-back.
pub(super) fn find(kv: &impl KvRead, id: EvidenceId, seal: LogIndex) -> Option<LogIndex> {
    let mut later = custody_log::indexes_of(kv, id, seal, ENTRIES_MAX).into_iter().skip(1);
    later.find(|index| custody::leaf_at(kv, *index).action == CustodyAction::ReadBack)
}
