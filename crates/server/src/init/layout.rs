//! Where an installation has its files.

use std::path::{Path, PathBuf};

use custos_core::ErrorKind;

use crate::ServerError;

/// The places of the operating system, or one directory for everything.
#[derive(Debug, Clone)]
pub(crate) struct Layout {
    /// Has the configuration, the certificates and the keys.
    pub(crate) etc: PathBuf,
    pub(crate) is_system: bool,
}

impl Layout {
    pub(crate) fn new(dir: Option<&Path>) -> Result<Self, ServerError> {
        match dir {
            Some(dir) => {
                let etc = std::path::absolute(dir).map_err(ServerError::file("resolve", dir))?;
                Ok(Self { etc: super::machine::resolve(&etc), is_system: false })
            }
            None if rustix::process::geteuid().is_root() => {
                Ok(Self { etc: "/etc/custos".into(), is_system: true })
            }
            None => Err(ServerError::new(
                ErrorKind::PermissionDenied,
                "only root can install a server; use sudo, or --dir DIR to keep everything in one \
                 directory",
            )),
        }
    }

    fn choose(&self, system: &str, in_dir: &str) -> PathBuf {
        if self.is_system { system.into() } else { self.etc.join(in_dir) }
    }

    pub(crate) fn config(&self) -> PathBuf {
        self.etc.join("custosd.toml")
    }

    /// Returns the configuration of `custos` for one of the two local certificates.
    pub(crate) fn client(&self, name: &str) -> PathBuf {
        self.etc.join(format!("admin/{name}.toml"))
    }

    pub(crate) fn environment(&self) -> PathBuf {
        self.etc.join("environment")
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.choose("/var/lib/custos", "data")
    }

    pub(crate) fn disks(&self) -> PathBuf {
        self.choose("/srv/custos", "disks")
    }

    pub(crate) fn backups(&self) -> PathBuf {
        self.choose("/var/backups/custos", "backups")
    }

    pub(crate) fn keep(&self) -> PathBuf {
        self.choose("/root/custos-keep", "keep")
    }

    /// Returns the log of a server that runs without systemd. Its process ID is beside it.
    pub(crate) fn log(&self) -> PathBuf {
        self.choose("/var/log/custos/custosd.log", "custosd.log")
    }

    /// Returns the command that runs `init` for this installation.
    pub(super) fn init_command(&self) -> String {
        match self.is_system {
            true => "sudo custosd init".to_owned(),
            false => format!("custosd init --dir {}", self.etc.display()),
        }
    }
}
