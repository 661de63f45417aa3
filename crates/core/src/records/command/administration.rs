//! Commands on keys, proposed changes, the policy and the clock.

topic! {
    $ administration

    /// Registers the key of a client certificate.
    AddKey = "add_key" {
        key: String,
        holder: String,
        role: Role,
    } => |it| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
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
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::record(RecordKind::Key, &it.key),
    }

    /// Registers the key of the actor, who is an administrator, after a delay.
    RecoverKey = "recover_key" {
        /// Of the recovery key.
        signature: Vec<u8>,
        reason: String,
    } => |_| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DirectoryChanged,
        subject: Subject::NONE,
    }

    /// Makes the next key-encryption key the current one.
    RotateKek = "rotate_kek" {
        /// Its fingerprint.
        key: String,
        reason: String,
    } => |_| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::ClusterChanged,
        subject: Subject::NONE,
    }

    /// Executes a change that another administrator has proposed.
    ApproveChange = "approve_change" {
        change: String,
        /// That of the change, so that the signature covers it.
        request: String,
    } => |it| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::ChangeApproved,
        subject: Subject::record(RecordKind::Change, &it.change),
    }

    /// Rejects or withdraws a change.
    RejectChange = "reject_change" {
        change: String,
        reason: String,
    } => |it| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::ChangeRejected,
        subject: Subject::record(RecordKind::Change, &it.change),
    }

    /// Replaces the policy. The retention of sealed evidence never becomes shorter.
    UpdatePolicy = "update_policy" {
        policy: RecordsPolicy,
    } => |_| {
        permission: Register,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::PolicySet,
        subject: Subject::record(RecordKind::Policy, RecordsPolicy::ID),
    }

    /// Changes the named settings of the policy. The others keep their values.
    UpdatePolicySettings = "update_policy_settings" {
        settings: super::PolicySettings,
        /// If present, it replaces the rest of the policy in the same step.
        policy: Option<RecordsPolicy>,
    } => |_| {
        permission: Register,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::SecondAdministrator,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::PolicySet,
        subject: Subject::record(RecordKind::Policy, RecordsPolicy::ID),
    }

    /// Records an attempt to set a policy that could not be parsed.
    ReportInvalidPolicy = "report_invalid_policy" {
        /// 1 to 512 bytes.
        error: String,
    } => |_| {
        permission: Register,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Rejected,
        subject: Subject::NONE,
    }

    /// Confirms that cluster time is correct after a large step (rule R3), and that everything lost
    /// by a restore of the ledger was repeated (invariant I8). Two persons with different roles
    /// must confirm it.
    ConfirmClock = "confirm_clock" {
        reason: String,
    } => |_| {
        permission: ConfirmClock,
        protocol: 1,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::ClockConfirmed,
        subject: Subject::NONE,
    }
}
