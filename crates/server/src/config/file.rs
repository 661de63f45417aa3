//! The keys of the configuration file.
//!
//! The comments on the fields, also of the tables in `resolved.rs`, are the text of
//! `docs/reference/configuration.md`; see `tests/tests/docs/configuration.rs`.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
    path::PathBuf,
};

use custos_core::ErasureProfile;
use custos_core::records::IncompleteDescriptor;
use custos_ledger::RETENTION_DAYS_MIN;
use serde::{Deserialize, Deserializer, Serialize, de::Error};

use super::{
    AlarmsConfig, BackupConfig, BucketConfig, CheckpointsConfig, ConsoleConfig, LogOptions,
    MediaConfig, RaftConfig, RateLimits, ScrubConfig, StationsConfig, TelemetryOptions, TlsFiles,
};

/// The whole file. TOML requires the tables after the plain values.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ConfigFile {
    /// The roles of this process: one or more of `"ledger"`, `"storage"`, `"gateway"` and
    /// `"media"`. The role `media` runs beside `gateway`, or alone.
    pub(super) roles: BTreeSet<Role>,
    /// Directory for the state of this process, including the ledger and its search index.
    pub(super) data_dir: PathBuf,
    /// Address of the gRPC services, such as `"0.0.0.0:7400"`. Port 0 takes a free port.
    pub(super) listen: SocketAddr,
    /// Address of `/metrics`, `/livez` and `/readyz`, which are served over HTTP without
    /// authentication.
    pub(super) metrics: Option<SocketAddr>,
    /// Time for which a stopping process still accepts connections, so that a load balancer can
    /// notice that it is not ready. At most 300.
    #[serde(default)]
    pub(super) shutdown_delay_seconds: u32,
    /// Addresses of all ledger members, such as `["https://10.0.0.1:7400"]`. A process with the
    /// role `ledger`, or with only `media`, must not have this key. Default: required for all others.
    pub(super) ledger: Option<Vec<String>>,
    /// Roles `ledger` and `gateway`. Data and parity shards of the first placement groups, and of
    /// uploads that choose no profile: `"2+1"`, `"4+2"`, `"8+3"` or `"10+4"`.
    pub(super) profile: Option<ErasureProfile>,
    /// Role `ledger`, for a new cluster only. The name with which the origin of the custody log
    /// begins: 1 to 128 letters, digits, dots and dashes.
    pub(super) cluster_name: Option<String>,
    /// Role `ledger`, for a new cluster only. Makes signatures and registered keys optional. Do not
    /// set it for real evidence.
    pub(super) development: Option<bool>,
    /// Role `ledger`. Number of storage nodes that must join before the first placement groups are
    /// created. It can be a string, so that it can come from the environment.
    #[serde(default, deserialize_with = "number_or_text")]
    pub(super) expect_nodes: Option<u32>,
    /// Role `gateway`. Size of the pieces in which uploads are encoded and acknowledged: a power of
    /// two from 1 to 64.
    pub(super) chunk_size_mib: Option<u32>,
    /// Role `gateway`. For shards that are placed by disk: moves them until the loss of one host
    /// loses no evidence, even if small disks then fill first. Give all gateways the same value.
    /// `custosd grow` sets it. Default: `false`.
    pub(super) spread_over_hosts: Option<bool>,
    /// Role `gateway`. File of the key-encryption key, which all gateways share. No evidence can be
    /// read without it. Default: required.
    pub(super) key_file: Option<PathBuf>,
    /// Role `ledger`. File of the keys that encrypt backups. It is read again for each backup.
    /// Default: `backup-key` in `data_dir`.
    pub(super) backup_key_file: Option<PathBuf>,
    /// Roles `ledger` and `gateway`. File of the public recovery key. Without it, a restore loses
    /// the evidence that was sealed after the backup.
    pub(super) recovery_key_file: Option<PathBuf>,
    /// Role `gateway`. Address that serves the public part of the custody log to anybody, over
    /// plain HTTP.
    pub(super) log_listen: Option<SocketAddr>,
    /// Role `storage`, which needs at least one disk. Each item of this list is a directory, such
    /// as `"/srv/d0"`, or a table with either `path` or `bucket`.
    pub(super) disks: Option<Vec<DiskEntry>>,
    /// Role `storage`. The name and location of this storage node. Shards of one chunk are spread
    /// over zones, racks or hosts, whichever is the widest level that has enough of them.
    pub(super) node: Option<NodeTable>,
    /// Role `storage`. The scrub reads stored shards to find damage. `custos scrub set` changes its
    /// speed in a running process.
    pub(super) scrub: Option<ScrubConfig>,
    /// Role `storage`. Each table describes an S3-compatible bucket, under a name that `disks`
    /// uses.
    pub(super) buckets: Option<BTreeMap<String, BucketConfig>>,
    /// Required for all roles. The PEM files for connections with clients and other processes.
    pub(super) tls: TlsFiles,
    /// Role `gateway`. With this table, the gateway serves the console and playback over HTTP.
    pub(super) console: Option<ConsoleConfig>,
    /// Role `gateway`. With this table, stations join with a code and renew their certificates.
    pub(super) stations: Option<StationsConfig>,
    /// Role `gateway`. Requests beyond these rates wait, and each gateway counts by itself. Each
    /// rate is at least 1.
    pub(super) rate_limits: Option<RateLimits>,
    /// Role `gateway`. With this table, the process backs up the ledger and verifies each backup.
    /// Two processes must not write to the same location.
    pub(super) backup: Option<BackupConfig>,
    /// Role `gateway`. With this table, the process sends the problems of the cluster by mail, to a
    /// webhook, or both.
    pub(super) alarms: Option<AlarmsConfig>,
    /// Role `media`. The worker that makes viewing copies, pictures and transcripts.
    pub(super) media: Option<MediaConfig>,
    /// Role `ledger`, for a new cluster only. The first records policy; `custos policy set` changes
    /// it later.
    pub(super) policy: Option<PolicyTable>,
    /// Role `ledger`. With this table, the process is a member of a replicated ledger. Without it,
    /// the process runs the ledger alone.
    pub(super) raft: Option<RaftConfig>,
    /// Role `ledger`. The outsiders that confirm checkpoints of the custody log.
    pub(super) checkpoints: Option<CheckpointsConfig>,
    /// The log of the process on standard error.
    #[serde(default)]
    pub(super) log: LogOptions,
    /// The export of traces and metrics.
    #[serde(default)]
    pub(super) telemetry: TelemetryOptions,
}

