//! Opens the roles of one process and connects them.

use std::{sync::Arc, time::Duration};

use custos_codec::recovery::RecoveryPublicKey;
use custos_console::Throttles;
use custos_core::ErrorKind;
use custos_gateway::{
    CertificateAuthority, Gateway, GatewayDeps, GatewayMetrics, GatewayOptions, LedgerAdmin,
    throttle::Throttle,
};
use custos_ledger_node::{
    Admission, Bootstrap, Checkpoints, IndexedLedger, LedgerHandler, RaftAdmin, RaftHandler,
    RaftPhase, SOLE_MEMBER_NAME, Signer,
};
use custos_ports::{Clock, Cluster, Entropy, Ledger};
use custos_raftstore::{Beginning, Options, RaftStore};
use custos_remote::{Channels, ClusterOptions, ClusterPeers, Joined, access::RejectionLog};
use custos_storage_node::{StartError, StorageDeps, StorageNode, StorageNodeHandle};
use tokio::net::TcpListener;

use crate::{
    ServerError,
    adapters::{
        local_disks::LocalDisks, local_raft_admin::LocalRaftAdmin, node_admin::ClusterAdmin,
        node_peers::RemoteNodes,
    },
    alarms::{Alarms, server_name},
    config::{GatewayConfig, LedgerConfig, ServerConfig, StorageConfig},
    connections::{
        console::ConsoleServer,
        grpc::Services,
        sockets::Sockets,
        stations, tiles,
        tls::{Certificates, gateway_name},
    },
    data_dir::{
        DataDir, Identity, LEDGER_DIR, Manifest, SEARCH_DIR, Stage, Traces, write_cluster_files,
    },
    keys::{LocalKeyRing, backup_key, gateway_key, recovery_key},
    metrics::{MetricsPage, RoleMetrics},
    running::{
        backups::Backups,
        reports::Reports,
        roles::Roles,
        server::{Server, StartCondition},
    },
    startup::{
        first_placement_group, joining, ledger_repair, ledger_start, media_start, raft_start,
        storage_start, waiting::wait_for,
    },
};

/// What a process needs besides its configuration and identity.
pub(crate) struct ServerDeps {
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) data_dir: DataDir,
    pub(crate) traces: Traces,
    pub(crate) sockets: Sockets,
    pub(crate) page: Arc<MetricsPage>,
    /// The certificate authority, if this process runs it.
    pub(crate) authority: Option<Arc<dyn CertificateAuthority>>,
}

/// Opens the roles of a process. Waits for a ledger in another process. On an error, closes
/// everything that it has opened.
pub(crate) async fn build(
    config: ServerConfig,
    identity: Identity,
    mut deps: ServerDeps,
) -> Result<Server, ServerError> {
    let tls = Certificates::load(&config, deps.page.certificates.clone())?;
    let limits = config.gateway.as_ref().map(|it| it.rate_limits).unwrap_or_default();
    let throttle = |name, per_second| Throttle::new(per_second, deps.page.throttled(name));
    let certificates = throttle("certificate", limits.certificate_per_second);
    let services = Services::new(config.gateway.is_some(), deps.page.calls.clone(), certificates)?;
    let raft_listener = deps.sockets.raft.take();
    let console = config.console().zip(deps.sockets.console.take());
    let console = console.map(|(it, listener)| {
        ConsoleServer::new(it, &config.tls, listener, crate::init::precautions(&config))
    });
    let console = console.transpose()?;
    let recovery_key = recovery_key::public(config.recovery_key_file.as_deref())?;
    let log_listener = deps.sockets.log.take();
    let mut roles = Roles::default();
    roles.tasks.spawn(tls.clone().follow_renewals());
    let console_url = console.as_ref().map(|it| it.url().to_owned());
    let port = deps.sockets.address.port();
    let wiring = Wiring {
        station_issuer: stations::issuer(&config, console_url.as_deref(), port, deps.clock.now())?,
        config: &config,
        deps: &deps,
        channels: tls.channels(),
        tls: tls.clone(),
        console_url,
        recovery_key,
    };
    match wiring.open(identity, raft_listener, services, &mut roles).await {
        Ok((Services { router, health }, started)) => {
            if let Some((console, gateway)) = console.zip(roles.gateway.clone()) {
                let browsers = throttle("browser", limits.browser_per_second);
                let addresses = throttle("address", limits.address_per_second);
                roles.tasks.spawn(console.serve(gateway, Throttles { browsers, addresses }));
            }
            if let Some((listener, gateway)) = log_listener.zip(roles.gateway.clone()) {
                roles.tasks.spawn(tiles::serve(listener, gateway));
            }
            let ServerDeps { sockets, data_dir, page, .. } = deps;
            let shutdown_delay = Duration::from_secs(config.shutdown_delay_seconds.into());
            Ok(Server {
                router,
                health,
                sockets,
                tls,
                page,
                shutdown_delay,
                started,
                roles,
                data_dir,
            })
        }
        Err(error) => {
            roles.close().await;
            Err(error)
        }
    }
}

