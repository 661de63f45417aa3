//! Collects what a run has left out, for its summary.

use std::sync::{Mutex, PoisonError};

use anyhow::{Result, ensure};

use crate::console;

static SKIPPED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Reports that `what` cannot run on this machine.
///
/// # Errors
/// In CI, where everything must run.
pub(crate) fn unavailable(what: &str, reason: &str) -> Result<()> {
    ensure!(std::env::var_os("CI").is_none(), "{what} may not be skipped in CI: {reason}");
    console::say(&format!("skipping {what}: {reason}"));
    add(format!("{what}: {}", reason.lines().next().unwrap_or_default()));
    Ok(())
}

/// Adds a line of the form `WHAT: REASON` to the summary.
pub(crate) fn add(line: String) {
    let mut lines = SKIPPED.lock().unwrap_or_else(PoisonError::into_inner);
    if !lines.contains(&line) {
        lines.push(line);
    }
}

/// Prints all that was skipped.
pub(crate) fn print() {
    let lines = SKIPPED.lock().unwrap_or_else(PoisonError::into_inner);
    console::heading("skipped");
    console::say(&if lines.is_empty() { "nothing".to_owned() } else { lines.join("\n") });
}
