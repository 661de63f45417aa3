//! Objects under a prefix that are not shards, such as the files of a backup.

use std::{mem, sync::Arc};

use bytes::{Bytes, BytesMut};
use custos_core::ErrorKind;

use crate::bucket::{Bucket, ChecksumVerification, Precondition};
use crate::error::OpenError;
use crate::failure::Failure;
use crate::limits::PART_BYTES;
use crate::multipart::SentPart;
use crate::opening;
use crate::options::S3Options;

/// S3's limit on the parts of one upload.
const PARTS_MAX: u64 = 10_000;

/// The objects under one prefix of a bucket. Their names are relative to the prefix.
#[derive(Debug)]
pub struct BucketFolder {
    bucket: Arc<Bucket>,
    root: String,
}

/// Why an object could not be read, written or deleted.
#[derive(Debug, Clone, thiserror::Error)]
#[error("cannot {operation} {name}: {reason}")]
pub struct BucketError {
    /// Failed operation, such as `read`.
    pub operation: &'static str,
    /// Name of the object.
    pub name: String,
    /// Cause, and what to do about it.
    pub reason: String,
    /// Class of the error, which decides about retries and status codes.
    pub kind: ErrorKind,
}

impl BucketFolder {
    /// Creates the client. This sends no request, so a wrong endpoint shows at the first operation.
    ///
    /// # Errors
    /// Invalid options. `mode` and `expected_id` apply to disks only and are ignored.
    pub async fn connect(options: &S3Options) -> Result<Self, OpenError> {
        let root = opening::check(options)?.root().to_owned();
        Ok(Self { bucket: Arc::new(opening::connect(options).await), root })
    }

    /// Bucket and prefix, for messages.
    #[must_use]
    pub fn location(&self) -> String {
        format!("{}, prefix {:?}", self.bucket.location, self.root)
    }

    /// Lists name and length of every object below `folder`, sorted by name. `folder` ends with a
    /// slash; the names are relative to it.
    ///
    /// # Errors
    /// See [`BucketError`].
    pub async fn list(&self, folder: &str) -> Result<Vec<(String, u64)>, BucketError> {
        let prefix = self.full(folder);
        let all = self.bucket.list_whole(&prefix).await.map_err(failed("list", folder))?;
        Ok(all.into_iter().map(|(name, len)| (name[prefix.len()..].to_owned(), len)).collect())
    }

    /// Like [`list`](Self::list), and also lists deleted objects of which the bucket keeps versions.
    /// A length is that of all versions.
    ///
    /// # Errors
    /// See [`BucketError`].
    pub async fn list_with_hidden(&self, folder: &str) -> Result<Vec<(String, u64)>, BucketError> {
        let prefix = self.full(folder);
        let all = self.bucket.versions(&prefix).await.map_err(failed("list", folder))?;
        let all = all.into_iter().map(|(name, versions)| {
            (name[prefix.len()..].to_owned(), versions.contents.iter().map(|(_, len)| len).sum())
        });
        Ok(all.collect())
    }

    /// Reads up to `len` bytes of an object from offset `at`. Returns fewer bytes at the end of the
    /// object, none beyond it, and `None` if the object does not exist.
    ///
    /// # Errors
    /// See [`BucketError`].
    pub async fn read(&self, name: &str, at: u64, len: u64) -> Result<Option<Bytes>, BucketError> {
        match self.bucket.get(&self.full(name), at..at + len).await {
            Ok(range) => Ok(Some(range.bytes)),
            Err(Failure::Missing) => Ok(None),
            Err(Failure::PastEnd) => Ok(Some(Bytes::new())),
            Err(failure) => Err(failed("read", name)(failure)),
        }
    }

    /// Writes a small object atomically.
    ///
    /// # Errors
    /// See [`BucketError`].
    pub async fn write(&self, name: &str, body: Bytes) -> Result<(), BucketError> {
        let put = self.bucket.put(&self.full(name), body, None, Precondition::None).await;
        put.map(drop).map_err(failed("write", name))
    }

