use std::{
    collections::HashMap,
    io::Write,
    mem,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_client::{ClientError, PutEvent, PutOptions, PutReport, random_upload_key};
use custos_core::{ErrorKind, Receipt, limits::UPLOADS_WITHOUT_RESERVATION_MAX, text};
use custos_verify::Invalid;
use futures::{StreamExt, stream};
use serde::Serialize;
use tokio::time::timeout;

use super::Session;
use crate::{
    args::PutArgs,
    descriptor::DescriptorFields,
    error::{CliError, Result, severity},
    output::Console,
    output_file::{Existing, OutputFile},
    printable,
    progress::Transfer,
    table,
};

/// Longest wait for the metadata of sealed evidence. Its receipt must not be delayed longer.
const METADATA_MAX: Duration = Duration::from_secs(5);

/// A file to upload.
#[derive(Debug)]
struct Job {
    path: PathBuf,
    options: PutOptions,
    /// File or directory for the signed receipt.
    receipt: Option<PathBuf>,
    /// Address of the gateway that reads the evidence back.
    read_back: Option<String>,
}

/// A sealed file. If an interrupt drops it while its metadata is read, it still prints its receipt.
struct SealedFile<'a> {
    console: &'a Console,
    file: String,
    report: PutReport,
    /// Whether the evidence belongs to no case; `None` if that was not read.
    unassigned: Option<bool>,
    is_printed: bool,
}

/// Output of `put` for a file.
#[derive(Serialize)]
struct PutObject<'a> {
    file: &'a str,
    #[serde(flatten)]
    receipt: &'a Receipt,
    /// Whether the evidence belongs to no case; `None` if that cannot be read.
    unassigned: Option<bool>,
    empty: bool,
    resumed_from: u64,
    retries: u32,
}

/// Uploads all files, several in parallel. A failure does not stop the others.
pub(super) async fn run<'a>(
    args: &PutArgs,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    let jobs = prepare(args, console)?;
    let session = &connect()?;
    console.set_consequence(if args.again {
        "files that are not listed may not be sealed"
    } else {
        "files that are not listed may not be sealed, and receipt files can be missing; the same \
         command completes them"
    });
    let (mut pending, mut parallel) = (jobs.iter().collect::<Vec<_>>(), args.jobs);
    let mut failed = Vec::new();
    while !pending.is_empty() {
        // One task is enough: the connection and the threads that read files do the work.
        let puts = stream::iter(mem::take(&mut pending));
        let puts = puts.map(|job| async move { (job, put(session, job).await) });
        let mut puts = puts.buffer_unordered(parallel.into());
        let reserves_quota = parallel > UPLOADS_WITHOUT_RESERVATION_MAX;
        while let Some((job, put)) = puts.next().await {
            match put {
                Ok(mut sealed) => match sealed.print() {
                    // Nobody reads the receipts, but the other files must be uploaded.
                    Err(CliError::StdoutClosed) => {}
                    printed => printed?,
                },
                Err(error) if jobs.len() == 1 => return Err(error.about_file(&job.path)),
                // The quota can be enough with fewer open uploads.
                Err(error) if reserves_quota && error.field() == Some("quota") => pending.push(job),
                Err(error) => {
                    let error = error.about_file(&job.path);
                    console.report(&error);
                    failed.push(error.kind());
                }
            }
        }
        parallel = UPLOADS_WITHOUT_RESERVATION_MAX;
    }
    match failed.iter().copied().max_by_key(|kind| severity(*kind)) {
        None => Ok(()),
        Some(most_severe) => {
            Err(CliError::SomeFailed { failed: failed.len(), total: jobs.len(), most_severe })
        }
    }
}

