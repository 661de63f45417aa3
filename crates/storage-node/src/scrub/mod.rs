//! The scrubber reads and verifies every shard of a disk once per period, at a limited rate.
//!
//! Damage is recorded in the ledger before the cursor passes the shard, so that no damage is lost.
//! Of a bucket, a pass downloads only its budget, and the next pass continues there.

mod damage_reporter;

mod progress;
mod scrubber;
mod settings;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use damage_reporter::DamageReporter;

pub use progress::ScrubProgress;
pub(crate) use scrubber::{RETRY_PAUSE, ScrubHandle, ScrubbedStore, Scrubber};
pub use settings::ScrubSettings;
