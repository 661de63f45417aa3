//! The recordings of a case: their open gaps, and whether their ends are known (rule R5).

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    EvidenceId, Rejection, Rule,
    continuity::{Ends, FindingKind},
    details::CaseRecording,
    records::{MissingItem, Requirement, ReviewFinding, ReviewTag},
};

use super::case_report::{self, Items};
use crate::{
    Kv, KvRead,
    apply::context::{known_case, sealed},
    catalogue::{CheckedSegments, Item, Reader, Recording},
    maintenance::PROTOCOL_2,
    stored::{cluster, evidence::details},
};

/// Most recordings of a response.
const RECORDINGS_MAX: usize = 1000;

fn is_recording(item: &&Item) -> bool {
    item.record.is_audio_visual() && !item.is_false_recording()
}

/// Checks each recording as a whole, because the case can have only a part of it.
fn check(kv: &impl KvRead, items: &Items) -> impl Iterator<Item = CheckedSegments> {
    let ids = items
        .values()
        .filter(is_recording)
        .filter_map(|it| it.record.descriptor.recording.as_ref());
    let item = move |id| items.get(&id).cloned().or_else(|| Item::load(kv, id));
    BTreeSet::from_iter(ids)
        .into_iter()
        .map(move |id| Recording::load_with(kv, id, item).check(kv, u64::MAX))
}

/// Returns the gaps next to the segments of a case that no closed finding explains.
pub(super) fn open_gaps(kv: &impl KvRead, items: &Items) -> Vec<MissingItem> {
    let findings = check(kv, items).flatten().flat_map(|(_, (findings, _))| findings);
    let gaps = findings
        .filter(|it| matches!(it.kind.general(), FindingKind::Gap | FindingKind::MissingNumber));
    let open = gaps.filter_map(|gap| {
        let mut sides = [gap.evidence].into_iter().chain(gap.previous);
        let own = sides.clone().filter_map(|id| items.get(&id)).find(is_recording)?;
        let item = MissingItem {
            stage: own.metadata.stage?,
            requirement: Requirement::AudioVisual,
            names: vec![gap.kind.name().to_owned()],
            evidence: Some(own.record.evidence_id),
        };
        (!sides.any(|id| details::is_gap_explained(kv, id))).then_some(item)
    });
    open.collect()
}

/// Returns the segment whose gaps a finding explains when it is closed.
pub(crate) fn explained_by(finding: &ReviewFinding) -> Option<EvidenceId> {
    finding
        .evidence
        .filter(|_| finding.rule == Rule::R5 || finding.tags.contains(&ReviewTag::Interrupted))
}

/// Notes that the gaps next to a segment are no longer open.
pub(crate) fn explain(kv: &mut impl Kv, segment: EvidenceId) {
    if cluster::protocol(kv) >= PROTOCOL_2 && sealed(kv, segment).is_ok() {
        details::set_gap_explained(kv, segment);
    }
}

pub(crate) fn respond(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    id: &str,
) -> Result<Vec<CaseRecording>, Rejection> {
    let case = known_case(kv, id)?;
    reader.check_case(kv, id)?;
    let (mut items, _) = case_report::items(kv, &case);
    items.retain(|_, it| reader.check_evidence(kv, &it.record).is_ok());
    let (mut ends, mut outside) = (BTreeMap::new(), BTreeMap::<String, u32>::new());
    for (segment, (_, known)) in check(kv, &items).flatten() {
        if items.contains_key(&segment) {
            ends.insert(segment, known);
        } else if let Some(Item { record, metadata, .. }) = Item::load(kv, segment)
            && metadata.case.as_ref() != Some(&case.id)
            && record.is_audio_visual()
            && reader.check_evidence(kv, &record).is_ok()
        {
            *outside.entry(record.descriptor.recording.unwrap_or_default()).or_default() += 1;
        }
    }
    let mut found = BTreeMap::new();
    for Item { record, metadata, inspection, .. } in items.values().filter(is_recording) {
        let Some(stage) = metadata.stage else { continue };
        let own: Ends = ends.get(&record.evidence_id).copied().unwrap_or_default();
        let id = record.descriptor.recording.as_deref().unwrap_or_default();
        let all = found
            .entry((stage, id))
            .or_insert_with(|| CaseRecording::new(stage, id.to_owned(), 0, own));
        all.segments += 1;
        all.unconfirmed += u32::from(inspection.properties.as_ref().is_none_or(|it| it.incomplete));
        all.outside_case = outside.get(id).copied().unwrap_or(0);
        all.ends.start_known &= own.start_known;
        all.ends.end_known &= own.end_known;
    }
    Ok(found.into_values().take(RECORDINGS_MAX).collect())
}
