use std::{future::pending, net::SocketAddr, sync::Arc, time::Duration};

use custos_core::{ClusterMap, ErasureProfile};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};

use tonic_health::{ServingStatus, server::HealthReporter};

use crate::{
    ServerError,
    connections::{
        grpc::Router,
        listener::accept,
        sockets::{Sockets, cannot_listen},
        tls::Certificates,
    },
    data_dir::DataDir,
    metrics::{MetricsPage, RoleMetrics},
    running::{readiness::Part, roles::Roles},
};

/// Time that requests in progress have to finish when a server stops.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);

/// New connections that wait until the process accepts them.
const CONNECTIONS_WAITING_MAX: u32 = 1024;

/// Condition under which a serving process reports that it is ready.
pub(crate) enum StartCondition {
    Immediate,
    /// Placement groups of `profile` exist. They are created once enough storage nodes have joined.
    PlacementGroups {
        cluster_map: watch::Receiver<Arc<ClusterMap>>,
        profile: ErasureProfile,
    },
}

/// A process whose roles are open.
pub(crate) struct Server {
    pub(crate) router: Router,
    pub(crate) health: HealthReporter,
    pub(crate) sockets: Sockets,
    pub(crate) tls: Arc<Certificates>,
    pub(crate) page: Arc<MetricsPage>,
    pub(crate) shutdown_delay: Duration,
    pub(crate) started: StartCondition,
    pub(crate) roles: Roles,
    pub(crate) data_dir: DataDir,
}

impl Server {
    /// Serves until `stop` resolves or a role fails. Then accepts no new connections, lets requests
    /// in progress finish, and closes disks and ledger. Calls `announce` once, when the process is
    /// ready.
    pub(crate) async fn run(
        self,
        stop: impl Future<Output = ()>,
        announce: impl FnOnce(SocketAddr) -> Result<(), ServerError>,
    ) -> Result<(), ServerError> {
        let Self { router, health, sockets, tls, page, shutdown_delay, started, roles, data_dir } =
            self;
        let Sockets { api, address, .. } = sockets;
        let api = api.listen(CONNECTIONS_WAITING_MAX);
        let api = api.map_err(|error| cannot_listen(address, &error))?;
        let (draining, _) = watch::channel(false);
        let mut serving =
            tokio::spawn(router.serve_with_incoming_shutdown(accept(api, tls), drained(&draining)));

        tracing::info!(%address, "serving");

        let announced = async {
            started.wait().await;
            page.readiness.set(Part::Process, Ok(()));
            match announce(address) {
                Ok(()) => pending().await,
                Err(error) => error,
            }
        };
        let result = tokio::select! {
            () = stop => Ok(()),
            error = roles.failed() => Err(error),
            error = announced => Err(error),
            ended = &mut serving => {
                Err(ServerError::internal(format!("the gRPC server has stopped: {ended:?}")))
            }
        };
        page.readiness.set(Part::Process, Err("stopping".to_owned()));
        health.set_service_status("", ServingStatus::NotServing).await;
        if result.is_ok() {
            // Load balancers send new connections until they notice.
            sleep(shutdown_delay).await;
        }
        roles.leave_lead().await;
        draining.send_replace(true);
        if let Some(gateway) = &roles.gateway {
            gateway.end_watches();
        }
        if !serving.is_finished() && timeout(DRAIN_TIMEOUT, &mut serving).await.is_err() {
            tracing::warn!(seconds = DRAIN_TIMEOUT.as_secs(), "aborting requests in progress");
            serving.abort();
        }
        page.set_roles(RoleMetrics::default());
        roles.close().await;
        tracing::info!("stopped");
        // Only now may another process lock the data directory.
        drop(data_dir);
        result
    }
}

impl StartCondition {
    async fn wait(self) {
        let Self::PlacementGroups { mut cluster_map, profile } = self else { return };
        // Fails only when the server stops.
        let _ = cluster_map
            .wait_for(|map| map.placement_groups.iter().any(|group| group.profile == profile))
            .await;
    }
}

/// Resolves when the server stops accepting connections.
fn drained(draining: &watch::Sender<bool>) -> impl Future<Output = ()> + Send + 'static {
    let mut draining = draining.subscribe();
    async move {
        // Fails only when the server stops.
        let _ = draining.wait_for(|draining| *draining).await;
    }
}
