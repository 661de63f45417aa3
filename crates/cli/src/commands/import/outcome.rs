use std::path::Path;

use custos_client::ClientError;
use custos_core::{LogIndex, records::RecordKind, text};
use custos_exchange::import::{Fault, Outcome, Planned};
use serde::Serialize;

use crate::{
    args::ImportArgs,
    error::{CliError, Result},
    output::{Console, OutputFormat},
    printable,
};

/// Output of `import` for a line.
#[derive(Default, Serialize)]
struct LineObject {
    line: u64,
    kind: &'static str,
    id: Option<String>,
    outcome: &'static str,
    /// Columns that change.
    columns: Vec<&'static str>,
    /// The invalid column.
    column: Option<String>,
    rule: Option<&'static str>,
    reason: Option<String>,
    log_index: Option<LogIndex>,
}

/// Last output of `import`: the number of lines by outcome.
#[derive(Default, Serialize)]
struct Summary {
    file: String,
    dry_run: bool,
    added: u64,
    changed: u64,
    proposed: u64,
    same: u64,
    rejected: u64,
    bad: u64,
}

/// Prints and counts the outcomes.
pub(super) struct Outcomes<'a> {
    console: &'a Console,
    kind: RecordKind,
    path: &'a Path,
    /// Precedes verbs in a dry run.
    would: &'static str,
    summary: Summary,
}

impl<'a> Outcomes<'a> {
    pub(super) fn new(args: &'a ImportArgs, console: &'a Console) -> Self {
        let (file, dry_run) = (args.file.display().to_string(), args.dry_run);
        Self {
            console,
            kind: args.kind.record_kind(),
            path: &args.file,
            would: if dry_run { "would be " } else { "" },
            summary: Summary { file, dry_run, ..Summary::default() },
        }
    }

    /// Prints all errors of an invalid file.
    pub(super) fn invalid(mut self, faults: Vec<Fault>) -> Result<()> {
        let count = faults.len();
        let mut last = None;
        for fault in faults {
            // A line can have several errors.
            if last.replace(fault.line) != Some(fault.line) {
                self.summary.bad += 1;
            }
            let text = fault.to_string();
            let object = LineObject {
                line: fault.line,
                kind: self.kind.name(),
                outcome: "bad",
                column: fault.column,
                reason: Some(fault.reason),
                ..LineObject::default()
            };
            self.print(&object, Some(text))?;
        }
        if self.console.format() == OutputFormat::Json {
            self.print_summary()?;
        }
        let faults = text::count(count as u64, "error", "errors");
        Err(CliError::InvalidLines { path: self.path.to_owned(), faults })
    }

    /// Prints and counts the outcome of a line.
    pub(super) fn add(&mut self, planned: &Planned, outcome: Outcome<ClientError>) -> Result<()> {
        let (would, summary) = (self.would, &mut self.summary);
        let mut object = LineObject {
            line: planned.line,
            kind: self.kind.name(),
            id: Some(planned.id.clone()),
            ..LineObject::default()
        };
        let entry_text = |entry: Option<LogIndex>| {
            entry.map(|entry| format!("; custody entry {entry}")).unwrap_or_default()
        };
        let text = match outcome {
            Outcome::Added(entry) => {
                summary.added += 1;
                (object.outcome, object.log_index) = ("added", entry);
                Some(format!("{would}added{}", entry_text(entry)))
            }
            Outcome::Changed { columns, entry } => {
                summary.changed += 1;
                let text = format!("{would}changed: {}{}", columns.join(", "), entry_text(entry));
                (object.outcome, object.columns, object.log_index) = ("changed", columns, entry);
                Some(text)
            }
            Outcome::Proposed { change, entry } => {
                summary.proposed += 1;
                (object.outcome, object.log_index) = ("proposed", Some(entry));
                Some(format!("proposed as {change}; custody entry {entry}"))
            }
            Outcome::Same => {
                summary.same += 1;
                object.outcome = "same";
                // There can be thousands.
                None
            }
            Outcome::Cannot(Fault { column, reason, .. }) => {
                summary.rejected += 1;
                let prefix = column.as_ref().map(|it| format!("{it}: ")).unwrap_or_default();
                let text = format!("{would}rejected: {prefix}{reason}");
                (object.outcome, object.column, object.reason) = ("rejected", column, Some(reason));
                Some(text)
            }
            Outcome::Rejected(error) => {
                summary.rejected += 1;
                object.outcome = "rejected";
                object.column = error.field().map(str::to_owned);
                object.rule = error.rule().map(|rule| rule.name());
                object.reason = Some(error.to_string());
                object.reason.clone()
            }
        };
        let subject = format!("line {}: {} {}", planned.line, self.kind, planned.id);
        self.print(&object, text.map(|text| format!("{subject}: {text}")))
    }

    /// Prints the summary, and fails if a line was rejected.
    pub(super) fn finish(self) -> Result<()> {
        self.print_summary()?;
        let Summary { added, changed, proposed, same, rejected, dry_run, .. } = self.summary;
        if rejected == 0 {
            return Ok(());
        }
        let were = match (dry_run, rejected) {
            (true, _) => "would be",
            (false, 1) => "was",
            (false, _) => "were",
        };
        let total = added + changed + proposed + same + rejected;
        Err(CliError::RejectedLines { path: self.path.to_owned(), rejected, total, were })
    }

    pub(super) fn print_summary(&self) -> Result<()> {
        let Summary { file, added, changed, same, rejected, .. } = &self.summary;
        let would = self.would;
        let mut line = format!(
            "{file}: {added} {would}added, {changed} {would}changed, {same} unchanged, \
             {rejected} {would}rejected"
        );
        if let count @ 1.. = self.summary.proposed {
            line = format!(
                "{line}, {count} proposed; another administrator must run `custos approve --all`"
            );
        }
        self.console.print(&self.summary, [printable::line(&line)])
    }

    fn print(&self, object: &LineObject, text: Option<String>) -> Result<()> {
        match self.console.print(object, text.map(|text| printable::line(&text))) {
            // Nobody reads the outcomes, but the other lines must be imported.
            Err(CliError::StdoutClosed) if !self.summary.dry_run => Ok(()),
            printed => printed,
        }
    }
}
