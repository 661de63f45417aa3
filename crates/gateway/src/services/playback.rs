use std::{
    future::pending,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use custos_core::records::GrantScope;
use custos_ledger::ViewRequest;
use custos_remote::actor_of;
use custos_transport::{Encoded, Responses, respond};
use custos_wire::{
    WireError, parse_request_id,
    v1::{
        self, CopyClipRequest, CopyClipResponse, StreamEnd, StreamEvidenceRequest,
        StreamEvidenceResponse, StreamHead, playback_service_server::PlaybackService,
        stream_evidence_response::Message,
    },
};
use futures::{FutureExt, Stream, StreamExt};
use tokio::sync::{
    mpsc::{self, error::SendTimeoutError},
    oneshot,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};
use tracing::{Instrument, info_span, warn};

use super::{Api, Reply, parse};
use crate::{
    GatewayError, GatewayMetrics,
    playback::{StreamRequest, View},
};

/// Messages that wait for a slow client.
const MESSAGES_QUEUED_MAX: usize = 1;

type MessageSender = mpsc::Sender<Result<Encoded, Status>>;

#[tonic::async_trait]
impl PlaybackService for Api {
    type StreamEvidenceStream = Responses<StreamEvidenceResponse>;

    async fn copy_clip(&self, request: Request<CopyClipRequest>) -> Reply<CopyClipResponse> {
        let (actor, gateway) = (actor_of(&request)?, self.signed(&request));
        let CopyClipRequest { request_id, grant, purpose, offset } = request.into_inner();
        let request_id = parse_request_id(&request_id).map_err(WireError::from)?;
        let file = gateway.copy_clip(&actor, request_id, grant, purpose).await?;
        let size = file.size();
        if offset >= size {
            let reason = format!("is {offset}; must be less than {size}");
            return Err(WireError::invalid("offset", reason).into());
        }
        let (layout, proof) =
            if offset == 0 { file.package_proof().await? } else { Default::default() };
        Ok(Response::new(CopyClipResponse {
            log_index: file.log_index().0,
            size,
            extension: file.clip_extension().to_owned(),
            data: file.read(offset..size).await?.into(),
            layout,
            proof,
        }))
    }

    async fn stream_evidence(
        &self,
        request: Request<StreamEvidenceRequest>,
    ) -> Reply<Self::StreamEvidenceStream> {
        let (actor, gateway) = (actor_of(&request)?, self.signed(&request));
        let request = request.into_inner();
        crate::Gateway::check_client_purpose(request.purpose.as_deref())?;
        let view = ViewRequest {
            evidence_id: parse("evidence", request.evidence)?,
            start: request.start,
            end: request.end,
            purpose: request.purpose,
            scope: match request.scope {
                scope if scope == v1::GrantScope::Unspecified as i32 => GrantScope::View,
                scope => parse("scope", scope)?,
            },
            grant: request.grant,
        };
        let evidence = view.evidence_id;
        let request_id = request.request_id.as_deref().map(parse_request_id).transpose();
        let stream_request = StreamRequest {
            view,
            request_id: request_id.map_err(WireError::from)?,
            resume_offset: request.resume_offset,
        };
        let span = info_span!("playback", actor = %actor.name, %evidence);
        let gateway = gateway.for_client(&actor);
        let view = gateway.open_view(&actor, stream_request).instrument(span.clone()).await?;
        let (messages, queued) = mpsc::channel(MESSAGES_QUEUED_MAX);
        let (abort, aborted) = oneshot::channel();
        let metrics = self.gateway.metrics().clone();
        let idle_max = self.gateway.inner.options.idle_max;
        let run = async move {
            let watch = view.watch();
            let grant_ended = async {
                match &watch {
                    Some(watch) => watch.ended().await,
                    None => pending().await,
                }
            };
            let error = tokio::select! {
                biased;
                error = grant_ended => error,
                sent = send_view(view, &messages, &metrics, idle_max) => match sent {
                    Ok(()) => return,
                    Err(error) => error,
                },
            };
            warn!(%error, kind = %error.kind(), "stream stopped");
            // Sending fails if the client has disconnected.
            if error.kind().is_rejection() {
                let _ = abort.send(error.into());
            } else {
                let _ = messages.send_timeout(Err(error.into()), idle_max).await;
            }
        };
        tokio::spawn(run.instrument(span));
        Ok(respond(Messages { queued: ReceiverStream::new(queued), aborted }))
    }
}

/// The messages of a stream. An abort replaces all queued messages: after a grant is revoked, no
/// more frames are sent (rule R18).
struct Messages {
    queued: ReceiverStream<Result<Encoded, Status>>,
    aborted: oneshot::Receiver<Status>,
}

impl Stream for Messages {
    type Item = Result<Encoded, Status>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        // A terminated receiver must not be polled again.
        if !self.aborted.is_terminated()
            && let Poll::Ready(Ok(status)) = self.aborted.poll_unpin(context)
        {
            self.queued.close();
            while let Poll::Ready(Some(_)) = self.queued.poll_next_unpin(context) {}
            return Poll::Ready(Some(Err(status)));
        }
        self.queued.poll_next_unpin(context)
    }
}

/// Sends all frames of a view. Also returns `Ok` if the client disconnects.
async fn send_view(
    mut view: View,
    messages: &MessageSender,
    metrics: &GatewayMetrics,
    idle_max: Duration,
) -> Result<(), GatewayError> {
    // Returns whether the client is still connected.
    let send = |message| async {
        match messages.send_timeout(Ok(message), idle_max).await {
            Ok(()) => Ok(true),
            Err(SendTimeoutError::Closed(_)) => Ok(false),
            // A client that pauses for long must not keep its buffers.
            Err(SendTimeoutError::Timeout(_)) => Err(GatewayError::idle(idle_max.as_secs())),
        }
    };
    let head = StreamHead {
        size: view.record().parts.size,
        blake3: view.record().parts.blake3.0.to_vec(),
        start: view.range().start,
        end: view.range().end,
        log_index: view.log_index().0,
    };
    let encode = |message| Encoded::of(&StreamEvidenceResponse { message: Some(message) });
    if !send(encode(Message::Head(head))).await? {
        return Ok(());
    }
    while let Some(frames) = view.next_frames().await? {
        let bytes = frames.iter().map(|frame| frame.data.len() as u64).sum();
        if !view.wait_for_client(send(frames.into())).await? {
            return Ok(());
        }
        metrics.playback_bytes.inc_by(bytes);
    }
    send(encode(Message::End(StreamEnd {}))).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stream() -> (MessageSender, oneshot::Sender<Status>, Messages) {
        let (messages, queued) = mpsc::channel(2);
        let (abort, aborted) = oneshot::channel();
        for _ in 0..2 {
            messages.try_send(Ok(Encoded::of(&StreamEvidenceResponse::default()))).expect("queued");
        }
        (messages, abort, Messages { queued: ReceiverStream::new(queued), aborted })
    }

    #[tokio::test]
    async fn r18_an_abort_replaces_all_queued_messages() {
        let (_messages, abort, mut stream) = stream();
        assert!(stream.next().await.expect("the first message").is_ok());
        abort.send(Status::permission_denied("revoked")).expect("received");
        assert!(stream.next().await.expect("the abort").is_err());
        assert!(stream.next().await.is_none());
    }

    #[tokio::test]
    async fn a_stream_without_an_abort_is_complete() {
        let (messages, abort, stream) = stream();
        drop((messages, abort));
        assert_eq!(stream.filter(|message| std::future::ready(message.is_ok())).count().await, 2);
    }
}
