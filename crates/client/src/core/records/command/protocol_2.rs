//! Commands that need version 2 of the protocols (ADR 31).

topic! {
    $ protocol_2

    /// Replaces the parties of a case, to correct or remove some.
    SetCaseParties = "set_case_parties" {
        case: String,
        parties: Vec<Party>,
        reason: String,
    } => |it| {
        permission: RunCase,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseChanged,
        subject: Subject::record(RecordKind::Case, &it.case),
    }

    /// Sets the zone of the local times in the files of a recorder or station.
    SetZone = "set_zone" {
        /// Recorder or station.
        kind: RecordKind,
        id: String,
        /// If absent, the device no longer has a zone of its own.
        utc_offset_minutes: Option<i32>,
    } => |it| {
        permission: Issue,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(it.kind, &it.id),
    }

    /// Records the properties that a gateway has read from sealed evidence, unless they are current.
    RecordInspection = "reinspect" {
        evidence: EvidenceId,
        /// The view with which it has read them. The actor has signed that view.
        view: crate::core::LogIndex,
        properties: Option<crate::core::media::FileProperties>,
        reason: Option<String>,
    } => |it| {
        permission: View,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Checks all copies of a package before the first one, and enters the inventory of its case.
    CreateExport = "create_export" {
        case: Option<String>,
        evidence: Vec<EvidenceId>,
        grant: Option<String>,
        purpose: Option<String>,
    } => |it| {
        permission: Read,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Suspended,
        action: CustodyAction::RecordsExported,
        subject: Subject::NONE.and(RecordKind::Case, it.case.as_deref()),
    }

    /// Replaces the others present and the position of evidence.
    UpdateEvidenceDetails = "update_evidence_details" {
        evidence: EvidenceId,
        others_present: Vec<String>,
        position: Option<crate::core::details::Position>,
        reason: String,
    } => |it| {
        permission: Assign,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Records that a hold is still needed, and schedules its next review.
    ReviewHold = "review_hold" {
        hold: String,
        /// Defaults to the policy's period.
        review_at: Option<Timestamp>,
        reason: String,
    } => |it| {
        permission: ReviewHold,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::HoldPlaced,
        subject: Subject::record(RecordKind::Hold, &it.hold),
    }

    /// Asks those who may release a hold to do so. The hold stays until they have.
    RequestHoldRelease = "request_hold_release" {
        hold: String,
        reason: String,
    } => |it| {
        permission: ReviewHold,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::HoldReleaseRequested,
        subject: Subject::record(RecordKind::Hold, &it.hold),
    }

    /// Records when an application has arrived. Its deadline runs from then (rule R27).
    RecordGrantArrival = "record_grant_arrival" {
        grant: String,
        arrived_at: Timestamp,
    } => |it| {
        permission: Apply,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::GrantRequested,
        subject: Subject::record(RecordKind::Grant, &it.grant),
    }

    /// Adds a rule for each line of a dispatch list that has none, and assigns the matching evidence.
    CreateDispatchRules = "create_dispatch_rules" {
        lines: Vec<crate::core::filing::DispatchLine>,
        /// Name of the file or system.
        source: Option<String>,
    } => |_| {
        permission: Dispatch,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Ends a rule. The evidence that it has assigned stays in the case, and becomes a task.
    WithdrawDispatchRule = "withdraw_dispatch_rule" {
        rule: String,
        reason: String,
    } => |_| {
        permission: Dispatch,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::CaseChanged,
        subject: Subject::NONE,
    }

    /// Allows an integration to send dispatch lists, or stops it and its rules.
    AllowDispatch = "allow_dispatch" {
        integration: String,
        allowed: bool,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: if it.allowed { Approval::SecondAdministrator } else { Approval::None },
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.integration),
    }

    /// Ends the task for a doubtful match, and leaves the evidence where it is.
    DismissMatch = "dismiss_match" {
        evidence: EvidenceId,
        reason: String,
    } => |it| {
        permission: Triage,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Decides that evidence which a camera has marked as important needs no legal hold.
    DeclineHold = "decline_hold" {
        evidence: EvidenceId,
        reason: String,
    } => |it| {
        permission: Triage,
        signature: Signature::CertificateOrBrowser,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Changes the named settings of the policy. The others keep their values.
    UpdatePolicySettings = "update_policy_settings" {
        settings: super::PolicySettings,
        /// If present, it replaces the rest of the policy in the same step.
        policy: Option<RecordsPolicy>,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::PolicySet,
        subject: Subject::record(RecordKind::Policy, RecordsPolicy::ID),
    }

    /// Records that the medium of a copy has failed a check, so that its copies no longer count.
    RecordMediumFailure = "record_medium_failure" {
        copy: String,
        reason: String,
    } => |it| {
        permission: Copy,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DamageFound,
        subject: Subject::record(RecordKind::MediaCopy, &it.copy),
    }

    /// Invites a person to enrol a credential for the console. The second administrator approves the
    /// enrolment, which changes the directory.
    InvitePerson = "invite_person" {
        person: Person,
        /// SHA-256 of the secret of the link.
        invitation: crate::core::Sha256Hash,
        /// At most 30 days. 0 stands for 7 days.
        valid_seconds: u32,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// During the setup, invites an administrator who chooses the own name.
    InviteFirstAdministrator = "invite_first_administrator" {
        /// SHA-256 of the secret of the link.
        invitation: crate::core::Sha256Hash,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Ends the invitation of a person.
    CancelInvitation = "cancel_invitation" {
        person: String,
    } => |it| {
        permission: Register,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person),
    }

    /// Activates an enrolled account, and revokes the earlier one. An enrolment proposes it.
    ConfirmEnrolment = "confirm_enrolment" {
        person: Person,
        /// ID of the key that stands for the account.
        key: String,
        /// What the enrolling browser has shown.
        check_code: String,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// Adds or activates a station, and lets the holder of a code register one key for it.
    InviteStation = "invite_station" {
        station: String,
        org_unit: String,
        /// The Ed25519 key that is derived from the code, in hexadecimal digits.
        code_key: String,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Station, &it.station),
    }
}
