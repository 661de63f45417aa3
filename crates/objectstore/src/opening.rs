//! Connects to a bucket, and reads and writes the disk's identity.

use aws_sdk_s3::Client;
use aws_sdk_s3::config::retry::{RetryConfig, RetryPartition};
use aws_sdk_s3::config::timeout::TimeoutConfig;
use aws_sdk_s3::config::{
    BehaviorVersion, Credentials, Region, RequestChecksumCalculation, ResponseChecksumValidation,
    SharedCredentialsProvider, StalledStreamProtectionConfig,
};
use bytes::Bytes;
use custos_core::ErrorKind;
use custos_ports::{DiskIdentity, DiskIdentityError};
use custos_transport::aws_http_client;

use crate::bucket::{ARCHIVE_CLASSES, Bucket, Precondition};
use crate::error::OpenError;
use crate::failure::{Failure, Location};
use crate::limits::{IDENTITY_BYTES_MAX, OPERATIONS_IN_FLIGHT_MAX};
use crate::object_name::ObjectNames;
use crate::options::{Addressing, OpenMode, S3Credentials, S3Options};

/// Longest pause between two attempts.
const PAUSE_MAX: std::time::Duration = std::time::Duration::from_secs(5);

/// Validates the options, and returns the object names for the prefix.
pub(crate) fn check(options: &S3Options) -> Result<ObjectNames, OpenError> {
    let invalid = |option, reason| Err(OpenError::Option { option, reason });
    if options.bucket.is_empty() {
        return invalid("bucket", "must not be empty");
    }
    if options.region.is_empty() {
        return invalid("region", "must not be empty: use us-east-1 if the service has no regions");
    }
    let is_url = |text: &String| text.starts_with("http://") || text.starts_with("https://");
    if !options.endpoint.as_ref().is_none_or(is_url) {
        return invalid("endpoint", "must begin with http:// or https://");
    }
    if let Some(class) = options.storage_class.as_deref() {
        if class.is_empty() || !class.bytes().all(|byte| byte.is_ascii_graphic()) {
            return invalid("storage_class", "must be a name such as STANDARD_IA");
        }
        if ARCHIVE_CLASSES.contains(&class) {
            return invalid(
                "storage_class",
                "is an archive: use a class with immediate access, such as GLACIER_IR",
            );
        }
    }
    if options.attempts_max == 0 {
        return invalid("attempts_max", "must be at least 1");
    }
    if !(1..=OPERATIONS_IN_FLIGHT_MAX).contains(&options.operations_in_flight_max) {
        return invalid("operations_in_flight_max", "must be 1 to 4096");
    }
    ObjectNames::new(&options.prefix).or_else(|reason| invalid("prefix", reason))
}

/// Creates a client. It takes only proxies from the environment, and credentials if the options say
/// so.
pub(crate) async fn connect(options: &S3Options) -> Bucket {
    let region = Region::new(options.region.clone());
    let credentials = match &options.credentials {
        S3Credentials::Keys { access_key_id, secret_access_key, session_token } => {
            let keys = Credentials::new(
                access_key_id,
                secret_access_key,
                session_token.clone(),
                None,
                "custos configuration",
            );
            Some(SharedCredentialsProvider::new(keys))
        }
        S3Credentials::UsualChain => {
            let loader = aws_config::defaults(BehaviorVersion::latest()).region(region.clone());
            loader.http_client(aws_http_client()).load().await.credentials_provider()
        }
    };
    let timeouts = TimeoutConfig::builder()
        .connect_timeout(options.deadlines.connect)
        .read_timeout(options.deadlines.attempt)
        .operation_attempt_timeout(options.deadlines.attempt)
        .operation_timeout(options.deadlines.operation)
        .build();
    let retries = RetryConfig::standard()
        .with_max_attempts(options.attempts_max)
        .with_initial_backoff(options.pause)
        .with_max_backoff(PAUSE_MAX);
    let partition = format!("{}-{}-{}", options.name, options.bucket, options.prefix);
    let mut config = aws_sdk_s3::Config::builder()
        .behavior_version(BehaviorVersion::latest())
        .http_client(aws_http_client())
        .region(region)
        .force_path_style(options.addressing == Addressing::Path)
        .timeout_config(timeouts)
        .retry_config(retries)
        // Failures of one bucket must not use up the retry budget of another.
        .retry_partition(RetryPartition::new(partition))
        // The attempt timeout already covers stalled streams.
        .stalled_stream_protection(StalledStreamProtectionConfig::disabled())
        // Writes set their checksum explicitly, and reads are verified against the object's head.
        .request_checksum_calculation(RequestChecksumCalculation::WhenRequired)
        .response_checksum_validation(ResponseChecksumValidation::WhenRequired);
    config.set_credentials_provider(credentials);
    config.set_endpoint_url(options.endpoint.clone());
    Bucket {
        client: Client::from_conf(config.build()),
        location: Location {
            bucket: options.bucket.clone(),
            endpoint: options.endpoint.clone(),
            region: options.region.clone(),
        },
        deadline: options.deadlines.operation,
        storage_class: options.storage_class.as_deref().map(Into::into),
        rejects_conditions: false.into(),
        has_hidden: false.into(),
    }
}

