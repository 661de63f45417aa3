//! What Linux says about this machine: its address, and the devices behind its directories.

use std::{
    collections::BTreeSet,
    fs,
    net::Ipv4Addr,
    os::unix::fs::{FileTypeExt, MetadataExt},
    path::{Component, Path, PathBuf},
};

use rustix::fs::{major, minor, statvfs};

/// Returns the address that is nearest to the default gateway, and the name of the machine. The
/// address comes first, because the computers of a small office often cannot resolve the name.
pub(super) fn hosts() -> Vec<String> {
    let read = |path| fs::read_to_string(path).unwrap_or_default();
    let Some(address) = own_address(&read("/proc/net/fib_trie"), &read("/proc/net/route")) else {
        return vec!["localhost".to_owned()];
    };
    let name = super::args::host(read("/proc/sys/kernel/hostname").trim()).ok();
    [address.to_string()].into_iter().chain(name).collect()
}

fn own_address(trie: &str, routes: &str) -> Option<Ipv4Addr> {
    let gateway = routes.lines().find_map(|line| match line.split('\t').collect::<Vec<_>>()[..] {
        [_, "00000000", gateway, ..] => u32::from_str_radix(gateway, 16).ok().map(u32::from_be),
        _ => None,
    });
    let local = trie.lines().zip(trie.lines().skip(1)).filter(|it| it.1.contains("/32 host LOCAL"));
    local
        .filter_map(|it| it.0.rsplit(' ').next()?.parse::<Ipv4Addr>().ok())
        .filter(|it| !it.is_loopback() && !it.is_link_local())
        .min_by_key(|it| it.to_bits() ^ gateway.unwrap_or(0))
}

/// Removes links and `..` from an absolute path that need not exist.
pub(super) fn resolve(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::new(), |mut path, part| {
        match part {
            Component::ParentDir => _ = path.pop(),
            part => path.push(part),
        }
        path.canonicalize().unwrap_or(path)
    })
}

fn existing(path: &Path) -> &Path {
    path.ancestors().find(|it| it.exists()).unwrap_or(path)
}

pub(super) fn free_bytes(path: &Path) -> u64 {
    statvfs(existing(path)).map_or(0, |it| it.f_bavail.saturating_mul(it.f_frsize))
}

pub(super) fn file_system(path: &Path) -> u64 {
    fs::metadata(existing(path)).map_or(0, |it| it.dev())
}

/// A mounted file system.
pub(super) struct Mount {
    pub(super) source: String,
    pub(super) path: PathBuf,
    pub(super) kind: String,
}

impl Mount {
    pub(super) fn all() -> Vec<Self> {
        let table = fs::read("/proc/self/mounts").unwrap_or_default();
        let parse = |line: &str| {
            let mut fields = line.split(' ').map(|it| it.replace("\\040", " "));
            Some(Self { source: fields.next()?, path: fields.next()?.into(), kind: fields.next()? })
        };
        String::from_utf8_lossy(&table).lines().filter_map(parse).collect()
    }

    pub(super) fn of(path: &Path) -> Option<Self> {
        let above = Self::all().into_iter().filter(|it| path.starts_with(&it.path));
        above.max_by_key(|it| it.path.as_os_str().len())
    }

    pub(super) fn is_remote(&self) -> bool {
        ["nfs", "cifs", "smb", "ceph", "fuse.sshfs"].iter().any(|it| self.kind.starts_with(it))
    }

    pub(super) fn is_memory(&self) -> bool {
        ["tmpfs", "ramfs"].contains(&self.kind.as_str())
    }
}

/// Returns names for the drives that hold a directory. Partitions, logical volumes and subvolumes
/// of one drive fail together, although they are different file systems.
pub(super) fn drives(path: &Path) -> BTreeSet<String> {
    let mut device = file_system(path);
    if let Some(Mount { source, kind, .. }) = Mount::of(path) {
        if kind == "zfs" {
            return source.split('/').take(1).map(str::to_owned).collect();
        }
        let block = fs::metadata(source).ok().filter(|it| it.file_type().is_block_device());
        device = block.map_or(device, |it| it.rdev());
    }
    drives_below(format!("/sys/dev/block/{}:{}", major(device), minor(device)).as_ref())
}

fn drives_below(device: &Path) -> BTreeSet<String> {
    let mut device = resolve(device);
    if device.join("partition").exists() {
        device.pop();
    }
    let parts = fs::read_dir(device.join("slaves")).into_iter().flatten().flatten();
    let drives: BTreeSet<_> = parts.flat_map(|it| drives_below(&it.path())).collect();
    if drives.is_empty() { [device.display().to_string()].into() } else { drives }
}

/// Puts directories that share a drive into one group.
pub(super) fn by_drive(dirs: &[PathBuf]) -> Vec<Vec<&PathBuf>> {
    let mut groups: Vec<(BTreeSet<String>, Vec<&PathBuf>)> = Vec::new();
    for dir in dirs {
        let own = drives(dir);
        let mut merged = (own.clone(), Vec::new());
        for (drives, dirs) in groups.extract_if(.., |it| !it.0.is_disjoint(&own)) {
            merged.0.extend(drives);
            merged.1.extend(dirs);
        }
        merged.1.push(dir);
        groups.push(merged);
    }
    groups.into_iter().map(|it| it.1).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn the_address_is_that_of_the_network_with_the_gateway() {
        let local = |address| format!("   |-- {address}\n      /32 host LOCAL\n");
        let trie = ["127.0.0.1", "172.17.0.1", "192.168.1.20"].map(local).concat();
        let routes =
            format!("eth0\t00000000\t{:08X}\t0003\n", u32::from_ne_bytes([192, 168, 1, 1]));
        assert_eq!(own_address(&trie, &routes), Some([192, 168, 1, 20].into()));
        assert_eq!(own_address(&local("127.0.0.1"), ""), None);
    }

    #[test]
    fn partitions_and_logical_volumes_lead_to_their_drive() {
        let sys = tempfile::tempdir().expect("tempdir");
        let at = |name: &str| sys.path().join(name);
        for dir in ["sda/sda1/partition", "sda/sda2/partition", "sdb/slaves", "dm-0/slaves"] {
            fs::create_dir_all(at(dir)).expect("created");
        }
        symlink("../../sda/sda2", at("dm-0/slaves/sda2")).expect("linked");
        assert_eq!(drives_below(&at("dm-0")), drives_below(&at("sda/sda1")));
        assert!(drives_below(&at("dm-0")).is_disjoint(&drives_below(&at("sdb"))));
    }
}
