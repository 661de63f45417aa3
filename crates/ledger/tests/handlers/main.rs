//! Tests of commands and queries on a ledger in memory.

mod agency;
mod cluster;
mod cluster_world;
mod custody_log;
mod damage;
mod data_keys;
mod dispositions;
mod encoding;
mod generators;
mod golden;
mod history;
mod holdings;
mod holds;
mod listing;
mod lists;
mod maintenance;
mod merkle_proofs;
mod publish;
mod quotas;
mod reading;
mod records_golden;
#[path = "../../../wire/tests/generators/mod.rs"]
mod records_values;
mod rejections;
mod repair;
mod repeats;
mod retention;
mod sequences;
mod sign_on;
mod stored_text;
mod successor;
mod tokens;
mod uploads;
mod withholding;
mod world;
