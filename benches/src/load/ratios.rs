use custos_core::ErasureProfile;
use serde::Serialize;

use super::report::Kind;
use crate::limit::{Baseline, Measure};

/// The figures of a load divided by those of the machine. They can be compared between machines.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub(super) struct Ratios {
    /// Throughput, divided by that of one raw gRPC stream with TLS. Can exceed 1, because several
    /// clients have several connections.
    pub(super) of_raw_stream: Option<f64>,
    /// Written shard bytes, divided by direct writes to six files. Uploads only.
    pub(super) of_disk: Option<f64>,
    /// Processor time of the server, divided by the least possible time: receiving the stream,
    /// encoding and SHA-256, or sending the stream and decoding.
    pub(super) server_cpu_over_floor: Option<f64>,
    /// Processor time of the clients, divided by that of sending or receiving the stream and
    /// BLAKE3.
    pub(super) client_cpu_over_floor: Option<f64>,
}

/// The figures of a load that are compared.
#[derive(Debug, Clone, Copy)]
pub(super) struct Compared {
    pub(super) kind: Kind,
    pub(super) profile: ErasureProfile,
    pub(super) mib_per_s: Option<f64>,
    pub(super) server_cpu_s_per_gib: Option<f64>,
    pub(super) client_cpu_s_per_gib: Option<f64>,
}

impl Ratios {
    /// Returns `None` for each ratio whose figures were not measured.
    pub(super) fn new(compared: &Compared, baseline: &Baseline) -> Self {
        let cpu = |measure| Some(baseline.figure(measure)?.rate.cpu_s_per_gib);
        let speed = |measure| Some(baseline.figure(measure)?.rate.mib_per_s);
        let ratio = |figure: Option<f64>, baseline: Option<f64>| {
            Some(figure? / baseline.filter(|baseline| *baseline > 0.0)?)
        };
        let (stream, work, of_disk) = match compared.kind {
            Kind::Ingest | Kind::MixedUploads => {
                let shards = compared.profile.total() as f64 / compared.profile.data() as f64;
                let written = compared.mib_per_s.map(|speed| speed * shards);
                let work = sum([cpu(Measure::Seal), cpu(Measure::Sha256)]);
                (Measure::GrpcUpTls, work, ratio(written, speed(Measure::DiskWrite)))
            }
            Kind::PlaybackWhole | Kind::PlaybackRanges | Kind::MixedViews | Kind::MixedSearches => {
                (Measure::GrpcDownTls, cpu(Measure::Open), None)
            }
        };
        let stream_server = baseline.figure(stream).and_then(|figure| figure.server_cpu_s_per_gib);
        let client_floor = sum([cpu(stream), cpu(Measure::Blake3)]);
        Self {
            of_raw_stream: ratio(compared.mib_per_s, speed(stream)),
            of_disk,
            server_cpu_over_floor: ratio(compared.server_cpu_s_per_gib, sum([work, stream_server])),
            client_cpu_over_floor: ratio(compared.client_cpu_s_per_gib, client_floor),
        }
    }
}

fn sum(parts: [Option<f64>; 2]) -> Option<f64> {
    parts.into_iter().sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{limit::Figure, work::Rate};

    #[test]
    fn ratios_are_calculated_if_all_their_figures_were_measured() {
        let figure = |measure, mib_per_s, cpu_s_per_gib| {
            Figure::new(measure, Rate { mib_per_s, cpu_s_per_gib })
        };
        let stream = figure(Measure::GrpcUpTls, 1000.0, 0.375);
        let mut baseline = Baseline::new();
        baseline.extend([
            figure(Measure::Seal, 4000.0, 0.25),
            figure(Measure::Sha256, 2000.0, 0.5),
            figure(Measure::Blake3, 8000.0, 0.125),
            figure(Measure::DiskWrite, 600.0, 0.1),
            Figure { server_cpu_s_per_gib: Some(0.25), ..stream },
        ]);
        let ratios = |kind| {
            let compared = Compared {
                kind,
                profile: ErasureProfile::P4_2,
                mib_per_s: Some(200.0),
                server_cpu_s_per_gib: Some(2.0),
                client_cpu_s_per_gib: Some(1.0),
            };
            let ratios = Ratios::new(&compared, &baseline);
            let Ratios { server_cpu_over_floor, client_cpu_over_floor, .. } = ratios;
            [ratios.of_raw_stream, ratios.of_disk, server_cpu_over_floor, client_cpu_over_floor]
        };
        assert_eq!(ratios(Kind::Ingest), [0.2, 0.5, 2.0, 2.0].map(Some));
        assert_eq!(ratios(Kind::PlaybackWhole), [None; 4]);
    }
}
