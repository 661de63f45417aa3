use std::time::Duration;

use custos_core::feed::{ChangeBatch, Feed};
use futures::{StreamExt, TryStreamExt, stream};

use super::Session;
use crate::{args::WatchArgs, error::Result, output::OutputFormat, printable};

const RECONNECT_PAUSE: Duration = Duration::from_secs(2);

/// Prints changes until it is interrupted.
pub(super) async fn run(session: &Session<'_>, args: WatchArgs) -> Result<()> {
    let Session { client, console, .. } = session;
    let feed = if args.cases { Feed::Cases } else { Feed::Evidence };
    let mut position = args.position.unwrap_or_default();
    let mut batches = client.watch(feed, &position).await?;
    loop {
        match batches.next().await {
            Some(Ok(batch)) => {
                console.print(&batch, lines(&batch))?;
                position = batch.position;
                if args.once && batch.current {
                    break;
                }
            }
            Some(Err(error)) if args.once || !error.kind().is_retryable() => {
                return Err(error.into());
            }
            Some(Err(error)) => console.warn(&format!("{error}; reconnecting")),
            None => {
                tokio::time::sleep(RECONNECT_PAUSE).await;
                let position = position.clone();
                batches = stream::once(async move { client.watch(feed, &position).await })
                    .try_flatten()
                    .boxed();
            }
        }
    }
    if console.format() == OutputFormat::Human {
        console.progress().note(&format!("continue with --position {position}"));
    }
    Ok(())
}

fn lines(batch: &ChangeBatch) -> impl Iterator<Item = String> {
    let changes = batch.changes.iter().map(|it| {
        let name = it.evidence.as_ref().and_then(|it| it.current_descriptor().file_name.as_deref());
        let line = format!(
            "{:>8}  {:9}  {}  {}",
            it.log_index,
            it.kind.name(),
            it.id,
            name.unwrap_or_default()
        );
        printable::line(line.trim_end())
    });
    batch.reset.then(|| "a new list starts".to_owned()).into_iter().chain(changes)
}
