use std::fmt;

use custos_core::with_causes;
use custos_transport::{Connector, Credentials};
use tokio::sync::watch;

use crate::PeerError;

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
    #[must_use]
    pub fn credentials(&self) -> Credentials<'_> {
        Credentials {
            ca_pem: self.ca_pem.as_bytes(),
            certificate_pem: self.certificate_pem.as_bytes(),
            key_pem: self.key_pem.as_bytes(),
        }
    }

    /// Configures the connection to an endpoint without opening it.
    pub(super) fn connector(&self, endpoint: &str) -> Result<Connector, PeerError> {
        Connector::new(endpoint, self.credentials()).map_err(|error| PeerError::Endpoint {
            endpoint: endpoint.to_owned(),
            reason: with_causes(&*error),
        })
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
