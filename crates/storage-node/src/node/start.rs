use std::cmp::Reverse;
use std::sync::Arc;

use custos_core::{Actor, ClusterMap, DiskId, ErrorKind, NodeId, RunId};
use custos_ledger::DiskClaim;
use custos_ledger::repair::Readmission;
use custos_ports::{LedgerError, ShardStore};
use futures::future::{TryFutureExt, join_all, ready};
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Semaphore, watch};

use super::admission::{self, Admission};
use super::reopening::Attempts;
use super::replacement::decommissioned;
use super::{Node, OutDisk, Retry, ServingDisk, Slot};
use crate::disk::{
    Authorizer, Backend, ByteBudget, Found, NodeStore, OpenDisk, OpenFailure, Opener, Problem,
    Signer, file_system_id, inspect,
};
use crate::duplicate_node;
use crate::error::address_of;
use crate::ledger_watch::LedgerWatch;
use crate::limits::{DISKS_MAX, READS_IN_FLIGHT_MAX, WEIGHT_WITHOUT_SIZE};
use crate::node_folder::{Location, Locations, NodeFolder, Origin};
use crate::registrar::{NotRegistered, Registered, Registrar};
use crate::scrub::{DamageReporter, RETRY_PAUSE, Scrubber};
use crate::supervision::OwnNode;
use crate::tiered::Mover;
use crate::{
    DiskChangeError, DiskLocation, DiskSpec, MovingOptions, SameIdentity, StartError, StorageDeps,
    StorageOptions, WhenAbsent,
};

/// Opens the directory and the disks of the node and registers them. Waits for the ledger without a
/// time limit; the call can be dropped.
pub(crate) async fn start(
    options: StorageOptions,
    deps: StorageDeps,
) -> Result<Arc<Node>, StartError> {
    let (folder, entropy) = (options.folder.clone(), deps.entropy.clone());
    let opened = tokio::task::spawn_blocking(move || {
        let folder = NodeFolder::open(&folder, &*entropy)?;
        let locations = folder.locations()?;
        Ok((folder, locations))
    });
    let (mut folder, locations) = opened.await.expect("opening the folder does not panic")?;
    let file = folder.checkpoint_file();
    let ledger_watch = LedgerWatch::open(deps.ledger.clone(), file.clone());
    let ledger_watch = Arc::new(ledger_watch.map_err(StartError::io("read", &file))?);
    let specs = specs(&options, &locations)?;
    let opener = Opener {
        local: options.local.clone(),
        entropy: deps.entropy.clone(),
        clock: deps.clock.clone(),
    };
    let actor = Actor { name: options.name.clone(), ..Actor::system() };
    let registrar = Registrar::new(deps.ledger.clone(), deps.entropy.clone(), actor.clone());
    let rejected = |error| node_rejected(&options.name, error);
    let origin = registrar.cluster_origin().await.map_err(rejected)?;
    let map = registrar.newest_map(&*deps.cluster, &options.name).await.map_err(rejected)?;
    let node_id = identify(&options, &deps, &map, &mut folder).await?;
    let admission =
        Admission { origin: &origin, node_id, configured: &options.disks, map, locations };
    let opened = open_all(&opener, &specs, &admission).await?;
    let locations = admission.locations;

    let run = RunId(deps.entropy.array());
    let signer = Arc::new(Signer::new(&deps.entropy.array()));
    let registered = match registrar.node(&options, node_id, run, signer.public_key()).await {
        Ok(registered) => registered,
        Err(error) => {
            close_all(&opened).await;
            return Err(rejected(error));
        }
    };
    tracing::info!(node = options.name, id = %folder.node_id(), %run, "node registered");
    // The first status must have the alarm. The node checks again if this fails.
    let _ = ledger_watch.check().await;

    let node = Arc::new(Node {
        own: OwnNode { node_id: folder.node_id(), run, registered },
        origin,
        run,
        registrar,
        signer,
        opener,
        authorizer: Authorizer::new(
            deps.ledger.clone(),
            Arc::downgrade(&deps.cluster),
            deps.clock.clone(),
        )
        .watched_by(ledger_watch.clone()),
        ledger_watch,
        reporter: DamageReporter {
            ledger: deps.ledger.clone(),
            entropy: deps.entropy.clone(),
            actor,
        },
        budget: ByteBudget::new(options.in_flight_bytes_max),
        reads: Semaphore::new(READS_IN_FLIGHT_MAX),
        slots: RwLock::new(Vec::new()),
        retired: Mutex::default(),
        locations: Arc::new(tokio::sync::Mutex::new(locations)),
        attempts: Mutex::default(),
        changing: tokio::sync::Mutex::default(),
        stopping: watch::Sender::new(false),
        last_failed_refresh: tokio::sync::Mutex::new(None),
        stores: watch::Sender::new(Vec::new()),
        failure: watch::Sender::new(None),
        folder,
        options,
        deps,
    });
    let is_vacant = |it: &&Opened| it.disk.is_err() && it.found == Some(Found::Nothing);
    let vacant: Vec<_> =
        opened.iter().filter(is_vacant).map(|it| it.spec.location.text()).collect();
    // A new cluster plans its placement groups as soon as each node has a disk. A slower disk would
    // get its slots only by rebalancing, so no disk is registered before all are claimed.
    let claims = join_all(opened.iter().map(|it| node.claim_opened(it))).await;
    let taking =
        opened.into_iter().zip(claims).map(|(it, claim)| node.take_into_service(it, claim));
    let slots = join_all(taking).await;
    *node.slots.write() = slots;
    node.follow_moved_disks().await;
    // The node and its callers find the disks only after they have read a map that contains them.
    if let Err(error) = node.deps.cluster.refresh().await {
        tracing::warn!(%error, "cannot refresh the cluster map; retrying later");
    }
    // Whether an empty directory replaces a disk depends on the other disks.
    join_all(vacant.iter().map(|it| async { node.reopen(it, &mut Attempts::default()).await }))
        .await;
    node.publish();
    Ok(node)
}

