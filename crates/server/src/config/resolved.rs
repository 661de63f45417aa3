use std::{
    net::SocketAddr,
    num::{NonZeroU32, NonZeroUsize},
    path::PathBuf,
    time::Duration,
};

use custos_core::{ChunkSize, ErasureProfile, Labels, NodeRole, records::RecordsPolicy};
use custos_ledger_node::{Endorser, Witness};
use custos_texts::Language;
use serde::{Deserialize, Serialize};

use crate::alarms::WebhookFormat;

/// The configuration of one `custosd` process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Process {
    pub(crate) server: ServerConfig,
    pub(crate) log: LogOptions,
    pub(crate) telemetry: TelemetryOptions,
}

/// The roles of a process and what they share. At least one role is set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServerConfig {
    pub(crate) data_dir: PathBuf,
    /// Address of the gRPC services. Port 0 takes a free port.
    pub(crate) listen: SocketAddr,
    /// Address of the metrics page and the probes, which are served over HTTP without authentication.
    pub(crate) metrics_listen: Option<SocketAddr>,
    /// Time for which a stopping process still accepts connections, although it is not ready.
    pub(crate) shutdown_delay_seconds: u32,
    pub(crate) tls: TlsFiles,
    /// The public recovery key, for the roles `ledger` and `gateway`.
    pub(crate) recovery_key_file: Option<PathBuf>,
    /// Endpoints of the ledger; empty if it runs in this process.
    pub(crate) ledger_endpoints: Vec<String>,
    pub(crate) ledger: Option<LedgerConfig>,
    pub(crate) storage: Option<StorageConfig>,
    pub(crate) gateway: Option<GatewayConfig>,
    pub(crate) media: Option<MediaConfig>,
}

impl ServerConfig {
    /// Whether `media` is its only role. Such a process knows neither the ledger nor any key.
    pub(crate) fn is_worker(&self) -> bool {
        self.media.is_some() && self.gateway.is_none()
    }

    pub(crate) fn console(&self) -> Option<&ConsoleConfig> {
        self.gateway.as_ref()?.console.as_ref()
    }

    pub(crate) fn stations(&self) -> Option<&StationsConfig> {
        self.gateway.as_ref()?.stations.as_ref()
    }

    /// Returns the roles of the process, and the names that their certificates must have. Any name is
    /// valid for a role without one.
    pub(crate) fn nodes(&self) -> Vec<(NodeRole, Option<&str>)> {
        let raft = self.ledger.as_ref().map(|it| it.raft.as_ref().map(|raft| raft.name.as_str()));
        let storage = self.storage.as_ref().map(|it| Some(it.name.as_str()));
        let gateway = self.gateway.as_ref().map(|_| None);
        [(NodeRole::Ledger, raft), (NodeRole::Storage, storage), (NodeRole::Gateway, gateway)]
            .into_iter()
            .filter_map(|(role, name)| Some((role, name?)))
            .collect()
    }

    /// Returns the erasure profile of the first placement groups if this process creates them on
    /// its own disks.
    pub(crate) fn own_placement_group_profile(&self) -> Option<ErasureProfile> {
        let ledger = self.ledger.as_ref()?;
        (self.storage.is_some() && ledger.expect_nodes == 1).then_some(ledger.profile)
    }
}

