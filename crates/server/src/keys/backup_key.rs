//! The file of the backup key, which all members of the ledger share (ADR 18).

use std::path::{Path, PathBuf};

use custos_core::ErrorKind;
use custos_ledger_node::BackupKey;
use custos_ports::Entropy;
use zeroize::Zeroizing;

use super::{Kek, KekId};
use crate::{ServerError, config::LedgerConfig, durable_file};

/// Name of the file in the data directory, unless the configuration names another file.
pub(crate) const FILE_DEFAULT: &str = "backup-key";
/// In the first line of the file, so that the key of the gateways cannot be used by mistake.
const KIND: &str = "backup key";

pub(crate) fn path(data_dir: &Path, config: Option<&LedgerConfig>) -> PathBuf {
    let configured = config.and_then(|config| config.backup_key_file.clone());
    configured.unwrap_or_else(|| data_dir.join(FILE_DEFAULT))
}

/// Reads a key file. Returns `None` if it does not exist.
pub(crate) fn load(path: &Path) -> Result<Option<BackupKey>, ServerError> {
    Ok(Kek::read(path, KIND)?.map(|Kek { id, key }| BackupKey { id: id.0, secret: key }))
}

/// Returns the key of a starting member. Creates it if the member has not `used` one before.
pub(crate) fn resolve(
    path: &Path,
    used: Option<KekId>,
    entropy: &dyn Entropy,
) -> Result<BackupKey, ServerError> {
    match (load(path)?, used) {
        (Some(key), Some(used)) if key.id != used.0 => Err(other_key(path, &key, used)),
        (Some(key), _) => Ok(key),
        (None, Some(used)) => {
            let message = format!(
                "key file {} does not exist, and this ledger encrypts backups with key {used}: \
                 copy the file of another ledger member, or restore it from a copy",
                path.display()
            );
            Err(ServerError::new(ErrorKind::Unavailable, message))
        }
        (None, None) => {
            let key = BackupKey { id: entropy.array(), secret: Zeroizing::new(entropy.array()) };
            install(path, &key)?;
            tracing::info!(
                file = %path.display(), key = %KekId(key.id),
                "created a backup key; keep a copy of the file at another site, apart from the \
                 backups: no backup can be restored without it"
            );
            Ok(key)
        }
    }
}

/// Writes a key file, unless it exists. Never replaces another key.
pub(crate) fn install(path: &Path, key: &BackupKey) -> Result<(), ServerError> {
    match load(path)? {
        Some(found) if (found.id, &found.secret) == (key.id, &key.secret) => Ok(()),
        Some(found) => Err(other_key(path, &found, KekId(key.id))),
        None => {
            path.parent()
                .filter(|it| !it.as_os_str().is_empty())
                .map(durable_file::create_dir)
                .transpose()?;
            Kek { id: KekId(key.id), key: key.secret.clone() }.write(path, KIND)
        }
    }
}

/// Writes the key that the Raft group has sent to a new member.
pub(crate) fn install_received(path: &Path, received: Vec<u8>) -> Result<(), ServerError> {
    let received = Zeroizing::new(received);
    let key = received.split_first_chunk().and_then(|(id, secret)| {
        Some(BackupKey { id: *id, secret: Zeroizing::new(secret.try_into().ok()?) })
    });
    install(path, &key.ok_or_else(|| ServerError::internal("the group sent no backup key"))?)
}

fn other_key(path: &Path, found: &BackupKey, needed: KekId) -> ServerError {
    let message = format!(
        "key file {} has key {}, but this ledger encrypts backups with key {needed}: move the file \
         aside (it may be the only copy) and copy the file of another ledger member",
        path.display(),
        KekId(found.id)
    );
    ServerError::new(ErrorKind::Integrity, message)
}
