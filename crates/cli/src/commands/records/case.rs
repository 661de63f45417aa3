use std::collections::BTreeMap;

use custos_core::{
    EvidenceSummary, Stage,
    details::CaseRecording,
    records::{
        ArchiveCase, CaseReport, ChangeCaseStage, ClassifyCase, CloseCase, CreateCase,
        CreateLegalReview, MarkCaseMajor, Party, Record, RecordKind, ReopenCase, Revision,
        SetCaseParties, StageReport, UpdateCase,
    },
    reference::is_alike,
    text,
};
use custos_gateway_client::ClientError;
use custos_wire::ProtoField;
use custos_wire::v1::{
    GetCaseReportRequest, GetCaseRequest, ListCasesRequest, ListEvidenceRequest,
};
use futures::TryStreamExt;
use serde::Serialize;

use super::Session;
use crate::{
    args::{CaseCommand, CaseOpenArgs, CaseUpdateArgs},
    commands::session::page_size,
    error::{CliError, Result},
    json::EvidenceObject,
    printable, records,
    table::{self, OrDash, Row, left, right},
};

pub(super) async fn run(session: &Session<'_>, command: CaseCommand) -> Result<()> {
    let given = match &command {
        CaseCommand::Open(args) => args.parties.concat(),
        CaseCommand::Update(args) => args.add_parties.concat(),
        CaseCommand::CorrectParty { to, .. } => to.concat(),
        _ => Vec::new(),
    };
    given.iter().filter_map(text::doubt_of_party).for_each(|it| session.console.warn(&it));
    match command {
        CaseCommand::Open(args) => session.execute(create_case(args)).await,
        CaseCommand::Update(args) => session.execute(update_case(args)).await,
        CaseCommand::CorrectParty { case, party, to, reason, .. } => {
            let current = session.client.get::<GetCaseRequest>(&case).await?;
            let Record::Case(it) = &current.record else { unreachable!("the response has a case") };
            let (at, mut parties) = (position_of(&it.parties, &party)?, it.parties.clone());
            parties.splice(at..=at, to.concat());
            session.execute_on(&current, SetCaseParties { case, parties, reason }).await
        }
        CaseCommand::Move { case, stage, reason } => {
            session.execute(ChangeCaseStage { case, stage, reason }).await
        }
        CaseCommand::MarkMajor(args) => {
            session.execute(MarkCaseMajor { case: args.id, reason: args.reason }).await
        }
        CaseCommand::LegalReview { case, opinion, reason } => {
            session.execute(CreateLegalReview { case, opinion, reason }).await
        }
        CaseCommand::Close { case, reason } => session.execute(CloseCase { case, reason }).await,
        CaseCommand::Archive { case, override_reason } => {
            session.execute(ArchiveCase { case, override_reason }).await
        }
        CaseCommand::Reopen { case, stage, reason } => {
            session.execute(ReopenCase { case, stage, reason }).await
        }
        CaseCommand::Classify { case, classification, reason } => {
            session.execute(ClassifyCase { case, classification, reason }).await
        }
        CaseCommand::Show(args) => show(session, &args.id).await,
        CaseCommand::Ls { state, records } => {
            // The server does not filter by state, so matches can be rare.
            let page_limit = records.limit.filter(|_| state.is_none());
            let request = ListCasesRequest {
                org_unit: records.org_unit,
                page_size: page_size(page_limit),
                ..Default::default()
            };
            let matches = |record: &Record| match record {
                Record::Case(case) => state.is_none_or(|state| case.state == state),
                _ => false,
            };
            session.ls_if(request, records.limit, matches).await
        }
        CaseCommand::Report(args) => {
            let report = Report::read(session, &args.id).await?;
            let stages = report.file.stages.iter().map(stage_heading);
            let lines = stages.chain([String::new()]).chain(report.conclusion());
            session.console.print(&report, lines)
        }
        CaseCommand::History(args) => session.history(RecordKind::Case, &args.id).await,
    }
}

