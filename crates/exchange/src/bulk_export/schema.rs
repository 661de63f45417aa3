//! The columns of the export. `docs/reference/statistics.md` describes them; keep both in step.

use custos_core::{
    Descriptor, EvidenceSummary, Timestamp,
    continuity::Finding,
    records::{Case, CaseState, EvidenceMetadata, Recorder, Review, ReviewFinding},
    statistics::{CountedRecord, Dimension},
};

use super::parquet_file::Column::{self, Float, Integer, Signed, Text, Texts, Time};

/// It rises when a column is removed or changes its meaning, not when one is added.
pub(super) const VERSION: u32 = 1;

/// A record with the facts that the server has added.
pub(super) type Row<T> = (T, CountedRecord);

pub(super) struct Evidence {
    pub(super) sealed: EvidenceSummary,
    pub(super) metadata: EvidenceMetadata,
}

impl Evidence {
    fn corrected(&self) -> &Descriptor {
        self.metadata.descriptor.as_ref().unwrap_or(&self.sealed.descriptor)
    }
}

pub(super) struct Value {
    pub(super) dimension: Option<Dimension>,
    pub(super) key: String,
    pub(super) figure: &'static str,
    pub(super) value: Option<f64>,
}

fn text(value: impl ToString) -> Option<String> {
    Some(value.to_string())
}

