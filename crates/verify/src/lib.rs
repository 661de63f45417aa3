//! Verifies receipts and evidence packages without a server (invariant I7).
//!
//! This crate depends on no other part of Custos, and implements `docs/formats/proof.md`. To review
//! it, read in this order:
//!
//! 1. [`note`] and [`key_set`]: why a checkpoint is trusted.
//! 2. [`merkle`] and [`entry`]: why an entry belongs to that checkpoint.
//! 3. [`receipt`], then [`package`] and `history.rs` with [`clip`]: why content and history belong to entries.
//! 4. [`inventory`]: why no item of a case is missing. [`redacted`]: why a redacted copy belongs to its original.
//! 5. [`time_stamp`]: why a checkpoint existed at a certain time.
//! 6. `changes.rs` and [`report`]: what is told to the user.
//!
//! All input is hostile. Nothing here may panic on it, and each length has a limit.

pub mod approval;
pub mod bag;
mod changes;
pub mod clip;
mod copied;
pub mod entry;
mod history;
pub mod inventory;
pub mod jws;
pub mod key_set;
pub mod merkle;
pub mod names;
pub mod note;
pub mod package;
mod protobuf;
pub mod receipt;
pub mod redacted;
pub mod report;
pub mod text;
pub mod tiles;
pub mod time_stamp;

use std::fmt::Display;

/// Why something does not verify. The text names the file and the fault.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Invalid(pub String);

/// The result of a verification.
pub type Result<T> = std::result::Result<T, Invalid>;

impl Invalid {
    fn new(reason: impl Display) -> Self {
        Self(reason.to_string())
    }
}

/// Fails with `reason` unless the condition holds.
fn ensure(condition: bool, reason: impl Display) -> Result<()> {
    if condition { Ok(()) } else { Err(Invalid::new(reason)) }
}

/// Runs a check, and names `place` in its error.
fn within<T>(place: impl Display, check: impl FnOnce() -> Result<T>) -> Result<T> {
    check().map_err(|error| Invalid(format!("{place}: {error}")))
}
