//! The search index of a ledger member, and the checks that run over new evidence (ADR 21).
//!
//! The index is a projection of the change feed and can always be rebuilt. It stores the own facts
//! of evidence and cases; permissions and legal holds become conditions of each search. Must not
//! know networks, clocks, async code or which database the ledger uses.
//!
//! Start at [`SearchIndex`].
//!
//! - A change passes through `projection`, which makes a `document` and its `findings`. The `view`
//!   keeps it in memory until `store` commits it to tantivy.
//! - A search becomes a `condition`, which the `view` evaluates. `results` reads the matches from
//!   the ledger.
//! - `statistics` adds up numbers of the same documents, and `cases` finds cases among them.

mod cases;
mod condition;
mod conflicts;
mod document;
mod findings;
mod index;
mod names;
mod projection;
mod remembered;
mod results;
mod statistics;
mod store;
mod text;
mod view;

pub use index::{Commit, IndexStatus, SearchIndex};
