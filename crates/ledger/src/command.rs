use custos_core::{
    Actor, ChunkSize, Descriptor, DiskGeneration, DiskId, Epoch, ErasureProfile, EvidenceId,
    EvidenceRecord, FailureDomain, Labels, LedgerMember, LedgerMemberId, LogIndex, NodeId,
    NodeIdentity, PlacementGroupId, RunId, SealedParts, ShardDamage, ShardKey, UploadKey,
    UploadSession, ViewSession,
    feed::Feed,
    records::{GrantScope, RecordsCommand, RecordsPolicy, Revision},
};

use crate::{
    derived::{DerivedCommand, DerivedOutcome, Origin},
    maintenance::MaintenanceCommand,
    proofs::Publication,
    repair::RepairCommand,
    tokens::TokenCommand,
};

/// Longest wrapped data key: 256 bytes.
pub const WRAPPED_KEY_BYTES_MAX: usize = 256;
/// Longest reason of a command on uploads, disks or ledger members: 512 bytes.
pub const ABORT_REASON_BYTES_MAX: usize = 512;
/// An upload that is still open after so many days can be aborted by the store.
pub const UPLOAD_DAYS_MAX: u32 = 30;
/// Longest origin line of a custody log: 256 bytes.
pub const ORIGIN_BYTES_MAX: usize = 256;
/// Longest name of an actor: 64 bytes.
pub const ACTOR_NAME_BYTES_MAX: usize = 64;
/// Shortest retention that a policy can set (rule R10): 365 days.
pub const RETENTION_DAYS_MIN: u32 = 365;
/// Most disks in one `RegisterDisks`.
pub const DISKS_PER_COMMAND_MAX: usize = 128;
/// Most placement groups in one `CreatePlacementGroups`.
pub const PLACEMENT_GROUPS_PER_COMMAND_MAX: usize = 128;
/// Most placement groups of a cluster.
pub const PLACEMENT_GROUPS_MAX: usize = 4096;
/// Most nodes of a cluster.
pub const NODES_MAX: usize = 1024;
/// With this many revoked nodes, only those that the cluster knows can still be revoked.
pub const REVOKED_NODES_MAX: usize = 1024;
/// Most disks of a cluster.
pub const DISKS_MAX: usize = 16_384;
/// Most disks that a node registers itself, so that it cannot fill the cluster map.
pub const DISKS_PER_NODE_MAX: usize = 256;
/// Most ledger members at the same time.
pub const LEDGER_MEMBERS_MAX: usize = 9;
/// Most current and former ledger members.
pub const LEDGER_MEMBERS_EVER_MAX: usize = 1024;
/// Most recorded damaged shards. Reports of more are rejected.
pub const DAMAGE_ITEMS_MAX: u64 = 100_000;
/// Longest description of a damaged shard: 512 bytes.
pub const DAMAGE_TEXT_BYTES_MAX: usize = 512;
/// Most remembered requests.
pub const REQUEST_MEMORY_ITEMS_MAX: u64 = 1_000_000;
/// Shortest time for which a request is remembered, unless there are too many: 24 hours.
pub const REQUEST_MEMORY_MS: i64 = 24 * 3_600_000;
/// Longest step of cluster time that needs no confirmation: 1 hour.
pub const CLOCK_JUMP_MS_MAX: i64 = 3_600_000;
/// Largest sum of unconfirmed steps of cluster time: 30 days. A wrong clock therefore ends grants
/// at most that much too early.
pub const CLOCK_UNCONFIRMED_MS_MAX: i64 = 30 * 24 * 3_600_000;

/// A command with its actor, and with the randomness that the deterministic state machine needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Envelope {
    /// 16 random bytes from the caller. A retry has the same request ID.
    pub request_id: [u8; 16],
    /// Actor of the command (rule R26).
    pub actor: Actor,
    /// 16 random bytes that salt the private part of the custody log entry.
    pub entry_salt: [u8; 16],
    /// The actor's signature of the [statement](Command::statement) of the command.
    pub signature: Option<String>,
    /// The command.
    pub command: Command,
}

