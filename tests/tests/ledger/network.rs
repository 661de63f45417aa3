//! The ledger is linearizable (invariant I6) on three and on five hosts, while the network fails in
//! different ways and processes are killed and paused.
//!
//! A short run has each kind of fault once. A long run continues with random faults for 90 seconds,
//! or for `CUSTOS_NETWORK_SECONDS`.

use std::{
    collections::HashSet,
    env, mem,
    sync::{
        Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use custos_testkit::linearizability::{self, Effect};
use custos_tests::{
    Cli, Content, LedgerGroup, Scratch, SeededRandom, StartingDaemon, TestNetwork, number,
    put_args, short_or_long,
};

const CLIENTS: usize = 3;
const LONG_SECONDS: u64 = 90;
/// A history needs more than this number of uploads, and of reads.
const TOO_FEW: usize = 10;
/// For the clients to get that many through between the faults.
const ENOUGH_SECONDS_MAX: u64 = 360;
const FAULT_KINDS: usize = 8;
/// For the cluster to work again after the last fault.
const HEALED_LIMIT: Duration = Duration::from_secs(60);

#[test]
fn i6_three_members_are_linearizable_during_faults() {
    expect_linearizable(3);
}

#[test]
#[ignore = "only with --long; three members have the same faults"]
fn i6_five_members_are_linearizable_during_faults() {
    expect_linearizable(5);
}

fn expect_linearizable(members: usize) {
    let Some(network) = TestNetwork::new(members + 1) else { return };
    let seconds = env::var("CUSTOS_NETWORK_SECONDS")
        .map_or(short_or_long(0, LONG_SECONDS), |text| text.parse().expect("a number of seconds"));
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new(&format!("network-{members}"));
    let mut group = LedgerGroup::start_in(&scratch, members, &network);
    let cli = group.cli.clone();
    let (stop, history) = (AtomicBool::new(false), Mutex::new(Vec::<Operation>::new()));
    let faults = thread::scope(|scope| {
        for client in 0..CLIENTS {
            let (cli, stop, history, scratch) = (&cli, &stop, &history, &scratch);
            let random = SeededRandom::new(random.next_u64());
            scope.spawn(move || operate(cli, stop, history, scratch, client, random));
        }
        let started = Instant::now();
        let is_due = || {
            let is_enough = has_enough(&history.lock().expect("no client failed"));
            started.elapsed().as_secs()
                < if is_enough { seconds } else { seconds.max(ENOUGH_SECONDS_MAX) }
        };
        let mut kinds = HashSet::new();
        let mut faults = Vec::new();
        while kinds.len() < FAULT_KINDS || is_due() {
            let fault = Fault::draw(&mut random, members);
            if kinds.len() < FAULT_KINDS && !kinds.insert(mem::discriminant(&fault)) {
                continue;
            }
            faults.push(fault);
            fault.begin(&mut group, &network);
            thread::sleep(Duration::from_millis(500 + random.below(4000)));
            network.heal();
            fault.end(&mut group);
            thread::sleep(Duration::from_millis(500 + random.below(2500)));
        }
        stop.store(true, Ordering::Release);
        faults
    });
    let history = history.into_inner().expect("no client failed");
    let puts = uploads(&history);
    eprintln!("{} faults, {puts} uploads, {} reads", faults.len(), history.len() - puts);
    let operations: Vec<_> = history.iter().map(Operation::on_the_log).collect();
    if let Err(violation) = linearizability::check(&operations) {
        panic!("{:?} {}; faults {faults:#?}", history[violation.operation], violation.reason);
    }
    assert!(has_enough(&history), "too few operations: {faults:#?}");
    let healed = Instant::now();
    cli.run(["log", "checkpoint"]).expect_exit(0);
    cli.put(&scratch.source_file("healed.bin", Content { seed: 1, size: 10_000 }));
    assert!(healed.elapsed() < HEALED_LIMIT, "recovery took {:?}", healed.elapsed());
}

fn uploads(history: &[Operation]) -> usize {
    history.iter().filter(|it| matches!(it.seen, Seen::Entry(_))).count()
}

fn has_enough(history: &[Operation]) -> bool {
    uploads(history) > TOO_FEW && history.len() - uploads(history) > TOO_FEW
}

/// An operation with a known outcome.
#[derive(Debug)]
struct Operation {
    invoked: Instant,
    returned: Instant,
    seen: Seen,
}

/// What a response shows of the custody log.
#[derive(Debug)]
enum Seen {
    /// An upload created the entry with this index.
    Entry(u64),
    /// A read returned this number of entries.
    Size(u64),
}

impl Operation {
    fn on_the_log(&self) -> linearizability::Operation<'static, Instant> {
        let effect = match self.seen {
            Seen::Entry(index) => Effect::appended(index as usize),
            Seen::Size(size) => Effect::counted(size as usize),
        };
        linearizability::Operation { invoked: self.invoked, returned: Some(self.returned), effect }
    }
}

/// A fault of the members with these numbers. All clients use the host after the last member.
#[derive(Debug, Clone, Copy)]
enum Fault {
    /// A member is disconnected from all other hosts.
    Isolated(usize),
    /// Two members are disconnected from each other, but not from the others.
    Disconnected(usize, usize),
    /// The hosts whose bits are set are disconnected from the others.
    Partitioned(u64),
    /// Packets from the first member to the second are lost.
    OneWay(usize, usize),
    /// All members are disconnected from each other, so there is no quorum.
    AllDisconnected,
    Killed(usize),
    AllKilled,
    /// A member does not run, but keeps its connections.
    Paused(usize),
}

impl Fault {
    fn draw(random: &mut SeededRandom, members: usize) -> Self {
        let [one, other] = random.distinct(2, members)[..] else { panic!("two members") };
        match random.below(14) {
            0 | 1 => Self::Isolated(one),
            2 | 3 => Self::Disconnected(one, other),
            4 | 5 => Self::OneWay(one, other),
            6 => Self::AllDisconnected,
            7 | 8 => Self::Killed(one),
            9 => Self::AllKilled,
            10 | 11 => Self::Partitioned(random.below(1 << (members + 1))),
            _ => Self::Paused(one),
        }
    }

    fn begin(self, group: &mut LedgerGroup, network: &TestNetwork) {
        let members = group.members.len();
        // Disconnects each pair of different hosts below `hosts` that is selected.
        let disconnect = |hosts: usize, selected: &dyn Fn(usize, usize) -> bool| {
            for from in 0..hosts {
                for to in (0..hosts).filter(|to| *to != from && selected(from, *to)) {
                    network.block(from, to);
                }
            }
        };
        match self {
            Self::Isolated(one) => disconnect(members + 1, &|a, b| a == one || b == one),
            Self::Disconnected(one, other) => {
                disconnect(members, &|a, b| [(one, other), (other, one)].contains(&(a, b)));
            }
            Self::Partitioned(side) => {
                disconnect(members + 1, &|a, b| (side >> a) & 1 != (side >> b) & 1);
            }
            Self::OneWay(from, to) => network.block(from, to),
            Self::AllDisconnected => disconnect(members, &|_, _| true),
            Self::Killed(one) => group.member(one).kill9(),
            Self::AllKilled => group.members.iter_mut().for_each(|it| it.daemon.kill9()),
            Self::Paused(one) => group.member(one).pause(),
        }
    }

    fn end(self, group: &mut LedgerGroup) {
        match self {
            Self::Killed(one) => drop(group.member(one).restart()),
            Self::AllKilled => {
                // The members start at the same time, because none becomes ready without a quorum.
                let starting = group.members.iter().map(|member| member.config.prepare().spawn());
                let starting: Vec<StartingDaemon> = starting.collect();
                for (member, starting) in group.members.iter_mut().zip(starting) {
                    member.daemon = starting.expect_ready();
                }
            }
            Self::Paused(one) => group.member(one).resume(),
            // The network is healed.
            _ => {}
        }
    }
}

/// Uploads and reads until `stop` is set. Adds only operations with a known outcome to the history.
fn operate(
    cli: &Cli,
    stop: &AtomicBool,
    history: &Mutex<Vec<Operation>>,
    scratch: &Scratch,
    client: usize,
    mut random: SeededRandom,
) {
    for round in 0_u64.. {
        if stop.load(Ordering::Acquire) {
            return;
        }
        let is_put = random.below(2) == 0;
        let invoked = Instant::now();
        let run = if is_put {
            let content = Content { seed: random.next_u64(), size: 1000 };
            let file = scratch.source_file(&format!("{client}-{round}.bin"), content);
            cli.run(put_args(&file.path, &[]))
        } else {
            cli.run(["log", "checkpoint", "--json"])
        };
        let returned = Instant::now();
        run.expect_exit_in(&[0, 6]);
        if run.exit_code == Some(0) {
            let seen = if is_put {
                Seen::Entry(run.receipt().log_index)
            } else {
                Seen::Size(number(&run.json(), "size"))
            };
            history.lock().expect("no client failed").push(Operation { invoked, returned, seen });
        }
    }
}
