use std::num::NonZeroUsize;

use custos_backup::{BackupError, BackupManifest, Intake, ManifestFile, Pruned, Repository};
use custos_core::{Checkpoint, ClusterStatus, ErrorKind, Timestamp, text};
use custos_gateway_client::{BackupHead, BackupPart, ClientError};
use data_encoding::HEXLOWER;
use serde::Serialize;
use serde_json::json;

use super::Session;
use crate::{
    args::{BackupArgs, BackupCommand},
    error::{CliError, Result},
    output::Console,
    printable,
};

/// Attempts to make a backup if the connection breaks or a stored file is damaged.
const ATTEMPTS_MAX: usize = 5;

/// What was transferred.
#[derive(Debug, Default)]
struct Sent {
    files: u64,
    bytes: u64,
}

/// What the JSON objects of intact backups contain.
#[derive(Serialize)]
struct Content {
    cluster: String,
    taken: Timestamp,
    log_index: u64,
    custody_size: u64,
    custody_root: String,
    files: usize,
    bytes: u64,
}

impl From<&BackupManifest> for Content {
    fn from(manifest: &BackupManifest) -> Self {
        Self {
            cluster: manifest.custody.origin.clone(),
            taken: manifest.taken,
            log_index: manifest.log_index,
            custody_size: manifest.custody.size,
            custody_root: HEXLOWER.encode(&manifest.custody.root),
            files: manifest.files.len(),
            bytes: manifest.bytes(),
        }
    }
}

/// Makes, lists or verifies backups. Only the first needs a cluster.
pub(super) async fn run<'a>(
    args: BackupArgs,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    match args.command {
        Some(BackupCommand::Ls { from }) => ls(&from, console).await,
        Some(BackupCommand::Verify { from, backup }) => {
            verify(&from, backup.as_deref(), console).await
        }
        None => {
            let repository = open(&args.to.unwrap_or_default()).await?;
            make(&connect()?, &repository, args.keep).await
        }
    }
}

async fn open(location: &str) -> Result<Repository> {
    Ok(Repository::open(location.parse()?).await?)
}

async fn make(
    session: &Session<'_>,
    repository: &Repository,
    keep: Option<NonZeroUsize>,
) -> Result<()> {
    // Each location has the backups of one cluster.
    let ClusterStatus { origin, keys, .. } = session.client.cluster_status().await?;
    session.console.set_consequence("the backup is incomplete; the same command resumes it");
    let mut intake = repository.begin(&origin).await?;
    let mut sent = Sent::default();
    let head = receive(session, &mut intake, &mut sent).await?;
    let manifest = intake.publish(manifest_of(&head)).await?;
    let name = manifest.name();
    let pruned = match keep {
        Some(keep) => {
            let pruned = intake.prune(keep.get()).await;
            pruned.map_err(|source| CliError::NotPruned { name: name.to_string(), source })?
        }
        None => Pruned::default(),
    };
    if let Some(oldest) = repository.names().await.unwrap_or_default().first()
        && let Ok(oldest) = repository.manifest(oldest).await
        && oldest.taken.plus_days(keys.backup_days) < manifest.taken
    {
        session.console.warn(&format!(
            "backup {} is older than the {} days of the policy, and can have the keys of evidence \
             that is certified as destroyed; use a lower --keep",
            oldest.name(),
            keys.backup_days
        ));
    }

    #[derive(Serialize)]
    struct Made {
        name: String,
        #[serde(flatten)]
        content: Content,
        recorded_at: custos_core::LogIndex,
        sent_files: u64,
        sent_bytes: u64,
        pruned: Vec<String>,
        removed_files: u64,
        removed_bytes: u64,
    }
    let object = Made {
        name: name.to_string(),
        content: Content::from(&manifest),
        recorded_at: head.recorded_at,
        sent_files: sent.files,
        sent_bytes: sent.bytes,
        pruned: pruned.backups.iter().map(ToString::to_string).collect(),
        removed_files: pruned.files,
        removed_bytes: pruned.bytes,
    };
    let mut lines = vec![
        format!("backup {name} of {origin} in {}", repository.location()),
        format!(
            "{} with {}, of which {} with {} were transferred; custody log of {} entries",
            text::count(manifest.files.len() as u64, "file", "files"),
            text::size(manifest.bytes()),
            text::grouped(sent.files),
            text::size(sent.bytes),
            text::grouped(manifest.custody.size),
        ),
        "a restore needs the ledger's backup key file; keep a copy at another site".to_owned(),
    ];
    if !pruned.backups.is_empty() || pruned.files > 0 {
        let backups = text::count(pruned.backups.len() as u64, "older backup", "older backups");
        lines.push(format!("removed {backups}, {} of files", text::size(pruned.bytes)));
    }
    session.console.print(&object, lines)
}

