//! The ledger is linearizable (invariant I6) on three and on five hosts, while the network fails in
//! different ways and processes are killed and paused.
//!
//! `CUSTOS_NETWORK_SECONDS` sets the duration of each test, 90 by default. For more than ten
//! minutes run `cargo test --workspace --test ledger_network`, because nextest has a time limit.

use std::{
    env,
    sync::{
        Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use custos_tests::{
    Cli, Content, LedgerGroup, Scratch, SeededRandom, StartingDaemon, TestNetwork,
    linear_history::{self, Operation, Seen},
    number, put_args,
};

const CLIENTS: usize = 3;
const SECONDS_DEFAULT: u64 = 90;
/// For the cluster to work again after the last fault.
const HEALED_LIMIT: Duration = Duration::from_secs(60);

#[test]
fn i6_three_members_are_linearizable_during_faults() {
    expect_linearizable(3);
}

#[test]
fn i6_five_members_are_linearizable_during_faults() {
    expect_linearizable(5);
}

fn expect_linearizable(members: usize) {
    let Some(network) = TestNetwork::new(members + 1) else { return };
    let seconds = env::var("CUSTOS_NETWORK_SECONDS")
        .map_or(SECONDS_DEFAULT, |text| text.parse().expect("a number of seconds"));
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new(&format!("network-{members}"));
    let mut group = LedgerGroup::start_in(&scratch, members, &network);
    let cli = group.cli.clone();
    let (stop, history) = (AtomicBool::new(false), Mutex::new(Vec::new()));
    let faults = thread::scope(|scope| {
        for client in 0..CLIENTS {
            let (cli, stop, history, scratch) = (&cli, &stop, &history, &scratch);
            let random = SeededRandom(random.next_u64());
            scope.spawn(move || operate(cli, stop, history, scratch, client, random));
        }
        let end = Instant::now() + Duration::from_secs(seconds);
        let mut faults = Vec::new();
        while Instant::now() < end {
            let fault = Fault::draw(&mut random, members);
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
    let puts = history.iter().filter(|it| matches!(it.seen, Seen::Entry(_))).count();
    eprintln!("{} faults, {puts} uploads, {} reads", faults.len(), history.len() - puts);
    if let Err(contradiction) = linear_history::check(&history) {
        panic!("{contradiction}; faults {faults:#?}");
    }
    assert!(puts > 10 && history.len() - puts > 10, "too few operations: {faults:#?}");
    let healed = Instant::now();
    cli.run(["log", "checkpoint"]).expect_exit(0);
    cli.put(&scratch.source_file("healed.bin", Content { seed: 1, size: 10_000 }));
    assert!(healed.elapsed() < HEALED_LIMIT, "recovery took {:?}", healed.elapsed());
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