fn create_case(args: CaseOpenArgs) -> CreateCase {
    CreateCase {
        case: args.case,
        case_type: args.case_type,
        org_unit: args.org_unit,
        title: args.title,
        location: args.location,
        officers: args.officers,
        parties: args.parties.concat(),
        custodian: args.custodian,
        classification: args.classification,
    }
}

fn update_case(args: CaseUpdateArgs) -> UpdateCase {
    UpdateCase {
        case: args.case,
        title: args.title,
        location: args.location,
        custodian: args.custodian,
        add_officers: args.add_officers,
        remove_officers: args.remove_officers,
        add_parties: args.add_parties.concat(),
        reason: args.reason,
    }
}

/// Finds the party that `wanted` names.
fn position_of(parties: &[Party], wanted: &str) -> Result<usize> {
    let full: Vec<_> = parties.iter().map(|it| format!("{}={}", it.name, it.role)).collect();
    let is_named =
        |at: &usize| is_alike(&parties[*at].name, wanted) || is_alike(&full[*at], wanted);
    let named: Vec<_> = (0..parties.len()).filter(is_named).collect();
    let problem = match (full.iter().position(|it| it == wanted), &named[..]) {
        (Some(at), _) | (None, &[at]) => return Ok(at),
        (None, []) => "is not a party",
        (None, _) => "names several parties",
    };
    let all = if full.is_empty() { "none".to_owned() } else { full.join("; ") };
    let reason = format!("{} {problem}; the case has {all}", text::quoted(wanted));
    Err(CliError::Argument { argument: "PARTY", reason })
}

/// Shows a case with its evidence by stage, and what is missing.
async fn show(session: &Session<'_>, id: &str) -> Result<()> {
    let case = session.client.get::<GetCaseRequest>(id).await?;
    let report = Report::read(session, id).await?;
    let request = ListEvidenceRequest { case: Some(id.to_owned()), ..Default::default() };
    let mut evidence = session.client.list_evidence(request).try_concat().await?;
    // The descriptor names the case; the evidence can be assigned to another one since.
    evidence.retain(|it| assignment(it).is_none_or(|(case, _)| case == id));
    let mut lines = table::fields(&records::fields(&case));
    lines.push(String::new());
    lines.extend(timeline(&report.file, &evidence));
    lines.push(String::new());
    lines.extend(report.conclusion());

    #[derive(Serialize)]
    struct CaseObject {
        case: Revision,
        report: Report,
        evidence: Vec<EvidenceObject>,
    }
    let evidence = evidence.into_iter().map(EvidenceObject::from).collect();
    session.console.print(&CaseObject { case, report, evidence }, lines)
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    file: CaseReport,
    recordings: Vec<CaseRecording>,
}

impl Report {
    async fn read(session: &Session<'_>, case: &str) -> Result<Self, ClientError> {
        let sent = session.client.call(GetCaseReportRequest { case: case.to_owned() }).await?;
        let file = ProtoField::from_proto(sent.report.unwrap_or_default())?;
        Ok(Self { file, recordings: ProtoField::from_proto(sent.recordings)? })
    }

    /// Lists what is missing, and what cannot be known.
    fn conclusion(&self) -> Vec<String> {
        let unknown = self.recordings.iter().filter(|it| it.is_in_doubt());
        let mut lines: Vec<_> = unknown.map(|it| printable::line(&format!("  {it}"))).collect();
        if !lines.is_empty() {
            lines.insert(0, "Not checked:".to_owned());
        }
        [lines, missing(&self.file)].concat()
    }
}

/// Returns the case and stage that evidence is assigned to.
fn assignment(evidence: &EvidenceSummary) -> Option<(&str, Option<Stage>)> {
    match &evidence.metadata.as_ref()?.record {
        Record::Evidence(metadata) => Some((metadata.case.as_deref()?, metadata.stage)),
        _ => None,
    }
}

