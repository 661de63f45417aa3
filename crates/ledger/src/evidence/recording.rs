//! Selects the segments that are compared with each other, for the search index and the reports of
//! cases (rules R3, R5, R8). Changes here need a new `FORMAT` of the index. Archiving depends on the
//! gaps, so a change of those also needs a new version of the protocols.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    EvidenceId, LogIndex, Role,
    continuity::{self, Ends, Finding, SEGMENTS_MAX, Segment},
    details::DescriptorDetails,
    media::{FileProperties, segments_of},
};

use crate::{
    KvRead,
    catalogue::{Item, agency_of, limits_at},
    stored::evidence::listing::{self, Listing},
};

/// The findings of each checked segment, with what is known about the ends of its recording.
pub type CheckedSegments = BTreeMap<EvidenceId, (Vec<Finding>, Ends)>;

struct Member {
    seal: LogIndex,
    /// At the time of the seal.
    agency: Option<String>,
    file: Option<FileProperties>,
    details: DescriptorDetails,
    claimed: Segment,
}

/// The first [`SEGMENTS_MAX`] segments with one recording ID.
///
/// Other kinds than video and audio, and the uploads of each officer, are apart, so that they can
/// neither fill nor cause a gap in the uploads of a station. A false recording is no segment at all.
#[derive(Default)]
pub struct Recording {
    parts: BTreeMap<(bool, Option<String>), Vec<Member>>,
    last_reinspection: Option<LogIndex>,
}

impl Recording {
    /// Reads the segments.
    pub fn load(kv: &impl KvRead, id: &str) -> Self {
        Self::load_with(kv, id, |id| Item::load(kv, id))
    }

    /// For a caller that has read some of the segments already.
    pub(crate) fn load_with(
        kv: &impl KvRead,
        id: &str,
        item: impl Fn(EvidenceId) -> Option<Item>,
    ) -> Self {
        let (mut agencies, mut recording) = (BTreeMap::new(), Self::default());
        let ids = listing::page(kv, Listing::Recording(id), None, SEGMENTS_MAX);
        for item in ids.into_iter().filter_map(item) {
            let (seal, claimed) = (item.record.seal_index, item.claimed());
            let reinspection = Some(item.inspection.log_index).filter(|it| *it > seal);
            recording.last_reinspection = recording.last_reinspection.max(reinspection);
            if item.is_false_recording() {
                continue;
            }
            let Item { record, metadata, earlier, inspection, details, .. } = item;
            let unit = earlier.into_iter().next().unwrap_or(metadata).org_unit;
            let agency = unit
                .map(|it| agencies.entry(it).or_insert_with_key(|it| agency_of(kv, it)).clone());
            let is_recorded_by_uploader =
                matches!(record.actor.role, Role::Officer | Role::Auxiliary);
            let part =
                (record.is_audio_visual(), is_recorded_by_uploader.then_some(record.actor.name));
            let member = Member { seal, agency, file: inspection.properties, details, claimed };
            recording.parts.entry(part).or_default().push(member);
        }
        recording
    }

    /// Whether the file of a segment was read again since the log had `log_size` entries.
    #[must_use]
    pub fn is_reinspected(&self, log_size: u64) -> bool {
        self.last_reinspection >= Some(LogIndex(log_size))
    }

    /// Checks the segments that were sealed when the log had `log_size` entries.
    pub fn check(&self, kv: &impl KvRead, log_size: u64) -> CheckedSegments {
        self.parts.values().flat_map(|members| check(kv, members, log_size)).collect()
    }
}

/// Segments of different agencies are not compared, because they can use the same ID.
fn check(kv: &impl KvRead, members: &[Member], log_size: u64) -> CheckedSegments {
    let sealed = members.iter().filter(|it| it.seal.0 < log_size);
    let mut found = CheckedSegments::new();
    for agency in sealed.clone().map(|it| &it.agency).collect::<BTreeSet<_>>() {
        let compared = sealed
            .clone()
            .filter(|it| it.agency == *agency || it.agency.is_none() || agency.is_none());
        let first = compared.clone().map(|it| it.seal).min().unwrap_or_default();
        let segments = segments_of(compared.clone().map(|it| (&it.claimed, it.file.as_ref())));
        let (ends, at_ends) =
            continuity::check_ends(&segments, compared.clone().map(|it| &it.details));
        let own = compared.filter(|it| it.agency == *agency);
        let mut own: CheckedSegments =
            own.map(|it| (it.claimed.evidence, (Vec::new(), ends))).collect();
        let between = continuity::check(&segments, limits_at(kv, first)).findings;
        for finding in between.into_iter().chain(at_ends) {
            own.entry(finding.evidence).and_modify(|(findings, _)| findings.push(finding));
        }
        found.append(&mut own);
    }
    found
}
