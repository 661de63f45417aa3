//! Who an actor is, and what the actor may do and see: the directory, permissions, grants, keys,
//! signatures, changes with two administrators, accounts, sessions and single sign-on.
//!
//! Start at the table in `permissions.rs`. `principal.rs` applies it to commands and `reading.rs` to
//! queries. Every command passes `approvals.rs` first, which checks key and signature.

pub(crate) mod account_handlers;
pub mod accounts;
pub(crate) mod administrators;
pub(crate) mod approvals;
pub(crate) mod changes;
pub(crate) mod expiry;
pub mod facts;
pub(crate) mod grants;
mod guessing;
pub(crate) mod invitations;
pub(crate) mod keys;
pub(crate) mod permissions;
pub(crate) mod principal;
pub(crate) mod reading;
pub(crate) mod registers;
mod rehearsal;
pub(crate) mod reserved;
mod setup;
pub mod sign_on;
pub(crate) mod sign_on_handlers;
pub(crate) mod single_server;
pub mod standing;
pub(crate) mod token_handlers;
pub mod tokens;
pub(crate) mod withholding;
