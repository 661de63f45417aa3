//! The records policy. It is always replaced as a whole, and all revisions remain.

use std::{cell::RefCell, sync::Arc};

use custos_core::{
    CalendarUnit, EvidenceKind, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode,
    RejectionDetail::{
        self, PolicyLacksStage, PolicyMaximum, PolicyMinimum, PolicyRange, PolicyRepeatsEntry,
    },
    Rule, Stage,
    records::{
        CaseType, CaseTypePolicy, Record, RecordKind, RecordsPolicy, ReportInvalidPolicy, Revision,
        SupervisionPolicy, UpdatePolicy,
    },
};

use crate::{
    Kv, KvRead, Outcome,
    access::sign_on_handlers,
    apply::{
        checks::{
            ID_BYTES_MAX, REASON_BYTES_MAX, TITLE_BYTES_MAX, check_count, check_id, check_text,
            reject, within,
        },
        dispatch::{RecordsContext, handlers},
    },
    evidence::quotas,
    maintenance::PROTOCOL_2,
    stored::{cluster, records::revisions},
    supervision::findings::CORRECTION_DAYS_MAX,
};

handlers! {
    UpdatePolicy => update,
    ReportInvalidPolicy => report_invalid,
}

/// Longest period of a policy: 36,600 days, about a hundred years.
pub(crate) const DAYS_MAX: u32 = 36_600;
const DOCUMENTS_MAX: usize = 256;
const SAMPLE_WEIGHTS_MAX: usize = 64;
/// An item has this many random numbers at most.
const SAMPLE_WEIGHT_MAX: u32 = 10;
const HOURS_PER_DAY: u32 = 24;
const SECONDS_PER_DAY: u32 = 86_400;

/// Most revisions that a thread keeps decoded.
const DECODED_MAX: usize = 16;

/// A revision of the policy.
#[derive(Clone)]
struct Decoded {
    version: u32,
    log_index: LogIndex,
    policy: Arc<RecordsPolicy>,
}

thread_local! {
    /// By their stored bytes. Every upload and every indexed item needs the policy, which rarely changes.
    static DECODED: RefCell<Vec<(Vec<u8>, Decoded)>> = const { RefCell::new(Vec::new()) };
}

fn decode(stored: Option<Vec<u8>>) -> Decoded {
    let stored = stored.expect("the policy is stored when the cluster is initialized");
    DECODED.with_borrow_mut(|known| {
        if let Some((_, decoded)) = known.iter().find(|it| it.0 == stored) {
            return decoded.clone();
        }
        let revision = revisions::decode(&stored);
        let (version, log_index) = (revision.version, revision.log_index);
        let decoded = Decoded { version, log_index, policy: Arc::new(policy_in(Some(revision))) };
        known.truncate(DECODED_MAX - 1);
        known.insert(0, (stored, decoded.clone()));
        decoded
    })
}

/// Returns the current policy.
pub(crate) fn current(kv: &impl KvRead) -> Arc<RecordsPolicy> {
    decode(revisions::encoded(kv, RecordKind::Policy, RecordsPolicy::ID)).policy
}

/// Returns the policy with which the cluster was initialized.
pub(crate) fn first(kv: &impl KvRead) -> RecordsPolicy {
    policy_in(revisions::version(kv, RecordKind::Policy, RecordsPolicy::ID, 1))
}

fn policy_in(found: Option<Revision>) -> RecordsPolicy {
    match found.map(|it| it.record) {
        Some(Record::Policy(policy)) => policy,
        _ => panic!("the policy is stored when the cluster is initialized"),
    }
}

/// Returns the policies that were in force at the entry `since` of the custody log or later, the
/// oldest first. It compares entries, because several commands can have the same time.
pub(crate) fn since(kv: &impl KvRead, since: LogIndex) -> Vec<Arc<RecordsPolicy>> {
    let (kind, id) = (RecordKind::Policy, RecordsPolicy::ID);
    let earlier = |it: &Decoded| {
        (it.log_index >= since && it.version > 1)
            .then(|| decode(revisions::encoded_earlier(kv, kind, id, it.version - 1)))
    };
    let all = std::iter::successors(Some(decode(revisions::encoded(kv, kind, id))), earlier);
    let mut policies: Vec<_> = all.map(|it| it.policy).collect();
    policies.reverse();
    policies
}

/// Returns how long backups from before an entry can be kept.
pub(crate) fn backup_days_since(kv: &impl KvRead, entry: LogIndex) -> u32 {
    since(kv, entry).iter().map(|it| it.backup_days).max().unwrap_or_default()
}

fn update(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdatePolicy { policy }: &UpdatePolicy,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_replacement(kv, context, policy)?;
    save(kv, context, policy, Parameters::default())
}

pub(super) fn check_replacement(
    kv: &impl KvRead,
    context: &RecordsContext<'_>,
    policy: &RecordsPolicy,
) -> Result<(), Rejection> {
    if context.expected_revision.is_none() {
        let reason = "is required, because the policy is replaced as a whole";
        return reject(RejectionCode::FieldRequired, Rule::I6, "etag", reason);
    }
    check(policy, context.policy.min_retention_days)?;
    check_zone(policy, cluster::protocol(kv))
}

