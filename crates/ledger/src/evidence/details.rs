//! The details of a descriptor: the ends of its recording, the others present and the position.

use custos_core::{
    EvidenceId, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    details::DescriptorDetails,
    records::{Record, UpdateEvidenceDetails},
};

use super::{inspections::QUERY_ITEMS_MAX, metadata::permitted};
use crate::{
    Kv, KvRead, Outcome,
    access::reading::Reader,
    apply::{
        checks::{check_count, check_reason, reject},
        context::original,
        dispatch::{RecordsContext, handlers},
    },
    stored::evidence::details as stored,
};

handlers! {
    UpdateEvidenceDetails => update,
}

const CORRECTIONS_MAX: usize = 32;

/// Requests the current details of at most [`QUERY_ITEMS_MAX`] items. Needs protocol 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetDetails(pub Vec<EvidenceId>);

/// Requests the recordings of a case. Needs protocol 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetCaseRecordings(pub String);

pub(crate) fn respond(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    ids: &[EvidenceId],
) -> Result<Vec<DescriptorDetails>, Rejection> {
    check_count("evidence", ids.len(), QUERY_ITEMS_MAX)?;
    let of_one = |id: &EvidenceId| {
        reader.check_evidence(kv, &original(kv, *id)?)?;
        let mut all = stored::history(kv, *id).into_iter();
        Ok(if reader.reads_changes() { all.next_back() } else { all.next() }.unwrap_or_default())
    };
    ids.iter().map(of_one).collect()
}

/// Adds the details to the parameters of an entry, so that receipts and packages prove them.
pub(super) fn describe(parameters: Parameters, details: &DescriptorDetails) -> Parameters {
    let tags = [
        details.first_sequence.map(|it| format!("first-sequence:{it}")),
        details.last_sequence.map(|it| format!("last-sequence:{it}")),
        details.important.then(|| "important".to_owned()),
    ];
    parameters
        .with_all(ParameterKey::Tag, tags.into_iter().flatten())
        .with_all(ParameterKey::Person, &details.others_present)
        .with_all(ParameterKey::Location, details.position)
}

fn update(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdateEvidenceDetails { evidence, others_present, position, reason }: &UpdateEvidenceDetails,
) -> Result<Outcome, Rejection> {
    let (record, mut metadata) = permitted(kv, context, *evidence)?;
    check_reason(reason)?;
    let mut all = stored::history(kv, *evidence);
    let mut details = all.last().cloned().unwrap_or_default();
    (details.others_present, details.position) = (others_present.clone(), *position);
    details.check(&record.descriptor)?;
    if all.last() == Some(&details) {
        return reject(RejectionCode::NoChange, Rule::R6, "details", "would not change");
    }
    if all.len() > CORRECTIONS_MAX {
        let reason = format!("were corrected {CORRECTIONS_MAX} times, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "details", reason);
    }
    let parameters = Parameters::default().with(ParameterKey::Command, "update_evidence_details");
    let parameters = describe(parameters, &details).with(ParameterKey::Reason, reason);
    metadata.reason = Some(reason.clone());
    let outcome = context.save(kv, parameters, Record::Evidence(metadata))?;
    all.push(details);
    stored::save(kv, *evidence, all);
    Ok(outcome)
}
