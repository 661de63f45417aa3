use std::{fs::Metadata, path::Path, sync::Arc, time::Duration};

use custos_gateway_client as inner;

use crate::{
    Client, ClientError, ContentReader,
    bridge::{from_inner, to_inner},
    core::{
        Blake3Hash, Descriptor, ErasureProfile, EvidenceId, Receipt, UploadKey,
        details::DescriptorDetails,
    },
    wire::v1::MergeScope,
};

/// How to put one file.
#[derive(Debug, Clone)]
pub struct PutOptions {
    /// Describes the evidence.
    pub descriptor: Descriptor,
    /// Erasure profile; the server's default if `None`.
    pub profile: Option<ErasureProfile>,
    /// Identifies the upload; [`upload_key_of`] the file if `None`. In that case, the upload is
    /// also found if the file has another inode, and starts anew if it cannot be finished.
    pub upload_key: Option<UploadKey>,
    /// How long to retry without progress.
    pub retry_for: Duration,
    /// Ask for [`PutReport::signed_receipt`].
    pub sign_receipt: bool,
}

impl PutOptions {
    /// Puts with this descriptor. Resumes by file, and retries for five minutes without progress.
    #[must_use]
    pub fn new(descriptor: Descriptor) -> Self {
        Self {
            descriptor,
            profile: None,
            upload_key: None,
            retry_for: Duration::from_secs(300),
            sign_receipt: false,
        }
    }
}

/// Further options of [`Client::put_file_with`].
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct FileHandling {
    /// Return the receipt of evidence with the same content and descriptor, instead of making a
    /// second item.
    pub merge: Option<MergeScope>,
    /// Seal the file only when it has not changed for this long. Keep it below the two minutes after
    /// which a gateway closes an idle connection.
    pub settle: Duration,
    /// The descriptor that an earlier version of the program gave this file, so that its uploads are
    /// found.
    pub former_descriptor: Option<Descriptor>,
    /// Supplies the content, in place of plain reads of the file.
    pub reader: Option<Arc<dyn ContentReader>>,
    /// Further claims about the evidence. They are ignored if the file is sealed already.
    pub details: DescriptorDetails,
}

/// What happens during a put.
#[derive(Debug)]
pub enum PutEvent {
    /// The upload started or resumed at `durable`.
    Opened {
        /// Identity that the evidence will have.
        evidence_id: EvidenceId,
        /// Content before this offset survives a power failure.
        durable: u64,
        /// Bytes of the file.
        size: u64,
    },
    /// Content before this offset survives a power failure.
    Durable(u64),
    /// The upload failed and is retried after a pause.
    Retrying {
        /// Why it failed.
        error: ClientError,
        /// Pause.
        pause: Duration,
    },
}

/// Result of a put.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PutReport {
    /// The store's receipt.
    pub receipt: Receipt,
    /// Offset at which the last connection started; above 0 if the upload was resumed.
    pub resumed_from: u64,
    /// Number of retries.
    pub retries: u32,
    /// If it was requested and the ledger could sign it. It is not verified; see
    /// [`receipt::verify`](custos_verify::receipt::verify) and [`Client::receipt`].
    pub signed_receipt: Option<String>,
}

impl Client {
    /// Uploads a file and returns its receipt when it is sealed. Resumes at the last durable offset
    /// after an interruption.
    ///
    /// # Errors
    /// A file that cannot be read or that changes meanwhile, a rejection, or a cluster that is
    /// unavailable for longer than `retry_for`.
    pub async fn put_file(
        &self,
        path: &Path,
        options: PutOptions,
        on_event: impl FnMut(PutEvent) + Send,
    ) -> Result<PutReport, ClientError> {
        self.put_file_with(path, options, FileHandling::default(), on_event).await
    }

    /// Like [`put_file`](Self::put_file), with further options.
    ///
    /// # Errors
    /// See [`put_file`](Self::put_file).
    pub async fn put_file_with(
        &self,
        path: &Path,
        options: PutOptions,
        handling: FileHandling,
        mut on_event: impl FnMut(PutEvent) + Send,
    ) -> Result<PutReport, ClientError> {
        let forward = |event| match event {
            inner::PutEvent::Opened { evidence_id, durable, size, .. } => {
                on_event(PutEvent::Opened { evidence_id, durable, size })
            }
            inner::PutEvent::Durable(offset) => on_event(PutEvent::Durable(offset)),
            inner::PutEvent::Retrying { error, pause, .. } => {
                on_event(PutEvent::Retrying { error: error.into(), pause })
            }
            #[allow(unreachable_patterns, reason = "the inner enum can grow")]
            _ => {}
        };
        let inner::PutReport { receipt, resumed_from, retries, signed_receipt, .. } =
            self.0.put_file(path, inner_options(options, handling), forward).await?;
        Ok(PutReport { receipt: from_inner(&receipt)?, resumed_from, retries, signed_receipt })
    }
}

fn inner_options(options: PutOptions, handling: FileHandling) -> inner::PutOptions {
    let mut all = inner::PutOptions::new(to_inner(&options.descriptor));
    all.profile = options.profile;
    all.upload_key = options.upload_key;
    all.retry_for = options.retry_for;
    all.sign_receipt = options.sign_receipt;
    all.merge = handling.merge.and_then(|scope| i32::from(scope).try_into().ok());
    all.settle = handling.settle;
    all.former_descriptor = handling.former_descriptor.as_ref().map(to_inner);
    all.reader = handling.reader;
    all.details = to_inner(&handling.details);
    all
}

/// Returns the BLAKE3 hash of a file. Blocks while it reads.
///
/// # Errors
/// A path that is not a regular file, or cannot be read.
pub fn blake3_of_file(path: &Path) -> Result<Blake3Hash, ClientError> {
    Ok(inner::blake3_of_file(path)?)
}

/// Derives the upload key of a file from its path, inode, size, modification time and descriptor. A
/// client that crashed finds its upload again, and a file that was uploaded before returns its first
/// receipt.
#[must_use]
pub fn upload_key_of(path: &Path, metadata: &Metadata, descriptor: &Descriptor) -> UploadKey {
    inner::upload_key_of(path, metadata, &to_inner(descriptor))
}
