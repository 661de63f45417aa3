use std::path::Path;

use custos_core::{ErasureProfile, ErrorKind};
use custos_ports::Entropy;
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::{
    ServerError,
    durable_file::{self, Readers},
    keys::KekId,
};

const FORMAT: u64 = 1;
pub(super) const MANIFEST_FILE: &str = "custosd.json";
const DRAFT: &str = "custosd.json.draft";

/// The content of `custosd.json`: the cluster that a process belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Manifest {
    pub(crate) format_version: u64,
    /// Origin line of the cluster's custody log.
    pub(crate) origin: String,
    /// Erasure profile of the first placement groups, if they are on the disks of this process.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) profile: Option<ErasureProfile>,
    /// Key-encryption key that the gateway of this process has used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) key_id: Option<KekId>,
    /// Backup key that the ledger of this process has used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) backup_key_id: Option<KekId>,
}

/// The field that all formats have.
#[derive(Deserialize)]
struct FormatOnly {
    format_version: u64,
}

impl Manifest {
    /// Describes a process that joins an existing cluster.
    pub(crate) fn of_cluster(origin: String) -> Self {
        Self { format_version: FORMAT, origin, profile: None, key_id: None, backup_key_id: None }
    }

    /// Chooses the origin of a new cluster.
    pub(crate) fn of_new_cluster(name: &str, entropy: &(dyn Entropy + 'static)) -> Self {
        Self::of_cluster(format!("{name}/{}", HEXLOWER.encode(&entropy.array::<4>())))
    }

    /// Reads the manifest. Returns `None` if the first start is not complete.
    pub(crate) fn load(dir: &Path) -> Result<Option<Self>, ServerError> {
        load(&dir.join(MANIFEST_FILE))
    }

    /// Reads the draft that an interrupted first start has left.
    pub(crate) fn load_draft(dir: &Path) -> Result<Option<Self>, ServerError> {
        load(&dir.join(DRAFT))
    }

    pub(crate) fn save_draft(&self, dir: &Path) -> Result<(), ServerError> {
        durable_file::replace(&dir.join(DRAFT), self.text().as_bytes(), Readers::Everyone)
    }

    /// Writes the manifest and removes the draft.
    pub(crate) fn save(&self, dir: &Path) -> Result<(), ServerError> {
        durable_file::replace(&dir.join(MANIFEST_FILE), self.text().as_bytes(), Readers::Everyone)?;
        Self::remove_draft(dir)
    }

    pub(crate) fn remove_draft(dir: &Path) -> Result<(), ServerError> {
        durable_file::remove(&dir.join(DRAFT))
    }

    fn text(&self) -> String {
        serde_json::to_string_pretty(self).expect("all values are plain strings") + "\n"
    }
}

fn load(path: &Path) -> Result<Option<Manifest>, ServerError> {
    let Some(text) = durable_file::read_text(path)? else { return Ok(None) };
    let damaged = |error: serde_json::Error| {
        let message = format!(
            "{} is damaged: {error}; restore it from a copy, or see docs/operating/ledger-damage.md",
            path.display()
        );
        ServerError::new(ErrorKind::Integrity, message)
    };
    // A newer format can have other fields.
    let FormatOnly { format_version } = serde_json::from_str(&text).map_err(damaged)?;
    if format_version > FORMAT {
        let message = format!(
            "{} was written by a newer custosd: its format is {format_version}, this version reads \
             {FORMAT}",
            path.display()
        );
        return Err(ServerError::new(ErrorKind::Invalid, message));
    }
    serde_json::from_str(&text).map(Some).map_err(damaged)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const TEXT: &str = r#"{
  "format_version": 1,
  "origin": "custos.dev/4168a606",
  "profile": "4+2",
  "key_id": "abababababababab"
}
"#;

    #[test]
    fn the_file_has_the_documented_format_and_replaces_the_draft() {
        let dir = tempfile::tempdir().expect("tempdir");
        let load = || Manifest::load(dir.path()).expect("readable");
        assert_eq!(load(), None);
        let manifest = Manifest {
            profile: Some(ErasureProfile::P4_2),
            key_id: Some(KekId([0xab; 8])),
            ..Manifest::of_cluster("custos.dev/4168a606".to_owned())
        };
        manifest.save_draft(dir.path()).expect("saved");
        assert_eq!(load(), None);
        assert_eq!(Manifest::load_draft(dir.path()).expect("readable").as_ref(), Some(&manifest));
        manifest.save(dir.path()).expect("saved");
        assert_eq!(fs::read_to_string(dir.path().join(MANIFEST_FILE)).expect("read"), TEXT);
        assert_eq!(load(), Some(manifest));
        assert_eq!(Manifest::load_draft(dir.path()).expect("readable"), None);
    }

    #[test]
    fn a_newer_format_is_invalid_and_a_damaged_file_has_no_integrity() {
        let dir = tempfile::tempdir().expect("tempdir");
        let cases: [(&str, ErrorKind); 7] = [
            (r#"{"format_version": 2, "shape": "another"}"#, ErrorKind::Invalid),
            ("", ErrorKind::Integrity),
            ("{}", ErrorKind::Integrity),
            (&TEXT[..TEXT.len() / 2], ErrorKind::Integrity),
            (&TEXT.replace("4+2", "9+9"), ErrorKind::Integrity),
            (&TEXT.replace("profile", "colour"), ErrorKind::Integrity),
            (&TEXT.replace("abab\"", "\""), ErrorKind::Integrity),
        ];
        for (text, kind) in cases {
            fs::write(dir.path().join(MANIFEST_FILE), text).expect("write");
            assert_eq!(Manifest::load(dir.path()).expect_err(text).kind(), kind, "{text}");
        }
    }
}
