//! Commands on the directory, keys, the policy and the clock.

topic! {
    $ administration

    /// Registers a unit or updates it. Its parent cannot change.
    UpdateOrgUnit = "update_org_unit" {
        org_unit: OrgUnit,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::OrgUnit, &it.org_unit.id),
    }

    UpdatePerson = "update_person" {
        person: Person,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Person, &it.person.id),
    }

    /// Registers a recorder, updates it or issues it to a person.
    UpdateRecorder = "update_recorder" {
        recorder: Recorder,
    } => |it| {
        permission: Issue,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Recorder, &it.recorder.id),
    }

    UpdateStation = "update_station" {
        station: Station,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Station, &it.station.id),
    }

    /// Registers the key of a client certificate.
    AddKey = "add_key" {
        key: String,
        holder: String,
        role: Role,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Key, &it.key),
    }

    /// Revokes a key for ever, and ends the sessions and links of its holder.
    RevokeKey = "revoke_key" {
        key: String,
        /// If present, the key must be registered for this name.
        holder: Option<String>,
        reason: String,
    } => |it| {
        permission: Register, // The holder needs none.
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::record(RecordKind::Key, &it.key),
    }

    /// Registers the key of the actor, who is an administrator, after a delay.
    RecoverKey = "recover_key" {
        /// Of the recovery key.
        signature: Vec<u8>,
        reason: String,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Makes the next key-encryption key the current one.
    RotateKek = "rotate_kek" {
        /// Its fingerprint.
        key: String,
        reason: String,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ClusterChanged,
        subject: Subject::NONE,
    }

    /// Executes a change that another administrator has proposed.
    ApproveChange = "approve_change" {
        change: String,
        /// That of the change, so that the signature covers it.
        request: String,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ChangeApproved,
        subject: Subject::record(RecordKind::Change, &it.change),
    }

    /// Rejects or withdraws a change.
    RejectChange = "reject_change" {
        change: String,
        reason: String,
    } => |it| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ChangeRejected,
        subject: Subject::record(RecordKind::Change, &it.change),
    }

    /// Replaces the policy. The retention of sealed evidence never becomes shorter.
    UpdatePolicy = "update_policy" {
        policy: RecordsPolicy,
    } => |_| {
        permission: Register,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::PolicySet,
        subject: Subject::record(RecordKind::Policy, RecordsPolicy::ID),
    }

    /// Confirms that cluster time is correct after a large step (rule R3), and that everything lost
    /// by a restore of the ledger was repeated (invariant I8). Two persons with different roles
    /// must confirm it.
    ConfirmClock = "confirm_clock" {
        reason: String,
    } => |_| {
        permission: ConfirmClock,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        action: CustodyAction::ClockConfirmed,
        subject: Subject::NONE,
    }
}
