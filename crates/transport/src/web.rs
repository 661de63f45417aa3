//! HTTP calls to other services, such as witnesses, time-stamp authorities and identity providers.

mod download;

use std::{
    sync::{Arc, Once},
    time::Duration,
};

use bytes::Bytes;
use custos_core::with_causes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::{
    Method, Request,
    header::{CONTENT_TYPE, PROXY_AUTHORIZATION, USER_AGENT},
};
use hyper_rustls::{ConfigBuilderExt, HttpsConnector};
use hyper_util::{
    client::legacy::{Client, ResponseFuture, connect::HttpConnector},
    rt::TokioExecutor,
};
use rustls::{
    ClientConfig, ConfigBuilder, RootCertStore, WantsVerifier,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, pem::PemObject},
};
use tokio::time::timeout;

pub use self::download::Download;
use crate::{proxy::proxy_for, proxy_connector::ProxyConnector};

const CALL_TIME_MAX: Duration = Duration::from_secs(30);
/// Statuses with which a proxy says that it does not forward a request.
const NOT_FORWARDED: [u16; 6] = [403, 407, 500, 502, 503, 504];

pub(crate) type Failure = Box<dyn std::error::Error + Send + Sync>;

/// A client for `http` and `https`. It trusts the certificates of the operating system, and
/// uses the proxy that the environment names.
#[derive(Clone)]
pub struct WebClient {
    proxied: Client<HttpsConnector<ProxyConnector>, Full<Bytes>>,
    direct: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    body_bytes_max: usize,
}

/// A response with any status.
#[derive(Debug, Clone)]
pub struct WebResponse {
    pub status: u16,
    pub body: Bytes,
}

/// A call without a complete response, or with an unexpected status.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{url}: {reason}")]
pub struct WebError {
    pub url: String,
    pub reason: String,
}

pub(crate) fn tls_builder() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
    builder.with_safe_default_protocol_versions().expect("the default provider")
}

impl WebClient {
    /// Larger responses are errors.
    #[must_use]
    pub fn new(body_bytes_max: usize) -> Self {
        let builder = tls_builder();
        // Without certificates, as in a minimal container, plain HTTP still works.
        let trusting = builder.clone().with_native_roots();
        let tls =
            trusting.unwrap_or_else(|_| builder.with_root_certificates(RootCertStore::empty()));
        Self::with_tls(tls.with_no_client_auth(), body_bytes_max)
    }

    /// Trusts only these authorities, instead of those of the operating system.
    #[must_use]
    pub fn trusting(authorities_pem: &[u8], body_bytes_max: usize) -> Self {
        let mut roots = RootCertStore::empty();
        let certificates = CertificateDer::pem_slice_iter(authorities_pem).map_while(Result::ok);
        roots.add_parsable_certificates(certificates);
        let tls = tls_builder().with_root_certificates(roots);
        Self::with_tls(tls.with_no_client_auth(), body_bytes_max)
    }

    pub(crate) fn with_tls(tls: ClientConfig, body_bytes_max: usize) -> Self {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let tls = Arc::new(tls);
        let direct = HttpsConnector::from((tcp, tls.clone()));
        let proxied = HttpsConnector::from((ProxyConnector(direct.clone()), tls));
        let client = Client::builder(TokioExecutor::new());
        Self { proxied: client.build(proxied), direct: client.build(direct), body_bytes_max }
    }

    /// Returns the body of a response with status 200.
    ///
    /// # Errors
    /// There is no such response.
    pub async fn get(&self, url: &str) -> Result<Bytes, WebError> {
        self.get_response(url).await?.into_body(url)
    }

    /// Returns a response with any status.
    ///
    /// # Errors
    /// There is no complete response.
    pub async fn get_response(&self, url: &str) -> Result<WebResponse, WebError> {
        self.call(Method::GET, url, &[], Vec::new()).await
    }

    /// Sends a body.
    ///
    /// # Errors
    /// There is no complete response.
    pub async fn post(
        &self,
        url: &str,
        media_type: &str,
        body: Vec<u8>,
    ) -> Result<WebResponse, WebError> {
        self.post_with(url, &[(CONTENT_TYPE.as_str(), media_type)], body).await
    }

    /// Sends a body with any headers.
    ///
    /// # Errors
    /// There is no complete response.
    pub async fn post_with(
        &self,
        url: &str,
        headers: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<WebResponse, WebError> {
        self.call(Method::POST, url, headers, body).await
    }

    async fn call(
        &self,
        method: Method,
        url: &str,
        headers: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<WebResponse, WebError> {
        let failed = |reason| WebError { url: url.to_owned(), reason };
        // Firewalls in front of public services reject requests without this header.
        let request = Request::builder().method(method).uri(url).header(USER_AGENT, "custos");
        let request = headers.iter().fold(request, |it, (name, value)| it.header(*name, *value));
        let request = request.body(body.into()).map_err(|error| failed(with_causes(&error)))?;
        self.send(request).await.map_err(failed)
    }

    /// Connects directly if the proxy fails: an installation can name a proxy for its buckets, and
    /// have services in its own network that `NO_PROXY` does not list.
    async fn send(&self, request: Request<Full<Bytes>>) -> Result<WebResponse, String> {
        static WARNING: Once = Once::new();
        let Some(proxy) = proxy_for(request.uri()) else {
            return self.receive(self.direct.request(request)).await;
        };
        // In a tunnel, the service would receive the password, and each status is its own.
        let (url, mut proxied) = (request.uri().clone(), request.clone());
        let is_forwarded = url.scheme_str() == Some("http");
        if let Some(credentials) = proxy.basic_auth().filter(|_| is_forwarded) {
            proxied.headers_mut().insert(PROXY_AUTHORIZATION, credentials.clone());
        }
        let cause = match self.receive(self.proxied.request(proxied)).await {
            Ok(it) if is_forwarded && NOT_FORWARDED.contains(&it.status) => {
                format!("status {}", it.status)
            }
            Ok(response) => return Ok(response),
            Err(cause) => cause,
        };
        let cause = format!("through the proxy {}: {cause}", proxy.uri());
        let response = self.receive(self.direct.request(request)).await;
        let response = response.map_err(|direct| format!("{cause}; without it: {direct}"))?;
        if response.status == 200 {
            WARNING.call_once(|| {
                tracing::warn!(
                    host = url.host(),
                    cause,
                    "connected directly; add the host to NO_PROXY"
                );
            });
        }
        Ok(response)
    }

    async fn receive(&self, response: ResponseFuture) -> Result<WebResponse, String> {
        let call = async {
            let response = response.await?;
            let status = response.status().as_u16();
            let body = Limited::new(response.into_body(), self.body_bytes_max).collect().await?;
            Ok::<_, Failure>(WebResponse { status, body: body.to_bytes() })
        };
        match timeout(CALL_TIME_MAX, call).await {
            Ok(result) => result.map_err(|error| with_causes(&*error)),
            Err(_) => Err(format!("no response within {} s", CALL_TIME_MAX.as_secs())),
        }
    }
}

impl WebResponse {
    /// Returns the body if the status is 200.
    ///
    /// # Errors
    /// It is another one.
    pub fn into_body(self, url: &str) -> Result<Bytes, WebError> {
        if self.status == 200 {
            return Ok(self.body);
        }
        let text = String::from_utf8_lossy(&self.body);
        let reason =
            format!("status {}: {:.200}", self.status, text.trim().escape_debug().to_string());
        Err(WebError { url: url.to_owned(), reason })
    }
}
