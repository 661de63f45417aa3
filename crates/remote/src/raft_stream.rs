use std::{collections::HashMap, sync::Arc};

use bytes::Bytes;
use custos_core::with_causes;
use custos_ports::{PeerFault, PeerLane};
use custos_wire::internal_v1::{ExchangeRequest, ExchangeResponse};
use parking_lot::Mutex;
use tokio::{
    sync::{Mutex as AsyncMutex, mpsc, oneshot},
    task::AbortHandle,
    time::{Instant, timeout_at},
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use crate::{
    channels::{Call, Peer, TlsVersion},
    group::{client, fault_of},
    limits::GROUP_CALLS_MAX,
};

const BUSY: &str = "too many messages are in progress";
const CLOSED: &str = "the connection is closed";

/// Sends the messages of one lane to one member through a single long-lived call, which is reopened
/// after an error. A separate call for each message would cost several times as much as a
/// heartbeat.
pub(super) struct RaftStream {
    peer: Arc<Peer>,
    lane: PeerLane,
    open: Mutex<Option<Arc<Open>>>,
    opening: AsyncMutex<()>,
}

struct Open {
    outgoing: mpsc::Sender<ExchangeRequest>,
    replies: Arc<Replies>,
    reader: AbortHandle,
    tls: TlsVersion,
}

impl Drop for Open {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

type Reply = Result<Bytes, PeerFault>;

/// The pending messages by number; `None` after the call has ended.
struct Replies {
    waiting: Mutex<Option<Waiting>>,
}

#[derive(Default)]
struct Waiting {
    last_number: u64,
    replies: HashMap<u64, oneshot::Sender<Reply>>,
}

impl RaftStream {
    pub(super) fn new(peer: Arc<Peer>, lane: PeerLane) -> Self {
        Self { peer, lane, open: Mutex::default(), opening: AsyncMutex::default() }
    }

    pub(super) async fn exchange(&self, message: Bytes, deadline: Instant) -> Reply {
        let open = match timeout_at(deadline, self.opened(deadline)).await {
            Ok(open) => open?,
            Err(_) => return Err(self.undelivered("timed out")),
        };
        let (number, reply) = open.replies.register().map_err(|why| self.undelivered(why))?;
        let _pending = Pending { stream: self, open: &open, number };
        let request = ExchangeRequest { number, body: message };
        if let Err(error) = open.outgoing.try_send(request) {
            return Err(self.undelivered(match error {
                mpsc::error::TrySendError::Full(_) => BUSY,
                mpsc::error::TrySendError::Closed(_) => CLOSED,
            }));
        }
        match timeout_at(deadline, reply).await {
            Ok(Ok(reply)) => reply,
            Ok(Err(_)) => Err(self.unknown("the call was closed")),
            Err(_) => Err(self.unknown("no response in time")),
        }
    }

    async fn opened(&self, deadline: Instant) -> Result<Arc<Open>, PeerFault> {
        if let Some(open) = self.usable() {
            return Ok(open);
        }
        let _opening = self.opening.lock().await;
        if let Some(open) = self.usable() {
            return Ok(open);
        }
        let tls = self.peer.tls_version();
        let (outgoing, requests) = mpsc::channel(GROUP_CALLS_MAX);
        let responses = self.peer.call(Call::Control(deadline), |channel| async move {
            Ok(client(channel).exchange(ReceiverStream::new(requests)).await?.into_inner())
        });
        let responses = responses.await.map_err(|error| fault_of(&self.peer, error))?;
        let replies = Arc::new(Replies { waiting: Mutex::new(Some(Waiting::default())) });
        let endpoint = self.peer.endpoint().to_owned();
        let reader = tokio::spawn(read(responses, Arc::clone(&replies), endpoint)).abort_handle();
        let open = Arc::new(Open { outgoing, replies, reader, tls });
        *self.open.lock() = Some(Arc::clone(&open));
        Ok(open)
    }

    fn usable(&self) -> Option<Arc<Open>> {
        self.open.lock().clone().filter(|open| {
            !open.outgoing.is_closed() && open.replies.is_open() && open.tls.is_current()
        })
    }

    /// Closes the call. The next message opens another one.
    fn discard(&self, open: &Arc<Open>) {
        let mut current = self.open.lock();
        if current.as_ref().is_some_and(|current| Arc::ptr_eq(current, open)) {
            *current = None;
        }
    }

    fn undelivered(&self, reason: &str) -> PeerFault {
        PeerFault::Unreachable { reason: format!("{}: {reason}", self.peer.endpoint()) }
    }

    fn unknown(&self, reason: &str) -> PeerFault {
        PeerFault::Unknown { reason: format!("{}: {reason}", self.peer.endpoint()) }
    }
}

/// Removes a message from the pending ones when its response arrives or the caller cancels it.
struct Pending<'a> {
    stream: &'a RaftStream,
    open: &'a Arc<Open>,
    number: u64,
}

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        let has_no_response = self.open.replies.forget(self.number);
        // Log entries are sent in order, so further ones would only accumulate behind this one.
        if has_no_response && self.stream.lane == PeerLane::Log {
            self.stream.discard(self.open);
        }
    }
}

impl Replies {
    fn is_open(&self) -> bool {
        self.waiting.lock().is_some()
    }

    /// Returns a number for a message and the receiver of its response.
    fn register(&self) -> Result<(u64, oneshot::Receiver<Reply>), &'static str> {
        let mut waiting = self.waiting.lock();
        let waiting = waiting.as_mut().ok_or(CLOSED)?;
        if waiting.replies.len() >= GROUP_CALLS_MAX {
            return Err(BUSY);
        }
        let (sender, reply) = oneshot::channel();
        waiting.last_number += 1;
        waiting.replies.insert(waiting.last_number, sender);
        Ok((waiting.last_number, reply))
    }

    /// Returns whether the message was still pending.
    fn forget(&self, number: u64) -> bool {
        let mut waiting = self.waiting.lock();
        waiting.as_mut().is_some_and(|waiting| waiting.replies.remove(&number).is_some())
    }

    fn respond(&self, response: ExchangeResponse) {
        let mut waiting = self.waiting.lock();
        let reply = waiting.as_mut().and_then(|waiting| waiting.replies.remove(&response.number));
        drop(waiting);
        // The caller may have cancelled the message.
        if let Some(reply) = reply {
            let _ = reply.send(match response.rejected {
                None => Ok(response.body),
                Some(reason) => Err(PeerFault::Rejected { reason }),
            });
        }
    }

    /// Reports an unknown outcome for all pending messages.
    fn close(&self, reason: &str) {
        let Some(waiting) = self.waiting.lock().take() else { return };
        for reply in waiting.replies.into_values() {
            let _ = reply.send(Err(PeerFault::Unknown { reason: reason.to_owned() }));
        }
    }
}

async fn read(mut responses: Streaming<ExchangeResponse>, replies: Arc<Replies>, endpoint: String) {
    let reason = loop {
        match responses.message().await {
            Ok(Some(response)) => replies.respond(response),
            Ok(None) => break "the peer closed the call".to_owned(),
            Err(status) => break with_causes(&status),
        }
    };
    replies.close(&format!("{endpoint}: {reason}"));
}
