//! Generates the types that the ledger encodes, with arbitrary values.

use custos_core::{
    Actor, Checkpoint, ChunkIndex, ChunkSize, ClusterMap, CustodyEntry, CustodyEvent,
    DiskGeneration, DiskId, DiskRecord, DiskState, Epoch, ErasureProfile, EvidenceRecord,
    EvidenceSummary, FailureDomain, InclusionProof, Labels, LedgerMember, LedgerMemberId,
    LedgerMemberState, LogIndex, NodeId, NodeIdentity, NodeRecord, NodeRole, ParameterKey,
    Parameters, PlacementGroupId, PlacementGroupRecord, RevokedNode, RunId, Salt, SealedParts,
    ShardDamage, ShardKey, ShardSlot, SignatureCheck, Timestamp, TokenId, UploadKey, UploadSession,
    ViewSession,
    derived::{Derivation, Derivatives, DerivedFile, DerivedKind, Job, JobKind, JobState},
    feed::Feed,
    media::{Area, FileProperties, Format},
    records::{
        CaseName, CaseReport, ClockQuery, ClockState, DestructionRecord, DoubtfulEntries,
        EvidenceName, HistoryPage, Hold, ListPage, Record, RecordList, RecordName, RecordPage,
        RecordsQuery, RecordsResponse, RetentionStatus, Revision, StageReport,
    },
    repair::{
        Absence, Maintenance, MoveId, MoveReason, PlannedMove, RepairSettings, RepairState,
        SlotMove,
    },
};
use custos_ledger::{
    ClockReading, ClusterInfo,
    Command::{
        self, AbortUpload, AdmitLedgerMember, AdoptKey, CreatePlacementGroups, InitCluster,
        OpenUpload, RecordRejection, RecordView, RegisterDisks, RegisterNode, ReleaseDisk,
        RemoveDisk, ReportDamage, ReportRepair, RestoreLedger, RetireLedgerMember, RevokeNode,
        Seal,
    },
    CommandBatch, ConsistencyProof, DamagePage, DamageRecord, DiskClaim, EntryPage, Envelope,
    EvidencePage, ListDamage, ListEntries, ListEvidence, ListGroupItems, MergeScope,
    NewPlacementGroup,
    Outcome::{self, RecordsChanged, UploadOpen},
    ProveConsistency, ProveInclusion, Query, QueryResponse, Recognition, Stamp, ViewRequest,
    holdings::{Holding, NodeSignature, Written},
    proofs::ConfirmReadBack,
    repair::{
        BeginMoves, CancelMoves, DrainDisks, FinishMoves, RemoveNode, RepairCommand, ReportAbsence,
        ReportCopied, ReportSlot, SetMaintenance, SlotCondition, UpdateSettings,
    },
    tokens::*,
};
use proptest::{collection::vec, prelude::*};

use crate::{
    agency::records,
    records_values::{
        Generate, Source, generate_structs, generate_values, made, one_of, records_commands,
        revisions, revisions_of,
    },
};

/// Any value of `T`.
pub(crate) fn anything<T: Generate>() -> BoxedStrategy<T> {
    T::generate(&Source::anything())
}

fn sealed_properties(source: &Source) -> impl Strategy<Value = FileProperties> + use<> {
    let containers = one_of(&[Format::Mp4, Format::Matroska, Format::MpegTs, Format::Avi]);
    let tracks = (
        Generate::generate(source),
        Generate::generate(source),
        Generate::generate(source),
        Generate::generate(source),
    );
    (
        containers,
        Generate::generate(source),
        Generate::generate(source),
        tracks,
        Generate::generate(source),
        any::<bool>(),
    )
        .prop_map(|(container, duration_ms, captured_at, tracks, area, incomplete)| {
            let (video_codec, width, height, audio_codec) = tracks;
            FileProperties {
                duration_ms,
                captured_at,
                video_codec,
                width,
                height,
                audio_codec,
                area,
                incomplete,
                ..FileProperties::of_format(container)
            }
        })
}

