//! Stores the clock, and the settings of the policy.

pub(crate) mod clock;
pub(crate) mod clock_errors;
pub(crate) mod clock_tracking;
pub(crate) mod confirmed_steps;
pub(crate) mod settings;
