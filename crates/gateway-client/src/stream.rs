use std::{collections::VecDeque, time::Duration};

use backon::BackoffBuilder;
use bytes::Bytes;
use custos_codec::RangeVerifier;
use custos_core::{Blake3Hash, EvidenceId, LogIndex, records::GrantScope};
use custos_transport::MessageReader;
use custos_wire::{
    ProtoField,
    statement::{self, Statement},
    v1::{
        CopyClipRequest, Frame, StreamEvidenceRequest, StreamEvidenceResponse, StreamHead,
        stream_evidence_response::Message,
    },
};
use tokio::time::Instant;
use tonic::{Request, Response};
use tracing::warn;

use crate::{
    Client, ClientError,
    connection::{RETRY_PAUSES, wait_for_status},
    records::random_request_id,
};

/// How long an interrupted stream is reopened without progress. A server restarts within this time.
const REOPEN_FOR: Duration = Duration::from_secs(60);

/// What to stream.
#[derive(Debug, Clone)]
pub struct StreamOptions {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
    /// First byte.
    pub start: u64,
    /// One past the last byte; the end of the evidence if `None`.
    pub end: Option<u64>,
    /// Purpose, recorded in the custody log.
    pub purpose: Option<String>,
    /// Use of the content.
    pub scope: GrantScope,
    /// Grant for this use. Copies and originals need one (rule R18).
    pub grant: Option<String>,
    /// Hash of the evidence from its receipt. If `None`, the content is verified against the hash
    /// that the server reports.
    pub expected: Option<Blake3Hash>,
}

impl StreamOptions {
    /// Returns the options to view the whole evidence without a grant.
    #[must_use]
    pub fn whole(evidence_id: EvidenceId) -> Self {
        Self {
            evidence_id,
            start: 0,
            end: None,
            purpose: None,
            scope: GrantScope::View,
            grant: None,
            expected: None,
        }
    }
}

/// A stream of a byte range. It returns only verified bytes.
pub struct VerifiedStream {
    client: Client,
    evidence_id: EvidenceId,
    /// Its request ID continues the recorded view.
    request: StreamEvidenceRequest,
    statement: Statement,
    root: Blake3Hash,
    size: u64,
    range: std::ops::Range<u64>,
    log_index: LogIndex,
    /// Offset of the next byte.
    at: u64,
    open: Option<OpenStream>,
    /// All bytes of the range were returned and verified.
    is_complete: bool,
}

struct OpenStream {
    messages: MessageReader,
    verifier: RangeVerifier,
    frames: VecDeque<Frame>,
}

impl Client {
    /// Opens a stream of verified bytes. The custody log records the view first.
    ///
    /// # Errors
    /// `NotFound`, a range outside the evidence, another hash than expected, or a server that does
    /// not respond.
    pub async fn open_stream(&self, options: StreamOptions) -> Result<VerifiedStream, ClientError> {
        let StreamOptions { evidence_id, scope, grant, purpose, .. } = &options;
        let statement = statement::view(*evidence_id, *scope, grant.as_deref(), purpose.as_deref());
        let request = StreamEvidenceRequest {
            evidence: options.evidence_id.to_string(),
            start: options.start,
            end: options.end,
            purpose: options.purpose,
            scope: options.scope.to_proto(),
            grant: options.grant,
            request_id: Some(random_request_id()),
            resume_offset: None,
        };
        let (head, messages) = self.open_messages(request.clone(), &statement).await?;
        let root = Blake3Hash::from_proto(head.blake3).map_err(|error| error.in_field("blake3"))?;
        if let Some(expected) = options.expected.filter(|expected| *expected != root) {
            return Err(ClientError::OtherHash {
                evidence_id: options.evidence_id,
                expected: expected.to_string(),
                found: root.to_string(),
            });
        }
        let range = options.start..options.end.unwrap_or(head.size);
        if (head.start, head.end) != (range.start, range.end) || range.end > head.size {
            return Err(ClientError::protocol("the stream has another range than requested"));
        }
        let verifier = RangeVerifier::new(root, head.size, range.clone());
        let open = OpenStream { messages, verifier, frames: VecDeque::new() };
        Ok(VerifiedStream {
            client: self.clone(),
            evidence_id: options.evidence_id,
            request,
            statement,
            root,
            size: head.size,
            at: range.start,
            range,
            log_index: LogIndex(head.log_index),
            open: Some(open),
            is_complete: false,
        })
    }

    /// Returns the request for the first part of the clip of a grant. Requests that differ only in
    /// their offset are the same copy.
    #[must_use]
    pub fn clip_request(grant: String, purpose: Option<String>) -> CopyClipRequest {
        CopyClipRequest { request_id: random_request_id(), grant, purpose, offset: 0 }
    }

