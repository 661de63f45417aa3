//! Tests of the ledger services over TLS, and of [`Bootstrap`](custos_ledger_node::Bootstrap).

mod bootstrap;
mod group;
mod members;
mod remote_ledger;
mod signer;
mod world;
mod wrong_callers;