/// The role `media`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct MediaConfig {
    /// Addresses of all gateways, such as `["https://10.0.0.1:7400"]`. A name stands for all its
    /// addresses. Default: required without the role `gateway`.
    pub(crate) gateways: Option<Vec<String>>,
    /// Concurrent background jobs of each kind, from 0 to 64. Each uses one core at the lowest
    /// priority. Jobs that somebody waits for run in addition.
    pub(crate) jobs: usize,
    /// A job goes to another worker if this one is silent for so long: 2 to 600.
    pub(crate) lease_seconds: u32,
    /// Lets decoders run on a kernel that cannot confine them. A crafted file can then take over
    /// this process.
    pub(crate) allow_unconfined: bool,
    /// The program `ffmpeg`, with `ffprobe` beside it. Default: from `PATH`.
    pub(crate) ffmpeg: Option<PathBuf>,
    /// Directory of the speech models. Default: `CUSTOS_MODELS_DIR`, or `/var/lib/custos-models`.
    pub(crate) models_dir: Option<PathBuf>,
    /// Directory of the programs that run them. Default: `CUSTOS_ENGINES_DIR`, or
    /// `/usr/lib/custos/engines`.
    pub(crate) engines_dir: Option<PathBuf>,
    /// The spoken language: `"zh"` or `"en"`. Default: `"auto"`, which detects it.
    pub(crate) language: Option<String>,
}

impl Default for MediaConfig {
    fn default() -> Self {
        Self {
            gateways: None,
            jobs: 1,
            lease_seconds: 30,
            allow_unconfined: false,
            ffmpeg: None,
            models_dir: None,
            engines_dir: None,
            language: None,
        }
    }
}

/// The role `ledger`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LedgerConfig {
    /// First part of the custody log's origin line. Applies to a new cluster only.
    pub(crate) cluster_name: String,
    /// Whether signatures and registered keys are optional. Applies to a new cluster only.
    pub(crate) development: bool,
    /// First version of the records policy. Applies to a new cluster only.
    pub(crate) policy: RecordsPolicy,
    /// Erasure profile of the first placement groups.
    pub(crate) profile: ErasureProfile,
    /// Storage nodes that must join before the first placement groups are created.
    pub(crate) expect_nodes: u32,
    /// File of the backup key; in the data directory if `None`.
    pub(crate) backup_key_file: Option<PathBuf>,
    /// `None` if one process runs the ledger alone.
    pub(crate) raft: Option<RaftConfig>,
    pub(crate) checkpoints: Option<CheckpointsConfig>,
}

/// The outsiders that confirm checkpoints of the custody log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct CheckpointsConfig {
    /// Time between two requests for cosignatures and a time-stamp.
    pub(crate) interval_seconds: u32,
    /// Address of a time-stamp authority (RFC 3161).
    pub(crate) time_stamp_url: Option<String>,
    /// Root certificates of that authority in PEM. If it is set, the ledger stores only time-stamps
    /// that `custos verify --tsa-ca` accepts with this file.
    pub(crate) time_stamp_ca_file: Option<PathBuf>,
    /// A list of up to 16 witnesses, which cosign checkpoints.
    pub(crate) witnesses: Vec<WitnessConfig>,
}

