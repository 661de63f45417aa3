use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, atomic::Ordering},
};

use custos_core::LogIndex;
use custos_ports::{DeletionAuthorization, RemovalReason, ShardError, ShardWrite, fakes::Random};

use super::{
    image::{Effect, Inode},
    model::{Model, Observed, Outcome, Step},
    shards::{SUBJECTS, Shards, Subject, VERSIONS, Version},
    sim_disk::{Fault, SimDisk},
    sim_index::{IndexStep, SimIndex},
    state::State,
};
use crate::{
    DiskId, OpenMode, Options,
    compaction::CompactionStep,
    engine::{
        Engine,
        operation::{CheckedShard, Operation},
        reader,
    },
};

pub(crate) const ID: DiskId = DiskId::from_bytes([0xd1; 16]);
pub(crate) const AUTHORIZATION: DeletionAuthorization =
    DeletionAuthorization { reason: RemovalReason::AbortedUpload, ledger_index: LogIndex(7) };

/// Options with small values, so that a run creates many extents.
fn options() -> Options {
    Options {
        extent_bytes_max: 64 << 10,
        preallocate_bytes: 16 << 10,
        reserved_bytes: 8 << 10,
        ..Options::new("", "simulated", OpenMode::Existing)
    }
}

/// An event of a run: a change of the disk or the index, a request, or a response.
#[derive(Debug, Clone)]
pub(crate) enum Event {
    Effect(Effect),
    Synced(Inode),
    SyncFailed {
        inode: Inode,
        survived: Vec<Effect>,
    },
    DirSynced(String),
    Index(IndexStep),
    Started(Vec<Step>),
    Answered(Vec<Outcome>),
    /// The store was opened and returned this content.
    Observed(Observed),
}

/// The faults that are injected during a run, besides crashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FaultMode {
    None,
    /// Space runs out at times.
    Space,
    /// Writes and syncs fail at times.
    Failures,
}

/// A recorded run of the store.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) start: State,
    pub(crate) log: Vec<Event>,
}

impl Run {
    /// The log as text, for failure messages.
    pub(crate) fn describe(&self) -> String {
        self.describe_until(self.log.len())
    }

    /// The first `count` events as text.
    pub(crate) fn describe_until(&self, count: usize) -> String {
        self.log[..count].iter().map(|event| format!("\n  {event}")).collect()
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Effect(effect) => effect.fmt(f),
            Self::SyncFailed { inode, survived } => {
                write!(f, "sync of {inode:?} failed, partly durable:")?;
                survived.iter().try_for_each(|effect| write!(f, "\n    {effect}"))
            }
            Self::Index(IndexStep::Write(batch)) => {
                write!(f, "index: {} changes", batch.len())
            }
            event => write!(f, "{event:?}"),
        }
    }
}

/// Runs `batches` group commits from the given state. An error describes the violated guarantee.
pub(crate) fn run_store(
    shards: &Shards,
    start: State,
    batches: usize,
    faults: FaultMode,
    random: &mut Random,
) -> Result<Run, String> {
    let disk = SimDisk::new(start.medium.clone(), random.next());
    let index = SimIndex::new(disk.clone(), start.index.latest());
    let is_empty = start.medium.view().names().next().is_none();
    let mut runner = Runner {
        shards,
        disk: disk.clone(),
        index,
        model: start.model.clone(),
        engine: None,
        faults,
        random,
        is_sound: is_empty && faults == FaultMode::None,
    };
    let outcome = runner.run(batches);
    let run = Run { start, log: disk.take_log() };
    match outcome {
        Ok(()) => Ok(run),
        Err(what) => Err(format!("{what}\nthe failed run:{}", run.describe())),
    }
}

struct Runner<'a> {
    shards: &'a Shards,
    disk: SimDisk,
    index: SimIndex,
    model: Model,
    engine: Option<Engine>,
    faults: FaultMode,
    random: &'a mut Random,
    /// The disk started empty and had no faults, so nothing may be quarantined.
    is_sound: bool,
}

