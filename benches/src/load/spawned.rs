use std::{
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context, Result, ensure};
use custos_authority::{AuthorityError, Directory, Subject};
use custos_core::{ErasureProfile, Role, Timestamp};
use custos_gateway_client::{Client, ClientConfig};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::servers::{ANY_ROLE, Server};
use crate::{custosd, ready_child::ReadyChild};

const ANY_PORT: &str = "127.0.0.1:0";
/// For the ledger to create placement groups after the last storage node has joined.
const PLACEMENT_LIMIT: Duration = Duration::from_secs(60);
const PLACEMENT_PAUSE: Duration = Duration::from_millis(100);

/// A temporary cluster on this machine. Drop kills its processes.
pub(super) struct Spawned {
    program: PathBuf,
    environment: custosd::Environment,
    dir: PathBuf,
    profile: ErasureProfile,
    /// With their roles, in the order of their starts.
    processes: Vec<(&'static str, ReadyChild)>,
}

impl Spawned {
    /// Returns a cluster without processes, which keeps its files in `dir`.
    pub(super) fn new(
        program: PathBuf,
        environment: custosd::Environment,
        dir: &Path,
        profile: ErasureProfile,
    ) -> Self {
        Self { program, environment, dir: dir.to_owned(), profile, processes: Vec::new() }
    }

    /// Starts one process with all roles.
    pub(super) async fn start_one_process(&mut self) -> Result<ClientConfig> {
        let data = self.dir.join("data");
        let log = self.dir.join("custosd.log");
        let process = custosd::start_program(&self.program, &log, |command| {
            command.envs(self.environment.iter().copied());
            command.arg("dev").arg("--data").arg(&data);
            command.args(["--listen", ANY_PORT, "--profile", &self.profile.to_string()]);
        })
        .await?;
        self.processes.push((ANY_ROLE, process));
        Ok(ClientConfig::load(&data.join("client.toml"))?)
    }

    /// Starts a ledger, storage nodes with one disk each, and a gateway.
    pub(super) async fn start_processes(&mut self, nodes: usize) -> Result<ClientConfig> {
        let profile = self.profile.to_string();
        self.with_authority(|ca| ca.init())?;
        let settings = json!({ "profile": profile, "expect_nodes": nodes, "development": true });
        let ledger = [self.run("ledger", "ledger", settings).await?];
        for number in 0..nodes {
            let name = format!("storage-{number}");
            let settings = json!({
                "ledger": ledger,
                "disks": [format!("{name}-disk")],
                "node": { "name": name },
            });
            self.run("storage", &name, settings).await?;
        }
        let settings = json!({ "ledger": ledger, "profile": profile, "key_file": "gateway-key" });
        let gateway = self.run("gateway", "gateway", settings).await?;
        self.with_authority(|ca| ca.issue("client", Subject::Client(Role::Developer), 7))?;
        self.with_authority(|ca| ca.configure("client", &gateway))?;
        let config = ClientConfig::load(&self.dir.join("keys/client.toml"))?;
        wait_for_placement_groups(&Client::connect(&config)?).await?;
        Ok(config)
    }

    /// Starts a process with one role and these additional settings. Returns its URL.
    async fn run(&mut self, role: &'static str, name: &str, mut settings: Value) -> Result<String> {
        let node =
            Subject::Node { roles: vec![role.parse()?], hosts: vec!["127.0.0.1".to_owned()] };
        self.with_authority(|ca| ca.issue(name, node, 7))?;
        settings["roles"] = json!([role]);
        settings["data_dir"] = json!(name);
        settings["listen"] = json!(ANY_PORT);
        settings["tls"] = json!({
            "ca": "keys/ca.pem",
            "certificate": format!("keys/{name}.pem"),
            "key": format!("keys/{name}.key.pem"),
        });
        let file = self.dir.join(format!("{name}.toml"));
        fs::write(&file, toml::to_string(&settings)?)
            .with_context(|| format!("{}", file.display()))?;
        let log = file.with_extension("log");
        let process = custosd::start_program(&self.program, &log, |command| {
            command.envs(self.environment.iter().copied());
            command.arg("run").arg("--config").arg(&file);
        })
        .await?;
        let url = format!("https://{}", process.address());
        self.processes.push((role, process));
        Ok(url)
    }

    #[allow(clippy::disallowed_methods, reason = "an authority dates its certificates")]
    fn with_authority<T>(
        &self,
        act: impl FnOnce(Directory<'_>) -> Result<T, AuthorityError>,
    ) -> Result<T> {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?.as_millis();
        let now = Timestamp::from_millis(now.try_into()?);
        Ok(act(Directory { path: &self.dir.join("keys"), now })?)
    }

    pub(super) fn servers(&self) -> Result<Vec<Server>> {
        self.processes
            .iter()
            .map(|(role, process)| Ok(Server { role: (*role).to_owned(), pid: process.pid()? }))
            .collect()
    }

    /// Stops all processes, the ledger last.
    pub(super) async fn stop(self) -> Result<()> {
        for (role, process) in self.processes.into_iter().rev() {
            process.stop().await.context(role)?;
        }
        Ok(())
    }
}

/// Waits until uploads are possible, so that the first ones do not measure the start.
async fn wait_for_placement_groups(client: &Client) -> Result<()> {
    let start = Instant::now();
    while client.cluster_status().await?.placement_groups.is_empty() {
        ensure!(
            start.elapsed() < PLACEMENT_LIMIT,
            "the ledger has no placement groups after {PLACEMENT_LIMIT:?}"
        );
        sleep(PLACEMENT_PAUSE).await;
    }
    Ok(())
}
