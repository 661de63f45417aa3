//! Opens the state directory, and runs the parts of the agent.

use std::{
    collections::HashMap,
    fs,
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    time::Duration,
};

use custos_core::{station::ProblemKind, text};
use custos_fsutil::{
    DirectoryLock, Readers, portable::create_private_directory, read_small, write_atomically,
};
use custos_gateway_client::{Client, ClientConfig};
use custos_verify::key_set::KeySet;
use parking_lot::Mutex;
use serde::Serialize;
use tokio::sync::{Mutex as AsyncMutex, OnceCell};

use crate::{
    Config, StationError, axis, blocking,
    board::{Board, CameraState},
    config::read_text,
    content::random_bytes,
    disks, health,
    journal::{Entry, FileKey, Journal},
    link::Link,
    page,
    profile::Profiles,
    receipts::KEY_FILE,
    renewal, sources,
    spool::{self, Spool},
    zones::KnownZones,
};

/// How long the agent runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    /// Until its future is dropped.
    Stopped,
    /// Until it has done what it can for the files that are there. It listens on no port.
    Idle,
}

/// What a run has done.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Summary {
    /// Files for which it has obtained a receipt.
    pub sealed: u64,
    /// Files that it has deleted.
    pub deleted: u64,
}

/// What all parts of the agent share.
pub(crate) struct Station {
    /// The name in its certificate.
    pub(crate) name: String,
    pub(crate) config: Config,
    /// As it was read at the start.
    pub(crate) configured_client: ClientConfig,
    /// A renewal replaces them.
    pub(crate) connections: Mutex<Connections>,
    pub(crate) link: Arc<Link>,
    pub(crate) board: Board,
    pub(crate) journal: Journal,
    pub(crate) spool: Option<Arc<Spool>>,
    pub(crate) keys: OnceCell<KeySet>,
    pub(crate) zones: AsyncMutex<KnownZones>,
    /// Held during a health report. The ledger keeps the one that arrives last.
    pub(crate) reporting: AsyncMutex<()>,
    /// Makes the upload keys of this station its own.
    pub(crate) salt: [u8; 32],
    pub(crate) key_locks: Mutex<HashMap<[u8; 32], Weak<AsyncMutex<()>>>>,
    _lock: DirectoryLock,
}

/// The clients with one certificate.
pub(crate) struct Connections {
    config: ClientConfig,
    calls: Arc<Client>,
    /// Uploads that wait for a buffer of the gateway would fill the window of a single connection,
    /// and stall the others. Each transfer holds a reference to its connection.
    transfers: Vec<Arc<Client>>,
}

impl Connections {
    pub(crate) fn open(config: ClientConfig, jobs: usize) -> Result<Self, StationError> {
        let calls = Arc::new(Client::connect(&config)?.connect_for(Duration::from_secs(1)));
        let transfers = (0..2 * jobs).map(|_| Client::connect(&config).map(Arc::new));
        Ok(Self { calls, transfers: transfers.collect::<Result<_, _>>()?, config })
    }
}

/// Runs a station agent. It can be dropped or killed at any moment.
///
/// # Errors
/// The configuration or the state directory cannot be used. With [`Until::Idle`], also if files are
/// left unfinished.
pub async fn run(
    config: Config,
    client: ClientConfig,
    until: Until,
) -> Result<Summary, StationError> {
    if !config.has_sources() {
        let reason = "has no source; add [[folder]], [[disk]] or [axis]";
        return Err(StationError::config(&config.path, reason));
    }
    let station = Arc::new(Station::open(config, client)?);
    let _running = Running::mark(&station)?;
    if until == Until::Idle {
        renewal::renew(&station).await;
    }
    let work = async {
        let ended = match until {
            Until::Idle => work_once(&station).await,
            Until::Stopped => work_on(&station).await,
        };
        health::report(&station).await;
        ended
    };
    let ended = tokio::select! {
        ended = work => ended,
        () = health::keep_reporting(&station) => Ok(()),
    };
    let board = station.board.snapshot();
    ended.map(|()| Summary { sealed: board.sealed, deleted: board.deleted })
}

