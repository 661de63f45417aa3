use std::{
    fs::Metadata,
    os::unix::{ffi::OsStrExt, fs::MetadataExt},
    path::Path,
    time::Duration,
};

use backon::BackoffBuilder;
use custos_core::{Descriptor, ErasureProfile, EvidenceId, Receipt, UploadKey};
use custos_transport::Encoded;
use custos_wire::{
    ProtoField,
    v1::{
        AbortUploadRequest, UploadEvidenceRequest, UploadEvidenceResponse, UploadStart,
        upload_evidence_request, upload_evidence_response::Message,
    },
};
use prost::Message as _;
use tokio::{
    sync::mpsc,
    task::JoinHandle,
    time::{Instant, timeout},
};
use tokio_stream::{StreamExt, wrappers::ReceiverStream};
use tonic::Streaming;
use tracing::{debug, warn};

use crate::{
    Client, ClientError,
    connection::{RETRY_PAUSES, wait_for_status},
    source_file::SourceFile,
};

/// Messages that can wait to be sent.
const MESSAGES_AHEAD: usize = 4;
/// Longest wait for the server to start or abort an upload. It lists the chunks that it has first.
const OPEN_MAX: Duration = Duration::from_secs(120);

/// How to put one file.
#[derive(Debug, Clone)]
pub struct PutOptions {
    /// Describes the evidence.
    pub descriptor: Descriptor,
    /// Erasure profile; the server's default if `None`.
    pub profile: Option<ErasureProfile>,
    /// Identifies the upload; [`upload_key_of`] the file if `None`.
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

/// Returns an upload key for evidence that is new although the same file was uploaded before.
#[must_use]
pub fn random_upload_key() -> UploadKey {
    let mut key = [0; 32];
    aws_lc_rs::rand::fill(&mut key).expect("the system provides random bytes");
    UploadKey(key)
}

/// Derives the upload key of a file from its path, size, modification time and descriptor. A client
/// that crashed finds its upload again, and a file that was uploaded before returns its first receipt.
#[must_use]
pub fn upload_key_of(path: &Path, metadata: &Metadata, descriptor: &Descriptor) -> UploadKey {
    let mut hasher = blake3::Hasher::new_derive_key("custos.v1 upload key of a file");
    let absolute = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let mut field = |bytes: &[u8]| {
        hasher.update(&(bytes.len() as u64).to_le_bytes());
        hasher.update(bytes);
    };
    field(absolute.as_os_str().as_bytes());
    for number in [metadata.dev(), metadata.ino(), metadata.len()] {
        field(&number.to_le_bytes());
    }
    field(&metadata.mtime().to_le_bytes());
    field(&metadata.mtime_nsec().to_le_bytes());
    field(&descriptor.to_proto().encode_to_vec());
    UploadKey(*hasher.finalize().as_bytes())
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
        mut on_event: impl FnMut(PutEvent) + Send,
    ) -> Result<PutReport, ClientError> {
        let (source, metadata) = SourceFile::open(path)?;
        let upload_key = options
            .upload_key
            .unwrap_or_else(|| upload_key_of(path, &metadata, &options.descriptor));
        let start = UploadStart {
            upload_key: upload_key.0.to_vec(),
            descriptor: Some(options.descriptor.to_proto()),
            erasure_profile: options.profile.map(|it| it.to_string()).unwrap_or_default(),
            sign_receipt: options.sign_receipt,
        };
        let mut put = Put {
            client: self,
            start,
            upload_key,
            source: Some(source),
            evidence_id: None,
            resumed_from: None,
            durable: 0,
            signed_receipt: None,
            on_event: &mut on_event,
        };
        let mut retries = 0;
        let mut pauses = RETRY_PAUSES.build();
        let mut failing_since = None;
        loop {
            let durable_before = put.durable;
            let error = match put.attempt().await {
                Ok(receipt) => {
                    let receipt = put.checked(receipt).await?;
                    let resumed_from = put.resumed_from.unwrap_or(receipt.size);
                    let signed_receipt = put.signed_receipt;
                    return Ok(PutReport { receipt, resumed_from, retries, signed_receipt });
                }
                Err(error) => error,
            };
            if put.durable > durable_before {
                failing_since = None;
                pauses = RETRY_PAUSES.build();
            }
            // Counted from the first failure, so that a slow upload is not a failure.
            let waited = failing_since.get_or_insert_with(Instant::now).elapsed();
            let is_local = matches!(error, ClientError::File { .. });
            let is_retryable = !is_local && error.kind().is_retryable();
            let pause = pauses.next().filter(|pause| waited + *pause <= options.retry_for);
            let Some(pause) = pause.filter(|_| is_retryable) else {
                put.abandon(&error).await;
                return Err(error);
            };
            (put.on_event)(PutEvent::Retrying { error, pause });
            tokio::time::sleep(pause).await;
            retries += 1;
        }
    }
}

struct Put<'a> {
    client: &'a Client,
    start: UploadStart,
    upload_key: UploadKey,
    signed_receipt: Option<String>,
    source: Option<SourceFile>,
    evidence_id: Option<EvidenceId>,
    resumed_from: Option<u64>,
    durable: u64,
    on_event: &'a mut (dyn FnMut(PutEvent) + Send),
}

