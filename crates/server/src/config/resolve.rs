//! Applies defaults to a configuration file and checks its values.

use std::{
    collections::BTreeMap,
    fmt::Debug,
    path::{Path, PathBuf},
};

use custos_backup::BackupLocation;
use custos_core::records::RecordsPolicy;
use custos_core::{ChunkSize, ErasureProfile, Labels, is_node_name};
use custos_ledger::{RETENTION_DAYS_MIN, derived::LEASE_SECONDS_MAX};
use custos_verify::note::{KeyType, VerifierKey};
use tracing_subscriber::EnvFilter;

use super::{
    AlarmsConfig, BackupConfig, BucketConfig, CheckpointsConfig, ColdConfig, ConsoleConfig,
    DiskConfig, GatewayConfig, LedgerConfig, MailConfig, MediaConfig, OauthConfig, Process,
    RaftConfig, ServerConfig, StationsConfig, StorageConfig, TlsFiles,
    file::{ConfigFile, DiskEntry, NodeTable, Role},
};
use crate::alarms::{MailServer, WebhookFormat, mailbox};

const CLUSTER_NAME_BYTES_MAX: usize = 128;
const LABEL_BYTES_MAX: usize = 64;
/// Name of the storage node if the process has all roles.
const NODE_NAME_DEFAULT: &str = "local";
const CLUSTER_NAME_DEFAULT: &str = "custos.local";
const SHUTDOWN_DELAY_SECONDS_MAX: u32 = 300;
const WITNESSES_MAX: usize = 16;
const RECIPIENTS_MAX: usize = 16;
const MEDIA_JOBS_MAX: usize = 64;
const COLD_DAYS_DEFAULT: u32 = 90;

const LABEL: &str = "a name of 1 to 64 bytes on one line";
const NODE_NAME: &str = "1 to 64 letters, digits, dots, underscores or hyphens";
const ENDPOINT: &str =
    "an address that other processes can reach, such as \"https://10.0.0.7:7400\"";
const URL: &str = "an address that starts with http:// or https://";
const COUNT: &str = "at least 1";

/// Resolves the values of a file in the directory `dir`.
pub(super) fn resolve(file: ConfigFile, dir: &Path) -> Result<Process, String> {
    ensure(!file.roles.is_empty(), "roles", &[""; 0], "at least one role")?;
    check_roles(&file)?;
    let ledger = file.roles.contains(&Role::Ledger).then(|| ledger(&file, dir)).transpose()?;
    let gateway = file.roles.contains(&Role::Gateway).then(|| gateway(&file, dir)).transpose()?;
    let storage = file.roles.contains(&Role::Storage).then(|| storage(&file, dir)).transpose()?;
    let media = file.roles.contains(&Role::Media).then(|| media(&file, dir)).transpose()?;
    let ledger_endpoints = match ledger {
        Some(_) => Vec::new(),
        None if storage.is_none() && gateway.is_none() => Vec::new(),
        None => {
            let endpoints = required(file.ledger, "ledger", "the addresses of the ledger")?;
            ensure(!endpoints.is_empty(), "ledger", &endpoints, "at least one address")?;
            endpoints
        }
    };
    ledger_endpoints.iter().try_for_each(|endpoint| check_endpoint("ledger", endpoint))?;
    let is_filter = !file.log.level.is_empty() && EnvFilter::try_new(&file.log.level).is_ok();
    let filter = "a filter such as \"info\" or \"info,custos_gateway=debug\"";
    ensure(is_filter, "log.level", &file.log.level, filter)?;
    if let Some(collector) = &file.telemetry.otlp_endpoint {
        let is_http = collector.strip_prefix("http://").is_some_and(|host| !host.is_empty());
        let expected = "the http:// address of an OTLP gRPC collector";
        ensure(is_http, "telemetry.otlp_endpoint", collector, expected)?;
    }
    let delay = file.shutdown_delay_seconds;
    ensure(delay <= SHUTDOWN_DELAY_SECONDS_MAX, "shutdown_delay_seconds", &delay, "at most 300")?;
    let recovery = file.recovery_key_file.as_ref().map(|it| path(dir, "recovery_key_file", it));
    let server = ServerConfig {
        recovery_key_file: recovery.transpose()?,
        shutdown_delay_seconds: delay,
        data_dir: path(dir, "data_dir", &file.data_dir)?,
        listen: file.listen,
        metrics_listen: file.metrics,
        tls: TlsFiles {
            ca: path(dir, "tls.ca", &file.tls.ca)?,
            certificate: path(dir, "tls.certificate", &file.tls.certificate)?,
            key: path(dir, "tls.key", &file.tls.key)?,
            crl: file.tls.crl.as_ref().map(|it| path(dir, "tls.crl", it)).transpose()?,
        },
        ledger_endpoints,
        ledger,
        storage,
        gateway,
        media,
    };
    Ok(Process { server, log: file.log, telemetry: file.telemetry })
}