impl Runner<'_> {
    fn run(&mut self, batches: usize) -> Result<(), String> {
        self.open()?;
        for _ in 0..batches {
            self.inject_faults();
            self.batch()?;
            if self.random.chance(1, 2) {
                self.compact()?;
            }
            let engine = self.engine.take().expect("open");
            match self.random.below(16) {
                0 => engine.close(),
                // Simulates a killed process.
                1 => drop(engine),
                _ => {
                    self.engine = Some(engine);
                    continue;
                }
            }
            self.open()?;
        }
        Ok(())
    }

    fn open(&mut self) -> Result<(), String> {
        let had_faults = self.disk.has_faults_left();
        let engine = match open(&self.disk, &self.index) {
            // A disk that fails during an open is not opened; the next attempt can succeed.
            Err(_) if had_faults => {
                self.disk.clear_faults();
                open(&self.disk, &self.index)?
            }
            opened => opened?,
        };
        let observed = observe(self.shards, &engine, &self.model)?;
        if self.is_sound && engine.state.quarantined.load(Ordering::Relaxed) > 0 {
            return Err("a disk without faults has quarantined items".to_owned());
        }
        self.model.observe(&observed);
        self.disk.note(Event::Observed(observed));
        self.engine = Some(engine);
        Ok(())
    }

    fn inject_faults(&mut self) {
        match self.faults {
            FaultMode::None => {}
            FaultMode::Space => match self.random.below(5) {
                0 => self.disk.set_capacity(self.disk.used_bytes() + self.random.next() % 80_000),
                1 | 2 => self.disk.set_capacity(u64::MAX / 2),
                3 => self.disk.fail_after(Fault::NoSpace, self.random.below(4)),
                _ => {}
            },
            FaultMode::Failures => match self.random.below(8) {
                0 | 1 => self.disk.fail_after(Fault::Sync, self.random.below(4)),
                2 => self.disk.fail_after(Fault::Write, self.random.below(4)),
                3 => self.disk.fail_after(Fault::SyncDir, self.random.below(2)),
                _ => {}
            },
        }
    }

    /// Runs some compaction steps.
    fn compact(&mut self) -> Result<(), String> {
        for _ in 0..1 + self.random.below(6) {
            let engine = self.engine.as_mut().expect("open");
            match engine.compact_step() {
                Ok(CompactionStep::Idle) => break,
                Ok(CompactionStep::Kept) => return Err("an undamaged extent is kept".to_owned()),
                Ok(CompactionStep::Moved { .. } | CompactionStep::Removed { .. }) => {}
                Err(ShardError::Full { .. }) if self.faults == FaultMode::Space => break,
                Err(_) if self.faults == FaultMode::Failures => return self.reopen_failed(),
                Err(error) => return Err(format!("compaction failed without a fault: {error}")),
            }
        }
        observe(self.shards, self.engine.as_ref().expect("open"), &self.model).map(drop)
    }

    fn batch(&mut self) -> Result<(), String> {
        let steps = some_steps(self.random);
        let operations = steps.iter().map(|step| operation(self.shards, step)).collect();
        self.model.start(&steps);
        self.disk.note(Event::Started(steps));
        let engine = self.engine.as_mut().expect("open");
        let outcomes = engine.commit(operations);
        let outcomes: Vec<Outcome> = outcomes.iter().map(outcome_of).collect();
        self.model.respond(&outcomes)?;
        let has_failed = outcomes.contains(&Outcome::Unknown);
        let lacked_space = outcomes.contains(&Outcome::NoSpace);
        self.disk.note(Event::Answered(outcomes));
        match self.faults {
            FaultMode::None if has_failed || lacked_space => {
                return Err("a write failed without a fault".to_owned());
            }
            FaultMode::Space if has_failed => {
                return Err("a lack of space took the disk out of service".to_owned());
            }
            _ => {}
        }
        if has_failed {
            self.reopen_failed()?;
        } else {
            observe(self.shards, self.engine.as_ref().expect("open"), &self.model)?;
        }
        Ok(())
    }

    /// Checks that the failed disk rejects requests, and reopens it.
    fn reopen_failed(&mut self) -> Result<(), String> {
        let mut engine = self.engine.take().expect("open");
        self.disk.clear_faults();
        let step = Step::Write(Subject(0), Version(0));
        let outcome = engine.commit(vec![operation(self.shards, &step)]);
        if !matches!(outcome[0], Err(ShardError::Offline { .. })) {
            return Err("a failed disk accepts writes".to_owned());
        }
        let read = reader::read(&engine.state, &self.shards.key(Subject(0)), None);
        if !matches!(read, Err(ShardError::Offline { .. })) {
            return Err("a failed disk serves reads".to_owned());
        }
        engine.close();
        self.open()
    }
}

