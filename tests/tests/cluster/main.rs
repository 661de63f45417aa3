//! Clusters with one process for each node: their founding, their faults and their repair.

mod buckets;
mod chaos;
mod copies;
mod disks;
mod failover;
mod founding;
mod growth;
mod mounts;
mod nodes_lost;
mod repair;
mod services;
