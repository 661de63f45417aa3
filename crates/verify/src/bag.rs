//! The files of a package and its BagIt manifests (RFC 8493). The manifests detect damage. They
//! prove nothing, because anybody can recompute them.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, Read},
    path::Path,
};

use aws_lc_rs::digest::{Context, SHA256};
use data_encoding::HEXLOWER;

use crate::{Invalid, Result, copied, ensure, merkle::Hash, text, within};

/// Name and content of the file that declares a bag.
pub const DECLARATION: (&str, &str) =
    ("bagit.txt", "BagIt-Version: 1.0\nTag-File-Character-Encoding: UTF-8\n");
/// The manifest of the files below `data/`.
pub const MANIFEST: &str = "manifest-sha256.txt";
/// The manifest of the other files.
pub const TAG_MANIFEST: &str = "tagmanifest-sha256.txt";
/// The files for people, which are not proven.
pub const FOR_PEOPLE: [&str; 4] =
    ["README.txt", "bag-info.txt", "certification.html", "cover.html"];
/// Most files and directories of a package.
pub const FILES_MAX: usize = 20_000;
/// Longest path in a package. Valid ones are shorter.
const PATH_BYTES_MAX: usize = 128;
const MANIFEST_BYTES_MAX: usize = 4 << 20;

/// Where a package is read from.
pub trait Files {
    /// Returns the paths of all files, separated by `/`.
    ///
    /// # Errors
    /// There are too many, or one is not a regular file.
    fn list(&self) -> Result<Vec<String>>;

    /// Opens a file that [`list`](Self::list) has returned.
    ///
    /// # Errors
    /// It cannot be read.
    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>>;

    /// Returns the hashes of a file, if they were computed from its bytes while it was written. The
    /// verifier trusts them, so they must never come from the package itself.
    fn known_hashes(&self, _path: &str) -> Option<Hashes> {
        None
    }
}

/// A package in a directory.
pub struct Directory<'a>(pub &'a Path);

impl Files for Directory<'_> {
    fn list(&self) -> Result<Vec<String>> {
        let is_bag = self.0.join(DECLARATION.0).exists();
        if !is_bag && let Some(inner) = copied::inner_package(self.0) {
            return Err(Invalid(format!("is not a package, but contains one; verify {inner}")));
        }
        let (mut files, mut directories, mut count) = (Vec::new(), vec![String::new()], 0);
        while let Some(directory) = directories.pop() {
            let unreadable = |error| Invalid(format!("./{directory}: {error}"));
            for entry in fs::read_dir(self.0.join(&directory)).map_err(unreadable)? {
                let entry = entry.map_err(unreadable)?;
                let path = format!("{directory}{}", entry.file_name().to_string_lossy());
                count += 1;
                let is_added = is_bag && path.split('/').any(copied::is_added);
                ensure(!is_added, format_args!("{path}: {}", copied::ADDED))?;
                check_listed(&path, count)?;
                // This does not follow symbolic links.
                match entry.file_type().map_err(unreadable)? {
                    kind if kind.is_dir() => directories.push(path + "/"),
                    kind if kind.is_file() => files.push(path),
                    _ => return Err(not_a_file(&path)),
                }
            }
        }
        Ok(files)
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(fs::File::open(self.0.join(path))?))
    }
}

/// Checks the limits for the file or directory that was listed as number `count`.
///
/// # Errors
/// A limit is exceeded.
pub fn check_listed(path: &str, count: usize) -> Result<()> {
    ensure(count <= FILES_MAX, "has more than 20,000 files and directories")?;
    ensure(path.len() <= PATH_BYTES_MAX, format_args!("{path:.128}: the path is too long"))
}

/// Returns the error for a symbolic link or a device.
#[must_use]
pub fn not_a_file(path: &str) -> Invalid {
    Invalid(format!("{path}: is a symbolic link or another special file"))
}

/// The size and the hashes of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hashes {
    /// Bytes.
    pub size: u64,
    /// BLAKE3.
    pub blake3: Hash,
    /// SHA-256.
    pub sha256: Hash,
}

/// Hashes a file, and calls `progress` with the length of each piece.
///
/// # Errors
/// It cannot be read.
pub fn hash_file(mut file: impl Read, mut progress: impl FnMut(u64)) -> Result<Hashes> {
    let (mut blake3, mut sha256) = (blake3::Hasher::new(), Context::new(&SHA256));
    let mut buffer = vec![0; 128 << 10];
    while let len @ 1.. = file.read(&mut buffer).map_err(Invalid::new)? {
        blake3.update(&buffer[..len]);
        sha256.update(&buffer[..len]);
        progress(len as u64);
    }
    let sha256 = sha256.finish().as_ref().try_into().expect("SHA-256 has 32 bytes");
    Ok(Hashes { size: blake3.count(), blake3: blake3.finalize().into(), sha256 })
}

