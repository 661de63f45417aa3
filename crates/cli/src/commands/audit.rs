//! Audits the custody log, and compares it with the store (invariant I5).

use std::{collections::HashSet, pin::pin};

use custos_client::{Audit, Client, ClientError, StreamOptions};
use custos_core::{ErrorKind, EvidenceId, text::grouped};
use custos_verify::{Invalid, key_set::KeySet, receipt};
use custos_wire::v1::ListEvidenceRequest;
use futures::TryStreamExt;
use serde_json::json;

use super::{Session, verify};
use crate::{args::AuditArgs, error::Result, output::Console, table};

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
    let (start, mut bar) = (earlier.entries(), None);
    let progress = |_, all: u64| {
        let tiles = usize::try_from(all.div_ceil(256) - start / 256).unwrap_or(usize::MAX);
        bar.get_or_insert_with(|| console.progress().count("tiles", tiles)).advance();
    };
    let (audit, checkpoint) = earlier.update(&args.url, &keys, progress).await?;
    drop(bar);
    args.state.as_deref().map_or(Ok(()), |path| audit.save(path))?;

    let (present, destroyed) = (audit.present().len() as u64, audit.destroyed());
    let mut counts = vec![
        ("entries", audit.entries()),
        ("new_entries", audit.entries() - start),
        ("accepted", present + destroyed),
        ("destroyed", destroyed),
        ("present", present),
    ];
    if let Some((session, count)) = session.zip(args.sample) {
        let mut listed = compare(&session.client, &audit).await?;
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
    let mut object = json!({ "origin": checkpoint.origin });
    let mut fields = vec![("log", checkpoint.origin.clone())];
    let names: Vec<_> = counts.iter().map(|(name, _)| name.replace('_', " ")).collect();
    for ((name, count), shown) in counts.iter().zip(&names) {
        object[name] = (*count).into();
        fields.push((shown, grouped(*count)));
    }
    fields.push((
        "result",
        "the log is signed and consistent, and breaks no checked rule".to_owned(),
    ));
    console.print(&object, table::fields(&fields))
}

/// Checks that the store has exactly the evidence that the log requires. Returns the items that the
/// caller may read.
async fn compare(client: &Client, audit: &Audit) -> Result<Vec<EvidenceId>> {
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
    for id in missing {
        let is_explained = match client.evidence(id).await.map_err(|it| (it.kind(), it)) {
            Err((ErrorKind::PermissionDenied, _)) => true,
            Err((ErrorKind::NotFound | ErrorKind::FailedPrecondition, _)) => {
                match client.destruction_record(id).await {
                    Ok(record) => record.destruction_index.0 >= audit.entries(),
                    Err(error) => error.kind() == ErrorKind::PermissionDenied,
                }
            }
            Err((_, error)) => return Err(error.into()),
            Ok(_) => false,
        };
        if !is_explained {
            return Err(Invalid(format!("the log has {id}, but the store does not list it")).into());
        }
    }
    Ok(listed)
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