impl Put<'_> {
    /// Uploads over one connection until the receipt or a failure.
    async fn attempt(&mut self) -> Result<Receipt, ClientError> {
        let (messages, receiver) = mpsc::channel(MESSAGES_AHEAD);
        let start = upload_evidence_request::Message::Start(self.start.clone());
        let start = UploadEvidenceRequest { message: Some(start) };
        messages.try_send(start).expect("a new channel has capacity");
        let request =
            custos_transport::request(ReceiverStream::new(receiver).map(Encoded::with_payload));
        let mut uploads = self.client.uploads();
        let response = uploads.upload_evidence(request).await;
        let mut responses = response.map_err(|error| self.client.error_of(error))?.into_inner();
        let opened = timeout(OPEN_MAX, self.next_response(&mut responses)).await;
        let opened = opened.unwrap_or_else(|_| Err(self.no_response()))?;
        let offset = match opened {
            Message::Started(started) => {
                let evidence_id = EvidenceId::from_proto(started.evidence)?;
                self.evidence_id = Some(evidence_id);
                self.resumed_from = Some(started.durable_offset);
                self.durable = started.durable_offset;
                let size = self.source.as_ref().map_or(0, SourceFile::size);
                let durable = self.durable;
                (self.on_event)(PutEvent::Opened { evidence_id, durable, size });
                started.durable_offset
            }
            Message::Receipt(receipt) => return Ok(Receipt::from_proto(receipt)?),
            Message::Progress(_) => {
                return Err(ClientError::protocol("progress before the start of the upload"));
            }
        };
        let mut source = self.source.take().expect("put back after every attempt");
        let reader: JoinHandle<(SourceFile, Result<(), ClientError>)> =
            tokio::task::spawn_blocking(move || {
                let sent = source.send_from(offset, &messages);
                (source, sent)
            });
        let outcome = self.read_responses(&mut responses, &reader).await;
        // Closes the reader's channel.
        drop(responses);
        drop(uploads);
        let (source, sent) = reader.await.expect("the reader does not panic");
        self.source = Some(source);
        // A failure to read the file causes that of the connection.
        sent?;
        outcome
    }

    async fn read_responses(
        &mut self,
        responses: &mut Streaming<UploadEvidenceResponse>,
        reader: &JoinHandle<(SourceFile, Result<(), ClientError>)>,
    ) -> Result<Receipt, ClientError> {
        loop {
            match self.next_response(responses).await {
                Ok(Message::Progress(progress)) => {
                    self.durable = progress.durable_offset;
                    (self.on_event)(PutEvent::Durable(self.durable));
                }
                Ok(Message::Receipt(receipt)) => return Ok(Receipt::from_proto(receipt)?),
                Ok(Message::Started(_)) => {
                    return Err(ClientError::protocol("the upload started twice"));
                }
                Err(error) => {
                    debug!(%error, reader_done = reader.is_finished(), "upload stream ended");
                    return Err(error);
                }
            }
        }
    }

    async fn next_response(
        &mut self,
        responses: &mut Streaming<UploadEvidenceResponse>,
    ) -> Result<Message, ClientError> {
        match responses.message().await {
            Ok(Some(UploadEvidenceResponse { message: Some(message) })) => {
                if let Message::Receipt(receipt) = &message {
                    self.signed_receipt =
                        Some(receipt.signed_receipt.clone()).filter(|it| !it.is_empty());
                    wait_for_status(responses.message()).await;
                }
                Ok(message)
            }
            Ok(Some(_)) => Err(ClientError::protocol("a message of the upload is empty")),
            Ok(None) => Err(ClientError::Connect {
                endpoint: self.client.endpoint().to_owned(),
                reason: "the server ended the upload before it was sealed".to_owned(),
            }),
            Err(status) => Err(self.client.error_of(status)),
        }
    }

    /// Checks that the receipt is for this file, because a station wipes the recorder then.
    async fn checked(&mut self, receipt: Receipt) -> Result<Receipt, ClientError> {
        let mut source = self.source.take().expect("put back after every attempt");
        let check = tokio::task::spawn_blocking(move || {
            let checked = source.check_receipt(&receipt);
            (source, checked.map(|()| receipt))
        });
        let (source, checked) = check.await.expect("reading does not panic");
        self.source = Some(source);
        checked
    }

    fn no_response(&self) -> ClientError {
        ClientError::Connect {
            endpoint: self.client.endpoint().to_owned(),
            reason: format!("no response within {} s", OPEN_MAX.as_secs()),
        }
    }

    /// Aborts the upload if its content is wrong, because it must not be resumed.
    async fn abandon(&mut self, error: &ClientError) {
        let reason = match error {
            ClientError::FileChanged { .. } => "the file changed while it was read",
            _ if matches!(error.field(), Some("size" | "blake3")) => "the server has other content",
            _ => return,
        };
        let Some(evidence_id) = self.evidence_id else { return };
        let request =
            AbortUploadRequest { evidence: evidence_id.to_string(), reason: reason.to_owned() };
        let statement = custos_wire::statement::abort_own_upload(evidence_id, self.upload_key);
        match timeout(OPEN_MAX, self.client.call_signed(request, &statement)).await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => warn!(%evidence_id, %error, "the upload stays open"),
            Err(_) => warn!(%evidence_id, "the upload stays open: no response"),
        }
    }
}

#[cfg(test)]
mod tests {
    use custos_core::EvidenceKind;

    use super::*;
    use crate::ClientConfig;

    #[tokio::test]
    async fn a_put_can_run_in_a_task_and_names_a_missing_file() {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("made");
        let certificate_pem = made.cert.pem().into_bytes();
        let config = ClientConfig {
            endpoint: "https://127.0.0.1:1".to_owned(),
            ca_pem: certificate_pem.clone(),
            certificate_pem,
            key_pem: made.signing_key.serialize_pem().into_bytes(),
        };
        let client = Client::connect(&config).expect("connects later");
        let options = PutOptions::new(Descriptor::of_kind(EvidenceKind::Video));
        let put = tokio::spawn(async move {
            client.put_file(Path::new("/nowhere/at/all"), options, |_| {}).await
        });
        let error = put.await.expect("does not panic").expect_err("the file does not exist");
        assert!(error.to_string().contains("/nowhere/at/all"), "{error}");
    }
}
