//! Reads of the state for projections on the same member, such as the search index.

use custos_core::{
    Descriptor, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex, Rejection, RejectionCode,
    Rule,
    continuity::{Limits, SEGMENTS_MAX},
    records::{Case, EvidenceMetadata, Hold, Record, RecordKind, RecordsPolicy},
};

use crate::{
    KvRead,
    handlers::{
        context::{find_case, metadata_history_of},
        reject,
    },
    query::{sealed, summary_of},
    records_query::metadata_revision,
    stored::{
        listing::{self, Listing},
        record_index::{self, SecondaryIndex},
        revisions,
    },
};
pub use crate::{
    handlers::{
        context::{agency_of, ancestors_of},
        reading::{ReadScope, Reader},
    },
    query::{PAGE_BYTES_MAX, approximate_bytes, page_items},
};

/// Sealed evidence with its metadata.
#[derive(Debug, Clone)]
pub struct Item {
    /// The sealed record.
    pub record: EvidenceRecord,
    /// The current metadata.
    pub metadata: EvidenceMetadata,
    /// Earlier metadata, which legal holds match too.
    pub earlier: Vec<EvidenceMetadata>,
}

impl Item {
    /// Returns `None` if the evidence is not sealed, or was destroyed.
    pub fn load(kv: &impl KvRead, id: EvidenceId) -> Option<Self> {
        let record = *sealed(kv, id)?;
        let current = metadata_revision(kv, &record);
        let mut earlier = match current.record {
            // Most evidence never changes, and a scan costs more than a lookup.
            Record::Evidence(it) if current.log_index == record.seal_index => vec![it],
            _ => metadata_history_of(kv, &record),
        };
        Some(Self { record, metadata: earlier.pop()?, earlier })
    }

    /// Returns the descriptor with all corrections.
    #[must_use]
    pub fn descriptor(&self) -> &Descriptor {
        self.metadata.descriptor.as_ref().unwrap_or(&self.record.descriptor)
    }

    /// Returns the assigned case, else the one that the descriptor names.
    #[must_use]
    pub fn listed_case(&self) -> Option<&str> {
        self.metadata.case.as_deref().or(self.record.descriptor.case.as_deref())
    }

    /// Returns the texts of all notes, oldest first.
    pub fn notes(&self, kv: &impl KvRead) -> impl Iterator<Item = String> {
        (1..).map_while(|number| {
            let id = format!("{}/{number:04}", self.metadata.id);
            match revisions::load(kv, RecordKind::Note, &id)?.record {
                Record::Note(note) => Some(note.text),
                _ => None,
            }
        })
    }
}

/// Returns a case.
pub fn case(kv: &impl KvRead, id: &str) -> Option<Case> {
    find_case(kv, id)
}

/// Returns the first [`SEGMENTS_MAX`] segments of a recording.
pub fn segments(kv: &impl KvRead, recording: &str) -> impl Iterator<Item = Item> {
    let ids = listing::page(kv, Listing::Recording(recording), None, SEGMENTS_MAX);
    ids.into_iter().filter_map(|id| Item::load(kv, id))
}

/// Returns the limits of the policy that was in force at an entry of the custody log.
pub fn limits_at(kv: &impl KvRead, index: LogIndex) -> Limits {
    match revisions::at(kv, RecordKind::Policy, RecordsPolicy::ID, index.0 + 1).map(|it| it.record)
    {
        Some(Record::Policy(policy)) => Limits::from(&policy),
        _ => unreachable!("the first entry sets a policy"),
    }
}

impl Reader<'_> {
    /// Returns sealed evidence if the reader may read it.
    pub fn evidence(&self, kv: &impl KvRead, id: EvidenceId) -> Option<EvidenceSummary> {
        let record = sealed(kv, id).filter(|it| self.check_evidence(kv, it).is_ok())?;
        Some(summary_of(kv, *record, Some(self)))
    }

    /// Returns a legal hold.
    ///
    /// # Errors
    /// It does not exist, or the reader may not read it.
    pub fn hold(&self, kv: &impl KvRead, id: &str) -> Result<Hold, Rejection> {
        let found = revisions::load(kv, RecordKind::Hold, id).map(|it| it.record);
        found.iter().try_for_each(|it| self.check_record(kv, it))?;
        match found {
            Some(Record::Hold(hold)) => Ok(hold),
            _ => reject(
                RejectionCode::NotFound,
                Rule::R11,
                "filter.hold",
                format!("{id} does not exist"),
            ),
        }
    }

    /// Returns the active legal holds that the reader may read.
    pub fn active_holds(&self, kv: &impl KvRead) -> impl Iterator<Item = Hold> {
        let ids = record_index::all(kv, &SecondaryIndex::HoldReview);
        ids.into_iter().filter_map(|id| self.hold(kv, &id).ok())
    }
}
