use std::{
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use custos_client::{Client, ClientConfig};
use custos_core::ErasureProfile;
use serde_json::{Value, json};
use tokio::{process::Command, time::sleep};

use super::servers::{ANY_ROLE, Server};
use crate::{custosd, ready_child::ReadyChild};

const ANY_PORT: &str = "127.0.0.1:0";
/// For the ledger to create placement groups after the last storage node has joined.
const PLACEMENT_LIMIT: Duration = Duration::from_secs(60);
const PLACEMENT_PAUSE: Duration = Duration::from_millis(100);

/// A temporary cluster on this machine. Drop kills its processes.
pub(super) struct Spawned {
    program: PathBuf,
    dir: PathBuf,
    profile: ErasureProfile,
    /// With their roles, in the order of their starts.
    processes: Vec<(&'static str, ReadyChild)>,
}

impl Spawned {
    /// Returns a cluster without processes, which keeps its files in `dir`.
    pub(super) fn new(program: PathBuf, dir: &Path, profile: ErasureProfile) -> Self {
        Self { program, dir: dir.to_owned(), profile, processes: Vec::new() }
    }

    /// Starts one process with all roles.
    pub(super) async fn start_one_process(&mut self) -> Result<ClientConfig> {
        let data = self.dir.join("data");
        let log = self.dir.join("custosd.log");
        let process = custosd::start_program(&self.program, &log, |command| {
            command.arg("dev").arg("--data").arg(&data);
            command.args(["--listen", ANY_PORT, "--profile", &self.profile.to_string()]);
        })
        .await?;
        self.processes.push((ANY_ROLE, process));
        Ok(ClientConfig::load(&data.join("client.toml"))?)
    }

    /// Starts a ledger, a storage node for each shard of the profile, and a gateway.
    pub(super) async fn start_processes(&mut self) -> Result<ClientConfig> {
        let (profile, nodes) = (self.profile.to_string(), self.profile.total());
        self.certificate(&["authority"]).await?;
        let settings = json!({ "profile": profile, "expect_nodes": nodes });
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
        self.certificate(&["client", "client", "--role=developer", "--endpoint", &gateway]).await?;
        let config = ClientConfig::load(&self.dir.join("keys/client.toml"))?;
        wait_for_placement_groups(&Client::connect(&config)?).await?;
        Ok(config)
    }

    /// Starts a process with one role and these additional settings. Returns its URL.
    async fn run(&mut self, role: &'static str, name: &str, mut settings: Value) -> Result<String> {
        self.certificate(&["node", name, "--role", role, "--host=127.0.0.1"]).await?;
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
            command.arg("run").arg("--config").arg(&file);
        })
        .await?;
        let url = format!("https://{}", process.address());
        self.processes.push((role, process));
        Ok(url)
    }

    /// Runs `custosd certificate`.
    async fn certificate(&self, args: &[&str]) -> Result<()> {
        let mut command = Command::new(&self.program);
        command.arg("certificate").args(args).arg("--dir").arg(self.dir.join("keys"));
        let output = command.kill_on_drop(true).output().await;
        let output = output.with_context(|| format!("{}", self.program.display()))?;
        let message = String::from_utf8_lossy(&output.stderr);
        let (kind, status) = (args[0], output.status);
        ensure!(status.success(), "custosd certificate {kind}: {status} {}", message.trim());
        Ok(())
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
