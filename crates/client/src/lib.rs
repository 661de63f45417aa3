//! The client library: the only crate that programs outside Custos should import.
//!
//! [`Client::call`] calls any method of the public API (`docs/reference/api.md`). The other methods of
//! [`Client`] add what a caller would otherwise have to write: retries, pages, conversion to the
//! types of [`core`], resumable uploads and verified streams. Bytes from the server are not
//! trusted: [`VerifiedStream`] returns only content that it has verified against the hash of the
//! evidence. Start at [`Client::connect`].
//!
//! The types of this crate stay as they were released, while those inside Custos change (ADR 61). The
//! feature `shapes-0-1` gives the generated messages and server traits their shapes of release 0.1.0.

mod accounts;
#[cfg(not(feature = "shapes-0-1"))]
mod added_fields;
pub mod audit;
mod backup;
mod bridge;
mod config;
mod connection;
pub mod core;
mod custody_log;
mod error;
mod filing;
mod pages;
mod put;
mod reads;
mod records;
mod redaction;
mod search;
mod shared;
mod statistics;
mod stream;
mod tasks;
pub mod wire;
pub mod witness;

pub use audit::Audit;
pub use backup::{BackupFile, BackupHead, BackupPart, BackupStream};
pub use config::ClientConfig;
pub use connection::Client;
pub use custody_log::SignedCheckpoint;
pub use error::ClientError;
pub use pages::Pages;
pub use put::{FileHandling, PutEvent, PutOptions, PutReport, blake3_of_file, upload_key_of};
pub use reads::RecordingReport;
pub use shared::client::*;
pub use stream::{StreamOptions, VerifiedStream};

pub use custos_verify as verify;