/// Rejects keys of roles that the process does not have.
fn check_roles(file: &ConfigFile) -> Result<(), String> {
    use Role::{Gateway, Ledger, Media, Storage};
    let keys: [(&str, bool, &[Role]); _] = [
        ("ledger", file.ledger.is_some() && file.roles.contains(&Ledger), &[]),
        ("ledger", file.ledger.is_some(), &[Storage, Gateway]),
        ("media", file.media.is_some(), &[Media]),
        ("profile", file.profile.is_some(), &[Ledger, Gateway]),
        ("cluster_name", file.cluster_name.is_some(), &[Ledger]),
        ("development", file.development.is_some(), &[Ledger]),
        ("expect_nodes", file.expect_nodes.is_some(), &[Ledger]),
        ("policy", file.policy.is_some(), &[Ledger]),
        ("backup_key_file", file.backup_key_file.is_some(), &[Ledger]),
        ("recovery_key_file", file.recovery_key_file.is_some(), &[Ledger, Gateway]),
        ("checkpoints", file.checkpoints.is_some(), &[Ledger]),
        ("log_listen", file.log_listen.is_some(), &[Gateway]),
        ("raft", file.raft.is_some(), &[Ledger]),
        ("disks", file.disks.is_some(), &[Storage]),
        ("node", file.node.is_some(), &[Storage]),
        ("scrub", file.scrub.is_some(), &[Storage]),
        ("buckets", file.buckets.is_some(), &[Storage]),
        ("chunk_size_mib", file.chunk_size_mib.is_some(), &[Gateway]),
        ("console", file.console.is_some(), &[Gateway]),
        ("stations", file.stations.is_some(), &[Gateway]),
        ("spread_over_hosts", file.spread_over_hosts.is_some(), &[Gateway]),
        ("rate_limits", file.rate_limits.is_some(), &[Gateway]),
        ("backup", file.backup.is_some(), &[Gateway]),
        ("alarms", file.alarms.is_some(), &[Gateway]),
        ("key_file", file.key_file.is_some(), &[Gateway]),
    ];
    let unused = keys.into_iter().find(|(_, is_given, roles)| {
        *is_given && !roles.iter().any(|role| file.roles.contains(role))
    });
    match unused {
        Some((key, ..)) => Err(format!(
            "{key} is not used by the roles of this process; remove it or change `roles`"
        )),
        None => Ok(()),
    }
}