/// Only a string can come from the environment.
fn number_or_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    match toml::Value::deserialize(deserializer)? {
        toml::Value::String(text) => text.parse().map(Some).map_err(D::Error::custom),
        number => number.try_into().map_err(D::Error::custom),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Role {
    Ledger,
    Storage,
    Gateway,
    Media,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected a directory, { path = \"/srv/d0\", cold = \"NAME\", cold_after_days = 90 \
                 } or { bucket = \"NAME\" }"
)]
pub(super) enum DiskEntry {
    Directory(PathBuf),
    Tiered {
        /// Directory of the disk. Default: none.
        path: PathBuf,
        /// With `path`: the name of the bucket to which old shards move. Default: none.
        cold: Option<String>,
        /// With `cold`: the age at which a shard moves. 0 moves it immediately.
        cold_after_days: Option<u32>,
    },
    Bucket {
        /// Name of a bucket that serves as a disk by itself. Default: none.
        bucket: String,
    },
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeTable {
    /// Unique in the cluster: 1 to 64 letters, digits, dots, underscores or hyphens. It is required
    /// unless the process has all three roles.
    pub(super) name: Option<String>,
    /// Address at which other processes reach this one, such as `"https://10.0.0.7:7400"`. It is
    /// required if `listen` is a wildcard address, unless the process has all three roles. Default:
    /// from `listen`.
    pub(super) endpoint: Option<String>,
    /// Site or fire compartment of the machine, in at most 64 bytes.
    pub(super) zone: Option<String>,
    /// Rack of the machine within its zone, in at most 64 bytes.
    pub(super) rack: Option<String>,
    /// The machine. Give all nodes of one machine the same value. Default: `node.name`.
    pub(super) host: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct PolicyTable {
    /// Whether an upload with an incomplete description is accepted as unassigned evidence, or
    /// rejected (`"reject"`).
    pub(super) incomplete_descriptor: IncompleteDescriptor,
    /// Days for which video and audio are kept; at least 365.
    pub(super) retention_days_av: u32,
    /// Days for which other evidence is kept; at least 365.
    pub(super) retention_days_other: u32,
}

impl Default for PolicyTable {
    fn default() -> Self {
        Self {
            incomplete_descriptor: IncompleteDescriptor::AcceptUnassigned,
            retention_days_av: RETENTION_DAYS_MIN,
            retention_days_other: RETENTION_DAYS_MIN,
        }
    }
}
