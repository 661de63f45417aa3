use std::{fmt, str::FromStr};

use crate::core::{
    ParseError, is_node_name,
    named::{named_enum, parse_error, serde_as_text},
};

named_enum!(
    /// Role of a process of the cluster.
    NodeRole {
        /// Is a member of the ledger.
        Ledger = "ledger",
        /// Stores shards.
        Storage = "storage",
        /// Serves clients.
        Gateway = "gateway",
    }
);

const SCHEME: &str = "custos://";

/// A node in one of its roles, as a URI in its certificate: `custos://storage/store-1`. The
/// certificate of a process with several roles has several.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NodeIdentity {
    pub role: NodeRole,
    /// 1 to 64 characters that [`is_node_name`] accepts.
    pub name: String,
}

impl NodeIdentity {
    /// A certificate that was signed before its validity starts has a URI with this prefix, followed
    /// by the time of signing in seconds since 1970. Revocations compare that time.
    pub const ISSUED_URI_PREFIX: &str = "urn:custos:issued:";
}

impl fmt::Display for NodeIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}/{}", self.role, self.name)
    }
}

impl FromStr for NodeIdentity {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let path = text.strip_prefix(SCHEME).unwrap_or(text);
        path.split_once('/')
            .and_then(|(role, name)| Some((NodeRole::from_name(role)?, name)))
            .filter(|(_, name)| is_node_name(name))
            .map(|(role, name)| Self { role, name: name.to_owned() })
            .ok_or_else(|| parse_error("a node such as storage/store-1", text))
    }
}

serde_as_text!(NodeIdentity);