fn ledger(file: &ConfigFile, dir: &Path) -> Result<LedgerConfig, String> {
    let cluster_name = file.cluster_name.as_deref().unwrap_or(CLUSTER_NAME_DEFAULT);
    let is_name = (1..=CLUSTER_NAME_BYTES_MAX).contains(&cluster_name.len())
        && cluster_name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-".contains(&byte));
    let expected = "1 to 128 letters, digits, dots and dashes, such as \"evidence.example\"";
    ensure(is_name, "cluster_name", &cluster_name, expected)?;
    let expect_nodes = file.expect_nodes.unwrap_or(1);
    ensure(expect_nodes > 0, "expect_nodes", &expect_nodes, COUNT)?;
    let policy = file.policy.clone().unwrap_or_default();
    for (key, days) in [
        ("policy.retention_days_av", policy.retention_days_av),
        ("policy.retention_days_other", policy.retention_days_other),
    ] {
        ensure(days >= RETENTION_DAYS_MIN, key, &days, "at least 365 days (rule R10)")?;
    }
    let backup_key_file = file.backup_key_file.as_ref().map(|it| path(dir, "backup_key_file", it));
    Ok(LedgerConfig {
        cluster_name: cluster_name.to_owned(),
        development: file.development.unwrap_or(false),
        policy: RecordsPolicy {
            incomplete_descriptor: policy.incomplete_descriptor,
            kinds: RecordsPolicy::kinds(policy.retention_days_av, policy.retention_days_other),
            ..RecordsPolicy::standard()
        },
        profile: file.profile.unwrap_or(ErasureProfile::P4_2),
        expect_nodes,
        backup_key_file: backup_key_file.transpose()?,
        raft: file.raft.as_ref().map(raft).transpose()?,
        checkpoints: file.checkpoints.as_ref().map(|it| checkpoints(it, dir)).transpose()?,
    })
}

fn checkpoints(table: &CheckpointsConfig, dir: &Path) -> Result<CheckpointsConfig, String> {
    let CheckpointsConfig { interval_seconds, time_stamp_url, time_stamp_ca_file, witnesses } =
        table;
    ensure(*interval_seconds > 0, "checkpoints.interval_seconds", interval_seconds, COUNT)?;
    if let Some(url) = time_stamp_url {
        ensure(origin_of(url).is_some(), "checkpoints.time_stamp_url", url, URL)?;
    }
    let count = witnesses.len();
    ensure(count <= WITNESSES_MAX, "checkpoints.witnesses", &count, "at most 16 witnesses")?;
    for witness in witnesses {
        ensure(origin_of(&witness.url).is_some(), "checkpoints.witnesses.url", &witness.url, URL)?;
        let is_key =
            witness.key.parse().is_ok_and(|it: VerifierKey| it.key_type == KeyType::Witness);
        let expected = "the verifier key that the witness prints at its start";
        ensure(is_key, "checkpoints.witnesses.key", &witness.key, expected)?;
    }
    let key = "checkpoints.time_stamp_ca_file";
    let time_stamp_ca_file =
        time_stamp_ca_file.as_ref().map(|it| path(dir, key, it)).transpose()?;
    if let Some(file) = &time_stamp_ca_file {
        custos_ledger_node::Endorser::read_authorities(file)
            .map_err(|it| format!("{key}: {it}"))?;
    }
    Ok(CheckpointsConfig { time_stamp_ca_file, ..table.clone() })
}

fn raft(table: &RaftConfig) -> Result<RaftConfig, String> {
    ensure(is_node_name(&table.name), "raft.name", &table.name, NODE_NAME)?;
    table.members.iter().try_for_each(|endpoint| check_endpoint("raft.members", endpoint))?;
    let mut raft = table.clone();
    raft.members.sort();
    raft.members.dedup();
    if raft.endpoint.is_empty() && !raft.listen.ip().is_unspecified() && raft.listen.port() > 0 {
        raft.endpoint = format!("https://{}", raft.listen);
    }
    check_endpoint("raft.endpoint", &raft.endpoint)?;
    let has_others = !raft.compare_with_all || raft.other_members().count() >= 2;
    let expected = "all members, and at least two others, because raft.compare_with_all is set";
    ensure(has_others, "raft.members", &raft.members, expected)?;
    Ok(raft)
}

