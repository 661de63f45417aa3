//! What `cargo xtask test` tells a test, and what a test reports back.

use std::{
    env,
    fs::File,
    io::{self, Write},
    thread,
};

/// Returns whether this is a run of `cargo xtask test --long`.
#[must_use]
pub fn is_long() -> bool {
    env::var_os("CUSTOS_TEST_LONG").is_some()
}

/// Returns `long` in a run of `cargo xtask test --long`, otherwise `short`.
pub fn short_or_long<T>(short: T, long: T) -> T {
    if is_long() { long } else { short }
}

/// Reports that this machine lacks something that the current test needs. The caller then returns,
/// and `cargo xtask test` lists the test and the reason in its summary.
///
/// # Panics
/// If `CI` is set, because every test must run there.
#[track_caller]
pub fn skip(reason: &str) {
    assert!(env::var_os("CI").is_none(), "no test may be skipped in CI: {reason}");
    let reason = reason.split_whitespace().collect::<Vec<_>>().join(" ");
    let line = format!("{}: {reason}\n", thread::current().name().unwrap_or("a test"));
    // `cargo test` would hide the output of `eprint!`.
    write!(io::stderr(), "SKIPPED {line}").and_then(|()| record(&line)).expect("a reported skip");
}

fn record(line: &str) -> io::Result<()> {
    let Some(path) = env::var_os("CUSTOS_TEST_SKIPS") else { return Ok(()) };
    File::options().create(true).append(true).open(path)?.write_all(line.as_bytes())
}
