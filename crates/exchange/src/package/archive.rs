//! A package as one tar archive.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    os::unix::fs::FileExt,
    path::Path,
};

use custos_verify::{
    Invalid,
    bag::{self, Files},
};
use tar::{Builder, EntryType, Header};

const BLOCK_BYTES: u64 = 512;
/// The first bytes of ZIP, gzip, 7z, RAR, xz and Zstandard.
const COMPRESSED: [&[u8]; 6] =
    [b"PK\x03\x04", b"\x1f\x8b", b"7z\xbc\xaf", b"Rar!", b"\xfd7zX", b"\x28\xb5\x2f\xfd"];

/// An archive that is verified without extracting it.
pub struct Archive {
    file: File,
    /// Offset and length of each file, by its path without the top directory.
    files: BTreeMap<String, (u64, u64)>,
}

impl Archive {
    /// Accepts only what [`write()`] writes. Programs that extract archives disagree about other
    /// headers, so they could produce other files than were verified.
    pub fn open(file: File) -> Result<Self, Invalid> {
        let unreadable = |error: io::Error| Invalid(format!("cannot be read: {error}"));
        let len = file.metadata().map_err(unreadable)?.len();
        let mut start = [0; 4];
        if file.read_exact_at(&mut start, 0).is_ok()
            && COMPRESSED.iter().any(|it| start.starts_with(it))
        {
            let reason = "is a compressed archive; extract it first and verify the folder";
            return Err(Invalid(reason.to_owned()));
        }
        let (mut files, mut top, mut at) = (BTreeMap::new(), None, 0);
        let unusual = |at| {
            Invalid(format!(
                "is not an archive as `custos export` writes it (byte {at}); extract other \
                 archives and verify the folder, and use `custos receipt verify` for a receipt"
            ))
        };
        while at < len {
            let mut found = Header::new_old();
            file.read_exact_at(found.as_mut_bytes(), at).map_err(|_| unusual(at))?;
            if found.as_bytes()[0] == 0 {
                break;
            }
            let path = String::from_utf8_lossy(&found.path_bytes()).into_owned();
            let (size, start) = (found.entry_size().map_err(|_| unusual(at))?, at + BLOCK_BYTES);
            let (first, rest) = path.split_once('/').unwrap_or((&path, ""));
            bag::check_listed(rest, files.len() + 1)?;
            let leaves = matches!(first, "" | "." | "..") || rest.split('/').any(|it| it == "..");
            if leaves || first != top.get_or_insert_with(|| first.to_owned()) {
                return Err(Invalid(format!("{path}: is outside the directory of the package")));
            }
            if matches!(found.entry_type(), EntryType::Symlink | EntryType::Link) {
                return Err(bag::not_a_file(&path));
            }
            let is_usual = header(&path, size).is_ok_and(|it| it.as_bytes() == found.as_bytes());
            if !is_usual || size > len - start {
                return Err(unusual(at));
            }
            if files.insert(rest.to_owned(), (start, size)).is_some() {
                return Err(Invalid(format!("{path}: occurs twice")));
            }
            at = (start + size).next_multiple_of(BLOCK_BYTES);
            if at > len || !is_zero(&file, start + size, at) {
                return Err(unusual(start + size));
            }
        }
        match is_zero(&file, at, len) {
            true => Ok(Self { file, files }),
            false => Err(unusual(at)),
        }
    }
}

fn is_zero(mut file: &File, start: u64, end: u64) -> bool {
    file.seek(SeekFrom::Start(start)).is_ok()
        && io::BufReader::new(file.take(end - start)).bytes().all(|it| matches!(it, Ok(0)))
}

impl Files for Archive {
    fn list(&self) -> Result<Vec<String>, Invalid> {
        Ok(self.files.keys().cloned().collect())
    }

    /// The verifier reads one file at a time.
    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        let (offset, len) = self.files.get(path).ok_or(io::ErrorKind::NotFound)?;
        (&self.file).seek(SeekFrom::Start(*offset))?;
        Ok(Box::new((&self.file).take(*len)))
    }
}

/// Returns the header of a file, without time and owner.
fn header(path: &str, size: u64) -> io::Result<Header> {
    let mut header = Header::new_ustar();
    header.set_path(path)?;
    header.set_size(size);
    header.set_entry_type(EntryType::Regular);
    header.set_mode(0o644);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(0);
    header.set_cksum();
    Ok(header)
}

/// Writes the files below `root` to an archive.
pub fn write(root: &Path, paths: &[String], top: &str, to: File) -> io::Result<()> {
    let mut archive = Builder::new(io::BufWriter::with_capacity(1 << 20, to));
    for path in paths {
        let file = File::open(root.join(path))?;
        archive.append(&header(&format!("{top}/{path}"), file.metadata()?.len())?, file)?;
    }
    archive.into_inner()?.into_inner()?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn i7_an_archive_has_only_one_valid_form() {
        let dir = tempfile::tempdir().expect("a directory");
        let (path, names) = (dir.path().join("tar"), ["a", "b"].map(str::to_owned));
        fs::write(dir.path().join("a"), "").expect("written");
        fs::write(dir.path().join("b"), "content").expect("written");
        write(dir.path(), &names, "top", File::create(&path).expect("created")).expect("written");
        let genuine = fs::read(&path).expect("read");
        let list = |bytes: &[u8]| {
            fs::write(&path, bytes).expect("written");
            Archive::open(File::open(&path).expect("opened"))?.list()
        };
        assert_eq!(list(&genuine).as_deref(), Ok(&names[..]));
        for at in (0..genuine.len()).filter(|at| !(1024..1031).contains(at)) {
            let mut changed = genuine.clone();
            changed[at] ^= 0x80;
            assert!(list(&changed).is_err(), "byte {at}");
            assert!(at % 512 == 0 || at > 1536 || list(&genuine[..at]).is_err(), "{at} bytes");
        }
        // GNU tar reads this size as base 64, and finds other headers.
        let mut signed = header("top/a", 0).expect("valid");
        signed.as_old_mut().size = *b"+0\0\0\0\0\0\0\0\0\0\0";
        signed.set_cksum();
        assert!(list(&[signed.as_bytes(), &genuine[512..]].concat()).is_err());
        assert!(list(&[&genuine[..], &genuine[..]].concat()).is_err(), "files after the end");
    }
}
