//! The role `media`: makes viewing copies, pictures, transcripts and redacted copies (ADR 54).
//!
//! Owns what is done for each kind of job. It only calls gateways, and keeps no state that a crash
//! could lose. Must not know keys, shards or the ledger.
//!
//! Start at [`run`], then read `job.rs`, and `pictures.rs` for the simplest kind of job.

mod connection;
mod failure;
mod job;
mod output;
mod pictures;
mod preview;
mod proposals;
mod redacted_copy;
mod runner;
mod tools;
mod transcript;
mod viewing_copy;

use std::path::PathBuf;

use self::{
    connection::Connection,
    failure::Failure,
    job::Job,
    tools::{Maker, Tools},
};
pub use self::{connection::Gateways, runner::run};

/// The configuration of a worker.
#[derive(Debug, Clone)]
pub struct Options {
    /// The name of its machine.
    pub host: String,
    /// Concurrent jobs of each kind that nobody waits for.
    pub jobs: usize,
    /// Another worker takes over a job if this one is silent for so long.
    pub lease_seconds: u32,
    /// Whether decoders may run if the kernel cannot confine them.
    pub allow_unconfined: bool,
    /// `None` searches the path.
    pub ffmpeg: Option<PathBuf>,
    /// The folder of the models.
    pub models_dir: Option<PathBuf>,
    /// The folder of the programs that run them.
    pub engines_dir: Option<PathBuf>,
    /// The spoken language; detected if `None`.
    pub language: Option<String>,
}
