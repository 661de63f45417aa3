//! The gRPC messages and services, their conversion to and from domain types, and the mapping of
//! errors to gRPC status.
//!
//! Owns `proto/custos/v1`. The ledger stores the same messages, so each command and record has one
//! declaration and one conversion. Must not know servers and clients. Start with [`v1`] for the
//! messages, [`ProtoField`] for conversions and [`WireError`] for errors.

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

mod convert;
mod error;
mod proto_field;
pub mod search;
pub mod statement;

pub use convert::{
    CommandParts, CommandRequest, GetRequest, ListRequest, PartialUpdate, PublicCommand, Resource,
    parse_etag, parse_request_id,
};
pub use error::WireError;
pub use proto_field::{FieldError, ProtoField, parse_field};

/// Messages and services of the public API.
#[allow(unreachable_pub, clippy::all, clippy::pedantic)]
pub mod v1 {
    tonic::include_proto!("custos.v1");
}

/// Messages and services between the nodes of a cluster.
#[allow(unreachable_pub, clippy::all, clippy::pedantic)]
pub mod internal_v1 {
    include!(concat!(env!("OUT_DIR"), "/internal/custos.internal.v1.rs"));
}

/// The request of a public unary method.
pub trait Rpc: prost::Message + Clone + Default + 'static {
    type Response: prost::Message + Default + 'static;
    /// Path of the method, such as `/custos.v1.CaseService/GetCase`.
    const PATH: &'static str;
}

include!(concat!(env!("OUT_DIR"), "/rpc.rs"));

/// The encoded `FileDescriptorSet` of `custos.v1`, for server reflection.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/custos_v1.bin"));
