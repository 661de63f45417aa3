//! What the declaration of a command decides. Clients and the ledger read the same rules.

use super::RecordKind;
use crate::{CustodyEvent, EvidenceId};

/// What a command needs besides its permission, and how the custody log records it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rules<'a> {
    /// The first version of the protocols that has the command (ADR 31).
    pub protocol: u32,
    pub signature: Signature,
    pub approval: Approval,
    pub after_restore: AfterRestore,
    /// What the custody log records when the command is completed.
    pub event: CustodyEvent,
    pub subject: Subject<'a>,
}

/// The key with which the actor must sign a command (ADR 28).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Signature {
    /// A compromised gateway can invent the command, so it must not weaken any protection.
    None,
    /// The registered key of a certificate.
    Certificate,
    /// Also the key of a session. A gateway serves the page that signs with it, so the command must
    /// not suffice to destroy evidence or to change the directory.
    CertificateOrBrowser,
    /// As `Certificate`, for a command that release 0.1.0 does not sign. The signature is optional
    /// unless the policy has [`Setting::RequireSignatures`](super::Setting::RequireSignatures).
    ByPolicy,
    /// As `CertificateOrBrowser`, and optional in the same way.
    ByPolicyOrBrowser,
}

impl Signature {
    #[must_use]
    pub fn accepts_browser(self) -> bool {
        matches!(self, Self::CertificateOrBrowser | Self::ByPolicyOrBrowser)
    }

    #[must_use]
    pub fn depends_on_policy(self) -> bool {
        matches!(self, Self::ByPolicy | Self::ByPolicyOrBrowser)
    }
}

/// Whether a command waits for a second administrator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Approval {
    /// The handler runs at once. It can still ask for a second person, as that of a hold does.
    None,
    /// In production, the command only proposes a [`Change`](super::Change). It must be signed.
    SecondAdministrator,
}

/// Whether a command runs while a restore of the ledger is not confirmed (ADR 16).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum AfterRestore {
    Allowed,
    /// It could destroy or reveal evidence because a hold or a revocation was lost.
    Suspended,
}

/// What a command acts on. The entry of a rejection names it, and an `etag` refers to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Subject<'a> {
    pub evidence: Option<EvidenceId>,
    /// The ID is not validated.
    pub record: Option<(RecordKind, &'a str)>,
}

impl<'a> Subject<'a> {
    pub(super) const NONE: Self = Self { evidence: None, record: None };

    pub(super) fn record(kind: RecordKind, id: &'a str) -> Self {
        Self::NONE.and(kind, Some(id))
    }

    pub(super) fn evidence(id: EvidenceId) -> Self {
        Self { evidence: Some(id), record: None }
    }

    pub(super) fn if_single(evidence: &[EvidenceId]) -> Self {
        if let [id] = evidence { Self::evidence(*id) } else { Self::NONE }
    }

    pub(super) fn and(self, kind: RecordKind, id: Option<&'a str>) -> Self {
        Self { record: id.map(|id| (kind, id)), ..self }
    }
}

/// Turns the declarations into a struct for each command, the enum of all, and `with_commands!`.
macro_rules! commands {
    ($(
        $(#[$doc:meta])*
        $name:ident = $text:literal {
            $($(#[$field_doc:meta])* $field:ident: $kind:ty,)+
        } => |$it:pat_param| {
            permission: $permission:ident,
            $($rule:ident: $value:expr,)*
        }
    )+) => {
        /// A change of cases, evidence, holds, grants, dispositions, the directory or the policy.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(clippy::large_enum_variant, reason = "the ledger's `Command` has it in a box")]
        pub enum RecordsCommand { $($name($name)),+ }

        impl RecordsCommand {
            /// Returns the name that signatures and the custody log use.
            #[must_use]
            pub fn name(&self) -> &'static str {
                match self { $(Self::$name(_) => $text),+ }
            }

            #[must_use]
            pub fn rules(&self) -> Rules<'_> {
                match self { $(Self::$name($it) => Rules { $($rule: $value),* }),+ }
            }
        }

        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Eq)]
            pub struct $name { $($(#[$field_doc])* pub $field: $kind),+ }

            impl From<$name> for RecordsCommand {
                fn from(command: $name) -> Self {
                    Self::$name(command)
                }
            }
        )+

        /// Calls a macro with `Name(Permission) { fields }` of every command on records, so that no
        /// other crate of Custos keeps a list of them.
        #[macro_export]
        macro_rules! with_commands {
            ($callback:ident) => {
                $callback! { $($name($permission) { $($field),+ })+ }
            };
        }
    };
}

pub(super) use commands;
