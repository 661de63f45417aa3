//! Sends the same loads to several systems in alternating rounds.
//!
//! The speed of a machine changes from minute to minute. So each load goes to one [`Side`] directly
//! after the other, the order is reversed in each round, and only figures of the same round are
//! divided.

mod comparison;
mod side;

use std::{collections::BTreeMap, fs, path::PathBuf};

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use clap::ValueEnum;
use custos_core::text;
use serde::Serialize;
use tempfile::TempDir;

use self::comparison::{Comparison, Sample};
pub(super) use self::side::Side;
use crate::{args::RoundsArgs, content::Content, temp_dir};

/// In the order of a round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Load {
    /// Upload --files files of --size
    Upload,
    /// Upload --small-files files of --small-size
    Small,
    /// Download each file of the last `upload` once
    Playback,
    /// Download --ranges random ranges of these files
    Ranges,
}

/// Content to upload, in a file and in memory.
#[derive(Clone)]
pub(crate) struct Source {
    path: PathBuf,
    bytes: Bytes,
}

/// The loads of a round, and their content.
pub(super) struct Plan<'a> {
    args: &'a RoundsArgs,
    /// The most clients of a side. Each load has at least one operation for each.
    clients: u64,
    dir: TempDir,
}

impl<'a> Plan<'a> {
    /// Checks that the disk has room for the uploads to all sides.
    pub(super) fn new(args: &'a RoundsArgs, sides: usize, clients: u64) -> Result<Self> {
        ensure!(
            args.range_bytes <= args.size || !args.loads.contains(&Load::Ranges),
            "--range-bytes is {}; must be at most --size, which is {}",
            text::exact_size(args.range_bytes),
            text::exact_size(args.size)
        );
        let plan = Self { args, clients, dir: temp_dir(&args.dir)? };
        let bytes = |load| match load {
            Load::Upload => plan.operations(load) * args.size,
            Load::Small => plan.operations(load) * args.small_size,
            Load::Playback | Load::Ranges => 0,
        };
        let content: u64 = (0..=args.rounds).flat_map(|round| plan.loads(round)).map(bytes).sum();
        let shards = (sides * args.profile.total()) as u64;
        let needed = (content / args.profile.data() as u64).saturating_mul(shards);
        let disk = rustix::fs::statvfs(plan.dir.path())?;
        let free = disk.f_bavail * disk.f_frsize;
        ensure!(
            needed <= free,
            "the uploads need {}, but --dir has room for {}: use fewer rounds or smaller files",
            text::exact_size(needed),
            text::exact_size(free)
        );
        Ok(plan)
    }

    /// Round 0 is the warm-up. It also uploads the files to read.
    fn loads(&self, round: u64) -> impl Iterator<Item = Load> {
        let selected = &self.args.loads;
        let needs_files = round == 0 && selected.iter().any(|it| *it != Load::Small);
        let all = Load::value_variants().iter().copied();
        all.filter(move |it| selected.contains(it) || (needs_files && *it == Load::Upload))
    }

    fn operations(&self, load: Load) -> u64 {
        self.clients.max(match load {
            Load::Upload | Load::Playback => self.args.files,
            Load::Small => self.args.small_files,
            Load::Ranges => self.args.ranges,
        })
    }

    pub(super) fn source(&self, size: u64) -> Result<Source> {
        let path = self.dir.path().join(format!("content-{size}"));
        let bytes = Content::new(size).bytes(size.try_into()?);
        fs::write(&path, &bytes).with_context(|| format!("{}", path.display()))?;
        Ok(Source { path, bytes: bytes.into() })
    }

    /// Runs all rounds, and compares each side with the first.
    pub(super) async fn run(&self, sides: &mut [Side]) -> Result<Comparison> {
        let args = self.args;
        let (large, small) = (self.source(args.size)?, self.source(args.small_size)?);
        let mut samples: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut order: Vec<usize> = (0..sides.len()).collect();
        for round in 0..=args.rounds {
            match round {
                0 => eprintln!("warming up"),
                _ => eprintln!("round {round} of {}", args.rounds),
            }
            for load in self.loads(round) {
                for &index in &order {
                    let (side, count) = (&mut sides[index], self.operations(load));
                    let sample = match load {
                        Load::Upload => side.upload_to_read(&large, count).await,
                        Load::Small => side.upload(&small, count).await.map(|it| it.0),
                        Load::Playback => side.read(args.size, count, round).await,
                        Load::Ranges => side.read(args.range_bytes, count, round).await,
                    };
                    let sample = sample.with_context(|| side.name.clone())?;
                    if round > 0 {
                        samples.entry((load, index)).or_default().push(sample);
                    }
                }
            }
            order.reverse();
        }
        if samples.values().flatten().any(Sample::is_too_short) {
            eprintln!(
                "note: some loads were too short to measure their processor time; use more data"
            );
        }
        let names: Vec<&str> = sides.iter().map(|it| it.name.as_str()).collect();
        Ok(Comparison::new(&names, &samples))
    }
}