generate_values!(
    source:
    usize => any::<usize>(),
    [u8; 8] => any::<[u8; 8]>(),
    [u8; 16] => any::<[u8; 16]>(),
    [u8; 32] => any::<[u8; 32]>(),
    UploadKey => any::<[u8; 32]>().prop_map(UploadKey),
    Salt => any::<[u8; 16]>().prop_map(Salt),
    NodeId => any::<[u8; 16]>().prop_map(NodeId),
    DiskId => any::<[u8; 16]>().prop_map(DiskId),
    TokenId => any::<[u8; 16]>().prop_map(TokenId),
    [u8; 65] => any::<u8>().prop_map(|byte| [byte; 65]),
    Permission => one_of(&[Permission::View, Permission::Decide]),
    RunId => any::<[u8; 16]>().prop_map(RunId),
    DiskGeneration => any::<u64>().prop_map(DiskGeneration),
    Epoch => any::<u64>().prop_map(Epoch),
    LedgerMemberId => any::<u64>().prop_map(LedgerMemberId),
    PlacementGroupId => any::<u32>().prop_map(PlacementGroupId),
    ChunkIndex => any::<u32>().prop_map(ChunkIndex),
    ShardSlot => any::<u8>().prop_map(ShardSlot),
    ChunkSize => (20u8..=26).prop_map(|log2| ChunkSize::from_log2(log2).expect("20 to 26")),
    ErasureProfile => one_of(&ErasureProfile::ALL),
    FailureDomain => one_of(FailureDomain::ALL),
    DiskState => one_of(&[DiskState::InService, DiskState::Released, DiskState::Removed]),
    LedgerMemberState => one_of(&[LedgerMemberState::Admitted, LedgerMemberState::Retired]),
    MergeScope => one_of(&[MergeScope::Uploader, MergeScope::Recorder]),
    JobKind => one_of(JobKind::ALL),
    JobState => one_of(JobState::ALL),
    Derivation => (one_of(DerivedKind::ALL), any::<[String; 5]>())
        .prop_map(|(kind, [a, b, c, name, value])| Self::new(kind, a, b, c).with_fact(&name, value)),
    Feed => one_of(Feed::ALL),
    SignatureCheck => one_of(SignatureCheck::ALL),
    Box<FileProperties> => sealed_properties(source).prop_map(Box::new),
    Box<custos_core::details::DescriptorDetails> =>
        (any::<(Option<u64>, Option<u64>, bool)>(), Vec::generate(source), Option::generate(source))
        .prop_map(|(stated, others_present, position)| {
            let mut it = Self::default();
            (it.first_sequence, it.last_sequence, it.important) = stated;
            (it.others_present, it.position) = (others_present, position);
            it
        }),
    MoveReason => one_of(MoveReason::ALL),
    SlotCondition =>
        one_of(&[SlotCondition::Complete, SlotCondition::Incomplete, SlotCondition::Unreadable]),
    CustodyEvent => one_of(CustodyEvent::ACTIONS),
    RecordList => one_of(RecordList::ALL),
    NodeIdentity => (one_of(NodeRole::ALL), "[a-z0-9._-]{1,64}")
        .prop_map(|(role, name)| NodeIdentity { role, name }),
    Revision => revisions(source),
    Parameters => Option::<String>::generate(source)
        .prop_map(|value| Parameters::default().with_all(ParameterKey::Reason, value)),
    (DiskId, ShardKey) => (DiskId::generate(source), ShardKey::generate(source)),
);

