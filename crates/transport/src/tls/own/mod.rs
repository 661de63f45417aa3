//! Our record layer for TLS 1.3 with AES-GCM. It has fewer copies than rustls, and the fastest cipher
//! for the processor.
//!
//! Rustls makes the handshake and derives every key (`handshake.rs`). `records.rs` continues the
//! connection.

mod buffer;
mod handshake;
mod records;
#[cfg(test)]
mod tests;
mod traffic_key;

use std::{
    env,
    future::poll_fn,
    io::{self, Cursor},
    sync::{Arc, LazyLock},
};

use rustls::{
    ClientConfig, ServerConfig, client::UnbufferedClientConnection, pki_types::ServerName,
    server::UnbufferedServerConnection,
};
use tokio::io::{AsyncReadExt, join, split};

use self::handshake::Handshake;
use super::{Socket, TlsStream};

/// The environment variable that leaves all records to rustls, unless it is empty, `0` or `false`.
pub const RUSTLS_ONLY: &str = "CUSTOS_RUSTLS_ONLY";

pub(super) static IS_ENABLED: LazyLock<bool> = LazyLock::new(|| {
    let value = env::var_os(RUSTLS_ONLY).unwrap_or_default();
    let is_enabled = matches!(value.to_str(), Some("" | "0" | "false"));
    if !is_enabled {
        tracing::info!("rustls encrypts all TLS records, because {RUSTLS_ONLY} is set");
    }
    is_enabled
});

pub(super) async fn accept(
    config: Arc<ServerConfig>,
    socket: impl Socket,
) -> io::Result<TlsStream> {
    let mut extracting = ServerConfig::clone(&config);
    extracting.enable_secret_extraction = true;
    let connection =
        UnbufferedServerConnection::new(extracting.into()).map_err(io::Error::other)?;
    let mut handshake = Handshake::new(connection, socket);
    let hello = handshake.receive().await?.to_vec();
    if handshake.process().is_err() || !handshake.has_our_suite() {
        // Nothing has been sent, so rustls can start again with the same bytes.
        let (socket, unread) = handshake.abandon();
        let (reader, writer) = split(socket);
        let reader = Cursor::new([hello, unread].concat()).chain(reader);
        return super::accept_with_rustls(config, join(reader, writer)).await;
    }
    let (records, peer_chain) = handshake.finish().await?;
    Ok(TlsStream { stream: Box::pin(records), peer_chain })
}

/// Returns `None` if the server chooses another version or cipher. Servers of Custos never do.
pub(super) async fn connect(
    config: &ClientConfig,
    name: ServerName<'static>,
    socket: impl Socket,
) -> io::Result<Option<TlsStream>> {
    let mut extracting = config.clone();
    extracting.enable_secret_extraction = true;
    let connection =
        UnbufferedClientConnection::new(extracting.into(), name).map_err(io::Error::other)?;
    let mut handshake = Handshake::new(connection, socket);
    handshake.run_while(|state| state.negotiated_cipher_suite().is_none()).await?;
    if !handshake.has_our_suite() {
        return Ok(None);
    }
    let (mut records, peer_chain) = handshake.finish().await?;
    if !poll_fn(|context| records.poll_data(context)).await? {
        return Err(io::ErrorKind::ConnectionAborted.into());
    }
    Ok(Some(TlsStream { stream: Box::pin(records), peer_chain }))
}
