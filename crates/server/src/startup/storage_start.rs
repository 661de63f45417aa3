//! Converts the configuration of the role `storage` to the options of the storage node.

use std::{env, net::SocketAddr, path::Path};

use custos_core::ErrorKind;
use custos_objectstore::{Addressing, OpenMode, S3Credentials, S3Options};
use custos_storage_node::{
    DiskLocation, DiskSpec, ScrubSettings, StorageOptions, UsedDisk, WhenAbsent,
};

use crate::{
    ServerError,
    config::{BucketConfig, ColdConfig, DiskConfig, StorageConfig},
    data_dir::NODE_DIR,
};

const ACCESS_KEY_ID: &str = "AWS_ACCESS_KEY_ID";
const SECRET_ACCESS_KEY: &str = "AWS_SECRET_ACCESS_KEY";
const SESSION_TOKEN: &str = "AWS_SESSION_TOKEN";

/// Returns the options of a storage node that listens on `address`.
pub(crate) fn options(
    config: &StorageConfig,
    data_dir: &Path,
    address: SocketAddr,
) -> Result<StorageOptions, ServerError> {
    let node_dir = data_dir.join(NODE_DIR);
    let mut options = StorageOptions::new(node_dir, &config.name, config.labels.clone());
    options.endpoint = match &config.endpoint {
        Some(endpoint) => endpoint.clone(),
        // 0.0.0.0 is not an address that others can connect to.
        None if address.ip().is_unspecified() => String::new(),
        None => format!("https://{address}"),
    };
    options.scrub = ScrubSettings {
        bytes_per_second: u64::from(config.scrub.mib_per_second) << 20,
        period_days: config.scrub.period_days,
        ..ScrubSettings::default()
    };
    for (number, disk) in config.disks.iter().enumerate() {
        let (name, location) = (format!("disk {number}"), location(disk)?);
        let weight = match disk {
            DiskConfig::Bucket(bucket) => bucket.weight,
            DiskConfig::Directory { .. } => None,
        };
        options.disks.push(DiskSpec { name, location, weight, absent: WhenAbsent::Create });
    }
    Ok(options)
}

/// Returns the configured disks that belong to a cluster. Changes nothing.
pub(crate) async fn used_disks(config: &StorageConfig) -> Result<Vec<UsedDisk>, ServerError> {
    let locations = config.disks.iter().map(location).collect::<Result<_, _>>()?;
    Ok(custos_storage_node::used_disks(locations).await?)
}

fn location(disk: &DiskConfig) -> Result<DiskLocation, ServerError> {
    Ok(match disk {
        DiskConfig::Directory { path, cold: None } => DiskLocation::Folder(path.clone()),
        DiskConfig::Directory { path, cold: Some(ColdConfig { bucket, after_days }) } => {
            DiskLocation::Tiered {
                folder: path.clone(),
                bucket: s3_options(bucket)?,
                cold_after_days: *after_days,
            }
        }
        DiskConfig::Bucket(bucket) => DiskLocation::Bucket(s3_options(bucket)?),
    })
}

fn s3_options(config: &BucketConfig) -> Result<S3Options, ServerError> {
    let set = |name| env::var(name).ok().filter(|value| !value.is_empty());
    let credentials = match (config.default_chain, set(ACCESS_KEY_ID), set(SECRET_ACCESS_KEY)) {
        (true, ..) => S3Credentials::UsualChain,
        (false, Some(access_key_id), Some(secret_access_key)) => S3Credentials::Keys {
            access_key_id,
            secret_access_key,
            session_token: set(SESSION_TOKEN),
        },
        _ => {
            let message = format!(
                "bucket {} needs credentials: set {ACCESS_KEY_ID} and {SECRET_ACCESS_KEY} in the \
                 environment, or default_chain = true in the configuration",
                config.bucket
            );
            return Err(ServerError::new(ErrorKind::Invalid, message));
        }
    };
    // The storage node sets name and mode.
    let (name, mode) = ("", OpenMode::Existing);
    let mut options = S3Options::new(name, &config.region, &config.bucket, credentials, mode);
    options.endpoint.clone_from(&config.endpoint);
    options.prefix.clone_from(&config.prefix);
    options.storage_class.clone_from(&config.storage_class);
    options.scrub_bytes_max = config.scrub_budget_mib.map(|mib| u64::from(mib) << 20);
    options.addressing = if config.path_style { Addressing::Path } else { Addressing::Host };
    Ok(options)
}

#[cfg(test)]
mod tests {
    use custos_core::Labels;

    use super::*;
    use crate::config::ScrubConfig;

    #[test]
    fn the_endpoint_defaults_to_the_listen_address_unless_that_is_unspecified() {
        let mut config = StorageConfig {
            name: "s1".to_owned(),
            endpoint: None,
            labels: Labels::default(),
            disks: ["/a", "/b"]
                .map(|path| DiskConfig::Directory { path: path.into(), cold: None })
                .to_vec(),
            scrub: ScrubConfig { mib_per_second: 7, period_days: 3 },
        };
        for (endpoint, listen, expected) in [
            (None, "10.0.0.7:7400", "https://10.0.0.7:7400"),
            (None, "0.0.0.0:7400", ""),
            (Some("https://s1.example:7400"), "0.0.0.0:7400", "https://s1.example:7400"),
            (Some(""), "127.0.0.1:7400", ""),
        ] {
            config.endpoint = endpoint.map(str::to_owned);
            let listen = listen.parse().expect("valid");
            let options = options(&config, Path::new("/data"), listen).expect("no buckets");
            assert_eq!(options.endpoint, expected);
            assert_eq!((options.disks[1].name.as_str(), options.disks.len()), ("disk 1", 2));
            assert_eq!(options.scrub.bytes_per_second, 7 << 20);
        }
    }
}