/// A command of the ledger. Text is one line, unless it says otherwise.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "uploads, the largest, are the most frequent")]
pub enum Command {
    /// Initializes the cluster. It must be the first command.
    InitCluster {
        /// Origin line of the custody log, such as `custos.local/0123abcd`: 1 to
        /// [`ORIGIN_BYTES_MAX`] bytes without whitespace or `+`, because it is the key name of
        /// signed notes.
        origin: String,
        /// Revision 1 of the policy.
        policy: RecordsPolicy,
        /// Otherwise the cluster is in development mode for ever.
        production: bool,
        /// The first version of the protocols (ADR 31). Release 0.1.0 wrote 0, which means 1.
        protocol: u32,
    },
    /// Opens an upload, or returns the upload that has this key.
    OpenUpload {
        /// The client's key of the upload.
        upload_key: UploadKey,
        /// Evidence ID of a new upload.
        evidence_id: EvidenceId,
        /// The uploader's claims about the evidence.
        descriptor: Descriptor,
        /// Erasure profile of the chunks.
        profile: ErasureProfile,
        /// Plaintext bytes of a chunk.
        chunk_size: ChunkSize,
        /// Placement group of the shards.
        placement_group: PlacementGroupId,
        /// Data key, encrypted with the key-encryption key: 1 to [`WRAPPED_KEY_BYTES_MAX`] bytes.
        wrapped_key: Vec<u8>,
        /// The gateway that gets the data key. The ledger takes it from the certificate of a caller.
        gateway: String,
        /// Further ways to find an earlier upload of the file.
        recognition: Option<crate::Recognition>,
    },
    /// Seals an open upload. Sealing again with the same parts returns the same record.
    Seal {
        /// Evidence ID.
        evidence_id: EvidenceId,
        /// Size, hashes and first write attempt.
        parts: SealedParts,
        /// Each chunk needs enough signed shards. Repair completes the slots that lack some.
        written: crate::holdings::Written,
    },
    /// Enters in the custody log that another gateway has found the sealed content.
    ConfirmReadBack(crate::proofs::ConfirmReadBack),
    /// Aborts an open upload.
    AbortUpload {
        /// Evidence ID.
        evidence_id: EvidenceId,
        /// At most [`ABORT_REASON_BYTES_MAX`] bytes.
        reason: String,
    },
    /// Enters a view in the custody log, before its first byte is sent, and releases the data key.
    /// A retry releases it again for the same view if the actor may still have it.
    RecordView(ViewRequest),
    /// Enters a stream of changes in the custody log, before the first change is sent.
    RecordWatch {
        /// The watched records.
        feed: Feed,
        /// The first requested entry; `None` if the stream starts with a list.
        from: Option<LogIndex>,
    },
    /// Registers a storage node at each start.
    RegisterNode {
        /// Identity.
        node_id: NodeId,
        /// Unique name for people, 1 to 64 bytes.
        name: String,
        /// Unique address of its internal services, at most 256 bytes; empty if only its own
        /// process reaches it.
        endpoint: String,
        /// Zone, rack and host. The host is not empty.
        labels: Labels,
        /// The process that registers.
        run: RunId,
        /// The key with which it signs for its shards. Without one, they do not count for a seal.
        signing_key: Option<[u8; 32]>,
    },
    /// Puts disks into service, before the node serves them. Rejects copies of disks, and disks
    /// that another node has not released.
    RegisterDisks {
        /// The node with the disks. It must be registered.
        node_id: NodeId,
        /// 1 to [`DISKS_PER_COMMAND_MAX`] disks.
        disks: Vec<DiskClaim>,
    },
    /// Removes a disk permanently. Rejected while the disk has a slot of a placement group.
    RemoveDisk {
        /// Disk ID.
        disk_id: DiskId,
        /// 1 to [`ABORT_REASON_BYTES_MAX`] bytes.
        reason: String,
    },
    /// Takes a disk out of service in its node, so that another node can register it. It keeps its
    /// slots.
    ReleaseDisk {
        /// Disk ID.
        disk_id: DiskId,
        /// 1 to [`ABORT_REASON_BYTES_MAX`] bytes.
        reason: String,
    },
    /// Makes the certificates of a storage node or gateway worthless that were issued before.
    RevokeNode {
        /// Role and name.
        identity: NodeIdentity,
        /// 1 to [`ABORT_REASON_BYTES_MAX`] bytes.
        reason: String,
    },
    /// Adds placement groups that the caller has planned.
    CreatePlacementGroups {
        /// 1 to [`PLACEMENT_GROUPS_PER_COMMAND_MAX`] placement groups. They get the next free IDs.
        placement_groups: Vec<NewPlacementGroup>,
        /// Epoch of the map that the plan is based on. Rejected if the map has changed since.
        planned_at: Epoch,
    },
    /// Reports a shard that is missing or does not verify. Repeating the report changes nothing.
    ReportDamage {
        /// Disk ID.
        disk_id: DiskId,
        /// The shard and what is wrong with it.
        damage: ShardDamage,
    },
    /// Reports that a damaged shard was rebuilt.
    ReportRepair {
        /// Disk ID.
        disk_id: DiskId,
        /// The shard.
        key: ShardKey,
    },
    /// Enters a call in the custody log that a node has rejected, because the caller may not make
    /// it.
    RecordRejection {
        /// The caller, as its certificate names it.
        caller: String,
        /// Service and method.
        call: String,
        /// The evidence that the request names.
        evidence_id: Option<EvidenceId>,
    },
    /// Reports the key-encryption key of a gateway at each start. The cluster adopts the first one
    /// permanently, and the outcome names the adopted one.
    AdoptKey {
        /// 8 random bytes that identify the key and reveal nothing about it.
        key_id: [u8; 8],
    },
    /// A command that a server sends by itself.
    Maintenance(Box<MaintenanceCommand>),
    /// Admits a ledger node at each start. The first one gets [`LedgerMemberId`] 1. A known token
    /// identifies a member, whose name and endpoint are updated.
    AdmitLedgerMember {
        /// Random bytes from the node's directory.
        token: [u8; 16],
        /// Name for people, unique among the members, 1 to 64 bytes.
        name: String,
        /// Address of its internal services, unique among the members, at most 256 bytes; empty
        /// only for a single member.
        endpoint: String,
    },
    /// Removes a ledger node permanently. Rejected for the last one.
    RetireLedgerMember {
        /// Member ID.
        id: LedgerMemberId,
        /// 1 to [`ABORT_REASON_BYTES_MAX`] bytes.
        reason: String,
    },
    /// A command on cases, evidence, holds, grants, dispositions or registers.
    Records {
        /// The command.
        command: Box<RecordsCommand>,
        /// The revision that the changed record must have.
        expected_revision: Option<u32>,
    },
    /// A command on slot moves, or on the state from which they are planned.
    Repair(RepairCommand),
    /// A command on sessions of browsers or links for playback.
    Token(TokenCommand),
    /// A command on derived files or their jobs. Needs protocol 2.
    Derived(Box<DerivedCommand>),
    /// Stores signatures over the custody log. It is not an entry of that log.
    Publish(Publication),
    /// Seals evidence again that a restore has lost.
    RecoverEvidence(Box<RecoverEvidence>),
    /// Only advances cluster time. It is sent regularly, so that the steps are small enough to
    /// count for retention.
    AdvanceClock,
    /// Enters a backup of the ledger in the custody log, before it is taken, so that it contains
    /// the entry.
    RecordBackup,
    /// Continues the ledger from a backup: retires all ledger nodes, and admits the restored one
    /// with a new ID. Views, grants and dispositions are suspended until two persons confirm it.
    RestoreLedger {
        /// Random bytes from the node's directory.
        token: [u8; 16],
        /// Name of the backup, 1 to [`ABORT_REASON_BYTES_MAX`] bytes.
        source: String,
    },
}

