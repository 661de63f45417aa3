//! Uploads a file, and obtains the proof that it is stored.

use std::{
    fs::File,
    io,
    sync::{Arc, Weak},
    time::Duration,
};

use custos_core::{
    Blake3Hash, Descriptor, ErrorKind, EvidenceId, Receipt, RejectionCode, UploadKey,
    details::DescriptorDetails, limits::EVIDENCE_BYTES_MAX, station::ProblemKind,
};
use custos_gateway_client::{
    Client, ClientConfig, ClientError, ContentReader, PutEvent, PutOptions, PutReport,
    StreamOptions, random_upload_key,
};
use custos_wire::{WireError, v1::MergeScope};
use tokio::sync::OwnedMutexGuard;
use tracing::info;

use crate::{
    Content, Station, StationError, blocking,
    link::{Link, Priority},
};

/// How long an upload is retried without progress, before its file goes to the spool or waits.
const RETRY_FOR: Duration = Duration::from_secs(5);
/// Most upload keys that are derived for one file. A random one follows.
const KEYS_MAX: usize = 16;
const READ_BACK_PURPOSE: &str = "check before the original is deleted";

#[derive(Debug, Clone)]
pub(crate) struct Upload {
    pub(crate) content: Content,
    /// Must be the same for each attempt.
    pub(crate) key: UploadKey,
    pub(crate) descriptor: Descriptor,
    pub(crate) details: DescriptorDetails,
}

/// Evidence whose signed receipt has the hash of the bytes that were just read, and is saved.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sealed {
    pub(crate) evidence_id: EvidenceId,
    pub(crate) size: u64,
    pub(crate) blake3: Blake3Hash,
    /// The receipt shows that a second gateway has read it back.
    pub(crate) is_read_back: bool,
}

/// Reads content at the pace of the bandwidth schedule.
#[derive(Debug)]
struct Paced(Content, Arc<Link>);

impl ContentReader for Paced {
    fn size(&self, file: &File) -> io::Result<u64> {
        self.0.check(file).map(|()| self.0.size)
    }

    fn read_at(&self, file: &File, offset: u64, piece: &mut [u8]) -> io::Result<()> {
        self.0.read_at(file, offset, piece)
    }

    fn before_sending(&self, bytes: usize) -> io::Result<()> {
        self.1.reserve(bytes).map(std::thread::sleep).map_err(io::Error::other)
    }
}

impl Station {
    /// Does all that must precede the deletion of an original.
    pub(crate) async fn seal(&self, upload: &Upload) -> Result<Sealed, StationError> {
        let priority = Priority::of_mark(upload.details.important);
        self.link.check_open()?;
        let sealed = self.upload(upload, priority, |_| {}).await?;
        self.read_back(sealed, priority).await.map(|()| sealed)
    }

    /// Uploads content, and verifies and saves its receipt. Content that is sealed already is hashed
    /// again, and the gateway asks its disks for it. It is not sent, so that works during a pause too.
    pub(crate) async fn upload(
        &self,
        upload: &Upload,
        priority: Priority,
        on_progress: impl FnMut(u64) + Send,
    ) -> Result<Sealed, StationError> {
        let sealed = async {
            let _only = self.lock_key(upload.key).await;
            let slot =
                self.link.uploads.take(priority, self.link.weight(upload.content.size)).await;
            self.link.check_online()?;
            let Receipt { evidence_id, size, blake3, .. } =
                self.put(upload, on_progress).await?.receipt;
            // The next upload need not wait until the ledger has signed.
            drop(slot);
            self.fetch_receipt(Sealed { evidence_id, size, blake3, is_read_back: false }).await
        };
        sealed.await.map_err(|it| self.noted(it))
    }

    /// Asks whether the ledger still knows evidence. It does not ask the disks.
    pub(crate) async fn is_known(&self, id: EvidenceId) -> Result<bool, StationError> {
        Ok(self.refusal_of(id).await? != RejectionCode::NotFound)
    }

