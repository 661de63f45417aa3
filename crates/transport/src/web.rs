//! HTTP calls to other services, such as witnesses, time-stamp authorities and identity providers.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use custos_core::with_causes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::{Method, Request, header::CONTENT_TYPE};
use hyper_rustls::{ConfigBuilderExt, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::TokioExecutor,
};
use rustls::{ClientConfig, RootCertStore, crypto::aws_lc_rs};
use tokio::time::timeout;

const CALL_TIME_MAX: Duration = Duration::from_secs(30);

/// A client for `http` and `https`. It trusts the certificates of the operating system.
#[derive(Clone)]
pub struct WebClient {
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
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

impl WebClient {
    /// Larger responses are errors.
    #[must_use]
    pub fn new(body_bytes_max: usize) -> Self {
        let builder = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()));
        let builder = builder.with_safe_default_protocol_versions().expect("the default provider");
        // Without certificates, as in a minimal container, plain HTTP still works.
        let trusting = builder.clone().with_native_roots();
        let tls =
            trusting.unwrap_or_else(|_| builder.with_root_certificates(RootCertStore::empty()));
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls.with_no_client_auth());
        let connector = connector.https_or_http().enable_http1().wrap_connector(tcp);
        Self { client: Client::builder(TokioExecutor::new()).build(connector), body_bytes_max }
    }

    /// Returns the body of a response with status 200.
    ///
    /// # Errors
    /// There is no such response.
    pub async fn get(&self, url: &str) -> Result<Bytes, WebError> {
        self.call(Method::GET, url, &[], Vec::new()).await?.into_body(url)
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
        let call = async {
            let request = Request::builder().method(method).uri(url);
            let request =
                headers.iter().fold(request, |it, (name, value)| it.header(*name, *value));
            let response = self.client.request(request.body(body.into())?).await?;
            let status = response.status().as_u16();
            let body = Limited::new(response.into_body(), self.body_bytes_max).collect().await?;
            Ok::<_, Box<dyn std::error::Error + Send + Sync>>(WebResponse {
                status,
                body: body.to_bytes(),
            })
        };
        let reason = match timeout(CALL_TIME_MAX, call).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(error)) => with_causes(&*error),
            Err(_) => format!("no response within {} s", CALL_TIME_MAX.as_secs()),
        };
        Err(WebError { url: url.to_owned(), reason })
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
