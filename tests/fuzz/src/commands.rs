//! The parts of the command line that expect a module of this name.

#[path = "../../../crates/cli/src/commands/package/archive.rs"]
mod archive;

use std::{fs::File, io};

use custos_verify::bag::Files;

/// Returns whether the file is an archive, and reads all files in it.
pub(crate) fn read_archive(file: File) -> bool {
    let Ok(archive) = archive::Archive::open(file) else { return false };
    for path in archive.list().expect("is in memory") {
        assert!(!path.starts_with('/') && path.split('/').all(|it| it != ".."), "{path}");
        io::copy(&mut archive.open(&path).expect("is listed"), &mut io::sink()).expect("readable");
    }
    true
}

/// Writes an archive of a few files of the golden package.
pub(crate) fn write_archive(to: File) {
    let paths = ["bagit.txt", "data/checkpoint.txt"].map(str::to_owned);
    let root = crate::path("crates/verify/tests/golden/package");
    archive::write(&root, &paths, "package", to).expect("written");
}
