use std::{
    error::Error,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use custos_core::with_causes;
use custos_wire::FieldError;
use opentelemetry::trace;
use tokio::{
    sync::{Semaphore, watch},
    time::{Instant, timeout_at},
};
use tonic::{Code, ConnectError, Status, TimeoutExpired};
use tracing::Span;
use tracing_opentelemetry::OpenTelemetrySpanExt;

use super::{
    Channel, PeerTls, TlsVersion,
    lane::Lane,
    traced::{client_span, code_name},
};
use crate::{
    PeerError,
    limits::{BULK_CONNECTIONS, CALLS_PER_ENDPOINT_MAX},
    shortcuts::Shortcuts,
};

/// The connections to one endpoint.
pub(crate) struct Peer {
    endpoint: String,
    tls: watch::Receiver<PeerTls>,
    control: Lane,
    control_calls: Semaphore,
    bulk: [Lane; BULK_CONNECTIONS],
    short_reads: Lane,
    /// Includes short reads.
    bulk_calls: Semaphore,
    next_bulk: AtomicUsize,
    shortcuts: Arc<Shortcuts>,
}

/// The kind of connection for a call, and the deadline.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Call {
    /// For short messages.
    Control(Instant),
    /// For payloads of shards.
    Bulk(Instant),
    /// For short payloads that a viewer waits for. They neither queue behind large ones, nor use up
    /// the streams for other calls if a disk hangs.
    ShortRead(Instant),
}

impl Call {
    pub(crate) fn deadline(self) -> Instant {
        match self {
            Self::Control(deadline) | Self::Bulk(deadline) | Self::ShortRead(deadline) => deadline,
        }
    }
}

#[derive(Debug)]
pub(crate) enum CallError {
    /// There is no connection, so the request was not sent.
    Unreachable(String),
    /// [`CALLS_PER_ENDPOINT_MAX`] is reached, so the request was not sent.
    Busy,
    /// The deadline has passed. The request may have been executed.
    Late(Duration),
    /// The connection failed. The request may have been executed.
    Broken(String),
    /// The peer responded with an error.
    Failed(Status),
    UnexpectedResponse(String),
}

pub(crate) enum RpcError {
    /// Error of the peer or the connection.
    Status(Status),
    UnexpectedResponse(String),
}

impl From<Status> for RpcError {
    fn from(status: Status) -> Self {
        Self::Status(status)
    }
}

impl From<FieldError> for RpcError {
    fn from(error: FieldError) -> Self {
        Self::UnexpectedResponse(error.to_string())
    }
}

impl Peer {
    pub(super) fn new(endpoint: &str, tls: &watch::Receiver<PeerTls>) -> Result<Self, PeerError> {
        tls.borrow().connector(endpoint)?;
        let lane = || Lane::new(endpoint.to_owned(), tls.clone());
        Ok(Self {
            endpoint: endpoint.to_owned(),
            tls: tls.clone(),
            control: lane(),
            control_calls: Semaphore::new(CALLS_PER_ENDPOINT_MAX),
            bulk: std::array::from_fn(|_| lane()),
            short_reads: lane(),
            bulk_calls: Semaphore::new(CALLS_PER_ENDPOINT_MAX),
            next_bulk: AtomicUsize::new(0),
            shortcuts: Arc::default(),
        })
    }

    pub(crate) fn endpoint(&self) -> &str {
        &self.endpoint
    }

    pub(crate) fn tls_version(&self) -> TlsVersion {
        TlsVersion::of(&self.tls)
    }

    /// Executes a call and cancels it at its deadline.
    pub(crate) async fn call<T, F>(
        &self,
        call: Call,
        rpc: impl FnOnce(Channel) -> F + Send,
    ) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, RpcError>> + Send,
    {
        let span = client_span(&self.endpoint);
        let result = self.call_in(&span, call, rpc).await;
        if !span.is_none() {
            let code = match &result {
                Ok(_) => Code::Ok,
                Err(CallError::Failed(status)) => status.code(),
                Err(CallError::Late(_)) => Code::DeadlineExceeded,
                Err(_) => Code::Unavailable,
            };
            span.set_attribute("rpc.response.status_code", code_name(code));
            if code != Code::Ok {
                span.set_attribute("error.type", code_name(code));
                span.set_status(trace::Status::error(""));
            }
        }
        result
    }

    async fn call_in<T, F>(
        &self,
        span: &Span,
        call: Call,
        rpc: impl FnOnce(Channel) -> F + Send,
    ) -> Result<T, CallError>
    where
        F: Future<Output = Result<T, RpcError>> + Send,
    {
        let started = Instant::now();
        let deadline = call.deadline();
        let (lane, calls) = match call {
            Call::Control(_) => (&self.control, &self.control_calls),
            Call::ShortRead(_) => (&self.short_reads, &self.bulk_calls),
            Call::Bulk(_) => {
                let number = self.next_bulk.fetch_add(1, Ordering::Relaxed);
                (&self.bulk[number % BULK_CONNECTIONS], &self.bulk_calls)
            }
        };
        let _permit = calls.try_acquire().map_err(|_| CallError::Busy)?;
        let late = |_| CallError::Late(deadline.saturating_duration_since(started));
        let link = match timeout_at(deadline, lane.link()).await {
            Ok(link) => link.map_err(CallError::Unreachable)?,
            Err(_) => return Err(CallError::Unreachable("timed out".to_owned())),
        };
        let channel = Channel {
            connection: link.channel.clone(),
            span: span.clone(),
            shortcuts: self.shortcuts.clone(),
        };
        let response = timeout_at(deadline, rpc(channel)).await.map_err(late)?;
        response.map_err(|error| match error {
            RpcError::UnexpectedResponse(reason) => CallError::UnexpectedResponse(reason),
            // Only local errors have a source.
            RpcError::Status(status) => match status.source() {
                None => CallError::Failed(status),
                Some(source) if is_caused_by::<ConnectError>(source) => {
                    lane.discard(&link);
                    CallError::Unreachable(with_causes(source))
                }
                Some(source) if is_caused_by::<TimeoutExpired>(source) => {
                    CallError::Late(deadline.saturating_duration_since(started))
                }
                Some(source) => CallError::Broken(with_causes(source)),
            },
        })
    }

    pub(crate) fn error(&self, error: CallError) -> PeerError {
        let endpoint = self.endpoint.clone();
        match error {
            CallError::Unreachable(reason) => PeerError::Unreachable { endpoint, reason },
            CallError::Busy => PeerError::Busy { endpoint, limit: CALLS_PER_ENDPOINT_MAX },
            CallError::Late(limit) => PeerError::Late { endpoint, millis: limit.as_millis() },
            CallError::Broken(reason) => PeerError::Broken { endpoint, reason },
            CallError::Failed(status) => PeerError::Failed { endpoint, error: status.into() },
            CallError::UnexpectedResponse(reason) => {
                PeerError::UnexpectedResponse { endpoint, reason }
            }
        }
    }
}

fn is_caused_by<T: Error + 'static>(error: &(dyn Error + 'static)) -> bool {
    std::iter::successors(Some(error), |&error| error.source()).any(|error| error.is::<T>())
}
