use std::path::Path;

use custos_core::{LogIndex, records::RecordKind, text};
use custos_exchange::import::{Difference, Fault, Outcome, Planned};
use custos_gateway_client::ClientError;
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
    /// Their old and new values.
    differences: Vec<Difference>,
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

    pub(super) fn warn(&self, what: &str) {
        self.console.warn(&printable::line(&format!("{}: {what}", self.summary.file)));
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
            Outcome::Changed { differences, entry } => {
                summary.changed += 1;
                object.columns = differences.iter().map(|it| it.column).collect();
                (object.outcome, object.differences, object.log_index) =
                    ("changed", differences, entry);
                Some(format!("{would}changed: {}{}", object.columns.join(", "), entry_text(entry)))
            }
            Outcome::Proposed { differences, change, obstacle } => {
                summary.proposed += 1;
                let (name, entry) = change.map(|(id, entry)| (format!(" as {id}"), entry)).unzip();
                (object.outcome, object.differences, object.log_index) =
                    ("proposed", differences, entry);
                object.reason = obstacle.map(|it| format!("its approval would fail: {it}"));
                let end =
                    object.reason.as_ref().map_or(entry_text(entry), |it| format!(", but {it}"));
                Some(format!("{would}proposed{}{end}", name.unwrap_or_default()))
            }
            Outcome::WouldBeRejected(rejection) => {
                return self.add(planned, Outcome::Rejected(ClientError::Server(rejection.into())));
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
                let is_plain = summary.dry_run && !error.kind().is_rejection();
                Some(format!("{would}{}{error}", if is_plain { "rejected: " } else { "" }))
            }
        };
        for Difference { column, old, .. } in
            object.differences.iter().filter(|it| it.has_lost_zeros())
        {
            self.warn(&format!(
                "line {}: {column}: {old} has lost its leading zeros; if a spreadsheet has removed \
                 them, format the column as text, correct it and import the file again",
                planned.line
            ));
        }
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
                "{line}, {count} {would}proposed; another administrator must run `custos approve --all`"
            );
        }
        self.console.print(&self.summary, [printable::line(&line)])
    }

    fn print(&self, object: &LineObject, text: Option<String>) -> Result<()> {
        let lines = text.into_iter().chain(object.differences.iter().map(|it| format!("  {it}")));
        match self.console.print(object, lines.map(|text| printable::line(&text))) {
            // Nobody reads the outcomes, but the other lines must be imported.
            Err(CliError::StdoutClosed) if !self.summary.dry_run => Ok(()),
            printed => printed,
        }
    }
}
