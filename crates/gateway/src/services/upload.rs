use custos_core::{Actor, Blake3Hash, ErasureProfile, ErrorKind, Receipt, UploadKey};
use custos_ledger::proofs::GetSignedCheckpoint;
use custos_remote::actor_of;
use custos_transport::{MessageReader, Pieces};
use custos_wire::{
    FieldError, ProtoField, WireError,
    v1::{
        self, AbortUploadRequest, AbortUploadResponse, UploadEvidenceRequest,
        UploadEvidenceResponse, upload_evidence_request::Message as RequestMessage,
        upload_evidence_response::Message as ResponseMessage, upload_service_server::UploadService,
    },
};
use tokio::{
    sync::mpsc::{self, error::SendTimeoutError},
    time::timeout,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request, Response, Status, Streaming};
use tracing::{Instrument, info_span, warn};

use super::{Api, Reply, parse};
use crate::{
    Gateway, GatewayError,
    metrics::RunningGuard,
    upload::{OpenUpload, Opened, Upload},
};

/// Responses that wait for a slow client.
const RESPONSES_QUEUED_MAX: usize = 16;

#[tonic::async_trait]
impl UploadService for Api {
    type UploadEvidenceStream = ReceiverStream<Result<UploadEvidenceResponse, Status>>;

    async fn upload_evidence(
        &self,
        mut request: Request<Streaming<UploadEvidenceRequest>>,
    ) -> Reply<Self::UploadEvidenceStream> {
        let actor = actor_of(&request)?;
        let span = info_span!("upload", actor = %actor.name);
        let (responses, receiver) = mpsc::channel(RESPONSES_QUEUED_MAX);
        let upload = RunningUpload {
            gateway: self.gateway.for_client(&actor),
            requests: MessageReader::of_request(&mut request),
            responses: responses.clone(),
        };
        let idle_max = self.gateway.inner.options.idle_max;
        let run = async move {
            let _running = RunningGuard::new(&upload.gateway.metrics().uploads_running);
            if let Err(error) = upload.run(&actor).await {
                warn!(%error, kind = %error.kind(), "upload stopped");
                // Sending fails if the client has disconnected.
                let _ = responses.send_timeout(Err(error.into()), idle_max).await;
            }
        };
        tokio::spawn(run.instrument(span));
        Ok(Response::new(ReceiverStream::new(receiver)))
    }

    async fn abort_upload(
        &self,
        request: Request<AbortUploadRequest>,
    ) -> Reply<AbortUploadResponse> {
        let (actor, gateway) = (actor_of(&request)?, self.signed(&request));
        let AbortUploadRequest { evidence, reason, .. } = request.into_inner();
        gateway.abort_upload(&actor, parse("evidence", evidence)?, &reason).await?;
        Ok(Response::new(AbortUploadResponse {}))
    }
}

/// One `UploadEvidence` call.
struct RunningUpload {
    gateway: Gateway,
    requests: MessageReader,
    responses: mpsc::Sender<Result<UploadEvidenceResponse, Status>>,
}

#[allow(clippy::large_enum_variant, reason = "short-lived; a box would allocate for each message")]
enum Event {
    Message(Option<(RequestMessage, Pieces)>),
    Durable(u64),
}

impl RunningUpload {
    async fn run(mut self, actor: &Actor) -> Result<(), GatewayError> {
        let Some((RequestMessage::Start(mut start), _)) = self.next_message().await? else {
            return Err(WireError::invalid("start", "must be the first message").into());
        };
        let signed_for = start.sign_receipt.then_some(actor);
        let recognition = parse("recognition", start.recognition.take())?;
        let details = parse("details", start.details.take().unwrap_or_default())?;
        let open = parse_start(start)?;
        let details = self.gateway.details_to_seal(details, &open.descriptor).await?;
        let mut upload = match self.gateway.open_or_recognize(actor, open, recognition).await? {
            Opened::Upload(upload) => upload,
            Opened::Sealed(receipt) => return self.send_receipt(&receipt, signed_for).await,
        };
        upload.details = details;
        let started = v1::UploadStarted {
            evidence: upload.evidence_id().to_string(),
            durable_offset: upload.durable_offset(),
            chunk_size: upload.chunk_size().to_proto(),
        };
        self.respond(ResponseMessage::Started(started)).await?;
        let receipt = self.receive(upload).await?;
        self.send_receipt(&receipt, signed_for).await
    }

    async fn send_receipt(
        &self,
        receipt: &Receipt,
        signed_for: Option<&Actor>,
    ) -> Result<(), GatewayError> {
        let mut message: v1::UploadReceipt = receipt.to_proto();
        if let Some(actor) = signed_for {
            // The client must learn that the evidence is sealed, also without the signatures.
            let signed = async {
                // Saves a query: no checkpoint has a new seal yet.
                self.gateway
                    .read(GetSignedCheckpoint { min_size: receipt.log_index.0 + 1 })
                    .await?;
                self.gateway.signed_receipt(actor, receipt.evidence_id).await
            };
            match signed.await {
                Ok(signed) => message.signed_receipt = signed,
                Err(error) => warn!(%error, "the receipt is not signed"),
            }
        }
        self.respond(ResponseMessage::Receipt(message)).await
    }

