//! Makes the ledger of this process a member of its Raft group, and serves the other members.

use std::{collections::BTreeSet, path::Path, sync::Arc};

use custos_core::{ErrorKind, LedgerMember, LedgerMemberId};
use custos_ledger::Command;
use custos_ledger_node::{RaftHandler, RaftPhase};
use custos_ports::{Entropy, Ledger, LedgerError, RaftPeer};
use custos_raftstore::{Beginning, RaftOptions, RaftStoreHandle};
use custos_remote::{Channels, JoinReply, Joined, PeerError, RaftTransport};
use data_encoding::HEXLOWER;
use tokio::net::TcpListener;

use crate::{
    ServerError,
    adapters::entropy::system_envelope,
    config::RaftConfig,
    connections::{grpc, listener::accept, tls::Certificates},
    data_dir::{LEDGER_DIR, Traces},
    durable_file::{self, Readers},
    startup::waiting::wait_for,
};

/// Holds the random token by which the group recognizes this data directory.
pub(crate) const TOKEN_FILE: &str = "group-token";

/// This process as a member of the Raft group.
pub(crate) struct Member {
    config: RaftConfig,
    token: [u8; 16],
    transport: RaftTransport,
}

impl Member {
    /// Reads the token of this process, or creates it. `channels` must not be shared, so that other
    /// traffic does not delay heartbeats.
    pub(crate) fn new(
        config: &RaftConfig,
        data_dir: &Path,
        channels: Channels,
        entropy: &Arc<dyn Entropy>,
    ) -> Result<Self, ServerError> {
        let token = load_token(&data_dir.join(TOKEN_FILE), &**entropy)?;
        Ok(Self { config: config.clone(), token, transport: RaftTransport::new(channels) })
    }

    /// Waits until a configured member adds this process to the group. Returns `None` if this process
    /// must found the group instead (ADR 20).
    pub(crate) async fn join(
        &self,
        data_dir: &Path,
        traces: &Traces,
        service: &RaftHandler,
    ) -> Result<Option<Joined>, ServerError> {
        let obstacle = traces.obstacle_to_founding(data_dir).or_else(|| earlier_ledger(data_dir));
        if obstacle.is_none() {
            service.enter(RaftPhase::Empty(self.config.members.clone()));
        }
        let is_retryable = |error: &ServerError| error.kind().is_retryable();
        let group = format!(
            "the ledger's group ({} has no ledger; unless this member is new, mount its volume)",
            data_dir.display()
        );
        let joined = wait_for(group, || self.try_join(obstacle.as_deref()), is_retryable).await?;
        service.enter(RaftPhase::Starting);
        match &joined {
            Some(Joined { id, origin, .. }) => {
                traces.check_joining(origin)?;
                tracing::info!(%id, origin, "joined the ledger's group")
            }
            None => tracing::info!("all members are empty: founding a new cluster"),
        }
        Ok(joined)
    }

    pub(crate) fn configured_members(&self) -> impl Iterator<Item = &String> {
        self.config.other_members()
    }

    /// Waits until one of `others` has replaced this member of cluster `origin` with a new one,
    /// which has this `token`. Never founds a cluster.
    pub(crate) async fn join_again(
        &mut self,
        token: [u8; 16],
        origin: &str,
        others: &BTreeSet<String>,
    ) -> Result<Joined, ServerError> {
        self.token = token;
        let RaftConfig { name, endpoint, .. } = &self.config;
        let attempt = || async {
            let mut obstacles = Vec::new();
            for member in others {
                obstacles.push(match self.transport.join(member, token, name, endpoint).await {
                    Ok(JoinReply::Joined(joined)) if joined.origin == origin => return Ok(joined),
                    Ok(_) => format!("{member} does not have the ledger of {origin}"),
                    Err(error) => error.to_string(),
                });
            }
            Err(ServerError::new(ErrorKind::Unavailable, obstacles.join("; ")))
        };
        wait_for("a majority of intact ledger members", attempt, |_| true).await
    }

    /// Asks each of the other members once. An `obstacle` prevents the founding.
    async fn try_join(&self, obstacle: Option<&str>) -> Result<Option<Joined>, ServerError> {
        let RaftConfig { name, endpoint, members, .. } = &self.config;
        let mut obstacles = Vec::new();
        for member in self.config.other_members() {
            match self.transport.join(member, self.token, name, endpoint).await {
                Ok(JoinReply::Joined(joined)) => return Ok(Some(joined)),
                Ok(JoinReply::Empty(theirs)) if theirs == *members => {}
                // Different lists could have different founders.
                Ok(JoinReply::Empty(theirs)) => {
                    obstacles.push(format!("{member} has other raft.members: {theirs:?}"))
                }
                Err(error) if is_rejected(&error) => {
                    let message = format!("the ledger's group rejects this process: {error}");
                    return Err(ServerError::new(error.kind(), message));
                }
                Err(error) => obstacles.push(error.to_string()),
            }
        }
        obstacles.extend(obstacle.map(str::to_owned));
        let reason = if !obstacles.is_empty() {
            obstacles.join("; ")
        } else if members[0] != *endpoint {
            format!(
                "all members are empty, and the one with raft.endpoint {} founds the cluster",
                members[0]
            )
        } else {
            return Ok(None);
        };
        Err(ServerError::new(ErrorKind::Unavailable, reason))
    }

