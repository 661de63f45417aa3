//! Stores the outcomes of recent requests.

pub(crate) mod rejections;
pub(crate) mod request_memory;