/// Lists every stage with its evidence, in order of capture.
fn timeline(report: &CaseReport, evidence: &[EvidenceSummary]) -> Vec<String> {
    let mut by_stage: BTreeMap<Option<Stage>, Vec<&EvidenceSummary>> = BTreeMap::new();
    for item in evidence {
        let stage = assignment(item).and_then(|(_, stage)| stage);
        by_stage.entry(stage).or_default().push(item);
    }
    let mut lines = Vec::new();
    let mut add = |heading: String, mut items: Vec<&EvidenceSummary>| {
        items.sort_by_key(|it| {
            (it.current_descriptor().captured_at.unwrap_or(it.sealed_at), it.evidence_id)
        });
        lines.push(heading);
        let table = table::lines(items.into_iter().map(evidence_row).collect());
        lines.extend(table.into_iter().map(|line| format!("  {line}")));
    };
    for stage in &report.stages {
        add(stage_heading(stage), by_stage.remove(&Some(stage.stage)).unwrap_or_default());
    }
    // Evidence can be unassigned, or at a stage that the policy no longer requires.
    for (stage, items) in by_stage {
        add(stage.map_or("unassigned".to_owned(), |it| it.to_string()), items);
    }
    lines
}

fn stage_heading(report: &StageReport) -> String {
    let items = text::count(report.items.into(), "item", "items");
    let audio_visual = match (report.audio_visual, report.audio_visual_required) {
        (0, true) => ", none of them audio-visual; rule R9 requires it".to_owned(),
        (0, false) => String::new(),
        (count, _) => format!(", {count} audio-visual"),
    };
    format!("{}: {items}{audio_visual}", report.stage)
}

fn evidence_row(evidence: &EvidenceSummary) -> Row {
    let descriptor = evidence.current_descriptor();
    let recording = match (&descriptor.recording, descriptor.sequence) {
        (Some(recording), Some(number)) => format!("{recording} #{number}"),
        (recording, _) => recording.or_dash(),
    };
    vec![
        left("CAPTURED AT", descriptor.captured_at.or_dash()),
        left("EVIDENCE", evidence.evidence_id),
        left("KIND", descriptor.kind),
        right("SIZE", text::size(evidence.size)),
        left("RECORDING", recording),
        left("DOCUMENT", descriptor.document.or_dash()),
        left("FILE", descriptor.file_name.or_dash()),
    ]
}

fn missing(report: &CaseReport) -> Vec<String> {
    let mut lines = Vec::new();
    if report.truncated {
        lines.push("There is more evidence than was counted.".to_owned());
    }
    let nothing = report.missing.is_empty();
    lines.push(if nothing { "Nothing is missing." } else { "Missing:" }.to_owned());
    lines.extend(report.missing.iter().map(|what| format!("  {}", printable::line(what))));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r9_a_stage_without_required_audio_visual_evidence_names_the_rule() {
        for (items, audio_visual, audio_visual_required, expected) in [
            (0, 0, false, "investigation: 0 items"),
            (2, 1, true, "investigation: 2 items, 1 audio-visual"),
            (1, 0, true, "investigation: 1 item, none of them audio-visual; rule R9 requires it"),
        ] {
            let stage = Stage::Investigation;
            let report = StageReport { stage, items, audio_visual, audio_visual_required };
            assert_eq!(stage_heading(&report), expected);
        }
    }

    #[test]
    fn r1_missing_evidence_is_listed() {
        let report = |missing: &[&str]| CaseReport {
            case: "C-1".to_owned(),
            stages: Vec::new(),
            missing: missing.iter().map(ToString::to_string).collect(),
            missing_items: Vec::new(),
            truncated: false,
        };
        let what = "R1: nothing is recorded under review";
        assert_eq!(missing(&report(&[what])), ["Missing:", &format!("  {what}")]);
        assert_eq!(missing(&report(&[])), ["Nothing is missing."]);
    }
}
