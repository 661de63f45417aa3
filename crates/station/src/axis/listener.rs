//! Accepts the connections of controllers.

use std::{convert::Infallible, sync::Arc, time::Duration};

use axum::body::Body;
use hyper::{Request, server::conn::http1, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpListener,
    sync::Semaphore,
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;

use super::{Destination, swift};

const CONNECTIONS_MAX: usize = 128;
/// Longest wait for the TLS handshake, and for the headers of the next request.
const HEAD_WAIT_MAX: Duration = Duration::from_secs(30);
/// Also limits the headers of a request.
const BUFFER_BYTES_MAX: usize = 64 << 10;
/// Pause after a failed accept, which usually means that no file descriptors are left.
const ACCEPT_RETRY_AFTER: Duration = Duration::from_secs(1);

pub(super) async fn serve(
    listener: TcpListener,
    tls: Option<TlsAcceptor>,
    destination: Arc<Destination>,
) -> Infallible {
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let place = places.clone().acquire_owned().await.expect("never closed");
        let accepted = listener.accept().await;
        let (socket, peer) = match accepted.and_then(|it| it.0.set_nodelay(true).map(|()| it)) {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection of an Axis system");
                sleep(ACCEPT_RETRY_AFTER).await;
                continue;
            }
        };
        let (tls, destination) = (tls.clone(), destination.clone());
        tokio::spawn(async move {
            let _place = place;
            let Some(tls) = tls else { return converse(socket, destination).await };
            match timeout(HEAD_WAIT_MAX, tls.accept(socket))
                .await
                .unwrap_or_else(|it| Err(it.into()))
            {
                Ok(stream) => converse(stream, destination).await,
                Err(error) => {
                    tracing::info!(%peer, %error, "no TLS connection with an Axis system")
                }
            }
        });
    }
}

async fn converse(stream: impl AsyncRead + AsyncWrite + Unpin, destination: Arc<Destination>) {
    let service = service_fn(move |request: Request<hyper::body::Incoming>| {
        // A controller hangs up after a minute without an answer. In a task of its own the seal goes
        // on, so that the next attempt succeeds.
        tokio::spawn(swift::answer(destination.clone(), request.map(Body::new)))
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_WAIT_MAX)
        .max_buf_size(BUFFER_BYTES_MAX)
        .title_case_headers(true)
        .serve_connection(TokioIo::new(stream), service);
    if let Err(error) = connection.await {
        tracing::debug!(%error, "a connection of an Axis system has ended");
    }
}
