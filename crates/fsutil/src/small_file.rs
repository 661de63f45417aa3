use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::{Path, PathBuf},
};

use crate::{portable, sync_parent};

const SMALL_FILE_BYTES_MAX: u64 = 1 << 20;

/// Permissions of a written file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readers {
    Everyone,
    OwnerOnly,
}

/// Replaces the content of a file durably. After a crash, the file has either the old or the new
/// content. A temporary file with the additional extension `.new` can remain until the next write.
///
/// # Errors
/// If the file cannot be written.
pub fn write_atomically(path: &Path, bytes: &[u8], readers: Readers) -> io::Result<()> {
    let mut temporary = path.as_os_str().to_owned();
    temporary.push(".new");
    let temporary = PathBuf::from(temporary);
    // A temporary file from before a crash can have another mode.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = portable::create_new(&temporary, readers)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    drop(file);
    fs::rename(&temporary, path)?;
    sync_parent(path)
}

/// Reads a file of at most 1 MiB. Returns `None` if it does not exist.
///
/// # Errors
/// If the file is larger or cannot be read.
pub fn read_small(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let mut bytes = Vec::new();
    file.take(SMALL_FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > SMALL_FILE_BYTES_MAX {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "file is larger than 1 MiB"));
    }
    Ok(Some(bytes))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_file_is_replaced_despite_an_old_temporary_file() {
        let directory = tempfile::tempdir().expect("tempdir");
        let path = directory.path().join("key");
        let temporary = directory.path().join("key.new");
        fs::write(&path, "old").expect("writes");
        fs::write(&temporary, "half").expect("writes");
        write_atomically(&path, b"secret", Readers::OwnerOnly).expect("writes");
        assert_eq!(read_small(&path).expect("reads").as_deref(), Some(&b"secret"[..]));
        let mode = fs::metadata(&path).expect("metadata").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        assert!(!temporary.exists());
    }

    #[test]
    fn missing_and_large_files_are_detected() {
        let directory = tempfile::tempdir().expect("tempdir");
        let path = directory.path().join("file");
        assert!(read_small(&path).expect("reads").is_none());
        fs::write(&path, vec![b'a'; (1 << 20) + 1]).expect("writes");
        assert!(read_small(&path).expect_err("too large").to_string().contains("1 MiB"));
    }
}
