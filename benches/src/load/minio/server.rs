//! Starts MinIO with the erasure profile of Custos, TLS, and encryption at rest.

use std::{
    env,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail, ensure};
use data_encoding::{BASE64, HEXLOWER};
use rustls::{ClientConfig, RootCertStore, crypto::aws_lc_rs};
use tempfile::TempDir;
use tokio::{
    process::{Child, Command},
    time::{sleep, timeout},
};

use super::{
    connection::{Connection, USER},
    namespace::ADDRESS,
};
use crate::{
    args::RoundsArgs,
    content::Content,
    custosd::log_tail,
    load::servers::{ANY_ROLE, Server},
    temp_dir,
};

/// All ports are free in the namespace.
const FIRST_PORT: usize = 9000;
const READY_LIMIT: Duration = Duration::from_secs(180);
const READY_PAUSE: Duration = Duration::from_millis(100);

/// A temporary MinIO with one bucket. Drop kills its processes.
pub(crate) struct Minio {
    pub(super) version: String,
    processes: Vec<Child>,
    tls: Arc<ClientConfig>,
    secret: String,
    dir: TempDir,
}

/// Returns the selected program, or the one in `PATH`.
pub(super) fn program(selected: Option<&Path>) -> Result<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let installed = || env::split_paths(&path).map(|dir| dir.join("minio")).find(|it| it.is_file());
    selected.map(Path::to_owned).or_else(installed).context(
        "`minio` is not in PATH: name it with --minio; `cargo xtask test` installs it in \
         target/tools/s3/bin",
    )
}

impl Minio {
    pub(super) async fn start(program: &Path, args: &RoundsArgs) -> Result<Self> {
        let dir = temp_dir(&args.dir)?;
        let home = dir.path().canonicalize()?;
        let version = version(program, &home).await?;
        let certificates = home.join("certificates");
        let tls = write_certificate(&certificates)?;
        let mut random = Content::random()?;
        let (secret, key) = (HEXLOWER.encode(&random.bytes(16)), BASE64.encode(&random.bytes(32)));
        let disks = (0..args.profile.total()).map(|disk| {
            let url =
                if args.processes { format!("https://{}", host(disk)) } else { String::new() };
            format!("{url}{}/disk-{disk}", home.display())
        });
        let log = home.join("minio.log");
        let output = || File::options().create(true).append(true).open(&log);
        let mut minio = Self { version, processes: Vec::new(), tls, secret, dir };
        for node in 0..args.storage_nodes().unwrap_or(1) {
            let mut command = command(program, &home);
            command.args(["server", "--address", &host(node), "--certs-dir"]).arg(&certificates);
            command.args(disks.clone()).envs([
                ("MINIO_ROOT_USER", USER),
                ("MINIO_ROOT_PASSWORD", &minio.secret),
                // Allows directories on the system disk.
                ("MINIO_CI_CD", "1"),
                ("MINIO_STORAGE_CLASS_STANDARD", &format!("EC:{}", args.profile.parity())),
                ("MINIO_KMS_SECRET_KEY", &format!("bench:{key}")),
                ("MINIO_KMS_AUTO_ENCRYPTION", "on"),
                ("MINIO_UPDATE", "off"),
                ("MINIO_CALLHOME_ENABLE", "off"),
                ("MINIO_BROWSER", "off"),
            ]);
            let process = command.stdout(output()?).stderr(output()?).spawn();
            minio.processes.push(process.context("MinIO does not start")?);
        }
        minio.wait_until_ready(args.profile.total()).await.with_context(|| log_tail(&log))?;
        Ok(minio)
    }

    async fn wait_until_ready(&mut self, disks: usize) -> Result<()> {
        let start = Instant::now();
        while let Err(error) = timeout(READY_LIMIT, self.probe(disks)).await? {
            for process in &mut self.processes {
                if let Some(status) = process.try_wait()? {
                    bail!("MinIO ended with {status} before it was ready");
                }
            }
            ensure!(start.elapsed() < READY_LIMIT, "MinIO is not ready: {error:#}");
            sleep(READY_PAUSE).await;
        }
        Ok(())
    }

    /// Checks that each process writes to all disks. MinIO already serves with a quorum, and would
    /// then heal during the measurement.
    async fn probe(&self, disks: usize) -> Result<()> {
        self.connection(0).create_bucket().await?;
        for node in 0..self.processes.len() {
            let key = format!("probe-{node}");
            self.connection(node).put(&key, "probe".into()).await?;
            for disk in 0..disks {
                let shard = format!("disk-{disk}{}", Connection::path_of(&key));
                ensure!(self.dir.path().join(&shard).exists(), "{shard} was not written");
            }
        }
        Ok(())
    }

    /// Returns the connection of a client. Clients are spread over the processes.
    pub(crate) fn connection(&self, client: usize) -> Connection {
        Connection::new(host(client % self.processes.len()), self.tls.clone(), self.secret.clone())
    }

    pub(crate) fn servers(&self) -> Result<Vec<Server>> {
        let server = |it: &Child| Some(Server { role: ANY_ROLE.to_owned(), pid: it.id()? });
        self.processes.iter().map(|it| server(it).context("MinIO has ended")).collect()
    }

    pub(crate) async fn stop(mut self) -> Result<()> {
        for process in &mut self.processes {
            process.kill().await?;
        }
        self.dir.close().context("cannot remove the data of MinIO")
    }
}

fn host(node: usize) -> String {
    format!("{ADDRESS}:{}", FIRST_PORT + node)
}

/// Returns a command that inherits no setting except the mask of processor features.
fn command(program: &Path, home: &Path) -> Command {
    let mut command = Command::new(program);
    let inherited = env::vars_os().filter(|(name, _)| name == "GODEBUG");
    command.env_clear().envs(inherited).env("HOME", home).stdin(Stdio::null()).kill_on_drop(true);
    command
}

async fn version(program: &Path, home: &Path) -> Result<String> {
    let other = || format!("{} is not a MinIO server", program.display());
    let output = timeout(READY_LIMIT, command(program, home).arg("--version").output()).await;
    let output = output.with_context(other)?.with_context(other)?;
    let [text, warnings] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    // The runtime of Go only warns of a feature that it cannot mask. The warnings of the package
    // sys/cpu, which computes no SHA-256, have another prefix.
    ensure!(!warnings.contains("GODEBUG:"), "MinIO ignores the mask: {}", warnings.trim());
    let version = text.split_whitespace().nth(2).filter(|_| text.contains("MinIO"));
    version.map(str::to_owned).with_context(other)
}

/// Writes the certificate of all processes, and returns the configuration of their clients.
fn write_certificate(dir: &Path) -> Result<Arc<ClientConfig>> {
    let made = rcgen::generate_simple_self_signed([ADDRESS.to_owned()])?;
    fs::create_dir_all(dir.join("CAs"))?;
    fs::write(dir.join("CAs/public.crt"), made.cert.pem())?;
    fs::write(dir.join("public.crt"), made.cert.pem())?;
    fs::write(dir.join("private.key"), made.signing_key.serialize_pem())?;
    let mut roots = RootCertStore::empty();
    roots.add(made.cert.der().clone())?;
    let config = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into());
    let config = config.with_safe_default_protocol_versions()?.with_root_certificates(roots);
    Ok(config.with_no_client_auth().into())
}
