//! Redactions: copies of a recording or photo in which masks hide what a recipient must not see or
//! hear (rules R19 and R27, ADR 58).
//!
//! A [`Redaction`] follows the work from its start to its answer. Its [`Draft`] has the [`Mask`]s that
//! people edit. The [`Plan`] is the part of the draft that a worker renders, and the custody log binds.

mod mask;
mod plan;

use serde::{Deserialize, Serialize};

pub use self::{
    mask::{KeyFrame, Mask, MaskKind, MaskReason, PictureSize, Rectangle},
    plan::{Doubt, DoubtCause, Draft, Plan},
};
use crate::core::{
    EvidenceId, LogIndex,
    derived::{DerivedFile, Job},
    named::named_enum,
    records::{Attribution, Grant},
};

pub const MASKS_MAX: usize = 2000;
/// Most key frames and doubtful moments of all masks together. A draft must fit into one command.
pub const KEY_FRAMES_MAX: usize = 25_000;
/// Largest encoded command that saves a draft: enough for one at all its limits.
pub const DRAFT_COMMAND_BYTES_MAX: usize = 768 << 10;
/// Enough for 16 Chinese characters.
pub const MASK_ID_BYTES_MAX: usize = 48;
pub const LABEL_CHARS_MAX: usize = 40;
/// Largest coordinate or size.
pub const PIXELS_MAX: u32 = 65_535;
/// Latest time: 48 hours.
pub const TIME_MS_MAX: u64 = 48 * 3_600_000;

named_enum!(
    #[non_exhaustive]
    RedactionState {
        Draft = "draft",
        Rendering = "rendering",
        /// The copy shows the current masks. A change makes it a draft again.
        Rendered = "rendered",
        /// It waits for a second person, and cannot change.
        Submitted = "submitted",
        /// Its grant is approved.
        Released = "released",
        /// The recipient's link or package has been made.
        Answered = "answered",
        /// It was given up, or its grant was denied or revoked before the answer.
        Cancelled = "cancelled",
    }
);

impl RedactionState {
    #[must_use]
    pub fn is_editable(self) -> bool {
        self < Self::Submitted
    }

    /// Whether somebody still has to do something.
    #[must_use]
    pub fn is_open(self) -> bool {
        self < Self::Answered
    }
}

/// The work on one redacted copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Redaction {
    /// `RD1`, `RD2` …
    pub id: String,
    pub original: EvidenceId,
    /// The part of the original that the copy has.
    pub start_ms: u64,
    /// Exclusive. `None` is the end of the original.
    pub end_ms: Option<u64>,
    pub state: RedactionState,
    /// Counts the changes of the draft, from 0 on.
    pub revision: u64,
    /// The application that it answers. From the submission on, that grant covers only the copy.
    pub grant: Option<String>,
    /// All who have started, changed or submitted it. None of them may release it.
    pub editors: Vec<String>,
    /// The search for faces. `None` if the original has no picture.
    pub detection: Option<Job>,
    /// The derived file with the [`Proposals`].
    pub proposals: Option<EvidenceId>,
    /// `None` unless the rendering of this revision was requested.
    pub rendering: Option<Job>,
    pub copy: Option<DerivedFile>,
    /// Those who have opened the whole of this copy.
    pub watched_by: Vec<String>,
    /// Who has last sent it back to its editors, and why.
    pub returned: Option<Attribution>,
    pub released: Option<Attribution>,
    /// The entry of the custody log that binds the copy to the original, the plan and the people.
    pub release_index: Option<LogIndex>,
}

/// A redaction with all that its pages show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RedactionDetails {
    #[serde(flatten)]
    pub redaction: Redaction,
    /// A reader who may not watch the original gets only the masks of the released plan.
    #[serde(flatten)]
    pub draft: Draft,
    pub application: Option<Grant>,
    /// The revision of the application, for its approval.
    pub application_revision: Option<u32>,
    /// Those that the policy allows.
    pub reasons: Vec<MaskReason>,
    /// The reader may edit it, whenever its state allows that.
    pub may_edit: bool,
    /// The reader may release it, after its submission and after watching the copy.
    pub may_release: bool,
}

impl RedactionDetails {
    #[must_use]
    pub fn plan(&self) -> Plan {
        self.draft.plan(&self.redaction)
    }
}

/// What the face detector has found. A derived file has it as JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposals {
    /// In the order of their starts.
    pub tracks: Vec<FaceTrack>,
}

impl Proposals {
    /// # Errors
    /// The bytes are not such a file.
    pub fn from_json(bytes: &[u8]) -> Result<Self, serde_json::Error> {
        serde_json::from_slice(bytes)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaceTrack {
    /// Its IDs are `face-1`, `face-2` …
    pub mask: Mask,
    /// A small picture of the face.
    pub jpeg_base64: String,
}

/// A step of a redaction that needs no signature. The release is the approval of its grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RedactionStep {
    /// Replaces the draft, if `revision` is still the current one.
    Save { draft: Draft, revision: Option<u64> },
    /// Starts a failed search for faces again.
    Detect,
    /// Lets a worker make the copy.
    Render { revision: Option<u64> },
    /// Narrows the application to the copy, and asks for the release. A redaction that was started
    /// without an application needs `grant`.
    Submit { grant: Option<String>, revision: Option<u64> },
    /// Sends a submitted redaction back to its editors.
    Return { reason: String },
    /// Gives it up. Its application stays pending.
    Cancel { reason: String },
}

/// A page can be empty and still have a next page.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RedactionPage {
    /// Newest first.
    pub redactions: Vec<Redaction>,
    pub next: Option<String>,
}
