//! The directory of the node: `node.json` (identity), `disks.json` (locations of disks),
//! `seen-checkpoint` (custody log) and `scrub/<disk>.json` (scrub progress). The formats are
//! documented in `docs/formats/storage-node.md`.

mod locations;
mod seen_checkpoint;

use std::fs;
use std::path::{Path, PathBuf};

use custos_core::{DiskId, ErrorKind, NodeId};
use custos_fsutil::{DirectoryLock, Readers, read_small, write_atomically};
use custos_ports::Entropy;
use serde_json::{Value, json};

pub(crate) use locations::{Location, Locations, Origin};
pub(crate) use seen_checkpoint::SeenCheckpoint;

use crate::StartError;

/// Newest version of these files, which is also the one that is written.
const VERSION: u64 = 1;
const FORMAT: &str = "custos-node";

/// The directory of the node, locked by this process.
#[derive(Debug)]
pub(crate) struct NodeFolder {
    dir: PathBuf,
    node_id: NodeId,
    // Held until shutdown.
    _lock: DirectoryLock,
}

impl NodeFolder {
    /// Opens the directory. Creates it with a new identity if needed. Blocks the thread.
    pub(crate) fn open(dir: &Path, entropy: &dyn Entropy) -> Result<Self, StartError> {
        let scrub = dir.join("scrub");
        fs::create_dir_all(&scrub).map_err(StartError::io("create", &scrub))?;
        let lock = DirectoryLock::try_acquire(dir).map_err(StartError::io("lock", dir))?;
        let lock = lock.ok_or_else(|| StartError::InUse { dir: dir.to_owned() })?;
        let file = dir.join("node.json");
        let found = read_small(&file).map_err(StartError::io("read", &file))?;
        let node_id = match found {
            Some(text) => parse(&text).map_err(|unreadable| unreadable.at(&file))?,
            None => {
                let node_id = NodeId(entropy.array());
                write_atomically(&file, render(node_id).as_bytes(), Readers::Everyone)
                    .map_err(StartError::io("write", &file))?;
                node_id
            }
        };
        Ok(Self { dir: dir.to_owned(), node_id, _lock: lock })
    }

    pub(crate) fn node_id(&self) -> NodeId {
        self.node_id
    }

    /// Replaces the identity. Durable on return; blocks the thread.
    pub(crate) fn adopt(&mut self, node_id: NodeId) -> Result<(), StartError> {
        let file = self.dir.join("node.json");
        self.node_id = node_id;
        write_atomically(&file, render(node_id).as_bytes(), Readers::Everyone)
            .map_err(StartError::io("write", &file))
    }

    /// The file with the scrub progress of a disk.
    pub(crate) fn scrub_file(&self, disk: DiskId) -> PathBuf {
        self.dir.join("scrub").join(format!("{disk}.json"))
    }

    /// The file with the newest checkpoint that the node has seen.
    pub(crate) fn checkpoint_file(&self) -> PathBuf {
        self.dir.join("seen-checkpoint")
    }

    /// Loads the locations of the disks. Blocks the thread.
    pub(crate) fn locations(&self) -> Result<Locations, StartError> {
        Locations::load(&self.dir.join("disks.json"))
    }
}

/// Makes `dir` the directory of a node that the cluster knows. Blocks the thread.
///
/// # Errors
/// If the directory is in use or cannot be written.
pub fn continue_as(node_id: NodeId, dir: &Path, entropy: &dyn Entropy) -> Result<(), StartError> {
    NodeFolder::open(dir, entropy)?.adopt(node_id)
}

fn render(node_id: NodeId) -> String {
    let identity = json!({ "format": FORMAT, "node_id": node_id.to_string(), "version": VERSION });
    format!("{identity:#}\n")
}

fn parse(text: &[u8]) -> Result<NodeId, Unreadable> {
    let value = parse_versioned(text, FORMAT)?;
    let id = value["node_id"].as_str().and_then(|id| id.parse().ok());
    Ok(id.ok_or("node_id is not 32 hexadecimal digits")?)
}

/// Why a file of the node is unusable.
#[derive(Debug)]
pub(crate) struct Unreadable {
    pub(crate) reason: String,
    /// `Invalid` if a newer version wrote the file, otherwise `Integrity`.
    pub(crate) kind: ErrorKind,
}

impl Unreadable {
    pub(crate) fn at(self, file: &Path) -> StartError {
        let Self { reason, kind } = self;
        StartError::BadFile { file: file.to_owned(), reason, kind }
    }
}

impl<T: Into<String>> From<T> for Unreadable {
    fn from(reason: T) -> Self {
        Self { reason: reason.into(), kind: ErrorKind::Integrity }
    }
}

/// Parses a JSON object and checks its format and version.
pub(crate) fn parse_versioned(text: &[u8], format: &str) -> Result<Value, Unreadable> {
    let value: Value = serde_json::from_slice(text)
        .map_err(|error| format!("it is damaged ({error}): restore it from a copy"))?;
    if value["format"] != format {
        return Err(format!("its format is not {format}").into());
    }
    match value["version"].as_u64() {
        Some(version) if version <= VERSION => Ok(value),
        Some(version) => Err(Unreadable {
            reason: format!(
                "it has version {version}; this version reads up to {VERSION}: use a newer custosd"
            ),
            kind: ErrorKind::Invalid,
        }),
        None => Err("it has no version".into()),
    }
}

#[cfg(test)]
mod tests {
    use custos_ports::fakes::CountingEntropy;

    use super::*;

    #[test]
    fn a_node_keeps_its_identity_and_locks_its_directory() {
        let dir = tempfile::tempdir().expect("tempdir");
        let entropy = CountingEntropy::default();
        let folder = NodeFolder::open(dir.path(), &entropy).expect("made");
        let node_id = folder.node_id();
        let second = NodeFolder::open(dir.path(), &entropy).expect_err("in use");
        assert!(matches!(second, StartError::InUse { .. }), "{second}");
        drop(folder);
        assert_eq!(NodeFolder::open(dir.path(), &entropy).expect("there").node_id(), node_id);
    }

    #[test]
    fn a_damaged_or_newer_identity_is_reported_and_kept() {
        let dir = tempfile::tempdir().expect("tempdir");
        let file = dir.path().join("node.json");
        for (text, says) in [
            ("", "it is damaged"),
            ("[]", "its format is not custos-node"),
            (r#"{"format":"custos-node"}"#, "it has no version"),
            (r#"{"format":"custos-node","version":2}"#, "use a newer custosd"),
            (r#"{"format":"custos-node","version":1,"node_id":"5a"}"#, "node_id is not"),
        ] {
            fs::write(&file, text).expect("written");
            let rejected = NodeFolder::open(dir.path(), &CountingEntropy::default());
            let rejected = rejected.expect_err("rejected").to_string();
            assert!(rejected.contains(says), "{text}: {rejected}");
            assert_eq!(fs::read_to_string(&file).expect("read"), text);
        }
    }

    #[test]
    fn the_identity_file_has_the_documented_format() {
        let text = "{\n  \"format\": \"custos-node\",\n  \
                    \"node_id\": \"5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a\",\n  \"version\": 1\n}\n";
        assert_eq!(render(NodeId([0x5a; 16])), text);
        assert_eq!(parse(text.as_bytes()).expect("readable"), NodeId([0x5a; 16]));
    }
}
