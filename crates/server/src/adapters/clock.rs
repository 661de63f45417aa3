use std::time::{SystemTime, UNIX_EPOCH};

use custos_core::Timestamp;
use custos_ports::Clock;

/// The wall clock of the machine.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct SystemClock {
    /// Days that the clock runs ahead. Development mode uses them to test retention.
    pub(crate) days_ahead: u32,
}

impl Clock for SystemClock {
    #[expect(clippy::disallowed_methods, reason = "this is the one real clock, behind the port")]
    fn now(&self) -> Timestamp {
        let now = SystemTime::now();
        let millis = match now.duration_since(UNIX_EPOCH) {
            Ok(since) => i64::try_from(since.as_millis()).unwrap_or(i64::MAX),
            Err(before) => i64::try_from(before.duration().as_millis()).map_or(i64::MIN, |ms| -ms),
        };
        Timestamp::from_millis(millis).plus_days(self.days_ahead)
    }
}
