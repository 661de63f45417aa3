use std::time::Duration;

use custos_core::ErasureProfile;
use serde::Serialize;

use super::{
    ratios::{Compared, Ratios},
    servers::UsageByRole,
    timeline::Interval,
};
use crate::{
    drive::Tally,
    figures::{self, Figures, maybe},
    latencies::Percentiles,
    limit::Baseline,
    work::{Rate, cpu_s_per_gib},
};

/// What a load is sent to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum System {
    Custos,
    S3,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Kind {
    Ingest,
    PlaybackWhole,
    PlaybackRanges,
    MixedUploads,
    MixedViews,
    MixedSearches,
}

impl Kind {
    /// Returns whether the load runs alone, so that all processor time is its own.
    fn is_alone(self) -> bool {
        matches!(self, Self::Ingest | Self::PlaybackWhole | Self::PlaybackRanges)
    }
}

/// The raw results of a load.
#[derive(Debug)]
pub(super) struct Measured {
    pub(super) clients: usize,
    pub(super) tally: Tally,
    /// Processor time of the clients.
    pub(super) own_cpu: Duration,
    pub(super) usage: UsageByRole,
    pub(super) intervals: Vec<Interval>,
}

/// The figures of a load.
#[derive(Debug, Serialize)]
pub(super) struct LoadReport {
    command: Kind,
    system: System,
    build: &'static str,
    /// Only for Custos.
    profile: Option<String>,
    clients: usize,
    done: u64,
    pub(super) failed: u64,
    pub(super) unfinished: u64,
    pub(super) bytes: u64,
    seconds: f64,
    mib_per_s: Option<f64>,
    latency_ms: Option<Percentiles>,
    first_byte_ms: Option<Percentiles>,
    client_cpu_s_per_gib: Option<f64>,
    server_cpu_s_per_gib: Option<f64>,
    server_memory_peak_mib: Option<f64>,
    roles: Vec<RoleFigures>,
    ratios: Option<Ratios>,
    /// Only for S3.
    custos_over_s3: Option<CustosOverS3>,
    pub(super) intervals: Vec<Interval>,
}

/// Figures of Custos, divided by those of S3 with the same load.
#[derive(Debug, Clone, Copy, Serialize)]
struct CustosOverS3 {
    mib_per_s: Option<f64>,
    server_cpu_s_per_gib: Option<f64>,
}

/// The share of all server processes with one role.
#[derive(Debug, Serialize)]
struct RoleFigures {
    role: String,
    processes: usize,
    cpu_s_per_gib: Option<f64>,
    memory_peak_mib: f64,
}

impl LoadReport {
    pub(super) fn new(
        system: System,
        kind: Kind,
        profile: ErasureProfile,
        measured: &Measured,
        baseline: Option<&Baseline>,
    ) -> Self {
        let Measured { clients, ref tally, own_cpu, ref usage, ref intervals } = *measured;
        let server_cpu = usage.values().map(|it| it.cpu).reduce(|sum, cpu| sum + cpu);
        let rate = Rate::new(tally.bytes, tally.elapsed, own_cpu);
        let per_gib =
            |cpu| (kind.is_alone() && tally.bytes > 0).then(|| cpu_s_per_gib(cpu, tally.bytes));
        let roles: Vec<_> = usage
            .iter()
            .map(|(role, usage)| RoleFigures {
                role: role.clone(),
                processes: usage.processes,
                cpu_s_per_gib: per_gib(usage.cpu),
                memory_peak_mib: usage.memory_peak_bytes as f64 / f64::from(1 << 20),
            })
            .collect();
        let compared = Compared {
            kind,
            profile,
            mib_per_s: rate.map(|rate| rate.mib_per_s),
            server_cpu_s_per_gib: server_cpu.and_then(per_gib),
            client_cpu_s_per_gib: per_gib(own_cpu),
        };
        let failed = tally.errors.len() as u64;
        let unfinished = tally.started - tally.done - failed;
        Self {
            command: kind,
            system,
            build: figures::build_name(),
            profile: (system == System::Custos).then(|| profile.to_string()),
            clients,
            done: tally.done,
            failed,
            unfinished,
            bytes: tally.bytes,
            seconds: tally.elapsed.as_secs_f64(),
            mib_per_s: compared.mib_per_s,
            latency_ms: tally.latencies.percentiles(),
            first_byte_ms: tally.to_first_byte.percentiles(),
            client_cpu_s_per_gib: compared.client_cpu_s_per_gib,
            server_cpu_s_per_gib: compared.server_cpu_s_per_gib,
            server_memory_peak_mib: roles.iter().map(|it| it.memory_peak_mib).reduce(|a, b| a + b),
            roles,
            ratios: baseline.map(|baseline| Ratios::new(&compared, baseline)),
            custos_over_s3: None,
            intervals: intervals.clone(),
        }
    }

