//! Classification of evidence and cases (rule R19). Anyone with the permission can raise it at
//! once. Lowering it needs the approval of a second person, and the policy can demand the signatures
//! of both.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    records::{Attribution, Classification, Record, RecordKind, RecordsCommand, Revision, Setting},
};

use crate::{
    Command, KvRead,
    access::{approvals, keys, permissions::Permission},
    apply::{checks::reject, context::CommandContext},
    custody,
    retention::settings,
    stored::records::revisions,
};

/// The fields of a record that hold its classification.
pub(crate) struct Classified<'a> {
    pub(crate) classification: &'a mut Classification,
    pub(crate) requested_classification: &'a mut Option<Classification>,
    pub(crate) classification_request: &'a mut Option<Attribution>,
}

/// Changes the classification, or records the request to lower it. Returns the parameters of the
/// entry.
pub(crate) fn classify(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    record: Classified<'_>,
    to: Classification,
    org_unit: Option<&str>,
    reason: &str,
) -> Result<Parameters, Rejection> {
    let Classified { classification, requested_classification, classification_request } = record;
    let parameters =
        Parameters::default().with(ParameterKey::PreviousClassification, *classification);
    check_clearance(context, to)?;
    if to == *classification {
        let reason = format!("is already {to}");
        return reject(RejectionCode::NoChange, Rule::R19, "classification", reason);
    }
    let is_lower = to < *classification;
    let mut requested_by = None;
    if is_lower {
        approvals::check_policy(kv, context.envelope)?;
        let request = classification_request.as_ref().filter(|it| counts(kv, context, it));
        let (Some(requested), Some(by)) = (*requested_classification, request) else {
            *requested_classification = Some(to);
            *classification_request = Some(context.attribution(reason));
            return Ok(parameters
                .with(ParameterKey::RequestedClassification, to)
                .with(ParameterKey::Reason, reason));
        };
        if by.actor == context.principal.name() {
            let reason = format!("{} requested it; another person must approve it", by.actor);
            return reject(RejectionCode::SelfApproval, Rule::I8, "actor", reason);
        }
        if requested != to {
            let reason = format!("is {to}, but {requested} was requested");
            return reject(RejectionCode::InvalidState, Rule::R19, "classification", reason);
        }
        context.principal.check(kv, Permission::Declassify, org_unit)?;
        requested_by = Some(by.actor.clone());
    }
    *classification = to;
    (*requested_classification, *classification_request) = (None, None);
    Ok(parameters
        .with(ParameterKey::Classification, to)
        .with_all(ParameterKey::RequestedBy, requested_by)
        .with(ParameterKey::Reason, reason))
}

/// Returns whether a request can be approved. It can be from before the policy required signatures,
/// or a thief can have signed it. A new request then replaces it.
fn counts(kv: &impl KvRead, context: &CommandContext<'_>, request: &Attribution) -> bool {
    if !settings::is_on(kv, Setting::RequireSignatures) {
        return true;
    }
    let Command::Records { command, .. } = &context.envelope.command else { return false };
    let (kind, id) = match &**command {
        RecordsCommand::ClassifyCase(it) => (RecordKind::Case, it.case.clone()),
        RecordsCommand::ClassifyEvidence(it) => (RecordKind::Evidence, it.evidence.to_string()),
        _ => return false,
    };
    let has_request = |it: &&Revision| match &it.record {
        Record::Case(it) => it.classification_request.as_ref() == Some(request),
        Record::Evidence(it) => it.classification_request.as_ref() == Some(request),
        _ => false,
    };
    let history = revisions::history(kv, kind, &id, 0, usize::MAX);
    let first = history.iter().rev().take_while(has_request).last();
    first.and_then(|it| custody::private_at(kv, it.log_index)).is_some_and(|it| it.is_signed())
        && !keys::is_withdrawn(kv, request)
}

/// Rejects a classification above the actor's own clearance.
pub(crate) fn check_clearance(
    context: &CommandContext<'_>,
    to: Classification,
) -> Result<(), Rejection> {
    let (name, clearance) = (context.principal.name(), context.principal.clearance());
    if to <= clearance {
        return Ok(());
    }
    let reason = format!("exceeds the clearance of {name} ({clearance})");
    reject(RejectionCode::ClearanceTooLow, Rule::R19, "classification", reason)
}
