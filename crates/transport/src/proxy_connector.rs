//! Opens the connections of [`WebClient`](crate::WebClient) to a proxy.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use futures::future::BoxFuture;
use hyper::{
    Uri,
    rt::{Read, ReadBufCursor, Write},
};
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_util::{
    client::legacy::connect::{Connected, Connection, HttpConnector, proxy::Tunnel},
    rt::TokioIo,
};
use tokio::{net::TcpStream, time::timeout};
use tower_service::Service;

use crate::{proxy::proxy_for, web::Failure};

const CONNECT_TIME_MAX: Duration = Duration::from_secs(5);

/// Asks the proxy for a tunnel if the URL has TLS. Otherwise the proxy forwards each request.
#[derive(Clone)]
pub(crate) struct ProxyConnector(pub(crate) HttpsConnector<HttpConnector>);

pub(crate) struct ProxyStream {
    stream: MaybeHttpsStream<TokioIo<TcpStream>>,
    is_tunnel: bool,
}

impl Service<Uri> for ProxyConnector {
    type Response = ProxyStream;
    type Error = Failure;
    type Future = BoxFuture<'static, Result<ProxyStream, Failure>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Failure>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, url: Uri) -> Self::Future {
        let connecting = timeout(CONNECT_TIME_MAX, connect(self.0.clone(), url));
        Box::pin(async { connecting.await? })
    }
}

async fn connect(mut tcp: HttpsConnector<HttpConnector>, url: Uri) -> Result<ProxyStream, Failure> {
    let proxy = proxy_for(&url).expect("the client has chosen this connector by the same rule");
    if url.scheme_str() == Some("http") {
        return Ok(ProxyStream { stream: tcp.call(proxy.uri().clone()).await?, is_tunnel: false });
    }
    let mut tunnel = Tunnel::new(proxy.uri().clone(), tcp);
    if let Some(credentials) = proxy.basic_auth() {
        tunnel = tunnel.with_auth(credentials.clone());
    }
    Ok(ProxyStream { stream: tunnel.call(url).await?, is_tunnel: true })
}

impl Connection for ProxyStream {
    fn connected(&self) -> Connected {
        // This makes hyper send the whole URL in the request line.
        Connected::new().proxy(!self.is_tunnel)
    }
}

impl Read for ProxyStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl Write for ProxyStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
