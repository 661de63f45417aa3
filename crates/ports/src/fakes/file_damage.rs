//! What a bad disk does to the files of a directory.

use std::{
    fs,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use super::Random;

/// Damage to one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileDamage {
    /// Flips the bit with this number.
    Flip(usize),
    /// Keeps so many bytes.
    Truncate(usize),
    /// Deletes the file.
    Delete,
}

impl FileDamage {
    /// Returns cases for each file below `dir`, with its relative path: it is deleted, emptied, and
    /// flipped and truncated once in each of `parts` equal parts.
    pub fn cases(dir: &Path, parts: usize, random: &mut Random) -> Vec<(PathBuf, Self)> {
        let mut cases = Vec::new();
        for file in files_below(dir) {
            let bytes = fs::read(dir.join(&file)).expect("read").len();
            let mut damages = vec![Self::Delete];
            damages.extend((bytes > 0).then_some(Self::Truncate(0)));
            for part in 0..parts.min(bytes) {
                let bit = (part * bytes * 8 + random.below(bytes * 8)) / parts.min(bytes);
                damages.extend([Self::Flip(bit), Self::Truncate(bit / 8)]);
            }
            cases.extend(damages.into_iter().map(|damage| (file.clone(), damage)));
        }
        cases
    }

    /// Damages a file in place.
    pub fn apply(self, path: &Path) {
        let file = fs::File::options().read(true).write(true).open(path).expect("opened");
        match self {
            Self::Flip(bit) => {
                let (mut byte, at) = ([0], bit as u64 / 8);
                file.read_exact_at(&mut byte, at).expect("read");
                file.write_all_at(&[byte[0] ^ (1 << (bit % 8))], at).expect("written");
            }
            Self::Truncate(bytes) => file.set_len(bytes as u64).expect("truncated"),
            Self::Delete => fs::remove_file(path).expect("deleted"),
        }
    }
}

/// Returns the sorted relative paths of all files below `dir`.
#[must_use]
pub fn files_below(dir: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let name = PathBuf::from(entry.file_name());
        match entry.path().is_dir() {
            true => files.extend(files_below(&entry.path()).iter().map(|it| name.join(it))),
            false => files.push(name),
        }
    }
    files.sort();
    files
}

/// Copies all files below `from`. For an idle process, the copy is what a kill would leave.
pub fn copy_files(from: &Path, to: &Path) {
    for file in files_below(from) {
        let target = to.join(&file);
        fs::create_dir_all(target.parent().expect("in a directory")).expect("created");
        fs::copy(from.join(file), target).expect("copied");
    }
}
