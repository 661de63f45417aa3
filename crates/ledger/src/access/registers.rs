//! Units, persons, recorders and stations.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule,
    records::{
        ClusterMode, Person, Record, Recorder, UpdateOrgUnit, UpdatePerson, UpdateRecorder,
        UpdateStation,
    },
    reference::ReferenceKind,
};

use super::{administrators, keys, reserved, single_server};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{ID_BYTES_MAX, TITLE_BYTES_MAX, check_id, check_optional, check_text, reject},
        context::{
            UNIT_LEVELS_MAX, ancestors_of, check_active_unit, find_person, find_recorder, find_unit,
        },
        dispatch::{RecordsContext, handlers},
    },
    references,
    stored::{
        cluster,
        records::record_index::{self, SecondaryIndex},
    },
};

handlers! {
    UpdateOrgUnit => update_org_unit,
    UpdatePerson => update_person,
    UpdateRecorder => update_recorder,
    UpdateStation => update_station,
}

fn update_org_unit(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdateOrgUnit { org_unit }: &UpdateOrgUnit,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_id("id", &org_unit.id, ID_BYTES_MAX)?;
    references::check_new(kv, ReferenceKind::OrgUnit, "id", &org_unit.id)?;
    check_text(Rule::R26, "title", &org_unit.title, TITLE_BYTES_MAX)?;
    match (find_unit(kv, &org_unit.id), &org_unit.parent) {
        (Some(before), parent) if before.parent != *parent => {
            let reason = "cannot be changed";
            return reject(RejectionCode::ImmutableField, Rule::R26, "parent", reason);
        }
        (None, Some(parent)) => {
            check_active_unit(kv, "parent", parent)?;
            if ancestors_of(kv, parent).len() >= UNIT_LEVELS_MAX {
                let reason = format!("is at level {UNIT_LEVELS_MAX}, which is the lowest");
                return reject(RejectionCode::LimitExceeded, Rule::I10, "parent", reason);
            }
        }
        _ => {}
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Title, &org_unit.title)
        .with(ParameterKey::Active, org_unit.active);
    let record = Record::OrgUnit(org_unit.clone());
    context.save(kv, parameters, record)
}

fn update_person(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdatePerson { person }: &UpdatePerson,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_id("id", &person.id, ID_BYTES_MAX)?;
    references::check_new(kv, ReferenceKind::Person, "id", &person.id)?;
    reserved::check_name(kv, person)?;
    check_optional("title", person.title.as_deref(), TITLE_BYTES_MAX)?;
    if !person.role.is_person() {
        let reason = format!("{} is not a role of a person", person.role);
        return reject(RejectionCode::InvalidValue, Rule::R26, "role", reason);
    }
    if !context.is_approved
        && context.principal.person.as_ref().is_some_and(|own| own.id == person.id)
    {
        let reason = "another person must change this record";
        return reject(RejectionCode::SelfApproval, Rule::I8, "person", reason);
    }
    check_active_unit(kv, "org_unit", &person.org_unit)?;
    check_certificate(kv, person)?;
    // The ID is a parameter, because the public part of the entry does not name persons.
    let parameters = Parameters::default()
        .with(ParameterKey::Person, &person.id)
        .with(ParameterKey::Role, person.role)
        .with(ParameterKey::OrgUnit, &person.org_unit)
        .with(ParameterKey::Clearance, person.clearance)
        .with(ParameterKey::Active, person.active);
    let (before, record) = (find_person(kv, &person.id), Record::Person(person.clone()));
    let outcome = context.save(kv, parameters, record)?;
    administrators::index(kv, person);
    let is_lost = |role: Role| role.is_person() && !(person.active && role == person.role);
    keys::revoke_all(kv, context, &person.id, is_lost);
    if before.is_some_and(|it| is_lost(it.role)) && single_server::sessions_may_have_signed(kv) {
        keys::withdraw_approvals(kv, context, &person.id);
    }
    Ok(outcome)
}

