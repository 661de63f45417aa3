//! Loads a cluster through the client library.
//!
//! `ingest`, `playback` and `mixed` create workers, which a [`Runner`](runner::Runner) measures.
//! [`Target`](target::Target) is the cluster, [`Objects`](s3::Objects) the S3 service to compare
//! with, and [`LoadReport`](report::LoadReport) the result.

mod html;
mod ingest;
mod mixed;
mod playback;
mod put_worker;
mod ratios;
mod report;
mod runner;
mod s3;
mod servers;
mod spawned;
mod stream_worker;
mod target;
mod timeline;

pub(crate) use ingest::ingest;
pub(crate) use mixed::mixed;
pub(crate) use playback::playback;
pub(crate) use s3::S3Location;
pub(crate) use servers::Server;
