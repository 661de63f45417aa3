//! Samples, reviews, findings and statistics.

pub(crate) mod findings;
pub(crate) mod reviews;
pub(crate) mod statistics;
