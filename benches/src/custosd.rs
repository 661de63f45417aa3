//! Starts `custosd`, and shows its log if it fails.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{Context, Result, ensure};
use tokio::process::Command;

use crate::ready_child::{ReadyChild, StopBy};

/// Lines of the log that are shown if a process does not start.
const LOG_TAIL_LINES: usize = 20;

/// Further environment variables of the servers, with their values.
pub(crate) type Environment = &'static [(&'static str, &'static str)];

/// Returns the `custosd` next to this program.
pub(crate) fn program() -> Result<PathBuf> {
    let program = std::env::current_exe().context("the path of this program")?;
    let program = program.with_file_name("custosd");
    let shown = program.display();
    ensure!(program.is_file(), "{shown} does not exist: build custos-server in the same profile");
    Ok(program)
}

/// Starts the `custosd` next to this program and waits until it is ready.
pub(crate) async fn start(log: &Path, configure: impl FnOnce(&mut Command)) -> Result<ReadyChild> {
    start_program(&program()?, log, configure).await
}

/// Like [`start`], with any build of `custosd`.
pub(crate) async fn start_program(
    program: &Path,
    log: &Path,
    configure: impl FnOnce(&mut Command),
) -> Result<ReadyChild> {
    let mut command = Command::new(program);
    command.env_remove("RUST_LOG").env_remove("CUSTOS_LOG").stderr(log_to(log)?);
    custos_transport::memcpy::restore_tunables(command.as_std_mut());
    // The store is measured without a media worker.
    command.env("CUSTOS_MEDIA", "off");
    configure(&mut command);
    let started = ReadyChild::start("custosd", StopBy::Signal, command).await;
    started.with_context(|| log_tail(log))
}

pub(crate) fn log_to(log: &Path) -> Result<Stdio> {
    let file = File::create(log).with_context(|| format!("{}", log.display()))?;
    Ok(Stdio::from(file))
}

pub(crate) fn log_tail(log: &Path) -> String {
    let text = fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let lines: Vec<&str> = text.lines().collect();
    let tail = lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n");
    format!("{} ends with:\n{tail}", log.display())
}
