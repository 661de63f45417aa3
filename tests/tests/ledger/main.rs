//! The ledger in real processes: elections, partitions, damage, backups and restores.

mod backup;
mod clock;
mod damage;
mod group;
mod network;
mod restore_confirmed;
mod strangers;
