//! The command `growth`: the same loads on a small and on a large installation.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Result, ensure};
use clap::ValueEnum;
use futures::future::try_join_all;
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::rounds::{Plan, Side};
use crate::{
    args::{CLIENTS_MAX, GrowthArgs},
    custosd,
    figures::{self, Figures, Output, number},
    process_probe::ProcessProbe,
};

/// The size of the items that fill a store.
const ITEM_BYTES: u64 = 4 << 10;

/// What the large installation has more of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Dimension {
    /// Clients at the same time, starting from --clients
    Clients,
    /// Storage nodes, starting from one for each shard of --profile
    Nodes,
    /// Stored evidence items, starting from --items
    Items,
}

pub(crate) async fn growth(args: &GrowthArgs, output: Output) -> Result<()> {
    let rounds = &args.rounds;
    let scale = |dimension, factor| if args.of == dimension { factor } else { 1 };
    let clients = rounds.clients * scale(Dimension::Clients, args.factor);
    ensure!(clients <= CLIENTS_MAX, "--clients times --factor must be at most {CLIENTS_MAX}");
    let program = args.custosd.clone().map_or_else(custosd::program, Ok)?;
    let plan = Plan::new(rounds, 2, clients)?;
    let mut sides = Vec::new();
    for factor in [1, args.factor] {
        let clients = rounds.clients * scale(Dimension::Clients, factor);
        let (name, nodes) = match args.of {
            Dimension::Clients => (format!("{clients} clients"), rounds.storage_nodes()),
            Dimension::Items => (format!("{} items", args.items * factor), rounds.storage_nodes()),
            Dimension::Nodes => {
                let nodes = rounds.profile.total() * usize::try_from(factor)?;
                (format!("{nodes} nodes"), Some(nodes))
            }
        };
        eprintln!("preparing {name}");
        let mut side = Side::custos(name, &program, &[], rounds, nodes, clients).await?;
        if args.of == Dimension::Items {
            side.upload(&plan.source(ITEM_BYTES)?, args.items * factor).await?;
        }
        sides.push(side);
    }
    figures::print(&plan.run(&mut sides).await?, output)?;
    if args.of != Dimension::Clients {
        eprintln!("measuring at rest");
        // The servers first finish what the loads have left.
        sleep(args.idle / 2).await;
        let idle = try_join_all(sides.iter().map(|side| idle(side, args.idle))).await?;
        figures::print(&AtRest { idle: idle.into_iter().flatten().collect() }, output)?;
    }
    Side::stop_all(sides).await
}

#[derive(Serialize)]
struct AtRest {
    idle: Vec<IdleRole>,
}

#[derive(Serialize)]
struct IdleRole {
    side: String,
    role: String,
    processes: usize,
    /// The mean of the processes.
    cpu_ms_per_s: f64,
}

async fn idle(side: &Side, duration: Duration) -> Result<Vec<IdleRole>> {
    let read = || -> Result<Vec<_>> {
        side.servers.iter().map(|it| ProcessProbe::of(it.pid).cpu_by_thread()).collect()
    };
    let (start, before) = (Instant::now(), read()?);
    sleep(duration).await;
    let (seconds, after) = (start.elapsed().as_secs_f64(), read()?);
    let mut roles: BTreeMap<&str, (usize, Duration)> = BTreeMap::new();
    for ((server, before), after) in side.servers.iter().zip(before).zip(after) {
        let (processes, sum) = roles.entry(&server.role).or_default();
        *processes += 1;
        for (thread, cpu) in after {
            *sum += cpu.saturating_sub(before.get(&thread).copied().unwrap_or_default());
        }
    }
    let roles = roles.into_iter().map(|(role, (processes, cpu))| IdleRole {
        side: side.name.clone(),
        role: role.to_owned(),
        processes,
        cpu_ms_per_s: 1000.0 * cpu.as_secs_f64() / seconds / processes as f64,
    });
    Ok(roles.collect())
}

impl Figures for AtRest {
    fn heads(&self) -> Vec<&'static str> {
        vec!["at rest", "processes", "CPU-ms/s of each"]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let row = |IdleRole { side, role, processes, cpu_ms_per_s }: &IdleRole| {
            vec![format!("{side}: {role}"), processes.to_string(), number(*cpu_ms_per_s)]
        };
        self.idle.iter().map(row).collect()
    }
}
