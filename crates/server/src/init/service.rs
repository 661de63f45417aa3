//! The user of the server, its systemd unit, and its process where systemd does not run.

use std::{
    env,
    fs::{self, File},
    io,
    os::unix::{
        ffi::OsStrExt,
        fs::{MetadataExt, OpenOptionsExt, lchown},
        process::CommandExt,
    },
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

use custos_core::ErrorKind;
use custos_fsutil::DirectoryLock;
use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};

use super::{Layout, invalid, secrets::create_private};
use crate::{
    ServerError,
    durable_file::{self, Readers},
};

const USER: &str = "custos";
const UNIT: &str = include_str!("../../../../deploy/custosd.service");
const UNIT_DIRS: [&str; 4] = [
    "/etc/systemd/system",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];
/// As in the unit.
pub(super) const CLUSTER_DIR: &str = "/var/lib/custos-cluster";
const STOP_TIME_MAX: Duration = Duration::from_secs(120);
const SHOWN_LOG_LINES: usize = 5;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ServiceKind {
    /// As a service, which also starts with the machine
    Systemd,
    /// As a process that runs until the machine stops
    Background,
    /// Only during the setup; you start it with `custosd run`
    None,
}

impl ServiceKind {
    pub(super) fn choose(layout: &Layout, wanted: Option<Self>) -> Result<Self, ServerError> {
        match (wanted, layout.is_system && Path::new("/run/systemd/system").is_dir()) {
            (Some(Self::Systemd), false) => Err(invalid(
                "--service systemd needs a running systemd, and does not work with --dir",
            )),
            (Some(kind), _) => Ok(kind),
            (None, true) => Ok(Self::Systemd),
            (None, false) => Ok(Self::Background),
        }
    }
}

pub(crate) struct Service {
    pub(crate) kind: ServiceKind,
    layout: Layout,
    /// User and group, unless the server runs as the caller.
    owner: Option<(u32, u32)>,
    child: Option<Child>,
}

impl Service {
    /// Creates the user of a system-wide installation if it does not exist.
    pub(crate) fn new(layout: &Layout, wanted: Option<ServiceKind>) -> Result<Self, ServerError> {
        let kind = ServiceKind::choose(layout, wanted)?;
        let id = |option| run("id", &[option, USER])?.parse::<u32>().map_err(ServerError::internal);
        if layout.is_system && id("-u").is_err() {
            let options = [
                "--system",
                "--user-group",
                "--home-dir=/var/lib/custos",
                "--shell=/usr/sbin/nologin",
                USER,
            ];
            run("/usr/sbin/useradd", &options)?;
        }
        let owner = if layout.is_system { Some((id("-u")?, id("-g")?)) } else { None };
        Ok(Self { kind, layout: layout.clone(), owner, child: None })
    }

    /// Creates a directory that only the server can enter.
    pub(crate) fn create_dir(&self, dir: &Path) -> Result<(), ServerError> {
        create_private(dir).and_then(|()| self.give(dir))
    }

    /// Makes the server's user the owner of a file, or of a directory with its content.
    pub(crate) fn give(&self, path: &Path) -> Result<(), ServerError> {
        let given = self.owner.map_or(Ok(()), |owner| change_owner(&path.canonicalize()?, owner));
        given.map_err(ServerError::file("change the owner of", path))
    }

    /// Adapts and enables the unit. `writable` are the other directories that the server writes.
    pub(crate) fn install(&self, data: &Path, writable: &[PathBuf]) -> Result<(), ServerError> {
        if !self.layout.is_system {
            return Ok(());
        }
        self.create_dir(CLUSTER_DIR.as_ref())?;
        if self.kind == ServiceKind::None {
            return Ok(());
        }
        let unit = |dir: &str| Path::new(dir).join("custosd.service");
        let drop_ins = unit(UNIT_DIRS[0]).with_added_extension("d");
        durable_file::create_dir(&drop_ins)?;
        if !UNIT_DIRS.iter().any(|dir| unit(dir).exists()) {
            durable_file::replace(&unit(UNIT_DIRS[0]), UNIT.as_bytes(), Readers::Everyone)?;
        }
        let text = self.drop_in(data, writable)?;
        durable_file::replace(&drop_ins.join("init.conf"), text.as_bytes(), Readers::Everyone)?;
        // This also works in a system that will boot with systemd later.
        let enabled = run("systemctl", &["enable", "custosd"]);
        if self.kind == ServiceKind::Systemd {
            enabled.and_then(|_| run("systemctl", &["daemon-reload"]))?;
        }
        Ok(())
    }