    async fn open_messages(
        &self,
        request: StreamEvidenceRequest,
        statement: &Statement,
    ) -> Result<(StreamHead, MessageReader), ClientError> {
        let metadata = self.sign(statement).await?;
        let open = || async {
            let request =
                Request::from_parts(metadata.clone(), Default::default(), request.clone());
            let response = self.playback().stream_evidence(request).await?;
            MessageReader::of_response(response).await.map(Response::new)
        };
        let mut messages = self.send(open).await?;
        match messages.message().await.map_err(|error| self.error_of(error))? {
            Some(StreamEvidenceResponse { message: Some(Message::Head(head)) }) => {
                Ok((head, messages))
            }
            _ => Err(ClientError::protocol("the stream does not start with its head")),
        }
    }
}

impl VerifiedStream {
    /// Returns the size of the whole evidence.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Returns the range of the stream.
    #[must_use]
    pub fn range(&self) -> std::ops::Range<u64> {
        self.range.clone()
    }

    /// Returns the hash of the evidence that the bytes are verified against.
    #[must_use]
    pub fn root(&self) -> Blake3Hash {
        self.root
    }

    /// Returns the entry of the custody log that records the view.
    #[must_use]
    pub fn log_index(&self) -> LogIndex {
        self.log_index
    }

    /// Returns the next verified bytes, at most 64 KiB; `None` at the end of the range. Reconnects
    /// after a failure, for up to a minute, and continues the same view at the same offset.
    ///
    /// # Errors
    /// Bytes that do not verify, or a server that stays unavailable.
    pub async fn next(&mut self) -> Result<Option<Bytes>, ClientError> {
        let mut pauses = RETRY_PAUSES.build();
        let began = Instant::now();
        loop {
            let error = match self.try_next().await {
                Ok(bytes) => return Ok(bytes),
                Err(error) => error,
            };
            self.open = None;
            // An error of the first response, such as too few disks, is final. Later it can be
            // caused by a restart or a temporary shortage.
            let is_temporary = began.elapsed() < REOPEN_FOR
                && (matches!(error, ClientError::Connect { .. })
                    || (self.at > self.range.start && error.kind().is_retryable()));
            let Some(pause) = pauses.next().filter(|_| is_temporary) else { return Err(error) };
            warn!(%error, at = self.at, "stream interrupted; reopening it");
            tokio::time::sleep(pause).await;
        }
    }

    async fn try_next(&mut self) -> Result<Option<Bytes>, ClientError> {
        if self.is_complete {
            return Ok(None);
        }
        let evidence_id = self.evidence_id;
        let unproven = |proof| ClientError::Unproven { evidence_id, proof };
        loop {
            if self.open.is_none() {
                self.open = Some(self.reopen().await?);
            }
            let open = self.open.as_mut().expect("just opened");
            if let Some(frame) = open.frames.pop_front() {
                let bytes = open.verifier.push(&frame.parents, frame.data).map_err(unproven)?;
                self.at += bytes.len() as u64;
                return Ok(Some(bytes));
            }
            let message = open.messages.message().await;
            match message.map_err(|error| self.client.error_of(error))? {
                Some(StreamEvidenceResponse { message: Some(Message::Frames(batch)) }) => {
                    open.frames = batch.frames.into();
                }
                Some(StreamEvidenceResponse { message: Some(Message::End(_)) }) => {
                    wait_for_status(open.messages.message::<StreamEvidenceResponse>()).await;
                    let open = self.open.take().expect("opened above");
                    open.verifier.finish().map_err(unproven)?;
                    if self.at != self.range.end {
                        let reason = "the stream ended before the end of its range";
                        return Err(ClientError::protocol(reason));
                    }
                    self.is_complete = true;
                    return Ok(None);
                }
                Some(_) => return Err(ClientError::protocol("a message of the stream is unknown")),
                None => {
                    return Err(ClientError::Connect {
                        endpoint: self.client.endpoint().to_owned(),
                        reason: "the stream ended early".to_owned(),
                    });
                }
            }
        }
    }

    async fn reopen(&self) -> Result<OpenStream, ClientError> {
        let request =
            StreamEvidenceRequest { resume_offset: Some(self.at), ..self.request.clone() };
        let (head, messages) = self.client.open_messages(request, &self.statement).await?;
        if head.size != self.size || head.blake3 != self.root.0 {
            let reason = "the evidence changed while the stream was interrupted";
            return Err(ClientError::protocol(reason));
        }
        let verifier = RangeVerifier::new(self.root, self.size, self.at..self.range.end);
        Ok(OpenStream { messages, verifier, frames: VecDeque::new() })
    }
}
