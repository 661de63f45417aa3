//! Queries on retention: what keeps evidence, and the record of its destruction.

use custos_core::{
    EvidenceId, Rejection, RejectionCode, Rule,
    records::{DestructionRecord, RetentionStatus},
};

use super::{policy, retention_status};
use crate::{
    CustodyLeaf, KvRead,
    access::reading::Reader,
    apply::{
        checks::reject,
        context::{metadata_of, sealed},
    },
    stored::{
        custody::custody_log,
        evidence::{self, EvidenceLifecycle},
        retention::clock::Clock,
    },
};

pub(crate) fn status_of(
    kv: &impl KvRead,
    id: EvidenceId,
    clock: &Clock,
    reader: Option<&Reader<'_>>,
) -> Result<RetentionStatus, Rejection> {
    let record = sealed(kv, id)?;
    reader.map_or(Ok(()), |reader| reader.check_evidence_id(kv, id))?;
    let metadata = metadata_of(kv, &record);
    let mut status = retention_status::report(kv, &record, &metadata, clock.compliance_time());
    // Evidence without a unit can have holds of other agencies.
    status.holds.retain(|hold| reader.is_none_or(|it| it.check_record(kv, &hold.record).is_ok()));
    Ok(status)
}

pub(crate) fn destruction_record(
    kv: &impl KvRead,
    id: EvidenceId,
    reader: Option<&Reader<'_>>,
) -> Result<DestructionRecord, Rejection> {
    match evidence::load(kv, id) {
        Some(EvidenceLifecycle::Destroyed(destroyed)) => {
            reader.map_or(Ok(()), |reader| reader.check_cleared(destroyed.classification))?;
            let days = policy::backup_days_since(kv, destroyed.destruction_index);
            let mut record = destroyed.destruction_record(id, days);
            // After an unconfirmed step of the clock, the evidence has a later time than its entry proves.
            let leaf = custody_log::leaf(kv, record.seal_index).expect("the seal has an entry");
            record.sealed_at = CustodyLeaf::decode(&leaf).expect("a stored leaf").time;
            // After a correction of the clock, the entry has a later time than the destruction.
            let leaf = custody_log::leaf(kv, record.destruction_index).expect("it has an entry");
            record.destroyed_at = CustodyLeaf::decode(&leaf).expect("a stored leaf").time;
            Ok(record)
        }
        _ => {
            let reason = format!("{id} was not destroyed");
            reject(RejectionCode::NotFound, Rule::I3, "evidence", reason)
        }
    }
}