    fn drop_in(&self, data: &Path, writable: &[PathBuf]) -> Result<String, ServerError> {
        let escaped = |path: &Path| path.display().to_string().replace('%', "%%");
        let mut text = format!(
            "# Written by custosd.\n[Unit]\nRequiresMountsFor=\"{}\"\nAfter=remote-fs.target\n\n[Service]\n",
            escaped(data)
        );
        for dir in writable.iter().map(PathBuf::as_path).chain([data]) {
            if !dir.starts_with(self.layout.disks()) && dir != self.layout.data() {
                text += &format!("ReadWritePaths=\"-{}\"\n", escaped(dir));
            }
        }
        let program = escaped(&self.program()?);
        for line in UNIT.lines().filter(|it| it.starts_with("ExecStart")) {
            if let Some((key, rest)) =
                line.split_once("/usr/bin/custosd").filter(|_| program != "/usr/bin/custosd")
            {
                text += &format!("{key}\n{key}\"{program}\"{rest}\n");
            }
        }
        let has_low_port = crate::config::load(&self.layout.config()).is_ok_and(|it| {
            it.server
                .console()
                .iter()
                .map(|it| it.listen)
                .chain([it.server.listen])
                .any(|it| it.port() < 1024)
        });
        if has_low_port {
            text += "CapabilityBoundingSet=CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n";
        }
        Ok(text)
    }

    /// The service cannot run programs in a home directory, so they are copied from there.
    fn program(&self) -> Result<PathBuf, ServerError> {
        let own = own_program()?;
        if !self.layout.is_system || own.starts_with("/usr") || own.starts_with("/opt") {
            return Ok(own);
        }
        for program in [own.with_file_name("custos"), own].iter().filter(|it| it.exists()) {
            run("install", &["-C", "-D", "-t", "/usr/local/bin", &program.to_string_lossy()])?;
        }
        Ok("/usr/local/bin/custosd".into())
    }

    /// Returns whether a server has the data directory, however it was started.
    pub(crate) fn is_running(data: &Path) -> bool {
        matches!(DirectoryLock::try_acquire_read_only(data), Ok(None))
    }

