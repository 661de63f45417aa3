//! Finds the files that a program on this machine is still writing. A recorder can pause for longer
//! than any time that an upload could wait. The caller of this program does not count:
//! scripts often keep a finished file open.

use std::{
    collections::HashSet,
    fs, iter,
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    process,
};

/// The mode of a link in `/proc/PID/fd` has this bit if the file is open for writing.
const OWNER_WRITES: u32 = 0o200;

/// Descriptors that were open for writing, with their processes.
#[derive(Debug, Default)]
pub struct Writers(Vec<(u32, PathBuf)>);

impl Writers {
    /// Looks through the processes that this user may inspect. It compares only names, because the
    /// other files of those processes can be on a server that does not respond.
    pub fn find(files: &[PathBuf]) -> Self {
        let resolved: Vec<_> = files.iter().filter_map(|it| it.canonicalize().ok()).collect();
        let names: HashSet<_> = resolved.iter().map(|it| it.file_name()).collect();
        let entries = |folder: PathBuf| fs::read_dir(folder).into_iter().flatten().flatten();
        let processes =
            entries("/proc".into()).filter_map(|it| it.file_name().to_str()?.parse().ok());
        let mut found = Vec::new();
        let callers: Vec<_> = iter::successors(Some(process::id()), |id| parent_of(*id)).collect();
        for id in processes.filter(|id: &u32| !callers.contains(id)) {
            let links = entries(format!("/proc/{id}/fd").into()).map(|it| it.path());
            let links =
                links.filter(|it| it.read_link().is_ok_and(|it| names.contains(&it.file_name())));
            found.extend(
                links.filter(|it| is_for_writing(it) && !is_inherited(it)).map(|link| (id, link)),
            );
        }
        Self(found)
    }

    /// Describes the process that still has this file open.
    pub fn of(&self, file: &Path) -> Option<String> {
        let identity = |path: &Path| path.metadata().ok().map(|it| (it.dev(), it.ino()));
        let wanted = identity(file)?;
        let is_open = |link: &Path| is_for_writing(link) && identity(link) == Some(wanted);
        let (id, _) = self.0.iter().find(|(_, link)| is_open(link))?;
        let name = fs::read_to_string(format!("/proc/{id}/comm")).unwrap_or_default();
        Some(format!("process {id} ({})", name.trim_end()))
    }
}

fn parent_of(id: u32) -> Option<u32> {
    let status = fs::read(format!("/proc/{id}/status")).ok()?;
    String::from_utf8_lossy(&status)
        .lines()
        .find_map(|it| it.strip_prefix("PPid:")?.trim().parse().ok())
}

/// Whether this process has the same descriptor, as all commands of a shell's pipeline do.
fn is_inherited(link: &Path) -> bool {
    let own = Path::new("/proc/self/fd").join(link.file_name().unwrap_or_default());
    is_for_writing(&own) && own.read_link().ok() == link.read_link().ok()
}

fn is_for_writing(link: &Path) -> bool {
    link.symlink_metadata().is_ok_and(|it| it.mode() & OWNER_WRITES != 0)
}
