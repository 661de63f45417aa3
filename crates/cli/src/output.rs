use std::{
    cell::Cell,
    io::{self, IsTerminal, Write},
    process::ExitCode,
};

use serde::Serialize;

use crate::{
    args::GlobalArgs,
    error::{CliError, Result},
    error_report, printable,
    progress::{Progress, ProgressStyle},
    table::{self, Row},
};

/// Format of results and errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OutputFormat {
    /// Text for people.
    Human,
    /// One JSON object per line.
    Json,
}

/// Prints results to standard output, and everything else to standard error.
#[derive(Debug)]
pub(crate) struct Console {
    format: OutputFormat,
    progress: Progress,
    consequence: Cell<&'static str>,
}

impl Console {
    pub(crate) fn new(arguments: &GlobalArgs) -> Self {
        let style = if arguments.quiet {
            ProgressStyle::Off
        } else if io::stderr().is_terminal() {
            ProgressStyle::Bars
        } else {
            ProgressStyle::Lines
        };
        let format = if arguments.json { OutputFormat::Json } else { OutputFormat::Human };
        Self {
            format,
            progress: Progress::new(style),
            consequence: Cell::new("nothing was changed"),
        }
    }

    pub(crate) fn format(&self) -> OutputFormat {
        self.format
    }

    pub(crate) fn progress(&self) -> &Progress {
        &self.progress
    }

    /// Returns the state of the work if a signal ends the program now.
    pub(crate) fn consequence(&self) -> &'static str {
        self.consequence.get()
    }

    /// Sets the state of the work if a signal ends the program from now on.
    pub(crate) fn set_consequence(&self, consequence: &'static str) {
        self.consequence.set(consequence);
    }

    /// Prints a result as a JSON object, or as lines of text.
    pub(crate) fn print(
        &self,
        object: &impl Serialize,
        lines: impl IntoIterator<Item: AsRef<str>>,
    ) -> Result<()> {
        match self.format {
            OutputFormat::Json => self.object(object),
            OutputFormat::Human => self.lines(lines),
        }
    }

    /// Prints a list as JSON objects, or as a table. An empty table is replaced by the text
    /// `if_empty`.
    pub(crate) fn list(
        &self,
        objects: impl IntoIterator<Item: Serialize>,
        rows: Vec<Row>,
        if_empty: &str,
    ) -> Result<()> {
        match self.format {
            OutputFormat::Json => objects.into_iter().try_for_each(|it| self.object(&it)),
            OutputFormat::Human if rows.is_empty() => {
                self.progress.note(if_empty);
                Ok(())
            }
            OutputFormat::Human => self.lines(table::lines(rows)),
        }
    }

    /// Prints lines of text.
    pub(crate) fn lines(&self, lines: impl IntoIterator<Item: AsRef<str>>) -> Result<()> {
        let text: String = lines.into_iter().map(|line| format!("{}\n", line.as_ref())).collect();
        self.bytes(printable::lines(&text).as_bytes())
    }

    /// Prints an object on one line.
    pub(crate) fn object(&self, object: &impl Serialize) -> Result<()> {
        let line = serde_json::to_string(object).expect("the keys of our objects are text");
        self.bytes((printable::json(&line) + "\n").as_bytes())
    }

    pub(crate) fn bytes(&self, bytes: &[u8]) -> Result<()> {
        self.progress.suspend(|| {
            let mut stdout = io::stdout().lock();
            stdout.write_all(bytes)?;
            Ok(stdout.flush()?)
        })
    }

    /// Shows an error on standard error.
    pub(crate) fn report(&self, error: &CliError) {
        self.progress.write_line(&error_report::line(error, self.format));
    }

    pub(crate) fn warn(&self, message: &str) {
        self.progress.write_line(&format!("custos: warning: {}", printable::lines(message)));
    }

    /// Shows the error that ends the program, and returns the exit code.
    pub(crate) fn end_with(&self, error: &CliError) -> ExitCode {
        let is_reported = match error {
            CliError::StdoutClosed => true,
            // Every failed file has an object.
            CliError::SomeFailed { .. } => self.format == OutputFormat::Json,
            _ => false,
        };
        if !is_reported {
            self.report(error);
        }
        ExitCode::from(error.exit_code())
    }
}
