//! Commands on the cluster as a whole.

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Timestamp,
    records::{Record, RecordKind, RecordName, RecordsPolicy},
};
use data_encoding::HEXLOWER_PERMISSIVE as HEX;

use super::operation::{check_operator, enter_change};
use crate::{
    Envelope, Kv, ORIGIN_BYTES_MAX, Outcome, RETENTION_DAYS_MIN,
    apply::checks::{check_line, reject},
    custody::{self, NewEntry, Subject},
    retention::policy,
    stored::{
        cluster::{self, cluster_map},
        records::revisions,
    },
};

/// Initializes the cluster with its custody log and its policy. Repeating the command changes
/// nothing.
pub(crate) fn init_cluster(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    origin: &str,
    policy: &RecordsPolicy,
    production: bool,
    protocol: u32,
) -> Result<Outcome, Rejection> {
    if let Some(current) = cluster::origin(kv) {
        if current != origin {
            let reason = format!("the cluster is already initialized as {current}");
            return reject(RejectionCode::AlreadyExists, Rule::I3, "origin", reason);
        }
        if policy::first(kv) != *policy {
            let reason = "the cluster is already initialized with another policy";
            return reject(RejectionCode::AlreadyExists, Rule::I3, "policy", reason);
        }
        return Ok(Outcome::Initialised);
    }
    check_origin(origin)?;
    policy::check(policy, RETENTION_DAYS_MIN)?;
    policy::check_zone(policy, protocol)?;

    cluster::save_origin(kv, origin);
    if protocol > 1 {
        cluster::save_protocol(kv, protocol);
    }
    if production {
        cluster::begin_setup(kv);
    }
    let parameters = Parameters::default().with(ParameterKey::Origin, origin);
    let record = RecordName { kind: RecordKind::Policy, id: RecordsPolicy::ID.to_owned() };
    let entry = NewEntry::new(envelope, now, CustodyEvent::Genesis, parameters);
    let subject = Subject::Genesis { origin: origin.to_owned(), policy: policy.clone() };
    let index = custody::append(kv, &NewEntry { record: Some(record), ..entry }, |_| subject);
    let by = custody::actor_name(&envelope.actor);
    revisions::save(kv, Record::Policy(policy.clone()), now, by, index);
    Ok(Outcome::Initialised)
}

/// The origin is the key name of signed notes (C2SP signed-note), which excludes whitespace and
/// `+`.
fn check_origin(origin: &str) -> Result<(), Rejection> {
    check_line("origin", origin, ORIGIN_BYTES_MAX)?;
    if origin.is_empty() || origin.chars().any(|c| c.is_whitespace() || c == '+') {
        let reason = "is empty, or has whitespace or a plus sign";
        return reject(RejectionCode::InvalidValue, Rule::R26, "origin", reason);
    }
    Ok(())
}

/// Adopts the first key-encryption key that a gateway reports, and returns the adopted one. With
/// two different keys, gateways could not decrypt each other's evidence (rule R10).
pub(crate) fn adopt_key(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    key_id: [u8; 8],
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    if envelope.actor.role == Role::System {
        // Each gateway sends this command at its start.
        cluster_map::save_gateway(kv, &envelope.actor.name);
    }
    if let Some(adopted) = cluster::key_id(kv) {
        return Ok(Outcome::KeyAdopted(adopted));
    }
    let parameters = Parameters::default().with(ParameterKey::KeyId, HEX.encode(&key_id));
    enter_change(kv, envelope, now, "adopt_key", parameters);
    cluster::save_key_id(kv, key_id);
    Ok(Outcome::KeyAdopted(key_id))
}

/// Enters a backup in the custody log. It is a copy of all records, including names and locations.
pub(crate) fn record_backup(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
) -> Result<Outcome, Rejection> {
    if envelope.actor.role != Role::Backup {
        check_operator(&envelope.actor)?;
    }
    let index = enter_change(kv, envelope, now, "record_backup", Parameters::default());
    Ok(Outcome::BackupRecorded(index))
}
