use std::path::PathBuf;

use anyhow::{Context, Result};
use custos_client::{Client, ClientConfig};
use tempfile::TempDir;

use super::{
    servers::{self, Server},
    spawned::Spawned,
};
use crate::{args::LoadArgs, content::Content, custosd, endpoint_guard, temp_dir};

/// The cluster to load, and a directory for files to upload.
pub(super) struct Target {
    config: ClientConfig,
    spawned: Option<Spawned>,
    /// The server processes that are known.
    pub(super) servers: Vec<Server>,
    dir: TempDir,
}

impl Target {
    /// Reads the configuration of a cluster that may be loaded, or starts a cluster.
    pub(super) async fn prepare(args: &LoadArgs) -> Result<Self> {
        let dir = temp_dir(&args.dir)?;
        let (config, servers, spawned) = if args.spawn {
            let program = args.custosd.clone().map_or_else(custosd::program, Ok)?;
            let mut cluster = Spawned::new(program, dir.path(), args.profile);
            let config = if args.processes {
                cluster.start_processes().await?
            } else {
                cluster.start_one_process().await?
            };
            (config, cluster.servers()?, Some(cluster))
        } else {
            servers::usage(&args.servers).context("--server-pid")?;
            let config = ClientConfig::load(&ClientConfig::locate(args.config.as_deref()))?;
            (config, args.servers.clone(), None)
        };
        endpoint_guard::check(&config.endpoint, args.ownership())?;
        Ok(Self { config, spawned, servers, dir })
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
