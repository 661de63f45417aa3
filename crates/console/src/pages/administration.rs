//! The routes of the screens for recorders, imports, the policy and the custody log.

use axum::{
    Router,
    extract::DefaultBodyLimit,
    routing::{get, post},
};

use super::{directory::recorders, import, log, policy};
use crate::Console;

pub(crate) fn routes() -> Router<Console> {
    // A batch has its commands and their signatures. A policy is smaller.
    let bytes_max = 2 * import::BATCH_COMMANDS * custos_verify::approval::BYTES_MAX;
    Router::new()
        .route("/import", get(import::show).post(import::execute))
        .route("/policy", get(policy::show).post(policy::save))
        .route("/policy/preview", post(policy::preview))
        .route_layer(DefaultBodyLimit::max(bytes_max))
        .route("/import/preview", post(import::preview))
        .route("/import/empty", get(import::empty_table))
        .route("/recorders", get(recorders::show).post(recorders::save))
        .route("/log", get(log::show))
        .route("/log.csv", get(log::csv::download))
}