impl Default for CheckpointsConfig {
    fn default() -> Self {
        Self {
            interval_seconds: 300,
            time_stamp_url: None,
            time_stamp_ca_file: None,
            witnesses: Vec::new(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct WitnessConfig {
    /// HTTP or HTTPS address of the witness.
    pub(crate) url: String,
    /// The verifier key that the witness prints at its start.
    pub(crate) key: String,
}

impl CheckpointsConfig {
    /// The configuration must have been checked.
    pub(crate) fn endorser(&self) -> Endorser {
        let witness = |it: &WitnessConfig| Witness {
            url: it.url.trim_end_matches('/').to_owned(),
            key: it.key.parse().expect("the key was checked"),
        };
        Endorser {
            witnesses: self.witnesses.iter().map(witness).collect(),
            time_stamp_url: self.time_stamp_url.clone(),
            time_stamp_ca_file: self.time_stamp_ca_file.clone(),
            interval: Duration::from_secs(self.interval_seconds.into()),
        }
    }
}

/// Membership in the Raft group of the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RaftConfig {
    /// Name of this member, which is unique in the group and matches its certificate.
    pub(crate) name: String,
    /// Address that serves the other members only.
    pub(crate) listen: SocketAddr,
    /// Address at which the other members reach `raft.listen`. It cannot change later, and is
    /// required if that is a wildcard address. Default: from `raft.listen`.
    #[serde(default)]
    pub(crate) endpoint: String,
    /// The `raft.endpoint` of each member. A process without data joins them, and a member compares
    /// its signatures with them.
    #[serde(default)]
    pub(crate) members: Vec<String>,
    /// Whether this member signs checkpoints only while all others respond. This prevents a split
    /// of the signed log, but receipts stop while one member is down (ADR 25).
    #[serde(default)]
    pub(crate) compare_with_all: bool,
}

impl RaftConfig {
    pub(crate) fn other_members(&self) -> impl Iterator<Item = &String> {
        self.members.iter().filter(|member| **member != self.endpoint)
    }
}

/// The role `storage`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StorageConfig {
    /// Unique in the cluster.
    pub(crate) name: String,
    /// Address at which other processes reach this one; `listen` if `None`. Empty if no other
    /// process connects.
    pub(crate) endpoint: Option<String>,
    pub(crate) labels: Labels,
    pub(crate) disks: Vec<DiskConfig>,
    pub(crate) scrub: ScrubConfig,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DiskConfig {
    Directory { path: PathBuf, cold: Option<ColdConfig> },
    Bucket(BucketConfig),
}

/// The bucket to which a disk moves old shards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ColdConfig {
    pub(crate) bucket: BucketConfig,
    /// Age at which a shard moves; 0 moves it immediately.
    pub(crate) after_days: u32,
}

/// An S3-compatible bucket, or a prefix in it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct BucketConfig {
    /// HTTP or HTTPS address of the service. Default: that of AWS.
    pub(crate) endpoint: Option<String>,
    /// Region for which requests are signed.
    #[serde(default = "region_default")]
    pub(crate) region: String,
    /// Name of the bucket at the service.
    pub(crate) bucket: String,
    /// Prefix of all objects, without a slash at the end.
    #[serde(default)]
    pub(crate) prefix: String,
    /// Puts the bucket name into the path instead of the host name.
    #[serde(default)]
    pub(crate) path_style: bool,
    /// Uses the credential chain of the AWS SDK instead of `AWS_ACCESS_KEY_ID` and
    /// `AWS_SECRET_ACCESS_KEY`.
    #[serde(default)]
    pub(crate) default_chain: bool,
    /// Storage class of the shards, such as `STANDARD_IA`. Default: that of the bucket.
    pub(crate) storage_class: Option<String>,
    /// MiB that one scrub pass may download. Default: a twelfth of the bucket, at least 1 GiB.
    pub(crate) scrub_budget_mib: Option<u32>,
    /// Placement weight if the bucket is a disk itself, 1 for each GiB. Default: `1024`.
    pub(crate) weight: Option<u32>,
}

fn region_default() -> String {
    "us-east-1".to_owned()
}

/// Speed of the scrub. `custos scrub set` changes it in a running process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ScrubConfig {
    /// Limit for each disk.
    pub(crate) mib_per_second: u32,
    /// Time in which each shard is checked once.
    pub(crate) period_days: u32,
}

impl Default for ScrubConfig {
    fn default() -> Self {
        Self { mib_per_second: 20, period_days: 30 }
    }
}

/// The role `gateway`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct GatewayConfig {
    /// Erasure profile of uploads that do not select one.
    pub(crate) profile: ErasureProfile,
    pub(crate) chunk_size: ChunkSize,
    /// File of the key-encryption key, which all gateways share.
    pub(crate) key_file: PathBuf,
    pub(crate) console: Option<ConsoleConfig>,
    /// Address that serves the public part of the custody log to anybody.
    pub(crate) log_listen: Option<SocketAddr>,
    pub(crate) backup: Option<BackupConfig>,
    pub(crate) alarms: Option<AlarmsConfig>,
    pub(crate) rate_limits: RateLimits,
    pub(crate) spread_over_hosts: bool,
    pub(crate) stations: Option<StationsConfig>,
}

