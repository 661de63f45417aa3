use std::fs;
use std::path::Path;
use std::sync::Arc;

use custos_core::{DiskId, ErrorKind};
use custos_objectstore::{OpenError as BucketError, OpenMode as BucketMode, S3Options, S3Store};
use custos_ports::{Clock, Entropy};
use custos_shardstore::{LocalDisk, OpenError, OpenMode, Options};

use super::{Backend, backend::with_source, cold_location};
use crate::tiered::TieredStore;
use crate::{DiskLocation, DiskSpec, WhenAbsent};

/// Files that are allowed in an empty directory: those of a file system, and those of a disk whose
/// creation was interrupted.
const NOTHING: [&str; 4] = ["lost+found", "lock", "extents", "disk.json.new"];

/// Why a disk could not be opened.
#[derive(Debug, Clone)]
pub(crate) struct OpenFailure {
    pub(crate) reason: String,
    pub(crate) kind: ErrorKind,
    pub(crate) problem: Problem,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Problem {
    /// The location contains no disk. The node starts without it.
    Missing,
    /// The disk cannot be used. The node starts without it.
    Unusable,
    /// Opening the disk again would not help, for example because it is a copy.
    Rejected,
    /// The configuration is wrong, so the node does not start.
    Misconfigured,
}

impl OpenFailure {
    pub(crate) fn unusable(kind: ErrorKind, reason: String) -> Self {
        Self { reason, kind, problem: Problem::Unusable }
    }

    /// `expected` is the recorded disk of the location.
    pub(crate) fn new(
        reason: String,
        kind: ErrorKind,
        problem: Problem,
        expected: Option<DiskId>,
    ) -> Self {
        let reason = match expected {
            Some(id) if problem == Problem::Missing => {
                format!("disk {id} was here and is not mounted or was wiped: {reason}")
            }
            _ => reason,
        };
        Self { reason, kind, problem }
    }
}

/// The disk that a location must contain. If there is one, no other disk is opened or created there.
#[derive(Debug, Clone, Default)]
pub(crate) struct Expected {
    pub(crate) disk_id: Option<DiskId>,
    /// The bucket of that disk, if it was tiered.
    pub(crate) cold_location: Option<String>,
}

#[derive(Clone)]
pub(crate) struct OpenDisk {
    pub(crate) backend: Arc<dyn Backend>,
    /// The same disk, if it is tiered.
    pub(crate) tiered: Option<Arc<TieredStore>>,
}

/// Opens disks.
#[derive(Clone)]
pub(crate) struct Opener {
    pub(crate) local: Options,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) clock: Arc<dyn Clock>,
}

impl Opener {
    pub(crate) async fn open(
        &self,
        spec: &DiskSpec,
        expected: &Expected,
    ) -> Result<OpenDisk, OpenFailure> {
        let new_id = match (expected.disk_id, spec.absent) {
            (None, WhenAbsent::Create) => Some(DiskId(self.entropy.array())),
            _ => None,
        };
        match &spec.location {
            DiskLocation::Folder(folder) => {
                let disk = self.folder(folder, spec, expected, new_id).await?;
                Ok(OpenDisk { backend: disk, tiered: None })
            }
            DiskLocation::Bucket(options) => {
                let disk = bucket(options, &spec.name, expected.disk_id, new_id).await?;
                Ok(OpenDisk { backend: disk, tiered: None })
            }
            DiskLocation::Tiered { folder, bucket: options, cold_after_days } => {
                let hot = self.folder(folder, spec, expected, new_id).await?;
                match cold(options, spec, hot.id(), expected).await {
                    Ok(cold) => {
                        cold_location::record(folder, &bucket_location(options)).await;
                        let clock = self.clock.clone();
                        let tiered = TieredStore::new(hot, cold, *cold_after_days, clock);
                        let tiered = Arc::new(tiered);
                        Ok(OpenDisk { backend: tiered.clone(), tiered: Some(tiered) })
                    }
                    Err(failure) => {
                        hot.close().await;
                        Err(failure)
                    }
                }
            }
        }
    }

    async fn folder(
        &self,
        folder: &Path,
        spec: &DiskSpec,
        expected: &Expected,
        new_id: Option<DiskId>,
    ) -> Result<Arc<LocalDisk>, OpenFailure> {
        let mut options = self.local.clone();
        options.dir = folder.to_owned();
        options.name.clone_from(&spec.name);
        let (known, expected) = (expected.cold_location.as_deref(), expected.disk_id);
        let opening = tokio::task::spawn_blocking(move || open_folder(options, expected, new_id));
        let opened = opening.await.map_err(|error| OpenFailure {
            reason: format!("opening the disk failed: {error}"),
            kind: ErrorKind::Internal,
            problem: Problem::Unusable,
        })?;
        let disk = opened.map_err(|error| folder_failure(&error, expected))?;
        let configured = spec.location.cold_text();
        if let Err(reason) =
            cold_location::check(folder, disk.id(), known, configured.as_deref()).await
        {
            disk.close().await;
            return Err(OpenFailure {
                reason,
                kind: ErrorKind::Invalid,
                problem: Problem::Unusable,
            });
        }
        Ok(Arc::new(disk))
    }
}

