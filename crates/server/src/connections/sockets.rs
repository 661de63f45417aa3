use std::{io, net::SocketAddr};

use custos_core::ErrorKind;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::{TcpListener, TcpSocket};

use crate::{ServerError, config::ServerConfig};

/// The ports of a process accept 4,352 connections. The rest is for its files and its own calls.
const OPEN_FILES_MIN: u64 = 8192;

/// Raises the limit of open files to its maximum. With the usual limit of 1,024, connections could
/// leave no file descriptors for the disks and the ledger.
pub(crate) fn raise_file_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let raised = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
    if let Some(limit @ ..OPEN_FILES_MIN) = raised.map_or(current, |()| maximum) {
        tracing::warn!(
            "the limit of open files is {limit}, so connections can use it up; set LimitNOFILE or \
             `ulimit -n` to at least {OPEN_FILES_MIN}"
        );
    }
}

/// The sockets of a process, bound before it writes any file.
#[derive(Debug)]
pub(crate) struct Sockets {
    /// Accepts connections only when the process can serve, so that clients do not wait for it.
    pub(crate) api: TcpSocket,
    /// Address of `api` with the port that was taken.
    pub(crate) address: SocketAddr,
    pub(crate) metrics: Option<TcpListener>,
    pub(crate) raft: Option<TcpListener>,
    pub(crate) console: Option<TcpListener>,
    pub(crate) log: Option<TcpListener>,
}

impl Sockets {
    /// Binds the addresses. Port 0 takes a free port.
    pub(crate) async fn bind(config: &ServerConfig) -> Result<Self, ServerError> {
        let requested = config.listen;
        let api = reserve(requested).map_err(|error| cannot_listen(requested, &error))?;
        let address = api.local_addr().map_err(ServerError::internal)?;
        let optional = async |address: Option<SocketAddr>| match address {
            Some(address) => bind(address).await.map(Some),
            None => Ok(None),
        };
        Ok(Self {
            api,
            address,
            metrics: optional(config.metrics_listen).await?,
            raft: optional(config.ledger.as_ref().and_then(|it| Some(it.raft.as_ref()?.listen)))
                .await?,
            console: optional(config.console().map(|it| it.listen)).await?,
            log: optional(config.gateway.as_ref().and_then(|it| it.log_listen)).await?,
        })
    }
}

fn reserve(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

async fn bind(address: SocketAddr) -> Result<TcpListener, ServerError> {
    TcpListener::bind(address).await.map_err(|error| cannot_listen(address, &error))
}

pub(crate) fn cannot_listen(address: SocketAddr, error: &io::Error) -> ServerError {
    let kind = match error.kind() {
        io::ErrorKind::PermissionDenied => ErrorKind::PermissionDenied,
        io::ErrorKind::AddrNotAvailable => ErrorKind::Invalid,
        _ => ErrorKind::Unavailable,
    };
    ServerError::new(kind, format!("cannot listen on {address}: {error}"))
}
