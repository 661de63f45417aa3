//! Evidence, from its upload to its views: uploads and their quotas, the seal, what storage nodes
//! sign for it, metadata and classification, and access to the content.
//!
//! Start at `uploads.rs`, then read `seal.rs` and `views.rs`. `retention/` destroys evidence.

pub(crate) mod classify;
pub(crate) mod copies;
pub mod details;
pub(crate) mod duplicates;
pub mod holdings;
pub mod inspections;
pub(crate) mod metadata;
pub(crate) mod node_signatures;
pub(crate) mod queries;
pub(crate) mod quotas;
pub(crate) mod read_back;
pub(crate) mod recording;
pub(crate) mod recover;
pub(crate) mod seal;
pub(crate) mod uploads;
pub(crate) mod views;
pub(crate) mod zones;