/// Checks everything that can be checked before the first byte is sent.
fn prepare(args: &PutArgs, console: &Console) -> Result<Vec<Job>> {
    check_distinct(&args.files)?;
    let fields = DescriptorFields::read(args.descriptor.as_deref())?.with(&args.described);
    if fields.has_file_name() && args.files.len() > 1 {
        let reason = "file_name applies to one file only; put the files one by one".to_owned();
        return Err(CliError::Argument { argument: "--descriptor", reason });
    }
    if let Some(file) = args.receipt.as_deref().filter(|it| !it.is_dir()) {
        if args.files.len() > 1 {
            let reason = "must be an existing directory for several files".to_owned();
            return Err(CliError::Argument { argument: "--receipt", reason });
        }
        // The file can be the receipt of other evidence, or the evidence itself.
        OutputFile::begin(file, Existing::Keep)?;
    }
    let job = |path: &PathBuf| -> Result<Job> {
        let (descriptor, warning) = fields.clone().for_file(path)?;
        descriptor.check()?;
        if let Some(warning) = warning {
            console.warn(&warning);
        }
        let mut options = PutOptions::new(descriptor);
        options.profile = args.profile;
        options.retry_for = args.retry_for;
        options.upload_key = args.again.then(random_upload_key);
        options.sign_receipt = args.receipt.is_some() && args.read_back.is_none();
        let (receipt, read_back) = (args.receipt.clone(), args.read_back.clone());
        Ok(Job { path: path.clone(), options, receipt, read_back })
    };
    args.files.iter().map(job).collect()
}

/// Rejects duplicates, because both uploads would have the same key and interrupt each other.
fn check_distinct(files: &[PathBuf]) -> Result<()> {
    let mut seen: HashMap<PathBuf, &PathBuf> = HashMap::new();
    for path in files {
        // If the path is invalid, the upload reports it.
        let Ok(resolved) = path.canonicalize() else { continue };
        if let Some(first) = seen.insert(resolved, path) {
            let reason = format!("{} and {} are the same file", first.display(), path.display());
            return Err(CliError::Argument { argument: "FILE", reason });
        }
    }
    Ok(())
}

/// Uploads a file, and reads whether the evidence is unassigned.
async fn put<'a>(session: &Session<'a>, job: &Job) -> Result<SealedFile<'a>> {
    let size = file_size(&job.path)?;
    let name = job.path.display().to_string();
    let transfer = session.console.progress().begin(&name, size);
    let on_event = |event| show(&transfer, event);
    let report = session.client.put_file(&job.path, job.options.clone(), on_event).await?;
    transfer.finish();
    let evidence_id = report.receipt.evidence_id;
    let console = session.console;
    let mut sealed =
        SealedFile { console, file: name, report, unassigned: None, is_printed: false };
    // The evidence is sealed, so a failure to read it is not a failure of the upload.
    let evidence = timeout(METADATA_MAX, session.client.evidence(evidence_id)).await;
    sealed.unassigned = evidence.ok().and_then(Result::ok).and_then(|it| it.unassigned());
    if let Some(target) = &job.receipt {
        write_receipt(session, target, &sealed.report, job.read_back.as_deref()).await?;
    }
    Ok(sealed)
}

/// Writes the signed receipt durably, after checking that it is for the uploaded bytes.
async fn write_receipt(
    session: &Session<'_>,
    target: &Path,
    report: &PutReport,
    read_back: Option<&str>,
) -> Result<()> {
    let Receipt { evidence_id, size, blake3, .. } = report.receipt;
    let (text, item) = session.receipt(evidence_id, Some(report), read_back).await?;
    if (item.size, item.content.blake3) != (size, blake3.0) {
        return Err(Invalid("the signed receipt is for other content".to_owned()).into());
    }
    let output = match target.is_dir() {
        true => {
            OutputFile::begin(&target.join(format!("{evidence_id}.receipt")), Existing::Replace)?
        }
        false => OutputFile::begin(target, Existing::Keep)?,
    };
    let mut file = output.writer()?;
    file.write_all(text.as_bytes())
        .and_then(|()| file.sync_all())
        .map_err(|it| output.error(it))?;
    Ok(output.publish()?)
}

impl SealedFile<'_> {
    fn print(&mut self) -> Result<()> {
        self.is_printed = true;
        let Self { console, file, report, unassigned, .. } = self;
        console.print(&object(file, report, *unassigned), lines(file, report, *unassigned))
    }
}

impl Drop for SealedFile<'_> {
    fn drop(&mut self) {
        if !self.is_printed {
            // The program ends with another error.
            let _unwritable = self.print();
        }
    }
}

fn file_size(path: &Path) -> Result<u64> {
    let path = path.to_owned();
    let metadata = match path.metadata() {
        Ok(metadata) => metadata,
        Err(source) => return Err(ClientError::File { path, source }.into()),
    };
    if metadata.is_dir() {
        let reason = "is a directory; name the files in it".to_owned();
        return Err(CliError::InputFile { path, reason });
    }
    Ok(metadata.len())
}

