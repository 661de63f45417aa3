//! The client of a gateway, for the programs of Custos. Other programs use `custos-client`, which
//! gives it types that never change.
//!
//! [`Client::call`] calls any method of the public API (`docs/reference/api.md`). The other methods of
//! [`Client`] add what a caller would otherwise have to write: retries, pages, conversion to the
//! types of [`custos_core`], resumable uploads and verified streams. Bytes from the server are not
//! trusted: [`VerifiedStream`] returns only content that it has verified against the hash of the
//! evidence. Start at [`Client::connect`].

mod accounts;
pub mod audit;
mod backup;
mod config;
mod connection;
mod custody_log;
mod error;
mod filing;
pub mod methods;
mod pages;
mod put;
mod reads;
mod records;
mod redaction;
mod search;
mod signing;
mod source_file;
mod statistics;
mod stream;
mod tasks;
mod upload_keys;
pub mod witness;

pub use audit::Audit;
pub use backup::{BackupFile, BackupHead, BackupPart, BackupStream};
pub use config::{CONFIG_ENV, ClientConfig};
pub use connection::Client;
pub use custody_log::SignedCheckpoint;
pub use error::ClientError;
pub use pages::Pages;
pub use put::{PutEvent, PutOptions, PutReport};
pub use reads::RecordingReport;
pub use records::random_request_id;
pub use signing::key_id;
pub use source_file::{ContentReader, blake3_of_file};
pub use stream::{StreamOptions, VerifiedStream};
pub use upload_keys::{random_upload_key, upload_key_of};
