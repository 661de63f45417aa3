//! The command line, and the limits of every run (invariant I10).

use std::{path::PathBuf, time::Duration};

use clap::{Args, Parser, Subcommand, ValueEnum, builder::RangedU64ValueParser, value_parser};
use custos_core::{ErasureProfile, EvidenceId};

use crate::{
    endpoint_guard::Ownership,
    figures::Output,
    ledger::Placement,
    load::{Dimension, Load, S3Location, Server},
};

/// Longest time for one measurement: a minute.
const SECONDS_MAX: u64 = 60;
/// Longest time in which operations of a load can start: an hour.
const LOAD_SECONDS_MAX: u64 = 3600;
const ROUNDS_MAX: u64 = 60;
pub(crate) const CLIENTS_MAX: u64 = 256;
/// Most values of `ledger --clients`.
const CLIENT_COUNTS_MAX: usize = 8;
/// Most operations (files, streams, ranges, commits) of one load.
pub(crate) const OPERATIONS_MAX: u64 = 1_000_000;
/// Largest shard that the store accepts.
const SHARD_BYTES_MAX: u64 = 64 << 20;
const DISK_SHARDS_MAX: u64 = 5_000_000;
/// Largest of the shards that fill a disk.
const SMALL_SHARD_BYTES_MAX: u64 = 64 << 10;
const LEDGER_RECORDS_MAX: u64 = 20_000_000;
const FILE_BYTES_MAX: u64 = 64 << 30;
/// Largest file of a comparison, which keeps it in memory.
const COMPARED_BYTES_MAX: u64 = 1 << 30;
/// Most photos, whose names must fit into one command line.
const PHOTOS_MAX: u64 = 5000;
const RANGE_BYTES_MAX: u64 = 64 << 20;
/// Most temporary bytes of all clients of a load.
pub(crate) const TEMPORARY_BYTES_MAX: u64 = 64 << 30;

/// Measure the performance of Custos and of this machine
///
/// Compare only figures from the same machine and time, or the ratios. Every run is limited in
/// count and time. A cluster on another machine is rejected unless you confirm that it is yours.
#[derive(Debug, Parser)]
#[command(name = "custos-bench", version, max_term_width = 100)]
pub struct Cli {
    /// Print one JSON object per line instead of tables
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    pub(crate) command: Command,
}

impl Cli {
    pub(crate) fn output(&self) -> Output {
        if self.json { Output::Json } else { Output::Tables }
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Measure this machine without Custos: processor, disk, and gRPC streams without a store
    Limit(LimitArgs),
    /// Upload generated files with several clients
    Ingest(IngestArgs),
    /// Download evidence with several clients: whole items, then random ranges
    Playback(PlaybackArgs),
    /// Play a day of a city in --seconds: upload peaks at the ends of shifts, views and searches
    ///
    /// Operations start on a schedule. Their latencies include the time that they are late. Each
    /// of the three loads has --clients clients.
    Mixed(MixedArgs),
    /// Start MinIO beside Custos, and compare processor time, throughput and memory
    ///
    /// Both get the same erasure profile, TLS and encryption at rest, and the same loads in
    /// alternating rounds. They run in a network namespace without a way out, which needs the
    /// programs `unshare` and `ip`, and either root or user namespaces.
    Minio(MinioArgs),
    /// Compare a cluster with one that has ten times the clients, storage nodes or stored items
    Growth(GrowthArgs),
    /// Compare servers that use the TLS record layer of Custos with ones that use only rustls
    ///
    /// Both get the same loads in alternating rounds. The clients of both follow CUSTOS_RUSTLS_ONLY.
    Tls(RoundsArgs),
    /// Measure how much of a long link `custos` fills with an upload, a download, and photos
    Link(LinkArgs),
    /// Write shards to one disk of the store, and compare with direct writes at the same sync rate
    DiskWrite(DiskWriteArgs),
    /// Fill a disk with small shards, and measure the time to open it after a stop
    DiskOpen(DiskOpenArgs),
    /// Commit to a ledger of three processes, and compare with three members of etcd
    ///
    /// Starts both groups on this machine, in temporary directories below --dir, and loads them in
    /// turns. A commit to the ledger opens or seals one upload through the service that gateways
    /// use, with TLS. A commit to etcd puts the same number of bytes under a new key, without TLS.
    /// Both respond when the commit is on the disks of two processes.
    Ledger(LedgerArgs),
    /// Fill a ledger with millions of records, and measure memory, start, snapshots and new members
    LedgerLarge(LedgerLargeArgs),
    /// Fill a ledger, and measure inclusion proofs and an audit of its custody log
    Proofs(ProofsArgs),
    /// Fill a ledger, rebuild its search index, and search while evidence and permissions change
    ///
    /// Fails if a result differs from that of a scan of all generated records.
    Search(SearchArgs),
    /// Generate a year of an agency, and measure its statistics, a sample and the export
    ///
    /// Fails if the counts of evidence differ from what was generated.
    Statistics(StatisticsArgs),
    /// Serve the raw gRPC streams of `limit`, which starts this command
    #[command(hide = true)]
    RawGrpcServer(RawGrpcServerArgs),
}

/// A group of measurements of the machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Memory, hashes, encryption, erasure code and codec, in one thread
    Kernels,
    /// Direct writes with fdatasync to six files at once
    Disk,
    /// Streams between two processes on this machine
    Grpc,
}

