//! The files of the recovery key (ADR 26).

use std::{
    path::{Path, PathBuf},
    str::FromStr,
};

use custos_codec::recovery::{RecoveryError, RecoveryKey, RecoveryPublicKey};
use custos_core::ErrorKind;

use crate::{ServerError, durable_file};

fn invalid(message: String) -> ServerError {
    ServerError::new(ErrorKind::Invalid, message)
}

fn load<T: FromStr<Err = RecoveryError>>(path: &Path) -> Result<T, ServerError> {
    let shown = path.display();
    let text = durable_file::read_copied(path)?;
    let text =
        text.ok_or_else(|| invalid(format!("{shown} does not exist; copy the file there")))?;
    text.parse().map_err(|error| invalid(format!("{shown}: {error}")))
}

/// Reads the file that `recovery_key_file` names.
pub(crate) fn public(path: Option<&Path>) -> Result<Option<RecoveryPublicKey>, ServerError> {
    path.map(load).transpose()
}

/// Combines two shares. Returns `None` if none is given.
pub(crate) fn private(shares: &[PathBuf]) -> Result<Option<RecoveryKey>, ServerError> {
    match shares {
        [] => Ok(None),
        [one, other] => RecoveryKey::combine(&load(one)?, &load(other)?)
            .map(Some)
            .map_err(|error| invalid(format!("--recovery-share: {error}"))),
        _ => Err(invalid("--recovery-share must be given twice".to_owned())),
    }
}
