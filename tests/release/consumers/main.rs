//! Programs that use the whole Rust API of each release. They are compiled and never run.
//!
//! An error here means that a user's program would stop compiling. Repair the library, and leave
//! the program as `generate.py` wrote it.

#![allow(unused, deprecated, clippy::all, reason = "the programs are generated")]

#[cfg(feature = "shapes-0-1")]
mod release_0_1_0 {
    include!("0.1.0.rs.in");
}

#[cfg(not(feature = "shapes-0-1"))]
mod release_0_2_0 {
    include!("0.2.0.rs.in");
}

trait Same<T> {}

impl<T> Same<T> for T {}

/// Accepts a `T`, but nothing that only coerces to it.
const fn exactly<T>(_: impl Same<T>) -> T {
    panic!("the programs are never run")
}

fn sendable<T: Send>(future: T) -> T {
    future
}

fn main() {}