struct Wiring<'a> {
    config: &'a ServerConfig,
    deps: &'a ServerDeps,
    channels: Channels,
    tls: Arc<Certificates>,
    console_url: Option<String>,
    station_issuer: Option<custos_authority::StationIssuer>,
    recovery_key: Option<RecoveryPublicKey>,
}

/// The ledger and the administration of its Raft group, in this process or in others.
struct LedgerAccess {
    ledger: Arc<dyn Ledger>,
    admin: Arc<dyn LedgerAdmin>,
    /// `None` if the ledger is in other processes.
    local: Option<RaftAdmin>,
}

impl Wiring<'_> {
    async fn open(
        &self,
        identity: Identity,
        raft_listener: Option<TcpListener>,
        mut services: Services,
        roles: &mut Roles,
    ) -> Result<(Services, StartCondition), ServerError> {
        if let Some(config) = self.config.media.as_ref().filter(|_| self.config.is_worker()) {
            media_start::start(config, &self.tls, roles)?;
            return Ok((services, StartCondition::Immediate));
        }
        let Identity { manifest, kek, stage } = identity;
        let (access, mut manifest) = match &self.config.ledger {
            Some(ledger) => self.open_ledger(ledger, manifest, stage, raft_listener, roles).await?,
            None => self.join(manifest).await?,
        };
        let ledger = access.ledger.clone();
        if let Some(gateway) = &self.config.gateway {
            gateway_key::check(&*ledger, &gateway.key_file, kek.as_ref()).await?;
        }
        if self.config.ledger.is_none() && stage == Stage::FirstStart {
            manifest.save(self.deps.data_dir.path())?;
        }
        let peers = ClusterPeers::spawn(
            ClusterOptions::default(),
            ledger.clone(),
            Some(self.channels.clone()),
            self.deps.entropy.clone(),
        );
        if let Some(raft) = access.local.clone() {
            let handler = LedgerHandler::new(ledger.clone(), raft, manifest.origin.clone());
            let log = RejectionLog::new(ledger.clone(), self.deps.entropy.clone());
            services = services.add_ledger(handler.into_server().recording(log)).await;
        }
        if let Some(config) = &self.config.storage {
            let storage = self.start_storage(config, &ledger, &peers).await?;
            services = services.add_storage(storage.service()).await;
            let changes = storage.store_changes();
            let mut disks = LocalDisks::new(peers.clone());
            disks.set(storage.stores());
            roles.tasks.spawn(storage.repair());
            let readiness = self.deps.page.readiness.clone();
            roles.tasks.spawn(readiness.wait_for_storage(
                storage.local(),
                ledger.clone(),
                peers.clone(),
            ));
            roles.storage = Some(storage);
            roles.tasks.spawn(disks.follow(changes));
        }
        let started = self.create_placement_groups(&ledger, &peers, roles).await?;
        let metrics = self.config.gateway.as_ref().map(|_| GatewayMetrics::default());
        let mut key_file = None;
        if let (Some(config), Some(metrics)) = (&self.config.gateway, &metrics) {
            let entropy = &self.deps.entropy;
            let kek = gateway_key::resolve(&*ledger, &config.key_file, kek, entropy).await?;
            if manifest.key_id != Some(kek.id()) {
                manifest.key_id = Some(kek.id());
                manifest.save(self.deps.data_dir.path())?;
            }
            let ring =
                Arc::new(gateway_key::key_ring(&*ledger, &config.key_file, kek, entropy).await?);
            key_file = Some((config.key_file.clone(), ring.clone()));
            let gateway = self.gateway(config, ring, access, peers, metrics, roles).await;
            roles.tasks.spawn(gateway.clone().run_disposition_controller());
            roles.tasks.spawn(gateway.clone().run_repair_controller());
            let index_dir = self.deps.data_dir.path().join("transcript-index");
            roles.tasks.spawn(gateway.clone().run_transcript_index(index_dir));
            roles.tasks.spawn(gateway.clone().count_alarms());
            self.start_backups_and_alarms(config, &gateway, &ledger, &manifest.origin, roles);
            roles.gateway = Some(gateway.clone());
            services = services.add_gateway(gateway).await;
        }
        if let Some(config) = &self.config.media {
            media_start::start(config, &self.tls, roles)?;
        }
        write_cluster_files(self.config, &manifest.origin);
        let (entropy, tls) = (self.deps.entropy.clone(), self.tls.clone());
        roles.tasks.spawn(Reports { ledger, entropy, tls, key_file }.run());
        self.deps.page.set_roles(RoleMetrics::new(
            metrics.as_ref(),
            roles.storage.as_ref().map(|storage| storage.local()),
            roles.ledger.clone(),
            roles.search.clone(),
        ));
        let ServerConfig { data_dir, ledger, storage, gateway, .. } = self.config;
        tracing::info!(
            origin = %manifest.origin, dir = %data_dir.display(), ledger = ledger.is_some(),
            storage = storage.is_some(), gateway = gateway.is_some(), "all roles are open"
        );
        Ok((services, started))
    }

    fn start_backups_and_alarms(
        &self,
        config: &GatewayConfig,
        gateway: &Gateway,
        ledger: &Arc<dyn Ledger>,
        origin: &str,
        roles: &mut Roles,
    ) {
        if let Some(config) = config.backup.clone() {
            let (gateway, clock) = (gateway.clone(), self.deps.clock.clone());
            roles.tasks.spawn(Backups { config, origin: origin.to_owned(), gateway, clock }.run());
        }
        if let Some(config) = config.alarms.clone() {
            let alarms = Alarms {
                config,
                server: server_name(self.config),
                data_dir: self.deps.data_dir.path().to_owned(),
                gateway: gateway.clone(),
                ledger: ledger.clone(),
                clock: self.deps.clock.clone(),
            };
            roles.tasks.spawn(alarms.run());
        }
    }

    /// Opens the ledger of this process, and joins its Raft group if it has one.
    async fn open_ledger(
        &self,
        config: &LedgerConfig,
        manifest: Option<Manifest>,
        stage: Stage,
        listener: Option<TcpListener>,
        roles: &mut Roles,
    ) -> Result<(LedgerAccess, Manifest), ServerError> {
        let (data_dir, entropy) = (self.deps.data_dir.path(), &self.deps.entropy);
        let dir = data_dir.join(LEDGER_DIR);
        let key_file = backup_key::path(data_dir, Some(config));
        let mut member = config
            .raft
            .as_ref()
            .map(|raft| raft_start::Member::new(raft, data_dir, self.tls.channels(), entropy))
            .transpose()?;
        let service = RaftHandler::default();
        if let Some(listener) = listener {
            roles.tasks.spawn(raft_start::serve(self.tls.clone(), listener, service.clone()));
        }
        let mut options = Options::new(&dir, self.deps.clock.clone());
        let (mut manifest, beginning, introduced) = match (manifest, member.as_mut()) {
            (Some(manifest), member) => {
                match ledger_repair::begin(data_dir, &manifest.origin, member, &**entropy).await? {
                    Some(Joined { id, members, .. }) => {
                        options.node_id = id;
                        (manifest, Beginning::Joining, members)
                    }
                    None => {
                        options.node_id = RaftStore::node_of(&dir)?.unwrap_or(options.node_id);
                        (manifest, Beginning::Founding, Vec::new())
                    }
                }
            }
            (None, Some(member)) => match member.join(data_dir, &self.deps.traces, &service).await?
            {
                Some(Joined { origin, id, members, backup_key }) => {
                    backup_key::install_received(&key_file, backup_key)?;
                    options.node_id = id;
                    (Manifest::of_cluster(origin), Beginning::Joining, members)
                }
                None => {
                    let manifest = Manifest::of_new_cluster(&config.cluster_name, &**entropy);
                    manifest.save_draft(data_dir)?;
                    (manifest, Beginning::Founding, Vec::new())
                }
            },
            (None, None) => unreachable!("a process without a Raft group has a manifest"),
        };
        let key = backup_key::resolve(&key_file, manifest.backup_key_id, &**entropy)?;
        let is_new_key = manifest.backup_key_id.replace(key) != Some(key);
        // The cluster of a joining member is initialized already.
        let cluster_stage =
            if beginning == Beginning::Joining { Stage::Initialized } else { stage };
        let own = options.node_id;
        options.group =
            member.as_ref().map(|it| it.options(&manifest.origin, beginning, introduced));
        let ledger = ledger_start::open(options, stage).await?;
        roles.ledger = Some(ledger.clone());
        service.enter(RaftPhase::Replicating(ledger.clone()));
        roles.tasks.spawn(self.deps.page.readiness.clone().follow_ledger(ledger.clone()));
        let cluster = (manifest.origin.as_str(), cluster_stage);
        ledger_start::initialize(&ledger, &dir, cluster, config, entropy).await?;
        if let Some(member) = &member {
            member.record(&ledger, own, entropy).await?;
            ledger_repair::finish(data_dir)?;
            let members = ledger_repair::remember_members(ledger.clone(), own, data_dir.into());
            roles.tasks.spawn(members);
        }
        if stage == Stage::FirstStart || is_new_key {
            manifest.save(data_dir)?;
        }
        // A voter without a manifest would have to join again, which can need its own vote.
        if member.is_some() {
            roles.tasks.spawn(raft_start::ask_for_vote(ledger.clone(), own));
        }
        let group = member.as_ref().map(raft_start::Member::group);
        let backup_keys = backup_key::follow(key_file, data_dir.into(), key, group);
        service.enter(RaftPhase::Admitting(Admission {
            store: ledger.clone(),
            origin: manifest.origin.clone(),
            entropy: entropy.clone(),
            backup_keys: backup_keys.clone(),
        }));
        let local = RaftAdmin::new(ledger.clone(), backup_keys);
        let admin = Arc::new(LocalRaftAdmin(local.clone()));
        let group = member.as_ref().map(raft_start::Member::group);
        let name = group.as_ref().map_or(SOLE_MEMBER_NAME, |it| &it.name);
        let recovery = self.recovery_key.as_ref().map(|it| it.signing.clone());
        let signer = Signer::open(&dir, name, recovery, entropy.array());
        let signer = signer.map_err(ServerError::file("open the signing key in", &dir))?;
        let checkpoints = Checkpoints::new(ledger, signer, group, entropy.clone());
        service.sign_with(checkpoints.clone());
        roles.tasks.spawn(checkpoints.clone().maintain_keys());
        roles.tasks.spawn(checkpoints.clone().follow_provider());
        let outsiders = config.checkpoints.clone().unwrap_or_default();
        roles.tasks.spawn(outsiders.endorser().run(checkpoints.clone()));
        let ledger =
            IndexedLedger::start(checkpoints, data_dir.join(SEARCH_DIR), &mut roles.tasks).await;
        roles.search = Some(ledger.clone());
        Ok((LedgerAccess { ledger: Arc::new(ledger), admin, local: Some(local) }, manifest))
    }

    /// Connects to a ledger in other processes.
    async fn join(
        &self,
        manifest: Option<Manifest>,
    ) -> Result<(LedgerAccess, Manifest), ServerError> {
        let known = manifest.as_ref().map(|manifest| manifest.origin.as_str());
        let known = known.or(self.deps.traces.cluster_of_disks());
        let endpoints = &self.config.ledger_endpoints;
        let joined = joining::join(endpoints, known, &self.channels, &self.deps.entropy).await?;
        self.deps.traces.check_joining(&joined.origin)?;
        let manifest = manifest.unwrap_or_else(|| Manifest::of_cluster(joined.origin.clone()));
        if manifest.origin != joined.origin {
            let message = format!(
                "{}: this data directory belongs to cluster {}, but the ledger belongs to {}; check \
                 `ledger` and `data_dir` in the configuration, mount the data directories of the \
                 ledger, or restore the ledger if all its members have lost their data",
                self.config.data_dir.display(),
                manifest.origin,
                joined.origin
            );
            return Err(ServerError::new(ErrorKind::Integrity, message));
        }
        Ok((
            LedgerAccess { ledger: joined.ledger.clone(), admin: joined.ledger, local: None },
            manifest,
        ))
    }

    async fn start_storage(
        &self,
        config: &StorageConfig,
        ledger: &Arc<dyn Ledger>,
        peers: &ClusterPeers,
    ) -> Result<StorageNodeHandle, ServerError> {
        let ServerDeps { clock, entropy, data_dir, sockets, .. } = self.deps;
        let options = storage_start::options(config, data_dir.path(), sockets.address)?;
        let deps = StorageDeps {
            ledger: ledger.clone(),
            cluster: Arc::new(peers.clone()),
            peers: Arc::new(RemoteNodes(peers.clone())),
            clock: clock.clone(),
            entropy: entropy.clone(),
        };
        StorageNode::start(options, deps).await.map_err(|error| match &error {
            StartError::Rejected { rejection, .. } if rejection.field == "client_certificate" => {
                ServerError::from(error).with_advice(&format!(
                    "if the certificate is right, {} can be the data directory of another node: \
                     mount the right volume",
                    data_dir.path().display()
                ))
            }
            _ => error.into(),
        })
    }

    /// Creates the first placement groups if this process is the whole cluster. Otherwise starts a
    /// task that creates them when the other storage nodes have joined.
    async fn create_placement_groups(
        &self,
        ledger: &Arc<dyn Ledger>,
        peers: &ClusterPeers,
        roles: &mut Roles,
    ) -> Result<StartCondition, ServerError> {
        let Some(config) = &self.config.ledger else { return Ok(StartCondition::Immediate) };
        let entropy = &self.deps.entropy;
        if let Some(profile) = self.config.own_placement_group_profile() {
            first_placement_group::create(&**ledger, peers, entropy, profile).await?;
            return Ok(StartCondition::Immediate);
        }
        let nodes = usize::try_from(config.expect_nodes).expect("a 32-bit number fits");
        let bootstrap = Bootstrap::new(nodes, config.profile);
        roles.tasks.spawn(bootstrap.run(ledger.clone(), entropy.clone()));
        if self.config.gateway.is_none() {
            return Ok(StartCondition::Immediate);
        }
        Ok(StartCondition::PlacementGroups {
            cluster_map: peers.changes(),
            profile: config.profile,
        })
    }

    async fn gateway(
        &self,
        config: &GatewayConfig,
        key_ring: Arc<LocalKeyRing>,
        access: LedgerAccess,
        peers: ClusterPeers,
        metrics: &GatewayMetrics,
        roles: &Roles,
    ) -> Gateway {
        let map = wait_for("the cluster map", || peers.refresh(), |_| true).await;
        map.expect("all errors are retried");
        let ServerDeps { clock, entropy, authority, .. } = self.deps;
        let own_node = roles.storage.as_ref().map(|storage| storage.local());
        let deps = GatewayDeps {
            ledger: access.ledger,
            cluster: Arc::new(peers.clone()),
            node_admin: Arc::new(ClusterAdmin::new(peers, own_node)),
            ledger_admin: access.admin,
            key_ring,
            entropy: entropy.clone(),
            clock: clock.clone(),
            authority: authority.clone(),
            metrics: metrics.clone(),
        };
        let (profile, chunk_size) = (config.profile, config.chunk_size);
        let name = gateway_name(&self.config.tls).unwrap_or_default();
        let (console_url, recovery_key) = (self.console_url.clone(), self.recovery_key.clone());
        Gateway::new(
            GatewayOptions {
                spread_over_hosts: config.spread_over_hosts,
                station_issuer: self.station_issuer.clone(),
                name,
                profile,
                chunk_size,
                console_url,
                recovery_key,
                ..Default::default()
            },
            deps,
        )
    }
}
