//! Finds the file that a line names. Tables come from other machines, often with Windows, and have
//! whole paths, bare names, or names without an extension.

use std::{collections::HashMap, iter};

/// The files of a folder, by the names that a table can have for them.
#[derive(Debug, Default)]
pub struct FileNames {
    /// The name of the folder itself, with a slash.
    folder: String,
    exact: HashMap<String, Vec<usize>>,
    paths: HashMap<String, Vec<usize>>,
    /// The ends of the paths, with and without the extension.
    ends: HashMap<String, Vec<usize>>,
}

impl FileNames {
    /// Indexes the paths below a folder with this name.
    pub fn new<'a>(folder: &str, paths: impl Iterator<Item = &'a str>) -> Self {
        let mut names = Self { folder: fold(folder) + "/", ..Self::default() };
        for (index, path) in paths.enumerate() {
            names.exact.entry(path.to_owned()).or_default().push(index);
            let path = fold(path);
            for end in ends(&path) {
                let stem = end.rsplit_once('.').filter(|it| !it.1.contains('/')).map(|it| it.0);
                for name in iter::once(end).chain(stem) {
                    names.ends.entry(name.to_owned()).or_default().push(index);
                }
            }
            names.paths.entry(path).or_default().push(index);
        }
        names
    }

    /// Returns the indexes of the paths that fit a name best.
    #[must_use]
    pub fn find(&self, name: &str) -> &[usize] {
        let path = fold(name);
        if path.is_empty() {
            return &[];
        }
        // A drive letter and the scheme of a URL end with a colon.
        let is_absolute = name.starts_with(['/', '\\']) || path.contains(":/");
        let found = (self.exact.get(name))
            .or_else(|| self.paths.get(&path))
            .or_else(|| self.paths.get(path.strip_prefix(&self.folder)?))
            .or_else(|| self.ends.get(&path))
            .or_else(|| ends(&path).filter(|_| is_absolute).find_map(|it| self.paths.get(it)));
        found.map_or(&[], Vec::as_slice)
    }
}

/// Removes the differences that Windows ignores.
fn fold(path: &str) -> String {
    let parts = path.split(['/', '\\']).map(str::trim).filter(|it| !matches!(*it, "" | "."));
    parts.collect::<Vec<_>>().join("/").to_lowercase().replace('\u{a0}', " ")
}

/// Returns a path, then the path without its first folder, and so on.
fn ends(path: &str) -> impl Iterator<Item = &str> {
    iter::successors(Some(path), |it| Some(it.split_once('/')?.1))
}
