//! Which entries change what a package says about evidence (`docs/formats/proof.md`).
//!
//! The actions of changes are also those of a first filing and of some decisions. Only the private
//! part tells them apart, so an entry counts unless that is disclosed and shows the opposite. One
//! commitment covers all its parameters, so nobody can withhold one of them alone.

use crate::entry::{Entry, Private, action};

/// These commands have the action of a correction, and leave the description as it is.
const NO_CORRECTIONS: [&str; 5] =
    ["decline_hold", "dismiss_match", "reinspect", "reject_attribution", "request_attribution"];

/// Counts the changes of one item.
#[derive(Default)]
pub(crate) struct Changes {
    pub(crate) count: u64,
    place: Place,
}

impl Changes {
    pub(crate) fn since(seal: &Private) -> Self {
        let stated =
            |field: &str| seal.descriptor.iter().find(|it| it.0 == field).map(|it| it.1.clone());
        let [case, stage, volume] = ["case", "stage", "routine"].map(stated);
        Self { count: 0, place: Place { case, stage, volume, is_unknown: false } }
    }

    /// Looks at the next entry about the item after its seal.
    pub(crate) fn add(&mut self, Entry { leaf, private }: &Entry) {
        let is_change = match (leaf.action, private) {
            (action::ASSIGNED, filing) => self.place.move_to(filing.as_ref()),
            (action::UPDATED | action::CLASSIFIED, None) => true,
            (action::UPDATED, Some(it)) => {
                !it.parameter("command").is_some_and(|it| NO_CORRECTIONS.contains(&it))
            }
            (action::CLASSIFIED, Some(it)) => !is_only_requested(it),
            _ => false,
        };
        self.count += u64::from(is_change);
    }
}

/// Returns whether a lower classification still waits for its second person.
pub(crate) fn is_only_requested(entry: &Private) -> bool {
    entry.parameter("requested-classification").is_some()
        && entry.parameter("classification").is_none()
}

/// Where the history has put the item so far.
#[derive(Default)]
struct Place {
    case: Option<String>,
    stage: Option<String>,
    /// `UNIT/ROUTINE/PERIOD`, of which the seal states only the routine.
    volume: Option<String>,
    /// A filing is withheld, so each later one can be a move.
    is_unknown: bool,
}

impl Place {
    /// Returns whether a filing replaces a value. It is no change to give the first one.
    fn move_to(&mut self, filing: Option<&Private>) -> bool {
        let [case, stage, volume] = ["case", "stage", "volume"].map(|it| filing?.parameter(it));
        let replaces =
            |old: &Option<String>, new: Option<&str>| old.is_some() && old.as_deref() != new;
        let stage = stage.or(self.stage.as_deref());
        let is_moved = replaces(&self.case, case)
            || replaces(&self.stage, stage)
            || replaces(&self.volume, volume.and_then(|it| it.rsplit('/').nth(1)));
        let [case, stage, volume] = [case, stage, volume].map(|it| it.map(str::to_owned));
        *self = Self { case, stage, volume, is_unknown: self.is_unknown || filing.is_none() };
        is_moved || self.is_unknown
    }
}
