//! What an entry of the custody log records.
//!
//! The public part of an entry has one of the `actions`. Released clients and verifiers reject any
//! other, so that list never grows. Every other event is stored as one of them, with its own `command`
//! as the first parameter. A new event is a row at the end, and a name in the glossary.

use super::{ParameterKey, Parameters};
use crate::named::named_enum;

macro_rules! events {
    (
        actions { $($(#[$doc:meta])* $action:ident = $name:literal,)+ }
        $($(#[$event_doc:meta])* $event:ident = $text:literal => $stored:ident $command:literal,)+
    ) => {
        named_enum!(
            /// What an entry of the custody log records.
            CustodyEvent { $($(#[$doc])* $action = $name,)+ $($(#[$event_doc])* $event = $text,)+ }
        );

        impl CustodyEvent {
            /// The events that the public part of an entry can have. They are numbered from 1.
            pub const ACTIONS: &[Self] = &[$(Self::$action),+];

            /// Returns the action under which the event is stored and sent.
            #[must_use]
            pub fn action(self) -> Self {
                match self { $(Self::$event => Self::$stored,)+ action => action }
            }

            /// Returns the parameter that tells the event from the others of its action.
            #[must_use]
            pub fn command(self) -> Option<&'static str> {
                match self { $(Self::$event => Some($command),)+ _ => None }
            }

            pub(super) fn of_stored(action: Self, parameters: &Parameters) -> Self {
                let Some((ParameterKey::Command, command)) = parameters.0.first() else { return action };
                match (action, command.as_str()) {
                    $((Self::$stored, $command) => Self::$event,)+
                    _ => action,
                }
            }
        }
    };
}

events! {
    actions {
        /// The cluster and its custody log were created.
        Genesis = "genesis",
        UploadOpened = "upload-opened",
        Sealed = "sealed",
        UploadAborted = "upload-aborted",
        /// A range of evidence was streamed for viewing.
        Viewed = "viewed",
        /// A command was rejected by a rule.
        Rejected = "rejected",
        ClusterChanged = "cluster-changed",
        DamageFound = "damage-found",
        DamageRepaired = "damage-repaired",
        /// A unit, person, recorder, station or key was registered or updated.
        DirectoryChanged = "directory-changed",
        PolicySet = "policy-set",
        /// Cluster time was confirmed after a large step.
        ClockConfirmed = "clock-confirmed",
        CaseOpened = "case-opened",
        /// A case was updated or changed its stage.
        CaseChanged = "case-changed",
        CaseClosed = "case-closed",
        CaseArchived = "case-archived",
        CaseReopened = "case-reopened",
        Assigned = "assigned",
        Noted = "noted",
        /// The descriptor of evidence was updated.
        EvidenceUpdated = "evidence-updated",
        Related = "related",
        /// Evidence or a case was classified, or a lower classification was requested.
        Classified = "classified",
        RetentionExtended = "retention-extended",
        /// A copy of evidence on other media was registered.
        CopyRegistered = "copy-registered",
        HoldPlaced = "hold-placed",
        /// The release of a hold needs a second approval.
        HoldReleaseRequested = "hold-release-requested",
        HoldReleased = "hold-released",
        GrantRequested = "grant-requested",
        GrantApproved = "grant-approved",
        GrantDenied = "grant-denied",
        GrantRevoked = "grant-revoked",
        /// A range of evidence was exported as a copy.
        Copied = "copied",
        /// The original was exported.
        TakenOut = "taken-out",
        DispositionProposed = "disposition-proposed",
        DispositionApproved = "disposition-approved",
        DispositionCancelled = "disposition-cancelled",
        /// The destruction of evidence was authorized.
        DispositionExecuted = "disposition-executed",
        /// Evidence was destroyed.
        Destroyed = "destroyed",
        /// A stream of changes was opened.
        WatchOpened = "watch-opened",
        /// A browser started a session.
        SignedIn = "signed-in",
        SignedOut = "signed-out",
        /// A link for an external party was created. Its first use is a view.
        LinkCreated = "link-created",
        LinkRevoked = "link-revoked",
        LegalReviewRecorded = "legal-review-recorded",
        /// The design of a sample was fixed. The checkpoint that ends with this entry is its seed.
        SampleOrdered = "sample-ordered",
        SampleDrawn = "sample-drawn",
        Reviewed = "reviewed",
        FindingOpened = "finding-opened",
        FindingAnswered = "finding-answered",
        /// An overdue finding has risen to the unit above.
        FindingEscalated = "finding-escalated",
        FindingClosed = "finding-closed",
        /// Metadata was exported in bulk.
        RecordsExported = "records-exported",
        /// Another gateway has read chunks of new evidence, and found the sealed bytes.
        ReadBack = "read-back",
        /// A change of the directory or the policy needs a second administrator.
        ChangeProposed = "change-proposed",
        ChangeApproved = "change-approved",
        ChangeRejected = "change-rejected",
    }

    PropertiesRead = "properties-read" => EvidenceUpdated "reinspect",
    HoldDeclined = "hold-declined" => EvidenceUpdated "decline_hold",
    MatchDismissed = "match-dismissed" => EvidenceUpdated "dismiss_match",
    AttributionRequested = "attribution-requested" => EvidenceUpdated "request_attribution",
    AttributionRejected = "attribution-rejected" => EvidenceUpdated "reject_attribution",
    AttributionConfirmed = "attribution-confirmed" => EvidenceUpdated "confirm_attribution",
    AttributionCorrected = "attribution-corrected" => EvidenceUpdated "correct_attribution",
    DispatchRuleWithdrawn = "dispatch-rule-withdrawn" => CaseChanged "withdraw_dispatch_rule",
    HoldReviewed = "hold-reviewed" => HoldPlaced "review_hold",
    ArrivalRecorded = "arrival-recorded" => GrantRequested "record_grant_arrival",
    NotesChosen = "notes-chosen" => GrantApproved "include_notes",
    ReadToDerive = "read-to-derive" => Viewed "claim_job",
    ReadToRecover = "read-to-recover" => Viewed "add_sibling",
    DerivedFileSealed = "derived-file-sealed" => Related "seal_derived_file",
    DerivedFileDiscarded = "derived-file-discarded" => UploadAborted "abort_derived_file",
    DerivedFilesShown = "derived-files-shown" => RecordsExported "read_derived_files",
    TranscriptShown = "transcript-shown" => Viewed "read_derived_files",
    RedactionStarted = "redaction-started" => Related "start_redaction",
    ProposalsShown = "proposals-shown" => Viewed "read_proposals",
    RedactedCopyRequested = "redacted-copy-requested" => Related "render_redaction",
    RedactedCopySubmitted = "redacted-copy-submitted" => GrantRequested "submit_redaction",
    RedactedCopyReturned = "redacted-copy-returned" => Related "return_redaction",
    RedactedCopyReleased = "redacted-copy-released" => Related "release_redaction",
    RedactionConfirmed = "redaction-confirmed" => Related "confirm_redaction",
    RedactionCancelled = "redaction-cancelled" => Related "cancel_redaction",
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i4_each_event_is_stored_under_a_released_action_and_found_again() {
        assert_eq!(CustodyEvent::ACTIONS.len(), 56, "released clients reject another action");
        for event in CustodyEvent::ALL {
            assert!(CustodyEvent::ACTIONS.contains(&event.action()), "{event}");
            let parameters = Parameters::default().with_all(ParameterKey::Command, event.command());
            assert_eq!(CustodyEvent::of_stored(event.action(), &parameters), *event);
            let attempt = CustodyEvent::of_stored(CustodyEvent::Rejected, &parameters);
            assert_eq!(attempt, CustodyEvent::Rejected);
        }
    }
}