    /// Begins to write an object of `len` bytes in the configured storage class.
    #[must_use]
    pub fn create(&self, name: &str, len: u64) -> ObjectWriter {
        ObjectWriter {
            bucket: self.bucket.clone(),
            name: self.full(name),
            part_bytes: usize::try_from(len.div_ceil(PARTS_MAX))
                .unwrap_or(usize::MAX)
                .max(PART_BYTES),
            buffer: BytesMut::new(),
            upload_id: None,
            sent: Vec::new(),
        }
    }

    /// Deletes an object with all its versions. Succeeds if there is none.
    ///
    /// # Errors
    /// See [`BucketError`]. The kind is `FailedPrecondition` if the bucket keeps a version.
    pub async fn remove(&self, name: &str) -> Result<(), BucketError> {
        self.bucket.erase(&self.full(name)).await.map_err(failed("delete", name))
    }

    fn full(&self, name: &str) -> String {
        format!("{}{name}", self.root)
    }
}

/// Writes an object with one part in memory. The object exists only after [`finish`](Self::finish).
pub struct ObjectWriter {
    bucket: Arc<Bucket>,
    name: String,
    part_bytes: usize,
    buffer: BytesMut,
    /// Set while an upload in parts is incomplete.
    upload_id: Option<String>,
    sent: Vec<SentPart>,
}

impl ObjectWriter {
    /// Appends bytes.
    ///
    /// # Errors
    /// See [`BucketError`].
    pub async fn write(&mut self, bytes: &[u8]) -> Result<(), BucketError> {
        self.buffer.extend_from_slice(bytes);
        while self.buffer.len() > self.part_bytes {
            self.send(self.part_bytes).await.map_err(failed("write", &self.name))?;
        }
        Ok(())
    }

    /// Completes the object. Returns whether the server confirmed the checksums. If not, the caller
    /// must read the object back.
    ///
    /// # Errors
    /// See [`BucketError`].
    pub async fn finish(mut self) -> Result<bool, BucketError> {
        let verification = self.complete().await.map_err(failed("write", &self.name))?;
        self.upload_id = None;
        Ok(verification == ChecksumVerification::ByServer)
    }

    async fn complete(&mut self) -> Result<ChecksumVerification, Failure> {
        let Some(upload_id) = self.upload_id.clone() else {
            let (body, class) = (self.buffer.split().freeze(), self.bucket.storage_class.as_ref());
            return self.bucket.put(&self.name, body, class, Precondition::None).await;
        };
        self.send(self.buffer.len()).await?;
        self.bucket.complete_upload(&self.name, &upload_id, mem::take(&mut self.sent)).await
    }

    /// Sends the first `len` bytes of the buffer as the next part.
    async fn send(&mut self, len: usize) -> Result<(), Failure> {
        let upload_id = match &self.upload_id {
            Some(id) => id,
            None => self.upload_id.insert(self.bucket.begin_upload(&self.name).await?),
        };
        let number = i32::try_from(self.sent.len() + 1).unwrap_or(i32::MAX);
        let part = self.buffer.split_to(len).freeze();
        self.sent.push(self.bucket.send_part(&self.name, upload_id, number, part).await?);
        Ok(())
    }
}

impl Drop for ObjectWriter {
    fn drop(&mut self) {
        if let Some(upload_id) = self.upload_id.take()
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            let (bucket, name) = (self.bucket.clone(), mem::take(&mut self.name));
            runtime.spawn(async move { bucket.abort_upload(&name, &upload_id).await });
        }
    }
}

fn failed(operation: &'static str, name: &str) -> impl FnOnce(Failure) -> BucketError + use<> {
    let name = name.to_owned();
    move |failure| BucketError {
        operation,
        name,
        reason: failure.to_string(),
        kind: failure.kind(),
    }
}
