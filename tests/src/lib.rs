//! The test harness for `tests/tests/`, which test the programs `custosd` and `custos` as a user
//! runs them.
//!
//! Owns starting, killing and observing processes, files with known content, and the damage to
//! disks. Uses only the command line, the public formats and the operating system. Functions panic
//! on errors; the output then contains the logs of the servers. Start with [`DevCluster`] for a
//! cluster in one process, [`NodeCluster`] for one process for each node, [`LedgerGroup`] for a
//! replicated ledger, [`S3Server`] for buckets, [`Cli`] for the client and [`Scratch`] for files.
//!
//! The programs must be next to the test (`cargo build --workspace --bins`), or in
//! `$CUSTOS_BIN_DIR`.

#![allow(missing_docs, reason = "items whose names are sufficient have no comment")]

mod agency;
mod damage;
mod harness;
mod round_trip;
mod workload;

pub use agency::Agency;
pub use custos_testkit::{is_long, short_or_long, skip};
pub use damage::expect_damage_found_and_repaired;
pub use harness::*;
pub use round_trip::expect_round_trip;
pub use workload::{Workload, WorkloadReport};
