//! How evidence arrives and finds its officer: stations and attributions.

pub(crate) mod attribution;
pub(crate) mod stations;
