use anyhow::{Result, ensure};

use super::{
    put_worker::PutWorker,
    report::{Kind, System},
    runner::Runner,
    s3::{Objects, S3PutWorker},
    target::Target,
};
use crate::{
    args::{IngestArgs, TEMPORARY_BYTES_MAX},
    figures::Output,
};

/// The command `ingest`.
pub(crate) async fn ingest(args: &IngestArgs, output: Output) -> Result<()> {
    let IngestArgs { ref load, ref compare, files, size, receipts } = *args;
    let clients = load.clients.min(files);
    check_temporary_bytes(clients, size)?;
    let objects = Objects::connect(compare, load.ownership(), size).await?;
    let mut runner = Runner::new(load, output)?;
    if compare.with_limit {
        runner.measure_machine().await?;
    }
    let target = Target::prepare(load).await?;
    let runs = async {
        let (mut workers, mut paths) = (Vec::new(), Vec::new());
        for seed in 0..clients {
            let file = target.write_file(seed, size).await?;
            paths.push(file.clone());
            workers.push(PutWorker {
                client: target.client()?,
                file,
                profile: load.profile,
                sign_receipt: receipts,
            });
        }
        runner.run((System::Custos, &target.servers), Kind::Ingest, files, workers).await?;
        let Some(objects) = &objects else { return Ok(()) };
        let worker = |file| S3PutWorker { objects: objects.clone(), file, size };
        let workers = paths.into_iter().map(worker).collect();
        let s3 = (System::S3, &compare.s3_servers[..]);
        let outcome = runner.run(s3, Kind::Ingest, files, workers).await;
        outcome.and(objects.remove().await)
    };
    let outcome = runs.await;
    target.close().await?;
    outcome
}

pub(super) fn check_temporary_bytes(files: u64, size: u64) -> Result<()> {
    ensure!(
        files.saturating_mul(size) <= TEMPORARY_BYTES_MAX,
        "{files} temporary files of {size} bytes are too large; together they must have at most \
         {TEMPORARY_BYTES_MAX} bytes: use fewer clients or smaller files"
    );
    Ok(())
}
