//! Reads of the state for projections on the same member, such as the search index.

use std::sync::Arc;

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, EvidenceRecord, EvidenceSummary, LogIndex, Rejection,
    RejectionCode, Role, Rule, Timestamp,
    continuity::{Limits, Segment},
    details::DescriptorDetails,
    media::{Inspection, is_no_recording},
    records::{
        Case, EvidenceMetadata, Hold, MissingItem, Record, RecordKind, RecordsPolicy, Revision,
    },
};

use super::records::metadata_revision;
use crate::{
    KvRead,
    access::registers,
    apply::{
        checks::reject,
        context::{find_case, find_disposition, metadata_history_of},
    },
    cases::case_report,
    custody,
    evidence::queries::{sealed, summary_of},
    inspections,
    retention::{clock_steps, policy, retention_status},
    stored::{
        evidence::details,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
        retention::clock,
    },
    supervision::reviews,
};

pub use crate::{
    access::reading::{ReadScope, Reader},
    apply::context::{agency_of, ancestors_of},
    evidence::{
        queries::approximate_bytes,
        recording::{CheckedSegments, Recording},
    },
    query::{PAGE_BYTES_MAX, encoded_bytes, page_items},
    supervision::findings::clearance_for,
};

/// Sealed evidence with its metadata.
#[derive(Debug, Clone)]
pub struct Item {
    /// The sealed record, with the current `media`.
    pub record: EvidenceRecord,
    /// The last reading of the content.
    pub inspection: Inspection,
    /// The current details of the descriptor.
    pub details: DescriptorDetails,
    /// The current metadata.
    pub metadata: EvidenceMetadata,
    /// Earlier metadata, which legal holds match too.
    pub earlier: Vec<EvidenceMetadata>,
}

impl Item {
    /// Returns `None` if the evidence is not sealed, or was destroyed.
    pub fn load(kv: &impl KvRead, id: EvidenceId) -> Option<Self> {
        let mut record = *sealed(kv, id)?;
        let inspection = inspections::current(kv, &record);
        record.parts.media =
            inspection.properties.as_ref().and_then(|it| it.summary()).map(Box::new);
        let current = metadata_revision(kv, &record);
        let mut earlier = match current.record {
            // Most evidence never changes, and a scan costs more than a lookup.
            Record::Evidence(it) if current.log_index == record.seal_index => vec![it],
            _ => metadata_history_of(kv, &record),
        };
        Some(Self {
            record,
            inspection,
            details: details::load(kv, id),
            metadata: earlier.pop()?,
            earlier,
        })
    }

    /// Returns the descriptor with all corrections.
    #[must_use]
    pub fn descriptor(&self) -> &Descriptor {
        self.metadata.descriptor.as_ref().unwrap_or(&self.record.descriptor)
    }

    /// Returns a segment with only the times of its sealed descriptor.
    #[must_use]
    pub fn claimed(&self) -> Segment {
        let sealed = Segment::from(EvidenceSummary { media: None, ..self.record.clone().into() });
        Segment { notice_at_ms: sealed.notice_at_ms.or(self.descriptor().notice_at_ms), ..sealed }
    }

    /// Whether it claims to be video or audio, and is known to be neither.
    #[must_use]
    pub fn is_false_recording(&self) -> bool {
        self.record.descriptor.kind.is_audio_visual()
            && is_no_recording(self.record.parts.size, self.inspection.properties.as_ref())
    }

