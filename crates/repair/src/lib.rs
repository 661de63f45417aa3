//! Repair, drain and rebalancing (invariant I9, ADR 19).
//!
//! Owns the pure planner ([`Situation`]), the [`Controller`] that gateways run to begin and finish
//! slot moves, and the [`DiskWorker`] that storage nodes run for each disk. Must not know keys,
//! plaintext, networks or file systems: it uses only ports, so that it also runs in a simulation.
//!
//! Start with [`Controller::step`] and [`DiskWorker::run`].

mod controller;
mod deps;
mod plan;
#[cfg(test)]
mod plan_tests;
mod situation;
mod sources;
mod status;
mod worker;

pub use controller::Controller;
pub use deps::{RepairDeps, RepairError};
pub use plan::Plan;
pub use situation::{Observations, Situation};
pub use worker::{DiskWorker, OwnStore, Workers};
