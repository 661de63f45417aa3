use custos_core::media::Position;
use custos_core::records::{
    Attribution, Case, Disposition, EvidenceMetadata, ExternalParty, Grant, Hold, Quota, Record,
    RecordsPolicy, ReviewFinding, Revision, Sample, SignOnPolicy,
};

use super::state::{granted, held, state};
use crate::table::{Fields, OrDash, joined};

/// Returns all fields of a revision.
pub(crate) fn fields(revision: &Revision) -> Fields {
    fields_in_state(revision, state(&revision.record))
}

/// Returns the fields with a state that the record alone does not tell.
pub(crate) fn fields_in_state(revision: &Revision, state: String) -> Fields {
    let Revision { version, changed_at, changed_by, log_index, record } = revision;
    let mut fields = match record {
        Record::OrgUnit(it) => vec![
            ("unit", it.id.clone()),
            ("title", it.title.clone()),
            ("parent", it.parent.or_dash()),
        ],
        Record::Person(it) => vec![
            ("person", it.id.clone()),
            ("title", it.title.or_dash()),
            ("role", it.role.to_string()),
            ("unit", it.org_unit.clone()),
            ("certificate", it.certificate_no.or_dash()),
            ("clearance", it.clearance.to_string()),
        ],
        Record::Recorder(it) => vec![
            ("recorder", it.id.clone()),
            ("model", it.model.or_dash()),
            ("unit", it.org_unit.clone()),
            ("issued to", it.issued_to.or_dash()),
            ("signing key", it.signing_key.or_dash()),
        ],
        Record::Station(it) => vec![("station", it.id.clone()), ("unit", it.org_unit.clone())],
        Record::Case(it) => case(it),
        Record::Evidence(it) => metadata(it),
        Record::Note(it) => vec![
            ("note", it.id.clone()),
            ("author", it.author.clone()),
            ("at", it.position_ms.map(Position).or_dash()),
            ("supersedes", it.supersedes.or_dash()),
            ("text", it.text.clone()),
        ],
        Record::Relation(it) => vec![
            ("evidence", it.evidence.to_string()),
            ("relation", it.kind.to_string()),
            ("to", it.related_evidence.to_string()),
        ],
        Record::MediaCopy(it) => vec![
            ("copy", it.id.clone()),
            ("evidence", it.evidence.to_string()),
            ("blake3", it.blake3.to_string()),
            ("medium", it.medium.clone()),
            ("location", it.location.clone()),
            ("package", it.package.or_dash().to_string()),
            ("created", by(&it.created)),
        ],
        Record::Hold(it) => hold(it),
        Record::Grant(it) => grant(it),
        Record::Disposition(it) => disposition(it),
        Record::Sample(it) => sample(it),
        Record::Review(it) => vec![
            ("review", it.id.clone()),
            ("reviewer", it.reviewer.clone()),
            ("text", it.text.or_dash()),
        ],
        Record::Finding(it) => finding(it),
        Record::Key(it) => {
            vec![("key", it.id.clone()), ("holder", it.holder.clone()), ("role", it.role.or_dash())]
        }
        Record::Change(it) => {
            // The same JSON with one field in each line.
            let request = it.request.parse::<serde_json::Value>().map(|it| format!("{it:#}"));
            vec![
                ("change", it.id.clone()),
                ("proposed by", format!("{} at {}", it.proposed.actor, it.proposed.at)),
                ("request", request.unwrap_or_else(|_| it.request.clone())),
            ]
        }
        Record::Policy(it) => policy(it),
    };
    if !fields.iter().any(|(_, value)| *value == state) {
        fields.push(("state", state));
    }
    let version = format!("{version}, {changed_at}, by {changed_by}, custody entry {log_index}");
    fields.push(("version", version));
    fields
}

fn case(case: &Case) -> Fields {
    let parties = case.parties.iter().map(|party| format!("{} ({})", party.name, party.role));
    vec![
        ("case", case.id.clone()),
        ("case type", case.case_type.to_string()),
        ("title", case.title.or_dash()),
        ("unit", case.org_unit.clone()),
        ("location", case.location.or_dash()),
        ("officers", joined(&case.officers, ", ")),
        ("parties", joined(parties, ", ")),
        ("custodian", case.custodian.clone()),
        ("classification", case.classification.to_string()),
        ("stage", case.stage.to_string()),
        ("major", case.major.as_ref().map(by).or_dash()),
        (
            "legal review",
            case.legal_review
                .as_ref()
                .map(|it| format!("{}, {}", it.opinion, by(&it.by)))
                .or_dash(),
        ),
        ("opened at", case.opened_at.to_string()),
        ("closed at", case.closed_at.or_dash()),
        ("archive due", case.archive_due.or_dash()),
        ("archived at", case.archived_at.or_dash()),
        ("reason", case.reason.or_dash()),
    ]
}