fn gateway(file: &ConfigFile, dir: &Path) -> Result<GatewayConfig, String> {
    let chunk_size = match file.chunk_size_mib {
        None => ChunkSize::DEFAULT,
        Some(mib) => ChunkSize::new(u64::from(mib) << 20)
            .ok_or_else(|| invalid("chunk_size_mib", &mib, "a power of two from 1 to 64"))?,
    };
    let key_file = required(file.key_file.as_deref(), "key_file", "the file of the key")?;
    Ok(GatewayConfig {
        profile: file.profile.unwrap_or(ErasureProfile::P4_2),
        chunk_size,
        key_file: path(dir, "key_file", key_file)?,
        console: file.console.as_ref().map(|it| console(it, dir)).transpose()?,
        backup: file.backup.as_ref().map(|it| backup(it, dir)).transpose()?,
        alarms: file.alarms.as_ref().map(|it| alarms(it, dir)).transpose()?,
        stations: file.stations.as_ref().map(|it| stations(it, file, dir)).transpose()?,
        spread_over_hosts: file.spread_over_hosts.unwrap_or(false),
        log_listen: file.log_listen,
        rate_limits: file.rate_limits.unwrap_or_default(),
    })
}

fn media(file: &ConfigFile, dir: &Path) -> Result<MediaConfig, String> {
    let table = file.media.clone().unwrap_or_default();
    let MediaConfig { gateways, jobs, lease_seconds, language, .. } = &table;
    if !file.roles.contains(&Role::Gateway) {
        if file.roles.len() > 1 {
            return Err("the role media must be the only one, or run beside gateway".to_owned());
        }
        let gateways =
            required(gateways.as_ref(), "media.gateways", "the addresses of the gateways")?;
        ensure(!gateways.is_empty(), "media.gateways", gateways, "at least one address")?;
        gateways.iter().try_for_each(|it| check_endpoint("media.gateways", it))?;
    } else if gateways.is_some() {
        return Err("media.gateways is not used beside the role gateway; remove it".to_owned());
    }
    ensure(*jobs <= MEDIA_JOBS_MAX, "media.jobs", jobs, "0 to 64")?;
    ensure(
        (2..=LEASE_SECONDS_MAX).contains(lease_seconds),
        "media.lease_seconds",
        lease_seconds,
        "2 to 600",
    )?;
    if let Some(language) = language {
        let is_known = ["auto", "zh", "en"].contains(&language.as_str());
        ensure(is_known, "media.language", language, "auto, zh or en")?;
    }
    let file = |key, file: &Option<PathBuf>| file.as_ref().map(|it| path(dir, key, it)).transpose();
    Ok(MediaConfig {
        ffmpeg: file("media.ffmpeg", &table.ffmpeg)?,
        models_dir: file("media.models_dir", &table.models_dir)?,
        engines_dir: file("media.engines_dir", &table.engines_dir)?,
        ..table
    })
}

fn backup(table: &BackupConfig, dir: &Path) -> Result<BackupConfig, String> {
    let to = match table.to.parse() {
        Ok(BackupLocation::Folder(folder)) => {
            path(dir, "backup.to", &folder)?.display().to_string()
        }
        Ok(bucket) => bucket.to_string(),
        Err(_) => return Err(invalid("backup.to", &table.to, "a directory or s3://BUCKET/PREFIX")),
    };
    Ok(BackupConfig { to, ..table.clone() })
}

fn alarms(table: &AlarmsConfig, dir: &Path) -> Result<AlarmsConfig, String> {
    for (key, url) in [("alarms.webhook", &table.webhook), ("alarms.heartbeat", &table.heartbeat)] {
        if let Some(url) = url {
            ensure(origin_of(url).is_some() && url.parse::<hyper::Uri>().is_ok(), key, url, URL)?;
        }
    }
    if !table.has_recipients() && table.heartbeat.is_none() {
        return Err("alarms needs `webhook`, `heartbeat` or a table [alarms.mail]".to_owned());
    }
    if table.webhook_format.is_some() && table.webhook.is_none() {
        return Err("alarms.webhook_format needs alarms.webhook".to_owned());
    }
    let format = table.webhook_format.or(table.webhook.as_deref().map(WebhookFormat::of_url));
    let (key, secret_file) = ("alarms.webhook_secret_file", table.webhook_secret_file.as_ref());
    if secret_file.is_some() && !format.is_some_and(WebhookFormat::can_sign) {
        return Err(format!(
            "{key} needs a webhook of DingTalk or Feishu; remove it, or set alarms.webhook_format"
        ));
    }
    Ok(AlarmsConfig {
        webhook_secret_file: secret_file.map(|it| path(dir, key, it)).transpose()?,
        mail: table.mail.as_ref().map(|it| mail(it, dir)).transpose()?,
        ..table.clone()
    })
}

