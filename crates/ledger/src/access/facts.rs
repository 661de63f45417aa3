//! What a person must see to judge a request that names only a number, such as the items of `D1`.
//!
//! The approval page gets these facts from a gateway, shows them, and signs their hash with the
//! request. The ledger derives them again from its state, so a gateway cannot show false ones
//! (ADR 53). Their form is part of the protocol.

use custos_core::{
    EvidenceId, EvidenceSummary,
    records::{Record, RecordKind, RecordName, RecordsCommand, RecordsPolicy},
};
use custos_wire::statement::Statement;
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::{principal::Principal, withholding};
use crate::{
    KvRead,
    evidence::queries::{sealed, summary_of},
    retention::dispositions::ITEMS_MAX,
    stored::records::revisions,
};

/// The member of a statement that has the hash of the facts.
const HASH: &str = "facts_sha256";

/// Returns the record from which the facts of a command come.
#[must_use]
pub fn record(command: &RecordsCommand) -> Option<RecordName> {
    let has_policy =
        |request| serde_json::from_str::<Value>(request).is_ok_and(|it| it["policy"].is_object());
    let policy = (RecordKind::Policy, RecordsPolicy::ID);
    let (kind, id) = match command {
        RecordsCommand::ReleaseHold(it) => (RecordKind::Hold, &*it.hold),
        RecordsCommand::ApproveDisposition(it) => (RecordKind::Disposition, &*it.disposition),
        RecordsCommand::UpdatePolicy(_) => policy,
        RecordsCommand::UpdatePolicySettings(it) if it.policy.is_some() => policy,
        RecordsCommand::ApproveChange(it) if has_policy(&it.request) => policy,
        _ => return None,
    };
    Some(RecordName { kind, id: id.to_owned() })
}

/// Returns the evidence that the facts describe, given the [`record`] of the command.
#[must_use]
pub fn evidence<'a>(command: &'a RecordsCommand, record: Option<&'a Record>) -> &'a [EvidenceId] {
    match (command, record) {
        (RecordsCommand::CreateDisposition(it), _) => {
            &it.evidence[..it.evidence.len().min(ITEMS_MAX)]
        }
        (_, Some(Record::Disposition(it))) => &it.evidence,
        (_, Some(Record::Hold(it))) => it.target.evidence.as_slice(),
        _ => &[],
    }
}

/// Returns the facts, if there are any. The record is as the signer may read it.
#[must_use]
pub fn describe(record: Option<&Record>, evidence: &[EvidenceSummary]) -> Option<Value> {
    let items: Vec<_> = evidence.iter().map(item).collect();
    let mut facts = match record {
        Some(Record::Policy(policy)) => json!({ "policy": policy }),
        Some(Record::Hold(it)) => json!({
            "hold_reason": it.reason, "text": it.text, "reference": it.reference,
            "target": it.target, "placed_by": it.placed.actor, "placed_at": it.placed.at,
            "requested_by": it.release_requested.as_ref().map(|it| &it.actor),
            "requested_because": it.release_requested.as_ref().map(|it| &it.reason),
            "items": items,
        }),
        Some(Record::Disposition(it)) => json!({
            "requested_by": it.proposed.actor, "requested_because": it.proposed.reason,
            "items": items,
        }),
        _ if items.is_empty() => return None,
        _ => json!({ "items": items }),
    };
    facts.sort_all_objects();
    Some(facts)
}

fn item(evidence: &EvidenceSummary) -> Value {
    let metadata = evidence.metadata.as_ref().and_then(|it| match &it.record {
        Record::Evidence(metadata) => Some(metadata),
        _ => None,
    });
    let descriptor = metadata.and_then(|it| it.descriptor.as_ref()).unwrap_or(&evidence.descriptor);
    json!({
        "evidence": evidence.evidence_id, "blake3": evidence.blake3,
        "file_name": descriptor.file_name, "captured_at": descriptor.captured_at,
        "case": metadata.and_then(|it| it.case.as_ref()),
    })
}

/// Adds the hash of the facts to a statement. Packages disclose signatures, so it has no more.
#[must_use]
pub fn bind(mut statement: Statement, facts: &Value) -> Statement {
    statement[HASH] = HEXLOWER.encode(&Sha256::digest(facts.to_string())).into();
    statement
}

pub(super) fn current(
    kv: &impl KvRead,
    signer: &Principal<'_>,
    command: &RecordsCommand,
) -> Option<Value> {
    let mut record =
        record(command).and_then(|it| Some(revisions::load(kv, it.kind, &it.id)?.record));
    if let Some(record) = &mut record {
        withholding::withhold(kv, signer.clearance(), record);
    }
    let summary = |id: &_| match sealed(kv, *id) {
        Some(record) => Some(summary_of(kv, *record, None)),
        None => Some(*crate::derived::reading::summary(kv, *id, None).ok()??),
    };
    let evidence: Vec<_> = evidence(command, record.as_ref()).iter().filter_map(summary).collect();
    describe(record.as_ref(), &evidence)
}