#[derive(Debug, Args)]
pub struct LimitArgs {
    /// Duration of each measurement in seconds
    #[arg(long = "seconds", default_value = "3", value_parser = seconds::<SECONDS_MAX>)]
    pub(crate) each: Duration,
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Measure only this part; can be repeated
    #[arg(long = "part", value_name = "PART")]
    pub(crate) parts: Vec<Part>,
}

impl LimitArgs {
    pub(crate) fn includes(&self, part: Part) -> bool {
        self.parts.is_empty() || self.parts.contains(&part)
    }
}

#[derive(Debug, Args)]
pub struct LoadArgs {
    /// Client configuration [default: $CUSTOS_CONFIG, else the file in the user's configuration]
    #[arg(long, value_name = "FILE", conflicts_with = "spawn")]
    pub(crate) config: Option<PathBuf>,
    /// Start a temporary cluster with the `custosd` next to this program
    #[arg(long)]
    pub(crate) spawn: bool,
    /// With --spawn: start a ledger, K+M storage nodes and a gateway as separate processes
    #[arg(long, requires = "spawn", conflicts_with_all = ["config", "servers"])]
    pub(crate) processes: bool,
    /// With --spawn: start this build of `custosd`, to compare two builds
    #[arg(long, value_name = "FILE", requires = "spawn")]
    #[arg(conflicts_with_all = ["config", "servers"], value_parser = existing_file)]
    pub(crate) custosd: Option<PathBuf>,
    /// Server process whose processor time and memory to measure, such as gateway=4711; can be
    /// repeated
    #[arg(long = "server-pid", value_name = "[ROLE=]PID", conflicts_with = "spawn")]
    pub(crate) servers: Vec<Server>,
    /// Erasure profile of uploads
    #[arg(long, value_name = "K+M", default_value = "4+2")]
    pub(crate) profile: ErasureProfile,
    /// Directory for temporary files and for the data of a temporary cluster
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Number of clients, each with its own connection
    #[arg(long, default_value_t = 4, value_parser = count(CLIENTS_MAX))]
    pub(crate) clients: u64,
    /// Seconds after which no operation starts; running operations continue
    #[arg(long = "seconds", default_value = "60", value_parser = seconds::<LOAD_SECONDS_MAX>)]
    pub(crate) start_within: Duration,
    /// Also write the figures with plots to this HTML file
    #[arg(long, value_name = "FILE")]
    pub(crate) report: Option<PathBuf>,
    /// Confirm that you own the cluster and the S3 service, if they are on other machines
    #[arg(long)]
    i_own_this_cluster: bool,
}

