use std::ops::Range;

use serde::Serialize;

use super::Attribution;
use crate::core::{EvidenceId, Timestamp, named::named_enum};

named_enum!(
    /// Type of access that a grant allows (rules R18, R20).
    GrantScope {
        View = "view",
        Copy = "copy",
        /// Export of the original, after a copy was made.
        Original = "original",
    }
);

named_enum!(
    GrantState {
        /// The application is neither approved nor denied.
        Pending = "pending",
        Approved = "approved",
        Denied = "denied",
        Revoked = "revoked",
    }
);

/// A range of plaintext bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct ByteRange {
    pub start: u64,
    /// Exclusive.
    pub end: u64,
}

impl ByteRange {
    /// Whether all bytes of `other` are in this range.
    #[must_use]
    pub fn contains(self, other: Self) -> bool {
        self.start <= other.start && other.end <= self.end
    }
}

impl From<Range<u64>> for ByteRange {
    fn from(Range { start, end }: Range<u64>) -> Self {
        Self { start, end }
    }
}

/// A time range of evidence, and the bytes that a player needs for it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Clip {
    /// From the start of the recording.
    pub start_ms: u64,
    /// Exclusive.
    pub end_ms: u64,
    /// What `ranges` disclose. It starts at the preceding key frame.
    pub covered_start_ms: u64,
    pub covered_end_ms: u64,
    /// The index of the container and the media, in order. A gateway determines them.
    pub ranges: Vec<ByteRange>,
    /// Fixes the playable file that a package can have. A gateway determines it.
    pub layout_sha256: Option<crate::core::Sha256Hash>,
}

/// An applicant outside the agency (rule R27).
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ExternalParty {
    /// 1 to 256 bytes.
    pub name: String,
    /// Contact details, at most 256 bytes.
    pub contact: Option<String>,
    /// Relationship to the case, such as `party of the case`, 1 to 64 bytes.
    pub relationship: String,
}

/// Permission of one person to access certain evidence, or the application for it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Grant {
    /// `G1`, `G2` …
    pub id: String,
    /// The person who can use the grant: the one who applied, also for an external party.
    pub holder: String,
    pub external_party: Option<ExternalParty>,
    pub scope: GrantScope,
    /// At most 64 items; all evidence of `case` if empty.
    pub evidence: Vec<EvidenceId>,
    pub case: Option<String>,
    /// The whole evidence if absent.
    pub range: Option<ByteRange>,
    /// Replaces `range`.
    pub clip: Option<Clip>,
    /// 1 to 512 bytes.
    pub purpose: String,
    /// The unit of the evidence.
    pub org_unit: Option<String>,
    pub applied: Attribution,
    /// Deadline for the approval or denial.
    pub response_due: Timestamp,
    /// The end of the validity that the applicant asks for.
    pub requested_until: Option<Timestamp>,
    pub state: GrantState,
    /// Who approved or denied the grant.
    pub decided: Option<Attribution>,
    pub revoked: Option<Attribution>,
    /// End of the validity, exclusive.
    pub valid_until: Option<Timestamp>,
    pub max_uses: u32,
    pub uses: u32,
}
