//! Conversions between domain types and messages, one file for each topic.

mod accounts;
mod commands;
mod derived;
mod evidence;
mod filing;
mod findings;
mod health;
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

pub use commands::{CommandParts, CommandRequest, PublicCommand, parse_request_id};
pub use reads::{GetRequest, ListRequest};
pub use records::{Resource, parse_etag};
pub use update_mask::PartialUpdate;
