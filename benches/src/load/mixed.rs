use std::{sync::Arc, time::Duration};

use anyhow::{Context, Result};
use custos_gateway_client::Client;
use custos_wire::v1::{SearchEvidenceRequest, SearchFilter};
use tokio::time::{Instant, sleep_until};

use super::{
    ingest::check_temporary_bytes,
    put_worker::{MARK, PutWorker},
    report::{Kind, System},
    runner::{GRACE, Runner, measure},
    stream_worker::{Item, Part, StreamWorker},
    target::Target,
};
use crate::{
    args::MixedArgs,
    content::Content,
    drive::{Bounds, Operation, Worker},
    figures::Output,
};

/// The relative number of operations in each hour of a day.
type Hours = [u32; 24];

/// Recorders are docked when shifts end, at 8:00, 16:00 and 0:00. The day shift is the largest.
const UPLOADS: Hours = [6, 2, 0, 0, 0, 0, 0, 0, 5, 2, 1, 1, 1, 1, 1, 2, 20, 10, 3, 1, 1, 1, 1, 1];
/// People watch and search mostly during office hours.
const OFFICE: Hours = [1, 1, 1, 1, 1, 1, 1, 2, 6, 10, 10, 8, 3, 6, 10, 10, 8, 5, 2, 2, 1, 1, 1, 1];

/// The command `mixed`: uploads, views and searches of one day, in the time of the run.
pub(crate) async fn mixed(args: &MixedArgs, output: Output) -> Result<()> {
    check_temporary_bytes(1, args.size)?;
    let mut runner = Runner::new(&args.load, output)?;
    let target = Target::prepare(&args.load).await?;
    let outcome = run(args, &mut runner, &target).await;
    target.close().await?;
    outcome
}

async fn run(args: &MixedArgs, runner: &mut Runner<'_>, target: &Target) -> Result<()> {
    let (file, profile) = (target.write_file(0, args.size).await?, args.load.profile);
    let uploader = |client| PutWorker { client, file: file.clone(), profile, sign_receipt: false };
    let mut items = Vec::new();
    for _ in 0..args.load.clients {
        let put = uploader(target.client()?).put().await;
        items.push(Item::from(put.context("upload of the evidence to watch")?.receipt));
    }
    let items: Arc<[Item]> = items.into();
    let day = Day { start: Instant::now(), length: args.load.start_within };
    let (mut uploaders, mut viewers, mut searchers) = (Vec::new(), Vec::new(), Vec::new());
    for seed in 0..args.load.clients {
        let part = Part::RandomRange { bytes: args.clip_bytes, random: Content::new(seed) };
        let viewer = StreamWorker { client: target.client()?, items: items.clone(), part };
        uploaders.push(day.pace(uploader(target.client()?), &UPLOADS, args.files));
        viewers.push(day.pace(viewer, &OFFICE, args.views));
        searchers.push(day.pace(SearchWorker(target.client()?), &OFFICE, args.searches));
    }
    // Operations that are behind their schedule can start after the end of the day.
    let bounds = |operations| Bounds { operations, start_within: day.length + GRACE, grace: GRACE };
    let (uploads, views, searches) = tokio::try_join!(
        measure(uploaders, bounds(args.files), &target.servers),
        measure(viewers, bounds(args.views), &target.servers),
        measure(searchers, bounds(args.searches), &target.servers),
    )?;
    [(Kind::MixedUploads, uploads), (Kind::MixedViews, views), (Kind::MixedSearches, searches)]
        .map(|(kind, measured)| runner.report(System::Custos, kind, measured))
        .into_iter()
        .collect()
}

/// The time in which the 24 hours are played.
#[derive(Debug, Clone, Copy)]
struct Day {
    start: Instant,
    length: Duration,
}

impl Day {
    fn pace<W>(self, worker: W, hours: &'static Hours, operations: u64) -> Paced<W> {
        Paced { worker, day: self, hours, operations }
    }
}

/// Starts each operation at its time of the day. Latencies count from that time, so that they
/// include the wait for a free client when the cluster is too slow.
struct Paced<W> {
    worker: W,
    day: Day,
    hours: &'static Hours,
    operations: u64,
}

impl<W: Worker> Worker for Paced<W> {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let hour = hour_of(self.hours, (number as f64 + 0.5) / self.operations as f64);
        let due = self.day.start + self.day.length.mul_f64(hour / 24.0);
        sleep_until(due).await;
        let late = due.elapsed();
        let Operation { bytes, latency, to_first_byte } = self.worker.operate(number).await?;
        let to_first_byte = to_first_byte.map(|time| late + time);
        Ok(Operation { bytes, latency: late + latency, to_first_byte })
    }
}

/// Returns the hour at which this share of all operations has started.
fn hour_of(hours: &Hours, share: f64) -> f64 {
    let mut rest = share * f64::from(hours.iter().sum::<u32>());
    for (hour, weight) in hours.map(f64::from).into_iter().enumerate() {
        if rest < weight {
            return hour as f64 + rest / weight;
        }
        rest -= weight;
    }
    24.0
}

/// Requests the first page of the generated evidence.
struct SearchWorker(Client);

impl Worker for SearchWorker {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let filter = SearchFilter { text: vec![MARK.to_owned()], ..SearchFilter::default() };
        let request = SearchEvidenceRequest { filter: Some(filter), ..Default::default() };
        let start = Instant::now();
        self.0.call(request).await.with_context(|| format!("search {number}"))?;
        Ok(Operation { bytes: 0, latency: start.elapsed(), to_first_byte: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_hour_gets_its_share_of_the_operations() {
        for hours in [UPLOADS, OFFICE] {
            let total: u32 = hours.iter().sum();
            let mut found = [0; 24];
            for number in 0..total {
                found[hour_of(&hours, (f64::from(number) + 0.5) / f64::from(total)) as usize] += 1;
            }
            assert_eq!(found, hours);
        }
    }

    struct TakesAnHour;

    const HOUR: Duration = Duration::from_secs(3600);

    impl Worker for TakesAnHour {
        async fn operate(&mut self, _: u64) -> Result<Operation> {
            tokio::time::sleep(HOUR).await;
            Ok(Operation { bytes: 1, latency: HOUR, to_first_byte: None })
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_for_a_busy_client_counts_as_latency() {
        let day = Day { start: Instant::now(), length: 24 * HOUR };
        let mut paced = day.pace(TakesAnHour, &[1; 24], 48);
        for (number, minutes) in [(0, 60), (1, 90), (2, 120), (47, 60)] {
            let latency = paced.operate(number).await.expect("done").latency;
            assert_eq!((latency.as_secs() + 30) / 60, minutes, "operation {number}");
        }
    }
}
