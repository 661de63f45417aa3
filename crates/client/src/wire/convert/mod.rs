//! Conversions between domain types and messages, one file for each topic.

mod accounts;
mod commands;
mod derived;
mod evidence;
mod filing;
mod inspections;
mod reads;
mod records;
mod redaction;
mod search;
mod settings;
mod shards;
mod status;
mod supervision;
mod tasks;
mod update_mask;

pub use commands::{
    AnyCommandParts, CommandParts, CommandRequest, PublicCommand, parse_request_id,
};
pub use reads::{GetRequest, ListRequest};
pub use records::{Resource, parse_etag};
pub use update_mask::PartialUpdate;
