//! The register of packages (rules R12, R20). Each check registers a copy of each item again, so
//! the newest copies of a package on a medium say where it is and when it was checked.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    Blake3Hash, EvidenceId, Sha256Hash, Timestamp,
    records::{Attribution, CreateMediaCopy, Record},
    reference::fold,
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
    /// The check that the medium has failed since then.
    pub failed: Option<Attribution>,
}

/// The packages that some copies belong to.
#[derive(Default)]
pub struct Register {
    packages: BTreeMap<(Sha256Hash, String), Registered>,
    /// The evidence with a copy that counts.
    evidence: BTreeSet<EvidenceId>,
}

impl Register {
    /// Adds a record if it is a copy in a package. Add them in the order of their registration.
    pub fn add(&mut self, record: Record, failed: Option<Attribution>) {
        let Record::MediaCopy(copy) = record else { return };
        let Some(package) = copy.package else { return };
        self.evidence.extend(failed.is_none().then_some(copy.evidence));
        let key = (package, fold(&copy.medium));
        let mut found = Registered {
            package,
            medium: copy.medium,
            location: copy.location,
            checked_at: copy.created.at,
            checked_by: copy.created.actor,
            evidence: BTreeSet::from([copy.evidence]),
            failed,
        };
        if let Some(mut other) = self.packages.remove(&key) {
            found.evidence.append(&mut other.evidence);
        }
        self.packages.insert(key, found);
    }

    /// Returns the packages, the one with the oldest check first.
    pub fn into_packages(self) -> Vec<Registered> {
        let mut packages = Vec::from_iter(self.packages.into_values());
        packages.sort_by_key(|it| it.checked_at);
        packages
    }

    /// Returns the evidence that is in a package on a medium that has not failed.
    pub fn into_evidence(self) -> BTreeSet<EvidenceId> {
        self.evidence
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
