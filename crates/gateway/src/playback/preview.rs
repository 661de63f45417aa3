//! Relays previews from the worker that makes a viewing copy to those who wait for it (ADR 57).
//!
//! The worker asks every gateway for viewers, so a browser can use any of them. A preview is short,
//! and exists only while its request does.

use std::{collections::HashMap, pin::pin, sync::Arc, time::Duration};

use custos_core::{ErrorKind, EvidenceId, TokenId};
use custos_ledger::tokens::TokenAccess;
use custos_remote::worker_of;
use custos_wire::internal_v1::{
    PreviewEnd, PreviewHead, SendPreviewRequest, SendPreviewResponse, TakePreviewRequest,
    TakePreviewResponse,
    preview_service_server::{PreviewService, PreviewServiceServer},
};
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, mpsc},
    time::timeout,
};
use tonic::{Request, Response, Status};

use crate::{Gateway, GatewayError};

/// Most previews that a gateway relays at a time, and most of them for one link.
const PREVIEWS_MAX: usize = 128;
const PREVIEWS_OF_LINK_MAX: usize = 4;
/// Each holds at most one message of this size.
const MESSAGE_BYTES_MAX: usize = 512 << 10;
/// How long a worker and a viewer wait for each other.
const WAIT_MAX: Duration = Duration::from_secs(10);

type Ticket = [u8; 16];

/// The previews that viewers have asked for.
#[derive(Default)]
pub(crate) struct Previews {
    wanted: Mutex<HashMap<Ticket, Wanted>>,
    added: Notify,
}

struct Wanted {
    link: TokenId,
    original: EvidenceId,
    from_ms: u64,
    is_taken: bool,
    viewer: mpsc::Sender<SendPreviewRequest>,
}

impl Previews {
    async fn take(&self, original: EvidenceId) -> TakePreviewResponse {
        loop {
            let mut added = pin!(self.added.notified());
            added.as_mut().enable();
            for (ticket, it) in &mut *self.wanted.lock() {
                if it.original == original && !std::mem::replace(&mut it.is_taken, true) {
                    return TakePreviewResponse { ticket: ticket.to_vec(), from_ms: it.from_ms };
                }
            }
            added.await;
        }
    }
}

/// Some seconds of a recording as fragmented MP4. Nothing proves its bytes.
pub struct Preview {
    previews: Arc<Previews>,
    ticket: Ticket,
    messages: mpsc::Receiver<SendPreviewRequest>,
}

impl Gateway {
    /// Waits until a worker starts a preview of the original of a link.
    ///
    /// # Errors
    /// If the link is not for a whole original, or no worker is making its viewing copy.
    pub async fn open_preview(
        &self,
        access: &TokenAccess,
        from_ms: u64,
    ) -> Result<(PreviewHead, Preview), GatewayError> {
        let (Some(derivatives), Some(_)) = (&access.derivatives, &access.view) else {
            return Err(GatewayError::new(ErrorKind::NotFound, "this link has no preview"));
        };
        let (previews, ticket) = (self.inner.previews.clone(), self.inner.deps.entropy.array());
        let (link, original) = (access.token.id, derivatives.original);
        let (viewer, messages) = mpsc::channel(1);
        {
            let mut wanted = previews.wanted.lock();
            let of_link = wanted.values().filter(|it| it.link == link).count();
            if wanted.len() >= PREVIEWS_MAX || of_link >= PREVIEWS_OF_LINK_MAX {
                return Err(GatewayError::new(ErrorKind::Exhausted, "too many previews are open"));
            }
            wanted.insert(ticket, Wanted { link, original, from_ms, is_taken: false, viewer });
        }
        previews.added.notify_waiters();
        let mut preview = Preview { previews, ticket, messages };
        while let Some(message) = preview.receive().await? {
            if let Some(head) = message.head {
                return Ok((head, preview));
            }
        }
        Err(failed("it is empty"))
    }
}

impl Preview {
    /// Returns the next bytes, or `None` after the last.
    ///
    /// # Errors
    /// If the worker has failed or stopped.
    pub async fn next_bytes(&mut self) -> Result<Option<Vec<u8>>, GatewayError> {
        while let Some(message) = self.receive().await? {
            if !message.data.is_empty() {
                return Ok(Some(message.data));
            }
        }
        Ok(None)
    }

    async fn receive(&mut self) -> Result<Option<SendPreviewRequest>, GatewayError> {
        let Ok(Some(message)) = timeout(WAIT_MAX, self.messages.recv()).await else {
            return Err(GatewayError::new(ErrorKind::Unavailable, "no worker sends the preview"));
        };
        match &message.end {
            None => Ok(Some(message)),
            Some(PreviewEnd { failure: None }) => Ok(None),
            Some(PreviewEnd { failure: Some(reason) }) => Err(failed(reason)),
        }
    }
}

impl Drop for Preview {
    fn drop(&mut self) {
        self.previews.wanted.lock().remove(&self.ticket);
    }
}

fn failed(reason: &str) -> GatewayError {
    let message = format!("the preview has failed: {reason:.200}");
    GatewayError::new(ErrorKind::FailedPrecondition, message)
}

/// Serves workers.
pub struct PreviewRelay(Gateway);

/// Returns the service through which workers send previews.
#[must_use]
pub fn preview_service(gateway: Gateway) -> PreviewServiceServer<PreviewRelay> {
    PreviewServiceServer::new(PreviewRelay(gateway)).max_decoding_message_size(MESSAGE_BYTES_MAX)
}

#[tonic::async_trait]
impl PreviewService for PreviewRelay {
    async fn take_preview(
        &self,
        request: Request<TakePreviewRequest>,
    ) -> Result<Response<TakePreviewResponse>, Status> {
        let worker = worker_of(&request)?;
        let original = self.0.check_assignment(&worker, &request.get_ref().assignment).await?;
        let taken = timeout(WAIT_MAX, self.0.inner.previews.take(original)).await;
        Ok(Response::new(taken.unwrap_or_default()))
    }

    async fn send_preview(
        &self,
        request: Request<SendPreviewRequest>,
    ) -> Result<Response<SendPreviewResponse>, Status> {
        // Only the worker that has taken a preview knows its ticket.
        worker_of(&request)?;
        let (message, previews) = (request.into_inner(), &self.0.inner.previews);
        let viewer = previews.wanted.lock().get(&message.ticket[..]).map(|it| it.viewer.clone());
        let is_wanted = match viewer {
            Some(viewer) => viewer.send_timeout(message, WAIT_MAX).await.is_ok(),
            None => false,
        };
        Ok(Response::new(SendPreviewResponse { is_wanted }))
    }
}