    /// Adds ratios if `earlier` has the same load. Each load is sent to Custos first.
    pub(super) fn compare_with_custos(&mut self, earlier: &[Self]) {
        let ratio =
            |custos: Option<f64>, s3: Option<f64>| Some(custos? / s3.filter(|&it| it > 0.0)?);
        let custos = earlier.iter().find(|it| it.command == self.command);
        self.custos_over_s3 = custos.map(|custos| CustosOverS3 {
            mib_per_s: ratio(custos.mib_per_s, self.mib_per_s),
            server_cpu_s_per_gib: ratio(custos.server_cpu_s_per_gib, self.server_cpu_s_per_gib),
        });
    }
}

impl Figures for LoadReport {
    fn heads(&self) -> Vec<&'static str> {
        let kind = match (self.system, self.command) {
            (System::Custos, Kind::Ingest) => "put",
            (System::Custos, Kind::PlaybackWhole) => "stream, whole",
            (System::Custos, Kind::PlaybackRanges) => "stream, random ranges",
            (_, Kind::MixedUploads) => "uploads of the day",
            (_, Kind::MixedViews) => "views of the day",
            (_, Kind::MixedSearches) => "searches of the day",
            (System::S3, Kind::Ingest) => "S3 put",
            (System::S3, Kind::PlaybackWhole) => "S3 get, whole",
            (System::S3, Kind::PlaybackRanges) => "S3 get, random ranges",
        };
        vec![kind, ""]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let Self { done, failed, unfinished, clients, profile, .. } = self;
        let percentiles = |found: Percentiles| {
            let Percentiles { p50, p95, p99, max } = found;
            [p50, p95, p99, max].map(figures::number).join(" / ")
        };
        let latency = self.latency_ms.map_or_else(|| maybe(None), percentiles);
        let mut rows = vec![
            ("done / failed / unfinished", format!("{done} / {failed} / {unfinished}")),
            match profile {
                Some(profile) => ("clients, profile", format!("{clients}, {profile}")),
                None => ("clients", clients.to_string()),
            },
            ("MiB/s", maybe(self.mib_per_s)),
            ("latency ms, p50 / p95 / p99 / max", latency),
        ];
        if let Some(first_byte) = self.first_byte_ms {
            rows.push(("to first byte ms, p50 / p95 / p99 / max", percentiles(first_byte)));
        }
        if self.command.is_alone() {
            rows.push(("server CPU-s/GiB", maybe(self.server_cpu_s_per_gib)));
            rows.push(("client CPU-s/GiB", maybe(self.client_cpu_s_per_gib)));
        }
        rows.push(("server memory peak MiB", maybe(self.server_memory_peak_mib)));
        if let Some(ratios) = self.ratios {
            rows.extend([
                ("ratio: throughput of a raw TLS stream", maybe(ratios.of_raw_stream)),
                ("ratio: shard bytes of the disk", maybe(ratios.of_disk)),
                ("ratio: server CPU over floor", maybe(ratios.server_cpu_over_floor)),
                ("ratio: client CPU over floor", maybe(ratios.client_cpu_over_floor)),
            ]);
        }
        if let Some(ratios) = self.custos_over_s3 {
            rows.extend([
                ("Custos over S3: MiB/s", maybe(ratios.mib_per_s)),
                ("Custos over S3: server CPU-s/GiB", maybe(ratios.server_cpu_s_per_gib)),
            ]);
        }
        let mut rows: Vec<_> =
            rows.into_iter().map(|(name, cell)| vec![format!("  {name}"), cell]).collect();
        if self.command.is_alone() && self.roles.len() > 1 {
            rows.extend(self.roles.iter().map(|it| {
                let (cpu, memory) = (maybe(it.cpu_s_per_gib), figures::number(it.memory_peak_mib));
                let name = format!("  {} × {}: CPU-s/GiB / memory peak MiB", it.processes, it.role);
                vec![name, format!("{cpu} / {memory}")]
            }));
        }
        rows
    }
}
