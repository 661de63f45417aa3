//! Where the service of the agent has its files.

use std::{env, path::PathBuf};

/// The configuration of the agent, in [`config_dir`].
pub const AGENT_FILE: &str = "station.toml";
/// Its gateways and its identity, beside [`AGENT_FILE`].
pub const CLIENT_FILE: &str = "client.toml";

/// Returns the directory of the configuration.
#[must_use]
pub fn config_dir() -> PathBuf {
    if cfg!(unix) {
        return "/etc/custos-station".into();
    }
    // In `ProgramData`, any user could create the folder first, and so configure the service.
    let programs = env::var_os("ProgramFiles").unwrap_or_else(|| r"C:\Program Files".into());
    PathBuf::from(programs).join(r"Custos Station\data")
}

pub(crate) fn state_dir() -> PathBuf {
    if cfg!(unix) { "/var/lib/custos-station".into() } else { config_dir().join("state") }
}

pub(crate) fn inbox() -> PathBuf {
    if cfg!(unix) { "/srv/custos-inbox".into() } else { config_dir().join("inbox") }
}
