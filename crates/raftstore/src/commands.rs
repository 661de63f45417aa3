use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use custos_core::limits::COMMAND_BATCH_ITEMS_MAX;
use custos_ledger::{CommandBatch, Outcome};
use custos_ports::LedgerError;
use futures::{StreamExt, stream::FuturesUnordered};
use openraft::{error::ClientWriteError, raft::ClientWriteResponse};
use tokio::{
    sync::{Notify, mpsc, oneshot},
    time,
};

use crate::{
    cluster_time::ClusterTime,
    error::{unavailable, unknown},
    fault::Fault,
    leadership::Leader,
    raft_types::{EncodedBatch, Raft, Replies, TypeConfig},
    services::Limits,
    tasks,
};

/// Maximum size of the commands in one Raft entry. Keeps an entry well below the size of a message
/// between members.
const BATCH_BYTES_MAX: usize = 1 << 20;

/// Raft entries in flight: while one is replicated or applied, the next is written to disk.
const ENTRIES_IN_FLIGHT_MAX: usize = 2;

/// Bounded queue of commands for the leader.
///
/// Every Raft entry costs one fsync on a quorum, however many commands it has. So all waiting
/// commands go into one entry: immediately if no entry is in flight, else as soon as at least as
/// many commands wait as are in flight. Smaller entries would cost more than the wait.
#[derive(Clone)]
pub(crate) struct CommandQueue {
    queue: mpsc::Sender<Pending>,
    arrived: Arc<Notify>,
    limits: Limits,
    fault: Fault,
    is_paused: Arc<AtomicBool>,
}

type Reply = oneshot::Sender<Result<Outcome, LedgerError>>;

/// A queued command.
struct Pending {
    /// The encoded envelope.
    envelope: Bytes,
    is_claimed: Arc<AtomicBool>,
    reply: Reply,
}

/// Claims a command; only the first claim succeeds. The batcher claims a command to propose it. A
/// submitter that stops waiting claims it to make sure that it is never proposed.
fn claim(is_claimed: &AtomicBool) -> bool {
    !is_claimed.swap(true, Ordering::AcqRel)
}

impl CommandQueue {
    /// Starts the batcher, which ends when the last clone of the queue is dropped.
    pub(crate) fn start(raft: Raft, time: ClusterTime, limits: Limits, fault: Fault) -> Self {
        let (queue, waiting) = mpsc::channel(limits.queue_items_max);
        let arrived = Arc::new(Notify::new());
        let timeout = limits.timeout;
        tasks::spawn(Batcher { raft, time, waiting, next: None, timeout }.run(arrived.clone()));
        Self { queue, arrived, limits, fault, is_paused: Arc::default() }
    }

    /// Rejects commands until [`resume`](Self::resume).
    pub(crate) fn pause(&self) {
        self.is_paused.store(true, Ordering::Release);
    }

    pub(crate) fn resume(&self) {
        self.is_paused.store(false, Ordering::Release);
    }

    /// Commits an encoded command if this member leads, and returns its outcome.
    pub(crate) async fn submit(&self, envelope: Bytes) -> Result<Outcome, LedgerError> {
        self.fault.check()?;
        if self.is_paused.load(Ordering::Acquire) {
            return Err(unavailable("leadership is being transferred"));
        }
        let (reply, response) = oneshot::channel();
        let is_claimed = Arc::new(AtomicBool::new(false));
        let pending = Pending { envelope, is_claimed: Arc::clone(&is_claimed), reply };
        self.limits.enqueue(&self.queue, pending)?;
        self.arrived.notify_one();
        let timeout = self.limits.timeout;
        let reason = match time::timeout(timeout, response).await {
            Ok(Ok(result)) => return result,
            Ok(Err(_)) => "the ledger is stopping".to_owned(),
            Err(_) => format!("no response within {} ms", timeout.as_millis()),
        };
        Err(if claim(&is_claimed) { unavailable(reason) } else { unknown(reason) })
    }
}

/// Combines waiting commands into Raft entries.
struct Batcher {
    raft: Raft,
    time: ClusterTime,
    waiting: mpsc::Receiver<Pending>,
    /// First command of the next batch, if it was already taken from `waiting`.
    next: Option<Pending>,
    timeout: Duration,
}