    /// A file that is never deleted outlasts its evidence, and must not bring it back. Returns whether
    /// the evidence of these very bytes was destroyed.
    pub(crate) async fn was_destroyed(
        &self,
        evidence: Option<EvidenceId>,
        content: &Content,
    ) -> Result<bool, StationError> {
        let Some(evidence_id) = evidence else { return Ok(false) };
        if self.refusal_of(evidence_id).await? != RejectionCode::EvidenceDestroyed {
            return Ok(false);
        }
        let read = content.clone();
        let blake3 =
            blocking(move || read.hash()).await.map_err(StationError::file(&content.path))?;
        self.has_receipt(Sealed { evidence_id, size: content.size, blake3, is_read_back: false })
            .await
    }

    /// Asks for bytes that no evidence has. Each version of the ledger refuses that with the state of
    /// the evidence, whoever has uploaded it, and records no view.
    async fn refusal_of(&self, id: EvidenceId) -> Result<RejectionCode, StationError> {
        use RejectionCode::{EvidenceDestroyed, NotFound, OutOfRange};
        self.link.check_online()?;
        let (start, purpose) = (EVIDENCE_BYTES_MAX + 1, Some(READ_BACK_PURPOSE.to_owned()));
        let options = StreamOptions { start, purpose, ..StreamOptions::whole(id) };
        match self.client().open_stream(options).await {
            Err(ClientError::Server(WireError {
                code: Some(code @ (EvidenceDestroyed | NotFound | OutOfRange)),
                ..
            })) => Ok(code),
            Err(error) => Err(self.noted(error.into())),
            Ok(_) => {
                Err(StationError::WrongReceipt("it offers bytes that cannot exist".to_owned()))
            }
        }
    }

    /// Two uploads with one key would interrupt each other.
    pub(crate) async fn lock_key(&self, key: UploadKey) -> OwnedMutexGuard<()> {
        let lock = {
            let mut locks = self.key_locks.lock();
            locks.retain(|_, it| it.strong_count() > 0);
            let lock = locks.get(&key.0).and_then(Weak::upgrade).unwrap_or_default();
            locks.insert(key.0, Arc::downgrade(&lock));
            lock
        };
        lock.lock_owned().await
    }

    /// Skips the keys that earlier uploads have used up. The ledger merges equal uploads whatever
    /// their keys are (ADR 39), so this stores a file twice only if the cluster has lost it.
    async fn put(
        &self,
        upload: &Upload,
        mut on_progress: impl FnMut(u64) + Send,
    ) -> Result<PutReport, StationError> {
        // A key belongs to one uploader, and another station derives the same one for this file.
        let mut key = UploadKey(*blake3::keyed_hash(&self.salt, &upload.key.0).as_bytes());
        let client = self.connection();
        let (mut used_keys, mut was_lost) = (0, false);
        loop {
            let mut options = PutOptions::new(upload.descriptor.clone());
            (options.upload_key, options.retry_for) = (Some(key), RETRY_FOR);
            options.merge = (!was_lost).then_some(MergeScope::Footage);
            options.details = upload.details.clone();
            options.reader = Some(Arc::new(Paced(upload.content.clone(), self.link.clone())));
            let mut opened_at = None;
            let on_event = |event| match event {
                PutEvent::Opened { durable, .. } => {
                    opened_at.get_or_insert(durable);
                    on_progress(durable);
                }
                PutEvent::Durable(offset) => on_progress(offset),
                PutEvent::Retrying { .. } => {}
            };
            let put = client.put_file(&upload.content.path, options, on_event);
            let ended = put.await;
            if was_lost && (opened_at.is_some() || ended.is_err()) {
                let name = upload.descriptor.file_name.as_deref().unwrap_or_default();
                let done = if ended.is_ok() { "was uploaded again" } else { "is kept" };
                let detail = format!("{done}, because the disks of the cluster no longer have it");
                self.board.report(ProblemKind::EvidenceLost, name, detail);
            }
            match ended {
                Err(error) if used_keys < KEYS_MAX && is_lost(&error) => was_lost = true,
                Err(error) if used_keys < KEYS_MAX && is_used_up(&error, opened_at) => {}
                Err(ClientError::OtherContent { evidence_id, sealed, .. }) => {
                    let reason = format!("it names {evidence_id} with another hash, {sealed}");
                    return Err(StationError::WrongReceipt(reason));
                }
                Err(ClientError::File { path, source }) => {
                    return Err(source.downcast().unwrap_or_else(StationError::file(&path)));
                }
                ended => return Ok(ended?),
            }
            used_keys += 1;
            key = match used_keys {
                KEYS_MAX => random_upload_key(),
                _ => UploadKey(*blake3::hash(&key.0).as_bytes()),
            };
        }
    }

