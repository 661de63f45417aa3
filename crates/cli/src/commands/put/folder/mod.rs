//! Uploads a folder, and accounts for each of its files and each line of its table.
//!
//! `plan` lists the folder and matches it with the table. `journal` remembers what is sealed, so that
//! a repeated command neither reads those files again nor stores them with another description.
//! `report` shows what became of each item.

mod journal;
mod plan;
mod report;

use std::{
    collections::BTreeSet,
    fs::File,
    path::{Path, PathBuf},
};

use custos_core::{ErrorKind, reference::Reference};
use custos_gateway_client::{Client, ClientError, PutEvent, blake3_of_file};
use futures::{StreamExt, stream};
use tokio::{sync::Semaphore, task::spawn_blocking};

use self::{
    journal::{Journal, Stamp, Step},
    plan::{Described, Item},
    report::{Outcome, Report, Stored, Verdict},
};
use super::{Job, Uploader, receipt_file, retry_text};
use crate::{
    args::PutArgs,
    commands::Session,
    error::{CliError, Result},
    input_file,
    output::Console,
};

/// After so many files in a row have found the store unavailable or full, the rest would, too.
const STORE_FAILURES_MAX: u32 = 16;
/// Files that are compared with their listed hashes at once.
const HASHING_MAX: usize = 4;

pub(super) async fn run<'a>(
    args: &PutArgs,
    folder: &Path,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    check_options(args)?;
    let report_path = report_path(args);
    report_path.as_deref().map(report::check_replaceable).transpose()?;
    let items = plan::make(args, folder, report_path.as_deref(), console).await?;
    if args.folder.dry_run {
        let report = Report::begin(console, &items, args.folder.report.clone())?;
        report.preview()?;
        match connect() {
            Ok(session) => session.warn_of_unknown(references(&items)).await,
            Err(error) => console.warn(&format!("the references were not checked: {error}")),
        }
        return report.finish();
    }
    let session = &connect()?;
    let journal = Journal::open(report_path.as_deref())?;
    let mut report = Report::begin(console, &items, report_path)?;
    console.set_consequence("some files are not sealed yet; the same command continues");
    session.warn_of_unknown(references(&items)).await;

    let files: Vec<_> = items
        .iter()
        .enumerate()
        .filter_map(|(at, it)| Some((at, it.plan.as_ref().ok()?)))
        .collect();
    let paths: Vec<_> = files.iter().map(|(_, it)| it.path.clone()).collect();
    let uploader = Uploader::new(session, args, &paths);
    let mover = &Mover { args, uploader, journal, hashing: Semaphore::new(HASHING_MAX) };
    let bar = console.progress().count("files", files.len());
    let puts = stream::iter(files).map(|(at, file)| async move { (at, mover.put(file).await) });
    let mut puts = puts.buffer_unordered(mover.uploader.window.files_in_progress());
    let mut store_failures = 0;
    while let Some((at, put)) = puts.next().await {
        bar.advance();
        let verdict = match put {
            Ok(verdict) => {
                store_failures = 0;
                verdict
            }
            Err(error) => {
                store_failures += weight_of(&error);
                if store_failures >= STORE_FAILURES_MAX {
                    return Err(error.with_advice("the same command continues"));
                }
                Verdict::failed(&error)
            }
        };
        report.record(at, verdict)?;
    }
    drop(bar);
    report.finish()
}

fn check_options(args: &PutArgs) -> Result<()> {
    let (argument, reason) = if args.again {
        ("--again", "is not for a folder, because its upload could not be resumed; name the files")
    } else if args.receipt.as_ref().is_some_and(|it| !it.is_dir()) {
        ("--receipt", "must be an existing directory for a folder")
    } else {
        return Ok(());
    };
    Err(CliError::Argument { argument, reason: reason.to_owned() })
}

/// The default is in the current directory, because an old archive is often read-only.
fn report_path(args: &PutArgs) -> Option<PathBuf> {
    let table = args.folder.table.as_deref().and_then(Path::file_name);
    args.folder.report.clone().or_else(|| Some(Path::new(table?).with_extension("report.csv")))
}

/// Returns how much an error counts towards [`STORE_FAILURES_MAX`].
fn weight_of(error: &CliError) -> u32 {
    match error {
        CliError::Client(ClientError::Connect { .. } | ClientError::Untrusted { .. })
        | CliError::Output(_) => STORE_FAILURES_MAX,
        CliError::Client(ClientError::Server(_)) => {
            (error.kind().is_retryable() || error.field() == Some("quota")).into()
        }
        _ => 0,
    }
}

