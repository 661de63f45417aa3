//! Tests of a local disk on the file system.

mod compaction;
mod conformance;
mod damage;
mod directory_removed;
mod full;
mod golden;
mod identity;
mod index_damage;
mod kill;
mod reopen;
mod support;
