//! Placement of shards, as pure functions of the cluster map.
//!
//! The ledger plans new placement groups with [`plan_placement_groups`]. Gateways choose the
//! placement group of an upload with [`rank_placement_groups`] and [`check_reachability`], replace
//! failed disks with [`choose_fallback`], and acknowledge chunks with [`may_acknowledge`]
//! (invariant I1).
//!
//! All arithmetic is on integers, so every process computes the same result.

mod acknowledge;
mod apportion;
mod destination;
mod fallback;
mod mix;
mod plan;
mod rank;
mod reachability;
mod rejection;

pub use acknowledge::may_acknowledge;
pub use destination::check_destination;
pub use fallback::choose_fallback;
pub use plan::{
    PLACEMENT_GROUPS_BY_DEFAULT_MAX, PLACEMENT_GROUPS_PER_PLAN_MAX, PlacementGroupPlan,
    SLOTS_PER_DISK, plan_placement_groups,
};
pub use rank::rank_placement_groups;
pub use reachability::{PlacementGroupUnavailable, check_reachability};
pub use rejection::PlacementRejection;