generate_structs! {
    Actor { name, role, fingerprint }
    Labels { zone, rack, host }
    SealedParts { size, blake3, sha256, head_salt, manifest_root, missing_shards, media, recovery_bytes }
    Area { south_e7, west_e7, north_e7, east_e7 }
    DiskClaim { disk_id, name, weight, generation, opening }
    NewPlacementGroup { profile, level, slots }
    ShardKey { placement_group, evidence_id, chunk, slot, salt }
    ShardDamage { key, what }
    Envelope { request_id, actor, entry_salt, signature, command }
    Stamp { time, reading }
    ClockReading { clock, since, elapsed_ms }
    DoubtfulEntries { start_index, end_index }
    CommandBatch { stamped, envelopes }
    LedgerMember { id, name, endpoint, token, state, admitted_at }
    UploadSession {
        evidence_id, actor, descriptor, opened_at, profile, chunk_size, placement_group,
        retain_until,
    }
    EvidenceRecord {
        evidence_id, actor, descriptor, opened_at, sealed_at, seal_index, parts, profile,
        chunk_size, placement_group, retain_until, recorder_signature,
    }
    ProveInclusion { index, size }
    ProveConsistency { old, size }
    ViewRequest { evidence_id, start, end, purpose, scope, grant }
    Token { id, owner, expires_at, kind }
    Session { key, active_at }
    Link { target, log_index, wrong_codes, last_wrong_code, admissions }
    Admission { visitor, at }
    Visitor { id, address, starts_over }
    LinkTarget { evidence_id, range, purpose, grant, session, code }
    CreateSignInLink { id, valid_seconds }
    SignIn { link, session, key }
    RenewSession { session }
    SignOut { session }
    CreateLink { id, target, valid_seconds }
    OpenLink { link, code, visitor }
    RevokeLink { link }
    GetToken { secret, now }
    GetPermissions { org_unit, evidence_id }
    TokenAccess { token, session, grant, view, derivatives, derived }
    Derivatives { original, files, jobs, may_watch, original_needs_grant }
    DerivedFile { id, original, original_blake3, derivation, size, blake3, made_by, sealed_at, log_index }
    Job { kind, state, attempts, percent, worker, code, detail }
    ViewSession { log_index, record, wrapped_key, is_limited }
    Checkpoint { origin, size, root }
    CustodyEntry { index, time, action, evidence_id, actor, parameters, record, leaf }
    InclusionProof { index, leaf, path, checkpoint }
    ConsistencyProof { old, path, checkpoint }
    ClusterInfo { origin, doubtful_entries, clock, protocol }
    NodeRecord { node_id, name, endpoint, labels, run, signing_key, registered_at }
    RevokedNode { identity, revoked_at }
    DiskRecord { disk_id, node_id, name, weight, generation, opening, state }
    PlacementGroupRecord { placement_group_id, profile, level, slots, epoch, moves }
    SlotMove { slot, to, reason, epoch, started_at, copied }
    MoveId { placement_group, slot, to, epoch }
    PlannedMove { placement_group, slot, from, to, reason }
    Recognition { file_key, merge, size }
    Written { gateway, holdings, properties, merge, details }
    Holding { disk, slot, runs, signature }
    NodeSignature { root, signature, index, size, path }
    ReportCopied { id, signature }
    ConfirmReadBack { evidence_id, gateway, log_size, chunks }
    RepairState { settings, absent, draining, maintenance }
    RepairSettings { paused, bytes_per_second, delay_seconds }
    Absence { disk, since, failed, confirmed }
    Maintenance { node, until }
    BeginMoves { moves }
    FinishMoves { moves }
    CancelMoves { moves, reason }
    ReportSlot { disk, placement_group, slot, evidence, condition }
    ReportAbsence { absent, returned }
    DrainDisks { disks, cancel }
    RemoveNode { node, reason }
    SetMaintenance { node, duration_seconds }
    UpdateSettings { paused, bytes_per_second, delay_seconds }
    ListGroupItems { placement_group, after, limit, incomplete_only }
    DamageRecord { disk_id, damage, reported_at, log_index }
    DamagePage { items, total, more }
    EntryPage { items, next }
    EvidencePage { items, resume_after }
    ListEvidence { after, limit, case, recording }
    ListEntries { from, limit, evidence_id, record }
    ListDamage { after, limit }
    RecordName { kind, id }
    HistoryPage { kind, id, after, limit }
    ListPage { list, kind, org_unit, prefix, after, limit }
    EvidenceName { evidence }
    CaseName { case }
    ClockQuery { limit }
    RecordPage { items, next }
    StageReport { stage, items, audio_visual, audio_visual_required }
    CaseReport { case, stages, missing, missing_items, truncated }
    ClockState {
        time, compliance_time, unconfirmed_ms, proposed_time, restored, confirmed_by,
    }
    DestructionRecord {
        evidence, size, blake3, sha256, sealed_at, seal_index, disposition, authorization_index,
        destroyed_at, destruction_index, backups_until,
    }
}

