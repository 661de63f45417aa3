//! The upload of a file whose size and hash are known in advance, from a plain stream of bytes.

use bytes::Bytes;
use custos_core::{Actor, Blake3Hash, ErrorKind, Receipt, limits::PUSH_DATA_BYTES_MAX};
use custos_wire::WireError;
use futures::{Stream, StreamExt};
use tokio::time::timeout;

use super::{OpenUpload, Opened, Upload};
use crate::{Gateway, GatewayError, metrics::RunningGuard};

impl Gateway {
    /// Like [`open_upload`](Self::open_upload), within the actor's share of the buffers.
    ///
    /// # Errors
    /// The same.
    pub async fn open_file(&self, actor: &Actor, open: OpenUpload) -> Result<Opened, GatewayError> {
        self.for_client(actor).open_upload(actor, open).await
    }
}

impl Upload {
    /// Receives a file from `offset` to its end, and seals it.
    ///
    /// # Errors
    /// `Unavailable` if the client should ask for the durable offset and continue there. Otherwise as
    /// [`push`](Self::push) and [`finish`](Self::finish).
    pub async fn receive_file(
        mut self,
        mut offset: u64,
        mut content: impl Stream<Item = Bytes> + Unpin,
        (size, blake3): (u64, Blake3Hash),
    ) -> Result<Receipt, GatewayError> {
        let _running = RunningGuard::new(&self.gateway.metrics().uploads_running);
        while offset <= self.received
            && let Some(mut data) = self.next_data(&mut content).await?
        {
            // More can have become durable since the client asked.
            let known = usize::try_from(self.received - offset).unwrap_or(usize::MAX);
            offset += data.len() as u64;
            if offset > size {
                return Err(WireError::invalid("size", "is less than the content").into());
            }
            data = data.slice(known.min(data.len())..);
            while !data.is_empty() {
                let piece = data.split_to(data.len().min(PUSH_DATA_BYTES_MAX));
                self.push_pieces(self.received, vec![piece]).await?;
            }
        }
        if self.received >= size {
            return self.finish(size, blake3).await;
        }
        while self.is_writing() {
            self.next_durable().await?;
        }
        let message = format!("the upload has {} of {size} bytes; continue there", self.durable);
        Err(GatewayError::new(ErrorKind::Unavailable, message))
    }

    /// Reads nothing while too many chunks are in flight, so that flow control slows down the client.
    async fn next_data(
        &mut self,
        content: &mut (impl Stream<Item = Bytes> + Unpin),
    ) -> Result<Option<Bytes>, GatewayError> {
        let (fenced, idle_max) = (self.fenced_handle(), self.gateway.inner.options.idle_max);
        loop {
            let has_room = self.has_room();
            tokio::select! {
                biased;
                () = fenced.wait() => return Err(GatewayError::fenced(self.evidence_id())),
                durable = self.next_durable() => durable?,
                data = timeout(idle_max, content.next()), if has_room => {
                    return data.map_err(|_| GatewayError::idle(idle_max.as_secs()));
                }
            };
        }
    }
}