impl LoadArgs {
    pub(crate) fn ownership(&self) -> Ownership {
        if self.i_own_this_cluster { Ownership::Confirmed } else { Ownership::ThisMachineOnly }
    }
}

/// What a load is compared with.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// Measure the machine first, and print ratios to its figures
    #[arg(long)]
    pub(crate) with_limit: bool,
    /// Also send the load to this S3 bucket, and remove its objects afterwards
    ///
    /// Takes AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION from the environment.
    #[arg(long = "compare", value_name = "s3://BUCKET[/PREFIX]", requires = "s3_endpoint")]
    pub(crate) s3: Option<S3Location>,
    /// URL of the S3 service
    #[arg(long = "compare-endpoint", value_name = "URL", requires = "s3")]
    pub(crate) s3_endpoint: Option<String>,
    /// Like --server-pid, for the S3 service
    #[arg(long = "compare-pid", value_name = "[ROLE=]PID", requires = "s3")]
    pub(crate) s3_servers: Vec<Server>,
}

#[derive(Debug, Args)]
pub struct IngestArgs {
    #[command(flatten)]
    pub(crate) load: LoadArgs,
    #[command(flatten)]
    pub(crate) compare: CompareArgs,
    /// Number of files that all clients upload together
    #[arg(long, default_value_t = 32, value_parser = count(OPERATIONS_MAX))]
    pub(crate) files: u64,
    /// Size of each file, such as 64MiB
    #[arg(long, default_value = "64MiB", value_parser = size::<FILE_BYTES_MAX>)]
    pub(crate) size: u64,
    /// Wait for a signed receipt after each upload
    #[arg(long)]
    pub(crate) receipts: bool,
}

#[derive(Debug, Args)]
pub struct PlaybackArgs {
    #[command(flatten)]
    pub(crate) load: LoadArgs,
    #[command(flatten)]
    pub(crate) compare: CompareArgs,
    /// Evidence to download; can be repeated [default: upload files first]
    #[arg(long, value_name = "ID", conflicts_with = "s3")]
    pub(crate) evidence: Vec<EvidenceId>,
    /// Number of files to upload first if there is no --evidence
    #[arg(long, default_value_t = 4, value_parser = count(CLIENTS_MAX))]
    pub(crate) files: u64,
    /// Size of each of these files, such as 64MiB
    #[arg(long, default_value = "64MiB", value_parser = size::<FILE_BYTES_MAX>)]
    pub(crate) size: u64,
    /// Number of downloads of whole items; can be 0
    #[arg(long, default_value_t = 32, value_parser = value_parser!(u64).range(..=OPERATIONS_MAX))]
    pub(crate) streams: u64,
    /// Number of downloads of random ranges; can be 0
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u64).range(..=OPERATIONS_MAX))]
    pub(crate) random_ranges: u64,
    /// Size of each random range
    #[arg(long, default_value = "1MiB", value_parser = size::<RANGE_BYTES_MAX>)]
    pub(crate) range_bytes: u64,
}

#[derive(Debug, Args)]
pub struct MixedArgs {
    #[command(flatten)]
    pub(crate) load: LoadArgs,
    /// Number of uploads in the day
    #[arg(long, default_value_t = 120, value_parser = count(OPERATIONS_MAX))]
    pub(crate) files: u64,
    /// Size of each file, such as 64MiB
    #[arg(long, default_value = "16MiB", value_parser = size::<FILE_BYTES_MAX>)]
    pub(crate) size: u64,
    /// Number of clips that are watched in the day
    #[arg(long, default_value_t = 400, value_parser = count(OPERATIONS_MAX))]
    pub(crate) views: u64,
    /// Size of each clip
    #[arg(long, default_value = "4MiB", value_parser = size::<RANGE_BYTES_MAX>)]
    pub(crate) clip_bytes: u64,
    /// Number of searches in the day
    #[arg(long, default_value_t = 1000, value_parser = count(OPERATIONS_MAX))]
    pub(crate) searches: u64,
}

