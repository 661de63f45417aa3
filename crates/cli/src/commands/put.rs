mod connections;
mod folder;
mod receipt_file;
mod window;

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_core::{
    Descriptor, ErrorKind, LogIndex, Receipt, RejectionCode, limits::EVIDENCE_BYTES_MAX,
    reference::Reference, text,
};
use custos_gateway_client::{
    Client, ClientError, PutEvent, PutOptions, PutReport, random_upload_key,
};
use custos_station::local::writers::Writers;
use custos_wire::v1::MergeScope;
use futures::{StreamExt, stream};
use serde::Serialize;
use tokio::time::{sleep, timeout};

use self::{connections::Connections, window::Window};
use super::Session;
use crate::{
    args::PutArgs,
    descriptor::{DescriptorFields, readable_path},
    error::{CliError, Result, severity},
    output::Console,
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

impl Job {
    fn new(
        args: &PutArgs,
        fields: &DescriptorFields,
        path: &Path,
        console: &Console,
    ) -> Result<Self> {
        let (descriptor, warning) = fields.for_file(path)?;
        descriptor.check()?;
        if let Some(warning) = warning {
            console.warn(&warning);
        }
        // Only the uploader of evidence can have it read back.
        let scope =
            if args.read_back.is_some() { MergeScope::Uploader } else { MergeScope::Recorder };
        let mut options = PutOptions::new(descriptor);
        options.merge = (!args.again).then_some(scope);
        options.settle = args.settle;
        options.former_descriptor = Some(fields.as_first_released(path)?);
        options.details = fields.details()?;
        options.details.check(&options.descriptor)?;
        options.profile = args.profile;
        options.retry_for = args.retry_for;
        options.upload_key = args.again.then(random_upload_key);
        options.sign_receipt = args.receipt.is_some() && args.read_back.is_none();
        let (receipt, read_back) = (args.receipt.clone(), args.read_back.clone());
        Ok(Self { path: path.to_owned(), options, receipt, read_back })
    }

    async fn send(
        &self,
        client: &Client,
        on_event: impl FnMut(PutEvent) + Send,
    ) -> Result<PutReport> {
        let report = client.put_file(&self.path, self.options.clone(), on_event).await;
        report.map_err(name_the_option)
    }
}

/// What the uploads of one command share.
struct Uploader<'s, 'a> {
    session: &'s Session<'a>,
    writers: Writers,
    window: Window,
    connections: Connections,
}

impl<'s, 'a> Uploader<'s, 'a> {
    fn new(session: &'s Session<'a>, args: &PutArgs, files: &[PathBuf]) -> Self {
        let writers = if args.settle.is_zero() { Writers::default() } else { Writers::find(files) };
        Self {
            session,
            writers,
            window: Window::new(args.jobs, files.len()),
            connections: Connections::new(session),
        }
    }

    /// Calls `upload` with a connection and the size of the file, when it is complete and has its turn.
    async fn admit(
        &self,
        job: &Job,
        upload: impl AsyncFn(&Client, u64) -> Result<PutReport>,
    ) -> Result<PutReport> {
        let when_complete = async || {
            if self.writers.of(&job.path).is_some() {
                sleep(job.options.settle).await;
            }
            if let Some(writer) = self.writers.of(&job.path) {
                return Err(CliError::StillWritten { path: job.path.clone(), writer });
            }
            let size = file_size(&job.path)?;
            let place = self.connections.place(self.session, size)?;
            upload(&place.client, size).await
        };
        self.window.run(file_size(&job.path)?, when_complete).await
    }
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
    if let [folder] = &args.files[..]
        && folder.is_dir()
    {
        return folder::run(args, folder, console, connect).await;
    }
    if let Some(argument) = args.folder.first_given() {
        let reason = match &args.files[..] {
            [other] => format!("needs a folder, and {} is none", other.display()),
            _ => "needs one folder instead of several files".to_owned(),
        };
        return Err(CliError::Argument { argument, reason });
    }
    let jobs = prepare(args, console)?;
    receipt_file::check(args).await?;
    let session = &connect()?;
    let uploader = &Uploader::new(session, args, &args.files);
    console.set_consequence(if args.again {
        "files that are not listed may not be sealed"
    } else {
        "files that are not listed may not be sealed, and receipt files can be missing; the same \
         command completes them"
    });
    let (mut failed, mut last_seal) = (Vec::new(), None);
    // One task is enough: the connection and the threads that read files do the work.
    let puts = stream::iter(&jobs).map(|job| async move { (job, put(uploader, job).await) });
    let mut puts = puts.buffer_unordered(uploader.window.files_in_progress());
    while let Some((job, put)) = puts.next().await {
        last_seal = last_seal.max(put.as_ref().ok().map(|it| it.report.receipt.log_index));
        match put {
            Ok(mut sealed) => match sealed.print() {
                // Nobody reads the receipts, but the other files must be uploaded.
                Err(CliError::StdoutClosed) => {}
                printed => printed?,
            },
            Err(error) if jobs.len() == 1 => return Err(error.about_file(&job.path)),
            Err(error) => {
                let error = error.about_file(&job.path);
                console.report(&error);
                failed.push(error.kind());
            }
        }
    }
    if let Some(seal) = last_seal {
        // The files are sealed, so a slow answer is not awaited. All have the same references.
        let _slow = timeout(METADATA_MAX, warn(session, &jobs[0].options.descriptor, seal)).await;
    }
    match failed.iter().copied().max_by_key(|kind| severity(*kind)) {
        None => Ok(()),
        Some(most_severe) => {
            Err(CliError::SomeFailed { failed: failed.len(), total: jobs.len(), most_severe })
        }
    }
}

async fn warn(session: &Session<'_>, descriptor: &Descriptor, seal: LogIndex) {
    session.warn_of_unknown(Reference::all_of(descriptor)).await;
    if session.is_doubtful(seal).await {
        session.console.warn("the time of the seal is doubtful; see `custos cluster clock show`");
    }
}

/// Checks everything that can be checked before the first byte is sent.
fn prepare(args: &PutArgs, console: &Console) -> Result<Vec<Job>> {
    check_distinct(&args.files)?;
    let fields = given_fields(args, args.files.len())?;
    args.files.iter().map(|path| Job::new(args, &fields, path, console)).collect()
}

/// Returns the description that the options give to this number of files.
fn given_fields(args: &PutArgs, files: usize) -> Result<DescriptorFields> {
    let fields =
        DescriptorFields::read_with_details(args.descriptor.as_deref())?.with(&args.described);
    if fields.has_file_name() && files > 1 {
        let reason = "file_name applies to one file only; put the files one by one".to_owned();
        return Err(CliError::Argument { argument: "--descriptor", reason });
    }
    let details = args.details.over(fields.details()?);
    Ok(if details.is_empty() { fields } else { fields.with(&details) })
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
async fn put<'a>(uploader: &Uploader<'_, 'a>, job: &Job) -> Result<SealedFile<'a>> {
    let (session, name) = (uploader.session, readable_path(&job.path));
    let upload = async |client: &Client, size| {
        let transfer = session.console.progress().begin(&name, size);
        job.send(client, |event| show(&transfer, event)).await.inspect(|_| transfer.finish())
    };
    let report = uploader.admit(job, upload).await?;
    let evidence_id = report.receipt.evidence_id;
    let console = session.console;
    let mut sealed =
        SealedFile { console, file: name, report, unassigned: None, is_printed: false };
    // The evidence is sealed, so a failure to read it is not a failure of the upload.
    let evidence = timeout(METADATA_MAX, session.client.evidence(evidence_id)).await;
    sealed.unassigned = evidence.ok().and_then(Result::ok).and_then(|it| it.unassigned());
    if let Some(target) = &job.receipt {
        receipt_file::write(session, target, &sealed.report, job.read_back.as_deref()).await?;
    }
    Ok(sealed)
}

/// Adds the way out to an error about an earlier upload of the file.
fn name_the_option(error: ClientError) -> CliError {
    let is_other_content = matches!(error, ClientError::OtherContent { .. });
    let error = CliError::from(error);
    let has_ended = matches!(
        error.code(),
        Some(RejectionCode::EvidenceDestroyed | RejectionCode::UploadAborted)
    );
    match is_other_content || has_ended {
        true => error.with_advice("--again stores the file as new evidence"),
        false => error,
    }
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
        let reason = "is a directory; put it with a command of its own".to_owned();
        return Err(CliError::InputFile { path, reason });
    }
    if metadata.len() > EVIDENCE_BYTES_MAX {
        let [size, max] = [metadata.len(), EVIDENCE_BYTES_MAX].map(text::exact_size);
        let reason =
            format!("has {size}; evidence can have at most {max}, so divide it into segments");
        return Err(CliError::InputFile { path, reason });
    }
    Ok(metadata.len())
}

fn show(transfer: &Transfer, event: PutEvent) {
    match event {
        PutEvent::Opened { durable, .. } => transfer.resume_at(durable),
        PutEvent::Durable(offset) => transfer.advance_to(offset),
        PutEvent::Retrying { error, pause } => transfer.wait(&retry_text(&error, pause)),
    }
}

fn retry_text(error: &ClientError, pause: Duration) -> String {
    let what = match error.kind() {
        ErrorKind::Exhausted => "the store is full or busy",
        ErrorKind::Unknown => "unknown outcome",
        _ => "unavailable",
    };
    format!("{what}: {error}; retrying in {}", text::seconds(pause))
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

    use custos_core::{Blake3Hash, EvidenceId, Sha256Hash, Timestamp};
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
