//! Uploads a file, and obtains the proof that it is stored.

use std::{
    fs::File,
    io,
    sync::{Arc, Weak},
    time::Duration,
};

use custos_client::{
    Client, ClientConfig, ClientError, ContentReader, FileHandling, PutEvent, PutOptions,
    PutReport, StreamOptions, random_upload_key,
};
use custos_core::{
    Blake3Hash, Descriptor, ErrorKind, EvidenceId, Receipt, RejectionCode, Timestamp, UploadKey,
    details::DescriptorDetails,
};
use custos_fsutil::{Readers, create_directory, write_atomically};
use custos_verify::{key_set::KeySet, receipt};
use custos_wire::v1::{GetReceiptRequest, MergeScope};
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
pub(crate) const KEY_FILE: &str = "custos.keys";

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
    is_read_back: bool,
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
        let sealed = self.upload(upload, priority, |_| {}).await?;
        self.read_back(sealed, priority).await.map(|()| sealed)
    }

    /// Uploads content, and verifies and saves its receipt. Content that is sealed already is hashed
    /// again, but not sent.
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
            self.link.check_open()?;
            let Receipt { evidence_id, size, blake3, .. } =
                self.put(upload, on_progress).await?.receipt;
            // The next upload need not wait until the ledger has signed.
            drop(slot);
            let request = GetReceiptRequest { evidence: evidence_id.to_string(), read_back: false };
            let text = self.client().call(request).await?.signed_receipt;
            self.keep_receipt(text, Sealed { evidence_id, size, blake3, is_read_back: false }).await
        };
        sealed.await.map_err(|it| self.noted(it))
    }

    /// Two uploads with one key would interrupt each other.
    async fn lock_key(&self, key: UploadKey) -> OwnedMutexGuard<()> {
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
    /// their keys are (ADR 39), so this never stores a file twice.
    async fn put(
        &self,
        upload: &Upload,
        mut on_progress: impl FnMut(u64) + Send,
    ) -> Result<PutReport, StationError> {
        // A key belongs to one uploader, and another station derives the same one for this file.
        let mut key = UploadKey(*blake3::keyed_hash(&self.salt, &upload.key.0).as_bytes());
        let client = self.connection();
        let mut used_keys = 0;
        loop {
            let mut options = PutOptions::new(upload.descriptor.clone());
            (options.upload_key, options.retry_for) = (Some(key), RETRY_FOR);
            let mut handling = FileHandling::default();
            handling.merge = Some(MergeScope::Footage);
            handling.details = upload.details.clone();
            handling.reader = Some(Arc::new(Paced(upload.content.clone(), self.link.clone())));
            let mut opened_at = None;
            let on_event = |event| match event {
                PutEvent::Opened { durable, .. } => {
                    opened_at.get_or_insert(durable);
                    on_progress(durable);
                }
                PutEvent::Durable(offset) => on_progress(offset),
                PutEvent::Retrying { .. } => {}
            };
            let put = client.put_file_with(&upload.content.path, options, handling, on_event);
            match put.await {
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

    /// Returns the keys of the ledger. Without a key file, those of the first contact are saved.
    pub(crate) async fn keys(&self) -> Result<&KeySet, StationError> {
        let fetch = async || {
            let keys = self.client().signed_checkpoint().await?.keys;
            let (path, text) = (self.config.state.join(KEY_FILE), keys.to_string());
            let error = StationError::file(&path);
            info!(log = keys.origin, path = %path.display(), "saving the keys of the ledger");
            let write = move || write_atomically(&path, text.as_bytes(), Readers::Everyone);
            blocking(write).await.map(|()| keys).map_err(error)
        };
        self.keys.get_or_try_init(fetch).await
    }

    /// `claimed` has the hash of the bytes that were read, and the ID that the gateway has named.
    async fn keep_receipt(&self, text: String, claimed: Sealed) -> Result<Sealed, StationError> {
        let Sealed { evidence_id, size, blake3, .. } = claimed;
        let report = receipt::verify(text.as_bytes(), self.keys().await?);
        let items = report.map_err(|it| StationError::WrongReceipt(it.to_string()))?.items;
        let item = items.first().filter(|it| {
            (it.size, it.content.blake3) == (size, blake3.0)
                && it.evidence_id == evidence_id.to_string()
        });
        let other = || StationError::WrongReceipt("the receipt is for other evidence".to_owned());
        let item = item.ok_or_else(other)?;

        let time = Timestamp::from_millis(item.sealed_at_ms).to_string();
        let folder =
            self.config.state.join("receipts").join(time.split('T').next().unwrap_or(&time));
        let path = folder.join(format!("{evidence_id}.receipt"));
        // Two cameras can have the same evidence.
        let _only =
            self.lock_key(UploadKey(*blake3::hash(evidence_id.as_bytes()).as_bytes())).await;
        blocking(move || {
            create_directory(&folder)
                .and_then(|()| write_atomically(&path, text.as_bytes(), Readers::Everyone))
                .map_err(StationError::file(&path))
        })
        .await?;
        Ok(Sealed { is_read_back: item.read_back_chunks > 0, ..claimed })
    }

    /// Checks that the cluster can return the content, unless the configuration waives it.
    pub(crate) async fn read_back(
        &self,
        sealed: Sealed,
        priority: Priority,
    ) -> Result<(), StationError> {
        if !self.config.read_back || sealed.is_read_back || sealed.size == 0 {
            return Ok(());
        }
        let _slot = self.link.read_backs.take(priority, self.link.weight(sealed.size)).await;
        self.link.check_open()?;
        let read = async {
            if self.ask_second_gateway(sealed).await? {
                Ok(())
            } else {
                self.download(sealed).await
            }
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
            error => self.noted(error),
        })
    }

    /// Returns whether a second gateway has confirmed the content (ADR 27).
    async fn ask_second_gateway(&self, sealed: Sealed) -> Result<bool, StationError> {
        let config = match self.config.read_back_from.clone() {
            Some(endpoint) => ClientConfig { endpoint, ..self.client_config() },
            None if self.client_config().endpoints().count() > 1 => self.client_config(),
            None => return Ok(false),
        };
        match Client::read_back(&config, sealed.evidence_id, sealed.blake3).await {
            Ok((text, _)) => Ok(self.keep_receipt(text, sealed).await?.is_read_back),
            Err(error) if error.kind() == ErrorKind::Integrity => Err(error.into()),
            Err(error) => {
                info!(%error, "no second gateway has read back; reading the whole content");
                Ok(false)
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
