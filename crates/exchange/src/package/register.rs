//! The register of packages (rules R12, R20). Each check registers a copy of each item again, so
//! the newest copies of a package on a medium say where it is and when it was checked.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    Blake3Hash, EvidenceId, Sha256Hash, Timestamp,
    records::{CreateMediaCopy, Record},
};
use custos_verify::report::Report;
use serde::Serialize;

/// A package on one medium.
#[derive(Serialize)]
pub struct Registered {
    /// SHA-256 of its tag manifest.
    pub package: Sha256Hash,
    /// Label of the medium.
    pub medium: String,
    /// Where the medium was at the last check.
    pub location: String,
    /// Time of the last check.
    pub checked_at: Timestamp,
    /// Who checked it last.
    pub checked_by: String,
    /// Its items.
    pub evidence: BTreeSet<EvidenceId>,
}

/// The packages that some copies belong to.
#[derive(Default)]
pub struct Register(BTreeMap<(Sha256Hash, String), Registered>);

impl Register {
    /// Adds a record if it is a copy in a package.
    pub fn add(&mut self, record: Record) {
        let Record::MediaCopy(copy) = record else { return };
        let Some(package) = copy.package else { return };
        let key = (package, copy.medium.clone());
        let mut found = Registered {
            package,
            medium: copy.medium,
            location: copy.location,
            checked_at: copy.created.at,
            checked_by: copy.created.actor,
            evidence: BTreeSet::from([copy.evidence]),
        };
        if let Some(mut other) = self.0.remove(&key) {
            if other.checked_at > found.checked_at {
                std::mem::swap(&mut found, &mut other);
            }
            found.evidence.append(&mut other.evidence);
        }
        self.0.insert(key, found);
    }

    /// Returns the packages, the one with the oldest check first.
    pub fn into_packages(self) -> Vec<Registered> {
        let mut packages = Vec::from_iter(self.0.into_values());
        packages.sort_by_key(|it| it.checked_at);
        packages
    }

    /// Returns the evidence that is in any package.
    pub fn into_evidence(self) -> BTreeSet<EvidenceId> {
        self.0.into_values().flat_map(|it| it.evidence).collect()
    }
}

/// Returns the commands that register a verified package. A clip is not a copy of its evidence.
pub fn copies(report: &Report, medium: &str, location: &str, reason: &str) -> Vec<CreateMediaCopy> {
    let whole = report.items.iter().filter(|it| it.clip.is_none());
    let copies = whole.map(|item| CreateMediaCopy {
        evidence: item.evidence_id.parse().expect("the verifier has formatted it"),
        blake3: Blake3Hash(item.content.blake3),
        medium: medium.trim().to_owned(),
        location: location.trim().to_owned(),
        package: report.package.map(Sha256Hash),
        reason: reason.to_owned(),
    });
    copies.collect()
}
