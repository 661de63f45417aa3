//! Runs commands of `custos` against a fake server.

mod cluster;
mod fake;
#[allow(dead_code, reason = "other tests use the rest")]
#[path = "../../../core/tests/health/fixture.rs"]
mod fixture;
mod import;
mod records;
