//! All masks of a redaction: as people edit them, and as they are rendered and proven.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{KEY_FRAMES_MAX, LABEL_CHARS_MAX, MASKS_MAX, Mask, MaskKind, Redaction};
use crate::core::{Rejection, RejectionCode, Rule, named::named_enum};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Draft {
    /// Written into the picture, such as the recipient's name.
    #[serde(default)]
    pub label: Option<String>,
    pub masks: Vec<Mask>,
}

/// All that determines a copy besides its original. The recipient gets it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The time of the original at which the copy starts.
    pub start_ms: u64,
    /// Exclusive. `None` is the end of the original.
    pub end_ms: Option<u64>,
    pub label: Option<String>,
    /// In the order of their starts.
    pub masks: Vec<Mask>,
}

named_enum!(
    #[non_exhaustive]
    DoubtCause {
        Begins = "begins",
        Ends = "ends",
        /// The detector had lost the face, or was unsure.
        Unsure = "unsure",
        /// A face track that is switched off begins.
        Shown = "shown",
    }
);

/// A moment at which a copy is most likely to show too much.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Doubt {
    /// From the start of the copy.
    pub at_ms: u64,
    pub cause: DoubtCause,
    pub kind: MaskKind,
    pub mask: String,
}

impl Draft {
    /// # Errors
    /// The first fault, with the position of its mask.
    pub fn check(&self) -> Result<(), Rejection> {
        check(self.label.as_deref(), &self.masks)?;
        let mut ids = BTreeSet::from([""]);
        let repeated = self.masks.iter().position(|it| !ids.insert(&it.id));
        repeated.map_or(Ok(()), |at| {
            invalid(format!("masks[{at}].id"), "is empty, or belongs to another mask".to_owned())
        })
    }

    fn masks_within(&self, redaction: &Redaction) -> impl Iterator<Item = &Mask> {
        let (start, end) = (redaction.start_ms, redaction.end_ms.unwrap_or(u64::MAX));
        self.masks.iter().filter(move |it| it.overlaps(start, end))
    }

    /// Leaves out what only editors need.
    #[must_use]
    pub fn plan(&self, redaction: &Redaction) -> Plan {
        let bare = |it: &Mask| Mask { id: String::new(), doubtful_ms: Vec::new(), ..it.clone() };
        let mut masks: Vec<_> =
            self.masks_within(redaction).filter(|it| !it.off).map(bare).collect();
        masks.sort_by_key(|it| it.start_ms);
        let Redaction { start_ms, end_ms, .. } = *redaction;
        Plan { start_ms, end_ms, label: self.label.clone(), masks }
    }

    /// Returns the moments that the second person should look at, in the order of time.
    #[must_use]
    pub fn doubts(&self, redaction: &Redaction) -> Vec<Doubt> {
        let (start, mut doubts) = (redaction.start_ms, Vec::new());
        let inside = start + 1..redaction.end_ms.unwrap_or(u64::MAX);
        for mask in self.masks_within(redaction) {
            let doubt = |(at, cause): (u64, _)| Doubt {
                at_ms: at.saturating_sub(start),
                cause,
                kind: mask.kind,
                mask: mask.id.clone(),
            };
            // A track that is switched off can pass to another person at such a moment.
            let mut moments: Vec<_> =
                mask.doubtful_ms.iter().map(|it| (*it, DoubtCause::Unsure)).collect();
            if !mask.off {
                moments.push((mask.start_ms, DoubtCause::Begins));
                moments.extend(mask.end_ms.map(|it| (it, DoubtCause::Ends)));
            } else if mask.kind == MaskKind::Face {
                doubts.push(doubt((mask.start_ms, DoubtCause::Shown)));
            }
            doubts.extend(moments.into_iter().filter(|(at, _)| inside.contains(at)).map(doubt));
        }
        doubts.sort();
        doubts
    }
}

impl Plan {
    /// Returns the file `masks.json` of a package. The custody log has its SHA-256.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a plan has no map") + "\n"
    }

    /// # Errors
    /// The bytes are not a valid plan.
    pub fn from_json(bytes: &[u8]) -> Result<Self, Rejection> {
        let plan: Self = serde_json::from_slice(bytes)
            .or_else(|error| invalid("masks".to_owned(), error.to_string()))?;
        check(plan.label.as_deref(), &plan.masks).map(|()| plan)
    }
}

fn check(label: Option<&str>, masks: &[Mask]) -> Result<(), Rejection> {
    let is_line = |it: &str| !it.trim().is_empty() && !it.contains(char::is_control);
    if label.is_some_and(|it| !is_line(it) || it.chars().count() > LABEL_CHARS_MAX) {
        let reason = format!("must be one line of 1 to {LABEL_CHARS_MAX} characters");
        return invalid("label".to_owned(), reason);
    }
    let moments = masks.iter().map(|it| it.key_frames.len() + it.doubtful_ms.len()).sum();
    let counts = [("masks", masks.len(), MASKS_MAX), ("key_frames", moments, KEY_FRAMES_MAX)];
    if let Some((field, count, max)) = counts.into_iter().find(|(_, count, max)| count > max) {
        let reason = format!("are {count}; must be at most {max}, so redact a shorter part");
        return Err(Rejection::new(RejectionCode::TooManyItems, Rule::I10, field, reason));
    }
    let fault = masks.iter().enumerate().find_map(|(at, it)| Some((at, it.fault()?)));
    fault.map_or(Ok(()), |(at, (field, reason))| invalid(format!("masks[{at}].{field}"), reason))
}

fn invalid<T>(field: String, reason: String) -> Result<T, Rejection> {
    Err(Rejection::new(RejectionCode::InvalidValue, Rule::R19, field, reason))
}
