//! Findings that two items have together (rule R32). The index only marks an item that has one. The
//! other items are looked up for each reader, so that hidden ones cannot displace readable ones.

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind,
    continuity::{Finding, FindingKind},
    media::Area,
};
use custos_ledger::catalogue::Item;
use tantivy::Result;

use crate::{
    document::{Number, Tag, capture},
    findings::finding,
    text::Tokens,
    view::View,
};

const DAY_MS: i64 = 86_400_000;
/// Days of one capture in which conflicts are found.
const CAPTURE_DAYS_MAX: usize = 3;
/// GPS tracks within this distance are in the same place.
const SAME_PLACE_METERS_MAX: f64 = 1000.0;
/// A shorter overlap of two long captures can be a difference of their clocks.
const OVERLAP_MS_MIN: i64 = 60_000;

/// Its number is its bit in [`Number::Conflicts`].
#[derive(Clone, Copy)]
pub(crate) enum Conflict {
    EqualContent = 1,
    TwoPlaces = 2,
}

impl Conflict {
    pub(crate) const ALL: [Self; 2] = [Self::EqualContent, Self::TwoPlaces];

    pub(crate) fn kind(self) -> FindingKind {
        match self {
            Self::EqualContent => FindingKind::EqualContent,
            Self::TwoPlaces => FindingKind::TwoPlaces,
        }
    }

    pub(crate) fn is_in(self, marks: i64) -> bool {
        marks & self as i64 != 0
    }

    /// Returns keywords of which two items in conflict share one.
    pub(crate) fn links(self, item: &Item) -> Vec<String> {
        match self {
            Self::EqualContent => Vec::from_iter(content_link(item)),
            Self::TwoPlaces => officer_links(item),
        }
    }

    /// Returns the evidence that can be in conflict with an item, and whether it is marked.
    pub(crate) fn candidates(
        self,
        view: &View,
        item: &Item,
        own: impl Fn(Number) -> i64,
    ) -> Result<Vec<(EvidenceId, bool)>> {
        let mut found = Vec::new();
        let differing = match self {
            Self::EqualContent => Number::ListedCase,
            Self::TwoPlaces => Number::Place,
        };
        let (links, value) = (self.links(item), own(differing));
        for (part, doc) in view.linked_unless(&links, Some((differing, value)))? {
            let other = |number| view.0[part].number(number, doc);
            let overlaps = || {
                let own = (own(Number::First), own(Number::Last));
                overlap_ms(own, (other(Number::First), other(Number::Last))).is_some()
            };
            let is_candidate =
                other(differing) != value && (matches!(self, Self::EqualContent) || overlaps());
            if is_candidate {
                found.push((view.0[part].evidence_id(doc), self.is_in(other(Number::Conflicts))));
            }
        }
        found.sort_unstable();
        found.dedup();
        Ok(found)
    }

    pub(crate) fn check(self, item: &Item, other: &Item) -> Option<Finding> {
        match self {
            Self::EqualContent => equal_content(item, other),
            Self::TwoPlaces => two_places(item, other),
        }
    }
}

/// Returns the keyword that items with equal content share. Documents and notices are often equal.
fn content_link(item: &Item) -> Option<String> {
    let (kind, parts) = (item.descriptor().kind, &item.record.parts);
    let is_recording = kind.is_audio_visual()
        || kind == EvidenceKind::Photo
        || item
            .inspection
            .properties
            .as_ref()
            .is_some_and(|it| it.kind() != Some(EvidenceKind::Photo));
    let Descriptor { document, recipient, routine, .. } = item.descriptor();
    let is_collected = kind == EvidenceKind::Electronic
        && document.is_none()
        && recipient.is_none()
        && routine.is_none();
    ((is_recording || is_collected) && parts.size > 0 && item.listed_case().is_some())
        .then(|| Tag::Content.of(&parts.blake3.to_string()[..16]))
}

fn equal_content(item: &Item, other: &Item) -> Option<Finding> {
    let case = other.listed_case().filter(|it| Some(*it) != item.listed_case())?;
    (item.record.parts.blake3 == other.record.parts.blake3).then(|| Finding {
        previous: Some(other.record.evidence_id),
        ..finding(
            FindingKind::EqualContent,
            item,
            format!("has the same content as evidence of case {case}"),
        )
    })
}

/// Returns the keywords that recordings of one officer on one day share.
fn officer_links(item: &Item) -> Vec<String> {
    let descriptor = item.descriptor();
    let has_place = descriptor.location.is_some() || area(item).is_some();
    let Some((first, last)) =
        capture(item).filter(|_| has_place && descriptor.kind.is_audio_visual())
    else {
        return Vec::new();
    };
    let days = (first / DAY_MS..=last / DAY_MS).take(CAPTURE_DAYS_MAX);
    days.flat_map(|day| {
        descriptor.officers.iter().map(move |it| Tag::OfficerDay.of(format_args!("{day}/{it}")))
    })
    .collect()
}

pub(crate) fn area(item: &Item) -> Option<Area> {
    item.inspection.properties.as_ref()?.area
}

/// Returns how long two captures overlap, unless the clocks of their recorders can explain it.
fn overlap_ms(a: (i64, i64), b: (i64, i64)) -> Option<i64> {
    let length = |(first, last): (i64, i64)| last.saturating_sub(first).saturating_add(1);
    let overlap = length((a.0.max(b.0), a.1.min(b.1)));
    (overlap > OVERLAP_MS_MIN.min(length(a).min(length(b)) / 2)).then_some(overlap)
}

fn two_places(item: &Item, other: &Item) -> Option<Finding> {
    let (own, others) = (item.descriptor(), other.descriptor());
    let officer = own.officers.iter().find(|it| others.officers.contains(it))?;
    let duration_ms = Some(overlap_ms(capture(item)?, capture(other)?)?);
    let place = match area(item).zip(area(other)).map(|(a, b)| a.meters_to(b)) {
        Some(meters) => {
            (meters > SAME_PLACE_METERS_MAX).then(|| format!("{:.1} km away", meters / 1000.0))?
        }
        None => {
            let location = others.location.as_ref()?;
            let [a, b] = [&own.location, &others.location].map(Tokens::of);
            (!a.has_tokens_of(&b) && !b.has_tokens_of(&a)).then(|| format!("at {location}"))?
        }
    };
    let text = format!("officer {officer} is also recorded {place} at this time");
    Some(Finding {
        previous: Some(other.record.evidence_id),
        duration_ms,
        ..finding(FindingKind::TwoPlaces, item, text)
    })
}