impl Generate for EvidenceSummary {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        EvidenceRecord::generate(source).prop_map(Self::from).boxed()
    }
}

/// Lookups need nodes, disks and placement groups in order.
impl Generate for ClusterMap {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        let map = made!(ClusterMap {
            epoch: Generate::generate(source),
            nodes: Vec::<NodeRecord>::generate(source),
            disks: Vec::<DiskRecord>::generate(source),
            placement_groups: Vec::<PlacementGroupRecord>::generate(source),
            revoked_nodes: Vec::<RevokedNode>::generate(source),
            repair: RepairState::generate(source),
        });
        let sorted = |mut map: ClusterMap| {
            map.nodes.sort_by_key(|node| node.node_id);
            map.disks.sort_by_key(|disk| disk.disk_id);
            map.placement_groups.sort_by_key(|group| group.placement_group_id);
            map
        };
        map.prop_map(sorted).boxed()
    }
}

impl Generate for RetentionStatus {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        let holds = revisions_of(Hold::generate(source).prop_map(Record::Hold).boxed());
        made!(RetentionStatus {
            evidence: source.id(),
            retain_until: Timestamp::generate(source),
            retained_for: source.text(),
            retention_expired: any::<bool>(),
            holds: vec(holds, 0..3),
            disposition: Generate::generate(source),
        })
    }
}

/// Any of these variants with fields.
macro_rules! variants {
    ($source:ident: $($name:ident { $($field:ident),+ $(,)? })+) => {
        [$(made!($name { $($field: Generate::generate($source)),+ })),+]
    };
}

/// Any of these variants with one value.
macro_rules! values {
    ($source:ident: $($variant:expr),+ $(,)?) => {
        [$(Generate::generate($source).prop_map($variant).boxed()),+]
    };
}

fn union<T: std::fmt::Debug + 'static>(
    all: impl IntoIterator<Item = BoxedStrategy<T>>,
) -> BoxedStrategy<T> {
    proptest::strategy::Union::new(all).boxed()
}

impl Generate for Command {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        let variants = variants! {
            source:
            InitCluster { origin, policy, production, protocol }
            OpenUpload {
                upload_key, evidence_id, descriptor, profile, chunk_size, placement_group,
                wrapped_key, gateway, recognition,
            }
            Seal { evidence_id, parts, written }
            AbortUpload { evidence_id, reason }
            RegisterNode { node_id, name, endpoint, labels, run, signing_key }
            RegisterDisks { node_id, disks }
            RemoveDisk { disk_id, reason }
            ReleaseDisk { disk_id, reason }
            RevokeNode { identity, reason }
            CreatePlacementGroups { placement_groups, planned_at }
            ReportDamage { disk_id, damage }
            ReportRepair { disk_id, key }
            RecordRejection { caller, call, evidence_id }
            AdoptKey { key_id }
            AdmitLedgerMember { token, name, endpoint }
            RetireLedgerMember { id, reason }
            RestoreLedger { token, source }
        };
        let others = [
            Just(Self::RecordBackup).boxed(),
            (Feed::generate(source), Generate::generate(source))
                .prop_map(|(feed, from)| Self::RecordWatch { feed, from })
                .boxed(),
            RepairCommand::generate(source).prop_map(Self::Repair).boxed(),
            ConfirmReadBack::generate(source).prop_map(Self::ConfirmReadBack).boxed(),
            TokenCommand::generate(source).prop_map(Self::Token).boxed(),
            ViewRequest::generate(source).prop_map(RecordView).boxed(),
            records_commands(source).prop_map(records).boxed(),
        ];
        union(variants.into_iter().chain(others))
    }
}

impl Generate for RepairCommand {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        union(values!(
            source:
            Self::BeginMoves,
            Self::ReportCopied,
            Self::FinishMoves,
            Self::CancelMoves,
            Self::ReportSlot,
            Self::ReportAbsence,
            Self::DrainDisks,
            Self::RemoveNode,
            Self::SetMaintenance,
            Self::UpdateSettings,
        ))
    }
}

