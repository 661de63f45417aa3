use std::{io, process::ExitCode};

use custos_core::{ErrorKind, text::printable};
use custos_gateway_client::ClientError;
use custos_station::StationError;
use custos_terminal::{errors, interrupt::Signal, logging};

use crate::Cli;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error(transparent)]
    Station(#[from] StationError),
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error("{0}: {1}")]
    Argument(&'static str, String),
    #[error("interrupted by {}: {consequence}", signal.name)]
    Interrupted { signal: Signal, consequence: &'static str },
    #[error("standard output: {0}")]
    Stdout(#[from] io::Error),
    #[error("cannot start: {0}")]
    Runtime(io::Error),
    #[cfg(windows)]
    #[error("service: {1}")]
    Service(ErrorKind, String),
}

impl Failure {
    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::Station(error) => error.kind(),
            Self::Client(error) => error.kind(),
            Self::Stdout(it) if it.kind() == io::ErrorKind::StorageFull => ErrorKind::Exhausted,
            Self::Argument(..) | Self::Stdout(_) => ErrorKind::Invalid,
            Self::Interrupted { .. } => ErrorKind::Unavailable,
            Self::Runtime(_) => ErrorKind::Internal,
            #[cfg(windows)]
            Self::Service(kind, _) => *kind,
        }
    }

    /// Shows the failure, and returns the exit code.
    pub(crate) fn report(&self, cli: &Cli) -> ExitCode {
        let line = if cli.json {
            let field = if let Self::Argument(name, _) = self { Some(*name) } else { None };
            let mut object = errors::object(self.kind(), None, field, &self.to_string());
            object["error"]["reason"] = serde_json::Value::Null;
            printable::json(&object.to_string())
        } else {
            format!("custos-station: {}", printable::message(&self.to_string()))
        };
        logging::to_stderr(&(line + "\n"));
        ExitCode::from(match self {
            Self::Interrupted { signal, .. } => signal.exit_code,
            _ => self.kind().exit_code(),
        })
    }
}
