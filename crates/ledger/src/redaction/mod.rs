//! Redactions, from the application to its answer (rules R19 and R27, ADR 58). Their commands and
//! queries are declared with those of [`crate::derived`].
//!
//! `editing.rs` has the steps up to the submission, `jobs.rs` hands the work to the media workers,
//! `release.rs` follows the grant, and `reading.rs` decides who sees what. `older.rs` lists those
//! that a custodian must check again.

pub(crate) mod editing;
pub(crate) mod jobs;
pub(crate) mod older;
pub(crate) mod reading;
pub(crate) mod release;

use custos_core::{
    EvidenceId, EvidenceRecord, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    Sha256Hash, Timestamp,
    records::Grant,
    redaction::{MaskReason, Plan, Redaction, RedactionState},
};
use sha2::{Digest, Sha256};

use crate::{
    KvRead,
    access::{permissions::Permission, principal::Principal},
    apply::context::{find_grant, metadata_of, only, sealed},
    evidence::views,
    retention::settings,
    stored::{derived::original_of, redactions},
};

/// Finds a redaction by its ID, by that of its grant, or by that of its copy.
fn find(kv: &impl KvRead, id: &str) -> Result<Redaction, Rejection> {
    let found = match id.parse() {
        Ok(copy) => of_copy(kv, copy),
        Err(_) => redactions::load(kv, id).or_else(|| of_grant(kv, &find_grant(kv, id)?)),
    };
    found.ok_or_else(|| {
        let reason = format!("there is no redaction {:?}", &id[..id.floor_char_boundary(64)]);
        Rejection::new(RejectionCode::NotFound, Rule::R19, "redaction", reason)
    })
}

/// Returns the redaction whose current copy this is.
pub(crate) fn of_copy(kv: &impl KvRead, copy: EvidenceId) -> Option<Redaction> {
    let original = Some(original_of(kv, copy)).filter(|it| *it != copy)?;
    let mut all = redactions::of_original(kv, original).into_iter();
    all.find(|it| it.copy.as_ref().is_some_and(|it| it.id == copy))
}

/// Returns the redaction that answers an application. All but one of them are cancelled.
fn of_grant(kv: &impl KvRead, grant: &Grant) -> Option<Redaction> {
    let all = redactions::of_original(kv, original_of(kv, only(&grant.evidence)?)).into_iter();
    all.filter(|it| it.grant.as_ref() == Some(&grant.id)).min_by_key(|it| it.state)
}

/// Returns the last redaction of a grant, if all of them were cancelled.
pub(crate) fn given_up(kv: &impl KvRead, grant: &Grant) -> Option<Redaction> {
    of_grant(kv, grant).filter(|it| it.state == RedactionState::Cancelled)
}

/// Returns the original, if the actor may redact it.
fn check_editor(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    original: EvidenceId,
) -> Result<EvidenceRecord, Rejection> {
    let record = sealed(kv, original)?;
    principal.check(kv, Permission::Redact, metadata_of(kv, &record).org_unit.as_deref())?;
    views::check_whole(kv, principal, now, original, None).map(|()| record)
}

fn allowed_reasons(kv: &impl KvRead) -> Vec<MaskReason> {
    MaskReason::ALL.iter().copied().filter(|it| settings::is_on(kv, it.setting())).collect()
}

fn plan_of(kv: &impl KvRead, redaction: &Redaction) -> Plan {
    redactions::draft(kv, &redaction.id).plan(redaction)
}

/// Returns the value of the parameter that binds a plan in the custody log.
fn plan_tag(plan: &Plan) -> String {
    format!("masks:{}", Sha256Hash(Sha256::digest(plan.to_json()).into()))
}

/// Starts the parameters of an entry about a redaction.
fn parameters(redaction: &Redaction) -> Parameters {
    Parameters::default().with(ParameterKey::Title, &redaction.id)
}
