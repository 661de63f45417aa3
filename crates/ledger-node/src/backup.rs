use std::{
    collections::{HashMap, HashSet},
    fs, io,
    os::unix::fs::{FileExt, MetadataExt},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use custos_core::{Rejection, RejectionCode, Rule};
use custos_ports::LedgerError;
use custos_raftstore::{ExportedFile, LedgerExport, RaftStoreHandle};
use custos_remote::BackupParts;
use custos_wire::{
    ProtoField,
    v1::{
        BackupData, BackupFile, BackupHead, BackupLedgerResponse, backup_ledger_response::Message,
    },
};
use parking_lot::Mutex;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    task::spawn_blocking,
    time::timeout,
};
use tokio_stream::wrappers::ReceiverStream;
use tracing::{info, warn};

use crate::{BackupKey, BackupKeys, BackupSignature, backup_key::PIECE_BYTES};

/// Most simultaneous backups of a member.
const BACKUPS_MAX: usize = 2;
/// Most hashes of known files in a request.
const KNOWN_FILES_MAX: usize = 65_536;
/// Most queued messages: 2 MiB.
const PARTS_AHEAD: usize = 4;
/// A backup is aborted if the caller receives nothing for this time.
const IDLE_MAX: Duration = Duration::from_secs(120);
/// Interval at which a waiting backup checks whether the store still runs.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

type Blake3 = [u8; 32];

/// Streams encrypted backups of the ledger. Clones share the limit and the known hashes.
#[derive(Clone)]
pub(crate) struct BackupSource {
    store: RaftStoreHandle,
    keys: BackupKeys,
    permits: Arc<Semaphore>,
    hashes: Arc<Mutex<HashMap<FileIdentity, Blake3>>>,
}

/// Identifies an unchanged table file across backups. RocksDB never changes a table file or reuses
/// its name, and each backup has a hard link to it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct FileIdentity {
    /// The hash is that of the encrypted file.
    key_id: [u8; 8],
    name: String,
    device: u64,
    inode: u64,
    bytes: u64,
    modified_ns: (i64, i64),
}

/// A running backup.
struct Backup {
    store: RaftStoreHandle,
    key: BackupKey,
    export: LedgerExport,
    known_files: HashSet<Blake3>,
    hashes: Arc<Mutex<HashMap<FileIdentity, Blake3>>>,
    parts: mpsc::Sender<Result<BackupLedgerResponse, LedgerError>>,
    _permit: OwnedSemaphorePermit,
}

/// Why a backup is incomplete.
enum Aborted {
    /// The caller has closed the stream.
    CallerGone,
    Failed(LedgerError),
}

impl BackupSource {
    pub(crate) fn new(store: RaftStoreHandle, keys: BackupKeys) -> Self {
        Self { store, keys, permits: Arc::new(Semaphore::new(BACKUPS_MAX)), hashes: Arc::default() }
    }

    /// Streams a copy of the ledger without the files whose hashes are in `known_files`.
    pub(crate) async fn begin(&self, known_files: &[u8]) -> Result<BackupParts, LedgerError> {
        let known_files = parse_known_files(known_files)?;
        let permit = self.permits.clone().try_acquire_owned().map_err(|_| {
            let reason = format!("{BACKUPS_MAX} backups are already running; retry later");
            LedgerError::Unavailable { reason }
        })?;
        let key = self.keys.current(&self.store).await?;
        let export = self.store.export().await?;
        let (parts, receiver) = mpsc::channel(PARTS_AHEAD);
        let (store, hashes) = (self.store.clone(), self.hashes.clone());
        let backup = Backup { store, key, export, known_files, hashes, parts, _permit: permit };
        tokio::spawn(backup.run());
        Ok(Box::pin(ReceiverStream::new(receiver)))
    }
}

impl Backup {
    async fn run(self) {
        let position = self.export.position;
        let key = format!("{:016x}", u64::from_be_bytes(self.key.id));
        info!(index = position.index, term = position.term, key, "backup started");
        match self.stream().await {
            Ok(()) => info!(index = position.index, "backup completed"),
            Err(Aborted::CallerGone) => warn!("backup aborted: the caller has closed the stream"),
            Err(Aborted::Failed(error)) => {
                warn!(%error, "backup failed");
                // Delete the copy first, in case the caller does not receive the error.
                let parts = self.parts.clone();
                drop(self);
                let _gone = timeout(IDLE_MAX, parts.send(Err(error))).await;
            }
        }
    }

    async fn stream(&self) -> Result<(), Aborted> {
        let LedgerExport { taken, by, position, checkpoint, files, .. } = &self.export;
        self.send(Message::Head(self.head(files))).await?;
        let mut signature = BackupSignature::new(&self.key, *taken, *by, *position, checkpoint);
        let mut known = HashMap::new();
        for file in files {
            let (identity, hash) = self.hash(file).await?;
            known.insert(identity, hash);
            let size = BackupKey::encrypted_size(file.bytes);
            signature.add(&file.name, size, &hash);
            if self.announce(&file.name, size, hash).await? {
                self.send_bytes(file).await?;
            }
        }
        *self.hashes.lock() = known;
        let data = Bytes::from(signature.encode());
        let hash = blake3::hash(&data).into();
        if self.announce(BackupSignature::FILE, BackupSignature::BYTES, hash).await? {
            self.send(Message::Data(BackupData { data })).await?;
        }
        Ok(())
    }

