//! SHA-256 and AES-GCM with the fastest instructions that the processor has (ADR 42).
//!
//! [`Features`] decides which path is used, and all paths give the same bytes. This crate may use
//! `unsafe`. It knows no format of Custos.

#![allow(unsafe_code, reason = "vector instructions and a function of aws-lc")]

mod aes_gcm;
mod features;
mod sha256;

pub use aes_gcm::{AesGcm, NotAuthentic};
pub use features::{Features, MaskError, aws_lc_mask, check_mask, paths};
pub use sha256::{Lanes, Sha256};