/// The configured disks, and those that were added at runtime.
fn specs(options: &StorageOptions, locations: &Locations) -> Result<Vec<DiskSpec>, StartError> {
    let mut specs = options.disks.clone();
    for added in locations.added() {
        if specs.iter().all(|spec| spec.location.text() != added.location) {
            specs.push(added_spec(&added.location));
        }
    }
    match specs.len() {
        given if given > DISKS_MAX => Err(StartError::TooManyDisks { given, limit: DISKS_MAX }),
        _ => Ok(specs),
    }
}

/// The options of an added disk. Its name is the last part of its path.
pub(super) fn added_spec(folder: &str) -> DiskSpec {
    let last = folder.rsplit('/').find(|part| !part.is_empty()).unwrap_or(folder);
    let name: String = last.chars().filter(|char| !char.is_control()).take(16).collect();
    let location = DiskLocation::Folder(folder.into());
    DiskSpec { name, location, weight: None, absent: WhenAbsent::Reject }
}

/// The result of opening a location.
struct Opened {
    spec: DiskSpec,
    /// `None` if the location cannot be read.
    found: Option<Found>,
    /// The disk that should be there.
    expected: Option<DiskId>,
    disk: Result<OpenDisk, OpenFailure>,
}

async fn open_all(
    opener: &Opener,
    specs: &[DiskSpec],
    admission: &Admission<'_>,
) -> Result<Vec<Opened>, StartError> {
    let all = &join_all(specs.iter().map(|spec| inspect(&spec.location))).await;
    let opening = specs.iter().zip(all).enumerate().map(|(number, (spec, found))| async move {
        let admitted = check_original(number, specs, all, admission)
            .and_then(|()| admission.admit(spec, &found.clone()?));
        let (spec, disk) = match admitted {
            Ok((spec, expected)) => (spec.clone(), opener.open(&spec, &expected).await),
            Err(failure) => (spec.clone(), Err(failure)),
        };
        Opened { found: found.clone().ok(), expected: admission.predecessor(&spec), spec, disk }
    });
    let opened = join_all(opening).await;
    let fatal = opened.iter().find_map(|Opened { spec, disk, .. }| match disk {
        Err(failure) if failure.problem == Problem::Misconfigured => Some(StartError::Disk {
            disk: format!("{} ({})", spec.name, spec.location.text()),
            reason: failure.reason.clone(),
            kind: failure.kind,
        }),
        _ => None,
    });
    if let Some(error) = fatal {
        close_all(&opened).await;
        return Err(error);
    }
    Ok(opened)
}

/// If several locations contain the same disk, accepts only the one with the highest generation, and
/// among those the one where the disk was before.
fn check_original(
    number: usize,
    specs: &[DiskSpec],
    all: &[Result<Found, OpenFailure>],
    admission: &Admission<'_>,
) -> Result<(), OpenFailure> {
    let Ok(Found::Disk(own)) = &all[number] else { return Ok(()) };
    let ranks = all.iter().enumerate().filter_map(|(other, found)| match found {
        Ok(Found::Disk(it)) if it.id == own.id => {
            Some((it.generation, admission.recorded(&specs[other]) == Some(it.id), Reverse(other)))
        }
        _ => None,
    });
    match ranks.max() {
        Some((.., Reverse(best))) if best != number => {
            Err(admission::copy(own.id, &specs[best].location.text()))
        }
        _ => Ok(()),
    }
}

