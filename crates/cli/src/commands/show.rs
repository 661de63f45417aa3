use custos_core::{Descriptor, EvidenceId, EvidenceSummary, records::Classification};

use super::Session;
use crate::{
    error::Result,
    json::EvidenceObject,
    records,
    table::{self, Fields, OrDash, joined},
    units,
};

/// Shows an evidence item.
pub(super) async fn run(session: &Session<'_>, evidence_id: EvidenceId) -> Result<()> {
    let evidence = session.evidence(evidence_id).await?;
    let lines = table::fields(&fields(&evidence));
    session.console.print(&EvidenceObject::from(evidence), lines)
}

fn fields(evidence: &EvidenceSummary) -> Fields {
    let descriptor = evidence.current_descriptor();
    let recording = match (&descriptor.recording, descriptor.sequence) {
        (Some(recording), Some(number)) => format!("{recording}, segment {number}"),
        (recording, _) => recording.or_dash(),
    };
    let notice = descriptor.notice_at_ms.map(units::grouped);
    let notice = notice.map(|ms| format!("{ms} ms after the start of the capture"));
    let mut fields = vec![
        ("evidence", evidence.evidence_id.to_string()),
        ("kind", descriptor.kind.to_string()),
        ("size", units::exact_size(evidence.size)),
        ("blake3", evidence.blake3.to_string()),
        ("sha256", evidence.sha256.to_string()),
        ("case", descriptor.case.or_dash()),
        ("stage", descriptor.stage.or_dash()),
        ("captured at", descriptor.captured_at.or_dash()),
        ("captured until", descriptor.captured_until.or_dash()),
        ("recording", recording),
        ("recorder", descriptor.recorder.or_dash()),
        ("officers", joined(&descriptor.officers, ", ")),
        ("location", descriptor.location.or_dash()),
        ("note", descriptor.note.or_dash()),
        ("file name", descriptor.file_name.or_dash()),
        ("media type", descriptor.media_type.or_dash()),
        ("source", descriptor.source.or_dash()),
        (
            "classification",
            descriptor.classification.unwrap_or(Classification::Ordinary).to_string(),
        ),
        ("notice given", notice.or_dash()),
        ("clocks", clocks(descriptor)),
        ("uploaded by", evidence.uploaded_by.clone()),
        ("opened at", evidence.opened_at.to_string()),
        ("sealed at", format!("{}, custody entry {}", evidence.sealed_at, evidence.log_index)),
        ("retained at least until", evidence.retain_until.to_string()),
        ("stored as", format!("{} in chunks of {}", evidence.profile, evidence.chunk_size)),
    ];
    if evidence.missing_shards > 0 {
        let count = evidence.missing_shards;
        let late = format!("{count} were not yet written when their chunk was acknowledged");
        fields.push(("late shards", late));
    }
    if *descriptor != evidence.descriptor {
        fields.push(("corrected", "yes; --json also shows the sealed descriptor".to_owned()));
    }
    let missing = descriptor.missing_fields();
    if !missing.is_empty() {
        fields.push(("missing", missing.join(", ")));
    }
    if let Some(metadata) = &evidence.metadata {
        fields.push(("metadata", records::state(&metadata.record)));
    }
    fields
}

/// Returns the clock offsets of the descriptor (rule R3).
fn clocks(descriptor: &Descriptor) -> String {
    let device = descriptor.device_ahead_ms.map(|ms| {
        let side = if ms < 0 { "behind" } else { "ahead" };
        format!("device {} ms {side}", units::grouped(ms.unsigned_abs()))
    });
    let station = descriptor.station_at.map(|time| format!("station at {time}"));
    joined(device.into_iter().chain(station), ", ")
}
