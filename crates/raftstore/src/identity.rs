use std::{fs, io, path::Path};

use custos_core::LedgerMemberId;
use custos_rocksdb::Synced;
use serde::{Deserialize, Serialize};

use crate::{
    durable,
    error::{OpenError, StoreError},
};

/// Directory format that this release writes, and the newest that it reads.
const FORMAT_VERSION: u32 = 1;
const FILE_NAME: &str = "raftstore.json";

/// How far this node has come in joining its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Phase {
    New,
    /// The node waits for the leader of its group. Its log may be empty.
    Joining,
    /// The node takes part in the group. An empty log means that the log was lost.
    Member,
}

/// Contents of `raftstore.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    format_version: u32,
    node_id: u64,
    phase: Phase,
}

/// The field that all formats share.
#[derive(Deserialize)]
struct FormatOnly {
    format_version: u32,
}

impl Identity {
    pub(crate) fn new(node_id: LedgerMemberId, phase: Phase) -> Self {
        Self { format_version: FORMAT_VERSION, node_id: node_id.0, phase }
    }

    /// Reads the identity of `dir`, or creates one if the directory is empty.
    pub(crate) fn read_or_create(dir: &Path, node_id: LedgerMemberId) -> Result<Self, OpenError> {
        let expected = node_id.0;
        match Self::read(dir)? {
            Some(Self { node_id: found, .. }) if found != expected => {
                Err(OpenError::WrongNode { dir: dir.to_owned(), found, expected })
            }
            Some(identity) => Ok(identity),
            None => Self::create(dir, node_id),
        }
    }

    /// Reads the identity of `dir`. It has no checksum, so it is compared with the sync mark.
    pub(crate) fn check(dir: &Path, synced: Option<Synced>) -> Result<Option<Self>, OpenError> {
        let Some(Synced { owner, .. }) = synced else { return Self::read(dir) };
        let reason = match Self::read(dir) {
            Ok(None) => "it is missing".to_owned(),
            Ok(Some(Self { node_id, .. })) if node_id != owner => {
                format!("it names node {node_id}, but the log is that of node {owner}")
            }
            // One flipped bit. A real format with such a number must change the sync mark too.
            Err(OpenError::NewerFormat { found: found @ (3 | 5 | 9), .. }) => {
                format!("it names format {found}, but the log has format {FORMAT_VERSION}")
            }
            read => return read,
        };
        Err(OpenError::DamagedIdentity { path: dir.join(FILE_NAME), reason })
    }

    fn read(dir: &Path) -> Result<Option<Self>, OpenError> {
        let path = dir.join(FILE_NAME);
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(StoreError::io("read", &path)(error).into()),
        };
        let damaged = |error: serde_json::Error| OpenError::DamagedIdentity {
            path: path.clone(),
            reason: error.to_string(),
        };
        // The version comes first: the other fields of a newer file may differ.
        let FormatOnly { format_version: found } =
            serde_json::from_slice(&bytes).map_err(damaged)?;
        if found > FORMAT_VERSION {
            return Err(OpenError::NewerFormat { path, found, supported: FORMAT_VERSION });
        }
        serde_json::from_slice(&bytes).map(Some).map_err(damaged)
    }

    fn create(dir: &Path, node_id: LedgerMemberId) -> Result<Self, OpenError> {
        // The identity is written right after the lock file. A directory with other files but no
        // identity is not a raftstore, or has lost its identity.
        let other = durable::file_names(dir)?
            .into_iter()
            .find(|name| name != "lock" && name != "raftstore.json.new");
        if let Some(found) = other {
            return Err(OpenError::NotARaftStore { dir: dir.to_owned(), found });
        }
        let identity = Self::new(node_id, Phase::New);
        identity.write(dir)?;
        Ok(identity)
    }

    pub(crate) fn phase(&self) -> Phase {
        self.phase
    }

    pub(crate) fn set_phase(&mut self, dir: &Path, phase: Phase) -> Result<(), StoreError> {
        self.phase = phase;
        self.write(dir)
    }

    /// Returns the node that owns `dir`, or `None` if the directory is not a raftstore.
    pub(crate) fn node_of(dir: &Path) -> Result<Option<LedgerMemberId>, OpenError> {
        Ok(Self::read(dir)?.map(|identity| LedgerMemberId(identity.node_id)))
    }

    pub(crate) fn write(&self, dir: &Path) -> Result<(), StoreError> {
        let mut bytes = serde_json::to_vec_pretty(self).expect("plain fields have a JSON form");
        bytes.push(b'\n');
        durable::replace_file(&dir.join(FILE_NAME), &bytes)
    }
}
