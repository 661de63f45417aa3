//! References to cases, people and devices, as people type them.

use std::fmt;

use crate::core::{
    Descriptor,
    named::named_enum,
    records::{EvidenceFilter, RecordKind},
    text::quoted,
};
pub use crate::shared::reference::*;

named_enum!(
    /// What a reference names.
    ReferenceKind {
        Case = "case",
        /// By certificate number.
        Officer = "officer",
        Recorder = "recorder",
        OrgUnit = "unit",
        Station = "station",
        Person = "person",
    }
);

impl ReferenceKind {
    /// Returns the kind of record whose ID this is. A certificate number is not an ID.
    #[must_use]
    pub fn record_kind(self) -> Option<RecordKind> {
        match self {
            Self::Case => Some(RecordKind::Case),
            Self::Officer => None,
            Self::Recorder => Some(RecordKind::Recorder),
            Self::OrgUnit => Some(RecordKind::OrgUnit),
            Self::Station => Some(RecordKind::Station),
            Self::Person => Some(RecordKind::Person),
        }
    }
}

/// An ID or a certificate number, as somebody has typed it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reference {
    pub kind: ReferenceKind,
    pub text: String,
}

impl Reference {
    /// Returns a reference for each text of a list or an `Option`.
    pub fn some<'a>(kind: ReferenceKind, texts: impl IntoIterator<Item = &'a String>) -> Vec<Self> {
        texts.into_iter().map(|it| Self { kind, text: it.clone() }).collect()
    }

    #[must_use]
    pub fn all_of(descriptor: &Descriptor) -> Vec<Self> {
        [
            Self::some(ReferenceKind::Case, &descriptor.case),
            Self::some(ReferenceKind::Officer, &descriptor.officers),
            Self::some(ReferenceKind::Recorder, &descriptor.recorder),
        ]
        .concat()
    }

    /// Returns the references of a hold that need not be registered.
    #[must_use]
    pub fn of_target(target: &EvidenceFilter) -> Vec<Self> {
        [
            Self::some(ReferenceKind::Officer, &target.officer),
            Self::some(ReferenceKind::Recorder, &target.recorder),
        ]
        .concat()
    }
}

/// Asks which references name no record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckReferences {
    /// At most [`REFERENCES_MAX`].
    pub references: Vec<Reference>,
}

/// A reference that is not the registered spelling of any record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnknownReference {
    pub reference: Reference,
    /// At most [`SIMILAR_MAX`].
    pub similar: Vec<SimilarRecord>,
}

/// A record that a reference could mean.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SimilarRecord {
    /// The ID, or the certificate number of an officer.
    pub id: String,
    /// The name of a person, or the title of a unit that was given by its title.
    pub name: Option<String>,
}

impl UnknownReference {
    /// Whether it is another spelling of a record, which holds and searches accept.
    #[must_use]
    pub fn is_spelling(&self) -> bool {
        self.similar.iter().any(|it| is_alike(&it.id, &self.reference.text))
    }
}

impl fmt::Display for SimilarRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.id)?;
        self.name.iter().try_for_each(|name| write!(f, " ({name})"))
    }
}

impl fmt::Display for UnknownReference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (text, suggestion) = (quoted(&self.reference.text), suggestion(&self.similar));
        match self.reference.kind {
            ReferenceKind::Officer => {
                write!(f, "no officer has the certificate number {text}{suggestion}")
            }
            kind => write!(f, "there is no {kind} {text}{suggestion}"),
        }
    }
}