fn show(transfer: &Transfer, event: PutEvent) {
    match event {
        PutEvent::Opened { durable, .. } => transfer.resume_at(durable),
        PutEvent::Durable(offset) => transfer.advance_to(offset),
        PutEvent::Retrying { error, pause } => {
            let what = match error.kind() {
                ErrorKind::Exhausted => "the store is full or busy",
                ErrorKind::Unknown => "unknown outcome",
                _ => "unavailable",
            };
            let pause = text::seconds(pause);
            transfer.wait(&format!("{what}: {error}; retrying in {pause}"));
        }
    }
}

fn object<'a>(file: &'a str, report: &'a PutReport, unassigned: Option<bool>) -> PutObject<'a> {
    let PutReport { receipt, resumed_from, retries, .. } = report;
    PutObject {
        file,
        receipt,
        unassigned,
        empty: receipt.size == 0,
        resumed_from: *resumed_from,
        retries: *retries,
    }
}

fn lines(file: &str, report: &PutReport, unassigned: Option<bool>) -> Vec<String> {
    let receipt = &report.receipt;
    let mut fields = vec![
        ("  evidence", receipt.evidence_id.to_string()),
        ("  size", text::exact_size(receipt.size)),
        ("  blake3", receipt.blake3.to_string()),
        ("  sha256", receipt.sha256.to_string()),
        ("  sealed", format!("{}, custody entry {}", receipt.sealed_at, receipt.log_index)),
    ];
    if !receipt.missing_fields.is_empty() {
        fields.push(("  missing", receipt.missing_fields.join(", ")));
    }
    fields.extend(
        receipt.recorder_signature.map(|it| ("  signature", super::show::signature_text(it))),
    );
    if unassigned == Some(true) {
        let note = "belongs to no case; use `custos evidence assign`";
        fields.push(("  unassigned", note.to_owned()));
    }
    if receipt.already_sealed {
        let note = "this file was uploaded before; use --again to create new evidence";
        fields.push(("  note", note.to_owned()));
    } else if report.resumed_from > 0 {
        fields.push(("  resumed", format!("from byte {}", text::grouped(report.resumed_from))));
    }
    let mut lines = vec![printable::line(file)];
    lines.extend(table::fields(&fields));
    lines
}

#[cfg(test)]
mod tests {
    use std::fs;

    use custos_core::{Blake3Hash, EvidenceId, LogIndex, Sha256Hash, Timestamp};
    use serde_json::json;

    use super::*;

    #[test]
    fn duplicate_files_and_directories_are_rejected() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let [path, other, link] = ["a.mp4", "b.mp4", "c.mp4"].map(|name| folder.path().join(name));
        fs::write(&path, "a").expect("written");
        fs::write(&other, "b").expect("written");
        std::os::unix::fs::symlink(&path, &link).expect("linked");
        check_distinct(&[path.clone(), other.clone()]).expect("distinct");
        let error = check_distinct(&[path, other, link]).expect_err("the same file");
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().contains("c.mp4"));
        let error = file_size(folder.path()).expect_err("a directory");
        assert_eq!(error.kind(), ErrorKind::Invalid);
    }

    #[test]
    fn a_receipt_has_the_documented_fields() {
        let receipt = Receipt {
            evidence_id: EvidenceId::from_bytes([0x11; 16]),
            size: 0,
            blake3: Blake3Hash([0xb3; 32]),
            sha256: Sha256Hash([0x5a; 32]),
            sealed_at: Timestamp::from_millis(1_000),
            log_index: LogIndex(7),
            missing_fields: vec!["case".to_owned()],
            already_sealed: false,
            recorder_signature: None,
        };
        let report = PutReport { receipt, resumed_from: 0, retries: 2, signed_receipt: None };
        let object = serde_json::to_value(object("clip.mp4", &report, Some(true))).expect("JSON");
        let expected = json!({
            "file": "clip.mp4",
            "evidence_id": "11111111-1111-1111-1111-111111111111",
            "blake3": "b3".repeat(32),
            "sha256": "5a".repeat(32),
            "size": 0,
            "sealed_at": "1970-01-01T00:00:01.000Z",
            "log_index": 7,
            "missing_fields": ["case"],
            "unassigned": true,
            "empty": true,
            "already_sealed": false,
            "resumed_from": 0,
            "retries": 2,
        });
        assert_eq!(object, expected);
    }
}
