//! The ports of a process, and what a caller passes before a request reaches a role.
//!
//! Owns sockets, TLS, the servers for gRPC, the console and tiles, and the limits that keep one
//! caller from locking out others.
//!
//! Start reading at [`listener`] for a connection, and at [`grpc`] for a call.

pub(crate) mod console;
pub(crate) mod grpc;
pub(crate) mod listener;
pub(crate) mod message_budget;
pub(crate) mod quota;
pub(crate) mod sockets;
pub(crate) mod stations;
pub(crate) mod strangers;
pub(crate) mod tiles;
pub(crate) mod tls;
pub(crate) mod used_certificates;
