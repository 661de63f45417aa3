//! What the tests of all crates share.
//!
//! Owns the size of a run ([`short_or_long`]), the report of missing prerequisites ([`skip`]),
//! seeded [`Random`] numbers and the check of [`linearizability`]. Must not depend on other crates
//! of Custos, so that the tests of every layer can use it. `docs/internals/testing.md` describes the suite.

pub mod linearizability;
mod random;
mod run;

pub use random::Random;
pub use run::{is_long, short_or_long, skip};