/// The loads that several systems get in alternating rounds.
#[derive(Debug, Args)]
pub struct RoundsArgs {
    /// Start K+M storage nodes as separate processes, and for Custos also a ledger and a gateway
    #[arg(long)]
    pub(crate) processes: bool,
    /// Erasure profile
    #[arg(long, value_name = "K+M", default_value = "4+2")]
    pub(crate) profile: ErasureProfile,
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Loads of each round; each has at least as many operations as there are clients
    #[arg(long, value_name = "LOAD,...", value_delimiter = ',')]
    #[arg(default_value = "upload,small,playback,ranges")]
    pub(crate) loads: Vec<Load>,
    /// Number of rounds after the one that warms up
    #[arg(long, default_value_t = 5, value_parser = count(ROUNDS_MAX))]
    pub(crate) rounds: u64,
    /// Number of clients, each with its own connection
    #[arg(long, default_value_t = 8, value_parser = count(CLIENTS_MAX))]
    pub(crate) clients: u64,
    /// Number of large files in each round
    #[arg(long, default_value_t = 16, value_parser = count(OPERATIONS_MAX))]
    pub(crate) files: u64,
    /// Size of each large file
    #[arg(long, default_value = "64MiB", value_parser = size::<COMPARED_BYTES_MAX>)]
    pub(crate) size: u64,
    /// Number of small files in each round
    #[arg(long, default_value_t = 240, value_parser = count(OPERATIONS_MAX))]
    pub(crate) small_files: u64,
    /// Size of each small file
    #[arg(long, default_value = "1MiB", value_parser = size::<COMPARED_BYTES_MAX>)]
    pub(crate) small_size: u64,
    /// Number of random ranges in each round
    #[arg(long, default_value_t = 400, value_parser = count(OPERATIONS_MAX))]
    pub(crate) ranges: u64,
    /// Size of each random range
    #[arg(long, default_value = "1MiB", value_parser = size::<RANGE_BYTES_MAX>)]
    pub(crate) range_bytes: u64,
}

impl RoundsArgs {
    /// Returns `None` if one process has all disks.
    pub(crate) fn storage_nodes(&self) -> Option<usize> {
        self.processes.then(|| self.profile.total())
    }
}

#[derive(Debug, Args)]
pub struct MinioArgs {
    /// Program of the MinIO server [default: `minio` in PATH]
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    pub(crate) minio: Option<PathBuf>,
    /// Build of `custosd`; repeat it to compare builds [default: the one next to this program]
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    pub(crate) custosd: Vec<PathBuf>,
    /// Let both systems work as on a processor without SHA instructions
    #[arg(long)]
    pub(crate) mask_sha: bool,
    #[command(flatten)]
    pub(crate) rounds: RoundsArgs,
}

#[derive(Debug, Args)]
pub struct GrowthArgs {
    /// What the larger cluster has more of
    #[arg(value_name = "WHAT")]
    pub(crate) of: Dimension,
    /// How many times as many it has
    #[arg(long, default_value_t = 10, value_parser = value_parser!(u64).range(2..=10))]
    pub(crate) factor: u64,
    /// For `items`: number of items of 4 KiB that the smaller cluster starts with
    #[arg(long, default_value_t = 5000, value_parser = count(OPERATIONS_MAX / 10))]
    pub(crate) items: u64,
    /// For `nodes` and `items`: how long both clusters are measured at rest
    #[arg(long = "idle-seconds", value_name = "SECONDS", default_value = "30")]
    #[arg(value_parser = seconds::<LOAD_SECONDS_MAX>)]
    pub(crate) idle: Duration,
    /// Build of `custosd` [default: the one next to this program]
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    pub(crate) custosd: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) rounds: RoundsArgs,
}

