//! The gateway: encrypts and erasure-codes uploads, and streams evidence with proofs of its
//! content.
//!
//! Owns the data path between the public API and the shard stores. Keeps no state that a crash
//! could lose: the progress of an upload follows from its shards. Must not know disks, RocksDB or
//! openraft.
//!
//! Start reading at [`upload`] for writes, [`playback`] for reads and [`services`] for the gRPC
//! API.

mod accounts;
mod alarms;
mod assigned_disks;
mod buffers;
mod cluster_time;
mod context;
mod delayed_destructions;
mod derived;
mod disposition_controller;
mod error;
mod filing;
mod joining;
mod key_ring;
mod ledger_admin;
mod metrics;
mod misplaced_shards;
mod node_admin;
pub mod operation;
mod parser;
mod placement_group_choice;
pub mod playback;
mod proofs;
mod recent_durations;
mod records;
mod repair_metrics;
pub mod services;
mod standing;
mod station_metrics;
mod stores;
mod tasks;
pub mod throttle;
mod tokens;
mod transcripts;
pub mod upload;
mod watch;

pub use context::{Gateway, GatewayDeps, GatewayOptions};
pub use error::GatewayError;
pub use joining::NewJoinCode;
pub use key_ring::{KeyRing, KeyRingError};
pub use ledger_admin::LedgerAdmin;
pub use metrics::GatewayMetrics;
pub use node_admin::NodeAdmin;
pub use proofs::Signed;
pub use records::{CertificateAuthority, CheckedRecording, SignedCertificate};
pub use tokens::{CodeEntry, CodeSender, NewLink};
pub use transcripts::{SpokenPage, SpokenResult};
