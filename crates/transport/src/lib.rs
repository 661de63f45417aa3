//! gRPC over TLS with few copies, for the four calls that carry content or shards (ADR 24).
//!
//! Owns TLS connections, and the framing of the messages of these calls. The bytes on the network
//! are plain gRPC. Must not know what a message means, or who may send it.
//!
//! Start with [`Direct`], which gives a handler or caller the HTTP body of a call, then
//! [`MessageReader`] and [`Encoded`]. [`WebClient`] makes the few calls that are plain HTTP, and
//! `proxy.rs` decides which of them go through a proxy.

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

#[cfg(feature = "aws")]
mod aws;
mod config;
mod direct;
mod frame_batch;
#[cfg(unix)]
pub mod memcpy;
mod payload;
mod pieces;
mod proxy;
mod proxy_connector;
mod reader;
#[cfg(test)]
mod tests;
mod tls;
mod unverified;
mod web;
mod writer;

#[cfg(feature = "aws")]
pub use aws::aws_http_client;
pub use config::{Connector, Credentials, TlsError};
pub use direct::{Direct, DirectFuture, Responses, request, respond};
pub use frame_batch::{EncodedFrames, FrameBatchBuffer};
pub use payload::WithPayload;
pub use pieces::{Pieces, PiecesBuilder};
pub use reader::MessageReader;
pub use tls::{RUSTLS_ONLY, Socket, TlsStream};
pub use unverified::get_unverified;
pub use web::{Download, WebClient, WebError, WebResponse};
pub use writer::Encoded;

/// A gRPC message starts with one byte of flags and four bytes of length.
pub const PREFIX_BYTES: usize = 5;
/// Largest HTTP/2 frame. The default of 16 KiB costs half of the receiving speed.
pub const FRAME_BYTES_MAX: u32 = 1 << 20;
/// Bytes that a stream can send before the receiver has processed them: 4.5 MiB. The receiver
/// returns credit in thirds, so only two thirds are sure to be on their way. They fill a link of
/// 200 Mbit/s up to a round trip of 125 ms.
pub const STREAM_WINDOW_BYTES: u32 = 9 << 19;
/// Bytes that all streams of a connection can send before the receiver has processed them.
pub const CONNECTION_WINDOW_BYTES: u32 = 16 << 20;
