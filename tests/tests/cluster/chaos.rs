//! Faults hit two of eight storage nodes at a time while clients upload and download. Nothing that
//! was acknowledged is lost (invariant I1), and redundancy returns to full after each round (I9).
//! A short run has each fault once; `cargo xtask test --long` runs for an hour.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use custos_tests::{
    Cli, Member, NodeCluster, Scratch, SeededRandom, SmallDisk, TestNetwork, Workload,
    flip_payload_bits, number, short_or_long, text, wipe,
};
use data_encoding::HEXLOWER;
use serde_json::Value;
use sha2::{Digest, Sha256};

const NODES: usize = 8;
/// From the end of the faults of a round until redundancy is full.
const REPAIR_LIMIT: Duration = Duration::from_secs(240);
const SIZES: [u64; 8] = [1, 70_000, 70_000, 300_000, 300_000, 300_000, 1 << 20, 9 << 20];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    Kill,
    FullDisk,
    Partition,
    SlowDisk,
    FlippedBits,
    WipedDisk,
    /// The disk and the state of the node are gone.
    NewVolume,
    /// The node reaches only some of the other hosts.
    PartialPartition,
    /// Like `WipedDisk`, but the process keeps running.
    WipedWhileRunning,
    Pause,
}

const FAULTS: [Fault; 10] = {
    use Fault::*;
    [
        Kill,
        FullDisk,
        Partition,
        SlowDisk,
        FlippedBits,
        WipedDisk,
        NewVolume,
        PartialPartition,
        WipedWhileRunning,
        Pause,
    ]
};
/// A short run has this many of [`FAULTS`]. The others are variants of them.
const SHORT_FAULTS: usize = 6;

struct Chaos {
    cluster: NodeCluster,
    network: Arc<TestNetwork>,
    disks: Vec<SmallDisk>,
    random: SeededRandom,
    /// Files that fill disks.
    fillers: Vec<File>,
}

#[test]
fn i9_nothing_is_lost_and_redundancy_returns_while_two_nodes_at_a_time_fail() {
    let scratch = Scratch::new("chaos");
    let Some(mut chaos) = Chaos::start(&scratch) else { return };
    let cli = chaos.cluster.cli(0);
    cli.run_json(&["repair", "set", "--delay", "5s"]);
    let pause = Duration::from_millis(short_or_long(1000, 3000));
    let load = Workload::start(
        &chaos.cluster,
        &scratch,
        &mut chaos.random,
        &SIZES,
        pause,
        "--retry-for=5m",
    );

    let started = Instant::now();
    let (mut checkpoints, mut slowest, mut counts) = (Vec::new(), Duration::ZERO, BTreeMap::new());
    let mut first_rounds = FAULTS[..SHORT_FAULTS].as_chunks::<2>().0.iter().copied();
    loop {
        let is_due = started.elapsed() < Duration::from_secs(short_or_long(0, 3600));
        let drawn = is_due.then(|| [(); 2].map(|()| *chaos.random.pick(&FAULTS)));
        let Some(faults) = first_rounds.next().or(drawn) else { break };
        let took = chaos.round(faults);
        println!("{:.0?}: full redundancy {took:.1?} after the faults", started.elapsed());
        slowest = slowest.max(took);
        faults.into_iter().for_each(|fault| *counts.entry(fault).or_insert(0) += 1);
        checkpoints.push(cli.run_json(&["log", "checkpoint"]));
    }
    let report = load.stop();
    println!("{} rounds with {counts:?}; slowest repair {slowest:.1?}", checkpoints.len());
    println!("{}: {:#?}", report.summary(), report.failures);

    chaos.wait_for_redundancy();
    cli.run_json(&["repair", "pause"]);
    for node in chaos.random.distinct(2, NODES) {
        chaos.cluster.daemon(Member::Storage(node)).kill9();
    }
    report.sealed.iter().for_each(|(content, id)| cli.expect_content(*content, id));
    checkpoints.push(cli.run_json(&["log", "checkpoint"]));
    let logged = expect_consistent_log(&cli, &checkpoints);
    assert_eq!(logged, cli.list_ids().into_iter().collect(), "sealed and present evidence");
    assert!(report.sealed.iter().all(|(_, id)| logged.contains(id)));
}

impl Chaos {
    fn start(scratch: &Scratch) -> Option<Self> {
        let network = Arc::new(TestNetwork::new(Member::Storage(NODES).host())?);
        let mount = |node| {
            SmallDisk::mount_ext4(
                &scratch.folder(&format!("cluster/s{node}/d0")),
                short_or_long(1000, 4000),
            )
        };
        let disks = (0..NODES).map(mount).collect::<Option<_>>()?;
        let cluster = NodeCluster::start_nodes(scratch, NODES, Some(network.clone()));
        Some(Self { cluster, network, disks, random: SeededRandom::draw(), fillers: Vec::new() })
    }

    /// Returns the time from the end of the faults until redundancy was full. The next round starts
    /// while slots still move back.
    fn round(&mut self, faults: [Fault; 2]) -> Duration {
        let victims: Vec<_> = self.random.distinct(2, NODES).into_iter().zip(faults).collect();
        let seconds = 4 + self.random.below(short_or_long(8, 36));
        let others = [Member::Ledger, Member::Gateway(0), Member::Gateway(1)];
        let crashed = Some(*self.random.pick(&others)).filter(|_| self.random.below(3) == 0);
        println!("{victims:?} for {seconds} s, with a crash of {crashed:?}");
        victims.iter().for_each(|(node, fault)| self.begin(*node, *fault));
        let slow: Vec<_> = victims
            .iter()
            .filter(|(_, fault)| *fault == Fault::SlowDisk)
            .map(|(node, _)| *node)
            .collect();
        for half in [true, false] {
            self.pass_time(&slow, Duration::from_secs(seconds) / 2);
            if let Some(member) = crashed.filter(|_| half) {
                self.cluster.daemon(member).kill9();
                self.cluster.daemon(member).restart();
            }
        }
        self.network.heal();
        self.fillers.clear();
        let ended = Instant::now();
        victims.iter().for_each(|(node, fault)| self.end(*node, *fault));
        for (node, _) in victims.iter().filter(|(_, fault)| *fault == Fault::FlippedBits) {
            self.scrub(*node);
        }
        self.wait_for_redundancy();
        ended.elapsed()
    }

