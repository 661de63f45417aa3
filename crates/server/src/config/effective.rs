use std::collections::{BTreeMap, BTreeSet};

use custos_core::EvidenceKind;

use super::{
    BucketConfig, ColdConfig, DiskConfig, Process, StorageConfig,
    file::{ConfigFile, DiskEntry, NodeTable, PolicyTable, Role},
};

/// Returns the configuration with all defaults as TOML.
pub(crate) fn effective(process: &Process) -> String {
    let Process { server, log, telemetry } = process.clone();
    let (ledger, storage, gateway) = (server.ledger, server.storage, server.gateway);
    let roles = [
        ledger.as_ref().map(|_| Role::Ledger),
        storage.as_ref().map(|_| Role::Storage),
        gateway.as_ref().map(|_| Role::Gateway),
        server.media.as_ref().map(|_| Role::Media),
    ];
    let profile = ledger.as_ref().map(|it| it.profile).or(gateway.as_ref().map(|it| it.profile));
    let mut buckets = BTreeMap::new();
    let disks = storage
        .as_ref()
        .map(|it| it.disks.iter().map(|disk| disk_entry(disk, &mut buckets)).collect());
    let file = ConfigFile {
        roles: roles.into_iter().flatten().collect::<BTreeSet<_>>(),
        data_dir: server.data_dir,
        listen: server.listen,
        metrics: server.metrics_listen,
        shutdown_delay_seconds: server.shutdown_delay_seconds,
        ledger: Some(server.ledger_endpoints).filter(|it| !it.is_empty()),
        media: server.media,
        profile,
        cluster_name: ledger.as_ref().map(|it| it.cluster_name.clone()),
        development: ledger.as_ref().map(|it| it.development),
        expect_nodes: ledger.as_ref().map(|it| it.expect_nodes),
        chunk_size_mib: gateway.as_ref().map(|it| 1 << (it.chunk_size.log2() - 20)),
        console: gateway.as_ref().and_then(|it| it.console.clone()),
        stations: gateway.as_ref().and_then(|it| it.stations.clone()),
        spread_over_hosts: gateway.as_ref().map(|it| it.spread_over_hosts).filter(|it| *it),
        rate_limits: gateway.as_ref().map(|it| it.rate_limits),
        backup: gateway.as_ref().and_then(|it| it.backup.clone()),
        alarms: gateway.as_ref().and_then(|it| it.alarms.clone()),
        log_listen: gateway.as_ref().and_then(|it| it.log_listen),
        recovery_key_file: server.recovery_key_file,
        checkpoints: ledger.as_ref().and_then(|it| it.checkpoints.clone()),
        key_file: gateway.map(|it| it.key_file),
        backup_key_file: ledger.as_ref().and_then(|it| it.backup_key_file.clone()),
        disks,
        node: storage.as_ref().map(node_table),
        scrub: storage.map(|it| it.scrub),
        buckets: (!buckets.is_empty()).then_some(buckets),
        tls: server.tls,
        policy: ledger.as_ref().map(|it| PolicyTable {
            incomplete_descriptor: it.policy.incomplete_descriptor,
            retention_days_av: it.policy.days_of_kind(EvidenceKind::Video),
            retention_days_other: it.policy.days_of_kind(EvidenceKind::Photo),
        }),
        raft: ledger.and_then(|it| it.raft),
        log,
        telemetry,
    };
    toml::to_string(&file).expect("plain values with the tables last").replace("${", "$${")
}

fn node_table(storage: &StorageConfig) -> NodeTable {
    let given = |label: &String| Some(label.clone()).filter(|label| !label.is_empty());
    NodeTable {
        name: Some(storage.name.clone()),
        endpoint: storage.endpoint.clone(),
        zone: given(&storage.labels.zone),
        rack: given(&storage.labels.rack),
        host: given(&storage.labels.host),
    }
}

fn disk_entry(disk: &DiskConfig, buckets: &mut BTreeMap<String, BucketConfig>) -> DiskEntry {
    match disk {
        DiskConfig::Directory { path, cold: None } => DiskEntry::Directory(path.clone()),
        DiskConfig::Directory { path, cold: Some(ColdConfig { bucket, after_days }) } => {
            DiskEntry::Tiered {
                path: path.clone(),
                cold: Some(name_of(bucket, buckets)),
                cold_after_days: Some(*after_days),
            }
        }
        DiskConfig::Bucket(bucket) => DiskEntry::Bucket { bucket: name_of(bucket, buckets) },
    }
}

/// Generates a name, because the names in the file are not kept.
fn name_of(bucket: &BucketConfig, buckets: &mut BTreeMap<String, BucketConfig>) -> String {
    if let Some((name, _)) = buckets.iter().find(|(_, known)| *known == bucket) {
        return name.clone();
    }
    let name = format!("b{}", buckets.len());
    buckets.insert(name.clone(), bucket.clone());
    name
}
