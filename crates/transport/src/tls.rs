use std::{
    io::{self, IoSlice},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, ready},
};

use rustls::{
    ClientConfig, ServerConfig,
    pki_types::{CertificateDer, ServerName},
};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWrite, BufReader, ReadBuf},
    net::TcpStream,
    task::coop,
};
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// Rustls alone reads a socket 4 KiB at a time.
const READ_BYTES: usize = 256 << 10;
/// Encrypted bytes that are written to the socket at once: a whole message of a playback stream.
const WRITE_BYTES: usize = 272 << 10;

/// A TLS connection with buffers for large transfers.
#[derive(Debug)]
pub struct TlsStream(tokio_rustls::TlsStream<BufReader<TcpStream>>);

impl TlsStream {
    /// # Errors
    /// If the handshake fails.
    pub async fn accept(config: Arc<ServerConfig>, socket: TcpStream) -> io::Result<Self> {
        let socket = BufReader::with_capacity(READ_BYTES, socket);
        Ok(Self::new(TlsAcceptor::from(config).accept(socket).await?.into()))
    }

    pub(crate) async fn connect(
        config: Arc<ClientConfig>,
        name: ServerName<'static>,
        socket: TcpStream,
    ) -> io::Result<Self> {
        let socket = BufReader::with_capacity(READ_BYTES, socket);
        let mut stream = TlsConnector::from(config).connect(name, socket).await?;
        // In TLS 1.3, the server checks the certificate after the client has finished. It then sends
        // either an alert, or the settings of HTTP/2.
        if stream.fill_buf().await?.is_empty() {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        Ok(Self::new(stream.into()))
    }

    fn new(mut stream: tokio_rustls::TlsStream<BufReader<TcpStream>>) -> Self {
        match &mut stream {
            tokio_rustls::TlsStream::Client(it) => {
                it.get_mut().1.set_buffer_limit(Some(WRITE_BYTES))
            }
            tokio_rustls::TlsStream::Server(it) => {
                it.get_mut().1.set_buffer_limit(Some(WRITE_BYTES))
            }
        }
        Self(stream)
    }

    /// Each record counts for the budget of the task, so that a busy connection lets other tasks run
    /// after 2 MiB.
    fn poll_record(
        &mut self,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let budget = ready!(coop::poll_proceed(context));
        let read = ready!(Pin::new(&mut self.0).poll_read(context, buffer));
        budget.made_progress();
        Poll::Ready(read)
    }

    /// Returns the certificate that the handshake has verified.
    #[must_use]
    pub fn peer_certificate(&self) -> Option<&CertificateDer<'static>> {
        self.peer_chain().first()
    }

    /// Returns that certificate, followed by the intermediate ones.
    #[must_use]
    pub fn peer_chain(&self) -> &[CertificateDer<'static>] {
        self.0.get_ref().1.peer_certificates().unwrap_or_default()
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
        let start = buffer.filled().len();
        // Rustls returns one record at a time, and HTTP/2 has a cost for each call.
        loop {
            let before = buffer.filled().len();
            match self.poll_record(context, buffer)? {
                Poll::Pending if before == start => return Poll::Pending,
                Poll::Ready(())
                    if buffer.filled().len() > before
                        && buffer.remaining() > 0
                        && !self.0.get_ref().0.buffer().is_empty() => {}
                _ => return Poll::Ready(Ok(())),
            }
        }
    }
}

impl AsyncWrite for TlsStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
