//! The commands of release 0.1.0. Programs can match this enum exhaustively, so it never grows.

use super::command::*;

macro_rules! first_commands {
    ($($name:ident)+) => {
        /// A change of records that release 0.1.0 has. Later commands exist only as structs.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(clippy::large_enum_variant, reason = "the variants are released")]
        pub enum RecordsCommand { $($name($name)),+ }

        $(impl From<$name> for RecordsCommand {
            fn from(command: $name) -> Self {
                Self::$name(command)
            }
        })+

        impl From<RecordsCommand> for AnyCommand {
            fn from(command: RecordsCommand) -> Self {
                match command { $(RecordsCommand::$name(it) => Self::$name(it)),+ }
            }
        }

        impl AnyCommand {
            /// Returns `None` for a command that release 0.1.0 does not have.
            #[must_use]
            pub fn of_first_release(&self) -> Option<RecordsCommand> {
                match self {
                    $(Self::$name(it) => Some(RecordsCommand::$name(it.clone())),)+
                    _ => None,
                }
            }
        }
    };
}

first_commands! {
    UpdateOrgUnit UpdatePerson UpdateRecorder UpdateStation AddKey RevokeKey RecoverKey RotateKek
    ApproveChange RejectChange UpdatePolicy ConfirmClock CreateCase UpdateCase ChangeCaseStage
    CloseCase ArchiveCase ReopenCase ClassifyCase AssignEvidence CreateNote UpdateEvidence
    CreateRelation ClassifyEvidence ExtendRetention CreateMediaCopy CreateHold ReleaseHold
    CreateGrant ApproveGrant DenyGrant RevokeGrant CreateDisposition ApproveDisposition
    CancelDisposition ExecuteDisposition CompleteDestruction MarkCaseMajor CreateLegalReview
    AssignVolume CreateSample CreateReview CreateFinding ReplyToFinding CloseFinding ExportRecords
    ReportInvalidPolicy
}