/// Reads the identity of an existing disk, or creates a new one, as `options.mode` says.
pub(crate) async fn establish(
    bucket: &Bucket,
    names: &ObjectNames,
    options: &S3Options,
) -> Result<DiskIdentity, OpenError> {
    let location = location(bucket, names);
    let found = load(bucket, names).await?.map(|stored| stored.identity);
    match (options.mode, found) {
        (OpenMode::Create { .. }, Some(found)) => {
            Err(OpenError::Exists { location, found: found.id })
        }
        (OpenMode::Create { id }, None) => {
            let page = bucket.list(names.root(), None, 1).await;
            let page = page.map_err(OpenError::bucket("list the bucket"))?;
            if let Some((object, _)) = page.objects.into_iter().next() {
                return Err(OpenError::Orphaned { location, object });
            }
            let identity = DiskIdentity::new(id);
            match store(bucket, names, &identity, Precondition::Absent).await {
                // Another process has just created a disk here.
                Err(OpenError::Bucket { kind: ErrorKind::Integrity, .. }) => {
                    let found = load(bucket, names).await?.map_or(id, |found| found.identity.id);
                    Err(OpenError::Exists { location, found })
                }
                outcome => outcome.map(|()| identity),
            }
        }
        (OpenMode::Existing, None) => Err(OpenError::NoIdentity { location }),
        (OpenMode::Existing, Some(found)) => match options.expected_id {
            Some(expected) if expected != found.id => {
                Err(OpenError::WrongIdentity { location, expected, found: found.id })
            }
            _ => Ok(found),
        },
    }
}

/// Checks that the service accepts the storage class and returns its objects at once. Otherwise a
/// mistake would show only when the first shards are old enough to move.
pub(crate) async fn check_class(bucket: &Bucket, names: &ObjectNames) -> Result<(), OpenError> {
    let Some(class) = &bucket.storage_class else { return Ok(()) };
    let name = format!("{}custos-probe", names.root());
    let probe = async {
        bucket.put(&name, Bytes::from_static(b"probe"), Some(class), Precondition::None).await?;
        let read = bucket.get(&name, 0..1).await;
        bucket.delete(&name, None).await.and(read)
    };
    match probe.await {
        // The shards of a full bucket must stay readable.
        Ok(_) | Err(Failure::Full(_)) => Ok(()),
        Err(failure) => Err(OpenError::bucket("use the configured storage_class")(failure)),
    }
}

/// Writes the identity and reads it back.
pub(crate) async fn store(
    bucket: &Bucket,
    names: &ObjectNames,
    identity: &DiskIdentity,
    precondition: Precondition<'_>,
) -> Result<(), OpenError> {
    let text = Bytes::from(identity.encode());
    let put = bucket.put(&names.identity(), text, None, precondition).await;
    put.map_err(OpenError::bucket("write custos-disk.json"))?;
    match load(bucket, names).await? {
        Some(found) if found.identity == *identity => Ok(()),
        _ => Err(OpenError::Bucket {
            operation: "write custos-disk.json",
            reason: format!("{} returns another identity: two processes use it", bucket.location),
            kind: ErrorKind::Unavailable,
        }),
    }
}

pub(crate) struct StoredIdentity {
    pub(crate) identity: DiskIdentity,
    tag: Option<String>,
}

impl StoredIdentity {
    /// Condition that this identity has not been replaced since it was read.
    pub(crate) fn precondition(&self) -> Precondition<'_> {
        self.tag.as_deref().map_or(Precondition::None, Precondition::Tag)
    }
}

pub(crate) async fn load(
    bucket: &Bucket,
    names: &ObjectNames,
) -> Result<Option<StoredIdentity>, OpenError> {
    let location = location(bucket, names);
    let object = match bucket.get(&names.identity(), 0..IDENTITY_BYTES_MAX as u64).await {
        Ok(object) => object,
        Err(Failure::Missing) => return Ok(None),
        Err(Failure::PastEnd) => {
            return Err(OpenError::BadIdentity { location, reason: "it is empty".to_owned() });
        }
        Err(failure) => return Err(OpenError::bucket("read custos-disk.json")(failure)),
    };
    match DiskIdentity::decode(&object.bytes) {
        Ok(identity) => Ok(Some(StoredIdentity { identity, tag: object.tag })),
        Err(DiskIdentityError::Damaged(reason)) => Err(OpenError::BadIdentity { location, reason }),
        Err(DiskIdentityError::Newer(found)) => {
            Err(OpenError::NewerFormat { location, found, supported: DiskIdentity::VERSION })
        }
    }
}

fn location(bucket: &Bucket, names: &ObjectNames) -> String {
    match names.root() {
        "" => bucket.location.to_string(),
        root => format!("{}, prefix {root}", bucket.location),
    }
}
