use std::{
    fs,
    path::Path,
    sync::mpsc::{self, Receiver, RecvTimeoutError, Sender},
    thread::{self, JoinHandle},
    time::Duration,
};

use crate::{Cli, CliRun, Content, NodeCluster, Scratch, SeededRandom, put_args};

/// A client of each gateway that uploads new evidence and downloads earlier evidence in turn.
#[derive(Debug)]
pub struct Workload {
    clients: Vec<(Sender<()>, JoinHandle<WorkloadReport>)>,
}

#[derive(Debug, Default)]
pub struct WorkloadReport {
    /// Content and ID of the evidence with a receipt.
    pub sealed: Vec<(Content, String)>,
    pub upload_times: Vec<Duration>,
    pub downloads: usize,
    /// Messages of the commands that failed.
    pub failures: Vec<String>,
}

impl Workload {
    /// Starts the clients. Uploads have one of `sizes` and the option `retry`.
    pub fn start(
        cluster: &NodeCluster,
        scratch: &Scratch,
        random: &mut SeededRandom,
        sizes: &'static [u64],
        pause: Duration,
        retry: &'static str,
    ) -> Self {
        let clients = [0, 1].map(|gateway| {
            let (stop, stopped) = mpsc::channel();
            let cli = cluster.cli(gateway).within(Duration::from_secs(600));
            let (dir, random) = (scratch.folder("workload"), SeededRandom::new(random.next_u64()));
            (stop, thread::spawn(move || run(&cli, &dir, random, sizes, pause, retry, &stopped)))
        });
        Self { clients: clients.into() }
    }

    /// Waits for the running commands. Panics if a download has returned wrong bytes.
    pub fn stop(self) -> WorkloadReport {
        let threads: Vec<_> = self.clients.into_iter().map(|(_, thread)| thread).collect();
        let mut all = WorkloadReport::default();
        for report in threads.into_iter().map(|it| it.join().expect("the client did not panic")) {
            all.sealed.extend(report.sealed);
            all.upload_times.extend(report.upload_times);
            all.downloads += report.downloads;
            all.failures.extend(report.failures);
        }
        all.upload_times.sort();
        all
    }
}

impl WorkloadReport {
    pub fn summary(&self) -> String {
        let (uploads, downloads, failures) =
            (self.sealed.len(), self.downloads, self.failures.len());
        let [p50, p99] = [50, 99].map(|percent| self.upload_times[uploads * percent / 100]);
        format!(
            "{uploads} uploads (p50 {p50:.1?}, p99 {p99:.1?}), {downloads} downloads, {failures} failed"
        )
    }

    fn succeeded(&mut self, run: &CliRun) -> bool {
        if run.exit_code != Some(0) {
            self.failures.push(format!("{}: {}", run.command_line, run.stderr));
        }
        run.exit_code == Some(0)
    }
}

fn run(
    cli: &Cli,
    dir: &Path,
    mut random: SeededRandom,
    sizes: &[u64],
    pause: Duration,
    retry: &str,
    stopped: &Receiver<()>,
) -> WorkloadReport {
    let mut report = WorkloadReport::default();
    loop {
        let content = Content { seed: random.next_u64(), size: *random.pick(sizes) };
        let file = dir.join(format!("{}.bin", content.seed));
        content.write_to(&file);
        let put = cli.run(put_args(&file, &[retry]));
        fs::remove_file(&file).expect("the file exists");
        if report.succeeded(&put) {
            report.sealed.push((content, put.receipt().evidence_id));
            report.upload_times.push(put.elapsed);
            let (content, id) = random.pick(&report.sealed).clone();
            let get = cli.run(["get", &id]);
            let len = if report.succeeded(&get) { content.size } else { get.stdout.len() as u64 };
            assert!(get.stdout == content.bytes(0..len), "wrong bytes of {id} were returned");
            report.downloads += 1;
        }
        if stopped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
            return report;
        }
    }
}
