//! The command `link`: how much of a long link the program `custos` fills.

mod proxy;

use std::{
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, ensure};
use custos_gateway_client::ClientConfig;
use serde::Serialize;
use serde_json::Value;
use tokio::{net::TcpListener, process::Command, task::JoinSet, time::timeout};

use self::proxy::Link;
use super::{ingest::check_temporary_bytes, target::Target};
use crate::{
    args::LinkArgs,
    custosd,
    figures::{self, Figures, Output, median, number},
    temp_dir,
};

const COMMAND_LIMIT: Duration = Duration::from_secs(3600);
const BYTES_PER_MBIT: f64 = 125_000.0;
/// The files were just written, and each round uploads them again.
const PUT: [&str; 4] = ["put", "--json", "--again", "--settle=0s"];

#[derive(Serialize)]
struct LinkReport {
    command: &'static str,
    build: &'static str,
    round_trip_ms: u64,
    link_mbit_per_s: u64,
    transfers: Vec<Transfer>,
}

#[derive(Serialize)]
struct Transfer {
    load: &'static str,
    bytes: u64,
    /// From the start of the program to its end; the median of the rounds.
    seconds: f64,
    mbit_per_s: f64,
    share_of_link: f64,
}

pub(crate) async fn link(args: &LinkArgs, output: Output) -> Result<()> {
    check_temporary_bytes(args.photos, args.photo_size)?;
    let server = args.custosd.clone().map_or_else(custosd::program, Ok)?;
    let program = server.with_file_name("custos");
    ensure!(program.is_file(), "{} does not exist: build custos-cli", program.display());
    let nodes = args.processes.then(|| args.profile.total());
    let target = Target::spawn(&server, &[], &args.dir, args.profile, nodes).await?;
    let video = target.write_file(0, args.size).await?;
    let mut photos = Vec::new();
    for seed in 1..=args.photos {
        photos.push(target.write_file(seed, args.photo_size).await?);
    }

    let (dir, listener) = (temp_dir(&args.dir)?, TcpListener::bind("127.0.0.1:0").await?);
    let config = write_config(dir.path(), &target.config, &listener)?;
    let link = Link {
        round_trip: Duration::from_millis(args.round_trip_ms),
        bytes_per_s: args.mbit as f64 * BYTES_PER_MBIT,
    };
    let mut proxy = JoinSet::new();
    proxy.spawn(link.serve(listener, target.config.endpoint.replace("https://", "")));

    let custos = || {
        let mut command = Command::new(&program);
        command.arg("--config").arg(&config).stdin(Stdio::null()).kill_on_drop(true);
        command
    };
    let copy = dir.path().join("copy");
    let [mut uploads, mut playbacks, mut folders] = [const { Vec::new() }; 3];
    for round in 1..=args.rounds {
        eprintln!("round {round} of {}", args.rounds);
        let receipt = timed(custos().args(PUT).arg(&video), &mut uploads).await?;
        let receipt: Value = serde_json::from_slice(&receipt)?;
        let id = receipt["evidence_id"].as_str().context("the receipt has no evidence ID")?;
        timed(custos().args(["get", id, "--output"]).arg(&copy), &mut playbacks).await?;
        fs::remove_file(&copy)?;
        timed(custos().args(PUT).arg("--kind=photo").args(&photos), &mut folders).await?;
    }
    let transfer = |load, bytes: u64, rounds| {
        let seconds = median(rounds).expect("there is a round");
        let mbit_per_s = bytes as f64 / BYTES_PER_MBIT / seconds;
        Transfer { load, bytes, seconds, mbit_per_s, share_of_link: mbit_per_s / args.mbit as f64 }
    };
    let report = LinkReport {
        command: "link",
        build: figures::build_name(),
        round_trip_ms: args.round_trip_ms,
        link_mbit_per_s: args.mbit,
        transfers: vec![
            transfer("upload", args.size, uploads),
            transfer("playback", args.size, playbacks),
            transfer("photos", args.photos * args.photo_size, folders),
        ],
    };
    figures::print(&report, output)?;
    drop(proxy);
    target.close().await
}

/// Runs a command, adds its duration to `seconds`, and returns its output.
async fn timed(command: &mut Command, seconds: &mut Vec<f64>) -> Result<Vec<u8>> {
    let start = Instant::now();
    let output = timeout(COMMAND_LIMIT, command.output()).await;
    let output = output.with_context(|| format!("custos still runs after {COMMAND_LIMIT:?}"))??;
    seconds.push(start.elapsed().as_secs_f64());
    ensure!(output.status.success(), "custos: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(output.stdout)
}

/// Writes the configuration of a client that connects to `proxy`.
fn write_config(dir: &Path, config: &ClientConfig, proxy: &TcpListener) -> Result<PathBuf> {
    let ClientConfig { ca_pem, certificate_pem, key_pem, .. } = config;
    let mut text = format!("endpoint = 'https://{}'\n", proxy.local_addr()?);
    for (name, pem) in [("ca", ca_pem), ("certificate", certificate_pem), ("key", key_pem)] {
        fs::write(dir.join(name), pem)?;
        text += &format!("{name} = '{name}'\n");
    }
    let path = dir.join("client.toml");
    fs::write(&path, text)?;
    Ok(path)
}

impl Figures for LinkReport {
    fn heads(&self) -> Vec<&'static str> {
        vec!["median", "seconds", "Mbit/s", "% of the link"]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let row = |it: &Transfer| {
            let figures = [it.seconds, it.mbit_per_s, 100.0 * it.share_of_link].map(number);
            [it.load.to_owned()].into_iter().chain(figures).collect()
        };
        self.transfers.iter().map(row).collect()
    }
}
