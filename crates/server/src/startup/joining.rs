//! Finds the cluster of a process that does not run the ledger itself.

use std::{sync::Arc, time::Duration};

use custos_core::ErrorKind;
use custos_ledger::GetCluster;
use custos_ports::{Entropy, LedgerError, LedgerExt};
use custos_remote::{Channels, RemoteLedger, RemoteLedgerOptions};

use futures::{StreamExt, stream::FuturesUnordered};

use crate::{ServerError, running::reports::check_protocol, startup::waiting::wait_for};

/// Deadline of each query while the process waits for the ledger.
const QUERY_TIMEOUT: Duration = Duration::from_secs(3);

/// The ledger in other processes.
pub(crate) struct Joined {
    pub(crate) ledger: Arc<RemoteLedger>,
    /// Origin line of its custody log.
    pub(crate) origin: String,
}

/// Waits until one of `endpoints` responds for the cluster that is `known` to this process. A new
/// process takes the cluster of the majority, or else the only one that responds. If all endpoints
/// belong to other clusters, returns one of those for the caller to reject.
pub(crate) async fn join(
    endpoints: &[String],
    known: Option<&str>,
    channels: &Channels,
    entropy: &Arc<dyn Entropy>,
) -> Result<Joined, ServerError> {
    let ask = async |endpoint: &String| {
        // Sent without an origin, so that a ledger of another cluster responds too and can be named.
        let options = RemoteLedgerOptions {
            deadline: QUERY_TIMEOUT,
            attempt_deadline: QUERY_TIMEOUT,
            ..RemoteLedgerOptions::new(vec![endpoint.clone()], None)
        };
        origin_of(&RemoteLedger::new(options, channels, entropy.clone())?, endpoint).await
    };
    let attempt = || async {
        let mut calls: FuturesUnordered<_> = endpoints.iter().map(&ask).collect();
        let (mut origins, mut errors) = (Vec::new(), Vec::new());
        while let Some(response) = calls.next().await {
            match response {
                Ok(origin) => {
                    let agreeing = 1 + origins.iter().filter(|it| **it == origin).count();
                    if known.map_or(agreeing > endpoints.len() / 2, |known| known == origin) {
                        return Ok(origin);
                    }
                    origins.push(origin);
                }
                Err(error) => errors.push(error),
            }
        }
        decide(known, origins, errors)
    };
    let what = format!("the ledger at {}", endpoints.join(", "));
    let origin = wait_for(what, attempt, |error| error.kind().is_retryable()).await?;
    let options = RemoteLedgerOptions::new(endpoints.to_vec(), Some(origin.clone()));
    let ledger = Arc::new(RemoteLedger::new(options, channels, entropy.clone())?);
    Ok(Joined { ledger, origin })
}

/// Decides after all endpoints were asked, if none has the `known` origin and no majority agrees.
fn decide(
    known: Option<&str>,
    mut origins: Vec<String>,
    errors: Vec<ServerError>,
) -> Result<String, ServerError> {
    origins.sort();
    origins.dedup();
    let found = origins.join(" and ");
    // An endpoint that does not respond can still be the right one.
    let error = errors.into_iter().max_by_key(|error| error.kind().is_retryable());
    let message = match (known, error) {
        (None, _) if origins.len() == 1 => return Ok(found),
        (_, Some(error)) => return Err(error),
        (None, None) => format!("the endpoints in `ledger` belong to different clusters: {found}"),
        (Some(_), None) => return Ok(origins.into_iter().next().unwrap_or_default()),
    };
    Err(ServerError::new(ErrorKind::Integrity, message))
}

async fn origin_of(ledger: &RemoteLedger, endpoint: &str) -> Result<String, ServerError> {
    let (kind, message) = match ledger.read(GetCluster).await {
        Ok(Some(cluster)) => return check_protocol(cluster.protocol).map(|()| cluster.origin),
        Ok(None) => (ErrorKind::Unavailable, format!("{endpoint} is not initialized yet")),
        Err(error @ LedgerError::Rejected(_)) => {
            (error.kind(), format!("the ledger at {endpoint} rejects this process: {error}"))
        }
        Err(error) => (ErrorKind::Unavailable, error.to_string()),
    };
    Err(ServerError::new(kind, message))
}
