//! The table of all figures, in the order in which they are shown.

use super::percent;
use crate::named::named_enum;

macro_rules! figures {
    (
        counts { $($(#[$doc:meta])* $count:ident = $name:literal, $of:ident, protocol $protocol:literal;)+ }
        rates { $($(#[$rate_doc:meta])* $rate:ident = $text:literal, $part:ident of $base:ident;)+ }
    ) => {
        named_enum!(
            /// A count of records, or a ratio of two counts.
            Figure { $($(#[$doc])* $count = $name,)+ $($(#[$rate_doc])* $rate = $text,)+ }
        );

        impl Figure {
            pub const COUNTS: &[Self] = &[$(Self::$count),+];
            pub const RATES: &[Self] = &[$(Self::$rate),+];

            /// Returns the two counts of a rate: the one that explains it, and the one that it relates to.
            #[must_use]
            pub fn sources(self) -> Option<[Self; 2]> {
                match self { $(Self::$rate => Some([Self::$part, Self::$base]),)+ _ => None }
            }

            #[must_use]
            pub fn population(self) -> Population {
                match self { $(Self::$count => Population::$of,)+ _ => self.listed().population() }
            }

            /// Returns the first version of the protocols in which the ledger counts it.
            #[must_use]
            pub fn protocol(self) -> u32 {
                match self { $(Self::$count => $protocol,)+ _ => self.listed().protocol() }
            }
        }
    };
}

// The search index stores the counts by their positions, so a new one needs a new `FORMAT` there.
figures! {
    counts {
        Items = "items", Evidence, protocol 1;
        AudioVisual = "audio-visual", Evidence, protocol 1;
        /// Counted in milliseconds.
        Hours = "hours", Evidence, protocol 1;
        MissingSegments = "missing-segments", Evidence, protocol 1;
        Unassigned = "unassigned", Evidence, protocol 1;
        LateUploads = "late-uploads", Evidence, protocol 1;
        Gaps = "gaps", Evidence, protocol 1;
        MissingNotices = "missing-notices", Evidence, protocol 1;
        /// Video and audio without a written note (rules R6, R17).
        MissingNotes = "missing-notes", Evidence, protocol 2;
        Reviewed = "reviewed", Evidence, protocol 1;
        FailedReviews = "failed-reviews", Evidence, protocol 1;
        Cases = "cases", CasesOpened, protocol 1;
        IncompleteCases = "incomplete-cases", CasesOpened, protocol 1;
        ArchivesDue = "archives-due", CasesDue, protocol 1;
        LateArchives = "late-archives", CasesDue, protocol 1;
        Recorders = "recorders", Recorders, protocol 1;
        SilentRecorders = "silent-recorders", Recorders, protocol 1;
        Findings = "findings", Findings, protocol 1;
        OverdueFindings = "overdue-findings", Findings, protocol 1;
    }
    rates {
        /// 上传率
        UploadRate = "upload-rate", MissingSegments of AudioVisual;
        /// 关联率
        AssignmentRate = "assignment-rate", Unassigned of Items;
        /// 及时率
        TimelinessRate = "timeliness-rate", LateUploads of AudioVisual;
        ContinuityRate = "continuity-rate", Gaps of AudioVisual;
        /// 抽查率
        ReviewRate = "review-rate", Reviewed of AudioVisual;
        PassRate = "pass-rate", FailedReviews of Reviewed;
        CompletenessRate = "completeness-rate", IncompleteCases of Cases;
        ArchiveRate = "archive-rate", LateArchives of ArchivesDue;
        RecorderUse = "recorder-use", SilentRecorders of Recorders;
        CorrectionRate = "correction-rate", OverdueFindings of Findings;
    }
}

/// The records that a figure counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Population {
    Evidence,
    CasesOpened,
    CasesDue,
    Recorders,
    Findings,
}

impl Figure {
    /// Returns the count whose records explain this figure.
    #[must_use]
    pub fn listed(self) -> Self {
        self.sources().map_or(self, |[explaining, _]| explaining)
    }

    /// Formats a value: `97.5 %`, `12.3` hours, `17`, or a dash.
    #[must_use]
    pub fn format(self, value: Option<f64>) -> String {
        match value {
            None => "–".to_owned(),
            Some(rate) if self.sources().is_some() => format!("{} %", percent(rate)),
            Some(hours) if self == Self::Hours && hours < 1.0 => format!("{hours:.2}"),
            Some(hours) if self == Self::Hours => format!("{hours:.1}"),
            Some(count) => format!("{count:.0}"),
        }
    }
}
