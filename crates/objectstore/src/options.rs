use std::fmt;
use std::time::Duration;

use custos_core::DiskId;

/// How to open a bucket.
#[derive(Debug, Clone)]
pub struct S3Options {
    /// Name for logs and errors, such as `cold 1`. The bucket's name is added to it.
    pub name: String,
    /// URL of the service, such as `https://s3.example:9000`. `None` for AWS.
    pub endpoint: Option<String>,
    /// Region for request signatures. Most services other than AWS accept `us-east-1`.
    pub region: String,
    /// Name of an existing bucket.
    pub bucket: String,
    /// Prefix of all object names: letters, digits, `-`, `_`, `.`, and `/` between parts, at most
    /// 256 bytes. May be empty. The prefix of one disk must not contain that of another.
    pub prefix: String,
    /// Where requests name the bucket. Most services other than AWS need [`Addressing::Path`].
    pub addressing: Addressing,
    /// Storage class of shards and of the files of backups. `None` for the default of the bucket.
    pub storage_class: Option<String>,
    /// Payload bytes that one scrub pass may download. By default a twelfth of the bucket, and at
    /// least 1 GiB.
    pub scrub_bytes_max: Option<u64>,
    /// Credentials for request signatures.
    pub credentials: S3Credentials,
    /// Whether to open an existing disk or to create one.
    pub mode: OpenMode,
    /// Expected ID of an existing disk, if known.
    pub expected_id: Option<DiskId>,
    /// Time limits.
    pub deadlines: Deadlines,
    /// Attempts for each request, including the first. 4 by default.
    pub attempts_max: u32,
    /// Pause before the second attempt. It doubles before each further attempt, with jitter, up to
    /// 5 s. 200 ms by default.
    pub pause: Duration,
    /// Concurrent reads, writes and listings, 1 to 4096; further ones wait. 32 by default.
    pub operations_in_flight_max: usize,
}

/// Where requests name the bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Addressing {
    /// `https://host/bucket/object`.
    Path,
    /// `https://bucket.host/object`.
    Host,
}

/// Whether to open an existing disk or to create one. There is no "open or create", because a
/// mistyped bucket name would then result in an empty disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OpenMode {
    /// The prefix must hold a disk.
    Existing,
    /// The prefix must not hold any object.
    Create {
        /// ID of the new disk: 16 random bytes.
        id: DiskId,
    },
}

/// Credentials for request signatures.
#[derive(Clone)]
pub enum S3Credentials {
    /// A static key.
    Keys {
        /// Access key ID.
        access_key_id: String,
        /// Secret access key.
        secret_access_key: String,
        /// Session token of a temporary key.
        session_token: Option<String>,
    },
    /// The default provider chain of the AWS SDK: environment, profile files, web identity, and
    /// the metadata services of containers and machines. It reads the home directory and uses the
    /// network, so it must be enabled explicitly.
    UsualChain,
}

impl fmt::Debug for S3Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Keys { access_key_id, .. } => write!(f, "Keys({access_key_id}, …)"),
            Self::UsualChain => f.write_str("UsualChain"),
        }
    }
}

/// Time limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deadlines {
    /// Limit for connecting. 5 s by default.
    pub connect: Duration,
    /// Limit for one attempt, including the body. 60 s by default.
    pub attempt: Duration,
    /// Limit for a request with all its attempts, and for waiting in the queue. 150 s by default.
    pub operation: Duration,
}

impl Default for Deadlines {
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(5),
            attempt: Duration::from_secs(60),
            operation: Duration::from_secs(150),
        }
    }
}

impl S3Options {
    /// Options with the defaults that the fields document, path-style addressing, the endpoint of
    /// AWS, and no prefix.
    #[must_use]
    pub fn new(
        name: impl Into<String>,
        region: impl Into<String>,
        bucket: impl Into<String>,
        credentials: S3Credentials,
        mode: OpenMode,
    ) -> Self {
        Self {
            name: name.into(),
            endpoint: None,
            region: region.into(),
            bucket: bucket.into(),
            prefix: String::new(),
            addressing: Addressing::Path,
            storage_class: None,
            scrub_bytes_max: None,
            credentials,
            mode,
            expected_id: None,
            deadlines: Deadlines::default(),
            attempts_max: 4,
            pause: Duration::from_millis(200),
            operations_in_flight_max: 32,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_output_hides_secrets() {
        let credentials = S3Credentials::Keys {
            access_key_id: "key".to_owned(),
            secret_access_key: "hidden".to_owned(),
            session_token: Some("hidden".to_owned()),
        };
        let shown = format!("{credentials:?}");
        assert!(shown.contains("key") && !shown.contains("hidden"), "{shown}");
    }
}
