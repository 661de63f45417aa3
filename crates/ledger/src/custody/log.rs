use custos_core::{
    Checkpoint, CustodyEntry, InclusionProof, LogIndex,
    records::{RecordKind, RecordName},
};

use super::{
    CustodyLeaf, NewEntry, Subject,
    entry::{PrivatePart, open_private},
};
use crate::{
    ConsistencyProof, Kv, KvRead, merkle,
    stored::{
        cluster,
        custody_log::{self, Tree},
    },
};

/// Appends an entry without further public content, and returns its position.
pub(crate) fn enter(kv: &mut impl Kv, entry: &NewEntry<'_>) -> LogIndex {
    append(kv, entry, |_| Subject::None)
}

/// Appends an entry and returns its position. `subject` is called with the salted digest of the
/// entry's descriptor.
pub(crate) fn append(
    kv: &mut impl Kv,
    entry: &NewEntry<'_>,
    subject: impl FnOnce([u8; 32]) -> Subject,
) -> LogIndex {
    let index = LogIndex(custody_log::size(kv));
    let private = PrivatePart::of(entry);
    let leaf = CustodyLeaf {
        index,
        time: entry.time,
        action: entry.action,
        evidence_id: entry.evidence_id,
        record: entry.record.as_ref().filter(|it| it.kind != RecordKind::Person).map(record_path),
        subject: subject(private.descriptor_digest()),
        private_commitment: private.commitment(),
    };
    custody_log::push(kv, index, entry.evidence_id, leaf.encode(), private.encode());
    if let Some(record) = &entry.record {
        custody_log::enter_record(kv, &record_path(record), index);
    }
    index
}

/// Returns the path by which entries name a record: `case/C-2026-17`.
pub(crate) fn record_path(name: &RecordName) -> String {
    format!("{}/{}", name.kind, name.id)
}

/// Returns size and root of the log. The origin is empty before the cluster is initialized.
pub(crate) fn checkpoint(kv: &impl KvRead) -> Checkpoint {
    let size = custody_log::size(kv);
    Checkpoint {
        origin: cluster::origin(kv).unwrap_or_default(),
        size,
        root: merkle::root(&Tree(kv), size),
    }
}

/// Returns the public part of an existing entry.
pub(crate) fn leaf_at(kv: &impl KvRead, index: LogIndex) -> CustodyLeaf {
    let bytes = custody_log::leaf(kv, index).expect("the log has no gaps");
    CustodyLeaf::decode(&bytes).expect("a stored entry decodes")
}

/// Returns an entry with its decoded private part.
pub(crate) fn entry_at(kv: &impl KvRead, index: LogIndex) -> Option<CustodyEntry> {
    let bytes = custody_log::leaf(kv, index)?;
    let leaf = CustodyLeaf::decode(&bytes)
        .unwrap_or_else(|error| panic!("entry {index} of the custody log: {error}"));
    let private = custody_log::private(kv, index).map(|stored| {
        open_private(&stored)
            .unwrap_or_else(|error| panic!("private part {index} of the custody log: {error}"))
    });
    let (actor, parameters) = private.unzip();
    Some(CustodyEntry {
        index,
        time: leaf.time,
        action: leaf.action,
        evidence_id: leaf.evidence_id,
        record: leaf.record,
        actor,
        parameters: parameters.unwrap_or_default(),
        leaf: bytes,
    })
}

/// Proves that the current checkpoint includes an entry.
pub(crate) fn inclusion(kv: &impl KvRead, index: LogIndex) -> Option<InclusionProof> {
    let leaf = custody_log::leaf(kv, index)?;
    let checkpoint = checkpoint(kv);
    let path = merkle::prove_inclusion(&Tree(kv), index.0, checkpoint.size);
    Some(InclusionProof { index, leaf, path, checkpoint })
}

/// Proves that the log of the first `old` entries is a prefix of the current log.
pub(crate) fn consistency(kv: &impl KvRead, old: u64) -> Option<ConsistencyProof> {
    let checkpoint = checkpoint(kv);
    if old > checkpoint.size {
        return None;
    }
    let path = merkle::prove_consistency(&Tree(kv), old, checkpoint.size);
    Some(ConsistencyProof { old, path, checkpoint })
}
