//! Runs a parser of media files on a thread, and passes it the frames that it asks for.

use custos_core::units::FRAME_BYTES;
use custos_media::ReadBlock;
use tokio::{
    sync::{mpsc, oneshot},
    task::{self, JoinHandle},
};

use crate::buffers::Reservation;

/// Most memory that a parser needs at sealing.
pub(crate) const PARSER_BYTES: usize = 32 << 20;
/// Each has a thread. All clients together have twice as many.
pub(crate) const PARSERS_PER_CLIENT_MAX: usize = 4;

const _: () = assert!(custos_media::BLOCK_BYTES == FRAME_BYTES);

/// The number of a frame, and where the parser waits for it.
type Request = (u64, oneshot::Sender<Vec<u8>>);

/// A running parser. If it is dropped, its next read fails.
pub(crate) struct Parser<T> {
    requests: mpsc::Receiver<Request>,
    task: JoinHandle<T>,
}

impl<T: Send + 'static> Parser<T> {
    pub(crate) fn spawn(
        memory: Reservation,
        parse: impl FnOnce(ReadBlock) -> T + Send + 'static,
    ) -> Self {
        let (sender, requests) = mpsc::channel(1);
        let task = task::spawn_blocking(move || {
            let _memory = memory;
            parse(&mut |number| {
                let (reply, frame) = oneshot::channel();
                sender.blocking_send((number, reply)).ok()?;
                frame.blocking_recv().ok()
            })
        });
        Self { requests, task }
    }

    /// Returns `None` when the parser has ended.
    pub(crate) async fn next_request(&mut self) -> Option<Request> {
        self.requests.recv().await
    }

    pub(crate) async fn result(self) -> Option<T> {
        self.task.await.ok()
    }
}