fn open_folder(
    mut options: Options,
    expected: Option<DiskId>,
    new_id: Option<DiskId>,
) -> Result<LocalDisk, OpenError> {
    options.mode = OpenMode::Existing;
    options.expected_id = expected;
    match (LocalDisk::open(options.clone()), new_id) {
        (Err(OpenError::Missing { .. } | OpenError::NoIdentity { .. }), Some(id))
            if is_empty(&options.dir) =>
        {
            options.mode = OpenMode::Create { id };
            options.expected_id = None;
            LocalDisk::open(options)
        }
        (opened, _) => opened,
    }
}

/// Whether a disk can be created in this directory. Creating it also checks for existing extents.
pub(super) fn is_empty(folder: &Path) -> bool {
    match fs::read_dir(folder) {
        Err(error) => error.kind() == std::io::ErrorKind::NotFound,
        Ok(mut entries) => entries.all(|entry| {
            entry.is_ok_and(|entry| NOTHING.iter().any(|nothing| entry.file_name() == *nothing))
        }),
    }
}

pub(super) fn folder_failure(error: &OpenError, expected: Option<DiskId>) -> OpenFailure {
    let problem = match error {
        OpenError::Missing { .. } | OpenError::NoIdentity { .. } => Problem::Missing,
        OpenError::Locked { .. } | OpenError::NewerFormat { .. } => Problem::Misconfigured,
        _ => Problem::Unusable,
    };
    OpenFailure::new(with_source(error), error.kind(), problem, expected)
}

async fn bucket(
    options: &S3Options,
    name: &str,
    expected: Option<DiskId>,
    new_id: Option<DiskId>,
) -> Result<Arc<S3Store>, OpenFailure> {
    let mut options = options.clone();
    options.name = name.to_owned();
    options.mode = BucketMode::Existing;
    options.expected_id = expected;
    let opened = match (S3Store::open(options.clone()).await, new_id) {
        (Err(BucketError::NoIdentity { .. }), Some(id)) => {
            options.mode = BucketMode::Create { id };
            options.expected_id = None;
            S3Store::open(options).await
        }
        (opened, _) => opened,
    };
    opened.map(Arc::new).map_err(|error| bucket_failure(&error, expected))
}

pub(super) fn bucket_failure(error: &BucketError, expected: Option<DiskId>) -> OpenFailure {
    let problem = match error {
        BucketError::NoIdentity { .. } => Problem::Missing,
        // The storage class is an archive. Each further attempt would store another probe there.
        BucketError::Bucket { kind: ErrorKind::FailedPrecondition, .. } => Problem::Rejected,
        BucketError::Option { .. } | BucketError::NewerFormat { .. } => Problem::Misconfigured,
        _ => Problem::Unusable,
    };
    OpenFailure::new(error.to_string(), error.kind(), problem, expected)
}

/// Opens the bucket of a tiered disk. It has the identity of the directory, so that buckets cannot
/// be swapped.
async fn cold(
    options: &S3Options,
    spec: &DiskSpec,
    disk_id: DiskId,
    expected: &Expected,
) -> Result<Arc<dyn Backend>, OpenFailure> {
    let new_id = match (&expected.cold_location, spec.absent) {
        (None, WhenAbsent::Create) => Some(disk_id),
        _ => None,
    };
    let name = format!("{} cold", spec.name);
    Ok(bucket(options, &name, Some(disk_id), new_id).await?)
}

/// The location of a bucket in the records of the node.
pub(crate) fn bucket_location(options: &S3Options) -> String {
    format!("s3://{}/{}", options.bucket, options.prefix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interrupted_creation_is_completed_and_foreign_files_are_kept() {
        let dir = tempfile::tempdir().expect("tempdir");
        assert!(is_empty(dir.path()) && is_empty(&dir.path().join("missing")));
        fs::create_dir_all(dir.path().join("extents")).expect("mkdir");
        fs::write(dir.path().join("extents/.probe"), "").expect("write");
        fs::write(dir.path().join("lock"), "").expect("write");
        fs::write(dir.path().join("disk.json.new"), "{").expect("write");
        let options = || Options::new(dir.path(), "disk 0", OpenMode::Existing);
        open_folder(options(), None, Some(DiskId([1; 16]))).expect("made");
        open_folder(options(), None, Some(DiskId([2; 16]))).expect("the one that was made");

        let other = tempfile::tempdir().expect("tempdir");
        fs::write(other.path().join("holiday.jpg"), "x").expect("write");
        let options = Options::new(other.path(), "disk 0", OpenMode::Existing);
        let error = open_folder(options, None, Some(DiskId([1; 16]))).expect_err("foreign files");
        assert!(matches!(error, OpenError::NoIdentity { .. }), "{error}");
        assert_eq!(fs::read_dir(other.path()).expect("list").count(), 1);
    }
}
