use std::{fs::File, io::Read, path::Path};

use crate::error::{CliError, Result};
use custos_core::text;

/// Reads a text file of at most `bytes_max`.
pub(crate) fn read(path: &Path, bytes_max: u64) -> Result<String> {
    read_text(path, bytes_max, "", "UTF-8")
}

/// Reads a CSV file of at most `bytes_max`.
pub(crate) fn read_csv(path: &Path, bytes_max: u64) -> Result<String> {
    // The format has this name in Excel.
    read_text(path, bytes_max, "; divide it", "`CSV UTF-8`")
}

fn read_text(path: &Path, bytes_max: u64, if_larger: &str, format: &str) -> Result<String> {
    let error = |reason: String| CliError::InputFile { path: path.to_owned(), reason };
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(bytes_max + 1).read_to_end(&mut bytes))
        .map_err(|source| error(source.to_string()))?;
    if bytes.len() as u64 > bytes_max {
        return Err(error(format!("larger than {}{if_larger}", text::size(bytes_max))));
    }
    String::from_utf8(bytes).map_err(|invalid| {
        let valid = &invalid.as_bytes()[..invalid.utf8_error().valid_up_to()];
        let line = 1 + valid.iter().filter(|byte| **byte == b'\n').count();
        error(format!("line {line} is not UTF-8; save the file as {format}"))
    })
}

#[cfg(test)]
mod tests {
    use custos_core::ErrorKind;

    use super::*;

    #[test]
    fn missing_large_and_other_files_are_rejected() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let path = folder.path().join("units.csv");
        // 交通 in GBK.
        std::fs::write(&path, b"id,title\na,A\nb,\xbd\xbb\xcd\xa8\n").expect("written");
        for (path, bytes_max, message) in [
            (path.as_path(), 64, "units.csv: line 3 is not UTF-8; save the file as `CSV UTF-8`"),
            (&path, 8, "units.csv: larger than 8 B; divide it"),
            (folder.path(), 64, "directory"),
            (&folder.path().join("missing.csv"), 64, "missing.csv: "),
        ] {
            let error = read_csv(path, bytes_max).expect_err("invalid");
            assert!(error.to_string().contains(message), "{error}");
            assert_eq!(error.kind(), ErrorKind::Invalid);
        }
    }
}