pub(crate) fn open(disk: &SimDisk, index: &SimIndex) -> Result<Engine, String> {
    let disk = Arc::new(disk.clone());
    let opened = Engine::open(&options(), ID, disk, index);
    opened.map(|(engine, _)| engine).map_err(|error| format!("cannot open the store: {error}"))
}

/// Reads all shards by key and by listing. An error describes lost, unexpected or corrupt shards,
/// or a difference between the two.
pub(crate) fn observe(shards: &Shards, engine: &Engine, model: &Model) -> Result<Observed, String> {
    let state = &engine.state;
    let mut observed = BTreeMap::new();
    let mut expected = Vec::new();
    for subject in Shards::subjects() {
        let found = match reader::read(state, &shards.key(subject), None) {
            Ok(read) => {
                let version = shards.version_of(subject, &read.header, &read.payload);
                let version = version.ok_or_else(|| format!("{subject:?} has unknown content"))?;
                let ShardWrite { key, payload, retain_until, .. } = shards.shard(subject, version);
                expected.push((*key, payload.len() as u64, *retain_until));
                Some(version)
            }
            Err(ShardError::NotFound { .. }) => None,
            Err(error) => return Err(format!("{subject:?} is listed but unreadable: {error}")),
        };
        if !model.allows(subject, found) {
            return Err(format!("{subject:?} cannot be {found:?}: {model:?}"));
        }
        observed.insert(subject, found);
    }
    expected.sort_unstable_by_key(|(key, ..)| *key);
    let listed = state.index.list_all(None, None, 100).map_err(|error| error.to_string())?;
    let listed = listed.items.iter().map(|it| (it.key, it.payload_len, it.retain_until));
    let listed: Vec<_> = listed.collect();
    if listed != expected {
        return Err(format!("listed: {listed:?}, readable: {expected:?}"));
    }
    let counters = state.index.counters();
    let payload_bytes = expected.iter().map(|(_, len, _)| len).sum();
    if (counters.shards, counters.payload_bytes) != (expected.len() as u64, payload_bytes) {
        return Err(format!("{counters:?} for {} shards", expected.len()));
    }
    Ok(observed)
}

pub(crate) fn operation(shards: &Shards, step: &Step) -> Operation {
    match step {
        Step::Write(subject, version) => {
            let shard = shards.shard(*subject, *version).clone();
            Operation::Write(CheckedShard::new(shard).expect("within the limits"))
        }
        Step::Remove(subjects) => {
            let keys = subjects.iter().map(|subject| shards.key(*subject)).collect();
            Operation::Remove { keys, authorization: AUTHORIZATION }
        }
    }
}

fn some_steps(random: &mut Random) -> Vec<Step> {
    let count = 1 + random.below(3);
    let step = |_| {
        let subject = Subject(random.below(SUBJECTS));
        if random.chance(7, 10) {
            // Prefer the first version, so that the same write is often repeated.
            let version = if random.chance(1, 2) { 0 } else { random.below(VERSIONS) };
            return Step::Write(subject, Version(version));
        }
        let mut subjects = vec![subject];
        if random.chance(1, 3) {
            subjects.push(Subject(random.below(SUBJECTS)));
        }
        Step::Remove(subjects)
    };
    (0..count).map(step).collect()
}

fn outcome_of(outcome: &Result<(), ShardError>) -> Outcome {
    match outcome {
        Ok(()) => Outcome::Done,
        Err(ShardError::Conflict { .. }) => Outcome::Conflict,
        Err(ShardError::Full { .. }) => Outcome::NoSpace,
        Err(_) => Outcome::Unknown,
    }
}
