//! The table of permissions: what each role may do, and in which units. Anything else is rejected.

use std::fmt;

use custos_core::Role;

/// The units in which an actor has a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PermissionScope {
    Nothing,
    /// The actor's unit and the units below it.
    Unit,
    /// All units of the actor's agency.
    Agency,
    /// All agencies.
    Anywhere,
}

macro_rules! permissions {
    ($($(#[$doc:meta])* $permission:ident = $text:literal: $($role:ident $scope:ident),*;)+) => {
        /// A permission on the records of a unit.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Permission { $(#[doc = concat!("To ", $text, ".")] $(#[$doc])* $permission),+ }

        impl Permission {
            pub(crate) const ALL: &[Self] = &[$(Self::$permission),+];

            /// Returns the units in which a role has this permission.
            pub(crate) fn scope(self, role: Role) -> PermissionScope {
                match (self, role) {
                    (Self::CompleteDestruction, Role::System) => PermissionScope::Anywhere,
                    // For development and tests: may do everything that a person may.
                    (permission, Role::Developer) if permission != Self::CompleteDestruction => {
                        PermissionScope::Anywhere
                    }
                    $($((Self::$permission, Role::$role) => PermissionScope::$scope,)*)+
                    _ => PermissionScope::Nothing,
                }
            }
        }

        impl fmt::Display for Permission {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self { $(Self::$permission => $text),+ })
            }
        }
    };
}

permissions!(
    /// Units, persons, stations and the policy.
    Register = "manage the directory": Administrator Anywhere;
    /// Recorders.
    Issue = "manage recorders": Custodian Unit, Administrator Anywhere;
    /// Create, update and close cases, and change their stage.
    RunCase = "manage cases": Officer Unit, Custodian Unit, UnitHead Unit;
    Archive = "archive cases": Custodian Unit;
    Reopen = "reopen cases": UnitHead Unit;
    Upload = "upload evidence": Officer Unit, Auxiliary Unit, Custodian Unit, UnitHead Unit,
        Station Anywhere;
    /// Assign, update and relate evidence.
    Assign = "assign evidence": Officer Unit, Custodian Unit, UnitHead Unit;
    /// An integration also needs the consent of two administrators.
    Dispatch = "sign dispatch lists": Custodian Unit, Integration Unit;
    /// Doubtful matches, attributions, and evidence that a camera has marked as important.
    Triage = "decide on new evidence": Custodian Unit, UnitHead Unit;
    Note = "write notes": Officer Unit, Custodian Unit, UnitHead Unit, Reviewer Unit,
        Auditor Agency;
    Classify = "classify": Custodian Unit, UnitHead Unit;
    Declassify = "approve a lower classification": UnitHead Unit;
    Extend = "extend retention": Custodian Unit, UnitHead Unit, Auditor Agency;
    Copy = "register copies": Custodian Unit, UnitHead Unit;
    Hold = "create holds": Officer Unit, Custodian Unit, UnitHead Unit, Reviewer Unit,
        Auditor Agency;
    ReviewHold = "review holds": Custodian Unit, UnitHead Unit, Auditor Agency;
    Release = "release holds": UnitHead Unit, Auditor Agency;
    /// All records, without the content of evidence.
    Read = "read records": Officer Agency, Auxiliary Unit, Custodian Agency, UnitHead Agency,
        Reviewer Agency, Auditor Agency, Administrator Anywhere, Playback Anywhere, System Anywhere,
        Integration Agency;
    /// The change feeds. They rely on the same scope as for `Read`, and do not know own evidence.
    Watch = "watch changes": Custodian Agency, UnitHead Agency, Auditor Agency, Integration Agency;
    /// The content of evidence.
    View = "view evidence": Custodian Unit, UnitHead Unit, Reviewer Unit, Auditor Agency;
    Apply = "apply for grants": Officer Agency, Custodian Agency, UnitHead Agency,
        Reviewer Agency, Auditor Agency;
    Decide = "approve or deny grants": UnitHead Unit;
    Revoke = "revoke grants": Custodian Unit, UnitHead Unit, Auditor Agency;
    Propose = "propose dispositions": Custodian Unit;
    Approve = "approve dispositions": UnitHead Unit, Auditor Agency;
    CancelDisposition = "cancel dispositions": Custodian Unit, UnitHead Unit, Reviewer Unit,
        Auditor Agency;
    ExecuteDisposition = "execute dispositions": UnitHead Unit, Auditor Agency, System Anywhere;
    /// Draw samples, review evidence, open and close findings.
    Review = "review": Reviewer Unit, UnitHead Unit, Auditor Agency;
    LegalReview = "record legal reviews": Reviewer Unit, Auditor Agency;
    /// Officers need no permission for their own.
    Supervise = "read statistics and reviews": Custodian Agency, UnitHead Agency, Reviewer Agency,
        Auditor Agency, Integration Agency;
    Export = "export records": Custodian Agency, UnitHead Agency, Auditor Agency, Integration Agency;
    ConfirmClock = "confirm the clock": Auditor Anywhere, Administrator Anywhere;
    CompleteDestruction = "complete destructions": ;
    Redact = "redact evidence": Custodian Unit, UnitHead Unit;
);

impl Permission {
    /// Returns whether a role has this permission in any unit.
    #[must_use]
    pub fn is_held_by(self, role: Role) -> bool {
        self.scope(role) != PermissionScope::Nothing
    }

    /// Returns whether the command counts as signing, which rule R7 forbids to auxiliaries.
    pub(super) fn is_signing(self) -> bool {
        matches!(self, Self::RunCase | Self::Assign | Self::Note | Self::Hold | Self::Apply)
    }
}
