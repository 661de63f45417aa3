//! How the work of officers is checked: random samples, reviews, findings, and exports of records.
//!
//! Start at `samples.rs`; `reviews.rs` and `findings.rs` follow in the order of the work.

mod exports;
pub(crate) mod findings;
pub(crate) mod reviews;
pub(crate) mod samples;
