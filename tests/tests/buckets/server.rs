//! A running S3 server with one bucket, and what its administrator can do.

use std::net::SocketAddr;

use aws_sdk_s3::{
    Client, Config,
    config::{
        BehaviorVersion, Credentials, Region, RequestChecksumCalculation, retry::RetryConfig,
    },
    primitives::DateTime,
    types::{ObjectLockLegalHold, ObjectLockRetention, ObjectVersion, VersioningConfiguration},
};
use custos_core::DiskId;
use custos_objectstore::{OpenMode, S3Credentials, S3Options};
use custos_tests::{Process, Scratch, free_address, tool_dir, wait_until};
use tokio::runtime::Runtime;

use crate::{
    LIMIT,
    installation::{Installation, KEY, Make, SECRET},
};

pub(crate) const BUCKET: &str = "footage";
/// The end of the retention that [`Server::retain`] sets, as a date and as Unix time.
pub(crate) const RETAINED_UNTIL: (&str, i64) = ("2100-01-01", 4_102_444_800);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Protection {
    None,
    Versioning,
    ObjectLock,
}

pub(crate) struct Server {
    _processes: Vec<Process>,
    pub(crate) make: Make,
    pub(crate) address: SocketAddr,
    pub(crate) runtime: Runtime,
    pub(crate) scratch: Scratch,
    client: Client,
}

impl Server {
    /// Starts the servers of this run that offer the protection, one after another.
    pub(crate) fn each(protection: Protection) -> impl Iterator<Item = Self> {
        let offers = move |make: &Make| *make != Make::Garage || protection == Protection::None;
        Make::of_this_run()
            .into_iter()
            .filter(offers)
            .filter_map(move |make| Self::start(make, protection))
    }

    /// Returns `None` outside CI if the servers are not installed.
    pub(crate) fn start(make: Make, protection: Protection) -> Option<Self> {
        let programs = tool_dir("CUSTOS_S3_DIR")?;
        println!("{make:?}, protection: {protection:?}");
        let (scratch, address) = (Scratch::new("buckets"), free_address());
        let processes = Installation { programs, dir: scratch.folder("s3"), address }.start(make);
        let config = Config::builder()
            .behavior_version(BehaviorVersion::latest())
            .region(Region::new("us-east-1"))
            .endpoint_url(format!("http://{address}"))
            .force_path_style(true)
            .retry_config(RetryConfig::disabled())
            .request_checksum_calculation(RequestChecksumCalculation::WhenRequired)
            .credentials_provider(Credentials::new(KEY, SECRET, None, None, "test"));
        let (client, runtime) =
            (Client::from_conf(config.build()), Runtime::new().expect("starts"));
        let locks = (protection == Protection::ObjectLock).then_some(true);
        let create =
            client.create_bucket().bucket(BUCKET).set_object_lock_enabled_for_bucket(locks);
        wait_until("the S3 server", LIMIT, || runtime.block_on(create.clone().send()).is_ok());
        let server = Self { _processes: processes, make, address, runtime, scratch, client };
        wait_until("the first write", LIMIT, || server.overwrite("ready"));
        if protection == Protection::Versioning {
            server.set_versioning("Enabled");
        }
        Some(server)
    }

    pub(crate) fn set_versioning(&self, status: &str) {
        let status = VersioningConfiguration::builder().status(status.into()).build();
        let request = self.client.put_bucket_versioning().bucket(BUCKET);
        self.runtime.block_on(request.versioning_configuration(status).send()).expect("set");
    }

    /// Lists the versions of all objects whose names contain `part`.
    pub(crate) fn versions(&self, part: &str) -> Vec<ObjectVersion> {
        let mut all = if self.make == Make::Garage {
            let page = self.runtime.block_on(self.client.list_objects_v2().bucket(BUCKET).send());
            let objects = page.expect("listed").contents.unwrap_or_default();
            objects.into_iter().map(|it| ObjectVersion::builder().set_key(it.key).build()).collect()
        } else {
            let request = self.client.list_object_versions().bucket(BUCKET);
            let page = self.runtime.block_on(request.send()).expect("listed");
            assert_eq!(page.is_truncated, Some(false));
            page.versions.unwrap_or_default()
        };
        all.retain(|it| name(it).contains(part));
        all
    }

    /// Replaces an object with a few bytes. Returns whether that has worked.
    pub(crate) fn overwrite(&self, name: &str) -> bool {
        let request = self.client.put_object().bucket(BUCKET).key(name);
        self.runtime.block_on(request.body(b"damage".to_vec().into()).send()).is_ok()
    }

    /// Deletes an object without naming a version.
    pub(crate) fn hide(&self, name: &str) {
        let request = self.client.delete_object().bucket(BUCKET).key(name);
        self.runtime.block_on(request.send()).expect("hidden");
    }

    pub(crate) fn set_legal_hold(&self, version: &ObjectVersion, status: &str) {
        let hold = ObjectLockLegalHold::builder().status(status.into()).build();
        let request = self.client.put_object_legal_hold().bucket(BUCKET).key(name(version));
        let request = request.set_version_id(version.version_id.clone()).legal_hold(hold);
        self.runtime.block_on(request.send()).expect("set");
    }

    pub(crate) fn retain(&self, version: &ObjectVersion, mode: &str) {
        let until = DateTime::from_secs(RETAINED_UNTIL.1);
        let retention = ObjectLockRetention::builder().mode(mode.into()).retain_until_date(until);
        let request = self.client.put_object_retention().bucket(BUCKET).key(name(version));
        let request = request.set_version_id(version.version_id.clone());
        self.runtime.block_on(request.retention(retention.build()).send()).expect("set");
    }
}

pub(crate) fn name(version: &ObjectVersion) -> &str {
    version.key().expect("an object has a name")
}

/// The environment of `custos` and `custosd` for a server at `address`.
pub(crate) fn environment(address: SocketAddr) -> Vec<(&'static str, String)> {
    vec![
        ("AWS_ENDPOINT_URL", format!("http://{address}")),
        ("AWS_ACCESS_KEY_ID", KEY.to_owned()),
        ("AWS_SECRET_ACCESS_KEY", SECRET.to_owned()),
        ("AWS_EC2_METADATA_DISABLED", "true".to_owned()),
    ]
}

/// The options of a new disk on a server at `address`.
pub(crate) fn options(address: SocketAddr, prefix: &str) -> S3Options {
    let (access_key_id, secret_access_key) = (KEY.to_owned(), SECRET.to_owned());
    let keys = S3Credentials::Keys { access_key_id, secret_access_key, session_token: None };
    let mode = OpenMode::Create { id: DiskId([1; 16]) };
    S3Options {
        endpoint: Some(format!("http://{address}")),
        prefix: prefix.to_owned(),
        ..S3Options::new("disk", "us-east-1", BUCKET, keys, mode)
    }
}
