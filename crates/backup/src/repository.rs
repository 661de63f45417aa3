use std::{
    collections::{HashMap, HashSet, hash_map::Entry},
    path::Path,
    sync::Arc,
};

use bytes::Bytes;
use custos_core::{Blake3Hash, ErrorKind};
use tokio::{fs::File, io::AsyncWriteExt};

use crate::{
    BackupError, BackupLocation, BackupManifest, BackupName, Intake, ManifestFile,
    bucket::BucketTarget,
    folder::FolderTarget,
    kind::{BackupTarget, ObjectKind},
};

/// Suffix of the names of manifests.
const SUFFIX: &str = ".manifest";
/// Bytes that are read at a time.
const PIECE_BYTES: usize = 1 << 20;
/// Largest manifest that is read: 256 MiB.
const MANIFEST_BYTES_MAX: u64 = 256 << 20;

/// The backups of one location.
#[derive(Clone)]
pub struct Repository {
    target: Arc<dyn BackupTarget>,
    location: BackupLocation,
}

/// Result of verifying a backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verified {
    /// Name of the backup.
    pub name: BackupName,
    /// Its manifest, if it is intact.
    pub manifest: Option<BackupManifest>,
    /// Messages about damage; empty if the backup is intact.
    pub damage: Vec<String>,
}

/// What [`Intake::prune`] removed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pruned {
    /// Names of the backups.
    pub backups: Vec<BackupName>,
    /// Number of files.
    pub files: u64,
    /// Total size of the files.
    pub bytes: u64,
}

impl Repository {
    /// Opens a location without changing it. An empty or missing directory has no backups.
    ///
    /// # Errors
    /// A bucket without credentials or with an invalid name.
    pub async fn open(location: BackupLocation) -> Result<Self, BackupError> {
        let target: Arc<dyn BackupTarget> = match &location {
            BackupLocation::Folder(path) => Arc::new(FolderTarget::new(path.clone())),
            BackupLocation::Bucket { bucket, prefix } => {
                Arc::new(BucketTarget::connect(bucket, prefix).await?)
            }
        };
        Ok(Self { target, location })
    }

    /// Returns the location.
    #[must_use]
    pub fn location(&self) -> &BackupLocation {
        &self.location
    }

    /// Returns the names of all backups, oldest first.
    ///
    /// # Errors
    /// The location cannot be read.
    pub async fn names(&self) -> Result<Vec<BackupName>, BackupError> {
        let listed = self.target.list(ObjectKind::Manifests).await?;
        let name = |(file, _): &(String, u64)| BackupName::parse(file.strip_suffix(SUFFIX)?);
        let mut names: Vec<BackupName> = listed.iter().filter_map(name).collect();
        names.sort_unstable();
        Ok(names)
    }

    /// Returns the backup with this name, or the newest one.
    ///
    /// # Errors
    /// The backup does not exist, or the location cannot be read.
    pub async fn find(&self, name: Option<&str>) -> Result<BackupName, BackupError> {
        let names = self.names().await?;
        let location = || self.location.to_string();
        let newest = names.last().ok_or_else(|| BackupError::Nothing(location()))?;
        let Some(name) = name else { return Ok(newest.clone()) };
        let found = names.iter().find(|it| it.as_str() == name).cloned();
        found.ok_or_else(|| BackupError::Unknown {
            location: location(),
            name: name.to_owned(),
            newest: newest.to_string(),
        })
    }

    /// Returns the manifest of a backup.
    ///
    /// # Errors
    /// The manifest is damaged, missing or of a newer format.
    pub async fn manifest(&self, name: &BackupName) -> Result<BackupManifest, BackupError> {
        let file = manifest_file(name);
        let mut bytes = Vec::new();
        loop {
            let at = bytes.len() as u64;
            let piece = self.target.read(ObjectKind::Manifests, &file, at, PIECE_BYTES).await?;
            let piece =
                piece.ok_or_else(|| BackupError::damaged(name, "its manifest is missing"))?;
            if at > MANIFEST_BYTES_MAX {
                return Err(BackupError::damaged(name, "its manifest is too long"));
            }
            bytes.extend_from_slice(&piece);
            if piece.len() < PIECE_BYTES {
                return BackupManifest::decode(name, &bytes);
            }
        }
    }

