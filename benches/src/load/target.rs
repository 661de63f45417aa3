use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use custos_core::ErasureProfile;
use custos_gateway_client::{Client, ClientConfig};
use tempfile::TempDir;

use super::{
    servers::{self, Server},
    spawned::Spawned,
};
use crate::{args::LoadArgs, content::Content, custosd, endpoint_guard, temp_dir};

/// The cluster to load, and a directory for files to upload.
pub(super) struct Target {
    pub(super) config: ClientConfig,
    spawned: Option<Spawned>,
    /// The server processes that are known.
    pub(super) servers: Vec<Server>,
    dir: TempDir,
}

impl Target {
    /// Reads the configuration of a cluster that may be loaded, or starts a cluster.
    pub(super) async fn prepare(args: &LoadArgs) -> Result<Self> {
        if args.spawn {
            let program = args.custosd.clone().map_or_else(custosd::program, Ok)?;
            let nodes = args.processes.then(|| args.profile.total());
            return Self::spawn(&program, &[], &args.dir, args.profile, nodes).await;
        }
        let dir = temp_dir(&args.dir)?;
        servers::usage(&args.servers).context("--server-pid")?;
        let config = ClientConfig::load(&ClientConfig::locate(args.config.as_deref()))?;
        for endpoint in config.endpoint.split(',') {
            endpoint_guard::check(endpoint, args.ownership())?;
        }
        Ok(Self { config, spawned: None, servers: args.servers.clone(), dir })
    }

    /// Starts a cluster below `parent` with this many storage nodes, or as one process.
    pub(super) async fn spawn(
        program: &Path,
        environment: custosd::Environment,
        parent: &Path,
        profile: ErasureProfile,
        nodes: Option<usize>,
    ) -> Result<Self> {
        let dir = temp_dir(parent)?;
        let mut cluster = Spawned::new(program.to_owned(), environment, dir.path(), profile);
        let config = match nodes {
            Some(nodes) => cluster.start_processes(nodes).await?,
            None => cluster.start_one_process().await?,
        };
        Ok(Self { config, servers: cluster.servers()?, spawned: Some(cluster), dir })
    }

    /// Returns a client with its own connection.
    pub(super) fn client(&self) -> Result<Client> {
        Ok(Client::connect(&self.config)?)
    }

    /// Creates a file of pseudo-random bytes.
    pub(super) async fn write_file(&self, seed: u64, size: u64) -> Result<PathBuf> {
        let path = self.dir.path().join(format!("content-{seed}"));
        let file = path.clone();
        let written =
            tokio::task::spawn_blocking(move || Content::new(seed).write_file(&file, size)).await?;
        written.with_context(|| format!("{}", path.display()))?;
        Ok(path)
    }

    /// Stops a cluster that was started, and removes temporary files.
    pub(super) async fn close(self) -> Result<()> {
        if let Some(cluster) = self.spawned {
            cluster.stop().await?;
        }
        self.dir.close().context("cannot remove temporary files")
    }
}
