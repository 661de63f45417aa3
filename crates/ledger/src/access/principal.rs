//! The actor of a command or query, with the unit and the permissions that the registers give it.

use custos_core::{
    Actor, Rejection, RejectionCode, Role, Rule, Stage,
    records::{CaseState, CaseType, Classification, ClusterMode, Person, RecordKind},
    statistics::{Dimension, StatisticsFilter},
};

use super::permissions::{Permission, PermissionScope};
use crate::{
    KvRead,
    apply::{
        checks::reject,
        context::{agency_of, find_person, find_station, find_unit, is_within, known},
    },
    custody,
    stored::cluster,
};

pub(crate) struct Principal<'a> {
    pub(crate) actor: &'a Actor,
    pub(crate) person: Option<Person>,
    pub(crate) org_unit: Option<String>,
}

impl<'a> Principal<'a> {
    /// Looks up an actor.
    ///
    /// # Errors
    /// R26 if a person is not registered with this role, or if a person or station is inactive.
    /// I8 if a person from the setup is not confirmed.
    pub(crate) fn new(kv: &impl KvRead, actor: &'a Actor) -> Result<Self, Rejection> {
        let name = || custody::actor_name(actor);
        let inactive = || {
            reject(
                RejectionCode::ActorInactive,
                Rule::R26,
                "actor",
                format!("{} is inactive", name()),
            )
        };
        let (mut person, mut org_unit) = (None, None);
        match actor.role {
            Role::Developer | Role::Playback | Role::System | Role::Operator | Role::Backup => {}
            Role::Administrator
                if cluster::mode(kv) == ClusterMode::Setup
                    && find_person(kv, &actor.name).is_none() => {}
            Role::Station => {
                if let Some(station) = find_station(kv, &actor.name) {
                    if !station.active {
                        return inactive();
                    }
                    org_unit = Some(station.org_unit);
                }
            }
            _ => {
                let found = find_person(kv, &actor.name).filter(|person| person.role == actor.role);
                let Some(found) = found else {
                    let reason = format!("{} is not a registered person", name());
                    return reject(RejectionCode::ActorNotRegistered, Rule::R26, "actor", reason);
                };
                if !found.active {
                    return inactive();
                }
                super::setup::check_confirmed(kv, &found.id)?;
                org_unit = Some(found.org_unit.clone());
                person = Some(found);
            }
        }
        Ok(Self { actor, person, org_unit })
    }

    pub(crate) fn role(&self) -> Role {
        self.actor.role
    }

    pub(crate) fn name(&self) -> &str {
        &self.actor.name
    }

    /// Returns the highest classification that the actor may see.
    pub(crate) fn clearance(&self) -> Classification {
        match &self.person {
            Some(person) => person.clearance,
            // A station only views what it uploaded.
            None => Classification::StateSecret,
        }
    }

    /// Checks the actor's clearance. The rejection does not reveal the classification.
    ///
    /// # Errors
    /// R19.
    pub(crate) fn check_cleared(&self, classification: Classification) -> Result<(), Rejection> {
        if classification <= self.clearance() {
            return Ok(());
        }
        let reason = format!("the classification exceeds the clearance of {}", self.name());
        reject(RejectionCode::ClearanceTooLow, Rule::R19, "clearance", reason)
    }

    /// Checks that the actor has a permission for records of a unit.
    ///
    /// # Errors
    /// R7 if an auxiliary tries to sign, R23 field `role` if the role does not have the permission,
    /// R23 field `org_unit` if the unit is out of its scope.
    pub(crate) fn check(
        &self,
        kv: &impl KvRead,
        permission: Permission,
        org_unit: Option<&str>,
    ) -> Result<(), Rejection> {
        let scope = permission.scope(self.role());
        let name = custody::actor_name(self.actor);
        match scope {
            PermissionScope::Nothing
                if self.role() == Role::Auxiliary && permission.is_signing() =>
            {
                let reason = format!("{name} may assist with recording but may not {permission}");
                reject(RejectionCode::PermissionDenied, Rule::R7, "actor", reason)
            }
            PermissionScope::Nothing => {
                let reason = format!("{name} may not {permission}");
                reject(RejectionCode::PermissionDenied, Rule::R23, "role", reason)
            }
            _ if self.is_in_scope(kv, scope, org_unit) => Ok(()),
            _ => {
                let org_unit = org_unit.unwrap_or_default();
                let reason = format!("{name} may not {permission} in unit {org_unit}");
                reject(RejectionCode::OutsideScope, Rule::R23, "org_unit", reason)
            }
        }
    }

    fn is_in_scope(
        &self,
        kv: &impl KvRead,
        scope: PermissionScope,
        org_unit: Option<&str>,
    ) -> bool {
        let Some(org_unit) = org_unit else { return scope != PermissionScope::Nothing };
        match (scope, self.org_unit.as_deref()) {
            (PermissionScope::Anywhere, _) => true,
            (PermissionScope::Nothing, _) | (_, None) => false,
            (PermissionScope::Unit, Some(own)) => is_within(kv, org_unit, own),
            (PermissionScope::Agency, Some(own)) => agency_of(kv, org_unit) == agency_of(kv, own),
        }
    }

    /// Rejects an invalid filter, and values that can only be mistakes.
    pub(crate) fn check_filter(
        &self,
        kv: &impl KvRead,
        filter: &StatisticsFilter,
    ) -> Result<(), Rejection> {
        const FIELD: &str = "filter.selectors";
        filter.check()?;
        let values = filter
            .selectors
            .iter()
            .flat_map(|it| it.values.iter().map(|value| (it.dimension, value)));
        for (dimension, value) in values.filter(|(_, value)| !value.is_empty()) {
            let unknown = match dimension {
                Dimension::OrgUnit => {
                    known(find_unit(kv, value), Rule::R15, FIELD, RecordKind::OrgUnit, value)?;
                    self.check(kv, Permission::Read, Some(value))?;
                    None
                }
                Dimension::CaseType => value.parse::<CaseType>().err(),
                Dimension::CaseState => value.parse::<CaseState>().err(),
                Dimension::Stage => value.parse::<Stage>().err(),
                _ => None,
            };
            if let Some(error) = unknown {
                return reject(RejectionCode::InvalidValue, Rule::R15, FIELD, error.to_string());
            }
        }
        Ok(())
    }

    /// Rejects records of another agency.
    pub(crate) fn check_agency(
        &self,
        kv: &impl KvRead,
        field: &str,
        org_unit: Option<&str>,
    ) -> Result<(), Rejection> {
        match (org_unit, self.org_unit.as_deref()) {
            (Some(org_unit), Some(own)) if agency_of(kv, org_unit) != agency_of(kv, own) => {
                let reason = format!("belongs to unit {org_unit} of another agency");
                reject(RejectionCode::OutsideScope, Rule::R23, field, reason)
            }
            _ => Ok(()),
        }
    }
}
