use async_trait::async_trait;
use custos_core::{ErrorKind, Rejection};
use custos_ledger::{
    Envelope, KvRead, LedgerQuery, Outcome, Query, QueryResponse, UnexpectedOutcome,
};
use serde::{Deserialize, Serialize};

/// The replicated ledger. Commands and reads are linearizable (invariant I6).
#[async_trait]
pub trait Ledger: Send + Sync {
    /// Commits a command.
    ///
    /// # Errors
    /// [`LedgerError::Unknown`] means that the command can still take effect. Other errors mean
    /// that it has no effect.
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError>;

    /// Reads state that includes every command acknowledged before the call.
    ///
    /// # Errors
    /// If the query is rejected or the ledger does not respond.
    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError>;

    /// Like [`query`](Self::query), but does not rely on a single other machine (invariant I8): a
    /// majority of the members must give the same response. A member reads its own state.
    ///
    /// # Errors
    /// If no majority agrees.
    async fn query_majority(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        self.query(query).await
    }
}

/// The state of a ledger member in this process. It can be behind that of the leader.
pub trait LedgerState {
    /// Calls `read` with a snapshot. Blocks the thread.
    ///
    /// # Errors
    /// The member has stopped, or its disk has failed. Then `read` may have missed keys.
    fn with_snapshot<T>(&self, read: impl FnOnce(&dyn KvRead) -> T) -> Result<T, LedgerError>;
}

/// Reads with typed responses.
pub trait LedgerExt: Ledger {
    /// Calls [`query`](Ledger::query) and returns the response type of the query.
    ///
    /// # Errors
    /// Those of [`query`](Ledger::query), or [`LedgerError::Fault`] for a response to another
    /// query.
    fn read<Q: LedgerQuery>(
        &self,
        query: Q,
    ) -> impl Future<Output = Result<Q::Response, LedgerError>> + Send {
        let response = self.query(query.into_query());
        async { typed::<Q>(response.await?) }
    }

    /// Like [`read`](Self::read), for [`query_majority`](Ledger::query_majority).
    ///
    /// # Errors
    /// Those of both.
    fn read_majority<Q: LedgerQuery>(
        &self,
        query: Q,
    ) -> impl Future<Output = Result<Q::Response, LedgerError>> + Send {
        let response = self.query_majority(query.into_query());
        async { typed::<Q>(response.await?) }
    }
}

fn typed<Q: LedgerQuery>(response: QueryResponse) -> Result<Q::Response, LedgerError> {
    Q::from_response(response).ok_or_else(|| {
        let expected = std::any::type_name::<Q>();
        LedgerError::Fault { reason: format!("unexpected response to {expected}") }
    })
}

impl<L: Ledger + ?Sized> LedgerExt for L {}

#[derive(Debug, Clone, thiserror::Error, Serialize, Deserialize)]
pub enum LedgerError {
    #[error(transparent)]
    Rejected(#[from] Rejection),
    #[error("ledger queue is full ({limit} commands)")]
    QueueFull { limit: usize },
    /// No leader responds. The command has no effect.
    #[error("ledger is unavailable: {reason}")]
    Unavailable { reason: String },
    /// The command can still take effect. Retry with the same request ID.
    #[error("outcome unknown: {reason}")]
    Unknown { reason: String },
    /// A bug or a failed disk. The ledger process stops.
    #[error("ledger fault: {reason}")]
    Fault { reason: String },
}

impl From<UnexpectedOutcome> for LedgerError {
    fn from(error: UnexpectedOutcome) -> Self {
        Self::Fault { reason: error.to_string() }
    }
}

impl LedgerError {
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Rejected(rejection) => rejection.kind(),
            Self::QueueFull { .. } => ErrorKind::Exhausted,
            Self::Unavailable { .. } => ErrorKind::Unavailable,
            Self::Unknown { .. } => ErrorKind::Unknown,
            Self::Fault { .. } => ErrorKind::Internal,
        }
    }
}