    /// Returns hash and size of every stored file, including those that no backup lists.
    ///
    /// # Errors
    /// The location cannot be read.
    pub async fn stored_files(&self) -> Result<HashMap<Blake3Hash, u64>, BackupError> {
        let listed = self.target.list(ObjectKind::Files).await?;
        Ok(listed.into_iter().filter_map(|(name, size)| Some((name.parse().ok()?, size))).collect())
    }

    /// Starts a backup of the cluster `origin`. Locks the location if it is a directory.
    ///
    /// # Errors
    /// The location cannot be written, is locked, or has backups of another cluster.
    pub async fn begin(&self, origin: &str) -> Result<Intake, BackupError> {
        let staging = self.target.open_to_write().await?;
        for name in self.names().await?.iter().rev() {
            match self.manifest(name).await {
                Ok(manifest) if manifest.custody.origin == origin => break,
                Ok(manifest) => {
                    return Err(BackupError::OtherCluster {
                        location: self.location.to_string(),
                        found: manifest.custody.origin,
                        given: origin.to_owned(),
                    });
                }
                // A damaged backup must not prevent the next one; `verify` reports it.
                Err(BackupError::Damaged { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Intake::new(self.clone(), staging, self.stored_files().await?))
    }

    /// Copies a stored file to the new file `target` and syncs it. Removes `target` if the content
    /// does not verify.
    ///
    /// # Errors
    /// The stored file is damaged, or `target` cannot be written.
    pub async fn fetch(
        &self,
        name: &BackupName,
        file: &ManifestFile,
        target: &Path,
    ) -> Result<(), BackupError> {
        let created = File::create_new(target).await;
        let mut out = created.map_err(BackupError::file("create", target))?;
        let copied = async {
            let write = async |piece: Bytes| {
                out.write_all(&piece).await.map_err(BackupError::file("write", target))
            };
            if let Some(damage) = self.read_through(file, write).await? {
                return Err(BackupError::damaged(name, damage));
            }
            // `sync_all` alone does not report that the last write has failed.
            out.flush().await.map_err(BackupError::file("write", target))?;
            out.sync_all().await.map_err(BackupError::file("sync", target))
        };
        let copied = copied.await;
        if copied.is_err() {
            let _remains = std::fs::remove_file(target);
        }
        copied
    }

    /// Verifies backups. Reads each file once.
    ///
    /// # Errors
    /// The location cannot be read.
    pub async fn verify(
        &self,
        names: &[BackupName],
        mut progress: impl FnMut(u64),
    ) -> Result<Vec<Verified>, BackupError> {
        let mut seen: HashMap<(Blake3Hash, u64), Option<String>> = HashMap::new();
        let mut all = Vec::new();
        for name in names {
            let manifest = match self.manifest(name).await {
                Ok(manifest) => manifest,
                Err(error @ (BackupError::Damaged { .. } | BackupError::NewerFormat { .. })) => {
                    let damage = vec![error.to_string()];
                    all.push(Verified { name: name.clone(), manifest: None, damage });
                    continue;
                }
                Err(error) => return Err(error),
            };
            let mut damage = Vec::new();
            for file in &manifest.files {
                let key = (file.blake3, file.bytes);
                let found = match seen.entry(key) {
                    Entry::Occupied(known) => known.into_mut(),
                    Entry::Vacant(new) => {
                        let found = self.damage(file).await?;
                        progress(file.bytes);
                        new.insert(found)
                    }
                };
                damage.extend(found.clone());
            }
            all.push(Verified { name: name.clone(), manifest: Some(manifest), damage });
        }
        Ok(all)
    }

    /// Verifies a stored file. Returns what is wrong with it.
    pub(crate) async fn damage(&self, file: &ManifestFile) -> Result<Option<String>, BackupError> {
        self.read_through(file, async |_| Ok(())).await
    }

    /// Passes the content of a stored file to `take`. Returns what is wrong with the file.
    async fn read_through(
        &self,
        file: &ManifestFile,
        mut take: impl AsyncFnMut(Bytes) -> Result<(), BackupError>,
    ) -> Result<Option<String>, BackupError> {
        let ManifestFile { name, bytes, blake3 } = file;
        let stored_name = blake3.to_string();
        let label = format!("{name} (files/{stored_name})");
        let mut hasher = blake3::Hasher::new();
        let mut at = 0;
        loop {
            let piece = self.target.read(ObjectKind::Files, &stored_name, at, PIECE_BYTES).await?;
            let Some(piece) = piece else { return Ok(Some(format!("{label} is missing"))) };
            hasher.update(&piece);
            at += piece.len() as u64;
            if at > *bytes {
                return Ok(Some(format!("{label} is longer than {bytes} bytes")));
            }
            let is_last = piece.len() < PIECE_BYTES;
            take(piece).await?;
            if is_last {
                break;
            }
        }
        if at < *bytes {
            return Ok(Some(format!("{label} is cut short: {at} of {bytes} bytes")));
        }
        let is_intact = hasher.finalize().as_bytes() == blake3.as_bytes();
        Ok((!is_intact).then(|| format!("{label} was altered: its hash differs")))
    }

    pub(crate) fn target(&self) -> &dyn BackupTarget {
        &*self.target
    }

    /// Writes the manifest of a backup. The backup exists afterwards.
    pub(crate) async fn publish(&self, manifest: &BackupManifest) -> Result<(), BackupError> {
        let file = manifest_file(&manifest.name());
        self.target.write(ObjectKind::Manifests, &file, manifest.encode().into()).await
    }

    /// Removes all but the newest `keep` backups, and every file that no remaining backup lists.
    /// The caller must hold the lock of the location.
    pub(crate) async fn prune(&self, keep: usize) -> Result<Pruned, BackupError> {
        let mut names = self.names().await?;
        let remaining = names.split_off(names.len().saturating_sub(keep));
        let mut needed: HashSet<Blake3Hash> = HashSet::new();
        for name in &remaining {
            // A damaged manifest can list any file, so nothing is removed.
            needed.extend(self.manifest(name).await?.files.iter().map(|file| file.blake3));
        }
        // A locked object must not keep the others.
        let mut first_lock = None;
        let mut is_removed = |outcome: Result<(), BackupError>| match outcome {
            Err(error) if error.kind() == ErrorKind::FailedPrecondition => {
                first_lock.get_or_insert(error);
                Ok(false)
            }
            outcome => outcome.map(|()| true),
        };
        for (file, _) in self.target.list_with_hidden(ObjectKind::Manifests).await? {
            let name = file.strip_suffix(SUFFIX).and_then(BackupName::parse);
            let Some(name) = name.filter(|name| Some(name) < remaining.first()) else { continue };
            if !is_removed(self.target.remove(ObjectKind::Manifests, &file).await)?
                && names.contains(&name)
            {
                // The backup is still listed, so it must stay whole.
                needed.extend(self.manifest(&name).await?.files.iter().map(|file| file.blake3));
            }
        }
        let mut pruned = Pruned { backups: names, ..Pruned::default() };
        for (file, bytes) in self.target.list_with_hidden(ObjectKind::Files).await? {
            if file.parse().is_ok_and(|hash: Blake3Hash| !needed.contains(&hash))
                && is_removed(self.target.remove(ObjectKind::Files, &file).await)?
            {
                pruned.files += 1;
                pruned.bytes += bytes;
            }
        }
        first_lock.map_or(Ok(pruned), Err)
    }
}

fn manifest_file(name: &BackupName) -> String {
    format!("{name}{SUFFIX}")
}
