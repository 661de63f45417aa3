//! Streams of changes. A stream reads its next batch from the ledger only when the consumer can take
//! it, so a slow consumer needs no queue (invariant I10).

use std::{
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use custos_core::{Actor, ErrorKind, LogIndex, feed::ChangeBatch};
use custos_ledger::{Command, ListChanges};
use custos_wire::ProtoField;
use futures::{Stream, stream};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use crate::{Gateway, GatewayError};

/// Pause between two reads of a stream that is current.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A stream without changes sends its position this often.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);
const WATCHES_MAX: usize = 256;
const WATCHES_PER_CLIENT_MAX: usize = 16;

/// The open streams of a gateway.
#[derive(Default)]
pub(crate) struct Watches {
    readers: Mutex<Vec<Weak<Actor>>>,
    is_stopping: AtomicBool,
}

impl Watches {
    /// Counts a stream until the result is dropped.
    fn admit(&self, reader: Actor) -> Result<Arc<Actor>, GatewayError> {
        let mut readers = self.readers.lock();
        readers.retain(|it| it.strong_count() > 0);
        let own = readers.iter().filter_map(Weak::upgrade).filter(|it| it.name == reader.name);
        if readers.len() >= WATCHES_MAX || own.count() >= WATCHES_PER_CLIENT_MAX {
            let message = format!(
                "a gateway serves {WATCHES_MAX} watches, {WATCHES_PER_CLIENT_MAX} for each client"
            );
            return Err(GatewayError::new(ErrorKind::Exhausted, message));
        }
        let reader = Arc::new(reader);
        readers.push(Arc::downgrade(&reader));
        Ok(reader)
    }
}

struct Watch {
    gateway: Gateway,
    reader: Arc<Actor>,
    query: ListChanges,
    /// Whether the last sent batch was current.
    is_current: bool,
}

impl Gateway {
    /// Opens a stream, after the custody log has recorded it.
    pub(crate) async fn watch(
        &self,
        reader: Actor,
        query: ListChanges,
    ) -> Result<impl Stream<Item = Result<ChangeBatch, GatewayError>> + use<>, GatewayError> {
        let reader = self.inner.watches.admit(reader)?;
        let from = query.position.as_ref().map(|it| LogIndex(it.index));
        self.submit(&reader, Command::RecordWatch { feed: query.feed, from }).await?;
        let watch = Watch { gateway: self.clone(), reader, query, is_current: false };
        Ok(stream::try_unfold(watch, |mut watch| async { Ok(Some((watch.next().await?, watch))) }))
    }

    /// Ends all streams of changes, which would otherwise delay a stop.
    pub fn end_watches(&self) {
        self.inner.watches.is_stopping.store(true, Ordering::Relaxed);
    }
}

impl Watch {
    async fn next(&mut self) -> Result<ChangeBatch, GatewayError> {
        let heartbeat = Instant::now() + HEARTBEAT_INTERVAL;
        let mut is_idle = self.is_current;
        loop {
            if is_idle {
                sleep(POLL_INTERVAL).await;
            }
            if self.gateway.inner.watches.is_stopping.load(Ordering::Relaxed) {
                let message = "the gateway is stopping; resume at the last position";
                return Err(GatewayError::new(ErrorKind::Unavailable, message));
            }
            let batch = self.gateway.read_as(&self.reader, self.query.clone()).await?;
            self.query.position = Some(ProtoField::from_proto(batch.position.clone())?);
            is_idle = batch.current;
            let has_caught_up = batch.current && !self.is_current;
            if batch.reset
                || !batch.changes.is_empty()
                || has_caught_up
                || Instant::now() >= heartbeat
            {
                self.is_current = batch.current;
                return Ok(batch);
            }
        }
    }
}
