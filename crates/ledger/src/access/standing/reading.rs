//! Finds grants, and shows their standing to a reader.

use custos_core::{
    EvidenceId, Rejection, Timestamp,
    records::{Grant, GrantState, Record, RecordKind},
};

use super::{
    GRANTS_MAX, GivenUp, JudgeGrants, NamedGrants, Obstacle, Selection, Standing,
    judging::{self, Judgement, deciding_unit, is_current},
};
use crate::{
    KvRead,
    access::{permissions::Permission, principal::Principal, reading::Reader},
    apply::{
        checks::check_count,
        context::{find_grant, metadata_of, original},
    },
    query::records::READ_MAX,
    redaction,
    stored::{
        custody::reach::{self, Scope},
        records::revisions,
    },
};

/// Grants that are read at a time.
const BATCH_ITEMS: usize = 256;

/// Answers [`JudgeGrants`].
pub(crate) fn respond(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    &JudgeGrants { ref selection, now }: &JudgeGrants,
) -> Result<Vec<Standing>, Rejection> {
    reader.check_reads(kv)?;
    let principal = Principal::new(kv, reader.actor())?;
    let show = |grant: Grant, only| {
        may_read(kv, reader, &grant).then(|| standing(kv, &principal, grant, now, only))
    };
    Ok(match selection {
        Selection::Named(NamedGrants { ids, evidence }) => {
            check_count("grants", ids.len(), GRANTS_MAX)?;
            evidence.iter().try_for_each(|id| reader.check_evidence_id(kv, *id))?;
            ids.iter().filter_map(|id| show(find_grant(kv, id)?, *evidence)).collect()
        }
        Selection::OfEvidence(id) => {
            let record = original(kv, *id)?;
            reader.check_evidence(kv, &record)?;
            let case = metadata_of(kv, &record).case;
            let scopes = [Scope::Evidence(record.evidence_id)].into_iter();
            let grants = reaching(kv, scopes.chain(case.as_deref().map(Scope::Case)));
            let current = grants.into_iter().filter(|it| is_current(it, now));
            current.filter_map(|it| show(it, Some(*id))).take(GRANTS_MAX).collect()
        }
        Selection::Waiting(_) => {
            let decides =
                |unit: Option<&str>| principal.check(kv, Permission::Decide, unit).is_ok();
            let is_pending = |it: &Grant| it.state == GrantState::Pending;
            let judge = |it: &Grant| judging::judge(kv, it, now, principal.clearance(), None);
            newest(kv, READ_MAX)
                .filter(|it| it.holder != principal.name())
                .filter(|it| is_live(it, now) || is_pending(it) && !decides(it.org_unit.as_deref()))
                .filter(|it| decides(deciding_unit(kv, it).as_deref()))
                .filter(|it| is_pending(it) || judge(it).is_suspended())
                .filter_map(|it| show(it, None))
                .take(GRANTS_MAX)
                .collect()
        }
    })
}

/// Returns whether a grant has time and uses left.
pub(super) fn is_live(grant: &Grant, now: Timestamp) -> bool {
    is_current(grant, now) && grant.uses < grant.max_uses
}

pub(super) fn may_read(kv: &impl KvRead, reader: &Reader<'_>, grant: &Grant) -> bool {
    reader.check_record(kv, &Record::Grant(grant.clone())).is_ok()
}

pub(super) fn standing(
    kv: &impl KvRead,
    reader: &Principal<'_>,
    grant: Grant,
    now: Timestamp,
    only: Option<EvidenceId>,
) -> Standing {
    let Judgement { obstacle, is_partial, classification, .. } =
        judging::judge(kv, &grant, now, reader.clearance(), only);
    let given_up = obstacle
        .filter(|it| *it == Obstacle::RedactionGivenUp)
        .and_then(|_| given_up(kv, reader, &grant));
    let org_unit = deciding_unit(kv, &grant);
    Standing { grant, obstacle, is_partial, classification, org_unit, given_up }
}

/// A holder can read the grant without being cleared for its evidence.
fn given_up(kv: &impl KvRead, reader: &Principal<'_>, grant: &Grant) -> Option<GivenUp> {
    let redaction = redaction::given_up(kv, grant)?;
    Reader::new(kv, reader.actor).ok()?.check_evidence_id(kv, redaction.original).ok()?;
    Some(GivenUp { reason: redaction::reading::reason_of_cancellation(kv, &redaction), redaction })
}

/// Returns the grants that name one of some items or cases, newest first.
pub(super) fn reaching<'a>(
    kv: &impl KvRead,
    scopes: impl Iterator<Item = Scope<'a>>,
) -> Vec<Grant> {
    let mut paths = Vec::from_iter(scopes.flat_map(|it| reach::records(kv, it, READ_MAX)));
    paths.sort_unstable_by(|a, b| (b.len(), b).cmp(&(a.len(), a)));
    paths.dedup();
    paths.iter().filter_map(|it| find_grant(kv, it.strip_prefix("grant/")?)).collect()
}

/// Returns the last `count` grants, newest first.
pub(super) fn newest(kv: &impl KvRead, count: usize) -> impl Iterator<Item = Grant> {
    let mut ids = revisions::ids_before(kv, RecordKind::Grant, u64::MAX).take(count);
    let batches = std::iter::from_fn(move || {
        let batch = Vec::from_iter(ids.by_ref().take(BATCH_ITEMS).map(|(_, id)| id));
        (!batch.is_empty()).then(|| revisions::load_adjacent(kv, RecordKind::Grant, &batch))
    });
    batches.flatten().filter_map(|it| match it?.record {
        Record::Grant(grant) => Some(grant),
        _ => None,
    })
}
