//! What people do with evidence on the command line and in the console, also while the server
//! crashes and its disks fail.

mod attribution;
mod axis;
mod bad_input;
mod case_files;
mod console;
mod custody_log;
mod derived;
mod disks_removed;
mod dispositions_killed;
mod dock;
mod file_forms;
mod footage;
mod kill_during_put;
mod memory;
mod models;
mod month;
mod moving_in;
mod office_files;
mod previews;
mod properties;
mod put_get_round_trip;
mod records_cli;
mod redacted_package;
mod redaction;
mod references;
mod repeated_put;
mod restart;
mod safeguards;
mod sdk;
mod search;
mod statistics;
mod transcripts;