#[derive(Debug, Args)]
pub struct LinkArgs {
    /// Time of a round trip in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 100, value_parser = count(1000))]
    pub(crate) round_trip_ms: u64,
    /// Rate of each direction in Mbit/s
    #[arg(long, default_value_t = 200, value_parser = count(2000))]
    pub(crate) mbit: u64,
    /// Size of the file that is uploaded and downloaded
    #[arg(long, default_value = "512MiB", value_parser = size::<FILE_BYTES_MAX>)]
    pub(crate) size: u64,
    /// Number of photos, which one command uploads
    #[arg(long, default_value_t = 150, value_parser = count(PHOTOS_MAX))]
    pub(crate) photos: u64,
    /// Size of each photo
    #[arg(long, default_value = "3MiB", value_parser = size::<FILE_BYTES_MAX>)]
    pub(crate) photo_size: u64,
    /// Number of rounds
    #[arg(long, default_value_t = 1, value_parser = count(ROUNDS_MAX))]
    pub(crate) rounds: u64,
    /// Start a ledger, K+M storage nodes and a gateway as separate processes
    #[arg(long)]
    pub(crate) processes: bool,
    /// Erasure profile
    #[arg(long, value_name = "K+M", default_value = "4+2")]
    pub(crate) profile: ErasureProfile,
    /// Directory for temporary files and for the data of the cluster
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Build of `custosd`, with `custos` next to it [default: the one next to this program]
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    pub(crate) custosd: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct DiskWriteArgs {
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Size of each shard, such as 2MiB
    #[arg(long, default_value = "2MiB", value_parser = size::<SHARD_BYTES_MAX>)]
    pub(crate) shard_bytes: u64,
    /// Number of concurrent writers, and of direct writes for each sync
    #[arg(long, default_value_t = 8, value_parser = count(CLIENTS_MAX))]
    pub(crate) writers: u64,
    /// Number of rounds, each with direct writes and writes to the store
    #[arg(long, default_value_t = 5, value_parser = count(ROUNDS_MAX))]
    pub(crate) rounds: u64,
    /// Duration of each half of a round in seconds
    #[arg(long = "seconds", default_value = "3", value_parser = seconds::<SECONDS_MAX>)]
    pub(crate) each: Duration,
}

#[derive(Debug, Args)]
pub struct DiskOpenArgs {
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Number of shards; each takes at least 8 KiB
    #[arg(long, default_value_t = 1_000_000, value_parser = count(DISK_SHARDS_MAX))]
    pub(crate) shards: u64,
    /// Size of each shard
    #[arg(long, default_value = "512", value_parser = size::<SMALL_SHARD_BYTES_MAX>)]
    pub(crate) shard_bytes: u64,
}

#[derive(Debug, Args)]
pub struct LedgerArgs {
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Numbers of clients to measure with; each client has one commit in flight
    #[arg(
        long,
        value_name = "N,...",
        value_delimiter = ',',
        default_value = "1,16,64,256",
        value_parser = count(CLIENTS_MAX)
    )]
    pub(crate) clients: Vec<u64>,
    /// Connect clients to all members or to the leader only [default: measure both]
    #[arg(long, value_name = "WHERE")]
    at: Option<Placement>,
    /// Number of rounds; the last table combines them
    #[arg(long, default_value_t = 3, value_parser = count(ROUNDS_MAX))]
    pub(crate) rounds: u64,
    /// Duration of each load in seconds
    #[arg(long = "seconds", default_value = "4", value_parser = seconds::<SECONDS_MAX>)]
    pub(crate) each: Duration,
    /// Program of etcd [default: `etcd` in PATH; without it, only the ledger is measured]
    #[arg(long, value_name = "FILE")]
    pub(crate) etcd: Option<PathBuf>,
    /// Also measure durable appends of 512 bytes in each round
    #[arg(long)]
    pub(crate) fsync_probe: bool,
}

