//! The gRPC server of a process: its limits and its services.

mod throttled;

use std::time::Duration;

use custos_gateway::{Gateway, services, throttle::Throttle};
use custos_ledger_node::LedgerHandler;
use custos_remote::access::Authorized;
use custos_storage_node::ShardHandler;
use custos_transport::{CONNECTION_WINDOW_BYTES, FRAME_BYTES_MAX, STREAM_WINDOW_BYTES};
use custos_wire::internal_v1::{
    ledger_service_server::LedgerServiceServer, shard_service_server::ShardServiceServer,
};
use tonic::transport::Server;
use tonic_health::{ServingStatus, server::HealthReporter};
use tower_layer::{Identity, Stack};

use self::throttled::CallThrottle;
use crate::{ServerError, connections::message_budget::MessageBudget, metrics::CallMetrics};

type Layers = Stack<MessageBudget, Identity>;
pub(crate) type Router =
    tonic::transport::server::Router<Stack<CallThrottle, Stack<CallMetrics, Layers>>>;

/// Concurrent streams of a connection; more wait at the client.
const STREAMS_PER_CONNECTION_MAX: u32 = 128;
/// The metadata of a request, which can have a signature of 24 KiB.
const HEADER_BYTES_MAX: u32 = 32 << 10;
/// Interval between keepalive pings on an idle connection.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);
/// A connection closes if a ping has no response within this time.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// Collects the services of a process.
pub(crate) struct Services {
    pub(crate) router: Router,
    pub(crate) health: HealthReporter,
}

impl Services {
    /// Starts with the health service and reflection.
    pub(crate) fn new(
        has_gateway: bool,
        calls: CallMetrics,
        certificates: Throttle,
    ) -> Result<Self, ServerError> {
        let (health, health_service) = tonic_health::server::health_reporter();
        // Many clients still use the older version of the reflection protocol.
        let newer = reflection(has_gateway).build_v1().map_err(ServerError::internal)?;
        let older = reflection(has_gateway).build_v1alpha().map_err(ServerError::internal)?;
        let router = server()
            .layer(calls)
            .layer(CallThrottle(certificates.into()))
            .add_service(health_service)
            .add_service(newer)
            .add_service(older);
        Ok(Self { router, health })
    }

    pub(crate) async fn add_ledger(
        mut self,
        ledger: Authorized<LedgerServiceServer<LedgerHandler>>,
    ) -> Self {
        self.health.set_serving::<LedgerServiceServer<LedgerHandler>>().await;
        self.router = self.router.add_service(ledger);
        self
    }

    pub(crate) async fn add_storage(
        mut self,
        shards: Authorized<ShardServiceServer<ShardHandler>>,
    ) -> Self {
        self.health.set_serving::<ShardServiceServer<ShardHandler>>().await;
        self.router = self.router.add_service(shards);
        self
    }

    pub(crate) async fn add_gateway(mut self, gateway: Gateway) -> Self {
        let (router, names) = services::add_services(gateway, self.router);
        self.router = router;
        for name in names {
            self.health.set_service_status(name, ServingStatus::Serving).await;
        }
        self
    }
}

/// Returns a server without services.
pub(crate) fn server() -> Server<Layers> {
    Server::builder()
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .http2_max_header_list_size(HEADER_BYTES_MAX)
        .max_frame_size(FRAME_BYTES_MAX)
        .max_concurrent_streams(STREAMS_PER_CONNECTION_MAX)
        .concurrency_limit_per_connection(STREAMS_PER_CONNECTION_MAX as usize)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .layer(MessageBudget)
}

/// Describes the public services only.
fn reflection(has_gateway: bool) -> tonic_reflection::server::Builder<'static> {
    let builder = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET);
    if has_gateway {
        builder.register_encoded_file_descriptor_set(custos_wire::FILE_DESCRIPTOR_SET)
    } else {
        builder
    }
}
