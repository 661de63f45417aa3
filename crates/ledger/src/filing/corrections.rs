//! Two people correct or confirm an attribution. As with a lower classification, the first command
//! requests it, and the same command of another person approves it.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, EvidenceRecord, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Role, Rule,
    filing::{AttributionDecision, AttributionReport, PendingAttribution},
    records::{
        AttributeEvidence, Attribution, EvidenceMetadata, Person, Record, RejectAttribution,
    },
};

use super::{
    attribution,
    matching::{self, Occasion},
};
use crate::{
    Kv, KvRead, Outcome,
    access::{keys, permissions::Permission, principal::Principal, registers::holder_of},
    apply::{
        checks::{ID_BYTES_MAX, check_reason, check_text, reject},
        context::{agency_of, find_person, metadata_of},
        dispatch::{RecordsContext, handlers},
    },
    evidence::metadata::permitted,
    inspections,
    maintenance::PROTOCOL_3,
    stored::{
        cluster,
        custody::custody_log,
        filing::{self, FilingState},
    },
    supervision::findings::is_among,
};

handlers! {
    AttributeEvidence => attribute,
    RejectAttribution => reject_request,
}

/// Most decisions on one item.
const DECISIONS_MAX: usize = 16;

pub(super) fn report(kv: &impl KvRead, record: &EvidenceRecord) -> AttributionReport {
    let (state, mut report) = (current(kv, record), AttributionReport::default());
    report.conflicting = attribution::conflicting(record, &state);
    (report.person, report.officer) = (state.filing.attributed_to, state.filing.officer);
    (report.pending, report.decisions) = (state.pending, state.decisions);
    report
}

/// Returns the state without a request that a thief can have signed, or whose requester may no longer
/// make it.
fn current(kv: &impl KvRead, record: &EvidenceRecord) -> FilingState {
    let counts = |by: &Attribution| {
        let actor = Actor { name: by.actor.clone(), role: by.role, fingerprint: [0; 32] };
        let unit = metadata_of(kv, record).org_unit;
        !keys::is_withdrawn(kv, by)
            && Principal::new(kv, &actor)
                .is_ok_and(|it| it.check(kv, Permission::Triage, unit.as_deref()).is_ok())
    };
    let mut state = filing::load(kv, record.evidence_id).unwrap_or_default();
    state.pending.take_if(|it| !counts(&it.requested));
    state
}

fn attribute(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    AttributeEvidence { evidence, person, reason }: &AttributeEvidence,
) -> Result<Outcome, Rejection> {
    let mut item = Item::open(kv, context, *evidence, reason)?;
    let person = item.known_person(kv, context, person)?;
    let Some(pending) = item.state.pending.take() else {
        item.check_request(&person)?;
        let parameters = Parameters::default().with(ParameterKey::Person, &person.id);
        item.state.pending =
            Some(PendingAttribution { person: person.id, requested: context.attribution(reason) });
        return item.save(kv, context, CustodyEvent::AttributionRequested, parameters, reason);
    };
    if pending.person != person.id {
        let reason = format!(
            "is {}, but {} has requested {}; reject that request first",
            person.id, pending.requested.actor, pending.person
        );
        return reject(RejectionCode::InvalidState, Rule::R26, "attribution", reason);
    }
    item.check_approver(kv, &context.principal, &pending)?;

    let filing = &mut item.state.filing;
    filing.unattributed = None;
    let previous_person = filing.attributed_to.replace(person.id.clone());
    let previous_officer = std::mem::replace(&mut filing.officer, person.certificate_no.clone());
    let decision = AttributionDecision {
        person: person.id,
        officer: person.certificate_no,
        previous_person,
        previous_officer,
        overruled: attribution::named_instead(&item.record, filing),
        requested: pending.requested,
        approved: context.attribution(reason),
        log_index: LogIndex(custody_log::size(kv)),
    };
    item.correct_descriptor(&decision)?;
    item.select_rules(kv, context);
    let (event, parameters) = describe(&decision);
    item.state.has_conflict = false;
    item.state.decisions.push(decision);
    let outcome = item.save(kv, context, event, parameters, reason)?;
    matching::reconsider(
        kv,
        Occasion { envelope: context.envelope, now: context.now },
        [*evidence],
    );
    Ok(outcome)
}

fn reject_request(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RejectAttribution { evidence, reason }: &RejectAttribution,
) -> Result<Outcome, Rejection> {
    let mut item = Item::open(kv, context, *evidence, reason)?;
    let Some(pending) = item.state.pending.take() else {
        let reason = "has no request that waits for a second person";
        return reject(RejectionCode::NoChange, Rule::R26, "attribution", reason);
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Person, pending.person)
        .with(ParameterKey::RequestedBy, pending.requested.actor);
    item.save(kv, context, context.event, parameters, reason)
}

fn describe(decision: &AttributionDecision) -> (CustodyEvent, Parameters) {
    let (event, previous) = match decision.is_confirmation() {
        true => (CustodyEvent::AttributionConfirmed, None),
        false => (CustodyEvent::AttributionCorrected, decision.previous_person.as_ref()),
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Holder, &decision.person)
        .with_all(ParameterKey::Supersedes, previous.into_iter().chain(&decision.overruled))
        .with(ParameterKey::RequestedBy, &decision.requested.actor);
    (event, parameters)
}

