//! Imports directory entries and cases from CSV files.

mod outcome;

use std::collections::{HashMap, HashSet};

use custos_client::ClientError;
use custos_core::{
    ErrorKind, LogIndex,
    records::{Record, RecordKind, RecordsCommand, Revision},
};
use custos_wire::{
    PublicCommand,
    v1::{
        GetCaseRequest, GetOrgUnitRequest, GetPersonRequest, GetRecorderRequest, GetStationRequest,
    },
};
use futures::{StreamExt, stream};

use self::outcome::{Outcome, Outcomes};
use super::Session;
use crate::{
    args::ImportArgs,
    error::{CliError, Result},
    import::{self, Fault, Plan, Planned, Reference, Step},
    input_file,
    output::Console,
};

/// Largest file: 64 MiB, several hundred thousand lines.
const FILE_BYTES_MAX: u64 = 64 << 20;
/// Records that are requested in parallel, ahead of the current line.
const LOOKUPS_AHEAD: usize = 16;

/// Imports a file, or shows what the import would change.
pub(super) async fn run<'a>(
    args: &ImportArgs,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    let text = input_file::read_csv(&args.file, FILE_BYTES_MAX)?;
    let Plan { commands, faults } = import::plan(args.kind, &text);
    let mut outcomes = Outcomes::new(args, console);
    if !faults.is_empty() {
        return outcomes.invalid(faults);
    }
    let session = &connect()?;
    if !args.dry_run {
        let consequence = "the reported lines are imported; the same command imports the others";
        console.set_consequence(consequence);
    }
    let progress = console.progress().count(&args.file.display().to_string(), commands.len());
    let kind = args.kind.record_kind();
    let in_file = commands.iter().map(|planned| (kind, planned.id.clone())).collect();
    let mut known = Known { in_file, found: HashMap::new() };
    let lookups = commands
        .iter()
        .map(|planned| async move { (planned, look_up(session, kind, &planned.id).await) });
    let mut lookups = stream::iter(lookups).buffered(LOOKUPS_AHEAD);
    while let Some((planned, existing)) = lookups.next().await {
        let done = match existing {
            Ok(existing) => {
                let record = existing.as_ref().map(|it| &it.record);
                let step = import::step(planned, record, &args.reason);
                if args.dry_run {
                    rehearse(session, planned, step, &mut known).await
                } else {
                    execute(session, step, existing.as_ref()).await
                }
            }
            Err(error) => Err(error),
        };
        let outcome = match done {
            Ok(outcome) => outcome,
            Err(error) if is_about_the_line(&error) => Outcome::Rejected(error),
            Err(error) => {
                outcomes.print_summary()?;
                let subject = format!("line {}", planned.line);
                return Err(CliError::About { subject, source: Box::new(error.into()) });
            }
        };
        outcomes.add(planned, outcome)?;
        progress.advance();
    }
    drop(progress);
    outcomes.finish()
}

async fn look_up(
    session: &Session<'_>,
    kind: RecordKind,
    id: &str,
) -> Result<Option<Revision>, ClientError> {
    match kind {
        RecordKind::OrgUnit => session.find::<GetOrgUnitRequest>(id).await,
        RecordKind::Person => session.find::<GetPersonRequest>(id).await,
        RecordKind::Recorder => session.find::<GetRecorderRequest>(id).await,
        RecordKind::Station => session.find::<GetStationRequest>(id).await,
        RecordKind::Case => session.find::<GetCaseRequest>(id).await,
        other => unreachable!("no column names a {other}"),
    }
}

/// Returns whether the other lines can still be imported.
fn is_about_the_line(error: &ClientError) -> bool {
    let kind = error.kind();
    kind.is_rejection() || matches!(kind, ErrorKind::Invalid | ErrorKind::NotFound)
}

/// Executes a step that was planned for the current revision of the record.
async fn execute(
    session: &Session<'_>,
    step: Step,
    existing: Option<&Revision>,
) -> Result<Outcome, ClientError> {
    let (command, columns) = match step {
        Step::Add(command) => (command, None),
        Step::Change { command, columns } => (command, Some(columns)),
        Step::Same => return Ok(Outcome::Same),
        Step::Cannot(fault) => return Ok(Outcome::Cannot(fault)),
    };
    let (entry, revision) = submit(session, command, existing).await?;
    Ok(match (revision.map(|it| it.record), columns) {
        (Some(Record::Change(change)), _) => Outcome::Proposed { change: change.id, entry },
        (_, Some(columns)) => Outcome::Changed { columns, entry: Some(entry) },
        (_, None) => Outcome::Added(Some(entry)),
    })
}

async fn submit(
    session: &Session<'_>,
    command: RecordsCommand,
    existing: Option<&Revision>,
) -> Result<(LogIndex, Option<Revision>), ClientError> {
    async fn execute(
        session: &Session<'_>,
        command: impl PublicCommand,
        existing: Option<&Revision>,
    ) -> Result<(LogIndex, Option<Revision>), ClientError> {
        match existing {
            Some(revision) => session.client.execute_on(revision, command).await,
            None => session.client.execute(command).await,
        }
    }
    match command {
        RecordsCommand::UpdateOrgUnit(it) => execute(session, it, existing).await,
        RecordsCommand::UpdatePerson(it) => execute(session, it, existing).await,
        RecordsCommand::UpdateRecorder(it) => execute(session, it, existing).await,
        RecordsCommand::UpdateStation(it) => execute(session, it, existing).await,
        RecordsCommand::CreateCase(it) => execute(session, it, existing).await,
        RecordsCommand::UpdateCase(it) => execute(session, it, existing).await,
        other => unreachable!("no file contains {other:?}"),
    }
}

/// Predicts the outcome of a step. Records that the line refers to must exist.
async fn rehearse(
    session: &Session<'_>,
    planned: &Planned,
    step: Step,
    known: &mut Known,
) -> Result<Outcome, ClientError> {
    let outcome = match step {
        Step::Add(_) => Outcome::Added(None),
        Step::Change { columns, .. } => Outcome::Changed { columns, entry: None },
        Step::Same => return Ok(Outcome::Same),
        Step::Cannot(fault) => return Ok(Outcome::Cannot(fault)),
    };
    for reference in &planned.references {
        if !known.has(session, reference).await? {
            let Reference { column, kind, id } = reference;
            let reason = format!("{kind} {id} does not exist");
            return Ok(Outcome::Cannot(Fault::new(planned.line, Some(column), reason)));
        }
    }
    Ok(outcome)
}

/// Records that exist, or will exist after the previous lines.
struct Known {
    in_file: HashSet<(RecordKind, String)>,
    found: HashMap<(RecordKind, String), bool>,
}

impl Known {
    async fn has(
        &mut self,
        session: &Session<'_>,
        reference: &Reference,
    ) -> Result<bool, ClientError> {
        let name = (reference.kind, reference.id.clone());
        if self.in_file.contains(&name) {
            return Ok(true);
        }
        if let Some(exists) = self.found.get(&name) {
            return Ok(*exists);
        }
        let exists = look_up(session, reference.kind, &reference.id).await?.is_some();
        self.found.insert(name, exists);
        Ok(exists)
    }
}
