use custos_core::Timestamp;
use custos_core::media::Position;
use custos_core::records::{
    Attribution, Case, CaseState, Classification, Disposition, DispositionState, EvidenceFilter,
    EvidenceMetadata, Grant, GrantState, Hold, Record, Recorder,
};

use crate::table::joined;

/// Returns the state of a record in a few words.
pub(crate) fn state(record: &Record) -> String {
    match record {
        Record::OrgUnit(it) => active(it.active).to_owned(),
        Record::Person(it) => format!("{} of {}, {}", it.role, it.org_unit, active(it.active)),
        Record::Recorder(it) => recorder(it),
        Record::Station(it) => format!("of {}, {}", it.org_unit, active(it.active)),
        Record::Case(it) => case(it),
        Record::Evidence(it) => metadata(it),
        Record::Note(it) => match it.supersedes {
            Some(number) => format!("by {}, supersedes note {number}", it.author),
            None => format!("by {}", it.author),
        },
        Record::Relation(it) => format!("{} {}", it.kind, it.related_evidence),
        Record::MediaCopy(it) => format!("on {}, at {}", it.medium, it.location),
        Record::Hold(it) => hold(it),
        Record::Grant(it) => grant(it, None),
        Record::Disposition(it) => disposition(it),
        Record::Sample(it) => format!("{} of {} items drawn", it.size, it.population),
        Record::Review(it) => match &it.finding {
            Some(finding) => format!("{}; opened finding {finding}", joined(&it.tags, ", ")),
            None => "passed".to_owned(),
        },
        Record::Finding(it) => match (&it.closed, &it.escalated_to) {
            (Some(closed), _) => format!("closed by {}", closed.actor),
            (None, Some(unit)) => format!("overdue since {}, risen to {unit}", it.due),
            (None, None) => format!("{} corrects it by {}", it.responsible, it.due),
        },
        Record::Key(it) => match (&it.revoked, it.valid_from) {
            (Some(by), _) if it.role.is_none() => {
                format!("never registered, revoked by {}", by.actor)
            }
            (Some(revoked), _) => format!("revoked by {}: {}", revoked.actor, revoked.reason),
            (None, Some(from)) => format!("of {}, recovered, valid from {from}", it.holder),
            (None, None) => format!("of {}, valid", it.holder),
        },
        Record::Change(it) => match &it.decided {
            Some(decided) => format!("{} by {}", it.state, decided.actor),
            None => format!("pending; another administrator must run `custos approve {}`", it.id),
        },
        Record::Policy(it) => format!("retention of at least {} days", it.min_retention_days),
    }
}

/// Like [`state`], and also says whether a grant is overdue or expired at this time.
pub(crate) fn state_at(record: &Record, now: Option<Timestamp>) -> String {
    match record {
        Record::Grant(it) => grant(it, now),
        _ => state(record),
    }
}

fn active(active: bool) -> &'static str {
    if active { "active" } else { "inactive" }
}

fn recorder(recorder: &Recorder) -> String {
    match (&recorder.issued_to, recorder.active) {
        (_, false) => active(false).to_owned(),
        (Some(person), true) => format!("issued to {person}"),
        (None, true) => "not issued".to_owned(),
    }
}

fn case(case: &Case) -> String {
    let state = match case.state {
        CaseState::Open => format!("open at {}", case.stage),
        CaseState::Closed => match case.archive_due {
            Some(due) => format!("closed, archive by {due}"),
            None => "closed".to_owned(),
        },
        CaseState::Archived => "archived".to_owned(),
    };
    let legal = match (&case.legal_review, &case.major) {
        (Some(review), _) => format!(", decision {}", review.opinion),
        (None, Some(_)) => ", major".to_owned(),
        (None, None) => String::new(),
    };
    state + &legal + &request(case.requested_classification, case.classification_request.as_ref())
}

fn metadata(metadata: &EvidenceMetadata) -> String {
    let assignment = match (&metadata.case, metadata.stage) {
        (Some(case), Some(stage)) => format!("assigned to {case} at {stage}"),
        (Some(case), None) => format!("assigned to {case}"),
        (None, _) => {
            metadata.volume.as_ref().map_or("unassigned".to_owned(), |it| format!("in volume {it}"))
        }
    };
    let EvidenceMetadata { classification, retain_until, disposition, .. } = metadata;
    let request =
        request(metadata.requested_classification, metadata.classification_request.as_ref());
    let disposition = disposition.as_ref().map(|it| format!("; {it} destroys it"));
    let disposition = disposition.unwrap_or_default();
    format!("{assignment}, {classification}, retained until {retain_until}{request}{disposition}")
}

/// Describes a pending request for a lower classification.
fn request(to: Option<Classification>, request: Option<&Attribution>) -> String {
    let (Some(to), Some(request)) = (to, request) else { return String::new() };
    format!("; {} requested {to}, which needs a second person", request.actor)
}

fn hold(hold: &Hold) -> String {
    match (&hold.released, &hold.release_requested) {
        (Some(released), _) => format!("released by {}", released.actor),
        (None, Some(request)) if request.role == custos_core::Role::Custodian => {
            format!("release requested by {}, needs a unit head or an auditor", request.actor)
        }
        (None, Some(request)) => {
            format!("release requested by {}, needs a second person", request.actor)
        }
        (None, None) => format!("active, review at {}", hold.review_at),
    }
}

