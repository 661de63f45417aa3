mod reinspect;

use custos_client::{RecordingReport, blake3_of_file};
use custos_core::records::{
    AssignEvidence, ClassifyEvidence, CreateMediaCopy, CreateNote, CreateRelation, Record,
    UpdateEvidence,
};
use custos_core::text;
use custos_wire::v1::{ListMediaCopiesRequest, ListNotesRequest};

use super::Session;
use crate::{
    args::{EvidenceCommand, EvidenceUpdateArgs, MediaCopyCommand, NoteCommand, RecordingCommand},
    commands::{find::finding_row, session::page_size},
    descriptor::DescriptorFields,
    error::{CliError, Result},
    table::{self, OrDash},
};

pub(super) async fn run(session: &Session<'_>, command: EvidenceCommand) -> Result<()> {
    match command {
        EvidenceCommand::Update(args) => update(session, *args).await,
        EvidenceCommand::Assign { evidence, case, stage, reason } => {
            session.execute(AssignEvidence { evidence, case, stage, reason }).await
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
    let command = UpdateEvidence { evidence: args.evidence, descriptor, reason: args.reason };
    match &evidence.metadata {
        Some(metadata) => session.execute_on(metadata, command).await,
        None => session.execute(command).await,
    }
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

pub(super) async fn media_copy(session: &Session<'_>, command: MediaCopyCommand) -> Result<()> {
    match command {
        MediaCopyCommand::Add { evidence, file, medium, location, reason } => {
            let read = tokio::task::spawn_blocking(move || blake3_of_file(&file)).await;
            let blake3 =
                read.map_err(|error| CliError::Internal { reason: error.to_string() })??;
            session
                .execute(CreateMediaCopy {
                    evidence,
                    blake3,
                    medium,
                    location,
                    package: None,
                    reason,
                })
                .await
        }
        MediaCopyCommand::Ls { evidence, records } => {
            // The server does not filter by evidence, so matches can be rare.
            let page_limit = records.limit.filter(|_| evidence.is_none());
            let request = ListMediaCopiesRequest {
                org_unit: records.org_unit,
                page_size: page_size(page_limit),
                ..Default::default()
            };
            let matches = |record: &Record| match record {
                Record::MediaCopy(copy) => evidence.is_none_or(|id| copy.evidence == id),
                _ => false,
            };
            session.ls_if(request, records.limit, matches).await
        }
    }
}

/// Shows gaps and other faults of a recording.
pub(super) async fn check_recording(
    session: &Session<'_>,
    RecordingCommand::Check { recording }: RecordingCommand,
) -> Result<()> {
    let report = session.client.check_recording(&recording).await?;
    session.console.print(&report, lines(&report))
}

fn lines(RecordingReport { recording, report, truncated }: &RecordingReport) -> Vec<String> {
    let mut fields = vec![
        ("recording", recording.clone()),
        ("segments", text::grouped(report.segments.into())),
        ("captured from", report.captured_from.or_dash()),
        ("captured until", report.captured_until.or_dash()),
    ];
    if *truncated {
        fields.push(("truncated", "there are more segments than were checked".to_owned()));
    }
    if report.findings.is_empty() {
        fields.push(("findings", "none: it is complete".to_owned()));
        return table::fields(&fields);
    }
    let mut lines = table::fields(&fields);
    lines.push(String::new());
    let rows = report.findings.iter().map(finding_row);
    lines.extend(table::lines(rows.collect()));
    lines
}
