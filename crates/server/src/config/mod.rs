//! The configuration of a process: read from a file ([`load`]), converted to valid values
//! ([`ServerConfig`]), and printed with all defaults ([`effective()`]).
//!
//! Start reading at [`load`].

mod effective;
mod environment;
mod file;
mod resolve;
mod resolved;
#[cfg(test)]
mod tests;

use std::path::Path;

use custos_core::ErrorKind;
use serde::Deserialize;
use toml::de::{DeTable, Deserializer};

pub(crate) use effective::effective;
pub(crate) use resolve::origin_of;
pub(crate) use resolved::{
    AlarmsConfig, BackupConfig, BucketConfig, CheckpointsConfig, ColdConfig, ConsoleConfig,
    DiskConfig, GatewayConfig, LedgerConfig, LogFormat, LogOptions, MailConfig, MediaConfig,
    OauthConfig, Process, RaftConfig, RateLimits, ScrubConfig, ServerConfig, StationsConfig,
    StorageConfig, TelemetryOptions, TlsFiles,
};

use crate::{ServerError, durable_file};

/// Reads a configuration file. Its relative paths start at its directory.
pub(crate) fn load(path: &Path) -> Result<Process, ServerError> {
    let invalid = |reason: String| {
        ServerError::new(ErrorKind::Invalid, format!("{}: {reason}", path.display()))
    };
    let text = durable_file::read_text(path).map_err(|error| invalid(error.to_string()))?;
    let text = text.ok_or_else(|| invalid("no such configuration file".to_owned()))?;
    parse(&text, path.parent().unwrap_or(Path::new("")), &|name| std::env::var(name).ok())
        .map_err(invalid)
}

/// Parses the text of a configuration file in the directory `dir`. The error is the first problem.
pub(crate) fn parse(
    text: &str,
    dir: &Path,
    variables: environment::Environment<'_>,
) -> Result<Process, String> {
    let mut table = DeTable::parse(text).map_err(|error| error.to_string())?;
    for (_, value) in table.get_mut().iter_mut() {
        environment::expand_all(value, text, variables)?;
    }
    let file = file::ConfigFile::deserialize(Deserializer::from(table)).map_err(|mut error| {
        error.set_input(Some(text));
        error.to_string()
    })?;
    resolve::resolve(file, dir)
}