    /// Returns the Raft options of the ledger's store.
    pub(crate) fn options(
        &self,
        origin: &str,
        beginning: Beginning,
        introduced: Vec<RaftPeer>,
    ) -> RaftOptions {
        let RaftConfig { name, endpoint, .. } = &self.config;
        let transport = Arc::new(self.transport.clone());
        RaftOptions { introduced, ..RaftOptions::new(origin, name, endpoint, transport, beginning) }
    }

    pub(crate) fn group(&self) -> custos_ledger_node::Group {
        let (name, transport) = (self.config.name.clone(), self.transport.clone());
        custos_ledger_node::Group {
            name,
            transport,
            configured: self.config.other_members().cloned().collect(),
            compare_with_all: self.config.compare_with_all,
        }
    }

    /// Records this process in the ledger as member `own`.
    pub(crate) async fn record(
        &self,
        ledger: &RaftStoreHandle,
        own: LedgerMemberId,
        entropy: &Arc<dyn Entropy>,
    ) -> Result<(), ServerError> {
        let RaftConfig { name, endpoint, .. } = self.config.clone();
        let command = Command::AdmitLedgerMember { token: self.token, name, endpoint };
        let envelope = system_envelope(command, entropy);
        let is_retryable =
            |error: &LedgerError| error.kind().is_retryable() && !ledger.has_stopped();
        let submit = || ledger.submit(envelope.clone());
        let outcome = wait_for("the ledger to record this member", submit, is_retryable).await?;
        let recorded = LedgerMember::try_from(outcome).map_err(LedgerError::from)?.id;
        if recorded != own {
            let message = format!(
                "this data directory is a copy: the ledger knows this process as member \
                 {recorded}, but the directory belongs to member {own}; use the original, or empty \
                 the directory to join as a new member"
            );
            return Err(ServerError::new(ErrorKind::Integrity, message));
        }
        Ok(())
    }
}

/// Describes the ledger of an interrupted join.
fn earlier_ledger(data_dir: &Path) -> Option<String> {
    let path = Some(data_dir.join(LEDGER_DIR)).filter(|it| it.exists())?;
    Some(format!(
        "no new cluster is founded, because {} has data of one; if all members have lost the \
         ledger, restore a backup",
        path.display()
    ))
}

/// Asks for a vote until this member has one or is rejected.
pub(crate) async fn ask_for_vote(ledger: RaftStoreHandle, own: LedgerMemberId) {
    let is_retryable =
        |error: &LedgerError| !ledger.has_stopped() && !matches!(error, LedgerError::Rejected(_));
    let vote = "a vote in the ledger's group";
    match wait_for(vote, || ledger.promote(own), is_retryable).await {
        Ok(()) => tracing::info!(id = %own, "this process has a vote in the ledger's group"),
        Err(error @ LedgerError::Rejected(_)) => {
            tracing::error!(%error, "the ledger's group denies this process a vote");
        }
        // The ledger has stopped.
        Err(_) => {}
    }
}

fn is_rejected(error: &PeerError) -> bool {
    matches!(error, PeerError::Failed { .. })
        && (error.kind().is_rejection() || error.kind() == ErrorKind::Invalid)
}

/// Serves the ledger's store to the other members.
pub(crate) async fn serve(tls: Arc<Certificates>, listener: TcpListener, service: RaftHandler) {
    let router = grpc::server().add_service(service.into_server());
    if let Err(error) = router.serve_with_incoming(accept(listener, tls)).await {
        tracing::error!(%error, "the Raft service has stopped");
    }
}

/// Reads a token, or creates it.
pub(crate) fn load_token(
    path: &Path,
    entropy: &(dyn Entropy + 'static),
) -> Result<[u8; 16], ServerError> {
    let Some(text) = durable_file::read_text(path)? else {
        let token = entropy.array();
        write_token(path, &token)?;
        return Ok(token);
    };
    let bytes = HEXLOWER.decode(text.trim_end().as_bytes()).ok();
    bytes.and_then(|bytes| bytes.try_into().ok()).ok_or_else(|| {
        let message = format!("{} is damaged: must be 32 hexadecimal digits", path.display());
        ServerError::new(ErrorKind::Integrity, message)
    })
}

pub(crate) fn write_token(path: &Path, token: &[u8; 16]) -> Result<(), ServerError> {
    let text = format!("{}\n", HEXLOWER.encode(token));
    durable_file::replace(path, text.as_bytes(), Readers::Everyone)
}
