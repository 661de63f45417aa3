use serde::Serialize;

use crate::core::{Role, named::named_enum};

named_enum!(
    /// Confidentiality of a record (rule R19), lowest first. A person can read records up to the
    /// person's clearance.
    Classification {
        Ordinary = "ordinary",
        /// 个人隐私
        Privacy = "privacy",
        /// 商业秘密
        TradeSecret = "trade-secret",
        /// 国家秘密
        StateSecret = "state-secret",
    }
);

/// An agency or a department.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct OrgUnit {
    /// Short name, such as `traffic`, 1 to 64 bytes.
    pub id: String,
    /// Display name, 1 to 256 bytes.
    pub title: String,
    /// `None` for an agency. Cannot change.
    pub parent: Option<String>,
    /// New records can be assigned only to an active unit.
    pub active: bool,
}

/// A person who uses Custos or is an officer in evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Person {
    /// Common name of the person's client certificate, 1 to 64 bytes.
    pub id: String,
    /// Display name, at most 256 bytes.
    pub title: Option<String>,
    /// Must match the certificate.
    pub role: Role,
    pub org_unit: String,
    /// Number of the law-enforcement certificate; required for officers (rule R7).
    pub certificate_no: Option<String>,
    /// The highest classification that the person can read.
    pub clearance: Classification,
    /// Requests of inactive persons are rejected.
    pub active: bool,
}

/// A recording device, such as a body-worn camera.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Recorder {
    /// Serial number, 1 to 64 bytes.
    pub id: String,
    /// At most 256 bytes.
    pub model: Option<String>,
    pub org_unit: String,
    /// Ed25519 public key of the device, 64 hexadecimal digits.
    pub signing_key: Option<String>,
    /// The person who has the recorder.
    pub issued_to: Option<String>,
    pub active: bool,
}

/// A collection station, which uploads evidence from recorders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Station {
    /// Common name of the station's client certificate, 1 to 64 bytes.
    pub id: String,
    pub org_unit: String,
    /// Uploads of inactive stations are rejected.
    pub active: bool,
}
