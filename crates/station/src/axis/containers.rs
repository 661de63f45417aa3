//! What a controller has sent besides content: one JSON file for each container.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use custos_core::{EvidenceId, Timestamp};
use custos_fsutil::{Readers, create_directory, write_atomically};
use serde::{Deserialize, Serialize};
use tokio::{sync::Mutex, task::spawn_blocking};

use super::{description::Description, metadata::Metadata, refusal::Refusal};
use crate::StationError;

pub(super) const SYSTEM: &str = "System";
pub(super) const USERS: &str = "Users";
pub(super) const DEVICES: &str = "Devices";
const OBJECTS_MAX: usize = 10_000;

/// Whether the objects of a container have only metadata. Such a container always exists, and any
/// other is a recording.
pub(super) fn is_register(name: &str) -> bool {
    [SYSTEM, USERS, DEVICES].contains(&name)
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Container {
    pub(super) name: String,
    pub(super) metadata: Metadata,
    /// What was acknowledged last under each name.
    pub(super) objects: BTreeMap<String, Object>,
    /// Each content that has arrived, by its upload key.
    pub(super) deliveries: BTreeMap<String, Delivery>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Object {
    pub(super) metadata: Metadata,
    pub(super) size: u64,
    pub(super) md5: String,
    pub(super) stored_at: Timestamp,
}

/// It is stored before the upload, so that each attempt has the same description.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Delivery {
    pub(super) name: String,
    pub(super) blake3: String,
    pub(super) description: Description,
    /// Set when the receipt is verified.
    pub(super) evidence_id: Option<EvidenceId>,
}

pub(super) struct Containers {
    directory: PathBuf,
    writing: Mutex<()>,
}

impl Containers {
    pub(super) fn open(directory: PathBuf) -> Result<Self, StationError> {
        create_directory(&directory).map_err(StationError::file(&directory))?;
        Ok(Self { directory, writing: Mutex::default() })
    }

    pub(super) async fn get(&self, name: &str) -> Result<Container, Refusal> {
        let read = |path: &Path| match fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            bytes => Ok(Some(serde_json::from_slice(&bytes?)?)),
        };
        let stored = self.with_file(name, read).await?;
        stored.or_else(|| is_register(name).then(|| empty(name))).ok_or(Refusal::NotFound)
    }

    /// Returns the metadata of a user or device; none if it is unknown.
    pub(super) async fn entry(
        &self,
        register: &str,
        name: Option<&str>,
    ) -> Result<Metadata, Refusal> {
        let objects = self.get(register).await?.objects;
        let found =
            objects.into_iter().find(|it| name.is_some_and(|name| it.0.eq_ignore_ascii_case(name)));
        Ok(found.map(|(_, it)| it.metadata).unwrap_or_default())
    }

    /// Changes a container durably. Creates it if it does not exist.
    pub(super) async fn update<T>(
        &self,
        name: &str,
        change: impl FnOnce(&mut Container) -> Result<T, Refusal>,
    ) -> Result<T, Refusal> {
        let _writing = self.writing.lock().await;
        let mut container = match self.get(name).await {
            Err(Refusal::NotFound) => empty(name),
            found => found?,
        };
        let result = change(&mut container)?;
        if container.objects.len().max(container.deliveries.len()) > OBJECTS_MAX {
            return Err(Refusal::Invalid("a container can have at most 10,000 objects"));
        }
        let write = move |path: &Path| {
            write_atomically(path, &serde_json::to_vec(&container)?, Readers::OwnerOnly)
        };
        self.with_file(name, write).await?;
        Ok(result)
    }

    /// The file is named by a hash, because the controller chooses the name of a container.
    async fn with_file<T: Send + 'static>(
        &self,
        name: &str,
        work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
    ) -> Result<T, StationError> {
        let path = self.directory.join(format!("{}.json", blake3::hash(name.as_bytes())));
        let done = spawn_blocking(move || work(&path).map_err(StationError::file(&path)));
        done.await.expect("file access does not panic")
    }
}

fn empty(name: &str) -> Container {
    Container { name: name.to_owned(), ..Container::default() }
}
