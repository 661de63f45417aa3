use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use custos_core::Labels;
use custos_objectstore::S3Options;
use custos_ports::{Clock, Cluster, Entropy, Ledger};
use custos_shardstore::OpenMode;

use crate::{
    HealthLimits, NodePeers, ScrubSettings, disk::bucket_location, limits::IN_FLIGHT_BYTES_DEFAULT,
};

/// Options of a storage node.
#[derive(Debug, Clone)]
pub struct StorageOptions {
    /// Directory of the node, for its identity, disk locations and scrub progress. Must not be on
    /// one of its disks.
    pub folder: PathBuf,
    /// Name for people, unique in the cluster, 1 to 64 bytes.
    pub name: String,
    /// Address for other nodes, such as `https://10.0.0.7:7400`; empty if only its own process uses
    /// it.
    pub endpoint: String,
    /// Failure domains; the host must not be empty.
    pub labels: Labels,
    /// Its disks.
    pub disks: Vec<DiskSpec>,
    /// Common options of the disks in directories. Location, name and mode are set per disk.
    pub local: custos_shardstore::Options,
    /// How disks are scrubbed.
    pub scrub: ScrubSettings,
    /// Limits above which a disk is suspect.
    pub health: HealthLimits,
    /// Most payload bytes in memory for writes and reads. 512 MiB by default.
    pub in_flight_bytes_max: usize,
    /// Interval at which the cluster map is checked. 1 s by default.
    pub supervision_period: Duration,
    /// Interval at which the node checks its disks, and first pause between attempts to open one
    /// that is out of service. 1 s by default.
    pub reopen_period: Duration,
    /// How old shards are moved to buckets.
    pub moving: MovingOptions,
}

impl StorageOptions {
    /// Options with default values and no disks.
    #[must_use]
    pub fn new(folder: impl Into<PathBuf>, name: impl Into<String>, labels: Labels) -> Self {
        Self {
            folder: folder.into(),
            name: name.into(),
            endpoint: String::new(),
            labels,
            disks: Vec::new(),
            local: custos_shardstore::Options::new("", "", OpenMode::Existing),
            scrub: ScrubSettings::default(),
            health: HealthLimits::default(),
            in_flight_bytes_max: IN_FLIGHT_BYTES_DEFAULT,
            supervision_period: Duration::from_secs(1),
            reopen_period: Duration::from_secs(1),
            moving: MovingOptions::default(),
        }
    }
}

/// How old shards are moved to their bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MovingOptions {
    /// Rate in payload bytes per second. 64 MiB by default.
    pub bytes_per_second: u64,
    /// Pause between two rounds. One hour by default.
    pub pause: Duration,
}

impl Default for MovingOptions {
    fn default() -> Self {
        Self { bytes_per_second: 64 << 20, pause: Duration::from_secs(3600) }
    }
}

/// A disk of a node.
#[derive(Debug, Clone)]
pub struct DiskSpec {
    /// Name in the cluster map, 1 to 64 bytes, such as `disk 3`.
    pub name: String,
    /// Location of the disk.
    pub location: DiskLocation,
    /// Share of new placement groups. By default the size in GiB; a bucket counts as 1 TiB.
    pub weight: Option<u32>,
    /// What to do if the location contains no disk.
    pub absent: WhenAbsent,
}

/// Location of a disk.
#[derive(Debug, Clone)]
pub enum DiskLocation {
    /// A directory, preferably the root of a file system.
    Folder(PathBuf),
    /// A prefix of a bucket. Name, mode and expected ID are set by the node.
    Bucket(S3Options),
    /// A directory for new shards and a prefix of a bucket for old ones.
    Tiered {
        /// The directory; the disk has its identity.
        folder: PathBuf,
        /// The bucket. Name, mode and expected ID are set by the node.
        bucket: S3Options,
        /// Age in days at which shards move to the bucket. With 0 they move immediately.
        cold_after_days: u32,
    },
}

impl DiskLocation {
    /// The location in the records of the node: the directory, or `s3://bucket/prefix`.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Folder(folder) | Self::Tiered { folder, .. } => folder.display().to_string(),
            Self::Bucket(options) => bucket_location(options),
        }
    }

    pub(crate) fn folder(&self) -> Option<&Path> {
        match self {
            Self::Folder(folder) | Self::Tiered { folder, .. } => Some(folder),
            Self::Bucket(_) => None,
        }
    }

    /// The location of the bucket of a tiered disk.
    pub(crate) fn cold_text(&self) -> Option<String> {
        match self {
            Self::Tiered { bucket, .. } => Some(bucket_location(bucket)),
            Self::Folder(_) | Self::Bucket(_) => None,
        }
    }
}

/// What to do if a location contains no disk. Where a disk was before, a new one is created only
/// in an empty directory that cannot be a missing mount (ADR 37).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WhenAbsent {
    /// Create one, if the directory is missing or empty.
    Create,
    /// Leave the disk out of service.
    Reject,
}

/// Dependencies of a storage node.
#[derive(Clone)]
pub struct StorageDeps {
    /// The ledger, for registration, authorization of deletions and damage reports.
    pub ledger: Arc<dyn Ledger>,
    /// The cluster map.
    pub cluster: Arc<dyn Cluster>,
    /// Access to other nodes, to detect a second process with the identity of this node.
    pub peers: Arc<dyn NodePeers>,
    /// The clock of the machine.
    pub clock: Arc<dyn Clock>,
    /// Random numbers for IDs.
    pub entropy: Arc<dyn Entropy>,
}
