use custos_core::{
    EvidenceSummary,
    records::{DoubtfulTimes, Record},
    reference::{Reference, ReferenceKind},
    text,
};
use custos_wire::v1::ListEvidenceRequest;

use super::{
    Session,
    session::{marked, page_size},
};
use crate::{
    args::LsArgs,
    error::Result,
    json::EvidenceObject,
    table::{OrDash, Row, joined, left, right},
};

/// Lists evidence.
pub(super) async fn run(session: &Session<'_>, args: LsArgs) -> Result<()> {
    let references = Reference::some(ReferenceKind::Case, &args.case);
    let request = ListEvidenceRequest {
        case: args.case,
        recording: args.recording,
        page_size: page_size(args.limit),
        ..ListEvidenceRequest::default()
    };
    let pages = session.client.list_evidence(request);
    let doubtful = session.client.doubtful_times().await?;
    let row = |item: &EvidenceSummary| row(item, &doubtful, args.long);
    session.list(pages, args.limit, "no sealed evidence", row, EvidenceObject::from).await?;
    session.warn_of_unknown(references).await;
    Ok(())
}

fn row(evidence: &EvidenceSummary, doubtful: &DoubtfulTimes, is_long: bool) -> Row {
    let descriptor = evidence.current_descriptor();
    // Evidence can be assigned to another case than its descriptor names.
    let (case, stage) = match evidence.metadata.as_ref().map(|it| &it.record) {
        Some(Record::Evidence(it)) => (&it.case, it.stage),
        _ => (&descriptor.case, descriptor.stage),
    };
    let size = if evidence.size == 0 { "(empty)".to_owned() } else { text::size(evidence.size) };
    let mut row = vec![
        left("EVIDENCE", evidence.evidence_id),
        left("SEALED AT", marked(evidence.sealed_at, doubtful.contains(evidence.log_index))),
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
