use std::sync::Arc;

use anyhow::{Context, Result};

use super::{
    ingest::check_temporary_bytes,
    put_worker::PutWorker,
    report::{Kind, System},
    runner::Runner,
    s3::{Objects, S3GetWorker},
    stream_worker::{Item, Part, StreamWorker},
    target::Target,
};
use crate::{args::PlaybackArgs, content::Content, figures::Output};

/// The command `playback`: downloads whole evidence, then random ranges.
pub(crate) async fn playback(args: &PlaybackArgs, output: Output) -> Result<()> {
    if args.evidence.is_empty() {
        check_temporary_bytes(1, args.size)?;
    }
    let objects = Objects::connect(&args.compare, args.load.ownership(), args.size).await?;
    let mut runner = Runner::new(&args.load, output)?;
    if args.compare.with_limit {
        runner.measure_machine().await?;
    }
    let target = Target::prepare(&args.load).await?;
    let mut outcome = run(args, &mut runner, &target, objects.as_ref()).await;
    if let Some(objects) = objects {
        outcome = outcome.and(objects.remove().await);
    }
    target.close().await?;
    outcome
}

async fn run(
    args: &PlaybackArgs,
    runner: &mut Runner<'_>,
    target: &Target,
    objects: Option<&Objects>,
) -> Result<()> {
    let items = items(args, target, objects).await?;
    let loads = [(Kind::PlaybackWhole, args.streams), (Kind::PlaybackRanges, args.random_ranges)];
    for (kind, operations) in loads.into_iter().filter(|&(_, operations)| operations > 0) {
        // Both systems get the same ranges.
        let parts = (0..args.load.clients.min(operations)).map(|seed| match kind {
            Kind::PlaybackRanges => {
                Part::RandomRange { bytes: args.range_bytes, random: Content::new(seed) }
            }
            _ => Part::Whole,
        });
        let worker =
            |part| Ok(StreamWorker { client: target.client()?, items: items.clone(), part });
        let workers = parts.clone().map(worker).collect::<Result<_>>()?;
        runner.run((System::Custos, &target.servers), kind, operations, workers).await?;
        if let Some(objects) = objects {
            let (count, size) = (args.files, args.size);
            let worker = |part| S3GetWorker { objects: objects.clone(), count, size, part };
            let s3 = (System::S3, &args.compare.s3_servers[..]);
            runner.run(s3, kind, operations, parts.map(worker).collect()).await?;
        }
    }
    Ok(())
}

/// Returns the evidence that the user selected, or uploads some. Uploads also go to `objects`.
async fn items(
    args: &PlaybackArgs,
    target: &Target,
    objects: Option<&Objects>,
) -> Result<Arc<[Item]>> {
    let client = target.client()?;
    let mut items = Vec::new();
    for &evidence_id in &args.evidence {
        let evidence = client.evidence(evidence_id).await?;
        items.push(Item { evidence_id, size: evidence.size, blake3: evidence.blake3 });
    }
    if items.is_empty() {
        let profile = args.load.profile;
        for seed in 0..args.files {
            let file = target.write_file(seed, args.size).await?;
            let worker = PutWorker {
                client: client.clone(),
                file: file.clone(),
                profile,
                sign_receipt: false,
            };
            let receipt = worker.put().await.context("upload of the evidence to download")?.receipt;
            if let Some(objects) = objects {
                objects.put(seed, &file).await?;
            }
            std::fs::remove_file(&file).with_context(|| format!("{}", file.display()))?;
            items.push(receipt.into());
        }
    }
    Ok(items.into())
}
