use crate::failure::Failure;
use crate::limits::CONSECUTIVE_FAILURES_MAX;

/// Health of a bucket, derived from the outcomes of its requests.
#[derive(Debug, Default)]
pub(crate) struct Health {
    /// Failed requests since the bucket was opened.
    pub(crate) failures: u64,
    consecutive_failures: u32,
    last_failure: String,
    /// Configuration error that every request will meet until an operator fixes it.
    pub(crate) offline: Option<String>,
    /// Why the bucket is not this disk. Only a read of the right identity ends that.
    pub(crate) displaced: Option<String>,
    /// Whether the last write failed for lack of space.
    pub(crate) is_full: bool,
}

impl Health {
    /// Records a successful request. A response that an object does not exist also counts.
    pub(crate) fn succeeded(&mut self) {
        self.consecutive_failures = 0;
        self.offline = None;
    }

    pub(crate) fn wrote(&mut self) {
        self.is_full = false;
        self.succeeded();
    }

    pub(crate) fn failed(&mut self, failure: &Failure) {
        match failure {
            // The bucket has answered, and its other objects are not affected.
            Failure::Missing | Failure::Archived(_) | Failure::Kept(_) | Failure::Locked(_) => {
                return self.succeeded();
            }
            Failure::Setup(reason) => self.offline = Some(reason.clone()),
            Failure::Full(_) => self.is_full = true,
            _ => {}
        }
        self.count(failure.to_string());
    }

    /// Counts a failure, such as a response with corrupt bytes.
    pub(crate) fn count(&mut self, reason: String) {
        self.failures += 1;
        self.consecutive_failures = self.consecutive_failures.saturating_add(1);
        self.last_failure = reason;
    }

    /// Why the bucket should not receive new shards.
    pub(crate) fn suspect(&self) -> Option<String> {
        let failures = self.consecutive_failures;
        (failures >= CONSECUTIVE_FAILURES_MAX)
            .then(|| format!("{failures} consecutive failures, last: {}", self.last_failure))
    }

    /// Whether a new request could change the reported state.
    pub(crate) fn needs_probe(&self) -> bool {
        self.offline.is_some() || self.displaced.is_some() || self.suspect().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_consecutive_failures_make_a_bucket_suspect_until_a_request_succeeds() {
        let mut health = Health::default();
        for _ in 0..2 {
            health.failed(&Failure::Busy("slow down".to_owned()));
        }
        assert_eq!(health.suspect(), None);
        health.failed(&Failure::Busy("slow down".to_owned()));
        assert_eq!(health.suspect().as_deref(), Some("3 consecutive failures, last: slow down"));
        assert!(health.needs_probe());
        health.failed(&Failure::Missing);
        assert_eq!((health.suspect(), health.failures), (None, 3));
    }
}