/// Formats the manifest of these files, which must be sorted by path.
pub fn format_manifest<'a>(files: impl Iterator<Item = (&'a str, &'a Hash)>) -> String {
    files.map(|(path, hash)| format!("{}  {path}\n", HEXLOWER.encode(hash))).collect()
}

/// A bag whose files match its manifests.
pub(crate) struct Bag<'a> {
    pub(crate) files: &'a dyn Files,
    /// The files that no check has used yet.
    pub(crate) unused: BTreeMap<String, Hashes>,
    /// SHA-256 of [`TAG_MANIFEST`].
    pub(crate) manifest: Hash,
}

impl<'a> Bag<'a> {
    pub(crate) fn open(files: &'a dyn Files, progress: &mut dyn FnMut(u64)) -> Result<Self> {
        let paths = files.list()?;
        let is_bag = paths.iter().any(|path| path == DECLARATION.0);
        ensure(is_bag, "has no file bagit.txt, so it is not a package")?;
        let mut bag = Self { files, unused: BTreeMap::new(), manifest: [0; 32] };
        for path in paths {
            let hash = || hash_file(files.open(&path).map_err(Invalid::new)?, &mut *progress);
            let hashes = files.known_hashes(&path).map_or_else(|| within(&path, hash), Ok)?;
            let earlier = bag.unused.insert(path.clone(), hashes);
            ensure(earlier.is_none(), format_args!("{path}: occurs twice"))?;
        }
        bag.manifest = bag.unused.get(TAG_MANIFEST).map(|it| it.sha256).unwrap_or_default();
        bag.check_manifest(TAG_MANIFEST, |path| !path.starts_with("data/"))?;
        bag.check_manifest(MANIFEST, |path| path.starts_with("data/"))?;
        let declaration = bag.read(DECLARATION.0, DECLARATION.1.len())?;
        ensure(declaration == DECLARATION.1.as_bytes(), "bagit.txt: was changed")?;
        FOR_PEOPLE.iter().try_for_each(|path| bag.take(path).map(drop))?;
        Ok(bag)
    }

    /// Paths in a manifest are only compared with the listed ones, and never opened.
    fn check_manifest(&mut self, name: &str, covers: impl Fn(&str) -> bool) -> Result<()> {
        let manifest = self.read_text(name, MANIFEST_BYTES_MAX)?;
        let mut present = self.unused.iter().filter(|(path, _)| covers(path));
        let unlisted = |path| Invalid(format!("{path}: is not listed in {name}"));
        for line in within(name, || text::lines(&manifest))? {
            let (hash, path) = line.split_once("  ").unwrap_or((line, ""));
            let hash = within(name, || text::hex_hash(hash))?;
            let is_present = covers(path) && self.unused.contains_key(path);
            ensure(is_present, format_args!("{path:.128}: is listed in {name}, but missing"))?;
            match present.next() {
                Some((next, found)) if next == path => {
                    ensure(found.sha256 == hash, format_args!("{path}: does not match {name}"))?;
                }
                Some((next, _)) if next.as_str() < path => return Err(unlisted(next)),
                _ => return Err(Invalid(format!("{name}: lists {path} twice"))),
            }
        }
        present.next().map_or(Ok(()), |(path, _)| Err(unlisted(path)))
    }

    /// Marks a file as used, and returns its hashes.
    pub(crate) fn take(&mut self, path: &str) -> Result<Hashes> {
        self.unused.remove(path).ok_or_else(|| Invalid(format!("{path}: is missing")))
    }

    pub(crate) fn read(&mut self, path: &str, bytes_max: usize) -> Result<Vec<u8>> {
        self.take(path)?;
        within(path, || {
            let mut bytes = Vec::new();
            let file = self.files.open(path).map_err(Invalid::new)?;
            file.take(bytes_max as u64 + 1).read_to_end(&mut bytes).map_err(Invalid::new)?;
            ensure(bytes.len() <= bytes_max, format_args!("has more than {bytes_max} bytes"))?;
            Ok(bytes)
        })
    }

    pub(crate) fn read_text(&mut self, path: &str, bytes_max: usize) -> Result<String> {
        let bytes = self.read(path, bytes_max)?;
        String::from_utf8(bytes).map_err(|_| Invalid(format!("{path}: is not UTF-8")))
    }
}
