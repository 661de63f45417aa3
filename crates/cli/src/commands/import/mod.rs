//! Imports directory entries and cases from CSV files and workbooks.

mod outcome;

use custos_exchange::import::{self, FILE_BYTES_MAX, Importer, Mode, Outcome, Plan};

use self::outcome::Outcomes;
use super::Session;
use crate::{
    args::ImportArgs,
    error::{CliError, Result},
    input_file,
    output::Console,
    remote::Remote,
};

/// Imports a file, or shows what the import would change.
pub(super) async fn run<'a>(
    args: &ImportArgs,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    let file = input_file::read_bytes(&args.file, FILE_BYTES_MAX, "; divide it")?;
    let Plan { commands, faults, warnings } = import::plan(args.kind, &file, args.sheet.as_deref())
        .map_err(|error| input_file::invalid(&args.file, error.to_string()))?;
    let mut outcomes = Outcomes::new(args, console);
    warnings.iter().for_each(|warning| outcomes.warn(&warning.to_string()));
    if !faults.is_empty() {
        return outcomes.invalid(faults);
    }
    let session = &connect()?;
    if !args.dry_run {
        let consequence = "the reported lines are imported; the same command imports the others";
        console.set_consequence(consequence);
    }
    let progress = console.progress().count(&args.file.display().to_string(), commands.len());
    let mode = if args.dry_run { Mode::Preview } else { Mode::Execute };
    let remote = Remote(&session.client);
    let mut importer = Importer::new(&remote, args.kind, &commands, &args.reason, mode);
    let mut rejected = Vec::new();
    while let Some((planned, done)) = importer.next_line().await {
        let outcome = match done {
            Ok(outcome) => outcome,
            Err(error) => {
                outcomes.print_summary()?;
                let subject = format!("line {}", planned.line);
                return Err(CliError::About { subject, source: Box::new(error.into()) });
            }
        };
        if matches!(outcome, Outcome::Rejected(_) | Outcome::WouldBeRejected(_)) {
            rejected.push(&planned.command);
        }
        outcomes.add(planned, outcome)?;
        progress.advance();
    }
    drop(progress);
    session.suggest_ids(&rejected).await;
    outcomes.finish()
}