    async fn receive(&mut self, mut upload: Box<Upload>) -> Result<Receipt, GatewayError> {
        loop {
            match self.next_event(&mut upload).await? {
                Event::Message(Some((RequestMessage::Chunk(chunk), data))) => {
                    upload.push_pieces(chunk.offset, data.into()).await?;
                }
                Event::Message(Some((RequestMessage::Finish(finish), _))) => {
                    let blake3 = Blake3Hash::from_slice(&finish.blake3).ok_or_else(|| {
                        let len = finish.blake3.len();
                        WireError::invalid("blake3", format!("is {len} bytes; must be 32"))
                    })?;
                    return upload.finish(finish.size, blake3).await;
                }
                Event::Message(Some((RequestMessage::Start(_), _))) => {
                    return Err(WireError::invalid("start", "must be sent only once").into());
                }
                // The client has disconnected or ended its stream, and can resume the upload.
                Event::Message(None) => {
                    while upload.is_writing() {
                        upload.next_durable().await?;
                    }
                    let reason = "is missing; start again with the same upload key to continue";
                    let error = FieldError { reason: reason.to_owned(), ..FieldError::required() };
                    return Err(error.in_field("finish").into());
                }
                Event::Durable(durable_offset) => {
                    let progress = v1::UploadProgress { durable_offset };
                    self.respond(ResponseMessage::Progress(progress)).await?;
                }
            }
        }
    }

    /// Reads no messages while too many chunks are in flight, so that flow control slows down the
    /// client.
    async fn next_event(&mut self, upload: &mut Upload) -> Result<Event, GatewayError> {
        let has_room = upload.has_room();
        let fenced = upload.fenced_handle();
        tokio::select! {
            biased;
            () = fenced.wait() => Err(GatewayError::fenced(upload.evidence_id())),
            durable = upload.next_durable() => durable.map(Event::Durable),
            message = self.next_message(), if has_room => message.map(Event::Message),
        }
    }

    /// Returns `None` if the client has disconnected or ended its stream.
    async fn next_message(&mut self) -> Result<Option<(RequestMessage, Pieces)>, GatewayError> {
        let idle_max = self.gateway.inner.options.idle_max;
        match timeout(idle_max, self.requests.with_payload()).await {
            Ok(Ok(Some((UploadEvidenceRequest { message: Some(message) }, data)))) => {
                Ok(Some((message, data)))
            }
            Ok(Ok(Some((UploadEvidenceRequest { message: None }, _)))) => {
                Err(WireError::invalid("message", "is empty or has an unknown type").into())
            }
            Ok(Ok(None)) => Ok(None),
            Ok(Err(status)) if status.code() == Code::Cancelled => Ok(None),
            Ok(Err(status)) => match WireError::from(status) {
                // The message is too large or cannot be decoded.
                WireError { kind: ErrorKind::Invalid | ErrorKind::Internal, message, .. } => {
                    Err(WireError::invalid("message", message).into())
                }
                error @ WireError { kind: ErrorKind::Exhausted, .. } => Err(error.into()),
                _ => Ok(None),
            },
            Err(_) => Err(GatewayError::idle(idle_max.as_secs())),
        }
    }

    /// Sends a response. Ignores that the client has disconnected, because the next message shows
    /// it.
    async fn respond(&self, message: ResponseMessage) -> Result<(), GatewayError> {
        let idle_max = self.gateway.inner.options.idle_max;
        let response = Ok(UploadEvidenceResponse { message: Some(message) });
        match self.responses.send_timeout(response, idle_max).await {
            Ok(()) | Err(SendTimeoutError::Closed(_)) => Ok(()),
            Err(SendTimeoutError::Timeout(_)) => Err(GatewayError::idle(idle_max.as_secs())),
        }
    }
}

fn parse_start(start: v1::UploadStart) -> Result<OpenUpload, WireError> {
    let v1::UploadStart { upload_key, descriptor, erasure_profile, .. } = start;
    let upload_key = UploadKey::from_slice(&upload_key).ok_or_else(|| {
        let len = upload_key.len();
        WireError::invalid("upload_key", format!("is {len} bytes; must be 32"))
    })?;
    let descriptor = descriptor.ok_or_else(FieldError::required).and_then(ProtoField::from_proto);
    let profile = Some(erasure_profile).filter(|profile| !profile.is_empty());
    Ok(OpenUpload {
        upload_key,
        descriptor: descriptor.map_err(|error| error.in_field("descriptor"))?,
        profile: parse::<_, Option<ErasureProfile>>("erasure_profile", profile)?,
    })
}