    /// Returns which of time, place and officers are known from no source (rule R4).
    pub fn missing_basics(&self, kv: &impl KvRead) -> Vec<&'static str> {
        let file = self.inspection.properties.as_ref();
        let mut missing = self.descriptor().missing_basics();
        missing.retain(|field| match *field {
            "captured_at" => self.time_in_file().is_none(),
            "location" => {
                self.details.position.is_none() && file.is_none_or(|it| it.area.is_none())
            }
            _ => crate::filing::attributed(kv, self.record.evidence_id).is_none(),
        });
        missing
    }

    /// Returns the time of capture by the file. The time of a document is not that of its scan.
    #[must_use]
    pub fn time_in_file(&self) -> Option<Timestamp> {
        let is_captured =
            self.record.is_audio_visual() || self.record.descriptor.kind == EvidenceKind::Photo;
        self.inspection.properties.as_ref()?.captured_at.filter(|_| is_captured)
    }

    /// Whether it is video or audio with a note neither in its descriptor nor added later (rule R6).
    pub fn lacks_note(&self, kv: &impl KvRead) -> bool {
        self.record.is_audio_visual()
            && self.descriptor().note.as_ref().is_none_or(|it| it.trim().is_empty())
            && self.notes(kv).next().is_none()
    }

    /// Returns the assigned case, else the one that the descriptor names.
    #[must_use]
    pub fn listed_case(&self) -> Option<&str> {
        self.metadata.case.as_deref().or(self.record.descriptor.case.as_deref())
    }

    /// Returns the cluster time of the seal. Unlike `sealed_at`, it is never a proposed time.
    pub fn entered_at(&self, kv: &impl KvRead) -> Timestamp {
        custody::leaf_at(kv, self.record.seal_index).time.min(self.record.sealed_at)
    }

    /// Returns the start and the end of its retention.
    pub fn retention(&self, kv: &impl KvRead) -> [Timestamp; 2] {
        let (end, _) = retention_status::retain_until(kv, &self.record, &self.metadata);
        [clock_steps::retention_start(kv, &self.record), end]
    }

    /// Returns whether it has passed all its reviews; `None` if it has none.
    pub fn has_passed(&self, kv: &impl KvRead) -> Option<bool> {
        reviews::has_passed(kv, self.record.evidence_id)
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

/// Returns the certificate numbers of the officers who answer for evidence: those of the sealed and the
/// corrected descriptor, and if the sealed one has none, the holder of the recorder at the capture. An
/// officer who uploads evidence without being named in it answers alone. If two people have decided on
/// the attribution, their choice replaces the holder, the uploader, and the numbers that they overruled.
pub fn officers_of(
    kv: &impl KvRead,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> Vec<String> {
    let sealed = &record.descriptor;
    let holder = || {
        let time = sealed.captured_at.unwrap_or(record.sealed_at);
        let serial = sealed.recorder.as_ref()?;
        let known = revisions::at(kv, RecordKind::Recorder, serial, record.seal_index.0)?;
        let recorder = crate::filing::attribution::recorder_at(kv, &known, time.as_millis())?;
        certificate_at(kv, &recorder.issued_to?, record.seal_index)
    };
    let decided = crate::filing::attribution::decided(kv, record.evidence_id);
    let is_officer = record.actor.role == Role::Officer && decided.is_none();
    let (holder, overruled) = match decided {
        Some(it) => (it.officer, it.overruled),
        None => (sealed.officers.is_empty().then(holder).flatten(), Vec::new()),
    };
    let uploader =
        is_officer.then(|| certificate_at(kv, &record.actor.name, record.seal_index)).flatten();
    if let Some(uploader) = uploader.filter(|it| !sealed.officers.contains(it)) {
        return vec![uploader];
    }
    let corrected = metadata.descriptor.iter().flat_map(|it| &it.officers);
    let mut officers = Vec::new();
    let named = sealed.officers.iter().filter(|it| !overruled.contains(it));
    for officer in named.chain(&holder).chain(corrected) {
        if !officers.contains(officer) {
            officers.push(officer.clone());
        }
    }
    officers
}

/// Returns the certificate number that a person had at an entry of the custody log.
pub fn certificate_at(kv: &impl KvRead, person: &str, index: LogIndex) -> Option<String> {
    match revisions::at(kv, RecordKind::Person, person, index.0 + 1)?.record {
        Record::Person(it) => it.certificate_no,
        _ => None,
    }
}

/// Returns the ID of the person who has a certificate number.
pub fn holder_of(kv: &impl KvRead, certificate_no: &str) -> Option<String> {
    registers::holder_of(kv, certificate_no).map(|it| it.id)
}

/// Returns the current revision of a record.
pub fn current(kv: &impl KvRead, kind: RecordKind, id: &str) -> Option<Revision> {
    revisions::load(kv, kind, id)
}

/// Returns the revisions of a record after the number `after`, the oldest first.
pub fn history(kv: &impl KvRead, kind: RecordKind, id: &str, after: u32) -> Vec<Revision> {
    revisions::history(kv, kind, id, after, usize::MAX)
}

/// Returns a record as it was just before a time, given its current revision.
pub fn before(kv: &impl KvRead, current: Revision, time: Timestamp) -> Option<Revision> {
    if current.changed_at < time {
        return Some(current);
    }
    let history = history(kv, current.record.kind(), current.record.id(), 0);
    history.into_iter().take_while(|it| it.changed_at < time).last()
}

/// Returns all recorders.
pub fn recorders(kv: &impl KvRead) -> Vec<Revision> {
    revisions::page(kv, RecordKind::Recorder, "", None, usize::MAX)
}

/// Returns the findings of reviewers, newest first.
pub fn findings(kv: &impl KvRead) -> impl Iterator<Item = Revision> {
    let ids = revisions::ids_before(kv, RecordKind::Finding, u64::MAX);
    ids.filter_map(|(_, id)| current(kv, RecordKind::Finding, &id))
}

/// Returns what a case lacks in the stages that it has left.
pub fn overdue_in(kv: &impl KvRead, case: &Case) -> Vec<MissingItem> {
    case_report::overdue(kv, &policy::current(kv), case)
}

/// Returns the policy that is in force.
pub fn current_policy(kv: &impl KvRead) -> Arc<RecordsPolicy> {
    policy::current(kv)
}

/// Returns the evidence of all dispositions that have not ended.
pub fn in_dispositions(kv: &impl KvRead) -> impl Iterator<Item = EvidenceId> {
    let ids = record_index::all(kv, &SecondaryIndex::DispositionsPending).into_iter();
    ids.filter_map(|id| find_disposition(kv, &id)).flat_map(|it| it.evidence)
}

/// Returns cluster time.
///
/// # Panics
/// If the cluster is not initialized.
pub fn now(kv: &impl KvRead) -> Timestamp {
    clock::load(kv).expect("the clock is stored with the cluster").time
}

/// Returns the limits of the policy that was in force at an entry of the custody log.
pub fn limits_at(kv: &impl KvRead, index: LogIndex) -> Limits {
    Limits::from(&*policy::since(kv, LogIndex(index.0 + 1))[0])
}

impl Reader<'_> {
    /// Returns sealed evidence if the reader may read it.
    pub fn evidence(&self, kv: &impl KvRead, id: EvidenceId) -> Option<EvidenceSummary> {
        let record = sealed(kv, id).filter(|it| self.check_evidence(kv, it).is_ok())?;
        Some(summary_of(kv, *record, Some(self)))
    }

    /// Returns whether the reader may read a record.
    pub fn may_read(&self, kv: &impl KvRead, record: &Record) -> bool {
        self.check_record(kv, record).is_ok()
    }

    /// Returns the reviews of evidence that the reader may read.
    pub fn reviews(&self, kv: &impl KvRead, id: EvidenceId) -> Vec<Revision> {
        reviews::of_evidence(kv, id).filter(|it| self.may_read(kv, &it.record)).collect()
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