/// Evidence on which the actor may decide. Nothing is stored before [`save`](Self::save).
struct Item {
    record: EvidenceRecord,
    metadata: EvidenceMetadata,
    state: FilingState,
}

impl Item {
    fn open(
        kv: &impl KvRead,
        context: &RecordsContext<'_>,
        id: EvidenceId,
        reason: &str,
    ) -> Result<Self, Rejection> {
        let (record, metadata) = permitted(kv, context, id)?;
        if cluster::protocol(kv) < PROTOCOL_3 {
            let reason = "has servers that are not upgraded";
            return reject(RejectionCode::InvalidState, Rule::I6, "cluster", reason);
        }
        check_reason(reason)?;
        Ok(Self { state: current(kv, &record), record, metadata })
    }

    /// The person can have left, or have got another role, since the capture.
    fn known_person(
        &self,
        kv: &impl KvRead,
        context: &RecordsContext<'_>,
        text: &str,
    ) -> Result<Person, Rejection> {
        check_text(Rule::R7, "person", text, ID_BYTES_MAX)?;
        let unit = self.metadata.org_unit.as_ref().or(context.principal.org_unit.as_ref());
        let fits = |it: &Person| {
            it.role != Role::Integration
                && unit.is_none_or(|unit| agency_of(kv, unit) == agency_of(kv, &it.org_unit))
        };
        find_person(kv, text).into_iter().chain(holder_of(kv, text)).find(fits).ok_or_else(|| {
            let reason =
                format!("{text:?} is neither the ID nor the number of a person of this agency");
            Rejection::new(RejectionCode::InvalidReference, Rule::R7, "person", reason)
        })
    }

    fn check_request(&self, person: &Person) -> Result<(), Rejection> {
        let Self { record, state, .. } = self;
        if state.filing.attributed_to.as_ref() == Some(&person.id)
            && attribution::conflicting(record, state).is_empty()
        {
            let reason = format!("is already to {}, and is not in doubt", person.id);
            return reject(RejectionCode::NoChange, Rule::R26, "attribution", reason);
        }
        if state.decisions.len() >= DECISIONS_MAX {
            let reason = format!("was decided {DECISIONS_MAX} times, which is the maximum");
            return reject(RejectionCode::LimitExceeded, Rule::I10, "attribution", reason);
        }
        Ok(())
    }

    fn check_approver(
        &self,
        kv: &impl KvRead,
        approver: &Principal<'_>,
        pending: &PendingAttribution,
    ) -> Result<(), Rejection> {
        let name = approver.name();
        let cause = if pending.requested.actor == name {
            "requested it"
        } else if pending.person == name
            || self.state.filing.attributed_to.as_deref() == Some(name)
            || is_among(kv, approver, &self.record.descriptor.officers)
        {
            "is one of the people whom it concerns"
        } else {
            return Ok(());
        };
        let reason = format!("{name} {cause}; another person must approve it");
        reject(RejectionCode::SelfApproval, Rule::I8, "attribution", reason)
    }

    /// Lists, searches, exports and packages show the officers of the corrected descriptor.
    fn correct_descriptor(&mut self, decision: &AttributionDecision) -> Result<(), Rejection> {
        let sealed = &self.record.descriptor;
        let before = self.metadata.descriptor.as_ref().unwrap_or(sealed);
        let replaced =
            decision.previous_officer.as_ref().filter(|it| !sealed.officers.contains(it));
        let restored = self.state.decisions.last().into_iter().flat_map(|it| &it.overruled);
        let others = before.officers.iter().chain(restored);
        let mut officers = Vec::from_iter(decision.officer.clone());
        for it in others.filter(|it| Some(*it) != replaced && !decision.overruled.contains(it)) {
            if !officers.contains(it) {
                officers.push(it.clone());
            }
        }
        if officers != before.officers {
            let mut corrected = before.clone();
            corrected.officers = officers;
            corrected.check()?;
            self.metadata.descriptor = Some(corrected);
        }
        Ok(())
    }

    /// The seal has kept the period of the capture only if somebody's rules applied.
    fn select_rules(&mut self, kv: &impl KvRead, context: &RecordsContext<'_>) {
        let span = if self.state.persons.is_empty() {
            let file = inspections::current(kv, &self.record).properties;
            attribution::capture(&context.policy, &self.record, file.as_ref()).ok()
        } else {
            Some(self.state.span())
        };
        if let Some(span) = span {
            attribution::select_rules(kv, &self.record, span, &mut self.state);
        }
    }

    fn save(
        self,
        kv: &mut impl Kv,
        context: &RecordsContext<'_>,
        event: CustodyEvent,
        parameters: Parameters,
        reason: &str,
    ) -> Result<Outcome, Rejection> {
        let Self { record, mut metadata, state } = self;
        metadata.reason = Some(reason.to_owned());
        let parameters = parameters.with(ParameterKey::Reason, reason);
        let outcome = context.save_as(kv, event, parameters, Record::Evidence(metadata))?;
        let before = filing::load(kv, record.evidence_id);
        filing::replace(kv, record.evidence_id, before.as_ref(), Some(&state));
        Ok(outcome)
    }
}