    /// Starts the server, and does not wait until it is ready.
    pub(crate) fn start(&mut self) -> Result<(), ServerError> {
        if self.kind == ServiceKind::Systemd {
            // Otherwise systemd refuses the sixth start within ten seconds.
            let _ = run("systemctl", &["reset-failed", "custosd"]);
            return run("systemctl", &["restart", "custosd"]).map(drop).map_err(|_| self.failure());
        }
        let (log, program) = (self.layout.log(), self.program()?);
        log.parent().map(durable_file::create_dir).transpose()?;
        let file = File::options().create(true).append(true).mode(0o600).open(&log);
        let pid_path = log.with_extension("pid");
        let pid_file = File::create(&pid_path).map_err(ServerError::file("create", &pid_path))?;
        // The child writes its own ID, so that it is known even if this process is killed now.
        let mut command = Command::new("/bin/sh");
        command.args(["-c", r#"echo $$ && exec "$0" "$@" >/dev/null"#]).arg(&program);
        command.args(["run", "--config"]).arg(self.layout.config()).current_dir("/");
        command
            .stdin(Stdio::null())
            .stdout(pid_file)
            .stderr(file.map_err(ServerError::file("open", &log))?);
        let variables = durable_file::read_text(&self.layout.environment())?.unwrap_or_default();
        let variables =
            variables.lines().filter(|it| !it.starts_with('#')).filter_map(|it| it.split_once('='));
        command.envs(variables.map(|(name, value)| (name, value.trim_matches(['"', '\'']))));
        if let Some((user, group)) = self.owner {
            command
                .uid(user)
                .gid(group)
                .env("CUSTOS_CLUSTER_FILE", format!("{CLUSTER_DIR}/origin"));
        }
        if self.kind == ServiceKind::Background {
            // Neither Ctrl-C nor the end of the terminal reaches it.
            command.process_group(0);
        }
        self.child = Some(command.spawn().map_err(ServerError::file("start", &program))?);
        Ok(())
    }

    /// Fails with the end of the log if the server has ended since its start.
    pub(crate) fn check_alive(&mut self) -> Result<(), ServerError> {
        let has_ended = match &mut self.child {
            Some(child) => !matches!(child.try_wait(), Ok(None)),
            None => {
                self.kind == ServiceKind::Systemd
                    && run("systemctl", &["is-active", "custosd"]).is_err()
            }
        };
        if has_ended { Err(self.failure()) } else { Ok(()) }
    }

    pub(super) fn failure(&self) -> ServerError {
        let log = match self.kind {
            ServiceKind::Systemd => {
                run("journalctl", &["-u", "custosd", "-n", "20", "-o", "cat"]).ok()
            }
            _ => fs::read_to_string(self.layout.log()).ok(),
        };
        let lines: Vec<_> = log.iter().flat_map(|it| it.lines()).collect();
        let end = &lines[lines.len().saturating_sub(SHOWN_LOG_LINES)..];
        let cause = end.iter().rev().find_map(|it| it.strip_prefix("error: "));
        let cause =
            cause.map_or_else(|| format!("its log ends with\n{}", end.join("\n")), str::to_owned);
        ServerError::new(ErrorKind::Unavailable, format!("the server does not start: {cause}"))
    }

    /// Stops a server that [`start`](Self::start) has started, also in an earlier run.
    pub(crate) fn stop(&mut self, data: &Path) -> Result<(), ServerError> {
        if ServiceKind::choose(&self.layout, None)? == ServiceKind::Systemd {
            // The unit may not exist yet.
            let _ = run("systemctl", &["stop", "custosd"]);
        }
        let pid_file = self.layout.log().with_extension("pid");
        let pid = durable_file::read_text(&pid_file)?.and_then(|it| it.trim().parse::<i32>().ok());
        // After a restart of the machine, another process can have that ID.
        let ending =
            [b"run\0--config\0", self.layout.config().as_os_str().as_bytes(), b"\0"].concat();
        let is_server = |pid: &i32| {
            fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|it| it.ends_with(&ending))
        };
        if let Some(mut child) = self.child.take() {
            if matches!(child.try_wait(), Ok(None)) {
                kill_process(Pid::from_child(&child), Signal::TERM)
                    .map_err(ServerError::internal)?;
                child.wait().map_err(ServerError::internal)?;
            }
        } else if let Some(pid) = pid.filter(is_server) {
            let (_, start) =
                (Pid::from_raw(pid).map(|it| kill_process(it, Signal::TERM)), Instant::now());
            while (is_server(&pid) || Self::is_running(data)) && start.elapsed() < STOP_TIME_MAX {
                sleep(Duration::from_millis(20));
            }
        }
        if Self::is_running(data) {
            let message =
                format!("a server is using {}; stop it, and repeat this command", data.display());
            return Err(ServerError::new(ErrorKind::Unavailable, message));
        }
        durable_file::remove(&pid_file)
    }
}

pub(super) fn own_program() -> Result<PathBuf, ServerError> {
    env::current_exe()
        .map_err(|error| invalid(format!("cannot find this program: {error}; mount /proc")))
}

fn change_owner(path: &Path, (user, group): (u32, u32)) -> io::Result<()> {
    let metadata = path.symlink_metadata()?;
    if metadata.is_dir() {
        for entry in fs::read_dir(path)? {
            change_owner(&entry?.path(), (user, group))?;
        }
    }
    if metadata.uid() == user { Ok(()) } else { lchown(path, Some(user), Some(group)) }
}

/// Returns the output of a program that succeeds.
fn run(program: &str, args: &[&str]) -> Result<String, ServerError> {
    let output = Command::new(program).args(args).stdin(Stdio::null()).output();
    let output = output.map_err(ServerError::file("run", program.as_ref()))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned());
    }
    let cause = String::from_utf8_lossy(&output.stderr);
    let message = format!("`{program} {}` has failed: {}", args.join(" "), cause.trim());
    Err(ServerError::new(ErrorKind::Unavailable, message))
}