/// Saves the next revision.
pub(super) fn save(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    policy: &RecordsPolicy,
    parameters: Parameters,
) -> Result<Outcome, Rejection> {
    let current = revisions::load(kv, RecordKind::Policy, RecordsPolicy::ID);
    let revision = current.map_or(0, |it| it.version) + 1;
    let parameters = parameters.with(ParameterKey::Revision, revision);
    context.save(kv, parameters, Record::Policy(policy.clone()))
}

fn report_invalid(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ReportInvalidPolicy { error }: &ReportInvalidPolicy,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_text(Rule::R26, "error", error, REASON_BYTES_MAX)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "update_policy")
        .with(ParameterKey::Reason, error);
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Rejects an invalid policy, and one whose `min_retention_days` is less than `least`.
pub(crate) fn check(policy: &RecordsPolicy, least: u32) -> Result<(), Rejection> {
    let min = policy.min_retention_days;
    if min < least {
        let reason = format!("is {min}; must be at least {least}");
        return fails(PolicyMinimum { min: least }, Rule::R10, "min_retention_days", reason);
    }
    for kind in EvidenceKind::ALL {
        let count = policy.kinds.iter().filter(|entry| entry.kind == *kind).count();
        if count != 1 {
            let reason = format!("has {count} entries for {kind}; must have one");
            return not_allowed(Rule::R10, "kinds", reason);
        }
    }
    let kinds = policy.kinds.iter().map(|it| ("kinds", it.retention_days));
    let classifications =
        policy.classifications.iter().map(|it| ("classifications", it.retention_days));
    let case_types = policy.case_types.iter().map(|it| ("case_types", it.retention_days));
    // 0 means that the case type has no separate retention.
    let case_types = case_types.filter(|(_, days)| *days > 0);
    for (field, days) in kinds.chain(classifications).chain(case_types) {
        if days < min {
            let reason = format!("has a retention of {days} days; must be at least {min}");
            return fails(PolicyMinimum { min }, Rule::R10, field, reason);
        }
        check_days_max(field, days)?;
    }
    check_days_max("min_retention_days", min)?;
    for (index, entry) in policy.classifications.iter().enumerate() {
        let classification = entry.classification;
        if policy.classifications[..index].iter().any(|it| it.classification == classification) {
            let reason = format!("has two entries for {classification}");
            return fails(PolicyRepeatsEntry, Rule::R10, "classifications", reason);
        }
    }
    let limits = [
        (Rule::R13, "archive_days", policy.archive_days, 30),
        (Rule::R27, "response_days", policy.response_days, 60),
        (Rule::R18, "max_grant_days", policy.max_grant_days, 366),
        (Rule::I8, "grace_days", policy.grace_days, 366),
        (Rule::R10, "backup_days", policy.backup_days, 3660),
        (Rule::R11, "hold_review_days", policy.hold_review_days, 3660),
        (Rule::R10, "recorder_silent_days", policy.recorder_silent_days, u32::MAX),
        (Rule::R3, "late_after_hours", policy.late_after_hours, u32::MAX),
        (Rule::R3, "clock_tolerance_seconds", policy.clock_tolerance_seconds, u32::MAX),
        (Rule::R16, "supervision.sample_percent", policy.supervision.sample_percent, 100),
        (
            Rule::R16,
            "supervision.correction_days",
            policy.supervision.correction_days,
            CORRECTION_DAYS_MAX,
        ),
    ];
    for (rule, field, value, max) in limits {
        if value == 0 || value > max {
            let (detail, reason) = match max {
                u32::MAX => (PolicyMinimum { min: 1 }, "is 0; must be at least 1".to_owned()),
                _ => (PolicyRange { min: 1, max }, format!("is {value}; must be 1 to {max}")),
            };
            return fails(detail, rule, field, reason);
        }
    }
    check_days_max("recorder_silent_days", policy.recorder_silent_days)?;
    check_days_max("late_after_hours", policy.late_after_hours.div_ceil(HOURS_PER_DAY))?;
    let tolerance_days = policy.clock_tolerance_seconds.div_ceil(SECONDS_PER_DAY);
    check_days_max("clock_tolerance_seconds", tolerance_days)?;
    check_case_types(&policy.case_types)?;
    check_case_files(policy)?;
    quotas::check_policy(policy)?;
    policy.sign_on.iter().try_for_each(sign_on_handlers::check_policy)?;
    check_supervision(&policy.supervision)
}

/// Rejects an offset that no time zone has, such as one in hours.
pub(crate) fn check_zone(policy: &RecordsPolicy, protocol: u32) -> Result<(), Rejection> {
    let minutes = policy.supervision.utc_offset_minutes;
    if minutes % 15 == 0 || protocol < PROTOCOL_2 {
        return Ok(());
    }
    let reason = format!("is {minutes}; must be a multiple of 15 minutes, such as 480 for UTC+8");
    not_allowed(Rule::R15, "supervision.utc_offset_minutes", reason)
}

