//! The replicated state on disk, and its snapshots.

mod applier;
mod database;
mod export;
mod generations;
mod keys;
mod machine;
mod manifest;
mod overlay;
mod read_cache;
mod snapshots;
mod view;

pub(crate) use database::{StateDb, read_installed, read_mark};
pub(crate) use export::describe;
pub(crate) use generations::{
    activate_first as activate_first_generation, active as active_generation,
    first as first_generation,
};
pub(crate) use machine::{StateMachine, StateReader};
pub(crate) use manifest::Manifest;
pub(crate) use snapshots::{SnapshotDir, finished as finished_snapshots};

pub(crate) const STATE_DIR: &str = "state";
pub(crate) const SNAPSHOTS_DIR: &str = "snapshots";
