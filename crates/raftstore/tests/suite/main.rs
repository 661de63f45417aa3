//! The store on real files, alone and in a group.

mod commands;
mod damage;
mod failed_write;
mod group;
mod kill;
mod reopen;
mod restore;
mod support;
