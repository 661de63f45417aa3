//! Advice for a package that was copied, packed or unpacked on its way to the verifier.

use std::{collections::VecDeque, fs, path::Path};

use crate::bag::{DECLARATION, FILES_MAX};

/// How many folders can be around a package that is still found.
const DEPTH_MAX: usize = 3;
const ADDED_NAMES: [&str; 5] = [".DS_Store", "__MACOSX", "Thumbs.db", "desktop.ini", ".directory"];

pub(crate) const ADDED: &str = "was added by the computer that opened or copied the package; \
    delete it and other such files, which can be hidden, and verify again";

/// Returns whether file managers and archivers create a file or folder of this name.
pub(crate) fn is_added(name: &str) -> bool {
    name.starts_with("._") || ADDED_NAMES.iter().any(|it| it.eq_ignore_ascii_case(name))
}

/// Returns the nearest package below a folder. It does not follow symbolic links.
pub(crate) fn inner_package(root: &Path) -> Option<String> {
    let (mut pending, mut entries_left) = (VecDeque::from([(root.to_owned(), 1)]), FILES_MAX);
    while let Some((folder, depth)) = pending.pop_front() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            entries_left = entries_left.checked_sub(1)?;
            if !entry.file_type().is_ok_and(|it| it.is_dir()) {
                continue;
            }
            if entry.path().join(DECLARATION.0).is_file() {
                return Some(entry.path().display().to_string());
            }
            pending.extend((depth < DEPTH_MAX).then(|| (entry.path(), depth + 1)));
        }
    }
    None
}