async fn work_on(station: &Arc<Station>) -> Result<(), StationError> {
    let listener = page::listen(station.config.status).await?;
    let drain = async {
        loop {
            spool::drain(station).await;
            tokio::time::sleep(sources::POLL).await;
        }
    };
    let axis = async {
        match station.config.axis.clone() {
            Some(config) => axis::serve(station.clone(), config).await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        ended = axis => ended,
        () = renewal::keep_renewing(station) => Ok(()),
        ended = page::serve(listener, station.clone()) => ended,
        ((), ended) = futures::future::join(sources::serve(station, Until::Stopped), drain) => ended,
    }
}

async fn work_once(station: &Arc<Station>) -> Result<(), StationError> {
    spool::drain(station).await;
    sources::serve(station, Until::Idle).await;
    if station.spool.as_ref().is_some_and(|it| it.backlog().files > 0)
        && station.link.check_open().is_ok()
    {
        spool::drain(station).await;
        sources::serve(station, Until::Idle).await;
    }
    let (board, waiting) = (station.board.snapshot(), health::compose(station).waiting_files);
    let faults = [
        ProblemKind::Unreadable,
        ProblemKind::MountFailed,
        ProblemKind::CardReadOnly,
        ProblemKind::NotDeleted,
    ];
    let shared = station.clone();
    let has_strays = crate::blocking(move || sources::has_stray_footage(&shared)).await;
    if waiting == 0
        && !has_strays
        && board.cameras.iter().all(|it| it.state == CameraState::Finished)
        && !board.problems.iter().any(|it| faults.contains(&it.kind))
    {
        return Ok(());
    }
    let cause = station.link.check_open().err().map(|it| it.to_string());
    let cause = cause.unwrap_or_else(|| "see the warnings".to_owned());
    let [sealed, deleted, waiting] = [board.sealed, board.deleted, waiting].map(text::grouped);
    Err(StationError::Unfinished(format!(
        "{sealed} sealed, {deleted} deleted, {waiting} waiting; {cause}"
    )))
}

impl Station {
    fn open(config: Config, client_config: ClientConfig) -> Result<Self, StationError> {
        let (state, board) = (&config.state, Board::default());
        let lock = lock_directory(state)?;
        let key_file = config.keys.clone().or(Some(state.join(KEY_FILE)).filter(|it| it.exists()));
        let keys = key_file.map(|path| {
            KeySet::parse(&read_text(&path)?.replace('\r', "")).map_err(|error| {
                StationError::config(&path, format!("{error}; write it with `custos log keys`"))
            })
        });
        let journal = state.join("journal");
        let spool = config.spool.as_ref().map(|it| Spool::open(it, &config, &board));
        let current = renewal::with_gateways(&client_config, &renewal::known_addresses(&config));
        Ok(Self {
            name: common_name(&client_config.certificate_pem).unwrap_or_default(),
            connections: Mutex::new(Connections::open(current, config.jobs)?),
            configured_client: client_config,
            link: Arc::new(Link::new(&config)),
            journal: Journal::open(&journal).map_err(StationError::file(&journal))?,
            spool: spool.transpose()?.map(Arc::new),
            keys: OnceCell::new_with(keys.transpose()?),
            zones: AsyncMutex::new(KnownZones::load(state)),
            reporting: AsyncMutex::default(),
            salt: random_file(&state.join("salt"))?,
            key_locks: Mutex::default(),
            _lock: lock,
            board,
            config,
        })
    }

    /// Returns the client for calls without content.
    pub(crate) fn client(&self) -> Arc<Client> {
        self.connections.lock().calls.clone()
    }

    pub(crate) fn client_config(&self) -> ClientConfig {
        self.connections.lock().config.clone()
    }

    /// Returns the connection that has the fewest transfers of content.
    pub(crate) fn connection(&self) -> Arc<Client> {
        let connections = self.connections.lock();
        connections
            .transfers
            .iter()
            .min_by_key(|it| Arc::strong_count(it))
            .expect("has jobs")
            .clone()
    }

    pub(crate) fn profiles(&self, name: Option<&str>) -> Profiles {
        let profiles = Profiles::select(&self.config.profiles, name);
        profiles.expect("the configuration was checked").in_zone(self.config.zone.as_ref())
    }

    /// Shows a failure in the log, on the status page and in the health reports.
    pub(crate) fn report(&self, subject: &str, error: &StationError) {
        self.board.report(error.problem(), subject, error);
    }

    pub(crate) fn resolved(&self, subject: &str) {
        self.board.resolve_all(subject);
    }

    /// After a failed connection, no file is tried until a health report has arrived.
    pub(crate) fn noted(&self, error: StationError) -> StationError {
        if matches!(error, StationError::Client(_)) && error.is_of_link() {
            self.link.set_online(false);
            self.report(health::CLUSTER, &error);
        }
        if matches!(&error, StationError::Client(it) if it.field() == Some("quota")) {
            self.link.note_quota();
        }
        error
    }

    pub(crate) async fn remember(
        self: &Arc<Self>,
        key: FileKey,
        entry: Entry,
    ) -> Result<(), StationError> {
        let this = self.clone();
        let set = blocking(move || this.journal.set(key, Some(&entry))).await;
        set.map_err(StationError::file(&self.journal.path))
    }
}

fn common_name(certificate_pem: &[u8]) -> Option<String> {
    let (_, pem) = x509_parser::pem::parse_x509_pem(certificate_pem).ok()?;
    Some(pem.parse_x509().ok()?.subject().iter_common_name().next()?.as_str().ok()?.to_owned())
}

/// A file in the state directory that only a crash leaves behind.
struct Running {
    state: PathBuf,
}

impl Running {
    const FILE: &str = "running";

    fn mark(station: &Station) -> Result<Self, StationError> {
        let state = station.config.state.clone();
        let path = state.join(Self::FILE);
        if path.exists() {
            let detail = "was ended by a power failure or a crash, and continues its work";
            station.board.report(ProblemKind::Interrupted, "agent", detail);
        }
        disks::detach_all(&state);
        write_atomically(&path, b"", Readers::OwnerOnly).map_err(StationError::file(&path))?;
        Ok(Self { state })
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        disks::detach_all(&self.state);
        if !std::thread::panicking() {
            // If it stays, the next start only reports an interruption.
            let _stays = fs::remove_file(self.state.join(Self::FILE));
        }
    }
}

/// Creates a private directory if it is missing, and keeps other agents out of it.
pub(crate) fn lock_directory(path: &Path) -> Result<DirectoryLock, StationError> {
    let created = create_private_directory(path);
    let lock = created.and_then(|()| DirectoryLock::try_acquire(path));
    lock.map_err(|it| {
        StationError::config(path, format!("the agent cannot keep its files here: {it}"))
    })?
    .ok_or_else(|| StationError::config(path, "is in use as the state or spool of a station agent"))
}

/// Returns the 32 bytes of a file, which is created with random ones if it is missing.
pub(crate) fn random_file(path: &Path) -> Result<[u8; 32], StationError> {
    let Some(bytes) = read_small(path).map_err(StationError::file(path))? else {
        let bytes = random_bytes();
        write_atomically(path, &bytes, Readers::OwnerOnly).map_err(StationError::file(path))?;
        return Ok(bytes);
    };
    let len = bytes.len();
    bytes
        .try_into()
        .map_err(|_| StationError::config(path, format!("has {len} bytes; must have 32")))
}
