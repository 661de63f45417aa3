//! Executes or previews the lines of a plan.

use std::collections::VecDeque;

use async_trait::async_trait;
use custos_core::{
    ErrorKind, LogIndex, Rejection,
    records::{Record, RecordKind, RecordsCommand, Revision},
};
use custos_ledger::preview::{Preview, PreviewImport, Verdict};
use futures::{
    StreamExt,
    stream::{self, BoxStream},
};

use super::{
    Difference, Fault, ImportKind, Planned, Step,
    earlier::{Earlier, Names},
    step,
};

/// Records that are requested in parallel, ahead of the current line.
const LOOKUPS_AHEAD: usize = 16;
/// Lines of one request of a preview. There must be room for the seven ancestors of each unit.
const PREVIEW_LINES: usize = 100;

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

    /// Returns a verdict for each command, and changes nothing.
    async fn preview(&self, query: PreviewImport) -> Result<Preview, Self::Error>;
}

/// Whether an import changes anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// The ledger only tells the outcomes, which then have no entries of the custody log.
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
        differences: Vec<Difference>,
        /// The entry that records the change.
        entry: Option<LogIndex>,
    },
    /// A second administrator must approve it.
    Proposed {
        /// The columns that differ, if the record exists.
        differences: Vec<Difference>,
        /// ID of the pending change, and the entry that records the proposal.
        change: Option<(String, LogIndex)>,
        /// In a preview, why the approval would be rejected.
        obstacle: Option<Rejection>,
    },
    /// The record already has these values.
    Same,
    /// The line cannot be imported, so no command was sent.
    Cannot(Fault),
    /// The cluster rejected the line.
    Rejected(E),
    /// The cluster would reject the line.
    WouldBeRejected(Rejection),
}

impl<E> Outcome<E> {
    /// Returns the outcome of a step whose commands, if it has any, have taken effect.
    fn of(step: Step, entry: Option<LogIndex>) -> Self {
        match step {
            Step::Add(_) => Self::Added(entry),
            Step::Change { differences, .. } => Self::Changed { differences, entry },
            Step::Same => Self::Same,
            Step::Cannot(fault) => Self::Cannot(fault),
        }
    }

    fn proposed(
        step: Step,
        change: Option<(String, LogIndex)>,
        obstacle: Option<Rejection>,
    ) -> Self {
        let differences = match step {
            Step::Change { differences, .. } => differences,
            _ => Vec::new(),
        };
        Self::Proposed { differences, change, obstacle }
    }
}

/// A line with its outcome.
type Handled<'a, E> = (&'a Planned, Result<Outcome<E>, E>);

/// The record of a line, if it exists.
type Lookup<E> = Result<Option<Revision>, E>;

/// A running import. It changes nothing between two calls of [`next_line`](Self::next_line).
pub struct Importer<'a, R: Records> {
    records: &'a R,
    reason: &'a str,
    mode: Mode,
    lookups: BoxStream<'a, (&'a Planned, Lookup<R::Error>)>,
    /// Lines of a preview that are not returned yet.
    previewed: VecDeque<Handled<'a, R::Error>>,
    earlier: Earlier,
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
        Self {
            records,
            reason,
            mode,
            lookups,
            previewed: VecDeque::new(),
            earlier: Earlier::default(),
        }
    }

    /// Handles the next line, or returns `None` after the last one. An error would hit the other
    /// lines too, so the caller should stop.
    pub async fn next_line(&mut self) -> Option<Handled<'a, R::Error>> {
        let (line, outcome) = match self.mode {
            Mode::Execute => {
                let (line, existing) = self.lookups.next().await?;
                (line, execute(self.records, line, existing, self.reason).await)
            }
            Mode::Preview => {
                if self.previewed.is_empty()
                    && let Err((line, error)) = self.preview_more().await
                {
                    return Some((line, Err(error)));
                }
                self.previewed.pop_front()?
            }
        };
        let outcome = match outcome {
            Err(error) if is_about_the_line(R::kind(&error)) => Ok(Outcome::Rejected(error)),
            other => other,
        };
        Some((line, outcome))
    }

    async fn preview_more(&mut self) -> Result<(), (&'a Planned, R::Error)> {
        let mut lines = Vec::new();
        while lines.len() < PREVIEW_LINES
            && let Some((line, existing)) = self.lookups.next().await
        {
            let existing = match existing {
                Err(error) if !is_about_the_line(R::kind(&error)) => return Err((line, error)),
                other => other.map(|found| found.map(|it| it.record)),
            };
            let planned = |it: Option<Record>| {
                (Names::of(line, it.as_ref()), step(line, it.as_ref(), self.reason))
            };
            lines.push((line, existing.map(planned)));
        }
        let steps = || lines.iter().filter_map(|(_, it)| it.as_ref().ok());
        let mut commands = self.earlier.needed_by(steps().map(|it| &it.0).collect());
        let repeated = commands.len();
        commands.extend(steps().flat_map(|it| it.1.commands()).cloned());
        let mut verdicts = Vec::new();
        if commands.len() > repeated {
            let preview = self.records.preview(PreviewImport { commands }).await;
            verdicts = preview.map_err(|error| (lines[0].0, error))?.verdicts;
        }
        let mut verdicts = verdicts.into_iter().skip(repeated);
        for (line, planned) in lines {
            let outcome = planned.map(|(names, step)| {
                let own = verdicts.by_ref().take(step.commands().len());
                let verdict =
                    own.reduce(|first, next| if first.rejection.is_some() { first } else { next });
                if verdict.as_ref().is_some_and(|it| it.rejection.is_none()) {
                    self.earlier.add(names, step.commands().to_vec());
                }
                match verdict.unwrap_or_default() {
                    Verdict { proposed: true, rejection } => {
                        Outcome::proposed(step, None, rejection)
                    }
                    Verdict { rejection: Some(it), .. } => Outcome::WouldBeRejected(it),
                    Verdict { .. } => Outcome::of(step, None),
                }
            });
            self.previewed.push_back((line, outcome));
        }
        Ok(())
    }
}

async fn execute<R: Records>(
    records: &R,
    line: &Planned,
    existing: Lookup<R::Error>,
    reason: &str,
) -> Result<Outcome<R::Error>, R::Error> {
    let (mut current, mut last_entry) = (existing?, None);
    let step = step(line, current.as_ref().map(|it| &it.record), reason);
    for command in step.commands() {
        let (entry, revision) = records.execute(command.clone(), current.as_ref()).await?;
        (current, last_entry) = (revision, Some(entry));
    }
    Ok(match current.map(|it| it.record).zip(last_entry) {
        Some((Record::Change(change), entry)) => {
            Outcome::proposed(step, Some((change.id, entry)), None)
        }
        _ => Outcome::of(step, last_entry),
    })
}

async fn find<R: Records>(records: &R, kind: RecordKind, id: &str) -> Lookup<R::Error> {
    match records.get(kind, id).await {
        Err(error) if R::kind(&error) == ErrorKind::NotFound => Ok(None),
        // The ledger rejects a new ID that only looks like that of a record.
        found => found.map(|it| Some(it).filter(|it| it.record.id() == id)),
    }
}

/// Returns whether the other lines can still be imported.
fn is_about_the_line(kind: ErrorKind) -> bool {
    kind.is_rejection() || matches!(kind, ErrorKind::Invalid | ErrorKind::NotFound)
}
