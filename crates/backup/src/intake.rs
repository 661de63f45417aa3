use std::collections::{HashMap, HashSet};

use bytes::Bytes;
use custos_core::Blake3Hash;

use crate::{
    BackupError, BackupManifest, ManifestFile, Pruned, Repository,
    kind::{FileWriter, StagingDir},
    manifest::{FILES_MAX, is_plain_name},
};

/// Limit of the server for hashes of known files.
const KNOWN_FILES_MAX: usize = 65_536;

/// Writes a backup: one file after another, then the manifest. If it is dropped before, the backup
/// does not exist, but the next one reuses its complete files.
pub struct Intake {
    repository: Repository,
    _staging: Option<StagingDir>,
    /// Hash and size of the stored files.
    stored: HashMap<Blake3Hash, u64>,
    files: Vec<ManifestFile>,
    names: HashSet<String>,
    incoming: Option<IncomingFile>,
}

/// A file that is being received.
struct IncomingFile {
    file: ManifestFile,
    out: Box<dyn FileWriter>,
    hasher: blake3::Hasher,
    received: u64,
}

impl Intake {
    pub(crate) fn new(
        repository: Repository,
        staging: Option<StagingDir>,
        stored: HashMap<Blake3Hash, u64>,
    ) -> Self {
        let (files, names) = (Vec::new(), HashSet::new());
        Self { repository, _staging: staging, stored, files, names, incoming: None }
    }

    /// Returns hashes of stored files that need not be sent again, at most 65,536.
    #[must_use]
    pub fn known_files(&self) -> Vec<Blake3Hash> {
        self.stored.keys().copied().take(KNOWN_FILES_MAX).collect()
    }

    /// Starts again with the first file, for example after the connection broke. Complete files
    /// stay stored.
    pub fn restart(&mut self) {
        self.files.clear();
        self.names.clear();
        self.incoming = None;
    }

    /// Adds a file that is already stored. Returns false if the stored file has another size:
    /// restart the backup to receive the file.
    ///
    /// # Errors
    /// The name is invalid, or the previous file is incomplete.
    pub fn reuse(&mut self, file: ManifestFile) -> Result<bool, BackupError> {
        self.check_next(&file)?;
        if self.stored.get(&file.blake3) != Some(&file.bytes) {
            self.stored.remove(&file.blake3);
            return Ok(false);
        }
        self.files.push(file);
        Ok(true)
    }

    /// Starts a file whose content follows.
    ///
    /// # Errors
    /// The name is invalid, the previous file is incomplete, or the file cannot be written.
    pub async fn receive(&mut self, file: ManifestFile) -> Result<(), BackupError> {
        self.check_next(&file)?;
        let out = self.repository.target().create(&file.blake3.to_string(), file.bytes).await?;
        let hasher = blake3::Hasher::new();
        self.incoming = Some(IncomingFile { file, out, hasher, received: 0 });
        self.store_if_complete().await
    }

    /// Writes the next bytes of the current file. Verifies and stores the file when it is complete.
    ///
    /// # Errors
    /// The content has another size or hash than announced, or cannot be written.
    pub async fn write(&mut self, bytes: Bytes) -> Result<(), BackupError> {
        let Some(incoming) = &mut self.incoming else {
            let (file, reason) = ("a file".to_owned(), "it is longer than announced".to_owned());
            return Err(BackupError::WrongBytes { file, reason });
        };
        incoming.hasher.update(&bytes);
        incoming.received += bytes.len() as u64;
        incoming.out.write(&bytes).await?;
        self.store_if_complete().await
    }

    async fn store_if_complete(&mut self) -> Result<(), BackupError> {
        let is_complete = |it: &mut IncomingFile| it.received >= it.file.bytes;
        let Some(incoming) = self.incoming.take_if(is_complete) else { return Ok(()) };
        let IncomingFile { file, out, hasher, received } = incoming;
        let wrong = |reason| BackupError::WrongBytes { file: file.name.clone(), reason };
        let hash = Blake3Hash(hasher.finalize().into());
        if (received, hash) != (file.bytes, file.blake3) {
            return Err(wrong(format!(
                "received {received} bytes with hash {hash}; expected {} with {}",
                file.bytes, file.blake3
            )));
        }
        let is_verified = out.finish().await?;
        if !is_verified && let Some(damage) = self.repository.damage(&file).await? {
            return Err(wrong(damage));
        }
        self.stored.insert(file.blake3, file.bytes);
        self.files.push(file);
        Ok(())
    }

    fn check_complete(&self) -> Result<(), BackupError> {
        let Some(IncomingFile { file, received, .. }) = &self.incoming else { return Ok(()) };
        let reason = format!("received only {received} of {} bytes", file.bytes);
        Err(BackupError::WrongBytes { file: file.name.clone(), reason })
    }

    fn check_next(&mut self, file: &ManifestFile) -> Result<(), BackupError> {
        self.check_complete()?;
        if self.names.len() >= FILES_MAX {
            return Err(BackupError::TooManyFiles);
        }
        if is_plain_name(&file.name) && self.names.insert(file.name.clone()) {
            return Ok(());
        }
        let reason = "its name is invalid or not unique".to_owned();
        Err(BackupError::WrongBytes { file: file.name.clone(), reason })
    }

    /// Writes the manifest with the files that were added. The backup exists afterwards.
    ///
    /// # Errors
    /// The last file is incomplete, or the location cannot be written.
    pub async fn publish(
        &mut self,
        manifest: BackupManifest,
    ) -> Result<BackupManifest, BackupError> {
        self.check_complete()?;
        let files = std::mem::take(&mut self.files);
        let manifest = BackupManifest { files, ..manifest };
        self.repository.publish(&manifest).await?;
        Ok(manifest)
    }

    /// Removes all but the newest `keep` backups, at least one, and every file that no remaining
    /// backup lists.
    ///
    /// # Errors
    /// A remaining backup has a damaged manifest (nothing is removed), the location cannot be
    /// written, or a bucket has locked something (the rest is removed).
    pub async fn prune(&self, keep: usize) -> Result<Pruned, BackupError> {
        self.repository.prune(keep.max(1)).await
    }
}
