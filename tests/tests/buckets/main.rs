//! Buckets on real servers: MinIO, and in the long run also SeaweedFS, Garage and Ceph RGW.

mod backups;
mod cluster;
mod costs;
mod destruction;
mod installation;
mod losses;
mod relay;
mod server;
mod services;
mod settings;

/// For something that happens in the background.
const LIMIT: std::time::Duration = std::time::Duration::from_secs(120);
