use std::{path::Path, sync::Arc, time::Duration};

use backon::BackoffBuilder;
use custos_core::{
    Descriptor, ErasureProfile, EvidenceId, Receipt, RejectionCode, UploadKey,
    details::DescriptorDetails, limits,
};
use custos_transport::Encoded;
use custos_wire::{
    ProtoField,
    v1::{
        AbortUploadRequest, MergeScope, UploadEvidenceRequest, UploadEvidenceResponse,
        UploadRecognition, UploadStart, upload_evidence_request, upload_evidence_response::Message,
    },
};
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
    source_file::{ContentReader, SourceFile},
    upload_keys::{file_key_of, successor, upload_key_of},
};

/// Messages that can wait to be sent.
const MESSAGES_AHEAD: usize = 4;
/// Longest wait for the server to start or abort an upload. It lists the chunks that it has first.
const OPEN_MAX: Duration = Duration::from_secs(120);
/// Most used-up keys of one file that are skipped.
const RESTARTS_MAX: u32 = 256;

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
            merge: None,
            settle: Duration::ZERO,
            former_descriptor: None,
            reader: None,
            details: DescriptorDetails::default(),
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
        let (mut source, metadata) = SourceFile::open(path)?;
        if let Some(reader) = options.reader.clone() {
            source.read_with(reader)?;
        }
        source.check_size(limits::EVIDENCE_BYTES_MAX)?;
        source.settle_for(options.settle);
        let descriptor = &options.descriptor;
        descriptor.check().map_err(|it| ClientError::Server(it.into()))?;
        options.details.check(descriptor).map_err(|it| ClientError::Server(it.into()))?;
        let former_descriptor = options.former_descriptor.as_ref().unwrap_or(descriptor);
        let (upload_key, file_key) = match options.upload_key {
            Some(given) => (given, None),
            None => (
                upload_key_of(path, &metadata, former_descriptor),
                Some(file_key_of(path, &metadata, descriptor, &source.head()?)),
            ),
        };
        let mut put = Put {
            client: self,
            options: &options,
            descriptor,
            former_descriptor,
            upload_key,
            file_key,
            probable_size: options.merge.map(|_| source.size()),
            restarts: 0,
            is_inherited: false,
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
            let sealed = match put.attempt().await {
                Ok(receipt) => put.checked(receipt).await,
                failed => failed,
            };
            let error = match sealed {
                Ok(receipt) => {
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
                if put.start_anew(&error) {
                    continue;
                }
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
    options: &'a PutOptions,
    /// The one that is sent.
    descriptor: &'a Descriptor,
    former_descriptor: &'a Descriptor,
    upload_key: UploadKey,
    /// `None` if the caller has chosen the upload key.
    file_key: Option<UploadKey>,
    /// Lets the server offer evidence of this size, until an offer has other content.
    probable_size: Option<u64>,
    restarts: u32,
    /// An earlier run has sent a part of the upload, possibly from another file.
    is_inherited: bool,
    signed_receipt: Option<String>,
    source: Option<SourceFile>,
    evidence_id: Option<EvidenceId>,
    resumed_from: Option<u64>,
    durable: u64,
    on_event: &'a mut (dyn FnMut(PutEvent) + Send),
}

impl Put<'_> {
    fn start(&self) -> UploadStart {
        let recognition = UploadRecognition {
            file_key: self.file_key.to_proto(),
            merge: self.options.merge.map(Into::into),
            size: self.probable_size,
        };
        UploadStart {
            upload_key: self.upload_key.to_proto(),
            descriptor: Some(self.descriptor.to_proto()),
            erasure_profile: self.options.profile.map(|it| it.to_string()).unwrap_or_default(),
            sign_receipt: self.options.sign_receipt,
            details: (!self.options.details.is_empty()).then(|| self.options.details.to_proto()),
            recognition: Some(recognition).filter(|it| *it != UploadRecognition::default()),
        }
    }

    /// Prepares another start if the error is about an earlier upload, and not about this file.
    fn start_anew(&mut self, error: &ClientError) -> bool {
        let is_used_up = match error {
            // Other content under the file's own keys stays an error: the card may be failing.
            ClientError::OtherContent { .. } if self.evidence_id.is_none() => {
                return self.probable_size.take().is_some();
            }
            ClientError::Server(error) => match (error.code, error.field.as_deref()) {
                (Some(RejectionCode::ImmutableField), Some("descriptor")) => {
                    if self.descriptor != self.former_descriptor {
                        self.descriptor = self.former_descriptor;
                        return true;
                    }
                    true
                }
                (Some(RejectionCode::UploadAborted | RejectionCode::NotOwner), _) => true,
                (_, Some("size" | "blake3")) => self.is_inherited,
                _ => false,
            },
            _ => false,
        };
        if !is_used_up || self.file_key.is_none() || self.restarts == RESTARTS_MAX {
            return false;
        }
        debug!(%error, "starting anew with the next upload key");
        self.restarts += 1;
        self.upload_key = successor(self.upload_key);
        self.file_key = self.file_key.map(successor);
        self.descriptor = &self.options.descriptor;
        (self.evidence_id, self.resumed_from, self.durable) = (None, None, 0);
        true
    }

    /// Uploads over one connection until the receipt or a failure.
    async fn attempt(&mut self) -> Result<Receipt, ClientError> {
        let (messages, receiver) = mpsc::channel(MESSAGES_AHEAD);
        let start = upload_evidence_request::Message::Start(self.start());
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
                if self.evidence_id.replace(evidence_id).is_none() {
                    self.is_inherited = started.durable_offset > 0;
                }
                self.resumed_from = Some(started.durable_offset);
                self.durable = started.durable_offset;
                let source = self.source.as_ref().expect("put back after every attempt");
                source.check_size(
                    u64::from(started.chunk_size) * u64::from(limits::EVIDENCE_CHUNKS_MAX),
                )?;
                let size = source.size();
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