impl Batcher {
    async fn run(mut self, arrived: Arc<Notify>) {
        let mut in_flight = FuturesUnordered::new();
        let mut commands_in_flight = 0;
        loop {
            tokio::select! {
                // Makes simulations reproducible.
                biased;
                Some(commands) = in_flight.next() => commands_in_flight -= commands,
                next = self.wait_for_next(), if in_flight.is_empty() => match next {
                    Some(next) => self.next = Some(next),
                    None => return,
                },
                () = arrived.notified(), if in_flight.len() < ENTRIES_IN_FLIGHT_MAX => {}
            }
            let is_due = in_flight.is_empty()
                || (in_flight.len() < ENTRIES_IN_FLIGHT_MAX
                    && self.waiting.len() >= commands_in_flight);
            let batch = if is_due { self.take_batch() } else { Vec::new() };
            if !batch.is_empty() {
                commands_in_flight += batch.len();
                in_flight.push(self.propose(batch).await);
            }
        }
    }

    async fn wait_for_next(&mut self) -> Option<Pending> {
        match self.next.take() {
            Some(next) => Some(next),
            None => self.waiting.recv().await,
        }
    }

    /// Takes waiting commands up to the limits of a batch. Skips those whose submitter is gone.
    fn take_batch(&mut self) -> Vec<Pending> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        while batch.len() < COMMAND_BATCH_ITEMS_MAX {
            let next = self.next.take().or_else(|| self.waiting.try_recv().ok());
            let Some(next) = next else { break };
            if bytes + next.envelope.len() > BATCH_BYTES_MAX && !batch.is_empty() {
                self.next = Some(next);
                break;
            }
            if !next.reply.is_closed() && claim(&next.is_claimed) {
                bytes += next.envelope.len();
                batch.push(next);
            }
        }
        batch
    }

    /// Appends the batch to the Raft log. The returned future waits for the commit, replies to the
    /// submitters, and returns the number of commands.
    async fn propose(&self, batch: Vec<Pending>) -> impl Future<Output = usize> + use<> {
        let (envelopes, replies): (Vec<_>, Vec<_>) =
            batch.into_iter().map(|pending| (pending.envelope, pending.reply)).unzip();
        let appended = self.append(&envelopes).await;
        let timeout = self.timeout;
        async move {
            let committed = match appended {
                Ok(response) => wait_committed(response, timeout).await,
                Err(error) => Err(error),
            };
            let commands = replies.len();
            respond(committed, replies);
            commands
        }
    }

    async fn append(&self, envelopes: &[Bytes]) -> Result<WriteResponse, LedgerError> {
        // Checked first: "not the leader" after the write can also mean that this member has lost
        // its leadership, and that another leader may still commit the entry.
        let leader = Leader::now(&self.raft);
        if leader != Leader::Me {
            return Err(unavailable(leader.elsewhere()));
        }
        let stamped = self.time.stamp(&self.raft).await;
        let batch = EncodedBatch::new(CommandBatch::encode_of(stamped, envelopes).into());
        let appended = self.raft.client_write_ff(batch).await;
        appended.map_err(|stopped| unknown(stopped.to_string()))
    }
}

type WriteResponse = oneshot::Receiver<
    Result<ClientWriteResponse<TypeConfig>, ClientWriteError<u64, crate::raft_types::GroupNode>>,
>;

async fn wait_committed(
    response: WriteResponse,
    timeout: Duration,
) -> Result<Replies, LedgerError> {
    Err(unknown(match time::timeout(timeout, response).await {
        Ok(Ok(Ok(response))) => return Ok(response.data),
        Ok(Ok(Err(ClientWriteError::ForwardToLeader(_)))) => "leadership was lost".to_owned(),
        Ok(Ok(Err(error))) => error.to_string(),
        Ok(Err(_)) => "raft stopped".to_owned(),
        Err(_) => format!("not committed within {} ms", timeout.as_millis()),
    }))
}

fn respond(committed: Result<Replies, LedgerError>, replies: Vec<Reply>) {
    let results = match committed {
        Ok(Replies(results)) => {
            assert_eq!(results.len(), replies.len(), "apply must return a result per command");
            results.into_iter().map(|result| result.map_err(LedgerError::from)).collect()
        }
        Err(error) => vec![Err(error); replies.len()],
    };
    for (reply, result) in replies.into_iter().zip(results) {
        // The submitter may have stopped waiting.
        let _ = reply.send(result);
    }
}
