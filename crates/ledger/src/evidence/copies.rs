//! Which copies on other media count (rules R12, R20). Each successful check registers a copy again.
//! A failed check voids the copies that the medium had until then.

use custos_core::{
    EvidenceRecord, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode, Rule, Timestamp,
    limits::PAGE_ITEMS_MAX,
    records::{
        Attribution, CopyFailure, MediaCopy, Record, RecordKind, RecordMediumFailure, RecordName,
        Revision, Setting,
    },
    reference::is_alike,
    tasks::Task,
};

use super::metadata::permitted;
use crate::{
    Kv, KvRead, Outcome,
    access::reading::Reader,
    apply::{
        checks::{check_count, check_reason, reject},
        context::{is_within, known, metadata_history_of, sealed},
        dispatch::{RecordsContext, handlers},
    },
    query::{records::Candidate, tasks},
    retention::settings,
    stored::{
        evidence::medium_failures::{self, MediumFailure},
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
    },
};

handlers! {
    RecordMediumFailure => record_failure,
}

/// The cause of a task for a medium that has failed, and for held evidence on it.
const CHECK_FAILED: &str = "check-failed";

/// Requests those of some copies that no longer count. Needs protocol 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetCopyFailures(pub Vec<String>);

/// A copy, and the entry that has registered it.
struct Registered {
    copy: MediaCopy,
    entry: LogIndex,
}

impl Registered {
    fn of(revision: Revision) -> Option<Self> {
        let Record::MediaCopy(copy) = revision.record else { return None };
        Some(Self { copy, entry: revision.log_index })
    }

    fn load(kv: &impl KvRead, id: &str) -> Option<Self> {
        Self::of(revisions::load(kv, RecordKind::MediaCopy, id)?)
    }

    /// Returns the copies of evidence, oldest first.
    fn all_of(kv: &impl KvRead, record: &EvidenceRecord) -> Vec<Self> {
        let ids = record_index::all(kv, &SecondaryIndex::CopiesOf(record.evidence_id));
        ids.iter().filter_map(|id| Self::load(kv, id)).collect()
    }

    /// Returns the first failure of its medium. All former units of the evidence count, so that a
    /// reassignment does not revive the copy.
    fn failure(&self, kv: &impl KvRead, record: &EvidenceRecord) -> Option<Attribution> {
        let is_covered = |above: &str| {
            let history = metadata_history_of(kv, record);
            history.iter().any(|it| it.org_unit.as_ref().is_none_or(|it| is_within(kv, it, above)))
        };
        let mut failures = medium_failures::after(kv, &self.copy.medium, self.entry).into_iter();
        failures.find(|it| it.org_unit.as_deref().is_none_or(is_covered)).map(|it| it.failed)
    }
}

fn record_failure(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RecordMediumFailure { copy: id, reason }: &RecordMediumFailure,
) -> Result<Outcome, Rejection> {
    let kind = RecordKind::MediaCopy;
    let MediaCopy { evidence, medium, location, .. } =
        known(Registered::load(kv, id), Rule::R12, "copy", kind, id)?.copy;
    permitted(kv, context, evidence)?;
    check_reason(reason)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Medium, &medium)
        .with(ParameterKey::Location, location)
        .with(ParameterKey::Reason, reason);
    // The entry names no evidence, because the evidence in the store is not damaged.
    let name = RecordName { kind, id: id.clone() };
    let log_index = context.enter(kv, context.event, None, Some(name), parameters, 0);
    let (org_unit, failed) = (context.principal.org_unit.clone(), context.attribution(reason));
    medium_failures::add(kv, &medium, log_index, &MediumFailure { org_unit, failed });
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Checks that evidence has the copy that the policy demands before its original leaves.
pub(crate) fn check_original_may_leave(
    kv: &impl KvRead,
    record: &EvidenceRecord,
) -> Result<(), Rejection> {
    let required = |reason: &str| reject(RejectionCode::CopyRequired, Rule::R20, "grant", reason);
    let mut copies = Registered::all_of(kv, record);
    if !settings::is_on(kv, Setting::RequireVerifiedPackage) {
        let reason = "the original can only be taken out after a copy was registered";
        return if copies.is_empty() { required(reason) } else { Ok(()) };
    }
    copies.retain(|it| it.copy.package.is_some());
    if copies.iter().any(|it| it.failure(kv, record).is_none()) {
        return Ok(());
    }
    let failed = copies.last().map(|it| format!("; {} has failed a check", it.copy.medium));
    required(&format!(
        "the original can only be taken out after `custos package register` has verified a package \
         with it{}",
        failed.unwrap_or_default()
    ))
}

/// Answers [`GetCopyFailures`].
pub(crate) fn failures(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    ids: &[String],
) -> Result<Vec<CopyFailure>, Rejection> {
    reader.check_reads(kv)?;
    check_count("copies", ids.len(), PAGE_ITEMS_MAX)?;
    let failure = |id: &String| {
        let found = Registered::load(kv, id)?;
        let record = sealed(kv, found.copy.evidence).ok()?;
        let failed = found.failure(kv, &record)?;
        reader.check_evidence(kv, &record).ok().map(|()| CopyFailure { copy: id.clone(), failed })
    };
    Ok(ids.iter().filter_map(failure).collect())
}

/// Returns the task for held evidence, unless it has a copy that counts.
pub(crate) fn missing_copy(kv: &impl KvRead, record: &EvidenceRecord) -> Option<Task> {
    let copies = Registered::all_of(kv, record);
    copies.iter().all(|it| it.failure(kv, record).is_some()).then(|| {
        let mut task = tasks::of_evidence(kv, record);
        task.causes = vec![if copies.is_empty() { "no-copy" } else { CHECK_FAILED }.to_owned()];
        task
    })
}

/// Lists the media whose last check is too old, and failed media that have the only copy of an item.
pub(crate) fn media_to_check(
    kv: &impl KvRead,
    now: Timestamp,
    after: Option<&str>,
    wanted: usize,
) -> Vec<Candidate<Task>> {
    let days = settings::current(kv).number(Setting::MediaCheckDays);
    let found = revisions::page(kv, RecordKind::MediaCopy, "", after, wanted).into_iter();
    let candidate = |it: Registered| Candidate {
        record: task_for_medium(kv, &it, it.copy.created.at.plus_days(days), now),
        position: it.copy.id,
    };
    found.filter_map(Registered::of).map(candidate).collect()
}

fn task_for_medium(
    kv: &impl KvRead,
    registered: &Registered,
    due: Timestamp,
    now: Timestamp,
) -> Option<Task> {
    let Registered { copy, entry } = registered;
    if now < due && medium_failures::after(kv, &copy.medium, *entry).is_empty() {
        return None;
    }
    let record = sealed(kv, copy.evidence).ok()?;
    let all = Registered::all_of(kv, &record);
    if all.iter().any(|it| it.entry > *entry && is_alike(&it.copy.medium, &copy.medium)) {
        return None;
    }
    let (cause, time) = match registered.failure(kv, &record) {
        Some(_) if all.iter().any(|it| it.failure(kv, &record).is_none()) => return None,
        Some(failed) => (CHECK_FAILED, failed.at),
        None if now < due => return None,
        None => ("check-due", due),
    };
    let mut task = Task::new("medium", &copy.medium);
    (task.evidence, task.org_unit) =
        (Some(copy.evidence), tasks::of_evidence(kv, &record).org_unit);
    (task.causes, task.detail) = (vec![cause.to_owned()], copy.location.clone());
    (task.person, task.time, task.overdue) = (Some(copy.created.actor.clone()), Some(time), true);
    Some(task)
}
