//! The station agent: takes files from cameras and folders, has them sealed, and deletes them when a
//! signed receipt proves that it may (ADR 45).
//!
//! Owns sources, profiles, the spool, the state directory, the status page and the texts of its
//! commands. Must not print, or know the servers: it uses the public API through `custos-gateway-client`.
//!
//! A file takes this way: `sources` finds its camera, `scan` lists it, `recordings` joins it with its
//! neighbours, `camera` queues the recording, `transfer` decides what happens to each file, `seal`
//! uploads and verifies it, and `wipe` deletes it. Start at [`run`], or at [`check()`] for the part
//! that needs no server.

mod agent;
pub mod amounts;
mod axis;
mod board;
mod camera;
mod check;
pub mod commands;
mod config;
mod content;
mod disks;
mod error;
mod health;
mod join;
mod journal;
mod link;
pub mod local;
mod page;
mod pattern;
pub mod places;
mod plan;
mod profile;
mod receipts;
mod recordings;
mod renewal;
mod scan;
mod seal;
mod sources;
mod spool;
mod summer_time;
mod system;
mod transfer;
mod treatment;
mod wipe;
mod zones;

pub use agent::{Summary, Until, run};
#[doc(hidden)]
pub use axis::describe_axis_object;
pub use check::{Check, CheckedFile, check};
pub use config::Config;
pub use error::StationError;
pub use join::{JoinOptions, Joined, join};
pub use plan::Plan;

use agent::Station;
use content::{Content, EncryptedWriter};
use custos_core::Timestamp;
use seal::Upload;

/// Returns the time of the station's clock.
fn now() -> Timestamp {
    Timestamp::from_millis(jiff::Timestamp::now().as_millisecond())
}

/// Runs work that waits for a disk.
async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    joined(tokio::task::spawn_blocking(work).await).await
}

/// Returns the result of a task, and passes its panic on.
async fn joined<T>(ended: Result<T, tokio::task::JoinError>) -> T {
    match ended.map_err(tokio::task::JoinError::try_into_panic) {
        Ok(result) => result,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // Only the end of the program cancels a task.
        Err(Err(_)) => std::future::pending().await,
    }
}
