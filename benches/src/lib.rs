//! `custos-bench` measures the performance of Custos, and of the machine for comparison.
//!
//! Owns the load tester and the sample data of the criterion benches. Loads a cluster through
//! `custos-gateway-client`, the ledger through its gRPC service, and one disk through `ShardStore`. Every
//! run has limits, see [`args`], and clusters on other machines are rejected unless the user owns
//! them. Start with [`run`], then `limit` for the machine, `load` for a cluster, `ledger` and `disk`.

#![allow(missing_docs, reason = "items whose names are sufficient have no comment")]

pub mod args;
mod certificates;
mod content;
mod custosd;
mod disk;
mod drive;
mod endpoint_guard;
mod figures;
mod latencies;
mod ledger;
mod limit;
mod load;
mod process_probe;
mod raw_disk;
mod ready_child;
pub mod sample_chunk;
pub mod sample_evidence;
mod search;
mod statistics;
mod work;

use std::path::Path;

use anyhow::{Context, Result};
use tempfile::TempDir;

pub use endpoint_guard::EndpointRejected;

use crate::args::{Cli, Command};

/// Runs one command and prints its figures on standard output.
///
/// # Errors
/// A failed operation. The figures are printed before the error is returned.
pub async fn run(cli: Cli) -> Result<()> {
    custos_kernels::check_mask()?;
    // `minio` executes this program again with the mask, and describes the build after that.
    if !matches!(cli.command, Command::Minio(_) | Command::RawGrpcServer(_)) {
        note_development_build();
        eprintln!("kernels: {}", custos_kernels::paths());
    }
    let output = cli.output();
    match &cli.command {
        Command::Limit(args) => limit::run(args, output).await,
        Command::Ingest(args) => load::ingest(args, output).await,
        Command::Playback(args) => load::playback(args, output).await,
        Command::Mixed(args) => load::mixed(args, output).await,
        Command::Minio(args) => load::minio(args, output).await,
        Command::Growth(args) => load::growth(args, output).await,
        Command::Tls(args) => load::tls(args, output).await,
        Command::Link(args) => load::link(args, output).await,
        Command::DiskWrite(args) => disk::write(args, output).await,
        Command::DiskOpen(args) => disk::open(args, output).await,
        Command::Ledger(args) => ledger::ledger(args, output).await,
        Command::Proofs(args) => ledger::proofs(args, output).await,
        Command::LedgerLarge(args) => ledger::ledger_large(args, output).await,
        Command::Statistics(args) => statistics::run(args, output).await,
        Command::Search(args) => search::run(args, output).await,
        Command::RawGrpcServer(args) => limit::serve_raw_grpc(args).await,
    }
}

fn note_development_build() {
    if cfg!(debug_assertions) {
        eprintln!("note: this is a development build; compare only with figures of the same build");
    }
}

/// Creates a temporary directory in `parent`.
fn temp_dir(parent: &Path) -> Result<TempDir> {
    let dir = tempfile::Builder::new().prefix("custos-bench-").tempdir_in(parent);
    dir.with_context(|| format!("a temporary directory in {}", parent.display()))
}