impl LedgerArgs {
    /// Checks what the parser of a single value cannot check.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        let counts = self.clients.len();
        anyhow::ensure!(
            counts <= CLIENT_COUNTS_MAX,
            "--clients has {counts} numbers; must be at most {CLIENT_COUNTS_MAX}"
        );
        Ok(())
    }

    pub(crate) fn placements(&self) -> Vec<Placement> {
        self.at.map_or_else(|| vec![Placement::Spread, Placement::Leader], |at| vec![at])
    }
}

#[derive(Debug, Args)]
pub struct LedgerLargeArgs {
    /// Directory on the disk to measure; 5,000,000 records temporarily take about 15 GiB
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Number of sealed evidence items to fill the ledger with
    #[arg(long, default_value_t = 1_000_000, value_parser = count(LEDGER_RECORDS_MAX))]
    pub(crate) records: u64,
    /// Number of clients
    #[arg(long, default_value_t = 16, value_parser = count(CLIENTS_MAX))]
    pub(crate) clients: u64,
    /// Duration of each load in seconds
    #[arg(long = "seconds", default_value = "20", value_parser = seconds::<SECONDS_MAX>)]
    pub(crate) each: Duration,
}

#[derive(Debug, Args)]
pub struct ProofsArgs {
    /// Directory on the disk to measure; 5,000,000 records temporarily take about 15 GiB
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Number of sealed evidence items; each has two entries
    #[arg(long, default_value_t = 500_000, value_parser = count(LEDGER_RECORDS_MAX))]
    pub(crate) records: u64,
}

#[derive(Debug, Args)]
pub struct SearchArgs {
    /// Directory on the disk to measure; 1,000,000 records take about 3 GiB
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Number of sealed evidence items; ten of them form a case
    #[arg(long, default_value_t = 1_000_000, value_parser = count(LEDGER_RECORDS_MAX))]
    pub(crate) records: u64,
    /// Number of searches, one at a time
    #[arg(long, default_value_t = 2000, value_parser = count(OPERATIONS_MAX))]
    pub(crate) searches: u64,
}

#[derive(Debug, Args)]
pub struct StatisticsArgs {
    /// Directory on the disk to measure
    #[arg(long, value_name = "DIR", default_value_os_t = std::env::temp_dir())]
    pub(crate) dir: PathBuf,
    /// Number of officers, each with a recorder
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u64).range(50..=10_000))]
    pub(crate) officers: u64,
    /// Number of recordings; with their segments and documents, each is about four items
    #[arg(long, default_value_t = 50_000, value_parser = count(LEDGER_RECORDS_MAX))]
    pub(crate) recordings: u64,
    /// Number of days of the year on which something happens
    #[arg(long, default_value_t = 122, value_parser = clap::value_parser!(u64).range(13..=365))]
    pub(crate) days: u64,
    /// Keep the export in this new directory, with the custody log as log.jsonl
    #[arg(long, value_name = "DIR")]
    pub(crate) export: Option<PathBuf>,
    /// Only generate the year and open work, as this new data directory of `custosd dev --days-ahead 375`
    #[arg(long, value_name = "DIR", conflicts_with_all = ["export", "dir"])]
    pub(crate) generate: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct RawGrpcServerArgs {
    /// Directory with the certificates; without it, the server uses plain text
    #[arg(long, value_name = "DIR")]
    pub(crate) tls_dir: Option<PathBuf>,
}

fn count(max: u64) -> RangedU64ValueParser {
    value_parser!(u64).range(1..=max)
}

fn seconds<const MAX: u64>(text: &str) -> Result<Duration, String> {
    match text.parse() {
        Ok(seconds) if (1..=MAX).contains(&seconds) => Ok(Duration::from_secs(seconds)),
        _ => Err(format!("must be 1 to {MAX} seconds")),
    }
}

