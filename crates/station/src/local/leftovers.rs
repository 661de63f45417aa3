//! The names of what systems and programs leave beside evidence.

/// Where network storage, such as that of Synology and QNAP, keeps thumbnails, converted videos,
/// snapshots and deleted files.
const OF_NETWORK_STORAGE: [&str; 15] = [
    "@eaDir",
    "@tmp",
    "@sharebin",
    "#recycle",
    "#snapshot",
    "@Recycle",
    "@Recently-Snapshot",
    "@Transcode",
    ".@__thumb",
    ".recycle",
    ".snapshot",
    ".snapshots",
    ".stversions",
    ".zfs",
    "~snapshot",
];
const OF_SYSTEMS: [&str; 7] = [
    "$RECYCLE.BIN",
    "System Volume Information",
    "Thumbs.db",
    "desktop.ini",
    "lost+found",
    "Network Trash Folder",
    RECOVERED,
];
/// Where Android puts the files that it recovers after a power failure.
pub(crate) const RECOVERED: &str = "LOST.DIR";
const TEMPORARY_EXTENSIONS: [&str; 6] =
    ["tmp", "part", "partial", "filepart", "crdownload", "download"];

/// Whether a file or folder with this name is hidden, temporary, or belongs to a system.
#[must_use]
pub fn is_leftover(name: &str) -> bool {
    name.starts_with('.')
        || name.starts_with("~$")
        || is_among(&OF_SYSTEMS, name)
        || has_copies(name)
        || final_name(name).is_some()
}

/// Whether a folder of a share has only copies of other files, also of those that the agent deletes.
pub(crate) fn has_copies(name: &str) -> bool {
    is_among(&OF_NETWORK_STORAGE, name)
}

/// Returns the name that a file will have when its transfer or recording is finished.
pub(crate) fn final_name(name: &str) -> Option<&str> {
    let (rest, extension) = name.rsplit_once('.')?;
    is_among(&TEMPORARY_EXTENSIONS, extension).then_some(rest)
}

fn is_among(names: &[&str], name: &str) -> bool {
    names.iter().any(|it| it.eq_ignore_ascii_case(name))
}
