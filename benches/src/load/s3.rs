use std::{
    path::{Path, PathBuf},
    str::FromStr,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use aws_sdk_s3::{
    Client,
    config::{
        BehaviorVersion, Region, RequestChecksumCalculation, ResponseChecksumValidation,
        retry::RetryConfig, timeout::TimeoutConfig,
    },
    primitives::ByteStream,
};

use super::{servers, stream_worker::Part};
use crate::{
    args::CompareArgs,
    content::Content,
    drive::{Operation, Worker},
    endpoint_guard::{self, Ownership},
};

/// The largest object that S3 accepts in one request.
const OBJECT_BYTES_MAX: u64 = 5 << 30;
/// The default of the SDK, 4 KiB, would make the client the limit.
const READ_BYTES: usize = 1 << 20;
const REQUEST_LIMIT: Duration = Duration::from_secs(600);

/// `s3://BUCKET` or `s3://BUCKET/PREFIX`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct S3Location {
    bucket: String,
    /// Empty, or ends with a slash.
    prefix: String,
}

impl FromStr for S3Location {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut parts = text.strip_prefix("s3://").unwrap_or_default().split('/');
        let bucket = parts.next().filter(|name| !name.is_empty());
        let bucket = bucket.ok_or("expected s3://BUCKET or s3://BUCKET/PREFIX")?.to_owned();
        let prefix = parts.filter(|part| !part.is_empty()).map(|part| format!("{part}/")).collect();
        Ok(Self { bucket, prefix })
    }
}

/// The objects of this run in the service to compare with. They are numbered, below a random
/// prefix, so that no other object is overwritten or removed.
#[derive(Clone)]
pub(super) struct Objects {
    client: Client,
    bucket: String,
    prefix: String,
}

impl Objects {
    /// Connects to the service, if the user selected one. `size` is that of each object.
    pub(super) async fn connect(
        args: &CompareArgs,
        ownership: Ownership,
        size: u64,
    ) -> Result<Option<Self>> {
        let Some((location, endpoint)) = args.s3.as_ref().zip(args.s3_endpoint.as_ref()) else {
            return Ok(None);
        };
        ensure!(size <= OBJECT_BYTES_MAX, "with --compare, --size must be at most 5GiB");
        endpoint_guard::check(endpoint, ownership)?;
        servers::usage(&args.s3_servers).context("--compare-pid")?;
        let region = std::env::var("AWS_REGION").unwrap_or_else(|_| "us-east-1".to_owned());
        let credentials = aws_config::environment::EnvironmentVariableCredentialsProvider::new();
        let config = aws_sdk_s3::Config::builder()
            .behavior_version(BehaviorVersion::latest())
            .region(Region::new(region))
            .credentials_provider(credentials)
            .endpoint_url(endpoint)
            .force_path_style(true)
            .retry_config(RetryConfig::disabled())
            .timeout_config(TimeoutConfig::builder().operation_timeout(REQUEST_LIMIT).build())
            .request_checksum_calculation(RequestChecksumCalculation::WhenRequired)
            .response_checksum_validation(ResponseChecksumValidation::WhenRequired);
        let run = u64::from_le_bytes(Content::random()?.array());
        let objects = Self {
            client: Client::from_conf(config.build()),
            bucket: location.bucket.clone(),
            prefix: format!("{}custos-bench-{run:016x}/", location.prefix),
        };
        objects.client.head_bucket().bucket(&objects.bucket).send().await.with_context(|| {
            format!(
                "--compare: cannot use the bucket {} at {endpoint} with AWS_ACCESS_KEY_ID and \
                 AWS_SECRET_ACCESS_KEY",
                objects.bucket
            )
        })?;
        Ok(Some(objects))
    }

    fn key(&self, number: u64) -> String {
        format!("{}{number}", self.prefix)
    }

    pub(super) async fn put(&self, number: u64, file: &Path) -> Result<()> {
        let body = ByteStream::read_from().path(file).buffer_size(READ_BYTES).build().await?;
        let request = self.client.put_object().bucket(&self.bucket).key(self.key(number));
        request.body(body).send().await.with_context(|| format!("S3 upload {number}"))?;
        Ok(())
    }

    /// Removes all objects of this run.
    pub(super) async fn remove(&self) -> Result<()> {
        let Self { client, bucket, prefix } = self;
        let removal = async {
            let list = client.list_objects_v2().bucket(bucket).prefix(prefix);
            let mut pages = list.into_paginator().send();
            while let Some(page) = pages.try_next().await? {
                for key in page.contents().iter().filter_map(|it| it.key()) {
                    // A service that ignores the prefix must not cause the loss of other objects.
                    ensure!(key.starts_with(prefix), "the service lists {key} below the prefix");
                    client.delete_object().bucket(bucket).key(key).send().await?;
                }
            }
            Ok(())
        };
        removal.await.with_context(|| format!("cannot remove s3://{bucket}/{prefix}"))
    }
}

/// Uploads the same file repeatedly, each time as a new object.
pub(super) struct S3PutWorker {
    pub(super) objects: Objects,
    pub(super) file: PathBuf,
    pub(super) size: u64,
}

impl Worker for S3PutWorker {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let start = Instant::now();
        self.objects.put(number, &self.file).await?;
        Ok(Operation { bytes: self.size, latency: start.elapsed(), to_first_byte: None })
    }
}

/// Downloads the first `count` objects in turns. Checks only the number of bytes.
pub(super) struct S3GetWorker {
    pub(super) objects: Objects,
    pub(super) count: u64,
    pub(super) size: u64,
    pub(super) part: Part,
}

impl Worker for S3GetWorker {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let (key, range) = (self.objects.key(number % self.count), self.part.range(self.size));
        let request = self.objects.client.get_object().bucket(&self.objects.bucket).key(&key);
        let request = request.range(format!("bytes={}-{}", range.start, range.end - 1));
        let failed = || format!("S3 download of {key}");
        let start = Instant::now();
        let mut body = request.send().await.with_context(failed)?.body;
        let (mut bytes, mut to_first_byte) = (0, None);
        while let Some(piece) = body.try_next().await.with_context(failed)? {
            to_first_byte.get_or_insert_with(|| start.elapsed());
            bytes += piece.len() as u64;
        }
        ensure!(bytes == range.end - range.start, "{}: {bytes} bytes were received", failed());
        Ok(Operation { bytes, latency: start.elapsed(), to_first_byte })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_location_has_a_bucket_and_an_optional_prefix() {
        for (text, prefix) in [("s3://b", ""), ("s3://b/", ""), ("s3://b/x/y", "x/y/")] {
            assert_eq!(text.parse(), Ok(S3Location { bucket: "b".into(), prefix: prefix.into() }));
        }
        for text in ["", "b", "s3://", "s3:///x", "https://b"] {
            text.parse::<S3Location>().expect_err(text);
        }
    }
}
