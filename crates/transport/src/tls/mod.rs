//! TLS connections for HTTP/2 (ADR 43).
//!
//! Rustls makes each handshake. If the result is TLS 1.3 with AES-GCM, the record layer in `own/`
//! continues the connection, unless the operator has switched it off. Any other connection stays
//! with rustls.

mod own;
#[cfg(test)]
mod tests;

use std::{
    fmt,
    io::{self, IoSlice},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use rustls::{
    ClientConfig, ServerConfig,
    pki_types::{CertificateDer, ServerName},
};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, BufReader, ReadBuf};
use tokio_rustls::{TlsAcceptor, TlsConnector};

pub use self::own::RUSTLS_ONLY;
use crate::TlsError;

/// Rustls alone reads a socket 4 KiB at a time.
const READ_BYTES: usize = 256 << 10;
/// Encrypted bytes that rustls writes to the socket at once: a whole message of a playback stream.
const WRITE_BYTES: usize = 272 << 10;

/// A connection such as one of TCP.
pub trait Socket: AsyncRead + AsyncWrite + Send + Sync + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin + 'static> Socket for T {}

/// A TLS connection with buffers for large transfers.
pub struct TlsStream {
    stream: Pin<Box<dyn Socket>>,
    peer_chain: Vec<CertificateDer<'static>>,
}

impl TlsStream {
    /// # Errors
    /// If the handshake fails.
    pub async fn accept(config: Arc<ServerConfig>, socket: impl Socket) -> io::Result<Self> {
        if *own::IS_ENABLED {
            return own::accept(config, socket).await;
        }
        accept_with_rustls(config, socket).await
    }

    /// Also waits for the first data. In TLS 1.3, the server checks the certificate after the client
    /// has finished. It then sends either an alert, or the settings of HTTP/2.
    pub(crate) async fn connect<S: Socket, F: Future<Output = Result<S, TlsError>>>(
        config: Arc<ClientConfig>,
        name: ServerName<'static>,
        mut dial: impl FnMut() -> F,
    ) -> Result<Self, TlsError> {
        if *own::IS_ENABLED
            && let Some(stream) = own::connect(&config, name.clone(), dial().await?).await?
        {
            return Ok(stream);
        }
        let socket = BufReader::with_capacity(READ_BYTES, dial().await?);
        let mut stream = TlsConnector::from(config).connect(name, socket).await?;
        if stream.fill_buf().await?.is_empty() {
            return Err(io::Error::from(io::ErrorKind::ConnectionAborted).into());
        }
        stream.get_mut().1.set_buffer_limit(Some(WRITE_BYTES));
        let peer_chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
        Ok(Self { stream: Box::pin(stream), peer_chain })
    }

    /// Returns the certificate that the handshake has verified.
    #[must_use]
    pub fn peer_certificate(&self) -> Option<&CertificateDer<'static>> {
        self.peer_chain.first()
    }

    /// Returns that certificate, followed by the intermediate ones.
    #[must_use]
    pub fn peer_chain(&self) -> &[CertificateDer<'static>] {
        &self.peer_chain
    }
}

async fn accept_with_rustls(
    config: Arc<ServerConfig>,
    socket: impl Socket,
) -> io::Result<TlsStream> {
    let socket = BufReader::with_capacity(READ_BYTES, socket);
    let mut stream = TlsAcceptor::from(config).accept(socket).await?;
    stream.get_mut().1.set_buffer_limit(Some(WRITE_BYTES));
    let peer_chain = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
    Ok(TlsStream { stream: Box::pin(stream), peer_chain })
}

impl fmt::Debug for TlsStream {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsStream").finish_non_exhaustive()
    }
}

impl tonic::transport::server::Connected for TlsStream {
    type ConnectInfo = ();

    fn connect_info(&self) {}
}

impl AsyncRead for TlsStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.stream.as_mut().poll_read(context, buffer)
    }
}

impl AsyncWrite for TlsStream {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.stream.as_mut().poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream.as_mut().poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream.as_mut().poll_shutdown(context)
    }
}
