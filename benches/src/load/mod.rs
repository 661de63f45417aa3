//! Loads a cluster through the client library.
//!
//! `ingest`, `playback` and `mixed` create workers, which a [`Runner`](runner::Runner) measures.
//! [`Target`](target::Target) is the cluster, [`Objects`](s3::Objects) the S3 service to compare
//! with, and [`LoadReport`](report::LoadReport) the result. `minio`, `growth` and `tls` compare
//! systems in [`rounds`], and `link` runs the program `custos` through a slow proxy.

mod growth;
mod html;
mod ingest;
mod link;
mod minio;
mod mixed;
mod playback;
mod put_worker;
mod ratios;
mod report;
mod rounds;
mod runner;
mod s3;
mod servers;
mod spawned;
mod stream_worker;
mod target;
mod timeline;
mod tls;

pub(crate) use growth::{Dimension, growth};
pub(crate) use ingest::ingest;
pub(crate) use link::link;
pub(crate) use minio::minio;
pub(crate) use mixed::mixed;
pub(crate) use playback::playback;
pub(crate) use rounds::Load;
pub(crate) use s3::S3Location;
pub(crate) use servers::Server;
pub(crate) use tls::tls;
