//! Runs a proposed change on a state that is then thrown away, so that a mistake fails for the
//! proposer, and not only for the second administrator.

use std::collections::BTreeMap;

use custos_core::{
    Rejection, RejectionCode,
    records::{Change, RecordsCommand},
};
use serde_json::Value;

use super::{
    changes,
    keys::{self, Credential},
    registers,
};
use crate::{
    Envelope, KvRead,
    apply::{
        context::{CommandContext, find_change},
        dispatch,
    },
    kv::Overlay,
    stored::{access::proposals, retention::clock::Clock},
};

/// A proposal that builds on more pending changes is checked only at its approval.
const PREREQUISITES_MAX: usize = 64;

/// Rejects a change that cannot succeed. Programs for 0.1.0 can propose in any order, so their
/// commands pass if a later proposal could remove the obstacle.
pub(super) fn check(
    kv: &impl KvRead,
    envelope: &Envelope,
    clock: &Clock,
    change: &Change,
) -> Result<(), Rejection> {
    use RejectionCode::{AlreadyExists, InvalidReference, InvalidState, LimitExceeded, NotFound};

    let Err(rejection) = rehearse(kv, envelope, clock, change) else { return Ok(()) };
    let depends_on_order = [AlreadyExists, InvalidReference, InvalidState, LimitExceeded, NotFound]
        .contains(&rejection.code);
    let is_new_request = keys::check(kv, &envelope.actor)? != Credential::Certificate
        || matches!(
            changes::command_of(change).0,
            RecordsCommand::UpdatePolicySettings(_) | RecordsCommand::InviteStation(_)
        );
    if depends_on_order && !is_new_request { Ok(()) } else { Err(rejection) }
}

/// Rejects a change that fails now, and also after the pending changes on which it can build.
fn rehearse(
    kv: &impl KvRead,
    envelope: &Envelope,
    clock: &Clock,
    change: &Change,
) -> Result<(), Rejection> {
    let mut context = CommandContext::new(kv, envelope, clock)?;
    context.is_approved = true;
    let mut run = |state: &mut Overlay<'_>, change: &Change| {
        let command: RecordsCommand;
        (command, context.expected_revision) = changes::command_of(change);
        match dispatch::dispatch(state, &context, &mut clock.clone(), &command) {
            // The proposer only stands in for the approver.
            Err(rejection) if rejection.code != RejectionCode::SelfApproval => Err(rejection),
            _ => Ok(()),
        }
    };
    if run(&mut Overlay::new(kv), change).is_ok() {
        return Ok(());
    }
    let Some(earlier) = prerequisites(kv, change) else { return Ok(()) };
    let mut state = Overlay::new(kv);
    for change in &earlier {
        // One that fails changes nothing, as at its approval.
        let _ = run(&mut state, change);
    }
    run(&mut state, change)
}

/// Returns the pending changes of the records that a change names, directly or through other
/// changes, oldest first. Returns `None` if there are too many.
fn prerequisites(kv: &impl KvRead, change: &Change) -> Option<Vec<Change>> {
    let request = |it: &Change| serde_json::from_str(&it.request).unwrap_or(Value::Null);
    let own = changes::record_of(change);
    let (mut found, mut values) = (BTreeMap::new(), vec![request(change)]);
    while let Some(value) = values.pop() {
        match value {
            Value::Array(items) => values.extend(items),
            Value::Object(members) => values.extend(members.into_iter().map(|it| it.1)),
            Value::String(name) => {
                // A change of its holder can free a certificate number.
                let names =
                    registers::holder_of(kv, &name).map(|it| it.id).into_iter().chain([name]);
                let ids = names.flat_map(|it| proposals::of_record(kv, &it, PREREQUISITES_MAX));
                let pending = ids.filter_map(|id| find_change(kv, &id));
                // Only one of the changes of a record can be approved.
                for other in pending.filter(|it| changes::record_of(it) != own) {
                    found.entry((other.id.len(), other.id.clone())).or_insert_with(|| {
                        values.push(request(&other));
                        other
                    });
                }
            }
            _ => {}
        }
        if found.len() > PREREQUISITES_MAX {
            return None;
        }
    }
    Some(found.into_values().collect())
}