fn mail(table: &MailConfig, dir: &Path) -> Result<MailConfig, String> {
    let MailConfig { to, from, server, user, password_file, ca_file, .. } = table;
    ensure((1..=RECIPIENTS_MAX).contains(&to.len()), "alarms.mail.to", to, "1 to 16 addresses")?;
    for (key, address) in
        to.iter().map(|it| ("alarms.mail.to", it)).chain([("alarms.mail.from", from)])
    {
        mailbox(address).map_err(|expected| invalid(key, address, expected))?;
    }
    let key = "alarms.mail.server";
    let parsed: MailServer = server.parse().map_err(|expected| invalid(key, server, expected))?;
    let expected = "smtps:// or smtp://, because a password is never sent without encryption";
    ensure(parsed.is_encrypted() || user.is_none(), key, server, expected)?;
    let expected = "smtps:// or smtp://, because legacy_tls is set";
    ensure(parsed.is_encrypted() || !table.legacy_tls, key, server, expected)?;
    if let Some(name) = &table.hello_name {
        let is_valid = (1..=255).contains(&name.len())
            && name.bytes().all(|it| it.is_ascii_alphanumeric() || b".-_:[]".contains(&it));
        ensure(is_valid, "alarms.mail.hello_name", name, "a name such as custos.agency.example")?;
    }
    if let Some(table) = &table.oauth {
        required(
            user.as_ref(),
            "alarms.mail.user",
            "the mailbox from which the application sends",
        )?;
        oauth(table)?;
    }
    if user.is_some() != password_file.is_some() {
        return Err(
            "alarms.mail.user and alarms.mail.password_file must be given together".to_owned()
        );
    }
    let file = |key, file: &Option<PathBuf>| file.as_ref().map(|it| path(dir, key, it)).transpose();
    Ok(MailConfig {
        password_file: file("alarms.mail.password_file", password_file)?,
        ca_file: file("alarms.mail.ca_file", ca_file)?,
        ..table.clone()
    })
}

fn oauth(OauthConfig { token_url, client_id, .. }: &OauthConfig) -> Result<(), String> {
    let url: hyper::Uri = token_url.parse().unwrap_or_default();
    let is_local = matches!(url.host(), Some("localhost" | "127.0.0.1" | "[::1]"));
    let is_valid =
        origin_of(token_url).is_some() && (url.scheme_str() == Some("https") || is_local);
    ensure(
        is_valid,
        "alarms.mail.oauth.token_url",
        token_url,
        "an address that starts with https://",
    )?;
    ensure(!client_id.is_empty(), "alarms.mail.oauth.client_id", client_id, "the application's ID")
}

fn stations(
    table: &StationsConfig,
    file: &ConfigFile,
    dir: &Path,
) -> Result<StationsConfig, String> {
    if table.issuer_key.is_some() && file.console.is_none() {
        return Err("stations.issuer_key needs [console], through which stations join".to_owned());
    }
    if let Some(gateways) = &table.gateways {
        ensure(!gateways.is_empty(), "stations.gateways", gateways, "at least one address")?;
        gateways.iter().try_for_each(|it| check_endpoint("stations.gateways", it))?;
    }
    for url in table.consoles.iter().flatten() {
        let expected = "an address without a path, such as \"https://evidence.example:7480\"";
        ensure(origin_of(url) == Some(url), "stations.consoles", url, expected)?;
    }
    let issuer_key = table.issuer_key.as_ref().map(|it| path(dir, "stations.issuer_key", it));
    let issuer = path(dir, "stations.issuer", &table.issuer)?;
    Ok(StationsConfig { issuer, issuer_key: issuer_key.transpose()?, ..table.clone() })
}