async fn close_all(opened: &[Opened]) {
    join_all(opened.iter().flat_map(|it| &it.disk).map(|disk| disk.backend.close())).await;
}

/// Returns the ID of the node, unless another process with that ID runs at another address.
async fn identify(
    options: &StorageOptions,
    deps: &StorageDeps,
    map: &ClusterMap,
    folder: &mut NodeFolder,
) -> Result<NodeId, StartError> {
    let StorageOptions { name, endpoint, .. } = options;
    // A node that has lost its directory continues under the identity of its name and address.
    // Another address could be a second machine that was given the name by mistake.
    let named = || {
        map.nodes
            .iter()
            .find(|it| it.name == *name && it.endpoint == *endpoint && !endpoint.is_empty())
    };
    let node_id =
        map.node(folder.node_id()).or_else(named).map_or(folder.node_id(), |it| it.node_id);
    if let Some(other) = duplicate_node::running(map, node_id, endpoint, &deps.peers).await {
        return Err(StartError::SameIdentity(Box::new(SameIdentity {
            node_id,
            name: name.clone(),
            endpoint: address_of(endpoint),
            folder: options.folder.clone(),
            other_name: other.name,
            other_endpoint: other.endpoint,
            other_run: other.run,
        })));
    }
    if node_id != folder.node_id() {
        tracing::warn!(node = name, id = %node_id, "new directory; continuing as the known node");
        folder.adopt(node_id)?;
    }
    Ok(node_id)
}

impl Node {
    async fn claim_opened(
        &self,
        Opened { spec, disk, .. }: &Opened,
    ) -> Result<DiskClaim, DiskChangeError> {
        match disk {
            Ok(disk) => self.claim_disk(spec, &disk.backend).await,
            Err(failure) => Err(DiskChangeError::open(spec)(failure.clone())),
        }
    }

    /// Registers an open disk and puts it into service.
    async fn take_into_service(
        &self,
        Opened { spec, found, expected, disk }: Opened,
        claim: Result<DiskClaim, DiskChangeError>,
    ) -> Slot {
        let location = spec.location.text();
        let (disk_id, error) = match disk {
            Err(failure) => (expected, DiskChangeError::open(&spec)(failure)),
            Ok(disk) => match ready(claim)
                .and_then(|it| self.register_claim(&spec, it, &disk.backend))
                .await
            {
                Ok(registered) => {
                    let serving = self.serve(disk, location, registered);
                    self.remember(&spec, &serving, Origin::Configured).await;
                    return Slot::Serving(serving);
                }
                Err(error) => {
                    disk.backend.close().await;
                    (Some(disk.backend.id()), error)
                }
            },
        };
        let (name, reason) = (format!("{} ({location})", spec.name), error.reason());
        tracing::error!(disk = name, reason, "disk is not put into service");
        let retry = Retry::after(&error, found.as_ref());
        Slot::Out(OutDisk { disk_id, name, location, reason, retry, failed_kind: None })
    }

    /// Records the cluster on a disk, unless the disk must stay out of it.
    async fn join_cluster(
        &self,
        spec: &DiskSpec,
        backend: &Arc<dyn Backend>,
    ) -> Result<(), OpenFailure> {
        let readmission = self.readmission(spec, backend.id()).await?;
        if readmission == Some(Readmission::Draining) && backend.status().await.shards == 0 {
            return Err(decommissioned(backend.id(), Problem::Rejected));
        }
        match backend.clone().join_cluster(self.origin.clone()).await {
            Ok(cluster) if cluster == self.origin => Ok(()),
            Ok(cluster) => Err(admission::foreign(backend.id(), &cluster, &self.origin)),
            Err(error) => Err(OpenFailure::unusable(ErrorKind::Unavailable, error.to_string())),
        }
    }

    pub(super) async fn register_disk(
        &self,
        spec: &DiskSpec,
        backend: &Arc<dyn Backend>,
    ) -> Result<Registered, DiskChangeError> {
        let claim = self.claim_disk(spec, backend).await?;
        self.register_claim(spec, claim, backend).await
    }

    async fn register_claim(
        &self,
        spec: &DiskSpec,
        claim: DiskClaim,
        backend: &Arc<dyn Backend>,
    ) -> Result<Registered, DiskChangeError> {
        let registered = self.registrar.disk(self.own.node_id, claim, backend).await;
        registered.map_err(|error| disk_rejected(spec, error))
    }