/// What the ledger needs to know about evidence. Its manifest has this as the recovery record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoverEvidence {
    /// The client's key of the upload.
    pub upload_key: UploadKey,
    /// The upload.
    pub session: UploadSession,
    /// Data key, encrypted with the key-encryption key.
    pub wrapped_key: Vec<u8>,
    /// Size, hashes and manifest.
    pub parts: SealedParts,
    /// Of the recovery key, for the [`digest`](Self::digest). Empty in a recovery record.
    pub signature: Vec<u8>,
    /// Present for a derived file.
    pub origin: Option<Origin>,
}

/// A request to view, copy or take out evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ViewRequest {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
    /// First byte.
    pub start: u64,
    /// One past the last byte; the end of the evidence if `None`.
    pub end: Option<u64>,
    /// At most [`VIEW_PURPOSE_BYTES_MAX`](custos_core::limits) bytes.
    pub purpose: Option<String>,
    /// View, copy or original (rule R18).
    pub scope: GrantScope,
    /// ID of the grant that permits the view.
    pub grant: Option<String>,
}

/// A disk that its node puts into service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiskClaim {
    /// Identity.
    pub disk_id: DiskId,
    /// Name in its node, 1 to 64 bytes.
    pub name: String,
    /// Relative share of new placement groups: capacity in GiB, at least 1.
    pub weight: u32,
    /// The generation that is stored on the disk, plus 1.
    pub generation: DiskGeneration,
    /// Random ID of this opening. It is stored on the disk before the disk is registered, so that
    /// an interrupted registration can be repeated.
    pub opening: RunId,
}