/// The backups that a process takes by itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct BackupConfig {
    /// A directory or `s3://BUCKET/PREFIX`. A bucket needs `AWS_ENDPOINT_URL`, `AWS_REGION`,
    /// `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY` in the environment. Default: required.
    pub(crate) to: String,
    /// Time between two backups. In a new location it begins at a minute, and grows by a minute
    /// with each backup.
    pub(crate) interval_seconds: NonZeroU32,
    /// Number of backups that remain. Together they must span less than `backup_days` of the policy.
    pub(crate) keep: NonZeroUsize,
}

impl Default for BackupConfig {
    fn default() -> Self {
        Self {
            to: String::new(),
            interval_seconds: NonZeroU32::new(1800).expect("not zero"),
            keep: NonZeroUsize::new(144).expect("not zero"),
        }
    }
}

/// Who is told of problems, and how often.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct AlarmsConfig {
    /// Language of the messages: `"en"` or `"zh"`.
    pub(crate) language: Language,
    /// Time between two checks. A problem is sent when a second check finds it.
    pub(crate) interval_seconds: NonZeroU32,
    /// Time after which open problems are sent again; 0 for never.
    pub(crate) repeat_hours: u32,
    /// After this long without a message, the server reports that all is well; 0 for never.
    pub(crate) report_days: u32,
    /// HTTP or HTTPS address to which each message is posted, such as that of a chat robot.
    pub(crate) webhook: Option<String>,
    /// What the webhook expects: `"dingtalk"`, `"wecom"`, `"feishu"`, `"slack"`, `"teams"`, or the
    /// general format `"json"`. Default: recognized by the address.
    pub(crate) webhook_format: Option<WebhookFormat>,
    /// File with the signing secret of a robot of DingTalk or Feishu.
    pub(crate) webhook_secret_file: Option<PathBuf>,
    /// HTTP or HTTPS address of an outside monitor, which the server calls while it works.
    pub(crate) heartbeat: Option<String>,
    /// Time between two calls of that address.
    pub(crate) heartbeat_seconds: NonZeroU32,
    /// With this table, each message goes out by mail.
    pub(crate) mail: Option<MailConfig>,
}

impl AlarmsConfig {
    pub(crate) fn has_recipients(&self) -> bool {
        self.webhook.is_some() || self.mail.is_some()
    }
}

