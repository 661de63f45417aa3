//! Serves the public part of the custody log to anybody (c2sp.org/tlog-tiles).

use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    extract::{Path, State},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use custos_gateway::Gateway;
use custos_verify::tiles::Tile;
use tokio::{net::TcpListener, sync::Semaphore};

use crate::connections::{console::respond, strangers::Strangers};

const CONNECTIONS_MAX: usize = 256;
const CONNECTION_TIME_MAX: Duration = Duration::from_secs(3600);
/// Concurrent queries, so that strangers cannot fill the queues of the ledger.
const QUERIES_MAX: usize = 8;

/// Never returns.
pub(crate) async fn serve(listener: TcpListener, gateway: Gateway) {
    if let Ok(address) = listener.local_addr() {
        tracing::info!(url = format!("http://{address}"), "serving the custody log");
    }
    let state = (gateway, Arc::new(Semaphore::new(QUERIES_MAX)));
    let router = Router::new().route("/{*path}", get(resource)).with_state(state);
    let mut connections = Strangers::with_limits(listener, CONNECTIONS_MAX, CONNECTION_TIME_MAX);
    loop {
        connections.next(|stream| respond(stream, router.clone())).await;
    }
}

async fn resource(
    State((gateway, queries)): State<(Gateway, Arc<Semaphore>)>,
    Path(path): Path<String>,
) -> Response {
    let _turn = queries.acquire().await;
    let text = |it: String| Some(("text/plain; charset=utf-8", "no-cache", it.into_bytes()));
    let tile = |it| ("application/octet-stream", "max-age=86400", it);
    let found = match (path.as_str(), Tile::parse(&path)) {
        ("checkpoint", _) => gateway.signed_checkpoint(u64::MAX).await.map(|it| text(it.note)),
        ("cosigned-checkpoint", _) => {
            gateway.cosigned_checkpoint().await.map(|it| it.and_then(text))
        }
        ("key-sets", _) => gateway.signed_checkpoint(0).await.map(|it| text(it.key_sets)),
        (_, Some(wanted)) => gateway.tile(wanted).await.map(|it| it.map(tile)),
        (_, None) => Ok(None),
    };
    match found {
        Ok(Some((media_type, cache, body))) => {
            let headers = [(header::CONTENT_TYPE, media_type), (header::CACHE_CONTROL, cache)];
            (headers, body).into_response()
        }
        Ok(None) if path == "cosigned-checkpoint" => {
            (StatusCode::NOT_FOUND, "no witness has cosigned a checkpoint yet\n").into_response()
        }
        Ok(None) => (StatusCode::NOT_FOUND, "the log has no such resource\n").into_response(),
        // The error can name machines of the cluster.
        Err(error) => {
            tracing::debug!(%error, path, "cannot serve the custody log");
            (StatusCode::SERVICE_UNAVAILABLE, "the ledger is unavailable\n").into_response()
        }
    }
}
