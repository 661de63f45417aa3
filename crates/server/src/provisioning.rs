//! The command that creates the encryption keys of a cluster before it starts.

use std::{path::Path, sync::Arc};

use custos_core::ErrorKind;
use custos_ports::Entropy;

use crate::{
    ServerError,
    cli::KeyKind,
    data_dir::create_key,
    entropy::SystemEntropy,
    keys::{KekId, backup_key},
};

/// Returns its output.
pub(crate) fn new_key(kind: KeyKind, file: &Path) -> Result<String, ServerError> {
    if file == Path::new("-") {
        return Err(invalid(
            "FILE is \"-\"; must be a file, because keys are never printed".to_owned(),
        ));
    }
    check_absent(file)?;
    let path = std::path::absolute(file).map_err(ServerError::file("resolve", file))?;
    let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
    let (id, loss) = match kind {
        KeyKind::Gateway => {
            (create_key(&path, KekId(entropy.array()), &entropy)?.id(), "no evidence can be read")
        }
        KeyKind::Backup => {
            (KekId(backup_key::resolve(&path, None, &*entropy)?.id), "no backup can be restored")
        }
    };
    Ok(format!(
        "created {} with key {id}; keep a copy at another site: without it, {loss}\n",
        file.display()
    ))
}

fn check_absent(path: &Path) -> Result<(), ServerError> {
    match path.symlink_metadata() {
        Ok(_) => Err(invalid(format!(
            "{} already exists, and may be the only copy; it is never replaced",
            path.display()
        ))),
        Err(_) => Ok(()),
    }
}

fn invalid(message: String) -> ServerError {
    ServerError::new(ErrorKind::Invalid, message)
}
