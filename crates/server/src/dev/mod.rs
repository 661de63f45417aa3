//! Development mode: a cluster in one directory, with its own certificate authority.
//!
//! Creates the configuration, the certificates and `client.toml`. Everything else is the same as in
//! production.

mod certificates;
mod client_config;

use std::{net::SocketAddr, path::Path, sync::Arc};

use custos_core::{ChunkSize, ErasureProfile, Labels, records::RecordsPolicy};
use custos_gateway::CertificateAuthority;
use custos_ports::Clock;

use crate::{
    ServerError,
    config::{
        DiskConfig, GatewayConfig, LedgerConfig, ScrubConfig, ServerConfig, StorageConfig, TlsFiles,
    },
};

/// Retention of all kinds of evidence: the shortest that the rules allow.
const RETENTION_DAYS: u32 = 365;
const CLUSTER_NAME: &str = "custos.dev";
const NODE_NAME: &str = "dev";

/// Returns the configuration of a development cluster in the directory `dir`.
pub(crate) fn configuration(
    dir: &Path,
    listen: SocketAddr,
    metrics_listen: Option<SocketAddr>,
    profile: ErasureProfile,
) -> ServerConfig {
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
        },
        ledger_endpoints: Vec::new(),
        ledger: Some(LedgerConfig {
            cluster_name: CLUSTER_NAME.to_owned(),
            policy: RecordsPolicy {
                kinds: RecordsPolicy::kinds(RETENTION_DAYS, RETENTION_DAYS),
                ..RecordsPolicy::standard()
            },
            profile,
            expect_nodes: 1,
            backup_key_file: None,
            raft: None,
        }),
        storage: Some(StorageConfig {
            name: NODE_NAME.to_owned(),
            endpoint: Some(String::new()),
            labels: Labels { host: NODE_NAME.to_owned(), ..Labels::default() },
            disks: (0..profile.total()).map(disk).collect(),
            scrub: ScrubConfig::default(),
        }),
        gateway: Some(GatewayConfig {
            profile,
            chunk_size: ChunkSize::DEFAULT,
            key_file: dir.join("keys/kek"),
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
