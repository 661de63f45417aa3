//! The file of the backup keys, which all members of the ledger share (ADR 18, 35). It has the four
//! lines of each [key](super::kek), the oldest first. The last key encrypts new backups.

use std::path::{Path, PathBuf};

use custos_core::ErrorKind;
use custos_ledger_node::{BackupKey, BackupKeys, Group};
use custos_ports::Entropy;
use parking_lot::Mutex;
use zeroize::Zeroizing;

use super::{Kek, KekId};
use crate::{
    ServerError,
    config::LedgerConfig,
    data_dir::Manifest,
    durable_file::{self, Readers},
};

/// Name of the file in the data directory, unless the configuration names another file.
pub(crate) const FILE_DEFAULT: &str = "backup-key";
/// In the first line of the file, so that the key of the gateways cannot be used by mistake.
const KIND: &str = "backup key";
const KEY_BYTES: usize = 8 + 32;

pub(crate) fn path(data_dir: &Path, config: Option<&LedgerConfig>) -> PathBuf {
    let configured = config.and_then(|config| config.backup_key_file.clone());
    configured.unwrap_or_else(|| data_dir.join(FILE_DEFAULT))
}

/// The keys of a file. There is at least one.
pub(crate) struct BackupKeyFile(Vec<BackupKey>);

impl BackupKeyFile {
    /// Returns whether a file exists and claims to have backup keys.
    pub(crate) fn is_at(path: &Path) -> Result<bool, ServerError> {
        Ok(Kek::read_private(path)?.is_some_and(|it| it.starts_with(&format!("custos {KIND},"))))
    }

    /// Returns `None` if the file does not exist.
    pub(crate) fn load(path: &Path) -> Result<Option<Self>, ServerError> {
        let Some(text) = Kek::read_private(path)? else { return Ok(None) };
        let keys = Kek::parse_all(path, KIND, &text)?.into_iter();
        Ok(Some(Self(keys.map(|Kek { id, key }| BackupKey { id: id.0, secret: key }).collect())))
    }

    pub(crate) fn ids(&self) -> impl ExactSizeIterator<Item = KekId> {
        self.0.iter().map(|it| KekId(it.id))
    }

    pub(crate) fn newest(&self) -> KekId {
        self.ids().last().expect("a file has a key")
    }

    pub(crate) fn find(&self, id: KekId) -> Option<&BackupKey> {
        self.0.iter().find(|it| it.id == id.0)
    }

    pub(crate) fn add(&mut self, entropy: &dyn Entropy) {
        self.0.push(BackupKey { id: entropy.array(), secret: Zeroizing::new(entropy.array()) });
    }

    /// Writes the keys to a file, unless it has them. Never removes a key from it.
    pub(crate) fn install(&self, path: &Path) -> Result<(), ServerError> {
        let text = self.text();
        match Self::load(path)? {
            Some(found) if found.text().starts_with(&*text) => Ok(()),
            Some(found) if !text.starts_with(&*found.text()) => {
                Err(other_key(path, &found, self.newest()))
            }
            _ => {
                let dir = path.parent().filter(|it| !it.as_os_str().is_empty());
                dir.map(durable_file::create_dir).transpose()?;
                durable_file::replace(path, text.as_bytes(), Readers::OwnerOnly)
            }
        }
    }

    fn text(&self) -> Zeroizing<String> {
        let mut text = Zeroizing::new(String::with_capacity(256 * self.0.len()));
        for BackupKey { id, secret } in &self.0 {
            text.push_str(&Kek { id: KekId(*id), key: secret.clone() }.text(KIND));
        }
        text
    }
}

/// Returns the ID of the newest key of a starting member. Creates the file if it is missing and the
/// member has not `used` a key before.
pub(crate) fn resolve(
    path: &Path,
    used: Option<KekId>,
    entropy: &dyn Entropy,
) -> Result<KekId, ServerError> {
    if let Some(used) = used {
        return Ok(load_with(path, used)?.newest());
    }
    if let Some(file) = BackupKeyFile::load(path)? {
        return Ok(file.newest());
    }
    let mut file = BackupKeyFile(Vec::new());
    file.add(entropy);
    file.install(path)?;
    tracing::info!(
        file = %path.display(), key = %file.newest(),
        "created a backup key; keep a copy of the file at another site, apart from the \
         backups: no backup can be restored without it"
    );
    Ok(file.newest())
}

/// Returns the keys of a running member. Its manifest records each new key, so that an old copy of
/// the file cannot bring a replaced key back.
pub(crate) fn follow(
    path: PathBuf,
    data_dir: PathBuf,
    used: KekId,
    group: Option<Group>,
) -> BackupKeys {
    let used = Mutex::new(used);
    let read = move || -> Result<_, ServerError> {
        let mut used = used.lock();
        let file = load_with(&path, *used)?;
        if file.newest() != *used {
            if let Some(manifest) = Manifest::load(&data_dir)? {
                Manifest { backup_key_id: Some(file.newest()), ..manifest }.save(&data_dir)?;
            }
            *used = file.newest();
            tracing::info!(key = %*used, "the backup key was replaced");
        }
        Ok(file.0)
    };
    let logged = move || {
        let warn = |error: &String| tracing::warn!(error, "this member makes no backups");
        read().map_err(|error| error.to_string()).inspect_err(warn)
    };
    BackupKeys::new(logged, group)
}

/// Reads a file that must have the key `used`.
fn load_with(path: &Path, used: KekId) -> Result<BackupKeyFile, ServerError> {
    match BackupKeyFile::load(path)? {
        Some(file) if file.find(used).is_some() => Ok(file),
        Some(file) => Err(other_key(path, &file, used)),
        None => {
            let message = format!(
                "key file {} does not exist, and this ledger encrypts backups with key {used}: \
                 copy the file of another ledger member, or restore it from a copy",
                path.display()
            );
            Err(ServerError::new(ErrorKind::Unavailable, message))
        }
    }
}

/// Writes the keys that the Raft group has sent to a new member.
pub(crate) fn install_received(path: &Path, received: Vec<u8>) -> Result<(), ServerError> {
    let received = Zeroizing::new(received);
    let (keys @ [_, ..], []) = received.as_chunks::<KEY_BYTES>() else {
        return Err(ServerError::internal("the group sent no backup key"));
    };
    let key = |it: &[u8; KEY_BYTES]| BackupKey {
        id: *it.first_chunk().expect("8 bytes"),
        secret: Zeroizing::new(*it.last_chunk().expect("32 bytes")),
    };
    BackupKeyFile(keys.iter().map(key).collect()).install(path)
}

fn other_key(path: &Path, found: &BackupKeyFile, needed: KekId) -> ServerError {
    let message = format!(
        "key file {} has key {}, but this ledger encrypts backups with key {needed}: move the file \
         aside (it may be the only copy) and copy the file of another ledger member",
        path.display(),
        found.newest()
    );
    ServerError::new(ErrorKind::Integrity, message)
}
