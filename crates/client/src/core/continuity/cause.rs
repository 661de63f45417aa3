//! Findings that are newer than [`FindingKind`] (ADR 47).

use super::{Finding, FindingKind};
use crate::core::{EvidenceId, named::named_enum};

named_enum!(
    /// A special case of a [`FindingKind`]. The text of such a finding starts with the name of its
    /// cause and a colon, so a program that knows only the kinds shows it too.
    #[non_exhaustive]
    Cause {
        /// Segments from the stated first one on have not arrived.
        MissingStart = "missing-start",
        /// Segments up to the stated last one have not arrived.
        MissingEnd = "missing-end",
        /// Video or audio is empty, or its content is known to be something else.
        NoRecording = "no-recording",
        /// The registered key of the recorder has not signed the content.
        InvalidSignature = "invalid-signature",
        /// The recorder has a registered key, but the upload has no signature.
        MissingSignature = "missing-signature",
        /// A gateway has read other bytes than the sealed ones.
        FailedReadBack = "failed-read-back",
    }
);

impl Cause {
    /// The kind of its findings.
    #[must_use]
    pub fn kind(self) -> FindingKind {
        match self {
            Self::MissingStart | Self::MissingEnd => FindingKind::MissingNumber,
            Self::NoRecording | Self::InvalidSignature | Self::MissingSignature => {
                FindingKind::MediaMismatch
            }
            Self::FailedReadBack => FindingKind::DamagedMedia,
        }
    }

    #[must_use]
    pub fn finding(self, evidence: EvidenceId, description: impl std::fmt::Display) -> Finding {
        Finding {
            kind: self.kind(),
            evidence,
            previous: None,
            duration_ms: None,
            first_number: None,
            last_number: None,
            text: format!("{self}: {description}"),
        }
    }
}

impl Finding {
    fn split(&self) -> Option<(Cause, &str)> {
        let (name, description) = self.text.split_once(": ")?;
        Some((Cause::from_name(name)?, description))
    }

    #[must_use]
    pub fn cause(&self) -> Option<Cause> {
        self.split().map(|(cause, _)| cause)
    }

    /// Returns the name of its cause, or else that of its kind.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.cause().map_or(self.kind.name(), Cause::name)
    }

    /// Returns its text without the name of the cause.
    #[must_use]
    pub fn description(&self) -> &str {
        self.split().map_or(&self.text, |(_, description)| description)
    }
}
