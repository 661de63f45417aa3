use std::env;

use async_trait::async_trait;
use bytes::Bytes;
use custos_objectstore::{
    Addressing, BucketFolder, ObjectWriter, OpenError, OpenMode, S3Credentials, S3Options,
};

use crate::{
    BackupError,
    kind::{BackupTarget, FileWriter, ObjectKind, StagingDir},
};

/// Region for services without regions.
const REGION_DEFAULT: &str = "us-east-1";
const ADDRESSING: &str = "CUSTOS_S3_ADDRESSING";
const DEFAULT_CHAIN: &str = "CUSTOS_S3_DEFAULT_CHAIN";

/// Backups under a prefix of a bucket. A bucket has no lock, so the caller must not make two
/// backups at the same time.
pub(crate) struct BucketTarget {
    bucket: BucketFolder,
}

impl BucketTarget {
    /// Connects to a bucket. The environment configures the connection (`docs/operating/buckets.md`).
    pub(crate) async fn connect(bucket: &str, prefix: &str) -> Result<Self, BackupError> {
        let set = |name: &str| env::var(name).ok().filter(|value| !value.is_empty());
        let keys = (set("AWS_ACCESS_KEY_ID"), set("AWS_SECRET_ACCESS_KEY"));
        let invalid = |option, reason| Err(OpenError::Option { option, reason }.into());
        let credentials = match (set(DEFAULT_CHAIN).as_deref(), keys) {
            (Some("true"), _) => S3Credentials::UsualChain,
            (None | Some("false"), (Some(access_key_id), Some(secret_access_key))) => {
                let session_token = set("AWS_SESSION_TOKEN");
                S3Credentials::Keys { access_key_id, secret_access_key, session_token }
            }
            (None | Some("false"), _) => return Err(BackupError::Credentials(bucket.to_owned())),
            (Some(_), _) => return invalid(DEFAULT_CHAIN, "must be true or false"),
        };
        let region = set("AWS_REGION").unwrap_or_else(|| REGION_DEFAULT.to_owned());
        let mut options = S3Options::new("backup", region, bucket, credentials, OpenMode::Existing);
        options.endpoint = set("AWS_ENDPOINT_URL");
        // AWS requires the bucket in the host name; most other services require it in the path.
        options.addressing = match (set(ADDRESSING).as_deref(), &options.endpoint) {
            (Some("host"), _) | (None, None) => Addressing::Host,
            (Some("path"), _) | (None, Some(_)) => Addressing::Path,
            (Some(_), _) => return invalid(ADDRESSING, "must be host or path"),
        };
        options.storage_class = set("CUSTOS_S3_STORAGE_CLASS");
        options.prefix = prefix.to_owned();
        Ok(Self { bucket: BucketFolder::connect(&options).await? })
    }
}

fn key(kind: ObjectKind, name: &str) -> String {
    format!("{}/{name}", kind.folder())
}

#[async_trait]
impl BackupTarget for BucketTarget {
    async fn list(&self, kind: ObjectKind) -> Result<Vec<(String, u64)>, BackupError> {
        Ok(self.bucket.list(&key(kind, "")).await?)
    }

    async fn list_with_hidden(&self, kind: ObjectKind) -> Result<Vec<(String, u64)>, BackupError> {
        Ok(self.bucket.list_with_hidden(&key(kind, "")).await?)
    }

    async fn read(
        &self,
        kind: ObjectKind,
        name: &str,
        at: u64,
        len: usize,
    ) -> Result<Option<Bytes>, BackupError> {
        Ok(self.bucket.read(&key(kind, name), at, len as u64).await?)
    }

    async fn write(&self, kind: ObjectKind, name: &str, bytes: Bytes) -> Result<(), BackupError> {
        Ok(self.bucket.write(&key(kind, name), bytes).await?)
    }

    async fn create(&self, name: &str, len: u64) -> Result<Box<dyn FileWriter>, BackupError> {
        Ok(Box::new(self.bucket.create(&key(ObjectKind::Files, name), len)))
    }

    async fn remove(&self, kind: ObjectKind, name: &str) -> Result<(), BackupError> {
        Ok(self.bucket.remove(&key(kind, name)).await?)
    }

    async fn open_to_write(&self) -> Result<Option<StagingDir>, BackupError> {
        Ok(None)
    }
}

#[async_trait]
impl FileWriter for ObjectWriter {
    async fn write(&mut self, bytes: &[u8]) -> Result<(), BackupError> {
        Ok(Self::write(self, bytes).await?)
    }

    async fn finish(self: Box<Self>) -> Result<bool, BackupError> {
        Ok(Self::finish(*self).await?)
    }
}