/// Receives all files, with retries.
async fn receive(
    session: &Session<'_>,
    intake: &mut Intake,
    sent: &mut Sent,
) -> Result<BackupHead> {
    for attempt in 1..=ATTEMPTS_MAX {
        let reason = match receive_once(session, intake, sent).await {
            Ok(Some(head)) => return Ok(head),
            Ok(None) => "a stored file is damaged".to_owned(),
            Err(CliError::Client(error))
                if error.kind() == ErrorKind::Unavailable && attempt < ATTEMPTS_MAX =>
            {
                printable::line(&error.to_string())
            }
            Err(error) => return Err(error),
        };
        session.console.progress().note(&format!("attempt {attempt} failed: {reason}"));
        intake.restart();
    }
    Err(BackupError::Interrupted("stored files changed meanwhile".to_owned()).into())
}

/// Receives all files; `None` if a stored file is damaged.
async fn receive_once(
    session: &Session<'_>,
    intake: &mut Intake,
    sent: &mut Sent,
) -> Result<Option<BackupHead>> {
    let mut stream = session.client.backup_ledger(&intake.known_files()).await?;
    let head = stream.head().clone();
    let transfer = session.console.progress().begin("ledger", head.size);
    let (mut files, mut received) = (0, 0);
    while let Some(part) = stream.next().await? {
        match part {
            BackupPart::File(file) => {
                files += 1;
                let (is_sent, bytes) = (file.sent, file.size);
                let file = ManifestFile { name: file.name, bytes, blake3: file.blake3 };
                if is_sent {
                    sent.files += 1;
                    intake.receive(file).await?;
                } else if intake.reuse(file)? {
                    received += bytes;
                } else {
                    return Ok(None);
                }
            }
            BackupPart::Data(data) => {
                sent.bytes += data.len() as u64;
                received += data.len() as u64;
                intake.write(data).await?;
            }
        }
        transfer.advance_to(received);
    }
    if (files, received) != (head.files, head.size) {
        let reason = format!(
            "received {files} files with {received} bytes; expected {} with {}",
            head.files, head.size
        );
        return Err(ClientError::Protocol(reason).into());
    }
    transfer.finish();
    Ok(Some(head))
}

fn manifest_of(head: &BackupHead) -> BackupManifest {
    let (origin, size, root) = (head.origin.clone(), head.custody_size, head.custody_root);
    BackupManifest {
        taken: head.created_at,
        taken_by: head.member,
        log_term: head.log_term,
        log_node: head.log_node,
        log_index: head.log_index,
        custody: Checkpoint { origin, size, root },
        files: Vec::new(),
    }
}

async fn ls(from: &str, console: &Console) -> Result<()> {
    let repository = open(from).await?;
    // Fails if there is no backup.
    repository.find(None).await?;
    for name in repository.names().await? {
        let found = repository.manifest(&name).await;
        #[derive(Serialize)]
        struct Listed {
            name: String,
            #[serde(flatten)]
            content: Option<Content>,
            damage: Option<String>,
        }
        let object = Listed {
            name: name.to_string(),
            content: found.as_ref().ok().map(Content::from),
            damage: found.as_ref().err().map(ToString::to_string),
        };
        let line = match found {
            Ok(manifest) => format!(
                "{name}  {}  {}  custody log of {} entries",
                printable::line(&manifest.custody.origin),
                text::size(manifest.bytes()),
                text::grouped(manifest.custody.size),
            ),
            Err(damage) => format!("{name}  {}", printable::line(&damage.to_string())),
        };
        console.print(&object, [line])?;
    }
    Ok(())
}

async fn verify(from: &str, only: Option<&str>, console: &Console) -> Result<()> {
    let repository = open(from).await?;
    // Fails if there is no such backup.
    let found = repository.find(only).await?;
    let names = if only.is_some() { vec![found] } else { repository.names().await? };
    let total = repository.stored_files().await?.values().sum();
    let transfer = console.progress().begin("backups", total);
    let mut read = 0;
    let verified = repository.verify(&names, |bytes| {
        read += bytes;
        transfer.advance_to(read);
    });
    let verified = verified.await?;
    drop(transfer);
    for backup in &verified {
        let name = &backup.name;
        let manifest = backup.manifest.as_ref();
        let object = json!({
            "name": name.as_str(),
            "files": manifest.map(|it| it.files.len()),
            "bytes": manifest.map(BackupManifest::bytes),
            "intact": backup.damage.is_empty(),
            "damage": backup.damage,
        });
        let lines = match manifest {
            Some(manifest) if backup.damage.is_empty() => {
                let files = text::count(manifest.files.len() as u64, "file", "files");
                vec![format!("{name}: intact, {files} with {}", text::size(manifest.bytes()))]
            }
            _ => {
                let damage = backup.damage.iter();
                damage.map(|what| format!("{name}: {}", printable::line(what))).collect()
            }
        };
        console.print(&object, lines)?;
    }
    match verified.iter().filter(|backup| !backup.damage.is_empty()).count() {
        0 => Ok(()),
        damaged => Err(CliError::DamagedBackups { damaged, total: verified.len() }),
    }
}
