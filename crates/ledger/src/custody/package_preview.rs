//! What a package under a grant would have, for its approver and for the person who downloads it.

use std::collections::BTreeSet;

use custos_core::{
    EvidenceId, LogIndex, Rejection, Rule,
    records::{Record, RecordKind},
};

use super::{
    disclosure::{NOTES_MAX, included_notes, note_at, offers},
    inventory,
};
use crate::{
    KvRead,
    access::reading::Reader,
    apply::context::{find_grant, known, sealed},
    stored::{evidence::listing::Listing, records::revisions},
};

/// Requests a [`PackagePreview`]. Needs protocol 3.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PreviewPackage {
    /// ID of the grant, which can still be pending.
    pub grant: String,
}

/// What a package would have now.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PackagePreview {
    /// The notes that the reader may read. The included ones come first.
    pub notes: Vec<PackageNote>,
    /// The evidence has further notes, none of which is included.
    pub has_more_notes: bool,
    /// Present if the grant is for a case, and lets the reader copy some of its evidence.
    pub inventory: Option<PackageInventory>,
}

/// A note on the evidence of a grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackageNote {
    /// The entry that has added it.
    pub log_index: LogIndex,
    /// The item that it is about.
    pub evidence: EvidenceId,
    /// The name of that item at its upload.
    pub file_name: Option<String>,
    /// ID of the person who wrote it.
    pub author: String,
    /// Its whole text.
    pub text: String,
    /// Whether the approver has included it.
    pub included: bool,
}

/// What the inventory of a case would say.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackageInventory {
    /// The evidence that the package would have.
    pub included: Vec<EvidenceId>,
    /// Number of the items outside the reader's clearance or the grant.
    pub withheld: u64,
}

pub(super) fn respond(
    kv: &impl KvRead,
    PreviewPackage { grant: id }: &PreviewPackage,
    reader: &Reader<'_>,
) -> Result<PackagePreview, Rejection> {
    reader.check_reads(kv)?;
    let grant = known(find_grant(kv, id), Rule::R18, "grant", RecordKind::Grant, id)?;
    reader.check_record(kv, &Record::Grant(grant.clone()))?;
    let case = grant.case.as_deref();
    let mut items = BTreeSet::from_iter(match case {
        Some(case) => inventory::listed(kv, Listing::Case(case)),
        None => grant.evidence.clone(),
    });
    items.retain(|it| offers(kv, reader, &grant, *it));

    let included = included_notes(kv, id, LogIndex(u64::MAX));
    let others = items
        .iter()
        .flat_map(|it| {
            revisions::page(kv, RecordKind::Note, &format!("{it}/"), None, NOTES_MAX + 1)
        })
        .map(|it| it.log_index)
        .filter(|it| !included.contains(it));
    let mut notes = included.iter().copied().chain(others).filter_map(|log_index| {
        let note = note_at(kv, log_index).filter(|it| items.contains(&it.evidence))?;
        Some(PackageNote {
            log_index,
            evidence: note.evidence,
            file_name: sealed(kv, note.evidence).ok()?.descriptor.file_name,
            author: note.author,
            text: note.text,
            included: included.contains(&log_index),
        })
    });
    Ok(PackagePreview {
        notes: notes.by_ref().take(NOTES_MAX).collect(),
        has_more_notes: notes.next().is_some(),
        inventory: case.and_then(|it| inventory::preview(kv, reader, it, id)),
    })
}
