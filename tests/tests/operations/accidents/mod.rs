//! A receipt stays true when a server starts without its volumes, or runs short of resources
//! (ADR 36).

mod combinations;
mod identity;
mod shortages;
mod site;
mod volume;
