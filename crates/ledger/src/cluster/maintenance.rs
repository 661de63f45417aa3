//! Commands that servers send by themselves: for keys, certificates, quotas and single sign-on.

use custos_core::{
    EvidenceId, QuotaUse, Sha256Hash, Timestamp,
    keys::{KeyStatus, ProcessReport},
};

use crate::{Command, alarms::EndorserFaults, sign_on::Provider};

/// The versions of the protocols between servers that this build supports (ADR 31).
pub const PROTOCOLS: std::ops::RangeInclusive<u32> = 1..=PROTOCOL_NEWEST;
/// The version with which this build founds a cluster.
pub const PROTOCOL_NEWEST: u32 = PROTOCOL_3;
/// The first version after that of release 0.1.0.
pub const PROTOCOL_2: u32 = 2;
/// From this version on, an approval covers only what its approver saw.
pub const PROTOCOL_3: u32 = 3;
/// An upload that has a quota is charged each time that it has grown by this much: 64 MiB.
pub const CHARGE_BYTES: u64 = 64 << 20;
/// Longest text of a [`UsedCertificate`].
pub const CERTIFICATE_TEXT_BYTES_MAX: usize = 512;

/// Its outcome is [`Outcome::Maintained`](crate::Outcome::Maintained).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MaintenanceCommand {
    /// The actor is the process.
    ReportProcess(ProcessReport),
    /// See [`RewrapKeys`].
    RewrapKeys(RewrapKeys),
    /// See [`ChargeUpload`].
    ChargeUpload(ChargeUpload),
    /// The leader has read the keys of the provider of single sign-on.
    PublishProvider(Provider),
    /// Enters a certificate in the custody log, unless it is there.
    RecordCertificate(UsedCertificate),
    /// The actor is the station. Needs protocol 2.
    ReportStation(custos_core::station::StationReport),
    /// The leader has asked the witnesses and the time-stamp authority. Needs protocol 2.
    ReportEndorsers(EndorserFaults),
    /// A gateway passes on the code of a station. Needs protocol 2.
    JoinStation(crate::filing::JoinStation),
}

impl From<MaintenanceCommand> for Command {
    fn from(command: MaintenanceCommand) -> Self {
        Self::Maintenance(Box::new(command))
    }
}

/// Encrypts the next data keys to the current key-encryption key, if a rotation is running.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RewrapKeys {}

/// Counts [`CHARGE_BYTES`] for the quotas of the uploader. It is rejected if one is used up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChargeUpload {
    /// An open upload of the actor.
    pub evidence_id: EvidenceId,
}

/// A certificate with which somebody has connected to a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UsedCertificate {
    /// Of its DER encoding.
    pub fingerprint: Sha256Hash,
    /// Of its public key.
    pub key: Sha256Hash,
    /// Name and role, or the nodes. At most [`CERTIFICATE_TEXT_BYTES_MAX`] bytes.
    pub holder: String,
    /// Distinguished name. At most [`CERTIFICATE_TEXT_BYTES_MAX`] bytes.
    pub issuer: String,
    /// Not before 1970.
    pub valid_from: Timestamp,
    /// Not before 1970.
    pub valid_until: Timestamp,
}

/// Requests the [`MaintenanceStatus`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetMaintenance;

/// Parts of the status of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MaintenanceStatus {
    /// Key-encryption keys and certificates.
    pub keys: KeyStatus,
    /// The quotas of which something was used today.
    pub quotas: Vec<QuotaUse>,
    /// Keys that the recovery key has registered, and that are not valid yet.
    pub pending_recoveries: u64,
}