    /// Writes to a disk all that must precede its registration.
    async fn claim_disk(
        &self,
        spec: &DiskSpec,
        backend: &Arc<dyn Backend>,
    ) -> Result<DiskClaim, DiskChangeError> {
        self.join_cluster(spec, backend).await.map_err(DiskChangeError::open(spec))?;
        let weight = match spec.weight {
            Some(weight) => weight.max(1),
            None => match backend.status().await.total_bytes {
                0 => WEIGHT_WITHOUT_SIZE,
                bytes => u32::try_from(bytes >> 30).unwrap_or(u32::MAX).max(1),
            },
        };
        let map = self.deps.cluster.map();
        let claim = self.registrar.claim(&spec.name, weight, backend, &map).await;
        claim.map_err(|error| disk_rejected(spec, error))
    }

    /// Creates the store of a registered disk and starts its background tasks.
    pub(super) fn serve(
        &self,
        disk: OpenDisk,
        location: String,
        registered: Registered,
    ) -> Arc<ServingDisk> {
        let Registered { generation, epoch } = registered;
        let store = Arc::new(NodeStore::new(
            disk.backend,
            generation,
            self.options.health,
            self.budget.clone(),
            self.authorizer.clone(),
            self.signer.clone(),
        ));
        let scrubber = Scrubber {
            disk_id: store.disk_id(),
            kind: store.kind(),
            store: store.clone(),
            reporter: self.reporter.clone(),
            clock: self.deps.clock.clone(),
            file: self.folder.scrub_file(store.disk_id()),
            retry_pause: RETRY_PAUSE,
        };
        let (name, id) = (store.name(), store.disk_id());
        tracing::info!(disk = name, %id, %generation, read_only = store.is_read_only, "disk in service");
        let scrub = scrubber.start(self.options.scrub);
        let MovingOptions { bytes_per_second, pause } = self.options.moving;
        let mover = disk.tiered.filter(|_| !store.is_read_only).map(|store| {
            let (ledger, authorizer) = (self.deps.ledger.clone(), self.authorizer.clone());
            Mover { store, ledger, authorizer, bytes_per_second, pause }.start()
        });
        ServingDisk::new(store, scrub, mover, location, epoch)
    }

    /// Records the location of a disk. Without the record, the next start cannot detect a swapped
    /// disk.
    pub(super) async fn remember(&self, spec: &DiskSpec, disk: &ServingDisk, origin: Origin) {
        let mut mount = None;
        if let Some(folder) = spec.location.folder().map(ToOwned::to_owned) {
            mount = self.mount_of(&folder).await.ok();
            if let Ok(Some(id)) = tokio::task::spawn_blocking(move || file_system_id(&folder)).await
            {
                disk.file_system.get_or_init(|| id);
            }
        }
        let mut locations = self.locations.clone().lock_owned().await;
        let disk_id = disk.store.disk_id();
        let location = spec.location.text();
        let origin = locations.at(&location).map_or(origin, |known| known.origin);
        let mount = mount.or_else(|| Some(locations.at(&location)?.mount.clone()));
        let cold = spec.location.cold_text().map(|location| (location, Origin::Configured, None));
        let saving = tokio::task::spawn_blocking(move || {
            let mut all = [(location, origin, mount)].into_iter().chain(cold);
            all.try_for_each(|(location, origin, mount)| {
                locations.record(Location {
                    location,
                    disk_id,
                    origin,
                    mount: mount.unwrap_or_default(),
                })
            })
        });
        if let Err(error) = saving.await.expect("recording a location does not panic") {
            let disk = disk.store.name();
            tracing::warn!(disk, %error, "cannot record the location of the disk");
        }
    }
}

fn disk_rejected(spec: &DiskSpec, error: NotRegistered) -> DiskChangeError {
    let location = spec.location.text();
    match error {
        NotRegistered::Ledger(LedgerError::Rejected(rejection)) => {
            DiskChangeError::Rejected { location, rejection }
        }
        NotRegistered::Ledger(error) => {
            DiskChangeError::Ledger { location, reason: error.to_string() }
        }
        NotRegistered::Opening(error) => {
            let failure = OpenFailure::unusable(ErrorKind::Unavailable, error.to_string());
            DiskChangeError::Open { location, failure }
        }
    }
}

fn node_rejected(name: &str, error: NotRegistered) -> StartError {
    match error {
        NotRegistered::Ledger(LedgerError::Rejected(rejection)) => {
            StartError::Rejected { name: name.to_owned(), rejection }
        }
        error => StartError::Ledger { reason: error.to_string() },
    }
}