    fn pass_time(&self, stalled: &[usize], time: Duration) {
        match stalled {
            [] => thread::sleep(time),
            [node, rest @ ..] => self.disks[*node].stall(|| self.pass_time(rest, time)),
        }
    }

    fn begin(&mut self, node: usize, fault: Fault) {
        let (member, disk) = (Member::Storage(node), &self.disks[node]);
        match fault {
            Fault::Kill => self.cluster.daemon(member).kill9(),
            Fault::Pause => self.cluster.daemon(member).pause(),
            Fault::SlowDisk => {}
            Fault::FullDisk => self.fillers.push(disk.fill()),
            Fault::WipedWhileRunning => wipe(disk.path()),
            Fault::WipedDisk | Fault::NewVolume => {
                self.cluster.daemon(member).kill9();
                wipe(disk.path());
                if fault == Fault::NewVolume {
                    wipe(&self.cluster.config(member).data_dir());
                }
            }
            Fault::FlippedBits => {
                let name = member.to_string();
                self.cluster.wait_for_status(0, "data on the disk", |status| {
                    let mut reports =
                        status.node(&name).disks.iter().filter_map(|it| it.report.as_ref());
                    reports.any(|it| it.payload_bytes > 100_000)
                });
                // Compaction must not delete an extent meanwhile.
                self.cluster.daemon(member).pause();
                flip_payload_bits(disk.path(), 4 << 20, &mut self.random);
                self.cluster.daemon(member).resume();
            }
            Fault::Partition | Fault::PartialPartition => {
                for other in self.cluster.members().into_iter().filter(|other| *other != member) {
                    if fault == Fault::Partition || self.random.below(2) == 0 {
                        self.network.block(member.host(), other.host());
                    }
                }
            }
        }
    }

    fn end(&mut self, node: usize, fault: Fault) {
        let daemon = self.cluster.daemon(Member::Storage(node));
        match fault {
            Fault::Pause => daemon.resume(),
            Fault::Kill | Fault::WipedDisk | Fault::NewVolume => drop(daemon.restart()),
            _ => assert!(!daemon.has_ended(), "s{node} has ended after {fault:?}"),
        }
    }

    /// Nothing else finds damaged parity shards.
    fn scrub(&self, node: usize) {
        let (cli, name) = (self.cluster.cli(0), Member::Storage(node).to_string());
        let before =
            self.cluster.wait_for_status(0, "the node", |it| it.node(&name).unreachable.is_none());
        for disk in before.node(&name).disks.iter().filter(|it| it.scrub().is_some()) {
            cli.run_json(&["scrub", "set", "--disk", &disk.disk_id, "--rate", "1GiB"]);
            cli.run_json(&["scrub", "start", "--disk", &disk.disk_id]);
            self.cluster.wait_for_status(0, "the scrub", |it| {
                it.disk(&disk.disk_id).scrub_ended() > disk.scrub_ended()
            });
        }
    }

    /// Also waits until each node has a disk again.
    fn wait_for_redundancy(&self) {
        self.cluster.wait_for_repair("full redundancy", REPAIR_LIMIT, |status| {
            status["fully_redundant"] == true
                && self.cluster.status(1).is_some_and(|status| {
                    let reports = status.disks().filter_map(|disk| disk.report.as_ref());
                    status.fully_redundant
                        && reports.filter(|it| it.offline.is_none()).count() == NODES
                })
        });
    }
}

/// Computes each checkpoint from the entries of the custody log. Returns the sealed evidence.
fn expect_consistent_log(cli: &Cli, checkpoints: &[Value]) -> BTreeSet<String> {
    let entries = cli.run_json_lines(&["log", "show"]);
    let leaf = |entry| HEXLOWER.decode(text(entry, "leaf").as_bytes()).expect("hexadecimal");
    let hashes: Vec<_> = entries.iter().map(|entry| hash(0, &leaf(entry))).collect();
    for checkpoint in checkpoints {
        let size = usize::try_from(number(checkpoint, "size")).expect("small");
        assert_eq!(HEXLOWER.encode(&root(&hashes[..size])), text(checkpoint, "root"));
    }
    let mut actions = BTreeMap::new();
    entries.iter().for_each(|entry| *actions.entry(text(entry, "action")).or_insert(0) += 1);
    println!("{} checkpoints are consistent with the log: {actions:?}", checkpoints.len());
    let sealed = entries.iter().filter(|entry| entry["action"] == "sealed");
    sealed.map(|entry| text(entry, "evidence_id").to_owned()).collect()
}

/// RFC 6962, section 2.1.
fn root(hashes: &[[u8; 32]]) -> [u8; 32] {
    if let [only] = hashes {
        return *only;
    }
    let (left, right) = hashes.split_at(hashes.len().next_power_of_two() / 2);
    hash(1, &[root(left), root(right)].concat())
}

fn hash(prefix: u8, bytes: &[u8]) -> [u8; 32] {
    Sha256::new().chain_update([prefix]).chain_update(bytes).finalize().into()
}
