//! The configuration of mutual TLS on both sides.

use std::{
    error::Error,
    sync::Arc,
    task::{Context, Poll},
};

use futures::{FutureExt, TryFutureExt, future::BoxFuture};
use hyper::Uri;
use hyper_util::{client::legacy::connect::HttpConnector, rt::TokioIo};
use rustls::{
    ClientConfig, RootCertStore, ServerConfig,
    client::Resumption,
    crypto::{CryptoProvider, aws_lc_rs},
    pki_types::{
        CertificateDer, CertificateRevocationListDer, PrivateKeyDer, ServerName, pem::PemObject,
    },
    server::{WebPkiClientVerifier, danger::ClientCertVerifier},
};
use tonic::{codegen::Service, transport::Endpoint};

use crate::{CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, STREAM_WINDOW_BYTES, TlsStream};

pub type TlsError = Box<dyn Error + Send + Sync>;

/// The certificates of one side, in PEM encoding.
#[derive(Clone, Copy)]
pub struct Credentials<'a> {
    /// The authorities that sign the certificates of peers.
    pub ca_pem: &'a [u8],
    pub certificate_pem: &'a [u8],
    pub key_pem: &'a [u8],
}

impl Credentials<'_> {
    /// Returns the configuration of a server that requires client certificates.
    ///
    /// # Errors
    /// If a certificate or the key is invalid.
    pub fn server_config(self) -> Result<Arc<ServerConfig>, TlsError> {
        self.server_config_with(self.client_verifier(b"")?)
    }

    /// As [`server_config`](Self::server_config), with a [verifier](Self::client_verifier).
    ///
    /// # Errors
    /// If the certificate or the key is invalid.
    pub fn server_config_with(
        self,
        verifier: Arc<dyn ClientCertVerifier>,
    ) -> Result<Arc<ServerConfig>, TlsError> {
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?
            .with_client_cert_verifier(verifier)
            .with_single_cert(certificates(self.certificate_pem)?, self.key()?)?;
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(config.into())
    }

    /// `crl_pem` has the revocation lists of any of the authorities.
    ///
    /// # Errors
    /// If an authority or a list is invalid, or there is no authority.
    pub fn client_verifier(self, crl_pem: &[u8]) -> Result<Arc<dyn ClientCertVerifier>, TlsError> {
        let lists: Vec<_> =
            CertificateRevocationListDer::pem_slice_iter(crl_pem).collect::<Result<_, _>>()?;
        let builder = WebPkiClientVerifier::builder_with_provider(self.roots()?, provider());
        Ok(builder.with_crls(lists).allow_unknown_revocation_status().build()?)
    }

    pub(crate) fn client_config(self) -> Result<Arc<ClientConfig>, TlsError> {
        let mut config = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(self.roots()?)
            .with_client_auth_cert(certificates(self.certificate_pem)?, self.key()?)
            .map_err(|error| format!("`certificate` and `key` are not a valid pair: {error}"))?;
        // Connections last long, and a full handshake checks both certificates again.
        config.resumption = Resumption::disabled();
        config.alpn_protocols = vec![b"h2".to_vec()];
        Ok(config.into())
    }

    fn roots(self) -> Result<Arc<RootCertStore>, TlsError> {
        let mut roots = RootCertStore::empty();
        certificates(self.ca_pem)?.into_iter().try_for_each(|it| roots.add(it))?;
        Ok(roots.into())
    }

    fn key(self) -> Result<PrivateKeyDer<'static>, TlsError> {
        let key = PrivateKeyDer::from_pem_slice(self.key_pem);
        key.map_err(|_| "`key` has no complete private key".into())
    }
}

fn provider() -> Arc<CryptoProvider> {
    aws_lc_rs::default_provider().into()
}

fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    Ok(CertificateDer::pem_slice_iter(pem).collect::<Result<_, _>>()?)
}

/// Opens connections with mutual TLS to one server.
#[derive(Debug, Clone)]
pub struct Connector {
    uri: Uri,
    name: ServerName<'static>,
    config: Arc<ClientConfig>,
}

impl Connector {
    /// `url` is like `https://10.0.0.7:7400`. The certificate of the server must be for this host.
    ///
    /// # Errors
    /// If the URL, a certificate or the key is invalid.
    pub fn new(url: &str, credentials: Credentials<'_>) -> Result<Self, TlsError> {
        let uri: Uri = url.parse()?;
        if uri.scheme_str() != Some("https") {
            return Err("must begin with https://".into());
        }
        let authority = uri.authority().map_or("", |it| it.as_str());
        if uri.port().is_none() && uri.host() != Some(authority) {
            return Err("the port must be 1 to 65535".into());
        }
        let name = uri.host().unwrap_or_default().trim_matches(['[', ']']).to_owned().try_into()?;
        Ok(Self { uri, name, config: credentials.client_config()? })
    }

    /// Connects to one of the addresses of the host. The certificate must still be for the host.
    #[must_use]
    pub fn at(self, address: std::net::SocketAddr) -> Self {
        Self { uri: format!("https://{address}").parse().unwrap_or(self.uri), ..self }
    }

    /// Returns the endpoint for `connect_with_connector`.
    #[must_use]
    pub fn endpoint(&self) -> Endpoint {
        // With the scheme `https`, tonic would add a second layer of TLS.
        let mut parts = self.uri.clone().into_parts();
        parts.scheme = Some(hyper::http::uri::Scheme::HTTP);
        Endpoint::from(Uri::from_parts(parts).expect("only the scheme has changed"))
            .origin(self.uri.clone())
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .max_frame_size(FRAME_BYTES_MAX)
    }

    async fn connect(self) -> Result<TokioIo<TlsStream>, TlsError> {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let dial = || tcp.call(self.uri.clone()).map_ok(TokioIo::into_inner).err_into();
        Ok(TokioIo::new(TlsStream::connect(self.config, self.name, dial).await?))
    }
}

impl Service<Uri> for Connector {
    type Response = TokioIo<TlsStream>;
    type Error = TlsError;
    type Future = BoxFuture<'static, Result<Self::Response, TlsError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), TlsError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        self.clone().connect().boxed()
    }
}
