//! The declaration of each command on records: its fields, and the [`Rules`] that protect it.
//!
//! `permission` names a row of the ledger's table of permissions. No rule has a default, so a
//! command does not compile until each is decided. A field `reason` has 1 to 512 bytes.
//! `docs/reference/records.md` describes the rules of each command.

use super::{
    ByteRange, CaseType, Classification, Clip, EvidenceFilter, ExternalParty, GrantScope,
    HoldReason, LegalOpinion, OrgUnit, Party, Person, RecordKind, Recorder, RecordsPolicy,
    RelationKind, ReviewTag, SampleGroup, Station,
    rules::{AfterRestore, Approval, Rules, Signature, Subject, commands},
};
use crate::{
    Blake3Hash, CustodyEvent, Descriptor, EvidenceId, Role, Rule, Stage, Timestamp,
    statistics::StatisticsFilter,
};

/// Defines the macro `$name`, which adds these declarations to those of the topics before it, and
/// passes all to the next macro. A macro that defines a macro needs the dollar sign as an argument.
macro_rules! topic {
    ($d:tt $name:ident $($declarations:tt)+) => {
        macro_rules! $name {
            ([$d next:ident $d($d($d later:ident)+)?] $d($d before:tt)*) => {
                $d next! { $d([$d($d later)+])? $d($d before)* $($declarations)+ }
            };
        }
    };
}

#[macro_use]
mod administration;
#[macro_use]
mod cases;
#[macro_use]
mod directory;
#[macro_use]
mod evidence;
#[macro_use]
mod filing;
#[macro_use]
mod grants;
#[macro_use]
mod retention;
#[macro_use]
mod supervision;

directory! { [administration cases evidence filing retention grants supervision commands] }