fn check_certificate(kv: &impl KvRead, person: &Person) -> Result<(), Rejection> {
    const FIELD: &str = "certificate_no";
    let Some(number) = &person.certificate_no else {
        if person.role != Role::Officer {
            return Ok(());
        }
        let reason = "is required for an officer";
        return reject(RejectionCode::CertificationRequired, Rule::R7, FIELD, reason);
    };
    if person.role == Role::Auxiliary {
        let reason = "must be absent for an auxiliary";
        return reject(RejectionCode::InvalidValue, Rule::R7, FIELD, reason);
    }
    check_id(FIELD, number, ID_BYTES_MAX)?;
    for spelling in
        references::look_alikes(kv, ReferenceKind::Officer, number).iter().chain([number])
    {
        if let Some(holder) = holder_of(kv, spelling).filter(|it| it.id != person.id) {
            let reason = match spelling == number {
                true => format!("{number} belongs to {}", holder.id),
                false => format!(
                    "{number} is another spelling of {spelling}, which belongs to {}",
                    holder.id
                ),
            };
            return reject(RejectionCode::AlreadyExists, Rule::R26, FIELD, reason);
        }
    }
    Ok(())
}

/// Returns the person with this certificate number.
pub(crate) fn holder_of(kv: &impl KvRead, certificate_no: &str) -> Option<Person> {
    let holders = record_index::all(kv, &SecondaryIndex::Certificate(certificate_no));
    holders.first().and_then(|id| find_person(kv, id))
}

fn update_recorder(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdateRecorder { recorder }: &UpdateRecorder,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, Some(&recorder.org_unit))?;
    if let Some(before) = find_recorder(kv, &recorder.id) {
        context.check_permission(kv, Some(&before.org_unit))?;
        // A client that changes another field signs the key that a gateway has shown to it.
        if cluster::mode(kv) != ClusterMode::Development
            && before.signing_key != recorder.signing_key
            && *recorder != (Recorder { signing_key: recorder.signing_key.clone(), ..before })
        {
            let reason = "must not be changed together with other fields";
            return reject(RejectionCode::InvalidValue, Rule::I8, "signing_key", reason);
        }
    }
    check_id("id", &recorder.id, ID_BYTES_MAX)?;
    references::check_new(kv, ReferenceKind::Recorder, "id", &recorder.id)?;
    check_optional("model", recorder.model.as_deref(), TITLE_BYTES_MAX)?;
    check_active_unit(kv, "org_unit", &recorder.org_unit)?;
    if let Some(key) = &recorder.signing_key
        && !(key.len() == 64 && key.bytes().all(|c| c.is_ascii_hexdigit()))
    {
        let reason = "is not an Ed25519 key of 64 hexadecimal digits";
        return reject(RejectionCode::InvalidValue, Rule::R6, "signing_key", reason);
    }
    if let Some(holder) = &recorder.issued_to
        && !find_person(kv, holder).is_some_and(|person| person.active)
    {
        let similar = references::suggestion(kv, ReferenceKind::Person, holder);
        let reason = format!("{holder:?} is not an active person{similar}");
        return reject(RejectionCode::InvalidReference, Rule::R26, "issued_to", reason);
    }
    let parameters = Parameters::default()
        .with(ParameterKey::OrgUnit, &recorder.org_unit)
        .with_all(ParameterKey::Holder, recorder.issued_to.as_ref())
        .with_all(ParameterKey::RecorderKey, recorder.signing_key.as_ref())
        .with(ParameterKey::Active, recorder.active);
    let record = Record::Recorder(recorder.clone());
    context.save(kv, parameters, record)
}

fn update_station(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    UpdateStation { station }: &UpdateStation,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_id("id", &station.id, ID_BYTES_MAX)?;
    references::check_new(kv, ReferenceKind::Station, "id", &station.id)?;
    check_active_unit(kv, "org_unit", &station.org_unit)?;
    let parameters = Parameters::default()
        .with(ParameterKey::OrgUnit, &station.org_unit)
        .with(ParameterKey::Active, station.active);
    let record = Record::Station(station.clone());
    let outcome = context.save(kv, parameters, record)?;
    if !station.active {
        crate::stored::filing::join_codes::delete_if(kv, |it| it.station == station.id);
        keys::revoke_all(kv, context, &station.id, |role| role == Role::Station);
    }
    Ok(outcome)
}
