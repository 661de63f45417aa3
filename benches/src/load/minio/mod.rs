//! The command `minio`: the same loads on Custos and on a real MinIO.

mod connection;
mod namespace;
mod server;

use anyhow::Result;
use serde::Serialize;

pub(super) use self::{connection::Connection, server::Minio};
use super::rounds::{Plan, Side};
use crate::{
    args::MinioArgs,
    custosd,
    figures::{self, Output},
};

const CUSTOS_WORK: &str = "computes SHA-256 and BLAKE3 of each file, AES-256-GCM, parity and \
    checksums of shards; syncs the shards, two ledger commits for an upload, and one for a read; \
    its clients hash what they send and verify what they receive";
const MINIO_WORK: &str = "computes AES-256-GCM, parity and HighwayHash of shards, but no hash of \
    the file; syncs the shards and their metadata files, and nothing for a read; its clients hash \
    nothing";

/// What the figures depend on.
#[derive(Serialize)]
struct Conditions {
    command: &'static str,
    build: &'static str,
    profile: String,
    minio_version: String,
    minio_processes: usize,
    sha_masked: bool,
    /// Those of this build. An older `custosd` can have others.
    kernels: String,
    custos_work: &'static str,
    minio_work: &'static str,
}

pub(crate) async fn minio(args: &MinioArgs, output: Output) -> Result<()> {
    let program = server::program(args.minio.as_deref())?;
    let builds =
        if args.custosd.is_empty() { vec![custosd::program()?] } else { args.custosd.clone() };
    namespace::enter(args)?;
    crate::note_development_build();
    let rounds = &args.rounds;
    let plan = Plan::new(rounds, builds.len() + 1, rounds.clients)?;
    let nodes = rounds.storage_nodes();
    let minio = Minio::start(&program, rounds).await?;
    let conditions = Conditions {
        command: "minio",
        build: figures::build_name(),
        profile: rounds.profile.to_string(),
        minio_version: minio.version.clone(),
        minio_processes: nodes.unwrap_or(1),
        sha_masked: args.mask_sha,
        kernels: custos_kernels::paths(),
        custos_work: CUSTOS_WORK,
        minio_work: MINIO_WORK,
    };
    conditions.print(output)?;
    let mut sides = vec![Side::minio(minio, rounds.clients)?];
    for (number, build) in (1..).zip(&builds) {
        let name = if builds.len() == 1 { "Custos".to_owned() } else { format!("Custos {number}") };
        eprintln!("{name} is {}", build.display());
        sides.push(Side::custos(name, build, &[], rounds, nodes, rounds.clients).await?);
    }
    figures::print(&plan.run(&mut sides).await?, output)?;
    Side::stop_all(sides).await
}

impl Conditions {
    fn print(&self, output: Output) -> Result<()> {
        if output == Output::Json {
            println!("{}", serde_json::to_string(self)?);
            return Ok(());
        }
        let Self { profile, minio_version, kernels, .. } = self;
        let layout = match self.minio_processes {
            1 => "one process".to_owned(),
            nodes => format!("{nodes} storage nodes"),
        };
        let mask = if self.sha_masked { " SHA instructions are masked." } else { "" };
        println!("Both have {layout}, the profile {profile}, TLS and encryption at rest.{mask}");
        println!("The kernels of this build are {kernels}.");
        println!("Custos {CUSTOS_WORK}.\nMinIO {minio_version} {MINIO_WORK}.\n");
        Ok(())
    }
}
