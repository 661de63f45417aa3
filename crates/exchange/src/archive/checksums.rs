//! Compares a file with the hashes that the old system has recorded.

use std::io::{self, BufRead, BufReader, Read};

use custos_kernels::Sha256;
use data_encoding::HEXLOWER;
use md5::{Digest as _, Md5};

const READ_BYTES: usize = 256 << 10;

/// Hashes of a file, in lower-case hexadecimal.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Checksums {
    pub(super) sha256: Option<String>,
    pub(super) md5: Option<String>,
}

impl Checksums {
    /// Returns whether there is nothing to compare.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sha256.is_none() && self.md5.is_none()
    }

    /// Reads the content, and describes the first hash that differs.
    ///
    /// # Errors
    /// The content cannot be read.
    pub fn mismatch(&self, content: impl Read) -> io::Result<Option<String>> {
        let mut content = BufReader::with_capacity(READ_BYTES, content);
        let mut sha256 = self.sha256.as_ref().map(|_| Sha256::default());
        let mut md5 = self.md5.as_ref().map(|_| Md5::new());
        while let piece @ [_, ..] = content.fill_buf()? {
            sha256.iter_mut().for_each(|it| it.update(piece));
            md5.iter_mut().for_each(|it| it.update(piece));
            let len = piece.len();
            content.consume(len);
        }
        let hashes = [
            ("SHA-256", &self.sha256, sha256.map(|it| HEXLOWER.encode(&it.finalize()))),
            ("MD5", &self.md5, md5.map(|it| HEXLOWER.encode(&it.finalize()))),
        ];
        Ok(hashes.into_iter().find_map(|(name, listed, found)| {
            let (listed, found) = (listed.as_ref()?, found?);
            (*listed != found)
                .then(|| format!("has the {name} {found}, but the table has {listed}"))
        }))
    }
}