/// Parses a number of bytes such as `65536`, `64KiB`, `8MiB` or `1GiB`.
fn size<const MAX: u64>(text: &str) -> Result<u64, String> {
    let units = [("KiB", 10), ("MiB", 20), ("GiB", 30), ("B", 0)];
    let unit = units.into_iter().find_map(|(name, shift)| Some((text.strip_suffix(name)?, shift)));
    let (digits, shift) = unit.unwrap_or((text, 0));
    let number: Option<u64> = digits.trim_end().parse().ok();
    let bytes = number.and_then(|number| number.checked_mul(1 << shift));
    let valid = bytes.filter(|bytes| (1..=MAX).contains(bytes));
    valid.ok_or_else(|| format!("must be 1 to {MAX} bytes, such as 65536, 64KiB, 8MiB or 1GiB"))
}

/// Returns an absolute path, which is not looked up in `PATH` if it is run.
fn existing_file(text: &str) -> Result<PathBuf, String> {
    let path = std::fs::canonicalize(text).map_err(|error| error.to_string())?;
    if path.is_file() { Ok(path) } else { Err("expected a file".to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Command, clap::Error> {
        let words = ["custos-bench"].into_iter().chain(line.split_whitespace());
        Cli::try_parse_from(words).map(|cli| cli.command)
    }

    #[test]
    fn sizes_have_binary_units() {
        for (text, bytes) in [("65537", 65_537), ("12B", 12), ("8 MiB", 8 << 20), ("1GiB", 1 << 30)]
        {
            assert_eq!(size::<{ 1 << 30 }>(text), Ok(bytes), "{text}");
        }
        for text in ["", "MiB", "-1", "0", "1.5MiB", "1MB", "2GiB", "99999999999GiB"] {
            size::<{ 1 << 30 }>(text).expect_err(text);
        }
    }

    #[test]
    fn the_ledger_is_measured_with_several_client_counts_and_placements() {
        let ledger = |line| match parse(line).expect("valid") {
            Command::Ledger(args) => args,
            other => panic!("another command: {other:?}"),
        };
        let args = ledger("ledger");
        assert_eq!(args.clients, [1, 16, 64, 256]);
        assert_eq!(args.placements(), [Placement::Spread, Placement::Leader]);
        let args = ledger("ledger --clients 8,2 --at leader --seconds 1");
        assert_eq!((args.clients.as_slice(), args.each), (&[8, 2][..], Duration::from_secs(1)));
        assert_eq!(args.placements(), [Placement::Leader]);
        args.check().expect("two numbers");
        ledger("ledger --clients 1,2,3,4,5,6,7,8,9").check().expect_err("nine numbers");
    }

    #[test]
    fn values_outside_their_limits_and_contradictions_are_rejected() {
        for line in [
            "",
            "limit --seconds 0",
            "limit --seconds 61",
            "limit --part gpu",
            "ingest --clients 0",
            "ingest --clients 257",
            "ingest --files 0",
            "ingest --seconds 3601",
            "ingest --size 65GiB",
            "ingest --profile 3+1",
            "ingest --spawn --config c.toml",
            "ingest --spawn --server-pid 1",
            "ingest --server-pid gateway",
            "ingest --processes",
            "ingest --processes --config c.toml",
            "ingest --custosd Cargo.toml",
            "ingest --spawn --custosd missing",
            "ingest --spawn --custosd src",
            "ingest --compare s3://bucket",
            "ingest --compare-pid 1",
            "minio --loads upload,delete",
            "minio --size 2GiB",
            "minio --minio missing",
            "growth",
            "growth nodes --factor 11",
            "link --mbit 0",
            "mixed --with-limit",
            "mixed --views 0",
            "disk-write --shard-bytes 65MiB",
            "disk-open --shards 5000001",
            "ledger --clients 1,257",
            "ledger --clients 1,,2",
            "ledger --rounds 61",
            "ledger --at follower",
            "playback --range-bytes 65MiB",
            "playback --evidence nonsense",
        ] {
            assert_eq!(parse(line).expect_err(line).exit_code(), 2, "{line}");
        }
    }
}