fn grant(grant: &Grant, now: Option<Timestamp>) -> String {
    let due = grant.response_due;
    match grant.state {
        GrantState::Pending if Some(due) < now => format!("pending, overdue since {due}"),
        GrantState::Pending => format!("pending, decision due {due}"),
        GrantState::Approved => {
            let validity = match grant.valid_until {
                Some(end) if Some(end) <= now => format!("expired at {end}"),
                Some(end) => format!("approved until {end}"),
                None => "approved".to_owned(),
            };
            format!("{validity}, used {} of {} times", grant.uses, grant.max_uses)
        }
        GrantState::Denied | GrantState::Revoked => grant.state.to_string(),
    }
}

fn disposition(disposition: &Disposition) -> String {
    let Disposition { state, evidence, approvals, destroyed, excluded, .. } = disposition;
    match state {
        DispositionState::Proposed => format!("proposed, {} of 2 approvals", approvals.len()),
        DispositionState::Approved => match disposition.grace_until {
            Some(until) => format!("approved, can be executed from {until}"),
            None => "approved".to_owned(),
        },
        DispositionState::Executing | DispositionState::Done => {
            let (items, destroyed, excluded) = (evidence.len(), destroyed.len(), excluded.len());
            format!("{state}, {destroyed} of {items} destroyed, {excluded} excluded")
        }
        DispositionState::Cancelled => state.to_string(),
    }
}

/// Returns what a hold covers in a few words.
pub(super) fn held(target: &EvidenceFilter) -> String {
    // No hold has an empty target, so the ledger has withheld it.
    if target.is_empty() {
        return "(classified)".to_owned();
    }
    let fields = [
        ("evidence", target.evidence.map(|id| id.to_string())),
        ("recording", target.recording.clone()),
        ("case", target.case.clone()),
        ("stage", target.stage.map(|stage| stage.to_string())),
        ("unit", target.org_unit.clone()),
        ("recorder", target.recorder.clone()),
        ("officer", target.officer.clone()),
        ("location", target.location.clone()),
        ("kind", target.kind.map(|kind| kind.to_string())),
        ("from", target.from.map(|time| time.to_string())),
        ("until", target.until.map(|time| time.to_string())),
    ];
    let given = fields.into_iter().filter_map(|(name, value)| Some(format!("{name} {}", value?)));
    joined(given, ", ")
}

/// Returns what a grant covers in a few words.
pub(super) fn granted(grant: &Grant) -> String {
    let mut text = match &grant.case {
        Some(case) => format!("case {case}"),
        None => joined(&grant.evidence, ", "),
    };
    if let Some(range) = grant.range {
        text.push_str(&format!(", bytes {}-{}", range.start, range.end.saturating_sub(1)));
    }
    if let Some(clip) = &grant.clip {
        let [start, end] = [clip.covered_start_ms, clip.covered_end_ms].map(Position);
        text.push_str(&format!(", clip {start}-{end}"));
    }
    text
}

#[cfg(test)]
mod tests {
    use custos_core::{
        EvidenceId, Role, Timestamp,
        records::{GrantScope, HoldReason},
    };

    use super::*;

    fn attribution() -> Attribution {
        let (actor, reason) = ("zhao.min".to_owned(), "why".to_owned());
        Attribution { actor, role: Role::Officer, at: Timestamp::from_millis(3_000), reason }
    }

    #[test]
    fn r11_the_state_of_a_hold_shows_whether_its_release_needs_a_second_person() {
        let case = Some("C-1".to_owned());
        let hold = Hold {
            id: "H1".to_owned(),
            reason: HoldReason::Complaint,
            text: None,
            reference: None,
            target: EvidenceFilter {
                case,
                officer: Some("110421".to_owned()),
                ..Default::default()
            },
            org_unit: None,
            placed: attribution(),
            review_at: Timestamp::from_millis(9_000),
            release_requested: None,
            released: None,
        };
        assert_eq!(held(&hold.target), "case C-1, officer 110421");
        let requested = Hold { release_requested: Some(attribution()), ..hold.clone() };
        let released = Hold { released: Some(attribution()), ..hold.clone() };
        for (hold, expected) in [
            (hold, "active, review at 1970-01-01T00:00:09.000Z"),
            (requested, "release requested by zhao.min, needs a second person"),
            (released, "released by zhao.min"),
        ] {
            assert_eq!(state(&Record::Hold(hold)), expected);
        }
    }

    #[test]
    fn r18_the_state_of_a_grant_shows_its_end_and_uses() {
        let grant = Grant {
            clip: None,
            requested_until: None,
            id: "G1".to_owned(),
            holder: "zhao.min".to_owned(),
            external_party: None,
            scope: GrantScope::Copy,
            evidence: vec![EvidenceId::from_bytes([0x11; 16])],
            case: None,
            range: None,
            purpose: "appeal".to_owned(),
            org_unit: None,
            applied: attribution(),
            response_due: Timestamp::from_millis(8_000),
            state: GrantState::Approved,
            decided: Some(attribution()),
            revoked: None,
            valid_until: Some(Timestamp::from_millis(9_000)),
            max_uses: 3,
            uses: 1,
        };
        assert_eq!(granted(&grant), "11111111-1111-1111-1111-111111111111");
        let expected = "approved until 1970-01-01T00:00:09.000Z, used 1 of 3 times";
        assert_eq!(state(&Record::Grant(grant)), expected);
    }
}
