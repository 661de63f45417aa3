//! What the programs `custos` and `custos-station` show and do alike.
//!
//! Owns tables, logs, the form of errors, and the signals that end a program. Must not know any
//! command. The modules are independent.

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

pub mod errors;
pub mod interrupt;
pub mod logging;
pub mod table;
