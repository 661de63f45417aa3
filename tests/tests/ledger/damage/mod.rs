//! Real processes on disks that damage the ledger, return an old copy of it, or are slow (ADR 32).

mod group;
mod single;
mod slow;

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_ports::fakes::{FileDamage, Random, files_below};
use custos_tests::{Cli, Content, Daemon, Scratch, SeededRandom, copy_dir, short_or_long, text};

const LIMIT: Duration = Duration::from_secs(120);

/// How a process has ended before its files are damaged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum End {
    Killed,
    Stopped,
}

impl End {
    fn of(self, daemon: &mut Daemon) {
        match self {
            Self::Killed => daemon.kill9(),
            Self::Stopped => assert!(daemon.terminate().success()),
        }
    }

    /// The long run damages every file in so many `parts`.
    fn cases(self, ledger: &Path, parts: usize) -> Vec<(PathBuf, FileDamage)> {
        let few = match self {
            Self::Killed => middle_of(ledger, "log", "log"),
            Self::Stopped => ("signing-key".into(), FileDamage::Flip(8)),
        };
        let mut random = Random::new(SeededRandom::draw().next_u64());
        short_or_long(vec![few], FileDamage::cases(ledger, parts, &mut random))
    }
}

/// Returns the last file of a kind in a folder of the ledger, and a flip in its middle.
fn middle_of(ledger: &Path, folder: &str, extension: &str) -> (PathBuf, FileDamage) {
    let is_wanted =
        |it: &PathBuf| it.starts_with(folder) && it.extension() == Some(extension.as_ref());
    let file = files_below(ledger).into_iter().rfind(is_wanted).expect("such a file");
    let bytes = fs::read(ledger.join(&file)).expect("read").len();
    (file, FileDamage::Flip(bytes * 4))
}

fn upload(cli: &Cli, scratch: &Scratch, seeds: std::ops::Range<u64>) {
    for seed in seeds {
        cli.put(&scratch.source_file("clip.bin", Content { seed, size: 1000 }));
    }
}

fn replace_dir(from: &Path, to: &Path) {
    if to.exists() {
        fs::remove_dir_all(to).expect("removed");
    }
    copy_dir(from, to);
}

/// Returns the kinds of all errors in the status of the cluster.
fn errors(cli: &Cli) -> Vec<String> {
    let status = cli.run_json(&["cluster", "status"]);
    let issues = status["health_issues"].as_array().expect("a list").iter();
    issues.filter(|it| it["severity"] == "error").map(|it| text(it, "kind").to_owned()).collect()
}
