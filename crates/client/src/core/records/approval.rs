use serde::Serialize;

use super::Attribution;
use crate::core::{Role, Sha256Hash, Timestamp, named::named_enum};

named_enum!(
    /// How strictly a cluster checks its clients.
    ClusterMode {
        /// Signatures and registered keys are optional, and the role `developer` exists.
        Development = "development",
        /// Until two administrators have keys, any administrator changes the directory alone.
        Setup = "setup",
        Production = "production",
    }
);

/// What a signature must name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SigningContext {
    /// The origin of the custody log.
    pub audience: String,
    /// Cluster time.
    pub time: Timestamp,
    pub mode: ClusterMode,
}

/// The public key of client certificates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Key {
    /// See [`id_of`](Self::id_of).
    pub id: String,
    /// Empty if it was revoked without being registered.
    pub holder: String,
    pub role: Option<Role>,
    /// Present if the recovery key has registered it.
    pub valid_from: Option<Timestamp>,
    pub revoked: Option<Attribution>,
}

impl Key {
    /// Returns the ID of the key with this hash.
    #[must_use]
    pub fn id_of(fingerprint: [u8; 32]) -> String {
        format!("sha256:{}", Sha256Hash(fingerprint))
    }

    /// Returns whether a text has the form of an ID.
    #[must_use]
    pub fn is_id(text: &str) -> bool {
        let is_digit = |it: u8| matches!(it, b'0'..=b'9' | b'a'..=b'f');
        text.strip_prefix("sha256:").is_some_and(|it| it.len() == 64 && it.bytes().all(is_digit))
    }
}

named_enum!(
    ChangeState {
        Pending = "pending",
        Approved = "approved",
        Rejected = "rejected",
    }
);

/// A change of the directory or the policy that needs a second administrator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Change {
    /// `P1`, `P2` …
    pub id: String,
    /// What the proposer has signed, in JSON.
    pub request: String,
    /// The same as the ledger stores it.
    #[serde(skip)]
    pub command: Vec<u8>,
    pub proposed: Attribution,
    /// ID of the proposer's key.
    pub key: String,
    pub state: ChangeState,
    pub decided: Option<Attribution>,
}
