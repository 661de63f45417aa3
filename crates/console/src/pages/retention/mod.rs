//! How long evidence is kept: holds, expiry and dispositions.

pub(crate) mod dispositions;
pub(crate) mod expiring;
pub(crate) mod holds;
