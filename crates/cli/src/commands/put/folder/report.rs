//! What became of each file and each line: printed at once, and written as a table at the end.

use std::{
    fs::File,
    io::{self, BufWriter, Read, Write},
    path::{Path, PathBuf},
};

use custos_core::{
    Blake3Hash, ErrorKind, EvidenceId, EvidenceSummary, Receipt, Sha256Hash, Timestamp, text,
};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::plan::Item;
use crate::{
    error::{CliError, Result, severity},
    output::Console,
    output_file::{Existing, OutputFile},
    printable,
};

const COLUMNS: [&str; 10] = [
    "file",
    "line",
    "outcome",
    "reason",
    "evidence_id",
    "size",
    "sha256",
    "blake3",
    "sealed_at",
    "missing_fields",
];
/// Without it, Excel does not read UTF-8.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// `docs/operating/moving-in.md` explains each outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Sealed,
    AlreadySealed,
    Pending,
    Skipped,
    Unlisted,
    Missing,
    Invalid,
    Failed,
}

impl Outcome {
    const ALL: [Self; 8] = [
        Self::Sealed,
        Self::AlreadySealed,
        Self::Pending,
        Self::Skipped,
        Self::Unlisted,
        Self::Missing,
        Self::Invalid,
        Self::Failed,
    ];

    fn name(self) -> &'static str {
        match self {
            Self::Sealed => "sealed",
            Self::AlreadySealed => "already_sealed",
            Self::Pending => "pending",
            Self::Skipped => "skipped",
            Self::Unlisted => "unlisted",
            Self::Missing => "missing",
            Self::Invalid => "invalid",
            Self::Failed => "failed",
        }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Verdict {
    pub(super) outcome: Outcome,
    pub(super) reason: Option<String>,
    /// Decides the exit code.
    error: Option<ErrorKind>,
    stored: Option<Box<Stored>>,
}

impl Verdict {
    const PENDING: Self =
        Self { outcome: Outcome::Pending, reason: None, error: None, stored: None };

    /// For an item that is not uploaded.
    pub(super) fn new(outcome: Outcome, reason: impl Into<String>) -> Self {
        let error = (outcome != Outcome::Skipped).then_some(ErrorKind::Invalid);
        Self { outcome, reason: Some(reason.into()), error, stored: None }
    }

    pub(super) fn failed(error: &CliError) -> Self {
        Self { error: Some(error.kind()), ..Self::new(Outcome::Failed, error.to_string()) }
    }

    pub(super) fn stored(outcome: Outcome, stored: Stored) -> Self {
        Self { outcome, stored: Some(stored.into()), ..Self::PENDING }
    }
}

/// The evidence that a file has become.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Stored {
    evidence_id: EvidenceId,
    size: u64,
    sha256: Sha256Hash,
    blake3: Blake3Hash,
    sealed_at: Timestamp,
    missing_fields: Vec<String>,
}

/// Converts the types that have these fields under the same names.
macro_rules! stored_from {
    ($($source:ident),+) => {$(
        impl From<&$source> for Stored {
            fn from(it: &$source) -> Self {
                let $source { evidence_id, size, sha256, blake3, sealed_at, .. } = *it;
                let missing_fields = it.missing_fields.clone();
                Self { evidence_id, size, sha256, blake3, sealed_at, missing_fields }
            }
        }
    )+};
}

stored_from!(Receipt, EvidenceSummary);

/// A report replaces only an earlier report.
pub(super) fn check_replaceable(path: &Path) -> Result<()> {
    let header = format!("{BYTE_ORDER_MARK}{}", COLUMNS.join(","));
    let mut start = Vec::new();
    let mut read = || File::open(path)?.take(header.len() as u64).read_to_end(&mut start);
    if !path.is_file() || read().is_ok() && header.as_bytes().starts_with(&start) {
        return Ok(());
    }
    let reason =
        format!("{} exists and is not a report as `put` writes it; move it", path.display());
    Err(CliError::Argument { argument: "--report", reason })
}

/// The verdict of each item. If an interrupt or an error drops it, it is still written.
pub(super) struct Report<'a> {
    console: &'a Console,
    items: &'a [Item],
    verdicts: Vec<Verdict>,
    path: Option<PathBuf>,
    is_closed: bool,
}

impl<'a> Report<'a> {
    /// Writes the report with all uploads pending, and prints the other items.
    pub(super) fn begin(
        console: &'a Console,
        items: &'a [Item],
        path: Option<PathBuf>,
    ) -> Result<Self> {
        let verdict = |it: &Item| it.plan.as_ref().err().cloned().unwrap_or(Verdict::PENDING);
        let verdicts = items.iter().map(verdict).collect();
        let mut report = Self { console, items, verdicts, path, is_closed: true };
        report.write()?;
        report.is_closed = false;
        for at in (0..items.len()).filter(|at| items[*at].plan.is_err()) {
            report.print(&report.object(at), [report.line(at)])?;
        }
        Ok(report)
    }

