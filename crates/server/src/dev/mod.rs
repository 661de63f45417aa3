//! Development mode: a cluster in one directory, with its own certificate authority.
//!
//! Creates the configuration, the certificates and `client.toml`. Everything else is the same as in
//! production.
//!
//! Start reading at [`configuration`], then [`prepare`].

mod certificates;
mod client_config;

use std::{
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
};

use custos_core::{Actor, ChunkSize, Labels, Role, records::RecordsPolicy};
use custos_gateway::{CertificateAuthority, Gateway};
use custos_ledger::tokens::SESSION_SECONDS_MAX;
use custos_ports::Clock;

use crate::{
    ServerError,
    cli::DevArgs,
    config::{
        ConsoleConfig, DiskConfig, GatewayConfig, LedgerConfig, MediaConfig, RateLimits,
        ScrubConfig, ServerConfig, StorageConfig, TlsFiles,
    },
};

/// Retention of all kinds of evidence: the shortest that the rules allow.
const RETENTION_DAYS: u32 = 365;
const CLUSTER_NAME: &str = "custos.dev";
const NODE_NAME: &str = "dev";
const USER: &str = "dev-user";
const DEFAULT_PORT: u16 = 7400;
const CONSOLE_PORT: u16 = 7480;

/// Returns the configuration of a development cluster in the directory `dir`.
pub(crate) fn configuration(dir: &Path, args: &DevArgs) -> ServerConfig {
    let DevArgs { listen, metrics: metrics_listen, profile, .. } = *args;
    // Clusters on other ports run beside each other.
    let port = if listen.port() == DEFAULT_PORT { CONSOLE_PORT } else { 0 };
    let console = ConsoleConfig {
        listen: args.console.unwrap_or((Ipv4Addr::LOCALHOST, port).into()),
        url: None,
        certificate: None,
        client_secret_file: None,
        key: None,
        tile_url: None,
    };
    let disk =
        |number| DiskConfig::Directory { path: dir.join(format!("disks/{number}")), cold: None };
    ServerConfig {
        data_dir: dir.to_owned(),
        listen,
        metrics_listen,
        shutdown_delay_seconds: 0,
        tls: TlsFiles {
            ca: dir.join("tls/ca.pem"),
            certificate: dir.join("tls/server.pem"),
            key: dir.join("tls/server.key.pem"),
            crl: None,
        },
        recovery_key_file: None,
        ledger_endpoints: Vec::new(),
        ledger: Some(LedgerConfig {
            cluster_name: CLUSTER_NAME.to_owned(),
            development: true,
            policy: RecordsPolicy {
                kinds: RecordsPolicy::kinds(RETENTION_DAYS, RETENTION_DAYS),
                ..RecordsPolicy::standard()
            },
            profile,
            expect_nodes: 1,
            backup_key_file: None,
            raft: None,
            checkpoints: None,
        }),
        storage: Some(StorageConfig {
            name: NODE_NAME.to_owned(),
            endpoint: Some(String::new()),
            labels: Labels { host: NODE_NAME.to_owned(), ..Labels::default() },
            disks: (0..profile.total()).map(disk).collect(),
            scrub: ScrubConfig::default(),
        }),
        media: Some(MediaConfig::default()),
        gateway: Some(GatewayConfig {
            stations: None,
            spread_over_hosts: false,
            profile,
            chunk_size: ChunkSize::DEFAULT,
            key_file: dir.join("keys/kek"),
            console: Some(console),
            alarms: None,
            backup: None,
            log_listen: args.log_listen,
            rate_limits: RateLimits::default(),
        }),
    }
}

/// Creates missing certificates and `client.toml` for a server at `address`. Returns the
/// certificate authority.
pub(crate) fn prepare(
    dir: &Path,
    address: SocketAddr,
    clock: Arc<dyn Clock>,
) -> Result<Arc<dyn CertificateAuthority>, ServerError> {
    let authority = certificates::prepare(&dir.join("tls"), address.ip(), clock)?;
    client_config::write(&dir.join("client.toml"), address)?;
    Ok(Arc::new(authority))
}

/// Returns a link that signs a browser in as the user of `client.toml`.
pub(crate) async fn sign_in_link(gateway: &Gateway) -> Result<String, ServerError> {
    let user = Actor { name: USER.to_owned(), role: Role::Developer, ..Actor::system() };
    let link = gateway.create_sign_in_link(&user, SESSION_SECONDS_MAX).await;
    link.map_err(|error| ServerError::new(error.kind(), error.to_string()))
}
