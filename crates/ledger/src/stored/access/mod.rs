//! Stores accounts, people, sessions, signatures and proposed changes.

pub(crate) mod accounts;
pub(crate) mod people;
pub(crate) mod proposals;
pub(crate) mod signatures;
pub(crate) mod tokens;