    /// Prints the description that each file would get.
    pub(super) fn preview(&self) -> Result<()> {
        for (at, item) in self.items.iter().enumerate() {
            let Ok(file) = &item.plan else { continue };
            let (mut object, fields) = (self.object(at), json!(file.fields));
            let lines = fields.as_object().into_iter().flatten();
            let lines =
                lines.map(|(name, it)| printable::line(&format!("  {name:14}  {}", text_of(it))));
            object["descriptor"] = fields.clone();
            self.print(&object, [self.line(at)].into_iter().chain(lines))?;
        }
        Ok(())
    }

    pub(super) fn record(&mut self, at: usize, verdict: Verdict) -> Result<()> {
        self.verdicts[at] = verdict;
        self.print(&self.object(at), [self.line(at)])
    }

    /// Writes the report, and fails if an item needs attention.
    pub(super) fn finish(mut self) -> Result<()> {
        self.close()?;
        let errors = self.verdicts.iter().filter_map(|it| it.error);
        let (failed, total) = (errors.clone().count(), self.items.len());
        match errors.max_by_key(|kind| severity(*kind)) {
            Some(most_severe) => Err(CliError::SomeFailed { failed, total, most_severe }),
            None => Ok(()),
        }
    }

    fn close(&mut self) -> Result<()> {
        self.is_closed = true;
        self.write()?;
        let (mut summary, mut counts) = (Map::new(), Vec::new());
        for outcome in Outcome::ALL {
            let count = self.verdicts.iter().filter(|it| it.outcome == outcome).count() as u64;
            summary.insert(outcome.name().to_owned(), count.into());
            counts.extend(
                (count > 0).then(|| format!("{} {}", text::grouped(count), outcome.name())),
            );
        }
        let bytes: u64 = self.verdicts.iter().filter_map(|it| Some(it.stored.as_ref()?.size)).sum();
        let (total, path) =
            (self.items.len() as u64, self.path.as_ref().map(|it| it.to_string_lossy()));
        let line = format!(
            "{} in all: {}; {} stored",
            text::grouped(total),
            counts.join(", "),
            text::size(bytes)
        );
        let others = [("total", json!(total)), ("bytes", json!(bytes)), ("report", json!(path))];
        summary.extend(others.map(|(name, value)| (name.to_owned(), value)));
        self.print(
            &summary.into(),
            [line].into_iter().chain(path.map(|it| format!("report: {it}"))),
        )
    }

    fn print(&self, object: &Value, lines: impl IntoIterator<Item = String>) -> Result<()> {
        match self.console.print(object, lines) {
            // Nobody reads the output, but the other files must be uploaded.
            Err(CliError::StdoutClosed) => Ok(()),
            printed => printed,
        }
    }

    fn object(&self, at: usize) -> Value {
        let (item, verdict) = (&self.items[at], &self.verdicts[at]);
        let mut object = json!(verdict.stored);
        object["file"] = json!(item.name);
        object["line"] = json!(item.line);
        object["outcome"] = json!(verdict.outcome.name());
        object["reason"] = json!(verdict.reason);
        object
    }

    fn line(&self, at: usize) -> String {
        let (item, verdict) = (&self.items[at], &self.verdicts[at]);
        let mut line = format!("{:14}  ", verdict.outcome.name());
        line.extend(verdict.stored.as_ref().map(|it| format!("{}  ", it.evidence_id)));
        line.push_str(&item.name);
        if let Some(reason) = &verdict.reason {
            line.extend(item.line.map(|it| format!(" (line {it})")));
            line.extend([": ", reason]);
        }
        printable::line(&line)
    }

    fn write(&self) -> Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        let output = OutputFile::begin(path, Existing::Replace)?;
        self.write_table(output.writer()?).map_err(|it| output.error(it))?;
        Ok(output.publish()?)
    }

    fn write_table(&self, file: File) -> io::Result<()> {
        let mut file = BufWriter::new(file);
        write!(file, "{BYTE_ORDER_MARK}{}\r\n", COLUMNS.join(","))?;
        for object in (0..self.items.len()).map(|at| self.object(at)) {
            write!(file, "{}\r\n", COLUMNS.map(|name| cell(&object[name])).join(","))?;
        }
        file.into_inner()?.sync_all()
    }
}

impl Drop for Report<'_> {
    fn drop(&mut self) {
        if !self.is_closed
            && let Err(error) = self.close()
        {
            self.console.report(&error);
        }
    }
}

fn text_of(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(text_of).collect::<Vec<_>>().join("; "),
        other => other.to_string(),
    }
}

/// Quotes a value as RFC 4180 says, and keeps a spreadsheet from running it as a formula.
fn cell(value: &Value) -> String {
    let mut text = printable::line(&text_of(value));
    if text.starts_with(['=', '+', '-', '@']) {
        text.insert(0, '\'');
    }
    if text.contains([',', ';', '"']) { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}