impl Generate for TokenCommand {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        union(values!(
            source:
            Self::CreateSignInLink,
            Self::SignIn,
            Self::RenewSession,
            Self::SignOut,
            Self::CreateLink,
            Self::OpenLink,
            Self::RevokeLink,
        ))
    }
}

impl Generate for TokenKind {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        let sign_in_link = Just(Self::SignInLink(SignInLink {})).boxed();
        union(values!(source: Self::Session, Self::Link).into_iter().chain([sign_in_link]))
    }
}

impl Generate for Outcome {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        let values = values!(
            source:
            |record| Self::AlreadySealed(Box::new(record)),
            |record| Self::Sealed(Box::new(record)),
            Self::Aborted,
            |session| Self::ViewRecorded(Box::new(session)),
            Self::MapChanged,
            Self::KeyAdopted,
            Self::LedgerMemberAdmitted,
            Self::LedgerMemberRetired,
            Self::BackupRecorded,
        );
        let others = [
            made!(UploadOpen {
                session: UploadSession::generate(source).prop_map(Box::new),
                wrapped_key: Generate::generate(source),
                has_quota: Generate::generate(source),
            }),
            Just(Self::Maintained).boxed(),
            Just(Self::Initialised).boxed(),
            Just(Self::DamageNoted).boxed(),
            Just(Self::TokenSaved).boxed(),
            made!(RecordsChanged {
                log_index: LogIndex::generate(source),
                record: Option::<Revision>::generate(source).prop_map(|it| it.map(Box::new)),
            }),
        ];
        union(values.into_iter().chain(others))
    }
}

impl Generate for Query {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        let values = values!(
            source:
            Self::Evidence,
            Self::EvidenceSummary,
            Self::Upload,
            Self::ShardPolicy,
            Self::GroupItems,
            |with_usage| Self::RepairCounts { with_usage },
            Self::ListEvidence,
            Self::Entries,
            Self::ProveInclusion,
            Self::ProveConsistency,
            |newer_than| Self::ClusterMap { newer_than },
            Self::ListDamage,
            Self::Token,
            Self::Permissions,
            Self::Records,
        );
        let others = [
            Self::Cluster,
            Self::Checkpoint,
            Self::LedgerMembers,
            Self::Links,
            Self::Maintenance,
            Self::SignOn,
        ];
        let plain = union(values.into_iter().chain(others.map(|it| Just(it).boxed())));
        let by = |(reader, query)| Self::By { reader, query: Box::new(query) };
        prop_oneof![4 => plain.clone(), 1 => (Actor::generate(source), plain).prop_map(by)].boxed()
    }
}

impl Generate for QueryResponse {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        union(values!(
            source:
            Self::Cluster,
            |record: Option<EvidenceRecord>| Self::Evidence(record.map(Box::new)),
            |evidence: Option<EvidenceSummary>| Self::EvidenceSummary(evidence.map(Box::new)),
            |session: Option<UploadSession>| Self::Upload(session.map(Box::new)),
            Self::List,
            Self::Checkpoint,
            Self::Entries,
            |proof: Option<InclusionProof>| Self::Inclusion(proof.map(Box::new)),
            Self::Consistency,
            |map: Option<ClusterMap>| Self::ClusterMap(map.map(Box::new)),
            Self::Damage,
            |access| Self::Token(Box::new(access)),
            Self::Links,
            Self::Permissions,
            Self::LedgerMembers,
            |response| Self::Records(Box::new(response)),
        ))
    }
}

impl Generate for RecordsQuery {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        union(values!(
            source:
            Self::Record,
            Self::History,
            Self::List,
            Self::RetentionStatus,
            Self::Case,
            Self::Clock,
            Self::DestructionRecord,
        ))
    }
}

impl Generate for RecordsResponse {
    fn generate(source: &Source) -> BoxedStrategy<Self> {
        union(values!(
            source:
            Self::Records,
            Self::RetentionStatus,
            Self::Case,
            Self::Clock,
            Self::DestructionRecord,
        ))
    }
}
