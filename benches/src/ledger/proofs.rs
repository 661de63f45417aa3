//! Measures proofs and an audit of a large custody log, as a client of `custosd dev`.

use std::time::Instant;

use anyhow::{Result, ensure};
use custos_client::{Audit, Client, ClientConfig};
use custos_core::LogIndex;
use serde::Serialize;

use super::{free_address::free_addresses, local_ledger::LocalLedger};
use crate::{
    args::ProofsArgs,
    custosd,
    figures::{self, Figures, Output, maybe, number},
    latencies::{Latencies, Percentiles},
    temp_dir,
};

/// Raft entries between two snapshots while the ledger is filled.
const SNAPSHOT_ENTRIES: u64 = 5_000;
const PROOFS: usize = 2_000;

/// The command `proofs`.
pub(crate) async fn proofs(args: &ProofsArgs, output: Output) -> Result<()> {
    let temp_dir = temp_dir(&args.dir)?;
    let (data, log) = (temp_dir.path().join("data"), temp_dir.path().join("custosd.log"));
    let [tiles] = free_addresses()?;
    let start = || {
        custosd::start(&log, |command| {
            command.args(["dev", "--listen", "127.0.0.1:0", "--log-listen", &tiles.to_string()]);
            command.arg("--data").arg(&data);
        })
    };
    start().await?.stop().await?;
    let ledger = LocalLedger::open(&data.join("ledger"), SNAPSHOT_ENTRIES).await?;
    ledger.fill(args.records).await?;
    ledger.close().await;

    // The server builds its search index meanwhile, which takes one processor.
    let server = start().await?;
    let client = Client::connect(&ClientConfig::load(&data.join("client.toml"))?)?;
    let signed = client.signed_checkpoint().await?;
    let (entries, mut latencies) = (signed.checkpoint.size, Latencies::new());
    for _ in 0..PROOFS {
        let start = Instant::now();
        client.inclusion_proof(LogIndex(fastrand::u64(..entries))).await?;
        latencies.record(start.elapsed());
    }
    let start = Instant::now();
    let url = format!("http://{tiles}");
    let (audit, _) = Audit::default().update(&url, &signed.keys, |_, _| {}).await?;
    let audit_entries_per_s = audit.entries() as f64 / start.elapsed().as_secs_f64();
    ensure!(audit.present().len() as u64 == args.records, "the audit has miscounted");
    let (build, proof_ms) = (figures::build_name(), latencies.percentiles());
    figures::print(
        &Row { command: "proofs", build, entries, proof_ms, audit_entries_per_s },
        output,
    )?;
    server.stop().await
}

#[derive(Debug, Serialize)]
struct Row {
    command: &'static str,
    build: &'static str,
    entries: u64,
    proof_ms: Option<Percentiles>,
    audit_entries_per_s: f64,
}

impl Figures for Row {
    fn heads(&self) -> Vec<&'static str> {
        vec!["entries", "proof p50 ms", "proof p99 ms", "audit entries/s"]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let [p50, p99] =
            [self.proof_ms.as_ref().map(|it| it.p50), self.proof_ms.as_ref().map(|it| it.p99)];
        vec![vec![
            self.entries.to_string(),
            maybe(p50),
            maybe(p99),
            number(self.audit_entries_per_s),
        ]]
    }
}
