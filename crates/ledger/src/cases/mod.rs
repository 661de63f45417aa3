//! Cases: their stages, officers and legal reviews, and what a case file still lacks.
//!
//! Start at `lifecycle.rs`. `evidence/metadata.rs` assigns evidence to a case.

pub(crate) mod case_report;
mod decisions;
pub(crate) mod lifecycle;
pub(crate) mod recordings;