fn console(table: &ConsoleConfig, dir: &Path) -> Result<ConsoleConfig, String> {
    let url = table.url.as_deref().map(|it| it.trim_end_matches('/'));
    if url.is_some() || table.has_tls() {
        let expected = "the address that people open, such as \"https://evidence.example\"";
        let url = required(url, "console.url", expected)?;
        let is_local = !table.has_tls() && url.starts_with("http://localhost:");
        let is_valid = origin_of(url) == Some(url) && (url.starts_with("https:") || is_local);
        ensure(is_valid, "console.url", url, expected)?;
    }
    if let Some(tiles) = &table.tile_url {
        let is_valid =
            origin_of(tiles).is_some() && ["{z}", "{x}", "{y}"].iter().all(|it| tiles.contains(it));
        let expected = "a URL such as \"https://maps.example/{z}/{x}/{y}.png\"";
        ensure(is_valid, "console.tile_url", tiles, expected)?;
    }
    if table.certificate.is_some() != table.key.is_some() {
        return Err("console.certificate and console.key must be given together".to_owned());
    }
    let file = |key, file: &Option<PathBuf>| file.as_ref().map(|it| path(dir, key, it)).transpose();
    Ok(ConsoleConfig {
        url: url.map(str::to_owned),
        certificate: file("console.certificate", &table.certificate)?,
        key: file("console.key", &table.key)?,
        client_secret_file: file("console.client_secret_file", &table.client_secret_file)?,
        ..table.clone()
    })
}

/// Returns scheme, host and port of an HTTP URL.
pub(crate) fn origin_of(url: &str) -> Option<&str> {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    let host = rest.split('/').next().filter(|it| !it.is_empty())?;
    let is_host = host.bytes().all(|it| it.is_ascii_alphanumeric() || b".-:[]".contains(&it));
    is_host.then(|| &url[..url.len() - rest.len() + host.len()])
}

fn storage(file: &ConfigFile, dir: &Path) -> Result<StorageConfig, String> {
    // A process with all roles can be the only one. Then no other process connects to it.
    let is_complete = file.roles.is_superset(&[Role::Ledger, Role::Storage, Role::Gateway].into());
    let default = NodeTable::default();
    let node = file.node.as_ref().unwrap_or(&default);
    let name = match &node.name {
        None if is_complete => NODE_NAME_DEFAULT,
        name => required(name.as_deref(), "node.name", NODE_NAME)?,
    };
    let host = node.host.as_deref().unwrap_or(name);
    ensure(is_node_name(name), "node.name", name, NODE_NAME)?;
    check_label("node.host", host)?;
    for (key, label) in [("node.zone", &node.zone), ("node.rack", &node.rack)] {
        // Kubernetes passes an empty text for a missing label.
        label
            .iter()
            .filter(|label| !label.is_empty())
            .try_for_each(|label| check_label(key, label))?;
    }
    if file.listen.ip().is_unspecified() && !is_complete {
        required(node.endpoint.as_ref(), "node.endpoint", ENDPOINT)?;
    }
    node.endpoint.iter().try_for_each(|endpoint| check_endpoint("node.endpoint", endpoint))?;
    let scrub = file.scrub.unwrap_or_default();
    ensure(scrub.mib_per_second > 0, "scrub.mib_per_second", &scrub.mib_per_second, COUNT)?;
    ensure(scrub.period_days > 0, "scrub.period_days", &scrub.period_days, COUNT)?;
    Ok(StorageConfig {
        name: name.to_owned(),
        endpoint: node.endpoint.clone(),
        labels: Labels {
            zone: node.zone.clone().unwrap_or_default(),
            rack: node.rack.clone().unwrap_or_default(),
            host: host.to_owned(),
        },
        disks: disks(file, dir)?,
        scrub,
    })
}

