use std::fmt;

use custos_core::with_causes;
use tokio::sync::watch;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

use crate::{
    PeerError,
    limits::{
        CONNECT_TIMEOUT, CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, KEEPALIVE_INTERVAL,
        KEEPALIVE_TIMEOUT, STREAM_WINDOW_BYTES,
    },
};

/// Certificates for connections to other nodes, in PEM encoding.
#[derive(Clone, PartialEq, Eq)]
pub struct PeerTls {
    /// Certificate authority of the cluster.
    pub ca_pem: String,
    /// Certificate of this process.
    pub certificate_pem: String,
    pub key_pem: String,
}

impl fmt::Debug for PeerTls {
    /// Omits the key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerTls").finish_non_exhaustive()
    }
}

impl PeerTls {
    /// Configures the connection to an endpoint without opening it.
    pub(super) fn endpoint(&self, endpoint: &str) -> Result<Endpoint, PeerError> {
        let error = |reason: String| PeerError::Endpoint { endpoint: endpoint.to_owned(), reason };
        if !endpoint.starts_with("https://") {
            return Err(error("must begin with https://".to_owned()));
        }
        let tls = ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(&self.ca_pem))
            .identity(Identity::from_pem(&self.certificate_pem, &self.key_pem));
        Ok(Endpoint::from_shared(endpoint.to_owned())
            .map_err(|source| error(with_causes(&source)))?
            .tls_config(tls)
            .map_err(|source| error(with_causes(&source)))?
            .connect_timeout(CONNECT_TIMEOUT)
            .tcp_nodelay(true)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .max_frame_size(FRAME_BYTES_MAX)
            .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
            .keep_alive_timeout(KEEPALIVE_TIMEOUT)
            .keep_alive_while_idle(true))
    }
}

/// The version of the certificates with which a connection was opened.
pub(crate) struct TlsVersion(watch::Receiver<PeerTls>);

impl TlsVersion {
    pub(super) fn of(tls: &watch::Receiver<PeerTls>) -> Self {
        let mut seen = tls.clone();
        seen.mark_unchanged();
        Self(seen)
    }

    pub(crate) fn is_current(&self) -> bool {
        !self.0.has_changed().unwrap_or(false)
    }
}
