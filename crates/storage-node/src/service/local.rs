use std::path::{Component, Path};
use std::sync::Arc;

use custos_core::{DiskId, NodeId, NodeReport, ScrubChange};
use custos_wire::WireError;

use crate::node::Node;
use crate::{DiskChangeError, WhenAbsent};

/// Longest path of a disk.
const PATH_BYTES_MAX: usize = 4096;

/// Administration of a node in the same process, without a network connection.
#[derive(Clone)]
pub struct LocalNode {
    node: Arc<Node>,
}

impl LocalNode {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self { node }
    }

    /// The node ID.
    #[must_use]
    pub fn node_id(&self) -> NodeId {
        self.node.own().node_id
    }

    /// The status of the node and its disks.
    pub async fn status(&self) -> NodeReport {
        self.node.status().await
    }

    /// Identifies the file system of each directory in service.
    #[must_use]
    pub fn file_systems(&self) -> Vec<(DiskId, String)> {
        self.node.file_systems()
    }

    /// Changes the scrub settings of one disk, or of all disks in service.
    ///
    /// # Errors
    /// `Invalid` for a value of 0, `NotFound` if the disk is not in service.
    pub fn update_scrub(&self, disk: Option<DiskId>, change: ScrubChange) -> Result<(), WireError> {
        if change.bytes_per_second == Some(0) {
            let reason = "is 0; must be at least 1 (to stop the scrub, pause it)";
            return Err(WireError::invalid("bytes_per_second", reason));
        }
        if change.period_days == Some(0) {
            return Err(WireError::invalid("period_days", "is 0; must be at least 1"));
        }
        self.node.change_scrub(disk, change).map_err(failed)
    }

    /// Puts the disk in a directory into service. `create` creates a disk there if the directory is
    /// empty or missing.
    ///
    /// # Errors
    /// `Invalid` if the path is not absolute. Also fails if the disk cannot be opened, is already
    /// in service, or is rejected by the ledger.
    pub async fn add_disk(&self, path: &str, create: bool) -> Result<DiskId, WireError> {
        if path.len() > PATH_BYTES_MAX || !Path::new(path).is_absolute() {
            let reason = format_args!("must be an absolute path of at most {PATH_BYTES_MAX} bytes");
            return Err(WireError::invalid("path", reason));
        }
        check_location(Path::new(path))?;
        let absent = if create { WhenAbsent::Create } else { WhenAbsent::Reject };
        self.node.add_disk(path, absent).await.map_err(failed)
    }

    /// Takes a disk out of service and closes it. It stays in the cluster map.
    ///
    /// # Errors
    /// `NotFound` if the disk is not in service.
    pub async fn detach_disk(&self, disk: DiskId) -> Result<(), WireError> {
        self.node.detach_disk(disk).await.map_err(failed)
    }
}

/// Rejects a path within a disk or the state of a process. A directory there could take the name of
/// a file that the next start must write.
fn check_location(path: &Path) -> Result<(), WireError> {
    if path.components().any(|part| part == Component::ParentDir) {
        return Err(WireError::invalid("path", "must not contain `..`"));
    }
    let is_in_use = |dir: &&Path| {
        let has = |file: &str| dir.join(file).exists();
        has("disk.json")
            || has("node.json")
            || (has("custosd.json") && !path.starts_with(dir.join("disks")))
    };
    // The path itself can lead through symbolic links.
    let real = path.ancestors().skip(1).find_map(|dir| dir.canonicalize().ok()).unwrap_or_default();
    match real.ancestors().find(is_in_use) {
        Some(dir) => Err(WireError::invalid(
            "path",
            format!("is within {}, which Custos uses", dir.display()),
        )),
        None => Ok(()),
    }
}

fn failed(error: DiskChangeError) -> WireError {
    match &error {
        DiskChangeError::Rejected { rejection, .. } => {
            WireError { message: error.to_string(), ..WireError::from(rejection.clone()) }
        }
        _ => WireError::new(error.kind(), error.to_string()),
    }
}
