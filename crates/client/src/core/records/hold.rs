use serde::Serialize;

use super::Attribution;
use crate::core::{EvidenceId, EvidenceKind, Stage, Timestamp, named::named_enum};

named_enum!(
    /// Why evidence is held. The first eight reasons are actions of the party (rule R11).
    HoldReason {
        Objection = "objection",
        Complaint = "complaint",
        Petition = "petition",
        Resistance = "resistance",
        Flight = "flight",
        Obstruction = "obstruction",
        Insult = "insult",
        Attack = "attack",
        MassIncident = "mass-incident",
        Emergency = "emergency",
        /// Administrative reconsideration or litigation.
        Litigation = "litigation",
        /// Another reason, which the text of the hold must state.
        Other = "other",
    }
);

/// Selects evidence that matches all given fields. Earlier assignments and descriptors of the
/// evidence match too, so a correction cannot remove evidence from a hold.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct EvidenceFilter {
    pub evidence: Option<EvidenceId>,
    pub recording: Option<String>,
    pub case: Option<String>,
    pub stage: Option<Stage>,
    /// Includes departments of the unit.
    pub org_unit: Option<String>,
    pub recorder: Option<String>,
    /// Certificate number.
    pub officer: Option<String>,
    /// Exact text.
    pub location: Option<String>,
    pub kind: Option<EvidenceKind>,
    /// Earliest time of capture, or of sealing if the time of capture is unknown.
    pub from: Option<Timestamp>,
    /// Exclusive end of the period.
    pub until: Option<Timestamp>,
}

impl EvidenceFilter {
    /// Whether the filter selects all evidence.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A legal hold, which prevents the destruction of evidence until it is released.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Hold {
    /// `H1`, `H2` …
    pub id: String,
    pub reason: HoldReason,
    /// At most 512 bytes; required for [`HoldReason::Other`].
    pub text: Option<String>,
    /// Number of the matter in another system, at most 256 bytes.
    pub reference: Option<String>,
    /// Also applies to evidence that is uploaded later.
    pub target: EvidenceFilter,
    /// The unit of the target, otherwise the unit of the person who created the hold.
    pub org_unit: Option<String>,
    pub placed: Attribution,
    pub review_at: Timestamp,
    /// Who requested the release, if a second person must approve it.
    pub release_requested: Option<Attribution>,
    pub released: Option<Attribution>,
}