fn texts(values: &[impl ToString]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn first<T>((_, record): &Row<T>, dimension: Dimension) -> Option<String> {
    record.values(dimension).first().cloned()
}

fn all<T>((_, record): &Row<T>, dimension: Dimension) -> Vec<String> {
    record.values(dimension).to_vec()
}

pub(super) const EVIDENCE: &[Column<Row<Evidence>>] = &[
    Text("id", |(it, _)| text(it.sealed.evidence_id)),
    Text("kind", |(it, _)| text(it.sealed.descriptor.kind)),
    Time("sealed_at", |(_, it)| Some(it.time)),
    Integer("log_index", |(it, _)| Some(it.sealed.log_index.0)),
    Texts("units", |it| all(it, Dimension::OrgUnit)),
    Texts("officers", |it| all(it, Dimension::Officer)),
    Text("recorder", |it| first(it, Dimension::Recorder)),
    Text("station", |it| first(it, Dimension::Station)),
    Text("case_id", |(it, _)| it.metadata.case.clone()),
    Text("case_type", |it| first(it, Dimension::CaseType)),
    Text("stage", |(it, _)| text(it.metadata.stage?)),
    Text("volume", |(it, _)| it.metadata.volume.clone()),
    Text("classification", |(it, _)| text(it.metadata.classification)),
    Text("recording", |(it, _)| it.sealed.descriptor.recording.clone()),
    Integer("sequence", |(it, _)| it.sealed.descriptor.sequence),
    Time("captured_at", |(it, _)| it.sealed.descriptor.captured_at),
    Time("captured_until", |(it, _)| it.sealed.descriptor.captured_until),
    Time("file_captured_at", |(it, _)| it.sealed.media.as_ref()?.captured_at),
    Integer("file_duration_ms", |(it, _)| it.sealed.media.as_ref()?.duration_ms),
    Text("video_codec", |(it, _)| it.sealed.media.as_ref()?.video_codec.clone()),
    Text("audio_codec", |(it, _)| it.sealed.media.as_ref()?.audio_codec.clone()),
    Time("upload_opened_at", |(it, _)| Some(it.sealed.opened_at)),
    Integer("notice_at_ms", |(it, _)| it.sealed.descriptor.notice_at_ms),
    Text("uploaded_by", |(it, _)| text(&it.sealed.uploaded_by)),
    Text("location", |(it, _)| it.corrected().location.clone()),
    Text("landmark", |(it, _)| it.corrected().landmark.clone()),
    Text("document", |(it, _)| it.corrected().document.clone()),
    Text("signed_by", |(it, _)| it.corrected().signed_by.clone()),
    Text("file_name", |(it, _)| it.corrected().file_name.clone()),
    Integer("size", |(it, _)| Some(it.sealed.size)),
    Text("blake3", |(it, _)| text(it.sealed.blake3)),
    Text("sha256", |(it, _)| text(it.sealed.sha256)),
    Integer("corrected_notice_at_ms", |(it, _)| it.corrected().notice_at_ms),
    Texts("missing", |(_, it)| it.missing.clone()),
];

pub(super) const AUTOMATIC_FINDINGS: &[Column<Finding>] = &[
    Text("evidence", |it| text(it.evidence)),
    Text("kind", |it| text(it.kind.general())),
    Text("rule", |it| text(it.kind.rule())),
    Text("other_evidence", |it| text(it.previous?)),
    Signed("duration_ms", |it| it.duration_ms),
    Integer("first_number", |it| it.first_number),
    Integer("last_number", |it| it.last_number),
    Text("text", |it| text(it.general_text())),
    Text("cause", |it| text(it.kind).filter(|_| !it.kind.is_general())),
];

pub(super) const REVIEWS: &[Column<(Review, Timestamp)>] = &[
    Text("evidence", |(it, _)| text(it.evidence)),
    Text("reviewer", |(it, _)| text(&it.reviewer)),
    Time("reviewed_at", |(_, at)| Some(*at)),
    Texts("tags", |(it, _)| texts(&it.tags)),
    Text("text", |(it, _)| it.text.clone()),
    Text("finding", |(it, _)| it.finding.clone()),
];

pub(super) const CASES: &[Column<Row<Case>>] = &[
    Text("id", |(it, _)| text(&it.id)),
    Text("case_type", |(it, _)| text(it.case_type)),
    Texts("units", |it| all(it, Dimension::OrgUnit)),
    Texts("officers", |(it, _)| it.officers.clone()),
    Text("title", |(it, _)| it.title.clone()),
    Text("custodian", |(it, _)| text(&it.custodian)),
    Text("classification", |(it, _)| text(it.classification)),
    Text("stage", |(it, _)| text(it.stage)),
    Text("case_state", |(it, _)| text(it.state)),
    Time("opened_at", |(it, _)| Some(it.opened_at)),
    Time("closed_at", |(it, _)| it.closed_at.filter(|_| it.state != CaseState::Open)),
    Time("archive_due", |(it, _)| it.archive_due),
    Time("archived_at", |(it, _)| it.archived_at.filter(|_| it.state == CaseState::Archived)),
    Text("legal_opinion", |(it, _)| text(it.legal_review.as_ref()?.opinion)),
    Texts("missing", |(_, it)| it.missing.clone()),
];

pub(super) const RECORDERS: &[Column<Row<Recorder>>] = &[
    Text("id", |(it, _)| text(&it.id)),
    Text("model", |(it, _)| it.model.clone()),
    Texts("units", |it| all(it, Dimension::OrgUnit)),
    Texts("officers", |it| all(it, Dimension::Officer)),
    Text("issued_to", |(it, _)| it.issued_to.clone()),
];

pub(super) const FINDINGS: &[Column<Row<ReviewFinding>>] = &[
    Text("id", |(it, _)| text(&it.id)),
    Text("evidence", |(it, _)| text(it.evidence?)),
    Integer("position_ms", |(it, _)| it.position_ms),
    Text("case_id", |(it, _)| it.case.clone()),
    Texts("units", |it| all(it, Dimension::OrgUnit)),
    Texts("officers", |(it, _)| it.officers.clone()),
    Text("rule", |(it, _)| text(it.rule)),
    Texts("tags", |(it, _)| texts(&it.tags)),
    Text("text", |(it, _)| text(&it.opened.reason)),
    Text("opened_by", |(it, _)| text(&it.opened.actor)),
    Time("opened_at", |(it, _)| Some(it.opened.at)),
    Text("responsible", |(it, _)| text(&it.responsible)),
    Time("due", |(it, _)| Some(it.due)),
    Texts("replies", |(it, _)| {
        it.replies.iter().map(|it| format!("{}: {}", it.actor, it.reason)).collect()
    }),
    Text("escalated_to", |(it, _)| it.escalated_to.clone()),
    Text("closed_by", |(it, _)| text(&it.closed.as_ref()?.actor)),
    Time("closed_at", |(it, _)| Some(it.closed.as_ref()?.at)),
    Text("closing_reason", |(it, _)| text(&it.closed.as_ref()?.reason)),
];

pub(super) const STATISTICS: &[Column<Value>] = &[
    Text("dimension", |it| text(it.dimension.map_or("total", Dimension::name))),
    Text("key", |it| text(&it.key)),
    Text("figure", |it| text(it.figure)),
    Float("value", |it| it.value),
];