    /// Checks that the cluster returns all of the content now, unless the configuration waives it.
    pub(crate) async fn read_back(
        &self,
        sealed: Sealed,
        priority: Priority,
    ) -> Result<(), StationError> {
        if !self.config.read_back || sealed.size == 0 {
            return Ok(());
        }
        let _slot = self.link.read_backs.take(priority, self.link.weight(sealed.size)).await;
        self.link.check_open()?;
        let read = async {
            if !sealed.is_read_back {
                self.ask_second_gateway(sealed).await?;
            }
            self.download(sealed).await
        };
        read.await.map_err(|error| match error {
            StationError::Client(error) if error.kind() == ErrorKind::Integrity => {
                StationError::WrongReceipt(format!("the read-back has failed: {error}"))
            }
            StationError::Client(ClientError::Server(it))
                if it.kind == ErrorKind::PermissionDenied =>
            {
                StationError::NotReadBack(sealed.evidence_id)
            }
            StationError::Client(ClientError::Server(it)) if it.kind == ErrorKind::Unavailable => {
                StationError::Lost(sealed.evidence_id, it.to_string())
            }
            error => self.noted(error),
        })
    }

    /// Lets a second gateway check some chunks, which exposes a first one that lies (ADR 27).
    async fn ask_second_gateway(&self, sealed: Sealed) -> Result<(), StationError> {
        let config = match self.config.read_back_from.clone() {
            Some(endpoint) => ClientConfig { endpoint, ..self.client_config() },
            None if self.client_config().endpoints().count() > 1 => self.client_config(),
            None => return Ok(()),
        };
        match Client::read_back(&config, sealed.evidence_id, sealed.blake3).await {
            Ok((text, _)) => self.keep_receipt(text, sealed).await.map(drop),
            Err(error) if error.kind() == ErrorKind::Integrity => Err(error.into()),
            Err(error) => {
                info!(%error, "no second gateway has read back");
                Ok(())
            }
        }
    }

    async fn download(&self, sealed: Sealed) -> Result<(), StationError> {
        let options = StreamOptions {
            end: Some(sealed.size),
            expected: Some(sealed.blake3),
            purpose: Some(READ_BACK_PURPOSE.to_owned()),
            ..StreamOptions::whole(sealed.evidence_id)
        };
        let client = self.connection();
        let mut verified = client.open_stream(options).await?;
        while let Some(bytes) = verified.next().await? {
            let wait = self.link.reserve(bytes.len())?;
            if !wait.is_zero() {
                tokio::time::sleep(wait).await;
            }
        }
        Ok(())
    }
}

/// Whether the cluster has sealed the file before, and its disks no longer have it.
fn is_lost(error: &ClientError) -> bool {
    error.kind() == ErrorKind::Unavailable && error.field() == Some("upload_key")
}

/// Whether an error is about an earlier upload with the same key. `opened_at` is the offset at which
/// this one began to send.
fn is_used_up(error: &ClientError, opened_at: Option<u64>) -> bool {
    use RejectionCode::{ImmutableField, NotOwner, UploadAborted};
    match error {
        ClientError::OtherContent { .. } => opened_at.is_none(),
        ClientError::Server(it) => {
            matches!(it.code, Some(ImmutableField | NotOwner | UploadAborted))
                || (matches!(error.field(), Some("size" | "blake3")) && opened_at > Some(0))
        }
        _ => false,
    }
}
