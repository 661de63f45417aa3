//! What happens to footage without anybody's help: its attribution to an officer, its assignment by
//! dispatch rules, the tasks that remain, and the health of the stations that bring it (ADR 46).
//!
//! Start at `attribution.rs` and `matching.rs`, which run at the seal. `rules.rs` and
//! `corrections.rs` have the commands.

pub(crate) mod attribution;
mod corrections;
pub(crate) mod joining;
pub(crate) mod matching;
pub(crate) mod queries;
mod rules;
pub(crate) mod stations;
pub(crate) mod tasks;

pub use attribution::{attributed, former_officers, named_officers};
pub use joining::{JoinStation, JoiningStation};
pub use queries::{
    CheckLines, FilingQuery, FilingResponse, GetAttribution, GetFiling, ListRules, ListStations,
    RulePage, StationPage, Verdicts,
};
