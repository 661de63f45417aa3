//! Parses sizes and time spans.

pub(super) use custos_station::amounts::{rate, time_span};

/// Parses a time span of at most 7 days. Returns seconds.
pub(super) fn seconds_within_a_week(text: &str) -> Result<u32, &'static str> {
    let seconds = u32::try_from(time_span(text)?.as_secs()).ok();
    seconds.filter(|seconds| *seconds <= 7 * 86_400).ok_or("must be at most 7d")
}
