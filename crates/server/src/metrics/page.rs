use std::{path::PathBuf, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::State,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
    routing::get,
};
use custos_core::Timestamp;
use custos_gateway::GatewayMetrics;
use custos_ledger_node::IndexedLedger;
use custos_raftstore::RaftStoreHandle;
use custos_storage_node::LocalNode;
use hyper::server::conn::http1;
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use parking_lot::RwLock;
use prometheus_client::{
    encoding::text::{encode, encode_registry},
    metrics::{counter::Counter, family::Family, gauge::Gauge},
    registry::Registry,
};
use tokio::{net::TcpListener, time::timeout};

use super::{
    CallMetrics, CertificateMetrics, disks::DiskMetrics, ledger::LedgerMetrics,
    process::ProcessMetrics, search::SearchMetrics,
};
use crate::{
    connections::strangers::Strangers,
    running::readiness::{Part, Readiness},
};

/// Longest wait for the status of the disks or the search index.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);
/// Limits the headers of a request.
const BUFFER_BYTES_MAX: usize = 16 << 10;
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The metrics and the readiness of a process, from its start to its end.
pub(crate) struct MetricsPage {
    registry: Registry,
    process: ProcessMetrics,
    ready: Gauge,
    data_dir: PathBuf,
    pub(crate) readiness: Readiness,
    pub(crate) calls: CallMetrics,
    pub(crate) certificates: CertificateMetrics,
    throttled: Family<[(&'static str, &'static str); 1], Counter>,
    roles: RwLock<Arc<RoleMetrics>>,
}

/// The metrics of the roles that are open.
#[derive(Default)]
pub(crate) struct RoleMetrics {
    registry: Registry,
    storage: Option<(LocalNode, DiskMetrics)>,
    ledger: Option<(RaftStoreHandle, LedgerMetrics)>,
    search: Option<SearchMetrics>,
}

impl RoleMetrics {
    pub(crate) fn new(
        gateway: Option<&GatewayMetrics>,
        storage: Option<LocalNode>,
        ledger: Option<RaftStoreHandle>,
        search: Option<IndexedLedger>,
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
        let search = search.map(|ledger| SearchMetrics::register(&mut registry, ledger));
        Self { registry, storage, ledger, search }
    }
}

impl MetricsPage {
    pub(crate) fn new(data_dir: PathBuf, started: Timestamp) -> Self {
        let mut registry = Registry::default();
        let (process, ready, certificates) =
            (ProcessMetrics::default(), Gauge::default(), CertificateMetrics::default());
        process.register(&mut registry, started);
        certificates.register(&mut registry);
        registry.register("custos_ready", "1 if /readyz succeeds", ready.clone());
        let calls = CallMetrics::register(&mut registry);
        let throttled = Family::<_, Counter>::default();
        let help = "Requests that have waited, because their caller exceeded a rate limit";
        registry.register("custos_throttled_requests", help, throttled.clone());
        let (readiness, roles) = (Readiness::starting(), RwLock::default());
        Self {
            registry,
            process,
            ready,
            data_dir,
            readiness,
            calls,
            certificates,
            throttled,
            roles,
        }
    }

    /// Returns the counter of the requests that a rate limit has delayed.
    pub(crate) fn throttled(&self, limit: &'static str) -> Counter {
        self.throttled.get_or_create(&[("limit", limit)]).clone()
    }

    pub(crate) fn set_roles(&self, roles: RoleMetrics) {
        *self.roles.write() = Arc::new(roles);
    }

    pub(super) async fn text(&self) -> String {
        let roles = self.roles.read().clone();
        if let Some((node, metrics)) = &roles.storage {
            // Without a response, the disks keep their previous values.
            if let Ok(status) = timeout(STATUS_TIMEOUT, node.status()).await {
                metrics.set(&status.disks);
            }
        }
        if let Some((ledger, metrics)) = &roles.ledger {
            metrics.available.set(self.readiness.is_ready(Part::Ledger).into());
            metrics.set_space(&self.data_dir);
            metrics.set(ledger.status().as_ref());
        }
        if let Some(search) = &roles.search {
            let _ = timeout(STATUS_TIMEOUT, search.refresh()).await;
        }
        self.process.refresh();
        self.ready.set(self.readiness.check().is_ok().into());
        let mut text = String::new();
        encode_registry(&mut text, &roles.registry)
            .and_then(|()| encode(&mut text, &self.registry))
            .expect("writing to a string succeeds");
        text
    }
}

/// Serves `/metrics`, `/livez` and `/readyz`, once for each connection. Never ends.
pub(crate) async fn serve(listener: TcpListener, page: Arc<MetricsPage>) {
    let app = Router::new()
        .route("/metrics", get(show))
        .route("/livez", get("ok\n"))
        .route("/readyz", get(ready))
        .with_state(page);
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
    ([(CONTENT_TYPE, OPEN_METRICS)], page.text().await).into_response()
}

async fn ready(State(page): State<Arc<MetricsPage>>) -> (StatusCode, String) {
    match page.readiness.check() {
        Ok(()) => (StatusCode::OK, "ok\n".to_owned()),
        Err(reason) => (StatusCode::SERVICE_UNAVAILABLE, reason + "\n"),
    }
}
