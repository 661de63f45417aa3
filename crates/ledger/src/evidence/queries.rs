//! Queries on evidence: summaries, lists, and what storage nodes may do with its shards.

use custos_core::{
    DeletionAuthorization, Descriptor, EvidenceId, EvidenceRecord, EvidenceSummary, RemovalReason,
    Timestamp, records::Record, repair::SlotSet,
};

use crate::{
    EvidencePage, KvRead, ListEvidence, ShardPolicy,
    access::reading::Reader,
    apply::context::{metadata_of, original},
    query::{
        PAGE_BYTES_MAX, page_items,
        records::{self, READ_MAX},
    },
    stored::{
        cluster::group_items,
        evidence::{
            self, EvidenceLifecycle,
            listing::{self, Listing},
        },
        retention::clock,
    },
};

pub(crate) fn sealed(kv: &impl KvRead, id: EvidenceId) -> Option<Box<EvidenceRecord>> {
    match evidence::load(kv, id)? {
        EvidenceLifecycle::Sealed(record) => Some(record),
        _ => None,
    }
}

pub(crate) fn shard_policy(kv: &impl KvRead, id: EvidenceId) -> ShardPolicy {
    let nothing = ShardPolicy {
        placement_group: None,
        retain_until: Timestamp::from_millis(0),
        manifest: None,
        deletion: None,
        chunk_bytes: 0,
        incomplete: SlotSet::default(),
        is_restore_unconfirmed: clock::load(kv).is_some_and(|clock| clock.restored.is_some()),
    };
    let deleting = |reason, ledger_index| ShardPolicy {
        deletion: Some(DeletionAuthorization { reason, ledger_index }),
        ..nothing
    };
    let of_sealed =
        |record: &EvidenceRecord, original: &EvidenceRecord| match metadata_of(kv, original)
            .authorized_at
        {
            Some(executed) => deleting(RemovalReason::Disposition, executed),
            None => ShardPolicy {
                placement_group: Some(record.placement_group),
                retain_until: record.retain_until,
                manifest: Some(record.manifest_root()),
                chunk_bytes: record.chunk_size.bytes(),
                incomplete: group_items::incomplete(kv, record).slots,
                ..deleting(RemovalReason::SupersededAttempt, record.seal_index)
            },
        };
    match evidence::load(kv, id) {
        None => nothing,
        Some(EvidenceLifecycle::Open(upload)) => ShardPolicy {
            placement_group: Some(upload.placement_group),
            retain_until: upload.retain_until,
            chunk_bytes: upload.chunk_size.bytes(),
            ..nothing
        },
        Some(EvidenceLifecycle::Sealed(record)) => of_sealed(&record, &record),
        Some(EvidenceLifecycle::Derived(record)) => {
            of_sealed(&record, &original(kv, id).expect("it is destroyed with its original"))
        }
        Some(EvidenceLifecycle::Aborted(it)) => {
            deleting(RemovalReason::AbortedUpload, it.abort_index)
        }
        Some(EvidenceLifecycle::Destroyed(it)) => {
            deleting(RemovalReason::Disposition, it.authorization_index)
        }
    }
}

pub(crate) fn list_evidence(
    kv: &impl KvRead,
    page: &ListEvidence,
    reader: Option<&Reader<'_>>,
) -> EvidencePage {
    let listing = match (&page.recording, &page.case) {
        (Some(recording), _) => Listing::Recording(recording),
        (None, Some(case)) => Listing::Case(case),
        (None, None) => Listing::All,
    };
    let limit = page_items(page.limit);
    let mut items = Vec::new();
    let (mut after, mut bytes, mut read) = (page.after, 0, 0);
    loop {
        let ids = listing::page(kv, listing, after, limit + 1);
        let is_last = ids.len() <= limit;
        for id in ids {
            if items.len() == limit || bytes >= PAGE_BYTES_MAX || read == READ_MAX {
                return EvidencePage { items, resume_after: after };
            }
            read += 1;
            after = Some(id);
            let record = sealed(kv, id).expect("listed evidence is sealed");
            if reader.is_none_or(|reader| reader.check_evidence(kv, &record).is_ok()) {
                let summary = summary_of(kv, *record, reader);
                bytes += approximate_bytes(&summary);
                items.push(summary);
            }
        }
        if is_last {
            return EvidencePage { items, resume_after: None };
        }
    }
}

pub(crate) fn summary_of(
    kv: &impl KvRead,
    record: EvidenceRecord,
    reader: Option<&Reader<'_>>,
) -> EvidenceSummary {
    let metadata = records::metadata_revision(kv, &record);
    // A station may read how its upload was assigned, but no later changes.
    let is_readable =
        metadata.log_index == record.seal_index || reader.is_none_or(Reader::reads_changes);
    let record = super::inspections::with_current_media(kv, record);
    EvidenceSummary { metadata: Some(metadata).filter(|_| is_readable), ..record.into() }
}

/// Estimates the encoded size of evidence from its variable texts.
#[must_use]
pub fn approximate_bytes(evidence: &EvidenceSummary) -> usize {
    let corrected = match evidence.metadata.as_ref().map(|it| &it.record) {
        Some(Record::Evidence(it)) => it.descriptor.as_ref(),
        _ => None,
    };
    800 + corrected.into_iter().chain([&evidence.descriptor]).map(text_bytes).sum::<usize>()
}

fn text_bytes(descriptor: &Descriptor) -> usize {
    let texts = [
        &descriptor.recorder,
        &descriptor.case,
        &descriptor.location,
        &descriptor.note,
        &descriptor.file_name,
        &descriptor.media_type,
        &descriptor.recording,
        &descriptor.source,
        &descriptor.document,
        &descriptor.signed_by,
        &descriptor.landmark,
        &descriptor.recipient,
        &descriptor.consent,
        &descriptor.recorder_signature,
    ];
    let texts: usize = texts.into_iter().flatten().map(String::len).sum();
    let officers: usize = descriptor.officers.iter().map(|officer| officer.len() + 4).sum();
    texts + officers
}
