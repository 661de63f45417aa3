use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use custos_wire::{
    internal_v1::{ListMembersRequest, ledger_service_client::LedgerServiceClient},
    v1::{LedgerMember, RaftRole, RaftVote},
};
use serde_json::json;
use tokio::time::sleep;
use tonic::transport::{Channel, Endpoint};

use super::{
    free_address::free_addresses,
    placement::{MEMBERS, Placement},
};
use crate::{
    certificates::{self, CA_FILE},
    custosd,
    process_probe::ProcessProbe,
    ready_child::ReadyChild,
};

/// For all members to become voters and to elect a leader.
const SETTLE_LIMIT: Duration = Duration::from_secs(60);
const SETTLE_PAUSE: Duration = Duration::from_millis(100);

/// Names of the members.
const NAMES: [&str; MEMBERS] = ["m0", "m1", "m2"];

/// Up to three members of the ledger on this machine, each a `custosd run`.
pub(super) struct LedgerGroup {
    dir: PathBuf,
    tls_dir: PathBuf,
    /// Addresses at which members serve each other.
    raft: [SocketAddr; MEMBERS],
    members: Vec<ReadyChild>,
}

impl LedgerGroup {
    /// Starts three members below `dir` and waits until all are voters.
    pub(super) async fn start(dir: &Path) -> Result<Self> {
        let mut group = Self::prepare(dir)?;
        for _ in 0..MEMBERS {
            group.add().await?;
        }
        group.settle(SETTLE_LIMIT).await?;
        Ok(group)
    }

    /// Creates a group without members.
    pub(super) fn prepare(dir: &Path) -> Result<Self> {
        let tls_dir = dir.join("tls");
        fs::create_dir_all(&tls_dir).with_context(|| format!("{}", tls_dir.display()))?;
        certificates::write_all(&tls_dir, &NAMES)?;
        Ok(Self { dir: dir.to_owned(), tls_dir, raft: free_addresses()?, members: Vec::new() })
    }

    /// Starts the next member. The first one creates the group, the others join it.
    pub(super) async fn add(&mut self) -> Result<()> {
        let number = self.members.len();
        let name = NAMES[number];
        let dir = self.dir.join(name);
        let join = if number > 0 { vec![self.raft_url(0)] } else { Vec::new() };
        let config = toml::to_string(&json!({
            "roles": ["ledger"],
            "data_dir": dir.join("data"),
            "listen": "127.0.0.1:0",
            "cluster_name": "custos.bench",
            "development": true,
            "raft": { "name": name, "listen": self.raft[number], "members": join },
            "tls": {
                "ca": self.tls_dir.join(CA_FILE),
                "certificate": self.tls_dir.join(certificates::certificate_file(name)),
                "key": self.tls_dir.join(certificates::key_file(name)),
            },
        }));
        let file = dir.join("custosd.toml");
        fs::create_dir_all(&dir)
            .and_then(|()| fs::write(&file, config.expect("valid TOML")))
            .with_context(|| format!("{}", file.display()))?;
        let member = custosd::start(&dir.join("custosd.log"), |command| {
            command.arg("run").arg("--config").arg(&file);
        })
        .await?;
        self.members.push(member);
        Ok(())
    }

    fn raft_url(&self, number: usize) -> String {
        format!("https://{}", self.raft[number])
    }

    /// Returns the ledger directory of the first member.
    pub(super) fn first_ledger_dir(&self) -> PathBuf {
        self.dir.join("m0/data/ledger")
    }

    pub(super) fn probes(&self) -> Result<Vec<ProcessProbe>> {
        self.members.iter().map(|member| Ok(ProcessProbe::of(member.pid()?))).collect()
    }

    /// Returns the connections that all clients of a run share.
    pub(super) async fn connect(&self, placement: Placement) -> Result<Vec<Channel>> {
        let leader = self.settle(SETTLE_LIMIT).await?;
        let endpoints: Result<Vec<_>> = self.members.iter().map(|it| self.endpoint(it)).collect();
        placement.connect(&endpoints?, leader).await
    }

    /// Returns connections to the first member only.
    pub(super) async fn connect_to_first(&self) -> Result<Vec<Channel>> {
        let first = self.members.first().context("the group has no member")?;
        Placement::Leader.connect(&[self.endpoint(first)?], 0).await
    }

    fn endpoint(&self, member: &ReadyChild) -> Result<Endpoint> {
        let endpoint = Endpoint::from_shared(format!("https://{}", member.address()))?;
        Ok(endpoint
            .tls_config(certificates::client_tls(&self.tls_dir, NAMES[0])?)?
            .tcp_nodelay(true))
    }

    pub(super) async fn stop(&mut self) -> Result<()> {
        // The first member is usually the leader. If it stops last, no leadership is transferred.
        for member in self.members.drain(..).rev() {
            member.stop().await?;
        }
        Ok(())
    }

    /// Waits until all members are voters and there is a leader. Returns its number.
    pub(super) async fn settle(&self, limit: Duration) -> Result<usize> {
        let first = self.members.first().context("the group has no member")?;
        let mut ledger = LedgerServiceClient::new(self.endpoint(first)?.connect_lazy());
        let start = Instant::now();
        loop {
            let response = ledger.list_members(ListMembersRequest { origin: String::new() }).await;
            let members = response.map(|response| response.into_inner().members);
            if let Some(leader) = members.as_ref().ok().and_then(|members| self.leader_of(members))
            {
                return Ok(leader);
            }
            if start.elapsed() > limit {
                bail!("the group has not settled after {limit:?}: {members:?}");
            }
            sleep(SETTLE_PAUSE).await;
        }
    }

    /// Returns the leader, if all members are voters.
    fn leader_of(&self, members: &[LedgerMember]) -> Option<usize> {
        let voters = members.iter().filter(|it| it.vote() == RaftVote::Voter).count();
        let is_leader = |it: &&LedgerMember| {
            it.report.as_ref().is_some_and(|report| report.role() == RaftRole::Leader)
        };
        let leader = members.iter().find(is_leader)?;
        let number = (0..self.members.len()).find(|&it| self.raft_url(it) == leader.endpoint)?;
        (voters == self.members.len()).then_some(number)
    }
}
