//! The files that people take out of Custos and bring into it.
//!
//! Owns packages with their cover sheet, imports of tables, the policy file and the Parquet export.
//! Must not know terminals, certificates, or how the cluster is reached. Each job names what it
//! needs from the cluster in a trait, which can be implemented on a client or on a gateway, and
//! reports progress and outcomes as values. All futures are `Send`.
//!
//! Start reading at [`package::write()`], [`import::plan`], [`archive::read`],
//! [`policy_file::parse`] or [`bulk_export::write()`].

pub mod archive;
pub mod bulk_export;
pub mod dispatch;
#[cfg(test)]
mod documented_examples;
pub mod import;
pub mod package;
pub mod policy_file;
mod table;
mod times;

pub use times::Times;

use custos_core::text::printable;
