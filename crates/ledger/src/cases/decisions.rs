//! Whether a favourable legal review still covers the decision of a case (rule R28).

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, Stage,
    records::{
        Case, EvidenceMetadata, LegalOpinion, MissingItem, Record, RecordKind, RecordsPolicy,
        Requirement,
    },
};

use super::case_report::ITEMS_MAX;
use crate::{
    KvRead,
    apply::context::{metadata_of, sealed},
    custody,
    stored::{
        evidence::listing::{self, Listing},
        records::revisions,
    },
};

/// Returns the review that a case needs because it was decided anew after its last one: it has
/// returned to the stage of the decision, or has a further version of a document of that stage.
pub(super) fn new_decision(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    case: &Case,
) -> Option<MissingItem> {
    case.legal_review.as_ref().filter(|it| it.opinion == LegalOpinion::Lawful)?;
    let history = revisions::history(kv, RecordKind::Case, &case.id, 0, usize::MAX);
    let is_review = |index| custody::leaf_at(kv, index).action == CustodyEvent::LegalReviewRecorded;
    let since = &history[history.iter().rposition(|it| is_review(it.log_index))?..];
    let stages = since.iter().filter_map(|it| match &it.record {
        Record::Case(it) => Some(it.stage),
        _ => None,
    });
    let has_returned = stages.skip_while(|it| *it == Stage::Review).any(|it| it == Stage::Review);
    let evidence = further_version(kv, policy, case, since[0].log_index);
    (has_returned || evidence.is_some()).then(|| MissingItem {
        stage: Stage::Review,
        requirement: Requirement::LegalReview,
        names: vec!["new-decision".to_owned()],
        evidence,
    })
}

/// The first version of a document can follow the review, because the review precedes the decision.
/// It stays the first if it is renamed or moved to another case.
fn further_version(
    kv: &impl KvRead,
    policy: &RecordsPolicy,
    case: &Case,
    review: LogIndex,
) -> Option<EvidenceId> {
    let documents = policy.case_files.documents_of(case.case_type, Stage::Review);
    let names: BTreeSet<_> = documents.map(|it| &it.name).collect();
    let ids = [Listing::Case(&case.id), Listing::FormerCase(&case.id)]
        .map(|it| listing::page(kv, it, None, ITEMS_MAX));
    let records = ids.iter().flatten().filter_map(|id| sealed(kv, *id).ok());
    let mut filed = BTreeMap::new();
    for record in records.filter(|it| it.parts.size > 0 && !it.is_audio_visual()) {
        let name_in = |metadata: &EvidenceMetadata| {
            let name =
                metadata.descriptor.as_ref().unwrap_or(&record.descriptor).document.as_ref()?;
            names.get(name).filter(|_| metadata.case.as_ref() == Some(&case.id))
        };
        let current = metadata_of(kv, &record);
        for revision in revisions::history(kv, RecordKind::Evidence, &current.id, 0, usize::MAX) {
            if let Record::Evidence(metadata) = &revision.record
                && let Some(name) = name_in(metadata)
            {
                let present = (name_in(&current) == Some(name)).then_some(record.evidence_id);
                filed.insert(revision.log_index, (name, record.parts.blake3, present));
            }
        }
    }
    let mut covered = BTreeMap::<_, Vec<_>>::new();
    filed.into_iter().find_map(|(index, (name, content, present))| {
        let versions = covered.entry(name).or_default();
        if index < review || versions.is_empty() {
            versions.push(content);
        }
        present.filter(|_| !versions.contains(&content))
    })
}