/// A planned placement group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewPlacementGroup {
    /// Erasure profile.
    pub profile: ErasureProfile,
    /// Failure domain that no two slots may share.
    pub level: FailureDomain,
    /// The disk of each slot.
    pub slots: Vec<DiskId>,
}

/// The result of a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The cluster is initialized.
    Initialised,
    /// The upload is open.
    UploadOpen {
        /// The upload.
        session: Box<UploadSession>,
        /// Its data key, encrypted with the key-encryption key.
        wrapped_key: Vec<u8>,
        /// The gateway must send [`ChargeUpload`](crate::maintenance::ChargeUpload).
        has_quota: bool,
    },
    /// The [`MaintenanceCommand`] was executed, or a job has changed.
    Maintained,
    /// The upload with this key is already sealed.
    AlreadySealed(Box<EvidenceRecord>),
    /// The evidence is sealed.
    Sealed(Box<EvidenceRecord>),
    /// The upload is aborted, by this entry of the custody log.
    Aborted(LogIndex),
    /// The view is entered in the custody log.
    ViewRecorded(Box<ViewSession>),
    /// The cluster map has this epoch.
    MapChanged(Epoch),
    /// The damage or repair is recorded.
    DamageNoted,
    /// ID of the cluster's key-encryption key.
    KeyAdopted([u8; 8]),
    /// The ledger node is a member.
    LedgerMemberAdmitted(LedgerMember),
    /// The ledger node is retired.
    LedgerMemberRetired(LedgerMember),
    /// The backup is entered in the custody log.
    BackupRecorded(LogIndex),
    /// The command on records was executed.
    RecordsChanged {
        /// Its entry in the custody log.
        log_index: LogIndex,
        /// The new revision of the changed record.
        record: Option<Box<Revision>>,
    },
    /// Cluster time has advanced.
    ClockAdvanced,
    /// A token is saved, without an entry in the custody log.
    TokenSaved,
    /// The signatures are stored, or newer ones.
    Published,
    /// The custody log has the reads for which these keys are released.
    Derived(Box<DerivedOutcome>),
}

/// An outcome that the command cannot have.
#[derive(Debug, thiserror::Error)]
#[error("unexpected outcome of a command: {0:?}")]
pub struct UnexpectedOutcome(Outcome);

macro_rules! outcomes {
    ($($(Outcome::$outcome:ident)|+ => $value:ty,)+) => {$(
        impl TryFrom<Outcome> for $value {
            type Error = UnexpectedOutcome;

            fn try_from(outcome: Outcome) -> Result<Self, UnexpectedOutcome> {
                match outcome {
                    $(Outcome::$outcome(value))|+ => Ok(value),
                    other => Err(UnexpectedOutcome(other)),
                }
            }
        }
    )+};
}

outcomes! {
    Outcome::Sealed => Box<EvidenceRecord>,
    Outcome::ViewRecorded => Box<ViewSession>,
    Outcome::Aborted | Outcome::BackupRecorded => LogIndex,
    Outcome::Derived => Box<DerivedOutcome>,
    Outcome::MapChanged => Epoch,
    Outcome::KeyAdopted => [u8; 8],
    Outcome::LedgerMemberAdmitted | Outcome::LedgerMemberRetired => LedgerMember,
}
