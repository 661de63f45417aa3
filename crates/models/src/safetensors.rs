//! Reads weights from a file in the format safetensors: a length, a table in JSON, and the numbers.

use std::{
    collections::HashMap,
    fs::File,
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use serde::Deserialize;

use crate::{Result, invalid};

const TABLE_BYTES_MAX: u64 = 16 << 20;

/// The table also has an entry of remarks, without these fields.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Entry {
    dtype: String,
    shape: Vec<usize>,
    data_offsets: (u64, u64),
}

pub(crate) struct Weights {
    path: PathBuf,
    file: File,
    table: HashMap<String, Entry>,
    data_start: u64,
}

impl Weights {
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let open = || {
            let (file, mut length) = (File::open(path)?, [0; 8]);
            file.read_exact_at(&mut length, 0)?;
            let length = u64::from_le_bytes(length);
            if length > TABLE_BYTES_MAX {
                return Err(io::Error::other("it has another format, or is a pointer of Git LFS"));
            }
            let mut table = vec![0; length as usize];
            file.read_exact_at(&mut table, 8)?;
            let table: HashMap<String, Entry> = serde_json::from_slice(&table)?;
            let data_bytes = file.metadata()?.len().saturating_sub(8 + length);
            if table.values().any(|it| it.data_offsets.1 > data_bytes) {
                return Err(io::Error::other("it is cut off"));
            }
            Ok(Self { path: path.to_owned(), file, table, data_start: 8 + length })
        };
        open().map_err(|error| invalid(path, format!("is no valid safetensors file: {error}")))
    }

    /// Returns the numbers of a tensor, which must have this shape.
    pub(crate) fn read(&self, name: &str, shape: &[usize]) -> Result<Vec<f32>> {
        let fault = |reason: String| invalid(&self.path, format!("tensor {name} {reason}"));
        let entry = self.table.get(name).ok_or_else(|| fault("is missing".into()))?;
        let (start, end) = entry.data_offsets;
        let mut bytes = vec![0; end.saturating_sub(start) as usize];
        let read = self.file.read_exact_at(&mut bytes, self.data_start + start.min(end));
        read.map_err(|it| invalid(&self.path, it))?;
        let halves = bytes.as_chunks().0.iter().map(|it| u32::from(u16::from_le_bytes(*it)));
        let numbers: Vec<f32> = match entry.dtype.as_str() {
            "F32" => bytes.as_chunks().0.iter().map(|it| f32::from_le_bytes(*it)).collect(),
            "F16" => halves.map(from_half).collect(),
            "BF16" => halves.map(|bits| f32::from_bits(bits << 16)).collect(),
            other => return Err(fault(format!("has the type {other}; must be F32, F16 or BF16"))),
        };
        let count = shape.iter().try_fold(1, |count: usize, it| count.checked_mul(*it));
        if entry.shape != shape || count != Some(numbers.len()) || numbers.is_empty() {
            return Err(fault(format!("does not have the shape {shape:?} of config.json")));
        }
        Ok(numbers)
    }
}

/// Converts a finite number of 16 bits. The factor is the difference of the exponents' biases.
fn from_half(bits: u32) -> f32 {
    f32::from_bits((bits & 0x8000) << 16 | (bits & 0x7fff) << 13) * 2f32.powi(112)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_type_is_read_and_each_fault_is_named() {
        let table = br#"{"__metadata__":{"format":"pt"},
            "half":{"dtype":"F16","shape":[2],"data_offsets":[0,4]},
            "brain":{"dtype":"BF16","shape":[1],"data_offsets":[2,4]},
            "whole":{"dtype":"I8","shape":[4],"data_offsets":[0,4]}}"#;
        let bytes = [&(table.len() as u64).to_le_bytes()[..], table, &[1, 0, 0, 0xc1]].concat();
        let file = tempfile::NamedTempFile::new().expect("a file");
        let read = |bytes: &[u8], name, length| {
            std::fs::write(file.path(), bytes).expect("written");
            Weights::open(file.path())?.read(name, &[length])
        };
        assert_eq!(read(&bytes, "half", 2).expect("valid"), [2f32.powi(-24), -2.5]);
        assert_eq!(read(&bytes, "brain", 1).expect("valid"), [-8.0]);
        for (result, cause) in [
            (read(&bytes, "half", 3), "shape"),
            (read(&bytes, "whole", 4), "type I8"),
            (read(&bytes, "other", 1), "is missing"),
            (read(&bytes[..bytes.len() - 1], "half", 2), "cut off"),
            (read(b"version of a pointer", "half", 2), "Git LFS"),
        ] {
            let error = result.expect_err(cause).to_string();
            assert!(error.contains(cause), "{error}");
        }
    }
}
