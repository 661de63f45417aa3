//! Issues in the status of a cluster.

mod fixture;
mod ledger;
mod nodes;
