use std::{fmt, str::FromStr};

use crate::named::{ParseError, named_enum, serde_as_text};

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
/// Longest name of a node, in bytes.
const NAME_BYTES_MAX: usize = 64;

/// A node in one of its roles, as a URI in its certificate: `custos://storage/store-1`. The
/// certificate of a process with several roles has several.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NodeIdentity {
    pub role: NodeRole,
    /// 1 to 64 characters that [`is_node_name`] accepts.
    pub name: String,
}

/// Returns whether a name can be part of a URI without encoding: 1 to 64 ASCII letters, digits,
/// and `.`, `_` or `-`.
#[must_use]
pub fn is_node_name(name: &str) -> bool {
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_valid)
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
            .ok_or_else(|| ParseError::new("a node such as storage/store-1", text))
    }
}

serde_as_text!(NodeIdentity);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_written_as_uri() {
        let identity = NodeIdentity { role: NodeRole::Storage, name: "store-1.city_a".to_owned() };
        assert_eq!(identity.to_string(), "custos://storage/store-1.city_a");
        assert_eq!("storage/store-1.city_a".parse(), Ok(identity.clone()));
        assert_eq!(identity.to_string().parse(), Ok(identity));
    }

    #[test]
    fn other_uris_are_rejected() {
        let long = format!("custos://ledger/{}", "a".repeat(65));
        for text in [
            "",
            "custos://storage",
            "custos://storage/",
            "custos://disk/a",
            "custos://storage/a/b",
            "custos://storage/a b",
            "custos://storage/%41",
            "https://storage/a",
            &long,
        ] {
            assert!(text.parse::<NodeIdentity>().is_err(), "{text}");
        }
    }
}
