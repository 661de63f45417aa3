use std::{fmt::Display, time::Duration};

use backon::{ExponentialBuilder, Retryable};
use tokio::time::Instant;

/// Time between two log lines about the same wait. It doubles with each line.
const LOG_INTERVAL_MIN: Duration = Duration::from_secs(2);
const LOG_INTERVAL_MAX: Duration = Duration::from_secs(30);

/// Pauses between attempts.
const PAUSES: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(100))
    .with_max_delay(Duration::from_millis(500))
    .without_max_times();

/// Repeats `attempt` until it succeeds or fails with an error that is not `retryable`. Logs that it
/// waits for `what`.
pub(crate) async fn wait_for<T, E: Display, F: Future<Output = Result<T, E>>>(
    what: impl Display,
    attempt: impl FnMut() -> F,
    retryable: impl FnMut(&E) -> bool,
) -> Result<T, E> {
    let mut logged_at: Option<Instant> = None;
    let mut interval = Duration::ZERO;
    let log = |error: &E, _| {
        if logged_at.is_none_or(|at| at.elapsed() >= interval) {
            tracing::warn!(reason = %error, "waiting for {what}");
            logged_at = Some(Instant::now());
            interval = (interval * 2).clamp(LOG_INTERVAL_MIN, LOG_INTERVAL_MAX);
        }
    };
    let done = attempt.retry(PAUSES).when(retryable).notify(log).await;
    if logged_at.is_some() && done.is_ok() {
        tracing::info!("waited for {what}: it is available now");
    }
    done
}
