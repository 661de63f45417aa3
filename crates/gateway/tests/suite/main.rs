//! The gateway with a ledger and disks in memory. `rig` sets them up.

mod exchange;
mod fallbacks;
mod grants;
mod i1_durable;
mod i2_genuine;
mod key_changes;
mod large_chunks;
mod operation;
mod read_back;
mod repairs;
mod rig;
mod viewers;
