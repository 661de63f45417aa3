//! The alarm for a directory that nobody can change, because fewer than two administrators are left.
//!
//! Gateways ask for alarms every few seconds, so the administrators have an index.

use custos_core::{
    Role, Timestamp,
    health::{Alarm, AlarmKind},
    records::{ClusterMode, Person, Record, RecordKind},
};

use super::{keys, setup, single_server};
use crate::{
    Kv, KvRead,
    apply::context::{find_key, find_person},
    maintenance::PROTOCOL_3,
    retention::policy,
    stored::{
        access::people,
        cluster,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
    },
};

fn has_index(kv: &impl KvRead) -> bool {
    cluster::protocol(kv) >= PROTOCOL_3 && cluster::mode(kv) != ClusterMode::Development
}

pub(super) fn index(kv: &mut impl Kv, person: &Person) {
    if person.role == Role::Administrator && has_index(kv) {
        people::add_administrator(kv, &person.id);
    }
}

/// Fills the index when the cluster changes its protocol.
pub(crate) fn index_all(kv: &mut impl Kv) {
    for found in revisions::page(kv, RecordKind::Person, "", None, usize::MAX) {
        if let Record::Person(person) = found.record {
            index(kv, &person);
        }
    }
}

fn can_approve(kv: &impl KvRead, name: &str, now: Timestamp) -> bool {
    let ids = record_index::all(kv, &SecondaryIndex::KeysOf(name));
    let has_key = ids.iter().filter_map(|id| find_key(kv, id)).any(|key| {
        key.role == Some(Role::Administrator)
            && key.valid_from <= Some(now)
            && keys::approves_changes(kv, &key)
    });
    let needs_no_key = single_server::sessions_sign(kv)
        && policy::current(kv)
            .sign_on
            .iter()
            .flat_map(|it| &it.roles)
            .any(|it| it.role == Role::Administrator);
    (has_key || needs_no_key)
        && find_person(kv, name).is_some_and(|it| it.active && it.role == Role::Administrator)
        && setup::check_confirmed(kv, name).is_ok()
}

pub(crate) fn alarm(kv: &impl KvRead, now: Timestamp) -> Option<Alarm> {
    if !has_index(kv) || cluster::mode(kv) != ClusterMode::Production {
        return None;
    }
    let mut able = people::administrators(kv).into_iter().filter(|it| can_approve(kv, it, now));
    let message = "fewer than two administrators have a key, so the directory cannot change; see \
                   `custos key recover`";
    able.nth(1).is_none().then(|| Alarm::new(AlarmKind::AdministratorsMissing, message))
}
