mod attribute;
mod reinspect;

use custos_core::records::{
    AssignEvidence, ClassifyEvidence, CreateNote, CreateRelation, UpdateEvidence,
    UpdateEvidenceDetails,
};
use custos_core::{
    details::{DescriptorDetails, Ends},
    text,
};
use custos_gateway_client::{ClientError, RecordingReport};
use custos_wire::{
    ProtoField,
    v1::{CheckRecordingRequest, ListNotesRequest},
};
use serde::Serialize;

use super::Session;
use crate::{
    args::{EvidenceCommand, EvidenceUpdateArgs, NoteCommand, RecordingCommand},
    commands::find::finding_row,
    descriptor::DescriptorFields,
    error::Result,
    table::{self, OrDash},
};

pub(super) async fn run(session: &Session<'_>, command: EvidenceCommand) -> Result<()> {
    match command {
        EvidenceCommand::Update(args) => update(session, *args).await,
        EvidenceCommand::Assign { evidence, case, stage, reason } => {
            session.execute(AssignEvidence { evidence, case, stage, reason }).await
        }
        EvidenceCommand::Attribute { evidence, to, reason, reject: _ } => {
            attribute::run(session, evidence, to, reason).await
        }
        EvidenceCommand::Classify { evidence, classification, reason } => {
            session.execute(ClassifyEvidence { evidence, classification, reason }).await
        }
        EvidenceCommand::Reinspect { evidence, case, reason, all: _ } => {
            reinspect::run(session, evidence, case, reason).await
        }
        EvidenceCommand::Relate { evidence, kind, related_evidence } => {
            session.execute(CreateRelation { evidence, kind, related_evidence }).await
        }
    }
}

async fn update(session: &Session<'_>, args: EvidenceUpdateArgs) -> Result<()> {
    let given = DescriptorFields::read(args.descriptor.as_deref())?;
    let evidence = session.evidence(args.evidence).await?;
    let current = evidence.current_descriptor();
    let descriptor = DescriptorFields::default()
        .with(current)
        .with(&given)
        .with(&args.fields)
        .without(&args.clear)
        .into_descriptor()?;
    descriptor.check()?;
    session.warn_of_unknown(custos_core::reference::Reference::all_of(&descriptor)).await;
    if let Some(details) = changed_details(session, &args).await? {
        details.check(&descriptor)?;
        let DescriptorDetails { others_present, position, .. } = details;
        let (mut base, evidence, reason) = (evidence.metadata.clone(), args.evidence, args.reason);
        if let Some(revision) = base.as_ref().filter(|_| descriptor != *current) {
            let command = UpdateEvidence { evidence, descriptor, reason: reason.clone() };
            base = session.submit(session.client.execute_on(revision, command)).await?.1;
        }
        let command = UpdateEvidenceDetails { evidence, others_present, position, reason };
        return match &base {
            Some(metadata) => session.execute_on(metadata, command).await,
            None => session.execute(command).await,
        };
    }
    let command = UpdateEvidence { evidence: args.evidence, descriptor, reason: args.reason };
    match &evidence.metadata {
        Some(metadata) => session.execute_on(metadata, command).await,
        None => session.execute(command).await,
    }
}

/// Asks for the current details only if an option names one, because older servers have none.
async fn changed_details(
    session: &Session<'_>,
    args: &EvidenceUpdateArgs,
) -> Result<Option<DescriptorDetails>> {
    let [clears_present, clears_position] =
        ["others_present", "position"].map(|name| args.clear.iter().any(|it| it == name));
    if args.scene.over(DescriptorDetails::default()).is_empty()
        && !clears_present
        && !clears_position
    {
        return Ok(None);
    }
    let current = session.client.details(args.evidence).await?;
    let mut details = args.scene.over(current.clone());
    details.others_present.retain(|_| !clears_present);
    details.position.take_if(|_| clears_position);
    Ok((details != current).then_some(details))
}

pub(super) async fn note(session: &Session<'_>, command: NoteCommand) -> Result<()> {
    match command {
        NoteCommand::Add { evidence, text, supersedes, at } => {
            let position_ms = at.map(|it| it.0);
            session.execute(CreateNote { evidence, text, supersedes, position_ms }).await
        }
        NoteCommand::Ls { evidence } => {
            let evidence = evidence.to_string();
            session.ls(ListNotesRequest { evidence, ..Default::default() }, None).await
        }
    }
}

/// Shows gaps and other faults of a recording.
pub(super) async fn check_recording(
    session: &Session<'_>,
    RecordingCommand::Check { recording }: RecordingCommand,
) -> Result<()> {
    let request = CheckRecordingRequest { recording: recording.clone() };
    let sent = session.client.call(request).await?.report.unwrap_or_default();
    let (truncated, notice_marked_later) = (sent.truncated, sent.notice_marked_later);
    let ends = Ends::from_proto(sent.ends.unwrap_or_default()).map_err(ClientError::from)?;
    let report = ProtoField::from_proto(sent).map_err(ClientError::from)?;
    let report = RecordingReport { recording, report, truncated };
    let object = RecordingObject { report, ends, notice_marked_later };
    session.console.print(&object, lines(&object))
}

#[derive(Serialize)]
struct RecordingObject {
    #[serde(flatten)]
    report: RecordingReport,
    ends: Ends,
    notice_marked_later: bool,
}

fn lines(RecordingObject { report, ends, notice_marked_later }: &RecordingObject) -> Vec<String> {
    let RecordingReport { recording, report, truncated } = report;
    let mut fields = vec![
        ("recording", recording.clone()),
        ("segments", text::grouped(report.segments.into())),
        ("captured from", report.captured_from.or_dash()),
        ("captured until", report.captured_until.or_dash()),
        ("ends", ends.to_string()),
    ];
    fields.extend(notice_marked_later.then(|| ("notice", "marked later".to_owned())));
    if *truncated {
        fields.push(("truncated", "there are more segments than were checked".to_owned()));
    }
    if report.findings.is_empty() {
        let is_complete = ends.are_known() && !truncated;
        let text = if is_complete { "none: it is complete" } else { "none in these segments" };
        fields.push(("findings", text.to_owned()));
        return table::fields(&fields);
    }
    let mut lines = table::fields(&fields);
    lines.push(String::new());
    let rows = report.findings.iter().map(finding_row);
    lines.extend(table::lines(rows.collect()));
    lines
}
