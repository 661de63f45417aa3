//! One system of a comparison, with its clients.

use std::{
    path::Path,
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use custos_core::ErasureProfile;
use custos_gateway_client::Client;
use tokio::time::sleep;

use super::{Source, comparison::Sample};
use crate::{
    args::RoundsArgs,
    content::Content,
    custosd::Environment,
    drive::{Bounds, Operation, Worker, drive},
    load::{
        minio::{Connection, Minio},
        put_worker::PutWorker,
        runner::GRACE,
        servers::{self, Server},
        stream_worker::{self, Item, Part},
        target::Target,
    },
    process_probe::ProcessProbe,
};

const LOAD_LIMIT: Duration = Duration::from_secs(3600);
/// Processor time counts for this long after the last response, because servers defer some work.
const AFTERMATH: Duration = Duration::from_millis(200);

pub(crate) struct Side {
    pub(crate) name: String,
    pub(crate) servers: Vec<Server>,
    /// They keep their connections between loads.
    clients: Vec<AnyClient>,
    system: System,
    uploads: u64,
    to_read: Arc<[Stored]>,
}

enum System {
    Custos(Target),
    Minio(Minio),
}

#[derive(Clone)]
enum AnyClient {
    Custos(Client, ErasureProfile),
    Minio(Connection),
}

pub(crate) enum Stored {
    Evidence(Item),
    Object { key: String, size: u64 },
}

impl Side {
    /// Starts a cluster with this many storage nodes, or one process.
    pub(crate) async fn custos(
        name: String,
        program: &Path,
        environment: Environment,
        args: &RoundsArgs,
        nodes: Option<usize>,
        clients: u64,
    ) -> Result<Self> {
        let target = Target::spawn(program, environment, &args.dir, args.profile, nodes).await?;
        let clients = (0..clients).map(|_| Ok(AnyClient::Custos(target.client()?, args.profile)));
        let clients = clients.collect::<Result<_>>()?;
        Ok(Self::new(name, target.servers.clone(), clients, System::Custos(target)))
    }

    pub(crate) fn minio(minio: Minio, clients: u64) -> Result<Self> {
        let clients = (0..clients.try_into()?).map(|it| AnyClient::Minio(minio.connection(it)));
        Ok(Self::new("MinIO".to_owned(), minio.servers()?, clients.collect(), System::Minio(minio)))
    }

    fn new(name: String, servers: Vec<Server>, clients: Vec<AnyClient>, system: System) -> Self {
        Self { name, servers, clients, system, uploads: 0, to_read: Arc::default() }
    }

    /// Stores the content `count` times.
    pub(crate) async fn upload(
        &mut self,
        source: &Source,
        count: u64,
    ) -> Result<(Sample, Arc<[Stored]>)> {
        let (stored, all) = mpsc::channel();
        let uploader = |client| Uploader {
            client,
            source: source.clone(),
            first_key: self.uploads,
            stored: stored.clone(),
        };
        let sample = self.measure(uploader, count).await?;
        self.uploads += count;
        Ok((sample, all.try_iter().collect()))
    }

    /// Like [`upload`](Self::upload). Later reads go to these items.
    pub(super) async fn upload_to_read(&mut self, source: &Source, count: u64) -> Result<Sample> {
        let (sample, stored) = self.upload(source, count).await?;
        self.to_read = stored;
        Ok(sample)
    }

    /// Reads `count` ranges of `bytes` from the items in turns. All sides get the same ranges.
    pub(super) async fn read(&self, bytes: u64, count: u64, round: u64) -> Result<Sample> {
        self.measure(|client| Reader { client, items: self.to_read.clone(), bytes, round }, count)
            .await
    }

    async fn measure<W: Worker>(
        &self,
        worker: impl Fn(AnyClient) -> W,
        operations: u64,
    ) -> Result<Sample> {
        let workers = self.clients.iter().cloned().map(worker).collect();
        self.servers.iter().try_for_each(|it| ProcessProbe::of(it.pid).reset_memory_peak())?;
        let (own_before, before) = (ProcessProbe::own().cpu()?, servers::usage(&self.servers)?);
        let bounds = Bounds { operations, start_within: LOAD_LIMIT, grace: GRACE };
        let mut tally = drive(workers, bounds).await;
        if !tally.errors.is_empty() {
            return Err(tally.errors.remove(0));
        }
        ensure!(tally.done == operations, "the load has not ended within {LOAD_LIMIT:?}");
        sleep(AFTERMATH).await;
        let own_cpu = ProcessProbe::own().cpu()?.saturating_sub(own_before);
        Ok(Sample::new(&tally, own_cpu, &servers::usage_since(&self.servers, &before)?))
    }

    /// Stops the servers and removes their data.
    pub(crate) async fn stop_all(sides: Vec<Self>) -> Result<()> {
        for Self { clients, system, .. } in sides {
            drop(clients);
            match system {
                System::Custos(target) => target.close().await?,
                System::Minio(minio) => minio.stop().await?,
            }
        }
        Ok(())
    }
}

struct Uploader {
    client: AnyClient,
    source: Source,
    first_key: u64,
    stored: mpsc::Sender<Stored>,
}

impl Worker for Uploader {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let Source { path: file, bytes } = self.source.clone();
        let (start, size) = (Instant::now(), bytes.len() as u64);
        self.stored.send(match self.client.clone() {
            AnyClient::Custos(client, profile) => {
                let worker = PutWorker { client, file, profile, sign_receipt: false };
                Stored::Evidence(worker.put().await?.receipt.into())
            }
            AnyClient::Minio(connection) => {
                let key = (self.first_key + number).to_string();
                connection.put(&key, bytes).await?;
                Stored::Object { key, size }
            }
        })?;
        Ok(Operation { bytes: size, latency: start.elapsed(), to_first_byte: None })
    }
}

struct Reader {
    client: AnyClient,
    items: Arc<[Stored]>,
    bytes: u64,
    round: u64,
}

impl Worker for Reader {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let random = Content::new((self.round << 32) | number);
        let mut part = Part::RandomRange { bytes: self.bytes, random };
        match (&self.client, &self.items[usize::try_from(number)? % self.items.len()]) {
            (AnyClient::Custos(client, _), Stored::Evidence(item)) => {
                stream_worker::stream(client, *item, part.range(item.size)).await
            }
            (AnyClient::Minio(connection), Stored::Object { key, size }) => {
                let start = Instant::now();
                let bytes = connection.get(key, part.range(*size)).await?;
                Ok(Operation { bytes, latency: start.elapsed(), to_first_byte: None })
            }
            _ => unreachable!("a side reads only what it has stored"),
        }
    }
}
