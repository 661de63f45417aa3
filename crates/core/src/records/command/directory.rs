//! Commands on units, people, recorders and stations.

topic! {
    $ directory

    /// Registers a unit or updates it. Its parent cannot change.
    UpdateOrgUnit = "update_org_unit" {
        org_unit: OrgUnit,
    } => |it| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::OrgUnit, &it.org_unit.id),
    }

    UpdatePerson = "update_person" {
        person: Person,
    } => |it| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// Invites a person to enrol a credential for the console. The second administrator approves the
    /// enrolment, which changes the directory.
    InvitePerson = "invite_person" {
        person: Person,
        /// SHA-256 of the secret of the link.
        invitation: crate::Sha256Hash,
        /// At most 30 days. 0 stands for 7 days.
        valid_seconds: u32,
    } => |it| {
        permission: Register,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// During the setup, invites an administrator who chooses the own name.
    InviteFirstAdministrator = "invite_first_administrator" {
        /// SHA-256 of the secret of the link.
        invitation: crate::Sha256Hash,
    } => |_| {
        permission: Register,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Ends the invitation of a person.
    CancelInvitation = "cancel_invitation" {
        person: String,
    } => |it| {
        permission: Register,
        protocol: 2,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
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
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// Registers a recorder, updates it or issues it to a person.
    UpdateRecorder = "update_recorder" {
        recorder: Recorder,
    } => |it| {
        permission: Issue,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Recorder, &it.recorder.id),
    }

    UpdateStation = "update_station" {
        station: Station,
    } => |it| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Station, &it.station.id),
    }

    /// Adds or activates a station, and lets the holder of a code register one key for it.
    InviteStation = "invite_station" {
        station: String,
        org_unit: String,
        /// The Ed25519 key that is derived from the code, in hexadecimal digits.
        code_key: String,
    } => |it| {
        permission: Register,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Station, &it.station),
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
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(it.kind, &it.id),
    }
}
