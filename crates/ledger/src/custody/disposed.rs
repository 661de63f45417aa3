//! The items of a disposition, for its certificate. A destruction deletes their metadata, so they are
//! described by the custody log.

use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, ParameterKey, Rejection, Role, Rule,
    records::{Record, RecordKind},
};
use custos_verify::entry::HISTORY_ENTRIES_MAX;

use crate::{
    KvRead,
    access::reading::Reader,
    apply::context::{find_disposition, known, metadata_of},
    custody,
    proofs::{DisposedItem, DisposedItems, GetDisposedItems},
    retention::{queries::destruction_record, retention_status},
    stored::{
        custody::custody_log,
        evidence::{self, EvidenceLifecycle},
    },
};

pub(super) fn items(
    kv: &impl KvRead,
    GetDisposedItems { disposition: id }: &GetDisposedItems,
    reader: &Reader<'_>,
) -> Result<DisposedItems, Rejection> {
    let found =
        known(find_disposition(kv, id), Rule::I3, "disposition", RecordKind::Disposition, id)?;
    reader.check_record(kv, &Record::Disposition(found.clone()))?;
    let actor = reader.actor();
    // A file name can name people. Those who decided have read it before, and sign the certificate.
    let reads_names = matches!(actor.role, Role::Auditor | Role::Developer)
        || found.approvals.iter().chain([&found.proposed]).any(|it| it.actor == actor.name);
    let readable = found.evidence.iter().filter(|it| reader.check_evidence_id(kv, **it).is_ok());
    let mut items: Vec<_> = readable.filter_map(|it| describe(kv, *it)).collect();
    for item in &mut items {
        item.case.take_if(|case| reader.check_case(kv, case).is_err());
        if item.destruction.is_some() && !reads_names {
            item.file_name = None;
        }
    }
    Ok(DisposedItems { withheld: (found.evidence.len() - items.len()) as u64, items })
}

fn describe(kv: &impl KvRead, evidence: EvidenceId) -> Option<DisposedItem> {
    let (seal, size, retained_until, destruction) = match evidence::load(kv, evidence)? {
        EvidenceLifecycle::Sealed(it) => {
            let (until, _) = retention_status::retain_until(kv, &it, &metadata_of(kv, &it));
            (it.seal_index, it.parts.size, Some(until), None)
        }
        EvidenceLifecycle::Destroyed(it) => {
            (it.seal_index, it.size, it.retained_until, destruction_record(kv, evidence, None).ok())
        }
        _ => return None,
    };
    let sealed = custody::private_at(kv, seal).and_then(|it| it.descriptor()).unwrap_or_default();
    Some(DisposedItem {
        evidence,
        file_name: sealed.file_name,
        case: assigned_case(kv, evidence, seal).or(sealed.case),
        size,
        sealed_at: custody::leaf_at(kv, seal).time,
        retained_until,
        destruction,
    })
}

/// Returns the case of the last assignment.
fn assigned_case(kv: &impl KvRead, id: EvidenceId, seal: LogIndex) -> Option<String> {
    let mut indexes = custody_log::indexes_of(kv, id, seal, HISTORY_ENTRIES_MAX).into_iter();
    let last = indexes.rfind(|it| custody::leaf_at(kv, *it).action == CustodyEvent::Assigned)?;
    let mut parameters = custody::entry_at(kv, last)?.parameters.0.into_iter();
    parameters.find(|(key, _)| *key == ParameterKey::Case).map(|(_, case)| case)
}
