//! The index and the change feed on a ledger in memory.

mod daily;
mod feed;
mod findings;
mod model;
mod rebuild;
mod statistics;
mod text;
mod world;
