//! A process between its start and its end.
//!
//! Owns when it is ready, what it reports to the ledger, and the order in which its roles stop.
//!
//! Start reading at [`server::Server::run`].

pub(crate) mod backups;
pub(crate) mod readiness;
pub(crate) mod reports;
pub(crate) mod roles;
pub(crate) mod server;
pub(crate) mod shutdown;
