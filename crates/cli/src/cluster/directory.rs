use custos_core::{ClusterStatus, DiskId, DiskState, DiskStatus, NodeStatus};

use crate::args::{DiskName, ID_DIGITS_MIN};

/// A name that does not identify one node, disk or ledger node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NameError {
    /// Nothing has this name. `list` is the command that lists the names.
    #[error("no {what} is named {name:?}; run `{list}`")]
    Nothing { what: &'static str, list: &'static str, name: String },
    /// Several have this name. The candidates have complete IDs.
    #[error("{name:?} is ambiguous; use more digits of one of: {}", candidates.join(", "))]
    Several { name: String, candidates: Vec<String> },
}

/// The names of all nodes and disks of a cluster.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Directory<'a> {
    status: &'a ClusterStatus,
    id_digits: usize,
}

impl<'a> Directory<'a> {
    pub(crate) fn new(status: &'a ClusterStatus) -> Self {
        Self { status, id_digits: status.id_digits() }
    }

    /// Returns the shortest prefix of an ID that is unique in the cluster.
    pub(crate) fn short(&self, id: impl ToString) -> String {
        let mut text = id.to_string();
        text.truncate(self.id_digits);
        text
    }

    /// Finds a disk.
    pub(crate) fn disk(&self, name: &DiskName) -> Result<DiskId, NameError> {
        let is_named = |node: &NodeStatus, disk: &DiskStatus| match name {
            DiskName::Id(id) => disk.id == *id,
            DiskName::IdPrefix(prefix) => disk.id.to_string().starts_with(prefix),
            DiskName::OnNode(path) => path_of(node, disk) == *path,
        };
        let mut found: Vec<_> =
            self.status.disks().filter(|(node, disk)| is_named(node, disk)).collect();
        if let DiskName::OnNode(_) = name {
            // A replacement often has the name of the disk that it replaces.
            let rank = |disk: &DiskStatus| match disk.state {
                DiskState::InService => 0,
                DiskState::Released => 1,
                DiskState::Removed => 2,
            };
            let best = found.iter().map(|(_, disk)| rank(disk)).min();
            found.retain(|(_, disk)| Some(rank(disk)) == best);
        }
        found.sort_by_key(|(_, disk)| disk.id);
        found.dedup_by_key(|(_, disk)| disk.id);
        let labelled = found
            .into_iter()
            .map(|(node, disk)| (disk.id, format!("{} ({})", path_of(node, disk), disk.id)));
        only("disk", "custos disk ls", name, labelled.collect())
    }

    /// Finds a node by name, ID or prefix of its ID.
    pub(crate) fn node(&self, name: &str) -> Result<&'a NodeStatus, NameError> {
        let nodes = &self.status.nodes;
        if let Some(node) = nodes.iter().find(|node| node.name == name) {
            return Ok(node);
        }
        let prefix = name.to_ascii_lowercase();
        let is_named = |node: &&NodeStatus| {
            prefix.len() >= ID_DIGITS_MIN && node.id.to_string().starts_with(&prefix)
        };
        let found = nodes.iter().filter(is_named);
        let found = found.map(|node| (node, format!("{} ({})", node.name, node.id))).collect();
        only("node", "custos node ls", name, found)
    }
}

/// Returns the only item that was found. Each has a label for messages.
fn only<T>(
    what: &'static str,
    list: &'static str,
    name: impl ToString,
    mut found: Vec<(T, String)>,
) -> Result<T, NameError> {
    let name = name.to_string();
    match (found.pop(), found.is_empty()) {
        (None, _) => Err(NameError::Nothing { what, list, name }),
        (Some((item, _)), true) => Ok(item),
        (Some((_, last)), false) => {
            let candidates = found.into_iter().map(|(_, label)| label).chain([last]).collect();
            Err(NameError::Several { name, candidates })
        }
    }
}

/// Returns the name of a disk with that of its node: `store-1/disk 2`.
fn path_of(node: &NodeStatus, disk: &DiskStatus) -> String {
    format!("{}/{}", node.name, disk.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fixture::{cluster, disk, node};

    fn id(first: u8) -> DiskId {
        disk("", first).id
    }

    #[track_caller]
    fn check(status: &ClusterStatus, expected: &[(&str, DiskId)]) {
        for (name, id) in expected {
            let found = Directory::new(status).disk(&name.parse().expect("a name"));
            assert_eq!(found, Ok(*id), "{name}");
        }
    }

    #[test]
    fn a_disk_is_found_by_unique_names() {
        let status =
            cluster(vec![node("store-1", vec![disk("disk 0", 0x0a), disk("disk 1", 0x0b)])]);
        let complete = id(0x0a).to_string();
        let names = ["0a77", "0A7777", "store-1/disk 0", &complete];
        check(&status, &names.map(|name| (name, id(0x0a))));
        let directory = Directory::new(&status);
        assert_eq!(directory.short(id(0x0a)), "0a777777");
        for name in ["0c77", "store-2/disk 0", "store-1/disk"] {
            let error = directory.disk(&name.parse().expect("a name")).expect_err(name);
            assert!(matches!(error, NameError::Nothing { .. }), "{error}");
        }
    }

    #[test]
    fn an_ambiguous_prefix_is_rejected_with_all_candidates() {
        let mut twin = disk("disk 1", 0x0a);
        let mut bytes = *twin.id.as_bytes();
        bytes[5] = 0;
        twin.id = DiskId::from_bytes(bytes);
        let status = cluster(vec![node("store-1", vec![disk("disk 0", 0x0a), twin])]);
        let directory = Directory::new(&status);
        let error = directory.disk(&"0a77".parse().expect("a name")).expect_err("two").to_string();
        assert!(error.contains("store-1/disk 0 (0a777777777777777777777777777777)"), "{error}");
        assert!(error.contains("store-1/disk 1 (0a777777770077777777777777777777)"), "{error}");
        assert_eq!(directory.short(id(0x0a)), "0a777777777", "shows enough digits");
        check(&status, &[("0a777777777", id(0x0a))]);
    }

    #[test]
    fn current_disks_take_precedence_over_replaced_ones_and_copies_are_one_disk() {
        let [mut removed, mut released] = [disk("disk 0", 0x0a), disk("disk 0", 0x0c)];
        (removed.state, released.state) = (DiskState::Removed, DiskState::Released);
        let copy = node("store-2", vec![removed.clone()]);
        let of = |disks| cluster(vec![node("store-1", disks), copy.clone()]);
        let status = of(vec![removed.clone(), released.clone(), disk("disk 0", 0x0b)]);
        check(&status, &[("store-1/disk 0", id(0x0b)), ("0a77", id(0x0a))]);
        check(&of(vec![removed, released]), &[("store-1/disk 0", id(0x0c))]);
    }

    #[test]
    fn a_node_is_found_by_name_before_id() {
        let mut other = node("store-2", vec![]);
        let wanted = node("store-1", vec![]);
        other.name = wanted.id.to_string()[..8].to_owned();
        let status = cluster(vec![wanted.clone(), other.clone()]);
        let directory = Directory::new(&status);
        let found = |name: &str| directory.node(name).map(|node| node.id);
        assert_eq!(found("store-1"), Ok(wanted.id));
        assert_eq!(found(&other.name), Ok(other.id));
        assert_eq!(found(&wanted.id.to_string()), Ok(wanted.id));
        assert!(found("store-9").is_err() && found("").is_err());
    }
}