fn metadata(metadata: &EvidenceMetadata) -> Fields {
    let is_corrected = if metadata.descriptor.is_some() { "yes" } else { "no" };
    vec![
        ("evidence", metadata.id.clone()),
        ("unit", metadata.org_unit.or_dash()),
        ("case", metadata.case.or_dash()),
        ("stage", metadata.stage.or_dash()),
        ("volume", metadata.volume.or_dash()),
        ("classification", metadata.classification.to_string()),
        ("retain until", metadata.retain_until.to_string()),
        ("descriptor corrected", is_corrected.to_owned()),
        ("disposition", metadata.disposition.or_dash()),
        ("reason", metadata.reason.or_dash()),
    ]
}

fn hold(hold: &Hold) -> Fields {
    vec![
        ("hold", hold.id.clone()),
        ("reason", hold.reason.to_string()),
        ("text", hold.text.or_dash()),
        ("reference", hold.reference.or_dash()),
        ("covers", held(&hold.target)),
        ("unit", hold.org_unit.or_dash()),
        ("placed", by(&hold.placed)),
        ("review at", hold.review_at.to_string()),
        ("release requested", hold.release_requested.as_ref().map(by).or_dash()),
        ("released", hold.released.as_ref().map(by).or_dash()),
    ]
}

fn grant(grant: &Grant) -> Fields {
    let party = |ExternalParty { name, relationship, contact }: &ExternalParty| {
        let contact = contact.as_ref().map(|it| format!(", {it}")).unwrap_or_default();
        format!("{name} ({relationship}{contact})")
    };
    vec![
        ("grant", grant.id.clone()),
        ("holder", grant.holder.clone()),
        ("for", grant.external_party.as_ref().map(party).or_dash()),
        ("scope", grant.scope.to_string()),
        ("covers", granted(grant)),
        ("purpose", grant.purpose.clone()),
        ("unit", grant.org_unit.or_dash()),
        ("applied", by(&grant.applied)),
        ("response due", grant.response_due.to_string()),
        ("requested until", grant.requested_until.or_dash()),
        ("decided", grant.decided.as_ref().map(by).or_dash()),
        ("revoked", grant.revoked.as_ref().map(by).or_dash()),
        ("valid until", grant.valid_until.or_dash()),
    ]
}

fn disposition(disposition: &Disposition) -> Fields {
    vec![
        ("disposition", disposition.id.clone()),
        ("unit", disposition.org_unit.or_dash()),
        ("evidence", joined(&disposition.evidence, "\n")),
        ("proposed", by(&disposition.proposed)),
        ("approvals", joined(disposition.approvals.iter().map(by), "\n")),
        ("grace until", disposition.grace_until.or_dash()),
        ("cancelled", disposition.cancelled.as_ref().map(by).or_dash()),
        ("authorized at", disposition.authorized_at.map(|it| format!("entry {it}")).or_dash()),
        ("destroyed", joined(&disposition.destroyed, "\n")),
        ("excluded", joined(&disposition.excluded, "\n")),
    ]
}

fn sample(sample: &Sample) -> Fields {
    let design = &sample.design;
    let size = match design.count {
        0 => format!("{} %", design.percent),
        count => count.to_string(),
    };
    vec![
        ("sample", sample.id.clone()),
        ("unit", design.org_unit.clone()),
        ("sealed", format!("from {} until {}", design.period.since, design.period.until)),
        ("size", format!("{size} per group: {}", design.per)),
        ("seed", format!("{}, the checkpoint of size {}", sample.seed, sample.seed_size)),
    ]
}

fn finding(finding: &ReviewFinding) -> Fields {
    vec![
        ("finding", finding.id.clone()),
        ("rule", finding.rule.to_string()),
        ("tags", joined(&finding.tags, ", ")),
        ("evidence", finding.evidence.or_dash()),
        ("at", finding.position_ms.map(Position).or_dash()),
        ("case", finding.case.or_dash()),
        ("unit", finding.org_unit.clone()),
        ("officers", joined(&finding.officers, ", ")),
        ("opened", by(&finding.opened)),
        ("responsible", finding.responsible.clone()),
        ("due", finding.due.to_string()),
        ("replies", joined(finding.replies.iter().map(by), "\n")),
        ("risen to", finding.escalated_to.or_dash()),
        ("closed", finding.closed.as_ref().map(by).or_dash()),
    ]
}

