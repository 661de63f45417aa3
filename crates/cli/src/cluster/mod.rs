//! The cluster's status for people: names of nodes and disks, and tables. Pure: the
//! commands request the status.

mod directory;
#[cfg(test)]
#[allow(dead_code, reason = "other tests use the rest")]
#[path = "../../../core/tests/health/fixture.rs"]
mod fixture;
mod ledger;
mod tables;

pub(crate) use directory::{Directory, NameError};
pub(crate) use ledger::{find_member, ledger_rows};
pub(crate) use tables::{disk_rows, node_rows, scrub_rows};
