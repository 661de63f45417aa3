//! The files that earlier runs have uploaded, one JSON object on each line. A lost line only costs time,
//! because the store recognizes a file that is uploaded again, so the file is never synced.

use std::{
    collections::HashMap,
    fs::{File, TryLockError},
    io::{self, BufRead, BufReader, Write},
    os::unix::{ffi::OsStrExt, fs::MetadataExt},
    path::{Path, PathBuf},
};

use custos_core::EvidenceId;
use custos_gateway_client::ClientError;
use serde::{Deserialize, Serialize};

use super::plan::Described;
use crate::{error::Result, output_file::OutputError};

/// Hashes that identify a version of a file, and its description.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Stamp {
    file: String,
    description: String,
}

impl Stamp {
    pub(super) fn of(Described { path, fields, .. }: &Described) -> Result<Self> {
        let metadata = path.metadata();
        let it = metadata.map_err(|source| ClientError::File { path: path.clone(), source })?;
        let version = format!("{} {} {} ", it.len(), it.mtime(), it.mtime_nsec());
        let hash = |bytes: &[u8]| blake3::hash(bytes).to_string();
        Ok(Self {
            file: hash(&[version.as_bytes(), path.as_os_str().as_bytes()].concat()),
            description: hash(&serde_json::to_vec(fields).expect("the keys are text")),
        })
    }
}

/// How far an upload has come.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Step {
    /// It can have been sealed just after an interruption.
    Opened,
    Sealed,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Line {
    #[serde(flatten)]
    stamp: Stamp,
    pub(super) evidence_id: EvidenceId,
    pub(super) step: Step,
}

#[derive(Default)]
pub(super) struct Journal {
    /// Locked. `None` without a report.
    file: Option<(PathBuf, File)>,
    /// The last line about each file.
    earlier: HashMap<String, Line>,
}

pub(super) fn path_beside(report: &Path) -> PathBuf {
    report.with_added_extension("journal")
}

impl Journal {
    pub(super) fn open(report: Option<&Path>) -> Result<Self> {
        let Some(path) = report.map(path_beside) else { return Ok(Self::default()) };
        Ok(Self::read(&path).map_err(|source| OutputError::Io { path, source })?)
    }

    fn read(path: &Path) -> io::Result<Self> {
        let mut file = File::options().read(true).append(true).create(true).open(path)?;
        // Some network file systems have no locks.
        if let Err(TryLockError::WouldBlock) = file.try_lock() {
            return Err(io::Error::other("another `custos put` is using this report"));
        }
        let mut earlier = HashMap::new();
        for line in BufReader::new(&file).split(b'\n') {
            if let Ok(line) = serde_json::from_slice::<Line>(&line?) {
                earlier.insert(line.stamp.file.clone(), line);
            }
        }
        // A crash can have cut off the last line.
        file.write_all(b"\n")?;
        Ok(Self { file: Some((path.to_owned(), file)), earlier })
    }

    /// Returns the last line about a file, and whether its description was the same.
    pub(super) fn find(&self, stamp: &Stamp) -> Option<(&Line, bool)> {
        self.earlier.get(&stamp.file).map(|it| (it, it.stamp.description == stamp.description))
    }

    pub(super) fn add(&self, stamp: &Stamp, evidence_id: EvidenceId, step: Step) -> Result<()> {
        let Some((path, file)) = &self.file else { return Ok(()) };
        let line = serde_json::to_string(&Line { stamp: stamp.clone(), evidence_id, step })
            .expect("the keys are text");
        let written = { file }.write_all((line + "\n").as_bytes());
        Ok(written.map_err(|source| OutputError::Io { path: path.clone(), source })?)
    }
}