fn disks(file: &ConfigFile, dir: &Path) -> Result<Vec<DiskConfig>, String> {
    let no_buckets = BTreeMap::new();
    let buckets = file.buckets.as_ref().unwrap_or(&no_buckets);
    let bucket = |name: &String| match buckets.get(name) {
        Some(bucket) => checked_bucket(name, bucket),
        None => Err(invalid("disks", name, "the name of a table [buckets.NAME]")),
    };
    let entries = file.disks.as_deref().unwrap_or_default();
    ensure(!entries.is_empty(), "disks", &entries, "at least one directory or bucket")?;
    let mut disks = Vec::with_capacity(entries.len());
    for entry in entries {
        let disk = match entry {
            DiskEntry::Directory(it) => {
                DiskConfig::Directory { path: path(dir, "disks", it)?, cold: None }
            }
            DiskEntry::Tiered { path: it, cold, cold_after_days } => {
                let after_days = cold_after_days.unwrap_or(COLD_DAYS_DEFAULT);
                let bucket = cold.as_ref().map(bucket).transpose()?;
                let cold = bucket.map(|bucket| ColdConfig { bucket, after_days });
                DiskConfig::Directory { path: path(dir, "disks", it)?, cold }
            }
            DiskEntry::Bucket { bucket: name } => DiskConfig::Bucket(bucket(name)?),
        };
        ensure(!disks.contains(&disk), "disks", entry, "different from the other disks")?;
        disks.push(disk);
    }
    Ok(disks)
}

fn checked_bucket(name: &str, bucket: &BucketConfig) -> Result<BucketConfig, String> {
    let key = |field| format!("buckets.{name}.{field}");
    if let Some(service) = &bucket.endpoint {
        let host = service.strip_prefix("http://").or_else(|| service.strip_prefix("https://"));
        let expected = "the http:// or https:// address of an S3-compatible service";
        ensure(host.is_some_and(|host| !host.is_empty()), &key("endpoint"), service, expected)?;
    }
    ensure(bucket.weight != Some(0), &key("weight"), &0, COUNT)?;
    Ok(BucketConfig { prefix: bucket.prefix.trim_matches('/').to_owned(), ..bucket.clone() })
}

fn check_label(key: &str, label: &str) -> Result<(), String> {
    let is_label =
        (1..=LABEL_BYTES_MAX).contains(&label.len()) && !label.contains(char::is_control);
    ensure(is_label, key, label, LABEL)
}

/// Accepts `https://`, a host and a port.
fn check_endpoint(key: &str, endpoint: &str) -> Result<(), String> {
    let address = endpoint.strip_prefix("https://").and_then(|rest| rest.rsplit_once(':'));
    let is_endpoint = address.is_some_and(|(host, port)| {
        !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok()
    });
    ensure(is_endpoint, key, &endpoint, ENDPOINT)
}

fn path(dir: &Path, key: &str, path: &Path) -> Result<PathBuf, String> {
    ensure(!path.as_os_str().is_empty(), key, &path, "a path")?;
    // A directory of this name can have the data of an earlier start.
    let means_home = path.starts_with("~") && !dir.join("~").exists();
    ensure(!means_home, key, &path, "a path without `~`, which only a shell expands; use ${HOME}")?;
    Ok(dir.join(path))
}

fn required<T>(value: Option<T>, key: &str, expected: &str) -> Result<T, String> {
    value.ok_or_else(|| format!("{key} is missing; must be {expected}"))
}

fn ensure(
    is_valid: bool,
    key: &str,
    value: &(impl Debug + ?Sized),
    expected: &str,
) -> Result<(), String> {
    if is_valid { Ok(()) } else { Err(invalid(key, value, expected)) }
}

fn invalid(key: &str, value: &(impl Debug + ?Sized), expected: &str) -> String {
    format!("{key} is {value:?}; must be {expected}")
}
