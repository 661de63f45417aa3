use custos_core::{DiskGeneration, DiskId, ParseError, RunId};
use serde::{Deserialize, Serialize};

const FORMAT: &str = "custos-disk";

/// The identity file of a disk or bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiskIdentity {
    /// Assigned when the disk is initialized.
    pub id: DiskId,
    /// The origin of its cluster. A new disk and a disk of release 0.1.0 have none.
    pub cluster: Option<String>,
    pub generation: DiskGeneration,
    /// A claim that the ledger has not accepted yet.
    pub opening: Option<DiskOpening>,
}

/// A disk's claim to its next generation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DiskOpening {
    pub generation: DiskGeneration,
    /// Distinguishes this claim from that of a copy of the disk.
    pub run: RunId,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DiskIdentityError {
    /// Has the reason.
    Damaged(String),
    /// Has the unsupported version.
    Newer(u64),
}

#[derive(Serialize, Deserialize)]
struct Stored {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cluster: Option<String>,
    disk_id: String,
    format: String,
    generation: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    opening: Option<StoredOpening>,
    version: u64,
}

#[derive(Serialize, Deserialize)]
struct StoredOpening {
    generation: u64,
    run: String,
}

/// Fields that all versions have.
#[derive(Deserialize)]
struct Header {
    format: String,
    version: u64,
}

impl DiskIdentity {
    /// The written version and the newest supported one.
    pub const VERSION: u64 = 1;

    /// The identity of a new disk, which was never in service.
    #[must_use]
    pub fn new(id: DiskId) -> Self {
        Self { id, cluster: None, generation: DiskGeneration(0), opening: None }
    }

    /// Returns whether a cluster has taken the disk.
    #[must_use]
    pub fn is_used(&self) -> bool {
        self.cluster.is_some() || self.generation.0 > 0
    }

    /// Claims the next generation. An unfinished claim remains, so that a registration whose
    /// response was lost can be retried.
    #[must_use]
    pub fn begin_opening(&self, run: RunId) -> (Self, DiskOpening) {
        let generation = DiskGeneration(self.generation.0.saturating_add(1));
        let opening = self.opening.unwrap_or(DiskOpening { generation, run });
        (Self { opening: Some(opening), ..self.clone() }, opening)
    }

    /// Adopts the claimed generation, if any.
    #[must_use]
    pub fn finish_opening(&self) -> Self {
        let generation = self.opening.map_or(self.generation, |opening| opening.generation);
        Self { generation, opening: None, ..self.clone() }
    }

    #[must_use]
    pub fn encode(&self) -> String {
        let stored = Stored {
            cluster: self.cluster.clone(),
            disk_id: self.id.to_string(),
            format: FORMAT.to_owned(),
            generation: self.generation.0,
            opening: self.opening.map(|opening| StoredOpening {
                generation: opening.generation.0,
                run: opening.run.to_string(),
            }),
            version: Self::VERSION,
        };
        let mut text = serde_json::to_string_pretty(&stored).expect("plain fields have JSON");
        text.push('\n');
        text
    }

    /// # Errors
    /// If the text is damaged or has a newer version.
    pub fn decode(text: &[u8]) -> Result<Self, DiskIdentityError> {
        let damaged = |reason: String| DiskIdentityError::Damaged(reason);
        // A newer version can differ in all other fields.
        let Header { format, version } =
            serde_json::from_slice(text).map_err(|error| damaged(error.to_string()))?;
        if format != FORMAT {
            return Err(damaged(format!("format is {format:?}; must be {FORMAT:?}")));
        }
        if version > Self::VERSION {
            return Err(DiskIdentityError::Newer(version));
        }
        let Stored { cluster, disk_id, generation, opening, .. } =
            serde_json::from_slice(text).map_err(|error| damaged(error.to_string()))?;
        let opening = opening.map(|StoredOpening { generation, run }| {
            let run = run.parse().map_err(|error: ParseError| damaged(error.to_string()))?;
            Ok(DiskOpening { generation: DiskGeneration(generation), run })
        });
        Ok(Self {
            cluster,
            id: disk_id.parse().map_err(|error: ParseError| damaged(error.to_string()))?,
            generation: DiskGeneration(generation),
            opening: opening.transpose()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: DiskId = DiskId::from_bytes([0xd1; 16]);
    const RUN: RunId = RunId::from_bytes([0x0b; 16]);

    #[test]
    fn the_file_has_the_documented_format() {
        let new = DiskIdentity::new(ID);
        let (claimed, _) =
            DiskIdentity { generation: DiskGeneration(7), ..new.clone() }.begin_opening(RUN);
        let joined =
            DiskIdentity { cluster: Some("custos.test/0a1b2c3d".to_owned()), ..new.clone() };
        for (identity, golden) in [
            (new, include_str!("../tests/golden/disk-v1.json")),
            (joined, include_str!("../tests/golden/disk-v1-cluster.json")),
            (claimed, include_str!("../tests/golden/disk-v1-opening.json")),
        ] {
            assert_eq!(identity.encode(), golden);
            assert_eq!(DiskIdentity::decode(golden.as_bytes()), Ok(identity));
        }
    }

    #[test]
    fn an_unfinished_claim_remains() {
        let (claimed, claim) = DiskIdentity::new(ID).begin_opening(RUN);
        assert_eq!(claim, DiskOpening { generation: DiskGeneration(1), run: RUN });
        assert_eq!(claimed.begin_opening(RunId::from_bytes([1; 16])), (claimed.clone(), claim));
        let opened = claimed.finish_opening();
        assert_eq!((opened.generation, opened.opening), (DiskGeneration(1), None));
        assert_eq!(opened.finish_opening(), opened);
    }

    #[test]
    fn newer_and_damaged_identities_are_rejected() {
        let newer = DiskIdentity::decode(br#"{"format":"custos-disk","version":9}"#);
        assert_eq!(newer, Err(DiskIdentityError::Newer(9)));
        let right = DiskIdentity::new(ID).begin_opening(RUN).0.encode();
        for text in [
            "",
            "[]",
            r#"{"format":"other","version":1}"#,
            r#"{"format":"custos-disk"}"#,
            &right.replace("d1d1", "d1"),
            &right.replace("\"generation\": 0", "\"generation\": -7"),
            &right.replace("0b0b", "0bxx"),
            &right[..right.len() / 2],
        ] {
            let outcome = DiskIdentity::decode(text.as_bytes());
            assert!(matches!(outcome, Err(DiskIdentityError::Damaged(_))), "{text}: {outcome:?}");
        }
    }
}
