//! Measures commits to a replicated ledger, and compares them with etcd.
//!
//! [`ledger`] loads a [`LedgerGroup`](ledger_group::LedgerGroup) with
//! [`SealWorker`](seal_worker::SealWorker)s and an [`EtcdGroup`](etcd_group::EtcdGroup) with
//! [`PutWorker`](put_worker::PutWorker)s in turns. [`ledger_large`] measures a ledger with millions
//! of records, which a [`LocalLedger`](local_ledger::LocalLedger) creates in this process.

mod command;
mod etcd_group;
mod free_address;
mod fsync_probe;
mod large;
mod ledger_group;
mod local_ledger;
mod placement;
mod proofs;
mod put_worker;
mod report;
mod seal_worker;
mod turn;

pub(crate) use command::ledger;
pub(crate) use large::ledger_large;
pub(crate) use local_ledger::{FILLERS, LocalLedger};
pub(crate) use placement::Placement;
pub(crate) use proofs::proofs;
pub(crate) use seal_worker::Commands;

/// Messages and clients of etcd.
#[allow(unreachable_pub, dead_code, clippy::all, clippy::pedantic)]
mod etcd_api {
    tonic::include_proto!("etcdserverpb");
}
