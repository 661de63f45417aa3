//! Serves the console over HTTP/1.1. Its clients have no certificates, so their connections have
//! the limits of strangers.

use std::{path::PathBuf, time::Duration};

use axum::{Extension, Router};
use custos_console::{ClientAddress, Console, ConsoleOptions, Precautions, Throttles};
use custos_gateway::Gateway;
use hyper::server::conn::http1;
use hyper_util::{
    rt::{TokioIo, TokioTimer},
    service::TowerToHyperService,
};
use parking_lot::Mutex;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    task::spawn_blocking,
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;
use tower_layer::Layer;

use crate::{
    ServerError,
    config::{ConsoleConfig, TlsFiles},
    connections::{
        strangers::{self, Strangers},
        tls::{RELOAD_INTERVAL, browser_acceptor},
    },
};

/// A browser opens up to six.
const CONNECTIONS_MAX: usize = 2048;
/// No link outlasts a day, except for an external party, whose player connects again.
const CONNECTION_TIME_MAX: Duration = Duration::from_secs(24 * 3600);
/// Limits the headers of a request, and the data that waits for a slow client.
const BUFFER_BYTES_MAX: usize = 32 << 10;

/// A console whose port is open.
pub(crate) struct ConsoleServer {
    listener: TcpListener,
    options: ConsoleOptions,
    tls: Option<BrowserTls>,
}

struct BrowserTls {
    certificate: PathBuf,
    key: PathBuf,
    acceptor: Mutex<TlsAcceptor>,
}

impl ConsoleServer {
    pub(crate) fn new(
        config: &ConsoleConfig,
        own: &TlsFiles,
        listener: TcpListener,
        precautions: Precautions,
    ) -> Result<Self, ServerError> {
        let port = listener.local_addr().map_err(ServerError::internal)?.port();
        let url = config.url.clone().unwrap_or_else(|| format!("http://localhost:{port}"));
        let mut tls = None;
        if config.has_tls() {
            let certificate = config.certificate.as_ref().unwrap_or(&own.certificate).clone();
            let key = config.key.as_ref().unwrap_or(&own.key).clone();
            let acceptor = Mutex::new(browser_acceptor(&certificate, &key)?);
            tls = Some(BrowserTls { certificate, key, acceptor });
        }
        Ok(Self {
            listener,
            options: ConsoleOptions {
                url,
                authority: tls
                    .iter()
                    .any(|it| it.certificate == own.certificate)
                    .then(|| own.ca.clone()),
                tile_url: config.tile_url.clone(),
                client_secret_file: config.client_secret_file.clone(),
                precautions,
            },
            tls,
        })
    }

    pub(crate) fn url(&self) -> &str {
        &self.options.url
    }

    /// Never returns.
    pub(crate) async fn serve(self, gateway: Gateway, throttles: Throttles) {
        let Self { listener, options, tls } = self;
        tracing::info!(url = options.url, "serving the console");
        let console = Console::new(gateway, options, throttles);
        let router = console.clone().router();
        let accept = async {
            let mut connections =
                Strangers::with_limits(listener, CONNECTIONS_MAX, CONNECTION_TIME_MAX);
            let serve = |stream| {
                let acceptor = tls.as_ref().map(|it| it.acceptor.lock().clone());
                serve_connection(stream, acceptor, router.clone())
            };
            loop {
                connections.next(serve).await;
            }
        };
        let renew = async {
            if let Some(tls) = &tls {
                tls.follow_renewals().await;
            }
        };
        tokio::join!(accept, renew, console.record_throughput());
    }
}

impl BrowserTls {
    /// Uses changed files as soon as they are valid. Never returns.
    async fn follow_renewals(&self) {
        let mut has_warned = false;
        loop {
            sleep(RELOAD_INTERVAL).await;
            let (certificate, key) = (self.certificate.clone(), self.key.clone());
            let Ok(loaded) = spawn_blocking(move || browser_acceptor(&certificate, &key)).await
            else {
                continue;
            };
            let was_invalid = std::mem::replace(&mut has_warned, loaded.is_err());
            match loaded {
                Ok(acceptor) => *self.acceptor.lock() = acceptor,
                Err(_) if was_invalid => {}
                Err(error) => tracing::warn!(%error, "keeping the previous certificate"),
            }
        }
    }
}

async fn serve_connection(stream: TcpStream, acceptor: Option<TlsAcceptor>, router: Router) {
    let Ok(peer) = stream.peer_addr() else { return };
    let router = Router::new().fallback_service(Extension(ClientAddress(peer.ip())).layer(router));
    let Some(acceptor) = acceptor else { return respond(stream, router).await };
    if let Ok(Ok(stream)) = timeout(strangers::TIMEOUT, acceptor.accept(stream)).await {
        respond(stream, router).await;
    }
}

pub(crate) async fn respond(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    router: Router,
) {
    let mut http = http1::Builder::new();
    // With a timer, a connection closes after 30 seconds without the headers of a request.
    http.timer(TokioTimer::new()).max_buf_size(BUFFER_BYTES_MAX);
    let served =
        http.serve_connection(TokioIo::new(stream), TowerToHyperService::new(router)).await;
    if let Err(error) = served {
        tracing::debug!(%error, "an HTTP connection has failed");
    }
}