fn check_case_files(policy: &RecordsPolicy) -> Result<(), Rejection> {
    const FIELD: &str = "case_files.documents";
    let files = &policy.case_files;
    let without = |stage, types: &[_]| {
        types.iter().copied().find(|it| !policy.stages_of(*it).contains(&stage))
    };
    check_count(FIELD, files.documents.len(), DOCUMENTS_MAX)?;
    for (index, document) in files.documents.iter().enumerate() {
        let (name, stage, types) = (&document.name, document.stage, &document.case_types);
        check_id("name", name, ID_BYTES_MAX).map_err(within(FIELD))?;
        check_count(FIELD, types.len(), CaseType::ALL.len())?;
        if files.documents[..index].iter().any(|it| (&it.name, it.stage) == (name, stage)) {
            let reason = format!("has two entries for {name} at {stage}");
            return fails(PolicyRepeatsEntry, Rule::R29, FIELD, reason);
        }
    }
    check_count("case_files.major_case_types", files.major_case_types.len(), CaseType::ALL.len())?;
    if let Some(case_type) = without(Stage::Review, &files.major_case_types) {
        let reason = format!("{case_type} has no stage review");
        return fails(PolicyLacksStage, Rule::R28, "case_files.major_case_types", reason);
    }
    if files.volume_period == CalendarUnit::Day {
        let reason = "is day; must be month, quarter or year".to_owned();
        return not_allowed(Rule::R30, "case_files.volume_period", reason);
    }
    Ok(())
}

fn check_supervision(policy: &SupervisionPolicy) -> Result<(), Rejection> {
    const SAMPLE: &str = "supervision.sample_weights";
    const ASSESSMENT: &str = "supervision.assessment_weights";
    if !(-720..=840).contains(&policy.utc_offset_minutes) {
        let reason = format!("is {}; must be -720 to 840", policy.utc_offset_minutes);
        let detail = PolicyRange { min: -720, max: 840 };
        return fails(detail, Rule::R15, "supervision.utc_offset_minutes", reason);
    }
    check_count(SAMPLE, policy.sample_weights.len(), SAMPLE_WEIGHTS_MAX)?;
    for entry in &policy.sample_weights {
        check_text(Rule::R16, "reason", &entry.reason, TITLE_BYTES_MAX).map_err(within(SAMPLE))?;
        if !(1..=SAMPLE_WEIGHT_MAX).contains(&entry.weight) {
            let reason =
                format!("has a weight of {}; must be 1 to {SAMPLE_WEIGHT_MAX}", entry.weight);
            return fails(
                PolicyRange { min: 1, max: SAMPLE_WEIGHT_MAX },
                Rule::R16,
                SAMPLE,
                reason,
            );
        }
    }
    for (index, entry) in policy.assessment_weights.iter().enumerate() {
        let figure = entry.figure;
        let (detail, reason) = if figure.sources().is_none() {
            return not_allowed(Rule::R17, ASSESSMENT, format!("{figure} is not a rate"));
        } else if policy.assessment_weights[..index].iter().any(|it| it.figure == figure) {
            (PolicyRepeatsEntry, format!("has two entries for {figure}"))
        } else if !(1..=100).contains(&entry.weight) {
            let reason = format!("has a weight of {} for {figure}; must be 1 to 100", entry.weight);
            (PolicyRange { min: 1, max: 100 }, reason)
        } else {
            continue;
        };
        return fails(detail, Rule::R17, ASSESSMENT, reason);
    }
    Ok(())
}

fn not_allowed(rule: Rule, field: &str, reason: String) -> Result<(), Rejection> {
    reject(RejectionCode::PolicyNotAllowed, rule, field, reason)
}

fn fails(
    detail: RejectionDetail,
    rule: Rule,
    field: &str,
    reason: String,
) -> Result<(), Rejection> {
    Err(Rejection::detailed(detail, rule, field, reason))
}

fn check_days_max(field: &str, days: u32) -> Result<(), Rejection> {
    if days <= DAYS_MAX {
        return Ok(());
    }
    let reason = format!("is {days} days; must be at most {DAYS_MAX}");
    fails(PolicyMaximum { max: DAYS_MAX }, Rule::I10, field, reason)
}

fn check_case_types(case_types: &[CaseTypePolicy]) -> Result<(), Rejection> {
    for (index, entry) in case_types.iter().enumerate() {
        let name = entry.case_type;
        let (detail, rule, reason) = if case_types[..index].iter().any(|it| it.case_type == name) {
            (PolicyRepeatsEntry, Rule::R1, format!("has two entries for {name}"))
        } else if entry.stages.is_empty() || !entry.stages.is_sorted_by(|one, next| one < next) {
            let reason = format!("{name} must have one or more stages, each once and in order");
            (PolicyLacksStage, Rule::R1, reason)
        } else if let Some(stage) = entry.audio_visual.iter().find(|it| !entry.stages.contains(it))
        {
            (PolicyLacksStage, Rule::R9, format!("{name} has no stage {stage}"))
        } else {
            continue;
        };
        return fails(detail, rule, "case_types", reason);
    }
    Ok(())
}
