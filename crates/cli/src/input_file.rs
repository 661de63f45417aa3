use std::{fs::File, io::Read, path::Path};

use crate::error::{CliError, Result};
use custos_core::text;

/// Reads a text file of at most `bytes_max`, in any usual encoding.
pub(crate) fn read(path: &Path, bytes_max: u64) -> Result<String> {
    let decoded = text::decode(&read_bytes(path, bytes_max, "")?);
    decoded.map_err(|error| invalid(path, format!("{error}; save the file as UTF-8")))
}

/// Reads a key, a share or a certificate, which can have been copied as text.
pub(crate) fn read_tidy(path: &Path, bytes_max: u64) -> Result<String> {
    read(path, bytes_max).map(|it| text::tidy(&it))
}

/// Reads a file of at most `bytes_max`. `if_larger` is appended to the error for a larger one.
pub(crate) fn read_bytes(path: &Path, bytes_max: u64, if_larger: &str) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(bytes_max + 1).read_to_end(&mut bytes))
        .map_err(|source| invalid(path, source.to_string()))?;
    if bytes.len() as u64 > bytes_max {
        return Err(invalid(path, format!("larger than {}{if_larger}", text::size(bytes_max))));
    }
    Ok(bytes)
}

pub(crate) fn invalid(path: &Path, reason: String) -> CliError {
    CliError::InputFile { path: path.to_owned(), reason }
}

#[cfg(test)]
mod tests {
    use custos_core::ErrorKind;

    use super::*;

    #[test]
    fn missing_large_and_other_files_are_rejected() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let path = folder.path().join("units.csv");
        // Müller in Windows-1252.
        std::fs::write(&path, b"id,title\na,A\nb,M\xfcller\n").expect("written");
        for (path, bytes_max, message) in [
            (path.as_path(), 64, "units.csv: line 3 is not UTF-8, UTF-16 or GB18030; save"),
            (&path, 8, "units.csv: larger than 8 B"),
            (folder.path(), 64, "directory"),
            (&folder.path().join("missing.csv"), 64, "missing.csv: "),
        ] {
            let error = read(path, bytes_max).expect_err("invalid");
            assert!(error.to_string().contains(message), "{error}");
            assert_eq!(error.kind(), ErrorKind::Invalid);
        }
    }
}
