//! The keys of the configuration file.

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
    BucketConfig, CheckpointsConfig, ConsoleConfig, LogOptions, RaftConfig, ScrubConfig,
    TelemetryOptions, TlsFiles,
};

/// The whole file. TOML requires the tables after the plain values.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ConfigFile {
    pub(super) roles: BTreeSet<Role>,
    pub(super) data_dir: PathBuf,
    pub(super) listen: SocketAddr,
    pub(super) metrics: Option<SocketAddr>,
    #[serde(default)]
    pub(super) shutdown_delay_seconds: u32,
    pub(super) ledger: Option<Vec<String>>,
    pub(super) profile: Option<ErasureProfile>,
    pub(super) cluster_name: Option<String>,
    pub(super) development: Option<bool>,
    #[serde(default, deserialize_with = "number_or_text")]
    pub(super) expect_nodes: Option<u32>,
    pub(super) chunk_size_mib: Option<u32>,
    pub(super) key_file: Option<PathBuf>,
    pub(super) backup_key_file: Option<PathBuf>,
    pub(super) recovery_key_file: Option<PathBuf>,
    pub(super) log_listen: Option<SocketAddr>,
    pub(super) disks: Option<Vec<DiskEntry>>,
    pub(super) node: Option<NodeTable>,
    pub(super) scrub: Option<ScrubConfig>,
    pub(super) buckets: Option<BTreeMap<String, BucketConfig>>,
    pub(super) tls: TlsFiles,
    pub(super) console: Option<ConsoleConfig>,
    pub(super) policy: Option<PolicyTable>,
    pub(super) raft: Option<RaftConfig>,
    pub(super) checkpoints: Option<CheckpointsConfig>,
    #[serde(default)]
    pub(super) log: LogOptions,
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
    Tiered { path: PathBuf, cold: Option<String>, cold_after_days: Option<u32> },
    Bucket { bucket: String },
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct NodeTable {
    pub(super) name: Option<String>,
    pub(super) endpoint: Option<String>,
    pub(super) zone: Option<String>,
    pub(super) rack: Option<String>,
    pub(super) host: Option<String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct PolicyTable {
    pub(super) incomplete_descriptor: IncompleteDescriptor,
    pub(super) retention_days_av: u32,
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
