//! Audits the custody log, and compares it with the store (invariant I5).

mod summary;

use std::{collections::HashSet, pin::pin};

use custos_core::{ErrorKind, EvidenceId};
use custos_gateway_client::{Audit, Client, ClientError, StreamOptions, audit::Cosigned};
use custos_verify::{Invalid, key_set::KeySet, receipt};
use custos_wire::v1::ListEvidenceRequest;
use futures::TryStreamExt;

use self::summary::Summary;
use super::{Session, verify};
use crate::{
    args::AuditArgs,
    error::{CliError, Result},
    output::Console,
};

/// Bytes that are read of a sampled item.
const SAMPLE_BYTES: u64 = 1 << 20;

pub(super) async fn run<'a>(
    args: &AuditArgs,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    let keys = verify::keys(&args.keys)?;
    let session = args.sample.map(|_| connect()).transpose()?;
    let earlier = args.state.as_deref().map(Audit::load).transpose()?.unwrap_or_default();
    let mut witnesses = Vec::new();
    for (key, url) in &args.witnesses {
        let cosigned = Cosigned::fetch(key, url.as_deref(), &args.url).await;
        witnesses.push(cosigned.map_err(about_witness(&key.name))?);
    }
    let (start, mut bar) = (earlier.entries(), None);
    let progress = |done: u64, all: u64| {
        let tiles = usize::try_from((all - done).div_ceil(256) + 1).unwrap_or(usize::MAX);
        bar.get_or_insert_with(|| console.progress().count("tiles", tiles)).advance();
    };
    let (mut audit, checkpoint) = earlier.update(&args.url, &keys, progress).await?;
    drop(bar);
    for it in &witnesses {
        it.compare(&args.url, &checkpoint).await.map_err(about_witness(&it.witness))?;
    }
    let destructions =
        audit.check_destructions(&checkpoint, session.as_ref().map(|it| &it.client)).await;
    args.state.as_deref().map_or(Ok(()), |path| audit.save(path))?;
    let (destructions, mut refused) = (destructions?, None);

    let (present, destroyed) = (audit.present().len() as u64, audit.destroyed());
    let mut counts = vec![
        ("entries", audit.entries()),
        ("new_entries", audit.entries() - start),
        ("accepted", present + destroyed),
        ("destroyed", destroyed),
        ("present", present),
    ];
    if let Some((session, count)) = session.zip(args.sample) {
        let (mut listed, unseen) = compare(&session.client, &audit).await?;
        refused = Some(unseen);
        counts.extend([
            ("listed", listed.len() as u64),
            ("not_readable", present - listed.len() as u64),
        ]);
        fastrand::shuffle(&mut listed);
        listed.truncate(count);
        for id in &listed {
            let read = read_sample(&session.client, *id, &keys).await;
            read.map_err(|error| error.about_evidence(*id))?;
        }
        counts.push(("sampled", listed.len() as u64));
    }
    let summary = Summary { checkpoint, counts, destructions, witnesses, refused };
    summary.print(console, args.all)?;
    match (summary.fault(), summary.unchecked()) {
        (Some(fault), _) => Err(Invalid(fault).into()),
        (None, count @ 1..) if args.strict => Err(CliError::Unchecked { count }),
        (None, _) => Ok(()),
    }
}

fn about_witness(name: &str) -> impl FnOnce(ClientError) -> CliError {
    move |error| CliError::About {
        subject: format!("witness {name}"),
        source: Box::new(error.into()),
    }
}

/// Checks that the store has exactly the evidence that the log requires. Returns the items that it
/// lists, and those that it refuses to show. A refusal does not prove that an item still exists.
async fn compare(client: &Client, audit: &Audit) -> Result<(Vec<EvidenceId>, Vec<EvidenceId>)> {
    let (mut missing, mut listed): (HashSet<_>, _) = (audit.present().collect(), Vec::new());
    let mut pages = pin!(client.list_evidence(ListEvidenceRequest::default()));
    while let Some(page) = pages.try_next().await? {
        for item in page.iter().filter(|it| it.log_index.0 < audit.entries()) {
            let id = item.evidence_id;
            if !missing.remove(&id) {
                return Err(Invalid(format!("the store lists {id}, but the log does not")).into());
            }
            listed.push(id);
        }
    }
    let mut refused = Vec::new();
    for id in missing {
        let is_absent = |it: &ClientError| {
            matches!(it.kind(), ErrorKind::NotFound | ErrorKind::FailedPrecondition)
        };
        let is_destroyed_since = match client.evidence(id).await {
            Err(error) if is_absent(&error) => {
                let record = client.destruction_record(id).await;
                record.map(|it| it.destruction_index.0 >= audit.entries())
            }
            found => found.map(|_| false),
        };
        match is_destroyed_since {
            Ok(true) => {}
            Err(error) if error.kind() == ErrorKind::PermissionDenied => refused.push(id),
            Err(error) if !is_absent(&error) => return Err(error.into()),
            _ => {
                return Err(
                    Invalid(format!("the log has {id}, but the store does not list it")).into()
                );
            }
        }
    }
    refused.sort();
    Ok((listed, refused))
}

/// Reads a random part of evidence, and verifies it against the hash that the log commits to.
async fn read_sample(client: &Client, id: EvidenceId, keys: &KeySet) -> Result<()> {
    let (text, item) = client.receipt(id, None).await?;
    receipt::verify(text.as_bytes(), keys).map_err(ClientError::from)?;
    let start = fastrand::u64(0..item.size.div_ceil(SAMPLE_BYTES).max(1)) * SAMPLE_BYTES;
    let options = StreamOptions {
        start,
        end: Some(item.size.min(start + SAMPLE_BYTES)),
        purpose: Some("audit of the custody log".to_owned()),
        expected: Some(custos_core::Blake3Hash(item.content.blake3)),
        ..StreamOptions::whole(id)
    };
    let mut stream = client.open_stream(options).await?;
    while stream.next().await?.is_some() {}
    Ok(())
}
