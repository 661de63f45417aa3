//! Executes or previews the lines of a plan.

use std::collections::HashMap;

use async_trait::async_trait;
use custos_core::{
    ErrorKind, LogIndex,
    records::{Record, RecordKind, RecordsCommand, Revision},
};
use futures::{
    StreamExt,
    stream::{self, BoxStream},
};

use super::{Fault, ImportKind, Planned, Reference, Step, step};

/// Records that are requested in parallel, ahead of the current line.
const LOOKUPS_AHEAD: usize = 16;

/// The records of a cluster, as the person who imports may read and change them.
#[async_trait]
pub trait Records: Sync {
    /// Why a call failed.
    type Error: Send;

    /// Returns the class of a failure.
    fn kind(error: &Self::Error) -> ErrorKind;

    /// Returns the current revision of a directory entry or a case, or fails with `NotFound`.
    async fn get(&self, kind: RecordKind, id: &str) -> Result<Revision, Self::Error>;

    /// Executes the command of a [`Step`], unless the record has changed since `base`. Returns the
    /// entry of the custody log, and the record or the proposed change.
    async fn execute(
        &self,
        command: RecordsCommand,
        base: Option<&Revision>,
    ) -> Result<(LogIndex, Option<Revision>), Self::Error>;
}

/// Whether an import changes anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// It only predicts the outcomes, which then have no entries of the custody log.
    Preview,
    /// It executes the commands.
    Execute,
}

/// Outcome of a line.
#[derive(Debug)]
pub enum Outcome<E> {
    /// The record is new.
    Added(Option<LogIndex>),
    /// The record had other values.
    Changed {
        /// The columns that differed.
        columns: Vec<&'static str>,
        /// The entry that records the change.
        entry: Option<LogIndex>,
    },
    /// A second administrator must approve it.
    Proposed {
        /// ID of the pending change.
        change: String,
        /// The entry that records the proposal.
        entry: LogIndex,
    },
    /// The record already has these values.
    Same,
    /// The line cannot be imported, so no command was sent.
    Cannot(Fault),
    /// The cluster rejected the line.
    Rejected(E),
}

/// The record of a line, if it exists.
type Lookup<E> = Result<Option<Revision>, E>;

/// A running import. It changes nothing between two calls of [`next_line`](Self::next_line).
pub struct Importer<'a, R: Records> {
    records: &'a R,
    reason: &'a str,
    mode: Mode,
    lookups: BoxStream<'a, (&'a Planned, Lookup<R::Error>)>,
    /// Whether a record exists, or will exist after the previous lines.
    known: HashMap<(RecordKind, &'a str), bool>,
}

impl<'a, R: Records> Importer<'a, R> {
    /// `lines` are those of a plan without faults. `reason` is the reason for changing a case.
    pub fn new(
        records: &'a R,
        kind: ImportKind,
        lines: &'a [Planned],
        reason: &'a str,
        mode: Mode,
    ) -> Self {
        let kind = kind.record_kind();
        let look_up =
            move |line: &'a Planned| async move { (line, find(records, kind, &line.id).await) };
        let lookups = stream::iter(lines).map(look_up).buffered(LOOKUPS_AHEAD).boxed();
        let known = lines.iter().map(|line| ((kind, line.id.as_str()), true)).collect();
        Self { records, reason, mode, lookups, known }
    }

    /// Handles the next line, or returns `None` after the last one. An error would hit the other
    /// lines too, so the caller should stop.
    pub async fn next_line(
        &mut self,
    ) -> Option<(&'a Planned, Result<Outcome<R::Error>, R::Error>)> {
        let (line, existing) = self.lookups.next().await?;
        let outcome = match self.handle(line, existing).await {
            Err(error) if is_about_the_line(R::kind(&error)) => Ok(Outcome::Rejected(error)),
            other => other,
        };
        Some((line, outcome))
    }

    async fn handle(
        &mut self,
        line: &'a Planned,
        existing: Lookup<R::Error>,
    ) -> Result<Outcome<R::Error>, R::Error> {
        let existing = existing?;
        let record = existing.as_ref().map(|it| &it.record);
        let (command, columns) = match step(line, record, self.reason) {
            Step::Add(command) => (command, None),
            Step::Change { command, columns } => (command, Some(columns)),
            Step::Same => return Ok(Outcome::Same),
            Step::Cannot(fault) => return Ok(Outcome::Cannot(fault)),
        };
        let entry = match self.mode {
            Mode::Preview => match self.missing_reference(line).await? {
                Some(fault) => return Ok(Outcome::Cannot(fault)),
                None => None,
            },
            Mode::Execute => {
                let (entry, revision) = self.records.execute(command, existing.as_ref()).await?;
                if let Some(Record::Change(change)) = revision.map(|it| it.record) {
                    return Ok(Outcome::Proposed { change: change.id, entry });
                }
                Some(entry)
            }
        };
        Ok(columns.map_or(Outcome::Added(entry), |columns| Outcome::Changed { columns, entry }))
    }

    async fn missing_reference(&mut self, line: &'a Planned) -> Result<Option<Fault>, R::Error> {
        for Reference { column, kind, id } in &line.references {
            let name = (*kind, id.as_str());
            if !self.known.contains_key(&name) {
                self.known.insert(name, find(self.records, *kind, id).await?.is_some());
            }
            if !self.known[&name] {
                let reason = format!("{kind} {id} does not exist");
                return Ok(Some(Fault::new(line.line, Some(column), reason)));
            }
        }
        Ok(None)
    }
}

async fn find<R: Records>(records: &R, kind: RecordKind, id: &str) -> Lookup<R::Error> {
    match records.get(kind, id).await {
        Err(error) if R::kind(&error) == ErrorKind::NotFound => Ok(None),
        found => found.map(Some),
    }
}

/// Returns whether the other lines can still be imported.
fn is_about_the_line(kind: ErrorKind) -> bool {
    kind.is_rejection() || matches!(kind, ErrorKind::Invalid | ErrorKind::NotFound)
}
