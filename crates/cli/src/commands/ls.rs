use custos_core::{EvidenceSummary, records::Record, text};
use custos_wire::v1::ListEvidenceRequest;

use super::{Session, session::page_size};
use crate::{
    args::LsArgs,
    error::Result,
    json::EvidenceObject,
    table::{OrDash, Row, joined, left, right},
};

/// Lists evidence.
pub(super) async fn run(session: &Session<'_>, args: LsArgs) -> Result<()> {
    let request = ListEvidenceRequest {
        case: args.case,
        recording: args.recording,
        page_size: page_size(args.limit),
        ..ListEvidenceRequest::default()
    };
    let pages = session.client.list_evidence(request);
    let row = |item: &EvidenceSummary| row(item, args.long);
    session.list(pages, args.limit, "no sealed evidence", row, EvidenceObject::from).await?;
    Ok(())
}

fn row(evidence: &EvidenceSummary, is_long: bool) -> Row {
    let descriptor = evidence.current_descriptor();
    // Evidence can be assigned to another case than its descriptor names.
    let (case, stage) = match evidence.metadata.as_ref().map(|it| &it.record) {
        Some(Record::Evidence(it)) => (&it.case, it.stage),
        _ => (&descriptor.case, descriptor.stage),
    };
    let size = if evidence.size == 0 { "(empty)".to_owned() } else { text::size(evidence.size) };
    let mut row = vec![
        left("EVIDENCE", evidence.evidence_id),
        left("SEALED AT", evidence.sealed_at),
        left("KIND", descriptor.kind),
        right("SIZE", size),
        left("CASE", case.or_dash()),
    ];
    if is_long {
        row.extend([
            left("STAGE", stage.or_dash()),
            left("RECORDING", descriptor.recording.or_dash()),
            right("NUMBER", descriptor.sequence.or_dash()),
            left("CAPTURED AT", descriptor.captured_at.or_dash()),
            left("RECORDER", descriptor.recorder.or_dash()),
            left("OFFICERS", joined(&descriptor.officers, ",")),
            left("LOCATION", descriptor.location.or_dash()),
            left("UPLOADED BY", &evidence.uploaded_by),
        ]);
    }
    row.extend([
        left("FILE", descriptor.file_name.or_dash()),
        left("", if evidence.unassigned() == Some(true) { "unassigned" } else { "" }),
    ]);
    row
}
