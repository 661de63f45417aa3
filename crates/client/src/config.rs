use std::path::{Path, PathBuf};

use custos_gateway_client as inner;

use crate::ClientError;

/// Address of the server and identity of the client: `client.toml`.
///
/// ```toml
/// endpoint = "https://127.0.0.1:7400"   # or a list of gateways
/// ca = "tls/ca.pem"              # relative to this file
/// certificate = "tls/dev-user.pem"
/// key = "tls/dev-user.key.pem"
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientConfig {
    /// `https://host:port`, or the addresses of several gateways, separated by commas.
    pub endpoint: String,
    /// PEM of the cluster's certificate authority.
    pub ca_pem: Vec<u8>,
    /// PEM of the client's certificate.
    pub certificate_pem: Vec<u8>,
    /// PEM of its private key.
    pub key_pem: Vec<u8>,
}

impl ClientConfig {
    /// Returns the file to read: `explicit`, else `$CUSTOS_CONFIG`, else `custos/client.toml` in
    /// the user's configuration directory.
    #[must_use]
    pub fn locate(explicit: Option<&Path>) -> PathBuf {
        inner::ClientConfig::locate(explicit)
    }

    /// Reads a configuration file and the PEM files that it names.
    ///
    /// # Errors
    /// [`ClientError::Config`]
    pub fn load(path: &Path) -> Result<Self, ClientError> {
        Ok(Self::from_inner(inner::ClientConfig::load(path)?))
    }

    /// Returns the address of each gateway, in the order in which they are tried.
    pub fn endpoints(&self) -> impl Iterator<Item = &str> {
        self.endpoint.split(',').map(str::trim)
    }

    /// Returns the configuration with the first `count` gateways moved to the end.
    #[must_use]
    pub fn rotated(&self, count: usize) -> Self {
        Self::from_inner(self.to_inner().rotated(count))
    }

    fn from_inner(config: inner::ClientConfig) -> Self {
        let inner::ClientConfig { endpoint, ca_pem, certificate_pem, key_pem, .. } = config;
        Self { endpoint, ca_pem, certificate_pem, key_pem }
    }

    pub(crate) fn to_inner(&self) -> inner::ClientConfig {
        let Self { endpoint, ca_pem, certificate_pem, key_pem } = self.clone();
        inner::ClientConfig::new(endpoint, ca_pem, certificate_pem, key_pem)
    }
}
