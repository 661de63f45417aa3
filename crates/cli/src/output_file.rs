use std::{
    error::Error,
    ffi::{OsStr, OsString},
    fs::{self, File},
    io, iter,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    process,
};

use custos_core::ErrorKind;
use rustix::{
    fs::{CWD, RenameFlags, renameat_with},
    io::Errno,
};

/// Longest part of the name that the temporary name repeats. File systems accept 255 bytes in
/// total.
const NAME_BYTES_MAX: usize = 200;

/// What happens if the file already exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Existing {
    /// The command fails.
    Keep,
    /// The complete new file replaces it.
    Replace,
}

/// Why an output file cannot be written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OutputError {
    #[error("{path}: already exists; name another file")]
    Exists { path: PathBuf },
    /// The path names something that must not be replaced.
    #[error("{path}: is {what}; name a file")]
    NotAFile { path: PathBuf, what: &'static str },
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
}

impl OutputError {
    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::Exists { .. } | Self::NotAFile { .. } => ErrorKind::Invalid,
            Self::Io { source, .. } => kind_of_write_error(source),
        }
    }
}

/// Tells a lack of space, also as the cause of another error, from an output that is unsuitable.
pub(crate) fn kind_of_write_error(error: &io::Error) -> ErrorKind {
    use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
    let causes = iter::successors(Some::<&(dyn Error + 'static)>(error), |it| (*it).source());
    let mut kinds = causes.filter_map(|it| it.downcast_ref().map(io::Error::kind));
    match kinds.any(|it| matches!(it, StorageFull | QuotaExceeded | FileTooLarge)) {
        true => ErrorKind::Exhausted,
        false => ErrorKind::Invalid,
    }
}

/// Returns whether a name promises an archive or a compressed file, so that a directory of that name
/// would mislead.
pub(crate) fn is_archive_name(path: &Path) -> bool {
    const ENDINGS: [&str; 13] =
        ["7z", "bz2", "gz", "iso", "lz4", "rar", "tar", "tbz2", "tgz", "txz", "xz", "zip", "zst"];
    path.extension().is_some_and(|it| ENDINGS.iter().any(|ending| it.eq_ignore_ascii_case(ending)))
}

/// A file that gets its name when it is complete. If it is dropped before, it is removed.
#[derive(Debug)]
pub(crate) struct OutputFile {
    path: PathBuf,
    temporary: PathBuf,
    file: File,
    existing: Existing,
    is_published: bool,
}

impl OutputFile {
    /// Creates a temporary file in the directory of the output.
    pub(crate) fn begin(path: &Path, existing: Existing) -> Result<Self, OutputError> {
        let not_a_file = |what| Err(OutputError::NotAFile { path: path.to_owned(), what });
        if path.as_os_str().as_bytes().ends_with(b"/") {
            return not_a_file("a directory");
        }
        let Some(name) = path.file_name() else { return not_a_file("a directory") };
        match fs::symlink_metadata(path) {
            Ok(found) if found.is_dir() => return not_a_file("a directory"),
            Ok(found) if found.is_symlink() => return not_a_file("a symbolic link"),
            Ok(found) if !found.is_file() => return not_a_file("not a regular file"),
            Ok(_) if existing == Existing::Keep => {
                return Err(OutputError::Exists { path: path.to_owned() });
            }
            Ok(_) => {}
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(source) => return Err(OutputError::Io { path: path.to_owned(), source }),
        }
        let temporary = path.with_file_name(temporary_name(name));
        let file = File::create_new(&temporary).map_err(|source| {
            let is_taken = source.kind() == io::ErrorKind::AlreadyExists;
            let path = if is_taken { temporary.clone() } else { path.to_owned() };
            OutputError::Io { path, source }
        })?;
        Ok(Self { path: path.to_owned(), temporary, file, existing, is_published: false })
    }

    /// Returns a second handle for writing.
    pub(crate) fn writer(&self) -> Result<File, OutputError> {
        self.file.try_clone().map_err(|source| self.error(source))
    }

    /// Gives the file its name. The caller must sync the content before.
    pub(crate) fn publish(mut self) -> Result<(), OutputError> {
        match self.existing {
            Existing::Replace => fs::rename(&self.temporary, &self.path),
            Existing::Keep => rename_to_new(&self.temporary, &self.path),
        }
        .map_err(|source| match source.kind() {
            io::ErrorKind::AlreadyExists => OutputError::Exists { path: self.path.clone() },
            _ => self.error(source),
        })?;
        self.is_published = true;
        let folder = self.path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let folder = folder.unwrap_or(Path::new("."));
        // A directory without read permission cannot be synced.
        let Ok(handle) = File::open(folder) else { return Ok(()) };
        let path = folder.to_owned();
        handle.sync_all().map_err(|source| OutputError::Io { path, source })
    }

    /// Returns the error of a failed write.
    pub(crate) fn error(&self, source: io::Error) -> OutputError {
        OutputError::Io { path: self.path.clone(), source }
    }
}

impl Drop for OutputFile {
    fn drop(&mut self) {
        if !self.is_published {
            // If it cannot be removed, its name shows what it is.
            let _remains = fs::remove_file(&self.temporary);
        }
    }
}

fn temporary_name(name: &OsStr) -> OsString {
    let bytes = name.as_bytes();
    let mut temporary = OsString::from(".");
    temporary.push(OsStr::from_bytes(&bytes[..bytes.len().min(NAME_BYTES_MAX)]));
    temporary.push(format!(".custos-partial-{}", process::id()));
    temporary
}

/// Renames a file unless the new name exists; atomically if the file system supports it.
fn rename_to_new(from: &Path, to: &Path) -> io::Result<()> {
    match renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE) {
        Err(Errno::INVAL | Errno::NOSYS | Errno::NOTSUP) => {
            if fs::symlink_metadata(to).is_ok() {
                return Err(io::ErrorKind::AlreadyExists.into());
            }
            fs::rename(from, to)
        }
        renamed => Ok(renamed?),
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).expect("readable");
        entries.map(|e| e.expect("readable").file_name().to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn a_file_appears_only_when_it_is_complete() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let path = folder.path().join("copy.mp4");
        let output = OutputFile::begin(&path, Existing::Keep).expect("begins");
        output.writer().expect("cloned").write_all(b"part").expect("written");
        assert!(!path.exists());
        drop(output);
        assert_eq!(names(folder.path()), Vec::<String>::new(), "nothing is left");

        let output = OutputFile::begin(&path, Existing::Keep).expect("begins");
        output.writer().expect("cloned").write_all(b"whole").expect("written");
        output.publish().expect("published");
        assert_eq!(names(folder.path()), ["copy.mp4"]);
        assert_eq!(fs::read(&path).expect("exists"), b"whole");

        let longest = folder.path().join("x".repeat(255));
        OutputFile::begin(&longest, Existing::Keep).expect("begins").publish().expect("published");
    }

    #[test]
    fn an_existing_file_is_replaced_only_on_request() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let path = folder.path().join("copy.mp4");
        let late = OutputFile::begin(&path, Existing::Keep).expect("begins");
        fs::write(&path, "precious").expect("written");
        assert!(matches!(late.publish(), Err(OutputError::Exists { .. })));
        let rejected = OutputFile::begin(&path, Existing::Keep);
        assert!(matches!(rejected, Err(OutputError::Exists { .. })));
        assert_eq!(fs::read(&path).expect("exists"), b"precious");
        OutputFile::begin(&path, Existing::Replace).expect("begins").publish().expect("published");
        assert_eq!(fs::read(&path).expect("exists"), b"");
        assert_eq!(names(folder.path()), ["copy.mp4"]);
    }

    #[test]
    fn only_regular_files_are_replaced() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let link = folder.path().join("link");
        std::os::unix::fs::symlink("/dev/null", &link).expect("linked");
        for path in
            [folder.path(), &link, Path::new("/dev/null"), Path::new("new/"), Path::new("..")]
        {
            let rejected = OutputFile::begin(path, Existing::Replace);
            assert!(matches!(rejected, Err(OutputError::NotAFile { .. })), "{path:?}");
        }
        let nowhere = OutputFile::begin(&folder.path().join("nowhere/f"), Existing::Keep);
        let error = nowhere.expect_err("missing directory");
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().contains("nowhere"));
    }
}
