use std::collections::HashMap;
use std::sync::Arc;

use custos_core::{Actor, DiskId, Epoch, ErrorKind, RunId};
use custos_ports::{LedgerError, ShardStore};
use futures::future::join_all;
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Semaphore, watch};

use super::{Node, OutDisk, Retry, ServingDisk, Slot};
use crate::disk::{
    Authorizer, Backend, ByteBudget, Expected, NodeStore, OpenDisk, OpenFailure, Opener, Problem,
    Signer, mount_point,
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
    DiskLocation, DiskSpec, MovingOptions, SameIdentity, StartError, StorageDeps, StorageOptions,
    WhenAbsent,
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
    let opened = open_all(&opener, &specs, &locations).await?;

    let actor = Actor { name: options.name.clone(), ..Actor::system() };
    let registrar = Registrar::new(deps.ledger.clone(), deps.entropy.clone(), actor.clone());
    let run = RunId(deps.entropy.array());
    let signer = Arc::new(Signer::new(&deps.entropy.array()));
    let registered = match register(&registrar, &options, &deps, &mut folder, run, &signer).await {
        Ok(registered) => registered,
        Err(error) => {
            close_all(&opened).await;
            return Err(error);
        }
    };
    tracing::info!(node = options.name, id = %folder.node_id(), %run, "node registered");
    // The first status must have the alarm. The node checks again if this fails.
    let _ = ledger_watch.check().await;

    let node = Arc::new(Node {
        own: OwnNode { node_id: folder.node_id(), run, registered },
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
        changing: tokio::sync::Mutex::default(),
        stopping: watch::Sender::new(false),
        last_failed_refresh: tokio::sync::Mutex::new(None),
        stores: watch::Sender::new(Vec::new()),
        failure: watch::Sender::new(None),
        folder,
        options,
        deps,
    });
    // The node and its callers find the disks only after they have read a map that contains them.
    let taking =
        specs.iter().zip(opened).map(|(spec, opened)| node.take_into_service(spec, opened));
    let slots = join_all(taking).await;
    *node.slots.write() = slots;
    if let Err(error) = node.deps.cluster.refresh().await {
        tracing::warn!(%error, "cannot refresh the cluster map; retrying later");
    }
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

/// An open disk, or the failure with the expected disk ID.
type Opened = Result<OpenDisk, (Option<DiskId>, OpenFailure)>;

/// What the node has recorded for a location.
pub(super) fn expected(spec: &DiskSpec, locations: &Locations) -> Expected {
    let location = spec.location.text();
    let disk_id = locations.at(&location).map(|location| location.disk_id);
    let cold_location =
        disk_id.and_then(|id| locations.cold_location(id, &location)).map(str::to_owned);
    let mount_point = locations.at(&location).and_then(|it| it.mount_point.clone());
    Expected { disk_id, cold_location, mount_point }
}

async fn open_all(
    opener: &Opener,
    specs: &[DiskSpec],
    locations: &Locations,
) -> Result<Vec<Opened>, StartError> {
    let opening = specs.iter().map(|spec| {
        let expected = expected(spec, locations);
        async move {
            let opened = opener.open(spec, &expected).await;
            opened.map_err(|failure| (expected.disk_id, failure))
        }
    });
    let mut opened: Vec<Opened> = join_all(opening).await;
    let fatal = specs.iter().zip(&opened).find_map(|(spec, opened)| match opened {
        Err((_, failure)) if failure.problem == Problem::Misconfigured => Some(StartError::Disk {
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
    reject_copies(specs, &mut opened).await;
    Ok(opened)
}

async fn close_all(opened: &[Opened]) {
    join_all(opened.iter().flatten().map(|disk| disk.backend.close())).await;
}

/// Registers the node, unless another process with the same identity runs at another address.
async fn register(
    registrar: &Registrar,
    options: &StorageOptions,
    deps: &StorageDeps,
    folder: &mut NodeFolder,
    run: RunId,
    signer: &Signer,
) -> Result<Epoch, StartError> {
    let StorageOptions { name, endpoint, .. } = options;
    let rejected = |error| node_rejected(name, error);
    let map = registrar.newest_map(&*deps.cluster, name).await.map_err(rejected)?;
    // A node that has lost its directory continues under the identity of its name and address.
    // Another address could be a second machine that was given the name by mistake.
    let named = || {
        map.nodes
            .iter()
            .find(|it| it.name == *name && it.endpoint == *endpoint && !endpoint.is_empty())
    };
    let node_id =
        map.node(folder.node_id()).or_else(named).map_or(folder.node_id(), |it| it.node_id);
    if let Some(other) = duplicate_node::running(&map, node_id, endpoint, &deps.peers).await {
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
    registrar.node(options, node_id, run, signer.public_key()).await.map_err(rejected)
}

/// If several locations contain the same disk, keeps the one with the highest generation.
async fn reject_copies(specs: &[DiskSpec], opened: &mut [Opened]) {
    let mut newest: HashMap<DiskId, usize> = HashMap::new();
    for number in 0..opened.len() {
        let Ok(disk) = &opened[number] else { continue };
        let id = disk.backend.id();
        let Some(other) = newest.insert(id, number) else { continue };
        let generation =
            |number: usize| opened[number].as_ref().ok().map(|disk| disk.backend.generation());
        let (keeps, copy) = match generation(number) > generation(other) {
            true => (number, other),
            false => (other, number),
        };
        newest.insert(id, keeps);
        let failure = OpenFailure {
            reason: format!(
                "it contains disk {id}, which is also at {}: one of the two is a copy; remove the \
                 copy",
                specs[keeps].location.text()
            ),
            kind: ErrorKind::Integrity,
            problem: Problem::Unusable,
        };
        // The ID belongs to the other location.
        if let Ok(disk) = std::mem::replace(&mut opened[copy], Err((None, failure))) {
            disk.backend.close().await;
        }
    }
}

impl Node {
    /// Registers an open disk and puts it into service.
    async fn take_into_service(&self, spec: &DiskSpec, opened: Opened) -> Slot {
        let location = spec.location.text();
        let name = format!("{} ({location})", spec.name);
        let out = |disk_id: Option<DiskId>, reason: String, retry: Retry| {
            tracing::error!(disk = name, reason, "disk is not put into service");
            let (name, location) = (name.clone(), location.clone());
            Slot::Out(OutDisk { disk_id, name, location, reason, retry })
        };
        let disk = match opened {
            Ok(disk) => disk,
            Err((disk_id, failure)) => {
                let retry = match failure.kind {
                    ErrorKind::Unavailable => Retry::Later,
                    _ => Retry::Never,
                };
                return out(disk_id, failure.reason, retry);
            }
        };
        match self.register_disk(spec, &disk.backend).await {
            Ok(registered) => {
                let serving = self.serve(disk, location.clone(), registered);
                self.remember(spec, &serving, Origin::Configured).await;
                Slot::Serving(serving)
            }
            Err(error) => {
                disk.backend.close().await;
                out(Some(disk.backend.id()), error.to_string(), Retry::Never)
            }
        }
    }

    pub(super) async fn register_disk(
        &self,
        spec: &DiskSpec,
        backend: &Arc<dyn Backend>,
    ) -> Result<Registered, NotRegistered> {
        let weight = match spec.weight {
            Some(weight) => weight.max(1),
            None => match backend.status().await.total_bytes {
                0 => WEIGHT_WITHOUT_SIZE,
                bytes => u32::try_from(bytes >> 30).unwrap_or(u32::MAX).max(1),
            },
        };
        self.registrar.disk(self.own.node_id, &spec.name, weight, backend).await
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
        tracing::info!(disk = name, %id, %generation, "disk in service");
        let scrub = scrubber.start(self.options.scrub);
        let MovingOptions { bytes_per_second, pause } = self.options.moving;
        let mover = disk.tiered.map(|store| {
            let (ledger, authorizer) = (self.deps.ledger.clone(), self.authorizer.clone());
            Mover { store, ledger, authorizer, bytes_per_second, pause }.start()
        });
        ServingDisk::new(store, scrub, mover, location, epoch)
    }

    /// Records the location of a disk. Without the record, the next start cannot detect a swapped
    /// disk.
    pub(super) async fn remember(&self, spec: &DiskSpec, disk: &ServingDisk, origin: Origin) {
        let mut locations = self.locations.clone().lock_owned().await;
        let disk_id = disk.store.disk_id();
        let location = spec.location.text();
        let origin = locations.at(&location).map_or(origin, |known| known.origin);
        let cold = spec.location.cold_text().map(|location| (location, Origin::Configured));
        let saving = tokio::task::spawn_blocking(move || {
            let mut all = [(location, origin)].into_iter().chain(cold);
            all.try_for_each(|(location, origin)| {
                let mount_point = mount_point(location.as_ref());
                locations.record(Location { location, disk_id, origin, mount_point })
            })
        });
        if let Err(error) = saving.await.expect("recording a location does not panic") {
            let disk = disk.store.name();
            tracing::warn!(disk, %error, "cannot record the location of the disk");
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
