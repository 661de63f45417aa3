//! Measures the search index of a `custosd dev` through the public API, and checks every result.
//!
//! Each change returns its entry of the custody log, and each search the size of the log that it
//! reflects. The check replays both in this order after the measurement.

mod fill;
mod model;

use std::{
    cell::Cell,
    collections::BTreeMap,
    fs,
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use custos_core::{
    LogIndex, RejectionCode,
    records::{Classification, ClassifyCase, ClassifyEvidence, UpdatePerson},
    search::{SearchFilter, SearchResult, SortKey},
};
use custos_gateway_client::{Client, ClientConfig, ClientError, PutOptions, random_upload_key};
use custos_wire::{ProtoField, v1::SearchEvidenceRequest};
use fastrand::Rng;
use serde::Serialize;
use tokio::{process::Command, time::sleep};

use self::model::{ITEMS_PER_CASE, Item, Model, Reader, UNITS, pick};
use crate::{
    args::SearchArgs,
    content::Content,
    custosd,
    figures::{self, Figures, Output, maybe},
    latencies::{Latencies, Percentiles},
    process_probe::ProcessProbe,
    temp_dir,
};

/// The default of `custos find`.
const PAGE_ITEMS: usize = 50;
const CHANGE_PAUSE: Duration = Duration::from_millis(20);
const REBUILD_LIMIT: Duration = Duration::from_secs(4 * 3600);
const REBUILD_POLL: Duration = Duration::from_millis(500);

#[derive(Clone, Copy)]
enum Change {
    Upload(Item),
    Item(usize),
    Case(usize),
    Reader(usize, Reader),
}

/// One page as the server returned it.
struct Page {
    reader: usize,
    filter: SearchFilter,
    after: Option<SortKey>,
    keys: Vec<SortKey>,
    total: Option<u64>,
    log_size: u64,
}

/// The command `search`.
pub(crate) async fn run(args: &SearchArgs, output: Output) -> Result<()> {
    let temp_dir = temp_dir(&args.dir)?;
    let (dir, mut random) = (temp_dir.path(), Rng::new());
    eprintln!("seed {}", random.get_seed());
    let model = Model::generate(&mut random, args.records.try_into()?);
    let (data, log) = (dir.join("data"), dir.join("custosd.log"));
    let start = || {
        custosd::start(&log, |command| {
            command.args(["dev", "--listen", "127.0.0.1:0", "--data"]).arg(&data);
        })
    };
    let server = start().await?;
    // The generated records have no shards.
    custos(dir, &["repair", "pause"]).await?;
    server.stop().await?;
    fill::fill(&data.join("ledger"), &model).await?;
    fs::remove_dir_all(data.join("search"))?;

    let (started, server) = (Instant::now(), start().await?);
    let developer = connect(&data.join("client.toml"))?;
    wait_for_index(&developer).await?;
    let rebuild_seconds = started.elapsed().as_secs_f64();
    let mut readers = Vec::new();
    for (number, reader) in model.readers.iter().enumerate() {
        let person = reader.person(number);
        let config = format!("{}.toml", person.id);
        let mut add =
            vec!["person", "add", &person.id, "--unit", &person.org_unit, "--out", &config];
        add.extend(["--role", person.role.name(), "--clearance", person.clearance.name()]);
        add.extend(person.certificate_no.iter().flat_map(|it| ["--certificate-no", it]));
        custos(dir, &add).await?;
        readers.push(connect(&dir.join(config))?);
    }
    let is_done = Cell::new(false);
    let changing = change(dir, &developer, model.clone(), random.fork(), &is_done);
    let searching = async {
        let found = search(&readers, &model, random, args.searches).await;
        is_done.set(true);
        found
    };
    let (changes, (pages, latencies)) = tokio::try_join!(changing, searching)?;
    let memory_peak_mib = ProcessProbe::of(server.pid()?).memory_peak_bytes()? >> 20;
    server.stop().await?;
    let files = fs::read_dir(data.join("search"))?.map(|it| Ok(it?.metadata()?.len()));
    let report = Report {
        command: "search",
        build: figures::build_name(),
        records: args.records,
        rebuild_seconds,
        index_bytes_per_item: files.sum::<Result<u64>>()? / args.records,
        memory_peak_mib,
        changes: changes.len(),
        latency_ms: latencies
            .iter()
            .filter_map(|(name, it)| Some((*name, it.percentiles()?)))
            .collect(),
    };
    figures::print(&report, output)?;
    check(model, changes, &pages)
}

pub(crate) fn connect(config: &Path) -> Result<Client> {
    Ok(Client::connect(&ClientConfig::load(config)?)?)
}

/// Runs the `custos` next to this program.
pub(crate) async fn custos(dir: &Path, args: &[&str]) -> Result<()> {
    custos_as(dir, "data/client.toml", args).await.map(drop)
}

/// Runs it with another configuration, and returns its output.
pub(crate) async fn custos_as(dir: &Path, config: &str, args: &[&str]) -> Result<Vec<u8>> {
    let mut command = Command::new(std::env::current_exe()?.with_file_name("custos"));
    let run = command.current_dir(dir).args(["--config", config]).args(args).output().await?;
    ensure!(run.status.success(), "{}", String::from_utf8_lossy(&run.stderr));
    Ok(run.stdout)
}

pub(crate) async fn wait_for_index(client: &Client) -> Result<()> {
    let (start, mut shown) = (Instant::now(), String::new());
    loop {
        match client.call(SearchEvidenceRequest::default()).await {
            Err(ClientError::Server(error))
                if error.code == Some(RejectionCode::IndexRebuilding)
                    && start.elapsed() < REBUILD_LIMIT =>
            {
                if error.message != shown && error.message.ends_with("0 %") {
                    eprintln!("{error}");
                }
                shown = error.message;
            }
            result => return Ok(result.map(drop)?),
        }
        sleep(REBUILD_POLL).await;
    }
}

/// Uploads, classifies, and changes the permissions of readers.
async fn change(
    dir: &Path,
    client: &Client,
    mut model: Model,
    mut r: Rng,
    is_done: &Cell<bool>,
) -> Result<Vec<(LogIndex, Change)>> {
    let (file, mut changes) = (dir.join("upload"), Vec::new());
    while !is_done.get() {
        // The newest records are on the first pages.
        let [item, case] = [model.items.len(), model.cases.len()]
            .map(|len| r.usize(len.saturating_sub(2000)..len));
        let reason = "generated".to_owned();
        let (index, change) = match (
            r.u32(..4),
            raised(model.items[item].classification),
            raised(model.cases[case].classification),
        ) {
            (0, Some(classification), _) => (
                client
                    .execute(ClassifyEvidence {
                        evidence: model.items[item].id,
                        classification,
                        reason,
                    })
                    .await?
                    .0,
                Change::Item(item),
            ),
            (1, _, Some(classification)) => (
                client
                    .execute(ClassifyCase { case: case.to_string(), classification, reason })
                    .await?
                    .0,
                Change::Case(case),
            ),
            (2, ..) => {
                let number = r.usize(..model.readers.len());
                let reader = Reader {
                    unit: r.usize(..UNITS),
                    clearance: pick(&mut r, Classification::ALL),
                    ..model.readers[number]
                };
                (
                    client.execute(UpdatePerson { person: reader.person(number) }).await?.0,
                    Change::Reader(number, reader),
                )
            }
            _ => {
                let mut item = model.item(&mut r, case, ITEMS_PER_CASE);
                fs::write(&file, Content::random()?.bytes(4096))?;
                let options = PutOptions {
                    upload_key: Some(random_upload_key()),
                    ..PutOptions::new(model.descriptor(&item))
                };
                let receipt = client.put_file(&file, options, |_| {}).await?.receipt;
                (item.id, item.station) = (receipt.evidence_id, None);
                (receipt.log_index, Change::Upload(item))
            }
        };
        apply(&mut model, change);
        changes.push((index, change));
        sleep(CHANGE_PAUSE).await;
    }
    Ok(changes)
}

fn raised(classification: Classification) -> Option<Classification> {
    Classification::ALL.iter().copied().find(|it| *it > classification)
}

fn apply(model: &mut Model, change: Change) {
    let raise = |it: &mut Classification| *it = raised(*it).unwrap_or(*it);
    match change {
        Change::Upload(item) => model.items.push(item),
        Change::Item(number) => raise(&mut model.items[number].classification),
        Change::Case(number) => raise(&mut model.cases[number].classification),
        Change::Reader(number, reader) => model.readers[number] = reader,
    }
}

async fn search(
    readers: &[Client],
    model: &Model,
    mut r: Rng,
    count: u64,
) -> Result<(Vec<Page>, BTreeMap<&'static str, Latencies>)> {
    let (mut pages, mut latencies) = (Vec::new(), BTreeMap::new());
    while (pages.len() as u64) < count {
        let (reader, (name, filter)) = (r.usize(..readers.len()), model.filter(&mut r));
        let (mut page_token, mut after) = (String::new(), None);
        loop {
            let request = SearchEvidenceRequest {
                page_token,
                ..custos_wire::search::request(&filter, PAGE_ITEMS as u32)
            };
            let (start, response) = (Instant::now(), readers[reader].call(request).await?);
            let latency = start.elapsed();
            for name in ["all", name] {
                latencies.entry(name).or_insert_with(Latencies::new).record(latency);
            }
            let results: Vec<SearchResult> = ProtoField::from_proto(response.results)?;
            let keys: Vec<_> = results
                .iter()
                .map(|it| SortKey {
                    captured_at: it.captured_at,
                    evidence: it.evidence.evidence_id,
                })
                .collect();
            let last = keys.last().copied();
            pages.push(Page {
                reader,
                filter: filter.clone(),
                after,
                keys,
                total: response.total_size,
                log_size: response.log_size,
            });
            (page_token, after) = (response.next_page_token, last);
            if page_token.is_empty() || r.u32(..4) > 0 {
                break;
            }
        }
    }
    Ok((pages, latencies))
}

fn check(mut model: Model, changes: Vec<(LogIndex, Change)>, pages: &[Page]) -> Result<()> {
    let mut changes = changes.into_iter().peekable();
    for Page { reader, filter, after, keys, total, log_size } in pages {
        while let Some((_, change)) = changes.next_if(|(index, _)| index.0 < *log_size) {
            apply(&mut model, change);
        }
        let all = model.scan(*reader, filter);
        let expected =
            all.iter().filter(|it| after.is_none_or(|after| **it < after)).take(PAGE_ITEMS);
        ensure!(
            *total == Some(all.len() as u64) && expected.eq(keys),
            "reader {reader} got {total:?} results that differ from the {} of a scan: {filter:?}",
            all.len()
        );
    }
    let filled = pages.iter().filter(|it| !it.keys.is_empty()).count();
    eprintln!("all {} pages equal those of a scan; {filled} have results", pages.len());
    Ok(())
}

#[derive(Serialize)]
struct Report {
    command: &'static str,
    build: &'static str,
    records: u64,
    /// From the start of the process to the first result.
    rebuild_seconds: f64,
    index_bytes_per_item: u64,
    /// Includes the mapped files of the index.
    memory_peak_mib: u64,
    changes: usize,
    latency_ms: BTreeMap<&'static str, Percentiles>,
}

impl Figures for Report {
    fn heads(&self) -> Vec<&'static str> {
        vec!["what", "value", "p50 ms", "p95 ms", "p99 ms"]
    }

    fn rows(&self) -> Vec<Vec<String>> {
        let values = [
            ("seconds to rebuild", self.rebuild_seconds),
            ("index bytes per item", self.index_bytes_per_item as f64),
            ("peak MiB", self.memory_peak_mib as f64),
            ("changes", self.changes as f64),
        ];
        let values = values.into_iter().map(|(name, it)| (name, [Some(it), None, None, None]));
        let latencies = self
            .latency_ms
            .iter()
            .map(|(name, it)| (*name, [None, Some(it.p50), Some(it.p95), Some(it.p99)]));
        values
            .chain(latencies)
            .map(|(name, cells)| [name.to_owned()].into_iter().chain(cells.map(maybe)).collect())
            .collect()
    }
}
