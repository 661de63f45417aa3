use clap::Subcommand;

use super::{DiskName, DrainArgs};

/// Explains DISK in the help of several commands.
pub(super) const DISK_HELP: &str = "\
DISK is the ID of a disk, a unique prefix of 4 or more digits, or NODE/DISK, the
names of its node and its own: \"store-1/disk 2\".";

const LS_HELP: &str = "\
Examples:
  custos disk ls
  custos disk ls --node store-1
  custos disk ls --json | jq -r 'select(.report.offline) | .id'

JSON, one line per disk: node, node_id, id, name, state (in-service, released or
removed), weight, generation, slots, report. The report is null if the node is
unreachable: kind, offline, suspect, shards, payload_bytes, stored_bytes,
total_bytes, free_bytes, fullness, io_errors, quarantined, repair, scrub (see `custos scrub
status --help`).";

const ADD_HELP: &str = "\
Examples:
  custos disk add --node store-1 /srv/custos/disk-7
  custos disk add --node store-1 /srv/custos/disk-7 --create

PATH is a directory on the node, preferably a mount point. Without --create it must
contain a disk of this cluster, so that a missing mount is not taken for an empty
disk. Disks of another cluster and copies of a disk are rejected. --create also
confirms that an empty directory replaces the disk that was there.

The node remembers the directory. Slots move to the disk until it has its share.

JSON, one object: node, path, id.";

const DETACH_HELP: &str = "\
Examples:
  custos disk detach \"store-1/disk 2\"

The disk is out of service until its node restarts, for example to replace a
cable. Its data stays; evidence is read from the other disks of its placement groups.
Its slots move after the delay of repair, unless its node is in maintenance.";

const DRAIN_HELP: &str = "\
Examples:
  custos disk drain \"store-1/disk 2\" --wait
  custos disk drain 0a1b2c3d --cancel

Each old copy stays until the new one is verified. If the disk is absent, its shards are
rebuilt at once. Rejected if too few failure domains would remain.

JSON, one object: disks, state (draining, drained or in-service).";

const DECOMMISSION_HELP: &str = "\
Examples:
  custos disk decommission 0a1b2c3d --reason \"reads fail, replaced\"

The disk leaves the cluster and returns only if evidence is unreadable. Rejected while it
has slots or shards: run `custos disk drain` first. Also rejected while its bucket has a
version of a shard. An unreachable, detached or released disk is not checked: later
certificates of destruction do not cover it, so erase it yourself.";

const RELEASE_HELP: &str = "\
Examples:
  custos disk release \"store-1/disk 2\" --reason \"moves to store-4\"

To move a disk to another node: release it, move it, and run `custos disk add` there.
Without the release, the other node rejects it as a copy.

The disk is out of service until a node adds it. It keeps its slots; evidence is read
from the other disks of its placement groups meanwhile. Its node can be unreachable.
Keep copies of the disk away until then: the first one that is added becomes the disk.";

const QUARANTINE_HELP: &str = "\
Examples:
  custos disk quarantine \"store-1/disk 2\"
  custos disk quarantine 0a1b2c3d --json

The store keeps data that it does not recognize, such as incomplete records or foreign
files, and never changes it. A bucket also lists the destructions that a lock delays, and
after a drain the first version of a shard that is left.

JSON, one line per item: location, len (bytes), reason.";

/// The commands of `custos disk`.
#[derive(Debug, Subcommand)]
pub(crate) enum DiskCommand {
    /// List disks with their usage and state
    #[command(after_help = LS_HELP)]
    Ls {
        /// Only disks of this node, by name or ID
        #[arg(long)]
        node: Option<String>,
    },
    /// Take a disk into service on a running node
    #[command(after_help = ADD_HELP)]
    Add {
        /// Name or ID of the node
        #[arg(long)]
        node: String,
        /// Directory on the node, an absolute path
        #[arg(value_parser = absolute_path)]
        path: String,
        /// Initialize a disk if the directory is empty or missing
        #[arg(long)]
        create: bool,
    },
    /// Take a disk out of service until its node restarts
    #[command(after_help = format!("{DETACH_HELP}\n\n{DISK_HELP}\n\nJSON, one object: id."))]
    Detach {
        /// Disk to detach
        disk: DiskName,
    },
    /// Move all slots off a disk
    #[command(after_help = format!("{DRAIN_HELP}\n\n{DISK_HELP}"))]
    Drain {
        /// Disk to drain
        disk: DiskName,
        #[command(flatten)]
        options: DrainArgs,
    },
    /// Remove a disk from the cluster permanently
    #[command(after_help = format!("{DECOMMISSION_HELP}\n\n{DISK_HELP}\n\nJSON, one object: id."))]
    Decommission {
        /// Disk to decommission
        disk: DiskName,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Release a disk so that another node can take it into service
    #[command(after_help = format!("{RELEASE_HELP}\n\n{DISK_HELP}\n\nJSON, one object: id."))]
    Release {
        /// Disk to release
        disk: DiskName,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// List data on a disk that the store does not recognize
    #[command(after_help = format!("{QUARANTINE_HELP}\n\n{DISK_HELP}"))]
    Quarantine {
        /// Disk to search
        disk: DiskName,
        /// Maximum number of items
        #[arg(long, value_name = "N", default_value_t = 1000,
            value_parser = clap::value_parser!(u32).range(1..=1000))]
        limit: u32,
    },
}

// A relative path would depend on the working directory of the node.
fn absolute_path(text: &str) -> Result<String, &'static str> {
    if text.starts_with('/') { Ok(text.to_owned()) } else { Err("write a path that begins with /") }
}