    /// Starts a file. Returns whether its content must follow.
    async fn announce(&self, name: &str, size: u64, hash: Blake3) -> Result<bool, Aborted> {
        let sent = !self.known_files.contains(&hash);
        let file = BackupFile { name: name.to_owned(), size, blake3: hash.to_vec(), sent };
        self.send(Message::File(file)).await?;
        Ok(sent)
    }

    fn head(&self, files: &[ExportedFile]) -> BackupHead {
        let (position, checkpoint) = (self.export.position, &self.export.checkpoint);
        BackupHead {
            origin: checkpoint.origin.clone(),
            created_at: Some(self.export.taken.to_proto()),
            member: self.export.by.0,
            log_term: position.term,
            log_node: position.node,
            log_index: position.index,
            custody_size: checkpoint.size,
            custody_root: checkpoint.root.to_vec(),
            files: u32::try_from(files.len() + 1).expect("a directory has few files"),
            size: files.iter().map(|file| BackupKey::encrypted_size(file.bytes)).sum::<u64>()
                + BackupSignature::BYTES,
            recorded_at: 0,
        }
    }

    /// Hashes an encrypted file. Table files of the previous backup are not read again.
    async fn hash(&self, file: &ExportedFile) -> Result<(FileIdentity, Blake3), Aborted> {
        let (file, key, hashes) = (file.clone(), self.key.clone(), self.hashes.clone());
        blocking(move || {
            let failed = |error: io::Error| read_error(&file, &error);
            let identity = identity(&file, &key).map_err(failed)?;
            let is_table = file.name.ends_with(".sst");
            let known = hashes.lock().get(&identity).copied().filter(|_| is_table);
            let hash = match known {
                Some(hash) => hash,
                None => hash_of(&file, &key).map_err(failed)?,
            };
            Ok((identity, hash))
        })
        .await
    }

    async fn send_bytes(&self, file: &ExportedFile) -> Result<(), Aborted> {
        for at in (0..file.bytes).step_by(PIECE_BYTES) {
            let (file, key) = (file.clone(), self.key.clone());
            let data = blocking(move || {
                encrypted_piece(&file, at, &key).map_err(|error| read_error(&file, &error))
            });
            self.send(Message::Data(BackupData { data: data.await? })).await?;
        }
        Ok(())
    }

    /// Queues a message. Waits while the queue is full, but not after the store has stopped,
    /// because the backup keeps its files open.
    async fn send(&self, message: Message) -> Result<(), Aborted> {
        let mut idle = Duration::ZERO;
        while self.store.status().is_some() {
            match timeout(CHECK_INTERVAL, self.parts.reserve()).await {
                Ok(Ok(slot)) => {
                    slot.send(Ok(BackupLedgerResponse { message: Some(message) }));
                    return Ok(());
                }
                Ok(Err(_)) => return Err(Aborted::CallerGone),
                Err(_) if idle < IDLE_MAX => idle += CHECK_INTERVAL,
                Err(_) => {
                    let seconds = IDLE_MAX.as_secs();
                    let reason = format!("the caller received nothing for {seconds} s");
                    return Err(Aborted::Failed(LedgerError::Unavailable { reason }));
                }
            }
        }
        let reason = "the ledger node is stopping".to_owned();
        Err(Aborted::Failed(LedgerError::Unavailable { reason }))
    }
}

fn parse_known_files(known_files: &[u8]) -> Result<HashSet<Blake3>, LedgerError> {
    let (hashes, rest) = known_files.as_chunks::<32>();
    if !rest.is_empty() || hashes.len() > KNOWN_FILES_MAX {
        let bytes = known_files.len();
        let reason =
            format!("is {bytes} bytes; must be at most {KNOWN_FILES_MAX} hashes of 32 bytes");
        return Err(
            Rejection::new(RejectionCode::TooManyItems, Rule::I10, "known_files", reason).into()
        );
    }
    Ok(hashes.iter().copied().collect())
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, LedgerError> + Send + 'static,
) -> Result<T, Aborted> {
    let done = spawn_blocking(work).await.unwrap_or_else(|error| {
        Err(LedgerError::Unavailable { reason: format!("the backup was aborted: {error}") })
    });
    done.map_err(Aborted::Failed)
}

fn identity(file: &ExportedFile, key: &BackupKey) -> io::Result<FileIdentity> {
    let found = fs::metadata(&file.path)?;
    Ok(FileIdentity {
        key_id: key.id,
        name: file.name.clone(),
        device: found.dev(),
        inode: found.ino(),
        bytes: found.len(),
        modified_ns: (found.mtime(), found.mtime_nsec()),
    })
}

fn hash_of(file: &ExportedFile, key: &BackupKey) -> io::Result<Blake3> {
    let mut hasher = blake3::Hasher::new();
    for at in (0..file.bytes).step_by(PIECE_BYTES) {
        hasher.update(&encrypted_piece(file, at, key)?);
    }
    Ok(hasher.finalize().into())
}

fn encrypted_piece(file: &ExportedFile, at: u64, key: &BackupKey) -> io::Result<Bytes> {
    let len = PIECE_BYTES.min(usize::try_from(file.bytes - at).unwrap_or(PIECE_BYTES));
    let mut bytes = vec![0; len];
    fs::File::open(&file.path)?.read_exact_at(&mut bytes, at)?;
    Ok(key.encrypt(bytes).into())
}

fn read_error(file: &ExportedFile, error: &io::Error) -> LedgerError {
    LedgerError::Fault { reason: format!("cannot read {} of the ledger: {error}", file.name) }
}
