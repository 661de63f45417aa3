//! Finds out what a location contains, without changing it.

use std::fs;
use std::io;
use std::path::Path;

use custos_core::ErrorKind;
use custos_objectstore::S3Store;
use custos_ports::DiskIdentity;
use custos_shardstore::{LocalDisk, OpenError};
use futures::future::join_all;

use super::OpenFailure;
use super::opener::{bucket_failure, folder_failure, is_empty};
use crate::{DiskLocation, StartError};

/// What a location contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Found {
    Disk(DiskIdentity),
    /// An empty or missing directory, or a bucket without an identity.
    Nothing,
    /// Files that are not those of a disk.
    OtherFiles,
}

/// Inspects a location. Of a tiered disk, this is the directory.
pub(crate) async fn inspect(location: &DiskLocation) -> Result<Found, OpenFailure> {
    match location.clone() {
        DiskLocation::Bucket(options) => match S3Store::read_identity(&options).await {
            Ok(identity) => Ok(identity.map_or(Found::Nothing, Found::Disk)),
            Err(error) => Err(bucket_failure(&error, None)),
        },
        DiskLocation::Folder(folder) | DiskLocation::Tiered { folder, .. } => {
            match tokio::task::spawn_blocking(move || inspect_folder(&folder)).await {
                Ok(found) => found.map_err(|error| folder_failure(&error, None)),
                Err(error) => Err(OpenFailure::unusable(ErrorKind::Internal, error.to_string())),
            }
        }
    }
}

fn inspect_folder(folder: &Path) -> Result<Found, OpenError> {
    if folder.is_file() {
        return Ok(Found::OtherFiles);
    }
    if let Some(identity) = LocalDisk::read_identity(folder)? {
        return Ok(Found::Disk(identity));
    }
    let path = folder.join("extents");
    let has_extents = match fs::read_dir(&path) {
        Ok(entries) => entries.flatten().any(|entry| entry.file_name() != ".probe"),
        Err(error) if error.kind() == io::ErrorKind::NotFound => false,
        Err(source) => return Err(OpenError::Io { operation: "list", path, source }),
    };
    if has_extents {
        return Err(OpenError::Orphaned { dir: folder.to_owned() });
    }
    Ok(if is_empty(folder) { Found::Nothing } else { Found::OtherFiles })
}

/// A disk that belongs to a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UsedDisk {
    /// A directory, or `s3://bucket/prefix`.
    pub location: String,
    /// The origin of the cluster; `None` for a disk of release 0.1.0, or without a valid identity.
    pub cluster: Option<String>,
}

/// Returns the directories and buckets that a cluster has used. Changes nothing.
///
/// # Errors
/// If none was found, but a location cannot be read and may be one.
pub async fn used_disks(mut locations: Vec<DiskLocation>) -> Result<Vec<UsedDisk>, StartError> {
    for location in locations.clone() {
        if let DiskLocation::Tiered { bucket, .. } = location {
            locations.push(DiskLocation::Bucket(bucket));
        }
    }
    let found = join_all(locations.iter().map(inspect)).await;
    let (mut used, mut unknown) = (Vec::new(), None);
    for (location, found) in locations.iter().map(DiskLocation::text).zip(found) {
        match found {
            Ok(Found::Disk(identity)) if identity.is_used() => {
                used.push(UsedDisk { location, cluster: identity.cluster });
            }
            Ok(_) => {}
            Err(OpenFailure { kind: ErrorKind::Integrity, .. }) => {
                used.push(UsedDisk { location, cluster: None });
            }
            Err(OpenFailure { reason, kind, .. }) => {
                unknown.get_or_insert(StartError::Disk { disk: location, reason, kind });
            }
        }
    }
    unknown.filter(|_| used.is_empty()).map_or(Ok(used), Err)
}
