//! Stores the revisions of all records, and their indexes.

pub(crate) mod record_index;
pub(crate) mod revisions;
pub(super) mod spellings;
