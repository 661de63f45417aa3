//! Downloads of files that are too large for memory.

use bytes::Bytes;
use custos_core::with_causes;
use http_body_util::{BodyExt, Full};
use hyper::{
    Request, Response, StatusCode, Uri,
    body::Incoming,
    header::{LOCATION, PROXY_AUTHORIZATION, RANGE, USER_AGENT},
};
use tokio::time::timeout;

use super::{CALL_TIME_MAX, Failure, WebClient, WebError};
use crate::proxy::proxy_for;

const REDIRECTS_MAX: usize = 8;

/// The body of a response.
pub struct Download {
    url: String,
    body: Incoming,
    /// Offset of its first byte in the file. It is 0 if the server knows no ranges.
    pub start: u64,
}

impl WebClient {
    /// Requests a file from an offset on, and follows redirects. The caller must verify the content.
    ///
    /// # Errors
    /// The server does not send the file.
    pub async fn download(&self, url: &str, offset: u64) -> Result<Download, WebError> {
        let response = in_time(url, self.follow(url, offset)).await?;
        let start = if response.status() == StatusCode::PARTIAL_CONTENT { offset } else { 0 };
        Ok(Download { url: url.to_owned(), body: response.into_body(), start })
    }

    async fn follow(&self, url: &str, offset: u64) -> Result<Response<Incoming>, Failure> {
        let mut uri: Uri = url.parse()?;
        for _ in 0..REDIRECTS_MAX {
            let mut request = Request::get(&uri).header(USER_AGENT, "custos");
            if offset > 0 {
                request = request.header(RANGE, format!("bytes={offset}-"));
            }
            let proxy = proxy_for(&uri);
            // In a tunnel, the server would receive the password.
            if let Some(credentials) = proxy.as_ref().and_then(|it| it.basic_auth())
                && uri.scheme_str() == Some("http")
            {
                request = request.header(PROXY_AUTHORIZATION, credentials);
            }
            let request = request.body(Full::default())?;
            let response = match proxy {
                Some(_) => self.proxied.request(request).await?,
                None => self.direct.request(request).await?,
            };
            let mut next = match (response.status(), response.headers().get(LOCATION)) {
                (status, _) if status.is_success() => return Ok(response),
                (status, Some(to)) if status.is_redirection() => {
                    Uri::try_from(to.as_bytes())?.into_parts()
                }
                (status, _) => return Err(format!("status {status}").into()),
            };
            next.scheme = next.scheme.or_else(|| uri.scheme().cloned());
            next.authority = next.authority.or_else(|| uri.authority().cloned());
            uri = Uri::from_parts(next)?;
        }
        Err(format!("more than {REDIRECTS_MAX} redirects").into())
    }
}

impl Download {
    /// Returns the next bytes, or `None` after the last ones.
    ///
    /// # Errors
    /// The connection has failed or stalls.
    pub async fn next(&mut self) -> Result<Option<Bytes>, WebError> {
        let frame = in_time(&self.url, async { Ok(self.body.frame().await.transpose()?) }).await?;
        Ok(frame.and_then(|it| it.into_data().ok()))
    }
}

async fn in_time<T>(
    url: &str,
    step: impl Future<Output = Result<T, Failure>>,
) -> Result<T, WebError> {
    let reason = match timeout(CALL_TIME_MAX, step).await {
        Ok(Ok(result)) => return Ok(result),
        Ok(Err(error)) => with_causes(&*error),
        Err(_) => format!("no data within {} s", CALL_TIME_MAX.as_secs()),
    };
    Err(WebError { url: url.to_owned(), reason })
}
