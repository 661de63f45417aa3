use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    extract::State,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
    routing::get,
};
use custos_core::Timestamp;
use custos_gateway::GatewayMetrics;
use custos_raftstore::RaftStoreHandle;
use custos_storage_node::LocalNode;
use hyper::server::conn::http1;
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use prometheus_client::{encoding::text::encode, registry::Registry};
use tokio::{net::TcpListener, time::timeout};

use super::{disks::DiskMetrics, ledger::LedgerMetrics, process::ProcessMetrics};
use crate::strangers::Strangers;

/// Longest wait for the status of the disks.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Limits the headers of a request.
const BUFFER_BYTES_MAX: usize = 16 << 10;
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The metrics of all roles of a process.
pub(crate) struct MetricsPage {
    registry: Registry,
    storage: Option<(LocalNode, DiskMetrics)>,
    ledger: Option<(RaftStoreHandle, LedgerMetrics)>,
    process: ProcessMetrics,
}

impl MetricsPage {
    pub(crate) fn new(
        gateway: Option<&GatewayMetrics>,
        storage: Option<LocalNode>,
        ledger: Option<RaftStoreHandle>,
        started: Timestamp,
    ) -> Self {
        let mut registry = Registry::default();
        if let Some(gateway) = gateway {
            gateway.register(&mut registry);
        }
        let storage = storage.map(|node| (node, DiskMetrics::default()));
        if let Some((_, metrics)) = &storage {
            metrics.register(&mut registry);
        }
        let ledger = ledger.map(|ledger| (ledger, LedgerMetrics::default()));
        if let Some((_, metrics)) = &ledger {
            metrics.register(&mut registry);
        }
        let process = ProcessMetrics::default();
        process.register(&mut registry, started);
        Self { registry, storage, ledger, process }
    }

    async fn text(&self) -> Result<String, std::fmt::Error> {
        if let Some((node, metrics)) = &self.storage {
            // Without a response, the disks keep their previous values.
            if let Ok(status) = timeout(STATUS_TIMEOUT, node.status()).await {
                metrics.set(&status.disks);
            }
        }
        if let Some((ledger, metrics)) = &self.ledger {
            metrics.set(ledger.status().as_ref());
        }
        self.process.refresh();
        let mut text = String::new();
        encode(&mut text, &self.registry)?;
        Ok(text)
    }
}

/// Serves the page as `GET /metrics`, once for each connection. Never ends.
pub(crate) async fn serve(listener: TcpListener, page: MetricsPage) {
    let app = Router::new().route("/metrics", get(show)).with_state(Arc::new(page));
    let mut http = http1::Builder::new();
    http.keep_alive(false).max_buf_size(BUFFER_BYTES_MAX);
    let respond =
        |stream| http.serve_connection(TokioIo::new(stream), TowerToHyperService::new(app.clone()));
    let mut connections = Strangers::new(listener);
    loop {
        if let (address, Err(error)) = connections.next(respond).await {
            tracing::debug!(%address, %error, "request for the metrics page failed");
        }
    }
}

async fn show(State(page): State<Arc<MetricsPage>>) -> Response {
    match page.text().await {
        Ok(text) => ([(CONTENT_TYPE, OPEN_METRICS)], text).into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}
