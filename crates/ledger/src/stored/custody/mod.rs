//! Stores the custody log, what its entries reach, inventories, and the faults of endorsers.

pub(crate) mod custody_log;
pub(crate) mod endorser_faults;
pub(crate) mod inventories;
pub(crate) mod reach;
