//! Accepts TLS connections. Its limits keep one certificate from locking out others, and clients
//! from locking out the nodes of the cluster (invariants I8 and I10).

use std::{
    io,
    net::IpAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use custos_remote::Caller;
use custos_transport::TlsStream;
use futures::Stream;
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpListener,
    sync::mpsc,
};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::Connected;

use crate::connections::{
    message_budget::Account,
    quota::{Claim, Exceeded, Quota},
    strangers::Strangers,
    tls::Certificates,
};

/// Open connections of nodes of the cluster. No client can use them up.
const NODE_CONNECTIONS_MAX: usize = 512;
const CONNECTIONS_PER_NODE_MAX: usize = 64;
/// Open connections of clients.
const CLIENT_CONNECTIONS_MAX: usize = 256;
/// Open connections of clients from one address. It can be that of a proxy with many clients.
const CONNECTIONS_PER_ADDRESS_MAX: usize = CLIENT_CONNECTIONS_MAX / 2;
/// Fewer than for an address, so that a client cannot lock out those behind the same proxy.
const CONNECTIONS_PER_CLIENT_MAX: usize = 96;
/// Message buffers of all clients, and again of all nodes. An upload counts 5.5 MiB, so each
/// connection of a client can have one.
const BUFFER_BYTES_MAX: usize = 1536 << 20;
/// Message buffers of one client or node.
const BUFFER_BYTES_PER_CALLER_MAX: usize = 530 << 20;

/// Returns the connections of clients with a valid certificate. Never ends.
pub(crate) fn accept(
    listener: TcpListener,
    tls: Arc<Certificates>,
) -> impl Stream<Item = io::Result<Connection>> {
    let (ready, connections) = mpsc::channel(1);
    tokio::spawn(run(listener, tls, ready));
    ReceiverStream::new(connections)
}

async fn run(
    listener: TcpListener,
    tls: Arc<Certificates>,
    ready: mpsc::Sender<io::Result<Connection>>,
) {
    let limits = Limits::new();
    let mut handshakes = Strangers::new(listener);
    loop {
        let (address, stream) = tokio::select! {
            finished = handshakes.next(|stream| TlsStream::accept(tls.server_config(), stream)) => finished,
            () = ready.closed() => return,
        };
        let Ok(stream) = stream else { continue };
        let certificate = stream.peer_certificate().map(AsRef::as_ref);
        certificate.inspect(|it| tls.used.add(it));
        let caller = Caller::of(certificate);
        let (class, name) =
            (if caller.is_node() { &limits.nodes } else { &limits.clients }, caller.name());
        let Ok(slots) = class.admit(&name, address) else {
            tracing::debug!(%address, name, "connection rejected, because there are too many");
            continue;
        };
        let account = Account::new(caller, class.buffers.clone());
        let connection =
            Connection { stream, account, tls: tls.clone(), checked: 0, _slots: slots };
        if ready.send(Ok(connection)).await.is_err() {
            return;
        }
    }
}

/// The limits of one port.
struct Limits {
    nodes: Class,
    clients: Class,
}

/// The limits of all nodes, or of all clients.
struct Class {
    by_name: Arc<Quota>,
    by_address: Arc<Quota>,
    buffers: Arc<Quota>,
}

impl Limits {
    fn new() -> Self {
        let class = |total, per_name, per_address| Class {
            by_name: Quota::new(total, per_name),
            by_address: Quota::new(total, per_address),
            buffers: Quota::new(BUFFER_BYTES_MAX, BUFFER_BYTES_PER_CALLER_MAX),
        };
        Self {
            nodes: class(NODE_CONNECTIONS_MAX, CONNECTIONS_PER_NODE_MAX, NODE_CONNECTIONS_MAX),
            clients: class(
                CLIENT_CONNECTIONS_MAX,
                CONNECTIONS_PER_CLIENT_MAX,
                CONNECTIONS_PER_ADDRESS_MAX,
            ),
        }
    }
}

impl Class {
    /// Counts a connection until the claims are dropped.
    fn admit(&self, name: &str, address: IpAddr) -> Result<[Claim; 2], Exceeded> {
        let mut slots =
            [self.by_name.claim(name.into()), self.by_address.claim(address.to_string().into())];
        slots.iter_mut().try_for_each(|slot| slot.grow_to(1))?;
        Ok(slots)
    }
}

/// A connection of a client with a valid certificate.
pub(crate) struct Connection {
    stream: TlsStream,
    account: Arc<Account>,
    tls: Arc<Certificates>,
    /// The revocation lists with which it was last checked.
    checked: u64,
    _slots: [Claim; 2],
}

impl Connection {
    fn stream(&mut self) -> io::Result<Pin<&mut TlsStream>> {
        match self.tls.is_revoked(&self.stream, &mut self.checked) {
            true => Err(io::Error::other("the certificate of the caller is revoked")),
            false => Ok(Pin::new(&mut self.stream)),
        }
    }
}

impl Connected for Connection {
    type ConnectInfo = Arc<Account>;

    fn connect_info(&self) -> Self::ConnectInfo {
        self.account.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.stream()?.poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.stream()?.poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.stream()?.poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i8_nobody_can_use_up_the_connections_of_others() {
        let Limits { nodes, clients } = Limits::new();
        let fill = |class: &Class, name, host| -> Vec<_> {
            (0..1000)
                .map_while(|_| class.admit(name, IpAddr::from([10, 0, 0, host])).ok())
                .collect()
        };
        let open = [("a", 1), ("a", 2), ("b", 1), ("c", 2), ("d", 3), ("e", 4)]
            .map(|(name, host)| fill(&clients, name, host));
        assert_eq!(open.each_ref().map(Vec::len), [96, 0, 32, 96, 32, 0]);
        let of_nodes = ["s1", "s2"].map(|name| fill(&nodes, name, 1));
        assert_eq!(of_nodes.each_ref().map(Vec::len), [CONNECTIONS_PER_NODE_MAX; 2]);
        drop(open);
        assert_eq!(fill(&clients, "e", 1).len(), CONNECTIONS_PER_CLIENT_MAX);
    }
}
