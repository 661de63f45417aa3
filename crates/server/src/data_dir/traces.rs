//! What a cluster has left outside the data directory. An empty data directory can be a volume that
//! is not mounted, so these traces decide whether a process is new (ADR 36).

use std::{
    env, fmt,
    path::{Path, PathBuf},
};

use custos_core::ErrorKind;

use super::{LEDGER_DIR, Manifest};
use crate::{
    ServerError,
    config::ServerConfig,
    durable_file::{self, Readers},
    startup::storage_start,
};

/// Names a cluster file. The systemd unit puts it on the system disk.
const CLUSTER_FILE_VARIABLE: &str = "CUSTOS_CLUSTER_FILE";

/// The used disks and the cluster files of a process whose data directory names no cluster.
#[derive(Debug, Default)]
pub(crate) struct Traces {
    disks: Vec<Trace>,
    files: Vec<Trace>,
}

#[derive(Debug)]
struct Trace {
    location: String,
    /// `None` for a disk of release 0.1.0.
    cluster: Option<String>,
}

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.cluster {
            Some(cluster) => write!(f, "{} belongs to cluster {cluster}", self.location),
            None => write!(f, "{} belongs to an existing cluster", self.location),
        }
    }
}

impl Traces {
    /// Looks for traces, and fails if the process would found a second cluster beside them. Writes
    /// nothing.
    pub(crate) async fn find(config: &ServerConfig) -> Result<Self, ServerError> {
        let dir = &config.data_dir;
        let Some(storage) = &config.storage else { return Ok(Self::default()) };
        if Manifest::load(dir)?.is_some() {
            return Ok(Self::default());
        }
        let disks = match storage_start::used_disks(storage).await {
            // This process founds nothing, and its node checks each disk when it can open it.
            Err(_) if config.ledger.is_none() => Vec::new(),
            disks => disks?,
        };
        let disks =
            disks.into_iter().map(|it| Trace { location: it.location, cluster: it.cluster });
        let mut traces = Self { disks: disks.collect(), files: Vec::new() };
        for path in cluster_files(config) {
            traces.files.extend(durable_file::read_text(&path)?.map(|text| Trace {
                location: path.display().to_string(),
                cluster: text.lines().next().map(str::to_owned),
            }));
        }
        let Some(ledger) = &config.ledger else { return Ok(traces) };
        let is_alone = ledger.raft.as_ref().is_none_or(|it| it.other_members().count() == 0);
        // `Identity` reports a ledger that has only lost its manifest.
        let would_found =
            Manifest::load_draft(dir)?.is_some() || (is_alone && !dir.join(LEDGER_DIR).exists());
        match traces.obstacle_to_founding(dir).filter(|_| would_found) {
            Some(message) => Err(ServerError::new(ErrorKind::Integrity, message)),
            None => Ok(traces),
        }
    }

    /// Returns why no cluster may be founded in `data_dir`, and the ways out.
    pub(crate) fn obstacle_to_founding(&self, data_dir: &Path) -> Option<String> {
        let trace = self.disks.iter().chain(&self.files).min_by_key(|it| it.cluster.is_none())?;
        let mut to_start_anew = "use empty disks".to_owned();
        for file in &self.files {
            to_start_anew += &format!(" and delete {}", file.location);
        }
        Some(format!(
            "no new cluster is founded in {}, because {trace}: mount the volume of the data \
             directory, or correct `data_dir`. If the ledger is lost, restore a backup with \
             `custosd restore`, or `custosd init --restore` if init has set up this server. To \
             give up all evidence of that cluster, {to_start_anew}",
            data_dir.display()
        ))
    }

    /// Returns the cluster of the used disks, if they all name the same one.
    pub(crate) fn cluster_of_disks(&self) -> Option<&str> {
        let first = &self.disks.first()?.cluster;
        first.as_deref().filter(|_| self.disks.iter().all(|it| it.cluster == *first))
    }

    /// Fails if the disks are of another cluster than `origin`, which the process is about to join.
    pub(crate) fn check_joining(&self, origin: &str) -> Result<(), ServerError> {
        if self.cluster_of_disks().is_none_or(|it| it == origin) {
            return Ok(());
        }
        let message = format!(
            "disk {}, but the ledger belongs to {origin}; check the endpoints of the ledger in the \
             configuration, mount the data directories of its members, or restore a backup if they \
             are lost. To join {origin}, use empty disks",
            self.disks[0]
        );
        Err(ServerError::new(ErrorKind::Integrity, message))
    }
}

/// Writes the cluster files that do not name `origin` yet. Key files are often in a read-only
/// directory, so a failure does not stop the process.
pub(crate) fn write_cluster_files(config: &ServerConfig, origin: &str) {
    let text = format!("{origin}\n");
    for path in cluster_files(config) {
        if durable_file::read_text(&path).ok().flatten().as_ref() != Some(&text)
            && let Err(error) = durable_file::replace(&path, text.as_bytes(), Readers::Everyone)
        {
            tracing::info!(%error, "continuing without this cluster file");
        }
    }
}

/// Only a process with the ledger and disks could found a cluster that issues receipts.
fn cluster_files(config: &ServerConfig) -> Vec<PathBuf> {
    let (Some(ledger), Some(_)) = (&config.ledger, &config.storage) else { return Vec::new() };
    let keys = config.gateway.iter().map(|it| &it.key_file).chain(&ledger.backup_key_file);
    let outside = keys.filter(|key| key.exists() && !key.starts_with(&config.data_dir));
    let named = env::var_os(CLUSTER_FILE_VARIABLE).filter(|it| !it.is_empty());
    outside.map(|key| key.with_added_extension("cluster")).chain(named.map(Into::into)).collect()
}
