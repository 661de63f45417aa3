//! An approval covers what its approver saw (rules R18 and R19, `docs/reference/grants.md`).
//!
//! Nothing is stored for this. Each use of a grant compares the records of today with their revisions
//! at the time of its approval. So no command can forget a grant, and older grants are covered too.
//!
//! Start at `judging.rs`, which has that comparison. `reading.rs` shows its result, and
//! `consequences.rs` predicts it for a change.

pub(crate) mod consequences;
pub(crate) mod judging;
pub(crate) mod reading;

use custos_core::{
    EvidenceId, Timestamp,
    records::{Classification, Grant, RecordsCommand},
};

/// Most grants in one query or response.
pub const GRANTS_MAX: usize = 100;

macro_rules! obstacles {
    ($($variant:ident = $name:literal, $description:literal;)+) => {
        /// Why an approved grant does not work, or why an application cannot be approved. Of several,
        /// the first one counts.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Obstacle { $(#[doc = concat!("Because ", $description, ".")] $variant),+ }

        impl Obstacle {
            pub(crate) const ALL: &[Self] = &[$(Self::$variant),+];

            /// Returns its name in the API.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $name),+ }
            }

            /// Returns a clause about the grant.
            #[must_use]
            pub fn description(self) -> &'static str {
                match self { $(Self::$variant => $description),+ }
            }
        }
    };
}

obstacles! {
    RedactionGivenUp = "redaction-given-up", "its redaction was given up";
    HolderLeft = "holder-left", "its holder is inactive, or has another role or agency";
    HolderNotCleared = "holder-not-cleared", "its holder lacks the clearance";
    ClassificationRaised = "classification-raised", "the classification is higher than approved";
    EvidenceMoved = "evidence-moved", "its evidence has left the unit of its approver";
    HolderMoved = "holder-moved", "its holder has moved to another unit";
    ApprovalWithdrawn = "approval-withdrawn", "its approver has had a key revoked, or the account replaced";
}

impl Obstacle {
    /// Whether no approval removes it. The others suspend a grant until it is approved again.
    #[must_use]
    pub fn is_void(self) -> bool {
        matches!(self, Self::RedactionGivenUp | Self::HolderLeft | Self::HolderNotCleared)
    }
}

/// A grant, as it is judged now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Standing {
    /// Its current revision.
    pub grant: Grant,
    /// A grant that was denied or revoked, or has expired, has none.
    pub obstacle: Option<Obstacle>,
    /// The grant still works for some of its evidence.
    pub is_partial: bool,
    /// The highest one of what it covers, as far as the reader is cleared.
    pub classification: Classification,
    /// The unit whose head decides about it now.
    pub org_unit: Option<String>,
    /// Its redaction, if that was given up.
    pub given_up: Option<GivenUp>,
}

impl Standing {
    /// Whether it waits for a new approval.
    #[must_use]
    pub fn is_suspended(&self) -> bool {
        self.obstacle.is_some_and(|it| !it.is_void())
    }

    /// Whether it works for none of its evidence.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.obstacle.is_some() && !self.is_partial
    }
}

/// A redaction that was cancelled, and has no successor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GivenUp {
    /// It has the part that was to be disclosed.
    pub redaction: custos_core::redaction::Redaction,
    /// From the custody log.
    pub reason: Option<String>,
}

/// Requests the standing of grants. Leaves out those that the reader may not read. Needs protocol 3.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JudgeGrants {
    /// The grants.
    pub selection: Selection,
    /// The gateway's estimate of cluster time.
    pub now: Timestamp,
}

/// The grants of a [`JudgeGrants`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selection {
    /// Those with these IDs.
    Named(NamedGrants),
    /// The approved grants for this item or its case that have not expired, newest first.
    OfEvidence(EvidenceId),
    /// Those that a change has brought before the reader.
    Waiting(WaitingGrants),
}

/// See [`Selection::Named`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedGrants {
    /// At most [`GRANTS_MAX`].
    pub ids: Vec<String>,
    /// Judges them only for this item.
    pub evidence: Option<EvidenceId>,
}

/// The suspended grants that the reader may approve again, and the applications whose evidence has
/// come from another unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WaitingGrants {}

/// Requests what commands of the reader would stop, once they have all approvals. A command that would
/// be rejected stops nothing. Needs protocol 3.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetConsequences {
    /// Those for which [`has_consequences`] holds.
    pub commands: Vec<RecordsCommand>,
    /// The gateway's estimate of cluster time.
    pub now: Timestamp,
}

/// The response to [`GetConsequences`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Consequences {
    /// A person's passkeys and password would be replaced.
    pub replaces_account: bool,
    /// How many grants would stop working, for all or some of their evidence.
    pub grants: usize,
    /// How many links of their holders, and of the changed people, would stop working.
    pub links: usize,
    /// The first of these grants that the reader may read, as they would be judged.
    pub standings: Vec<Standing>,
}

/// Returns whether a command can change what an approver saw.
#[must_use]
pub fn has_consequences(command: &RecordsCommand) -> bool {
    matches!(
        command,
        RecordsCommand::ClassifyEvidence(_)
            | RecordsCommand::ClassifyCase(_)
            | RecordsCommand::AssignEvidence(_)
            | RecordsCommand::AssignVolume(_)
            | RecordsCommand::AttributeEvidence(_)
            | RecordsCommand::CreateDispatchRules(_)
            | RecordsCommand::UpdatePerson(_)
            | RecordsCommand::InvitePerson(_)
            | RecordsCommand::RevokeKey(_)
            | RecordsCommand::ApproveChange(_)
    )
}