impl Default for AlarmsConfig {
    fn default() -> Self {
        Self {
            language: Language::ENGLISH,
            interval_seconds: NonZeroU32::new(30).expect("not zero"),
            repeat_hours: 24,
            report_days: 7,
            webhook: None,
            webhook_format: None,
            webhook_secret_file: None,
            heartbeat: None,
            heartbeat_seconds: NonZeroU32::new(60).expect("not zero"),
            mail: None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MailConfig {
    /// A list of 1 to 16 recipients.
    pub(crate) to: Vec<String>,
    /// Address of the sender.
    pub(crate) from: String,
    /// `smtps://HOST` for TLS on port 465, `smtp://HOST` for mandatory STARTTLS on port 587, or
    /// `smtp+plain://HOST` for port 25 without encryption. Add `:PORT` for another port.
    pub(crate) server: String,
    /// Account at that server. It needs encryption.
    pub(crate) user: Option<String>,
    /// File with the password of that account; give both or neither.
    pub(crate) password_file: Option<PathBuf>,
    /// PEM file of an authority to trust besides those of the system, or of the mail server's own
    /// certificate.
    pub(crate) ca_file: Option<PathBuf>,
    /// Name with which this machine greets the mail server. Default: its full name, or its address.
    pub(crate) hello_name: Option<String>,
    /// Whether to connect through the program `openssl`, which also has older ciphers. Default: `false`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) legacy_tls: bool,
    /// With this table, `user` signs in with OAuth 2.0, as Microsoft 365 requires. `password_file`
    /// then has the client secret of the application.
    pub(crate) oauth: Option<OauthConfig>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct OauthConfig {
    /// HTTPS address of the token endpoint.
    pub(crate) token_url: String,
    /// ID of the application.
    pub(crate) client_id: String,
    /// Scope of the token. Default: `"https://outlook.office365.com/.default"`.
    pub(crate) scope: Option<String>,
}

/// The issuer of the certificates of stations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct StationsConfig {
    /// Certificate from `custos ca station-issuer`, which all gateways share. Of the certificates
    /// that it has signed, the gateway accepts only those of stations.
    pub(crate) issuer: PathBuf,
    /// Its key, with which this gateway issues certificates through its console. Default: none.
    pub(crate) issuer_key: Option<PathBuf>,
    /// The addresses to which stations are told to upload. Default: the host of `console.url` with
    /// the port of `listen`.
    pub(crate) gateways: Option<Vec<String>>,
    /// The addresses at which stations are told to renew their certificates. Default: `console.url`.
    pub(crate) consoles: Option<Vec<String>>,
}

/// How many requests of one caller a gateway starts in a second. Further requests wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct RateLimits {
    /// gRPC calls of one certificate name.
    pub(crate) certificate_per_second: NonZeroU32,
    /// Requests of one session of the console, or of one link without a session.
    pub(crate) browser_per_second: NonZeroU32,
    /// Requests to the console from one address that have no valid session or link.
    pub(crate) address_per_second: NonZeroU32,
}

impl Default for RateLimits {
    fn default() -> Self {
        let rate = |number| NonZeroU32::new(number).expect("not zero");
        Self {
            certificate_per_second: rate(2000),
            browser_per_second: rate(200),
            address_per_second: rate(500),
        }
    }
}

/// The console and playback over HTTP.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConsoleConfig {
    /// Address of the console. It uses TLS, unless it is a loopback address and
    /// `console.certificate` is not set.
    pub(crate) listen: SocketAddr,
    /// Address that people open in their browsers. It is required with TLS. Default:
    /// `http://localhost:PORT`.
    pub(crate) url: Option<String>,
    /// PEM file of a certificate that browsers trust. Default: `tls.certificate`.
    pub(crate) certificate: Option<PathBuf>,
    /// Private key of that certificate; give both or neither. Default: `tls.key`.
    pub(crate) key: Option<PathBuf>,
    /// Address of map tiles for GPS tracks, with `{z}`, `{x}` and `{y}`.
    pub(crate) tile_url: Option<String>,
    /// File with the secret of the console at the provider of single sign-on.
    pub(crate) client_secret_file: Option<PathBuf>,
}

impl ConsoleConfig {
    /// Only a loopback address can be without TLS, for a browser or a proxy on this machine.
    pub(crate) fn has_tls(&self) -> bool {
        self.certificate.is_some() || !self.listen.ip().is_loopback()
    }
}

/// PEM files for connections with clients and with the other processes of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TlsFiles {
    /// Authority that signs all certificates of the cluster.
    pub(crate) ca: PathBuf,
    /// Certificate of this process, followed by its chain.
    pub(crate) certificate: PathBuf,
    /// Private key of that certificate.
    pub(crate) key: PathBuf,
    /// Revocation lists of the authorities, for the certificates of callers.
    pub(crate) crl: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum LogFormat {
    /// Lines for people
    #[default]
    Text,
    /// One JSON object per line
    Json,
}

/// Options of the log on stderr.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct LogOptions {
    /// `"text"` for people, or `"json"` for one object per line.
    pub(crate) format: LogFormat,
    /// A `tracing` filter such as `info` or `info,custos_gateway=debug`. `$CUSTOS_LOG` overrides
    /// it.
    pub(crate) level: String,
}

impl Default for LogOptions {
    fn default() -> Self {
        Self { format: LogFormat::Text, level: "info".to_owned() }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct TelemetryOptions {
    /// OTLP gRPC collector for spans and metrics, such as `http://127.0.0.1:4317`. Default:
    /// `$OTEL_EXPORTER_OTLP_ENDPOINT`, if it is set.
    pub(crate) otlp_endpoint: Option<String>,
}
