use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    thread::{self, JoinHandle},
};

use tokio::sync::{mpsc, oneshot};

use crate::error::StoreError;

const NAME: &str = "raft-apply";

type Work = Box<dyn FnOnce() + Send>;

/// The thread that applies entries. Commands allocate many short-lived values, and the allocator
/// has a heap for each thread. Among the lasting values of other work, they would miss the cache.
pub(super) struct Applier(Option<(mpsc::Sender<Work>, JoinHandle<()>)>);

impl Applier {
    pub(super) fn start() -> Result<Self, StoreError> {
        let (queue, mut waiting) = mpsc::channel::<Work>(1);
        let thread = thread::Builder::new().name(NAME.to_owned()).spawn(move || {
            while let Some(work) = waiting.blocking_recv() {
                work();
            }
        });
        Ok(Self(Some((queue, thread.map_err(StoreError::io("start thread", NAME))?))))
    }

    /// Runs `work`. The ledger panics if the stored state is damaged.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (reply, result) = oneshot::channel();
        if let Some((queue, _)) = &self.0 {
            let work = move || drop(reply.send(catch_unwind(AssertUnwindSafe(work))));
            // A failure drops `reply`.
            let _ = queue.send(Box::new(work)).await;
        }
        let stopped = |_| StoreError::Stopped { reason: format!("the thread {NAME} has ended") };
        result.await.map_err(stopped)?.unwrap_or_else(|panic| {
            let text = panic.downcast_ref::<String>().map(String::as_str);
            let text = text.or(panic.downcast_ref::<&str>().copied()).unwrap_or_default();
            Err(StoreError::damaged("state", format!("the ledger panicked with message {text:?}")))
        })
    }
}

impl Drop for Applier {
    fn drop(&mut self) {
        if let Some((queue, thread)) = self.0.take() {
            drop(queue);
            // Work cannot panic past `run`.
            let _ = thread.join();
        }
    }
}
