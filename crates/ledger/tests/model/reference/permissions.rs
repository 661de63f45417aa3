//! The table of permissions.

use custos_core::{
    Actor, Role,
    Rule::{R7, R19, R23, R26},
    records::Classification,
};

use super::{Check, Model};

/// A row of the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Permission {
    Register,
    Issue,
    Case,
    Archive,
    Reopen,
    Put,
    Describe,
    Note,
    Classify,
    Agree,
    Extend,
    Copy,
    Hold,
    Release,
    View,
    Apply,
    Decide,
    Revoke,
    Propose,
    Approve,
    Stop,
    Confirm,
}

/// A cell of the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PermissionScope {
    Never,
    /// Auxiliaries are rejected under rule R7.
    Unsigned,
    Own,
    Unit,
    Agency,
    Anywhere,
}

impl Permission {
    pub(crate) fn scope(self, role: Role) -> PermissionScope {
        use PermissionScope::{Agency, Anywhere, Never, Own, Unit, Unsigned};
        // Officer, auxiliary, custodian, unit head, reviewer, auditor, administrator.
        let row = match self {
            Self::Register => [Never, Never, Never, Never, Never, Never, Anywhere],
            Self::Issue => [Never, Never, Unit, Never, Never, Never, Anywhere],
            Self::Case => [Unit, Unsigned, Unit, Unit, Never, Never, Never],
            Self::Archive | Self::Propose => [Never, Never, Unit, Never, Never, Never, Never],
            Self::Reopen | Self::Agree | Self::Decide => {
                [Never, Never, Never, Unit, Never, Never, Never]
            }
            Self::Put => [Unit, Unit, Unit, Unit, Never, Never, Never],
            Self::Describe => [Unit, Unsigned, Unit, Unit, Never, Never, Never],
            Self::Note | Self::Hold => [Unit, Unsigned, Unit, Unit, Unit, Agency, Never],
            Self::Classify | Self::Copy => [Never, Never, Unit, Unit, Never, Never, Never],
            Self::Extend | Self::Revoke => [Never, Never, Unit, Unit, Never, Agency, Never],
            Self::Release | Self::Approve => [Never, Never, Never, Unit, Never, Agency, Never],
            Self::View => [Own, Own, Unit, Unit, Unit, Agency, Never],
            Self::Apply => [Agency, Unsigned, Agency, Agency, Agency, Agency, Never],
            Self::Stop => [Never, Never, Unit, Unit, Unit, Agency, Never],
            Self::Confirm => [Never, Never, Never, Never, Never, Anywhere, Anywhere],
        };
        let column = match role {
            Role::Developer => return Anywhere,
            Role::System
            | Role::Station
            | Role::Playback
            | Role::Integration
            | Role::Operator
            | Role::Backup => return Never,
            Role::Officer => 0,
            Role::Auxiliary => 1,
            Role::Custodian => 2,
            Role::UnitHead => 3,
            Role::Reviewer => 4,
            Role::Auditor => 5,
            Role::Administrator => 6,
        };
        row[column]
    }
}

impl Check<'_> {
    /// Checks that the actor is registered and active.
    pub(super) fn check_actor(&self) {
        self.when(self.is_unknown(self.actor), R26, "actor");
    }

    /// Checks that the role has the permission.
    pub(super) fn check_role(&self, permission: Permission) -> PermissionScope {
        let scope = permission.scope(self.actor.role);
        match scope {
            PermissionScope::Never => self.rule(R23, "role"),
            PermissionScope::Unsigned => self.rule(R7, "actor"),
            PermissionScope::Own
            | PermissionScope::Unit
            | PermissionScope::Agency
            | PermissionScope::Anywhere => {}
        }
        scope
    }

    /// Checks that the actor has the permission for the unit.
    pub(super) fn check_permission(&self, permission: Permission, org_unit: Option<&str>) {
        let scope = self.check_role(permission);
        self.when(self.is_out_of(scope, org_unit), R23, "org_unit");
    }

    pub(super) fn check_clearance(&self, classification: Classification, field: &'static str) {
        self.when(classification > self.clearance(self.actor), R19, field);
    }

    /// Whether the unit is outside the scope of the actor.
    pub(super) fn is_out_of(&self, scope: PermissionScope, org_unit: Option<&str>) -> bool {
        // An unregistered actor is rejected before.
        let (Some(person), Some(org_unit)) = (self.person(self.actor), org_unit) else {
            return false;
        };
        match scope {
            PermissionScope::Never
            | PermissionScope::Unsigned
            | PermissionScope::Own
            | PermissionScope::Anywhere => false,
            PermissionScope::Unit => !self.is_within(org_unit, &person.org_unit),
            PermissionScope::Agency => self.agency_of(org_unit) != self.agency_of(&person.org_unit),
        }
    }
}

impl Model {
    pub(super) fn is_unknown(&self, actor: &Actor) -> bool {
        let is_out = self.stations.get(&actor.name).is_some_and(|station| !station.active);
        (actor.role.is_person() && self.person(actor).is_none())
            || (actor.role == Role::Station && is_out)
    }

    pub(crate) fn may(
        &self,
        actor: &Actor,
        permission: Permission,
        org_unit: Option<&str>,
    ) -> bool {
        let check = Check::new(self, actor);
        check.check_actor();
        check.check_permission(permission, org_unit);
        check.reasons().is_empty()
    }
}
