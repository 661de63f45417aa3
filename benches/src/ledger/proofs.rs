//! Measures proofs and an audit of a large custody log, as a client of `custosd dev`.

use std::{fs, os::unix::fs::symlink, time::Instant};

use anyhow::{Result, ensure};
use custos_core::LogIndex;
use custos_gateway_client::{Audit, Client, ClientConfig};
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
    let entries = signed.checkpoint.size;
    let busy_proof_ms = measure(&client, entries).await?;
    let began = Instant::now();
    let url = format!("http://{tiles}");
    let (audit, _) = Audit::default().update(&url, &signed.keys, |_, _| {}).await?;
    let audit_entries_per_s = audit.entries() as f64 / began.elapsed().as_secs_f64();
    ensure!(audit.present().len() as u64 == args.records, "the audit has miscounted");
    server.stop().await?;

    // The index cannot be built behind a link to nothing, so this server is otherwise idle.
    fs::remove_dir_all(data.join("search"))?;
    symlink("none/none", data.join("search"))?;
    let server = start().await?;
    let client = Client::connect(&ClientConfig::load(&data.join("client.toml"))?)?;
    client.signed_checkpoint().await?;
    let (build, proof_ms) = (figures::build_name(), measure(&client, entries).await?);
    let row =
        Row { command: "proofs", build, entries, proof_ms, busy_proof_ms, audit_entries_per_s };
    figures::print(&row, output)?;
    server.stop().await
}

async fn measure(client: &Client, entries: u64) -> Result<Option<Percentiles>> {
    let mut latencies = Latencies::new();
    for _ in 0..PROOFS {
        let start = Instant::now();
        client.inclusion_proof(LogIndex(fastrand::u64(..entries))).await?;
        latencies.record(start.elapsed());
    }
    Ok(latencies.percentiles())
}

#[derive(Debug, Serialize)]
struct Row {
    command: &'static str,
    build: &'static str,
    entries: u64,
    proof_ms: Option<Percentiles>,
    /// While the search index is built.
    busy_proof_ms: Option<Percentiles>,
    audit_entries_per_s: f64,
}

impl Figures for Row {
    fn heads(&self) -> Vec<&'static str> {
        vec![
            "entries",
            "proof p50 ms",
            "proof p99 ms",
            "busy p50 ms",
            "busy p99 ms",
            "audit entries/s",
        ]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let both = |it: &Option<Percentiles>| {
            [it.as_ref().map(|it| it.p50), it.as_ref().map(|it| it.p99)].map(maybe).to_vec()
        };
        let (entries, audit) = (self.entries.to_string(), number(self.audit_entries_per_s));
        vec![[vec![entries], both(&self.proof_ms), both(&self.busy_proof_ms), vec![audit]].concat()]
    }
}
