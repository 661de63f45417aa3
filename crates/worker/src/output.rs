//! Streams a derived file to a gateway while it is made.

use std::io::{self, Write};

use custos_core::derived::{Derivation, DerivedKind};
use custos_wire::{
    ProtoField, WireError,
    internal_v1::{StoreFileRequest, StoreFileResponse},
};
use futures::{StreamExt, stream};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use crate::{
    Failure, Gateways, Job,
    connection::{Client, unavailable},
    failure::one_line,
    job::Pending,
};

const MESSAGE_BYTES_MAX: usize = 256 << 10;
const MESSAGES_QUEUED_MAX: usize = 4;

/// A file that is aborted if it is dropped before its seal.
pub(crate) struct Output {
    messages: mpsc::Sender<StoreFileRequest>,
    hasher: blake3::Hasher,
    response: Option<Pending<StoreFileResponse>>,
}

impl Output {
    pub(crate) fn open(job: &Job, gateways: Gateways, kind: DerivedKind) -> Self {
        let (messages, queued) = mpsc::channel(MESSAGES_QUEUED_MAX);
        let (assignment, kind) = (job.assignment().to_vec(), kind.to_proto());
        let first = StoreFileRequest { assignment, kind, ..StoreFileRequest::default() };
        let all = stream::iter([first]).chain(ReceiverStream::new(queued));
        let call = |mut client: Client| async move { client.store_file(all).await };
        let response = Pending::spawn(job, async move { gateways.call(call).await });
        Self { messages, hasher: blake3::Hasher::new(), response: Some(response) }
    }

    pub(crate) fn seal(mut self, derivation: Derivation) -> Result<(), Failure> {
        let derivation = Some(
            Derivation { settings: one_line(&derivation.settings), ..derivation }
                .with_timeline()
                .to_proto(),
        );
        let blake3 = self.hasher.finalize().as_bytes().to_vec();
        self.send(StoreFileRequest { derivation, blake3, ..StoreFileRequest::default() })?;
        Ok(self.wait()?)
    }

    /// If the call has ended, its response says why.
    fn send(&mut self, message: StoreFileRequest) -> Result<(), WireError> {
        self.messages.blocking_send(message).or_else(|_| self.wait())
    }

    fn wait(&mut self) -> Result<(), WireError> {
        self.response.take().ok_or_else(|| unavailable("the upload has ended"))?.wait().map(drop)
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let bytes = &bytes[..bytes.len().min(MESSAGE_BYTES_MAX)];
        self.hasher.update(bytes);
        let message =
            StoreFileRequest { data: bytes.to_vec().into(), ..StoreFileRequest::default() };
        self.send(message).map(|()| bytes.len()).map_err(io::Error::other)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
