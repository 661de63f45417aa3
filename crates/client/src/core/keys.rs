//! The public parts of the key-encryption keys, and the certificates of servers (ADR 29).

use data_encoding::HEXLOWER;
use serde::{Serialize, Serializer};

use crate::core::Timestamp;

/// Most key-encryption keys of a cluster. Each adds a layer to the data keys that exist.
pub const KEKS_MAX: usize = 100;
/// A process reports at least this often.
pub const REPORT_SECONDS: u64 = 300;

/// The keys of the servers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct KeyStatus {
    /// The current one is the last.
    pub keks: Vec<Kek>,
    /// Data keys that the last rotation has encrypted.
    pub rewrapped_keys: u64,
    /// `None` if no rotation is running.
    pub rotation_percent: Option<u32>,
    /// Those that have reported recently.
    pub processes: Vec<ProcessStatus>,
    /// That of the policy.
    pub backup_days: u32,
}

/// A key-encryption key of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Kek {
    pub key: KekPublicKey,
    /// When it became the current one.
    pub since: Timestamp,
}

/// What the ledger knows of a key-encryption key. JSON has only its ID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KekPublicKey {
    pub id: [u8; 8],
    /// The ledger encrypts data keys to this key.
    pub x25519: [u8; 32],
    /// Signs the next key.
    pub ed25519: [u8; 32],
    /// Signature of the previous key; empty for the first one.
    pub endorsement: Vec<u8>,
}

impl KekPublicKey {
    /// Returns the ID as text.
    #[must_use]
    pub fn name(&self) -> String {
        HEXLOWER.encode(&self.id)
    }
}

impl Serialize for KekPublicKey {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.name())
    }
}

/// The last report of a process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ProcessStatus {
    /// From its certificate.
    pub name: String,
    /// Cluster time.
    pub reported_at: Timestamp,
    #[serde(flatten)]
    pub report: ProcessReport,
}

/// What a process says about itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ProcessReport {
    /// By its own clock.
    pub time: Timestamp,
    pub certificate_expires_at: Timestamp,
    pub authority_expires_at: Timestamp,
    /// Of a gateway: the key after the current one in its key file, or else the current one.
    pub kek: Option<KekPublicKey>,
    /// Why a gateway could not start again with its key file.
    pub key_file_problem: Option<String>,
    /// The newest version of the protocols between servers that it supports.
    pub protocol: u32,
    pub is_ledger_member: bool,
}