fn policy(policy: &RecordsPolicy) -> Fields {
    let days = |days: u32| format!("{days} days");
    let kinds = policy.kinds.iter().map(|it| format!("{}: {} days", it.kind, it.retention_days));
    let classifications = policy.classifications.iter();
    let classifications =
        classifications.map(|it| format!("{}: {} days", it.classification, it.retention_days));
    let case_types = policy.case_types.iter().map(|it| {
        let (stages, audio_visual) = (joined(&it.stages, ", "), joined(&it.audio_visual, ", "));
        let retention = match it.retention_days {
            0 => String::new(),
            days => format!("; {days} days"),
        };
        format!("{}: {stages}; audio-visual: {audio_visual}{retention}", it.case_type)
    });
    let (files, supervision) = (&policy.case_files, &policy.supervision);
    let documents = files.documents.iter().map(|it| {
        let types = if it.case_types.is_empty() {
            "all types".to_owned()
        } else {
            joined(&it.case_types, ", ")
        };
        format!("{}: {}{} ({types})", it.stage, it.name, if it.signed { ", signed" } else { "" })
    });
    let sample_weights = supervision.sample_weights.iter().map(|it| {
        let unassigned = it.unassigned.then_some("unassigned");
        let parts = [it.case_type.map(|it| it.name()), it.stage.map(|it| it.name()), unassigned];
        format!("{} for {}: {}", it.weight, joined(parts.into_iter().flatten(), ", "), it.reason)
    });
    let assessed =
        supervision.assessment_weights.iter().map(|it| format!("{}: {}", it.figure, it.weight));
    vec![
        ("incomplete descriptor", policy.incomplete_descriptor.to_string()),
        ("minimum retention", days(policy.min_retention_days)),
        ("kinds", joined(kinds, "\n")),
        ("classifications", joined(classifications, "\n")),
        ("case types", joined(case_types, "\n")),
        ("late after", format!("{} hours", policy.late_after_hours)),
        ("clock tolerance", format!("{} seconds", policy.clock_tolerance_seconds)),
        ("archive within", days(policy.archive_days)),
        ("response within", days(policy.response_days)),
        ("maximum grant", days(policy.max_grant_days)),
        ("grace period", days(policy.grace_days)),
        ("hold review after", days(policy.hold_review_days)),
        ("recorder silent after", days(policy.recorder_silent_days)),
        ("backups kept for", days(policy.backup_days)),
        ("station quotas", quotas(&policy.station_quotas)),
        ("unit quotas", quotas(&policy.unit_quotas)),
        ("single sign-on", policy.sign_on.as_ref().map(sign_on).or_dash()),
        ("two people release", joined(&policy.dual_approval_reasons, ", ")),
        ("documents", joined(documents, "\n")),
        ("always major", joined(&files.major_case_types, ", ")),
        ("volume period", files.volume_period.to_string()),
        ("UTC offset", format!("{} minutes", supervision.utc_offset_minutes)),
        ("sample size", format!("{} %", supervision.sample_percent)),
        ("sample weights", joined(sample_weights, "\n")),
        (
            "review of own unit",
            if supervision.review_own_unit { "allowed" } else { "forbidden" }.to_owned(),
        ),
        ("correction within", days(supervision.correction_days)),
        ("assessment weights", joined(assessed, "\n")),
    ]
}

fn by(Attribution { actor, role, at, reason }: &Attribution) -> String {
    format!("{at}, by {actor} ({role}): {reason}")
}

fn quotas(quotas: &[Quota]) -> String {
    let size = |it: &Quota| custos_core::text::size(u64::from(it.mib_per_day) << 20);
    joined(quotas.iter().map(|it| format!("{}: {} a day", it.id, size(it))), "\n")
}

fn sign_on(it: &SignOnPolicy) -> String {
    let head = format!("{} as {}, name in {}", it.issuer, it.client_id, it.name_claim);
    let roles = it.roles.iter().map(|to| format!("{} {}: {}", it.role_claim, to.group, to.role));
    joined([head].into_iter().chain(roles), "\n")
}
