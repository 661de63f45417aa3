//! Runs `custosd` as a process: output, files, exit codes.

mod cluster;
mod config;
mod first_start;
mod lifecycle;
mod node;
mod observability;
mod provisioning;
mod tls;
