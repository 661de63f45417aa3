//! `custosd grow` and `custosd join`: a single server becomes a cluster of three machines.
//!
//! They only write files and start servers. The ledger admits the new members, and repair moves the
//! data. Start reading at [`grow()`], which writes the [`JoinFile`]s that [`join()`] reads.

mod configuration;
mod grow;
mod join;

use std::{
    collections::BTreeMap,
    net::{SocketAddr, TcpListener},
    sync::Arc,
    time::{Duration, Instant},
};

use custos_core::ErrorKind;
use custos_ledger::ListLedgerMembers;
use custos_ports::LedgerExt;
use custos_remote::{Channels, PeerTls, RemoteLedger, RemoteLedgerOptions};
use serde::{Deserialize, Serialize};

pub(crate) use self::{
    grow::{GrowArgs, grow},
    join::{JoinArgs, join},
};
use crate::{ServerError, adapters::entropy::SystemEntropy, init::Service};

const MACHINES: usize = 3;
/// A new member copies the whole ledger in this time.
const START_TIME_MAX: Duration = Duration::from_mins(5);
const QUERY_TIME_MAX: Duration = Duration::from_secs(10);

/// All that a new machine needs, in TOML.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct JoinFile {
    /// Of `custosd`.
    version: String,
    /// The DNS name or IP address of the machine.
    host: String,
    /// The endpoint of the server that has written the file.
    sponsor: String,
    /// The machine replaces a member, whose disks it can have.
    is_replacement: bool,
    /// Without `data_dir` and `disks`.
    configuration: toml::Table,
    /// Keys and certificates, by their paths in the configuration.
    files: BTreeMap<String, String>,
}

fn invalid(message: impl ToString) -> ServerError {
    ServerError::new(ErrorKind::Invalid, message.to_string())
}

fn connect(endpoint: &str, tls: PeerTls) -> Result<RemoteLedger, ServerError> {
    let options = RemoteLedgerOptions {
        deadline: QUERY_TIME_MAX,
        ..RemoteLedgerOptions::new(vec![endpoint.to_owned()], None)
    };
    Ok(RemoteLedger::new(options, &Channels::new(tls), Arc::new(SystemEntropy))?)
}

fn check_free(address: SocketAddr) -> Result<(), ServerError> {
    TcpListener::bind(address).map(drop).map_err(|error| {
        ServerError::new(ErrorKind::Unavailable, format!("cannot listen on {address}: {error}"))
    })
}

/// Starts the server of this machine. It answers only when the ledger has admitted it.
async fn start(service: &mut Service, own: &RemoteLedger) -> Result<(), ServerError> {
    service.start()?;
    let started = Instant::now();
    while let Err(error) = own.read(ListLedgerMembers).await {
        service.check_alive()?;
        if started.elapsed() > START_TIME_MAX {
            let advice = "the server keeps trying, and its log says what it waits for; check that the \
                          machines reach each other at the ports of `listen` and `raft.listen`";
            return Err(ServerError::from(error).with_advice(advice));
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}
