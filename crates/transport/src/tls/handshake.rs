//! Lets rustls make a handshake, and takes over its keys between two records.

use std::{
    fmt,
    future::poll_fn,
    io::{self, IoSlice},
    pin::Pin,
    sync::{Arc, OnceLock},
    task::{Context, Poll, ready},
};

use rustls::{
    CipherSuite::{TLS13_AES_128_GCM_SHA256, TLS13_AES_256_GCM_SHA384},
    ClientConfig, Connection, KeyLog, ServerConfig, Side,
    crypto::tls13::OkmBlock,
    pki_types::ServerName,
};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::{
    Duplex, TlsStream,
    buffer::Buffer,
    records::Records,
    traffic_key::{HEADER_BYTES, TrafficKey, record_len},
};

type Rustls<S> = tokio_rustls::TlsStream<RecordByRecord<S>>;

pub(super) async fn accept(
    config: &ServerConfig,
    socket: impl Duplex + Unpin + 'static,
) -> io::Result<TlsStream> {
    let (mut config, secrets) = (config.clone(), Arc::<Secrets>::default());
    (config.key_log, config.enable_secret_extraction) = (secrets.clone(), true);
    let stream = TlsAcceptor::from(Arc::new(config)).accept(RecordByRecord::new(socket)).await?;
    take_over(stream.into(), &secrets).await
}

/// Also waits for the first data. In TLS 1.3, the server checks the certificate after the client has
/// finished. It then sends either an alert, or the settings of HTTP/2.
pub(super) async fn connect(
    config: &ClientConfig,
    name: ServerName<'static>,
    socket: impl Duplex + Unpin + 'static,
) -> io::Result<TlsStream> {
    let (mut config, secrets) = (config.clone(), Arc::<Secrets>::default());
    (config.key_log, config.enable_secret_extraction) = (secrets.clone(), true);
    let connector = TlsConnector::from(Arc::new(config));
    take_over(connector.connect(name, RecordByRecord::new(socket)).await?.into(), &secrets).await
}

async fn take_over(
    mut stream: Rustls<impl Duplex + Unpin + 'static>,
    secrets: &Secrets,
) -> io::Result<TlsStream> {
    stream.flush().await?;
    let side = if matches!(stream, Rustls::Client(_)) { Side::Client } else { Side::Server };
    let state = stream.get_ref().1;
    let peer_chain = state.peer_certificates().unwrap_or_default().to_vec();
    let suite = state.negotiated_cipher_suite().and_then(|it| it.tls13()).filter(|it| {
        matches!(it.common.suite, TLS13_AES_128_GCM_SHA256 | TLS13_AES_256_GCM_SHA384)
    });
    let (Some(suite), Some([sending, receiving])) = (suite, secrets.of(side)) else {
        stream.get_mut().0.pauses = false;
        if side == Side::Client && stream.fill_buf().await?.is_empty() {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }
        return Ok(TlsStream { stream: Box::pin(stream), peer_chain });
    };
    let (RecordByRecord { socket, received, .. }, connection) = into_parts(stream);
    // Only the numbers of the next records are needed. These keys could not be updated.
    let extracted = connection.dangerous_extract_secrets().map_err(io::Error::other)?;
    let sending = TrafficKey::new(suite, sending, extracted.tx.0);
    let receiving = TrafficKey::new(suite, receiving, extracted.rx.0);
    let mut records = Records::new(socket, side, received, sending, receiving);
    if side == Side::Client && !poll_fn(|context| records.poll_data(context)).await? {
        return Err(io::ErrorKind::ConnectionAborted.into());
    }
    Ok(TlsStream { stream: Box::pin(records), peer_chain })
}

fn into_parts<S>(stream: Rustls<S>) -> (RecordByRecord<S>, Connection) {
    match stream {
        Rustls::Client(stream) => {
            let (socket, connection) = stream.into_inner();
            (socket, connection.into())
        }
        Rustls::Server(stream) => {
            let (socket, connection) = stream.into_inner();
            (socket, connection.into())
        }
    }
}

/// The first traffic secrets of one connection. They stay in memory.
#[derive(Default)]
struct Secrets {
    client: OnceLock<OkmBlock>,
    server: OnceLock<OkmBlock>,
}

impl Secrets {
    /// Returns the secrets with which a side sends and receives.
    fn of(&self, side: Side) -> Option<[OkmBlock; 2]> {
        let (client, server) = (self.client.get()?.clone(), self.server.get()?.clone());
        Some(if side == Side::Client { [client, server] } else { [server, client] })
    }
}

impl KeyLog for Secrets {
    fn log(&self, label: &str, _: &[u8], secret: &[u8]) {
        let cell = match label {
            "CLIENT_TRAFFIC_SECRET_0" => &self.client,
            "SERVER_TRAFFIC_SECRET_0" => &self.server,
            _ => return,
        };
        cell.get_or_init(|| OkmBlock::new(secret));
    }
}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Secrets").finish_non_exhaustive()
    }
}

/// A buffered socket that is pending once after each record. Rustls then notices the end of the
/// handshake before it reads any byte that follows.
struct RecordByRecord<S> {
    socket: S,
    received: Buffer,
    /// Unread bytes of the current record; `None` before its header.
    rest: Option<usize>,
    /// False once it is certain that rustls keeps the connection.
    pauses: bool,
}

impl<S> RecordByRecord<S> {
    fn new(socket: S) -> Self {
        Self { socket, received: Buffer::default(), rest: None, pauses: true }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for RecordByRecord<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Self { socket, received, rest, pauses } = self.get_mut();
        if rest.take_if(|it| *it == 0).is_some() && *pauses {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        loop {
            let bytes = received.bytes();
            *rest = rest.or(bytes.first_chunk::<HEADER_BYTES>().copied().map(record_len));
            if let Some(rest) = rest.as_mut().filter(|_| !bytes.is_empty()) {
                let len = bytes.len().min(*rest).min(out.remaining());
                out.put_slice(&bytes[..len]);
                received.consume(len);
                *rest -= len;
                return Poll::Ready(Ok(()));
            }
            if ready!(received.poll_fill(socket, context))? == 0 {
                return Poll::Ready(Ok(()));
            }
        }
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for RecordByRecord<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write_vectored(context, slices)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}