fn references(items: &[Item]) -> Vec<Reference> {
    let files = items.iter().filter_map(|it| it.plan.as_ref().ok());
    let descriptors = files.filter_map(|it| it.fields.clone().into_descriptor().ok());
    let mut seen = BTreeSet::new();
    let all = descriptors.flat_map(|it| Reference::all_of(&it));
    all.filter(|it| seen.insert((it.kind.name(), it.text.clone()))).collect()
}

struct Mover<'s, 'a> {
    args: &'s PutArgs,
    uploader: Uploader<'s, 'a>,
    journal: Journal,
    hashing: Semaphore,
}

impl Mover<'_, '_> {
    async fn put(&self, file: &Described) -> Result<Verdict> {
        let (session, stamp) = (self.uploader.session, Stamp::of(file)?);
        if let Some(verdict) = self.sealed_earlier(&file.path, &stamp).await? {
            return Ok(verdict);
        }
        self.compare_hashes(file).await?;
        let job = Job::new(self.args, &file.fields, &file.path, session.console)?;
        let (progress, journal) = (session.console.progress(), &self.journal);
        let on_event = |event| match event {
            // If the journal cannot be written, the line of the seal reports it.
            PutEvent::Opened { evidence_id, .. } => {
                drop(journal.add(&stamp, evidence_id, Step::Opened))
            }
            PutEvent::Durable(_) => {}
            PutEvent::Retrying { error, pause } => {
                progress.note(&format!("{}: {}", file.path.display(), retry_text(&error, pause)));
            }
        };
        let upload = async |client: &Client, _| job.send(client, on_event).await;
        let report = self.uploader.admit(&job, upload).await?;
        let receipt = &report.receipt;
        journal.add(&stamp, receipt.evidence_id, Step::Sealed)?;
        if let Some(target) = &job.receipt {
            receipt_file::write(session, target, &report, job.read_back.as_deref()).await?;
        }
        let outcome = if receipt.already_sealed { Outcome::AlreadySealed } else { Outcome::Sealed };
        Ok(Verdict::stored(outcome, Stored::from(receipt)))
    }

    /// The store must confirm what the journal says, which can be from a trial with another cluster.
    async fn sealed_earlier(&self, path: &Path, stamp: &Stamp) -> Result<Option<Verdict>> {
        let Some((line, is_described_alike)) = self.journal.find(stamp) else { return Ok(None) };
        let id = line.evidence_id;
        let lacks_receipt = |it: &PathBuf| !it.join(format!("{id}.receipt")).exists();
        if is_described_alike && self.args.receipt.as_ref().is_some_and(lacks_receipt) {
            return Ok(None);
        }
        let evidence = match self.uploader.session.client.evidence(id).await {
            Ok(evidence) => evidence,
            // With the same description, the upload finds the evidence, too.
            Err(error) if is_described_alike || error.kind() == ErrorKind::NotFound => {
                return Ok(None);
            }
            Err(error) => return Err(CliError::from(error).about_evidence(id)),
        };
        if line.step == Step::Opened {
            let path = path.to_owned();
            let hash = spawn_blocking(move || blake3_of_file(&path)).await;
            if hash.expect("hashing does not panic")? != evidence.blake3 {
                return Ok(None);
            }
        }
        let mut verdict = Verdict::stored(Outcome::AlreadySealed, Stored::from(&evidence));
        if !is_described_alike {
            let advice =
                "was sealed with another description, which stays; see `custos evidence update`";
            verdict.reason = Some(advice.to_owned());
        }
        Ok(Some(verdict))
    }

    /// Reads the file before its upload, because a seal cannot be undone.
    async fn compare_hashes(&self, file: &Described) -> Result<()> {
        if file.checksums.is_empty() {
            return Ok(());
        }
        let _turn = self.hashing.acquire().await.expect("never closed");
        let (path, checksums) = (file.path.clone(), file.checksums.clone());
        let compare = move || match File::open(&path).and_then(|it| checksums.mismatch(it)) {
            Ok(None) => Ok(()),
            Ok(Some(reason)) => Err(CliError::OtherChecksum { path, reason }),
            Err(error) => Err(input_file::invalid(&path, error.to_string())),
        };
        spawn_blocking(compare).await.expect("hashing does not panic")
    }
}
