//! Queries and their responses.

use custos_core::{
    Actor, Checkpoint, ClusterMap, CustodyEntry, DeletionAuthorization, DiskId, Epoch, EvidenceId,
    EvidenceRecord, EvidenceSummary, InclusionProof, LedgerMember, LogIndex, ManifestRoot,
    PlacementGroupId, PlacementGroupRecord, ShardDamage, ShardKey, Timestamp, UploadSession,
    details::{CaseRecording, DescriptorDetails},
    feed::{ChangeBatch, Feed},
    health::Alarm,
    media::Zone,
    records::{
        CaseName, CaseReport, ClockQuery, ClockState, CopyFailure, DestructionRecord, EvidenceName,
        HistoryPage, ListPage, PolicySettings, RecordName, RecordPage, RecordsQuery,
        RecordsResponse, RetentionStatus, Revision, SampleName, SampleReport, SigningContext,
        SigningQuery,
    },
    reference::{CheckReferences, UnknownReference},
    repair::{RepairCounts, SlotSet},
    search::{Search, SearchPage},
    statistics::{CountedPage, GetStatistics, ListCounted, Statistics},
};

use crate::{
    GetCopyFailures, GetSettings, ListApprovalKeys,
    accounts::{AccountPage, GetInvitation, Invited, ListAccounts},
    alarms::GetAlarms,
    audit::{FindEntries, ListReleases},
    derived::{DerivedQuery, DerivedResponse},
    details::{GetCaseRecordings, GetDetails},
    feed::Position,
    filing::{FilingQuery, FilingResponse},
    finding::{FindRecords, FoundRecords},
    inspections::{GetInspections, GetZone, Inspections},
    maintenance::{GetMaintenance, MaintenanceStatus},
    preview::{Preview, PreviewImport},
    proofs::{ProofQuery, ProofResponse},
    sign_on::{GetSignOn, SignOnState},
    staffing::{GetStaffing, Staffing},
    standing::{Consequences, GetConsequences, JudgeGrants, Standing},
    tasks::{ListTasks, TaskPage},
    tokens::{GetPermissions, GetToken, ListLinks, Permission, Token, TokenAccess},
};

/// A query with the type of its response.
pub trait LedgerQuery {
    /// Type of the response.
    type Response;

    /// Converts to the query that is sent.
    fn into_query(self) -> Query;

    /// Extracts the response. Returns `None` for the response to another query.
    fn from_response(response: QueryResponse) -> Option<Self::Response>;
}

macro_rules! ledger_queries {
    ($($query:ty => $variant:ident($response:ty) = $into:expr;)+) => {$(
        impl LedgerQuery for $query {
            type Response = $response;

            fn into_query(self) -> Query {
                let into: fn(Self) -> Query = $into;
                into(self)
            }

            fn from_response(response: QueryResponse) -> Option<Self::Response> {
                match response {
                    QueryResponse::$variant(response) => Some(response),
                    _ => None,
                }
            }
        }
    )+};
}

ledger_queries! {
    GetCluster => Cluster(Option<ClusterInfo>) = |GetCluster| Query::Cluster;
    GetEvidence => Evidence(Option<Box<EvidenceRecord>>) = |it| Query::Evidence(it.0);
    GetEvidenceSummary => EvidenceSummary(Option<Box<EvidenceSummary>>) =
        |it| Query::EvidenceSummary(it.0);
    GetUpload => Upload(Option<Box<UploadSession>>) = |it| Query::Upload(it.0);
    GetShardPolicy => ShardPolicy(ShardPolicy) = |it| Query::ShardPolicy(it.0);
    ListGroupItems => GroupItems(GroupPage) = Query::GroupItems;
    GetRepairCounts => RepairCounts(RepairCounts) =
        |it| Query::RepairCounts { with_usage: it.with_usage };
    ListEvidence => List(EvidencePage) = Query::ListEvidence;
    GetCheckpoint => Checkpoint(Checkpoint) = |GetCheckpoint| Query::Checkpoint;
    ListEntries => Entries(EntryPage) = Query::Entries;
    ProveInclusion => Inclusion(Option<Box<InclusionProof>>) = Query::ProveInclusion;
    ProveConsistency => Consistency(Option<ConsistencyProof>) = Query::ProveConsistency;
    GetClusterMap => ClusterMap(Option<Box<ClusterMap>>) =
        |it| Query::ClusterMap { newer_than: it.newer_than };
    ListDamage => Damage(DamagePage) = Query::ListDamage;
    ListLedgerMembers => LedgerMembers(Vec<LedgerMember>) =
        |ListLedgerMembers| Query::LedgerMembers;
    ListChanges => Changes(ChangeBatch) = Query::Changes;
    Search => Search(SearchPage) = |it| Query::Search(Box::new(it));
    GetStatistics => Statistics(Box<Statistics>) = Query::Statistics;
    ListCounted => Counted(CountedPage) = Query::Counted;
    GetToken => Token(Box<TokenAccess>) = Query::Token;
    GetMaintenance => Maintenance(MaintenanceStatus) = |GetMaintenance| Query::Maintenance;
    GetInspections => Inspections(Vec<Inspections>) = |it| Query::Inspections(it.0);
    GetDetails => Details(Vec<DescriptorDetails>) = |it| Query::Details(it.0);
    GetCaseRecordings => CaseRecordings(Vec<CaseRecording>) = |it| Query::CaseRecordings(it.0);
    FindRecords => Found(FoundRecords) = Query::Find;
    GetZone => Zone(Zone) = |it| Query::Zone(it.0);
    ListApprovalKeys => ApprovalKeys(RecordPage) = |ListApprovalKeys| Query::ApprovalKeys;
    GetSettings => Settings(PolicySettings) = |GetSettings| Query::Settings;
    ListTasks => Tasks(TaskPage) = Query::Tasks;
    GetAlarms => Alarms(Vec<Alarm>) = |it| Query::Alarms(it.now);
    FindEntries => Entries(EntryPage) = Query::FindEntries;
    JudgeGrants => Standings(Vec<Standing>) = Query::Standings;
    GetConsequences => Consequences(Consequences) = Query::Consequences;
    ListReleases => Releases(RecordPage) = |ListReleases| Query::Releases;
    GetStaffing => Staffing(Staffing) = |GetStaffing| Query::Staffing;
    ListAccounts => Accounts(AccountPage) = Query::Accounts;
    GetInvitation => Invitation(Invited) = Query::Invitation;
    GetCopyFailures => CopyFailures(Vec<CopyFailure>) = |it| Query::CopyFailures(it.0);
    GetSignOn => SignOn(Box<SignOnState>) = |GetSignOn| Query::SignOn;
    PreviewImport => Preview(Preview) = Query::Preview;
    ListLinks => Links(Vec<Token>) = |ListLinks| Query::Links;
    GetPermissions => Permissions(Vec<Permission>) = Query::Permissions;
    CheckReferences => References(Vec<UnknownReference>) = Query::References;
    RecordsQuery => Records(Box<RecordsResponse>) = Query::Records;
}

macro_rules! records_queries {
    ($(
        $query:ty => $variant:ident($found:ident) -> $response:ty { $value:expr } = $into:expr;
    )+) => {$(
        impl LedgerQuery for $query {
            type Response = $response;

            fn into_query(self) -> Query {
                let into: fn(Self) -> RecordsQuery = $into;
                Query::Records(into(self))
            }

            fn from_response(response: QueryResponse) -> Option<Self::Response> {
                match RecordsQuery::from_response(response).map(|response| *response) {
                    Some(RecordsResponse::$variant($found)) => Some($value),
                    _ => None,
                }
            }
        }
    )+};
}

records_queries! {
    RecordName => Records(page) -> Option<Revision> { page.items.into_iter().next() } =
        RecordsQuery::Record;
    HistoryPage => Records(page) -> RecordPage { page } = RecordsQuery::History;
    ListPage => Records(page) -> RecordPage { page } = RecordsQuery::List;
    CaseName => Case(report) -> CaseReport { report } = RecordsQuery::Case;
    GetRetentionStatus => RetentionStatus(status) -> RetentionStatus { status } =
        |it| RecordsQuery::RetentionStatus(EvidenceName { evidence: it.0 });
    SampleName => Sample(report) -> SampleReport { *report } = RecordsQuery::Sample;
    SigningQuery => Signing(context) -> SigningContext { context } = RecordsQuery::Signing;
    ClockQuery => Clock(state) -> ClockState { state } = RecordsQuery::Clock;
    GetDestructionRecord => DestructionRecord(record) -> DestructionRecord { record } =
        |it| RecordsQuery::DestructionRecord(EvidenceName { evidence: it.0 });
}

/// A query of an actor, which is checked against the actor's permissions (rules R19, R23).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadAs<Q> {
    /// Actor of the query.
    pub reader: Actor,
    /// The query.
    pub query: Q,
}

impl<Q: LedgerQuery> LedgerQuery for ReadAs<Q> {
    type Response = Q::Response;

    fn into_query(self) -> Query {
        Query::By { reader: self.reader, query: Box::new(self.query.into_query()) }
    }

    fn from_response(response: QueryResponse) -> Option<Q::Response> {
        Q::from_response(response)
    }
}

/// Requests origin and clock of the cluster, or `None` before it is initialized.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetCluster;

/// Requests a sealed evidence item. Only available to the store itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetEvidence(pub EvidenceId);

/// Requests a sealed evidence item as clients see it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetEvidenceSummary(pub EvidenceId);

/// Requests retention and holds of an evidence item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetRetentionStatus(pub EvidenceId);

/// Requests an open upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetUpload(pub EvidenceId);

/// Requests what storage nodes may do with the shards of an evidence item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetShardPolicy(pub EvidenceId);

/// Which shards of an evidence item a storage node may write and delete. It reveals nothing about
/// the content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShardPolicy {
    /// `None` if no shard may be written.
    pub placement_group: Option<PlacementGroupId>,
    /// Retention of new shards.
    pub retain_until: Timestamp,
    /// The manifest that new shards must match, if the evidence is sealed.
    pub manifest: Option<ManifestRoot>,
    /// The only authorization under which shards may be deleted.
    pub deletion: Option<DeletionAuthorization>,
    /// The ledger was restored from a backup and can be out of date.
    pub is_restore_unconfirmed: bool,
    /// Plaintext bytes of a full chunk.
    pub chunk_bytes: usize,
    /// Slots of sealed evidence that their disks have yet to complete.
    pub incomplete: SlotSet,
}

/// Requests the open uploads and the sealed evidence of a placement group, in order of ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListGroupItems {
    /// ID of the placement group.
    pub placement_group: PlacementGroupId,
    /// The page starts after this ID.
    pub after: Option<EvidenceId>,
    /// Items of a page that is not the last, limited to [`PAGE_ITEMS_MAX`](custos_core::limits).
    pub limit: usize,
    /// Only open uploads, and evidence with incomplete slots.
    pub incomplete_only: bool,
}

/// A page of the items of a placement group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupPage {
    /// The placement group at the time of the listing.
    pub group: PlacementGroupRecord,
    /// The items.
    pub items: Vec<GroupItem>,
}

/// An open upload or sealed evidence as storage nodes see it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GroupItem {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
    /// What storage nodes may do with its shards.
    pub policy: ShardPolicy,
}

/// Requests what the ledger counts for repair.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetRepairCounts {
    /// Include the usage, which needs a read for each placement group.
    pub with_usage: bool,
}

/// Requests size and root of the custody log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetCheckpoint;

/// Requests a proof that a checkpoint includes an entry, or `None` if it does not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProveInclusion {
    /// The entry.
    pub index: LogIndex,
    /// Size of the checkpoint; the current one if `None`.
    pub size: Option<u64>,
}

/// Requests a proof that the log of the first `old` entries is a prefix of a later log (RFC
/// 6962 section 2.1.2), or `None` if the log has fewer entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProveConsistency {
    /// Size of the older checkpoint.
    pub old: u64,
    /// Size of the later checkpoint; the current one if `None`.
    pub size: Option<u64>,
}

/// Requests the cluster map, or `None` if it has no newer epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetClusterMap {
    /// The epoch that the caller knows. Epoch 0 is older than any map.
    pub newer_than: Epoch,
}

/// Requests the current and former ledger members, in order of ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListLedgerMembers;

/// Requests the destruction record of an evidence item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetDestructionRecord(pub EvidenceId);

/// Requests sealed evidence, in order of ID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListEvidence {
    /// The page starts after this ID.
    pub after: Option<EvidenceId>,
    /// Most items of the page, limited to [`PAGE_ITEMS_MAX`](custos_core::limits); 0 for
    /// [`PAGE_ITEMS_DEFAULT`](custos_core::limits).
    pub limit: usize,
    /// Only evidence of this case.
    pub case: Option<String>,
    /// Only segments of this recording.
    pub recording: Option<String>,
}

/// Requests the next batch of a change feed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListChanges {
    /// The watched records.
    pub feed: Feed,
    /// `None` starts with a list.
    pub position: Option<Position>,
}

/// A page of sealed evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EvidencePage {
    /// Evidence as clients see it.
    pub items: Vec<EvidenceSummary>,
    /// `after` of the next page, if there can be one. Large records can end a page early.
    pub resume_after: Option<EvidenceId>,
}

/// Requests entries of the custody log, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListEntries {
    /// First entry.
    pub from: LogIndex,
    /// As in [`ListEvidence`].
    pub limit: usize,
    /// Only entries about this evidence item.
    pub evidence_id: Option<EvidenceId>,
    /// Only entries about this record, given as kind and ID: `case/C-2026-17`.
    pub record: Option<String>,
}

/// A page of the custody log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EntryPage {
    /// Entries.
    pub items: Vec<CustodyEntry>,
    /// `from` of the next page, if there can be one.
    pub next: Option<LogIndex>,
}

/// Requests damaged shards, in order of disk and shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListDamage {
    /// The page starts after this shard.
    pub after: Option<(DiskId, ShardKey)>,
    /// As in [`ListEvidence`].
    pub limit: usize,
}

/// A page of damaged shards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DamagePage {
    /// Damaged shards.
    pub items: Vec<DamageRecord>,
    /// Number of all damaged shards of the cluster.
    pub total: u64,
    /// Whether there is a next page.
    pub more: bool,
}

/// A recorded damaged shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DamageRecord {
    /// Disk ID.
    pub disk_id: DiskId,
    /// The shard and what is wrong with it.
    pub damage: ShardDamage,
    /// Cluster time of the first report.
    pub reported_at: Timestamp,
    /// Entry of the custody log with the report.
    pub log_index: LogIndex,
}

/// A linearizable read of the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Query {
    /// See [`GetCluster`].
    Cluster,
    /// See [`GetEvidence`].
    Evidence(EvidenceId),
    /// See [`GetEvidenceSummary`].
    EvidenceSummary(EvidenceId),
    /// See [`GetUpload`].
    Upload(EvidenceId),
    /// See [`GetShardPolicy`].
    ShardPolicy(EvidenceId),
    /// See [`ListGroupItems`].
    GroupItems(ListGroupItems),
    /// See [`GetRepairCounts`].
    RepairCounts {
        /// Include the usage.
        with_usage: bool,
    },
    /// See [`ListEvidence`].
    ListEvidence(ListEvidence),
    /// See [`GetCheckpoint`].
    Checkpoint,
    /// See [`ListEntries`].
    Entries(ListEntries),
    /// See [`ProveInclusion`].
    ProveInclusion(ProveInclusion),
    /// See [`ProveConsistency`].
    ProveConsistency(ProveConsistency),
    /// A query for signatures, receipts, histories or tiles.
    Proof(ProofQuery),
    /// See [`GetClusterMap`].
    ClusterMap {
        /// The epoch that the caller knows.
        newer_than: Epoch,
    },
    /// See [`ListDamage`].
    ListDamage(ListDamage),
    /// See [`ListLedgerMembers`].
    LedgerMembers,
    /// See [`ListChanges`].
    Changes(ListChanges),
    /// A search. The index of a member answers it, not the state machine.
    Search(Box<Search>),
    /// Figures, which also come from the index.
    Statistics(GetStatistics),
    /// The records behind a figure.
    Counted(ListCounted),
    /// See [`GetToken`].
    Token(GetToken),
    /// See [`GetMaintenance`].
    Maintenance,
    /// See [`ListApprovalKeys`].
    ApprovalKeys,
    /// See [`GetSettings`].
    Settings,
    /// See [`ListTasks`].
    Tasks(ListTasks),
    /// See [`GetAlarms`].
    Alarms(Timestamp),
    /// See [`ListAccounts`].
    Accounts(ListAccounts),
    /// See [`FindEntries`].
    FindEntries(FindEntries),
    /// See [`ListReleases`].
    Releases,
    /// See [`JudgeGrants`].
    Standings(JudgeGrants),
    /// See [`GetConsequences`].
    Consequences(GetConsequences),
    /// See [`GetStaffing`].
    Staffing,
    /// See [`GetInvitation`].
    Invitation(GetInvitation),
    /// See [`GetCopyFailures`].
    CopyFailures(Vec<String>),
    /// See [`GetSignOn`].
    SignOn,
    /// See [`ListLinks`].
    Links,
    /// See [`GetInspections`].
    Inspections(Vec<EvidenceId>),
    /// See [`GetDetails`].
    Details(Vec<EvidenceId>),
    /// See [`GetCaseRecordings`].
    CaseRecordings(String),
    /// See [`FindRecords`].
    Find(FindRecords),
    /// See [`GetZone`].
    Zone(RecordName),
    /// A query about filing or stations. Needs protocol 2.
    Filing(FilingQuery),
    /// A query about derived files or their jobs. Needs protocol 2.
    Derived(DerivedQuery),
    /// See [`GetPermissions`].
    Permissions(GetPermissions),
    /// See [`CheckReferences`]. Needs protocol 2.
    References(CheckReferences),
    /// See [`PreviewImport`].
    Preview(PreviewImport),
    /// A query on records.
    Records(RecordsQuery),
    /// See [`ReadAs`]. Data that the reader may not read is rejected, or left out of pages and
    /// entries.
    By {
        /// Actor of the query.
        reader: Actor,
        /// Any other query except [`Evidence`](Self::Evidence) and [`Upload`](Self::Upload).
        query: Box<Query>,
    },
}

/// The response to a [`Query`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum QueryResponse {
    /// For [`Query::Cluster`].
    Cluster(Option<ClusterInfo>),
    /// For [`Query::Evidence`].
    Evidence(Option<Box<EvidenceRecord>>),
    /// For [`Query::EvidenceSummary`].
    EvidenceSummary(Option<Box<EvidenceSummary>>),
    /// For [`Query::Upload`].
    Upload(Option<Box<UploadSession>>),
    /// For [`Query::ShardPolicy`].
    ShardPolicy(ShardPolicy),
    /// For [`Query::GroupItems`].
    GroupItems(GroupPage),
    /// For [`Query::RepairCounts`].
    RepairCounts(RepairCounts),
    /// For [`Query::ListEvidence`].
    List(EvidencePage),
    /// For [`Query::Checkpoint`].
    Checkpoint(Checkpoint),
    /// For [`Query::Entries`].
    Entries(EntryPage),
    /// For [`Query::ProveInclusion`].
    Inclusion(Option<Box<InclusionProof>>),
    /// For [`Query::ProveConsistency`].
    Consistency(Option<ConsistencyProof>),
    /// For [`Query::Proof`].
    Proof(ProofResponse),
    /// For [`Query::ClusterMap`].
    ClusterMap(Option<Box<ClusterMap>>),
    /// For [`Query::ListDamage`].
    Damage(DamagePage),
    /// For [`Query::LedgerMembers`].
    LedgerMembers(Vec<LedgerMember>),
    /// For [`Query::Changes`].
    Changes(ChangeBatch),
    /// For [`Query::Search`].
    Search(SearchPage),
    /// For [`Query::Statistics`].
    Statistics(Box<Statistics>),
    /// For [`Query::Counted`].
    Counted(CountedPage),
    /// For [`Query::Token`].
    Token(Box<TokenAccess>),
    /// For [`Query::Maintenance`].
    Maintenance(MaintenanceStatus),
    /// For [`Query::ApprovalKeys`].
    ApprovalKeys(RecordPage),
    /// For [`Query::Settings`].
    Settings(PolicySettings),
    /// For [`Query::Tasks`].
    Tasks(TaskPage),
    /// For [`Query::Alarms`].
    Alarms(Vec<Alarm>),
    /// For [`Query::Accounts`].
    Accounts(AccountPage),
    /// For [`Query::Releases`].
    Releases(RecordPage),
    /// For [`Query::Standings`].
    Standings(Vec<Standing>),
    /// For [`Query::Consequences`].
    Consequences(Consequences),
    /// For [`Query::Staffing`].
    Staffing(Staffing),
    /// For [`Query::Invitation`].
    Invitation(Invited),
    /// For [`Query::CopyFailures`].
    CopyFailures(Vec<CopyFailure>),
    /// For [`Query::SignOn`].
    SignOn(Box<SignOnState>),
    /// For [`Query::Preview`].
    Preview(Preview),
    /// For [`Query::Links`].
    Links(Vec<Token>),
    /// For [`Query::Inspections`].
    Inspections(Vec<Inspections>),
    /// For [`Query::Details`].
    Details(Vec<DescriptorDetails>),
    /// For [`Query::CaseRecordings`].
    CaseRecordings(Vec<CaseRecording>),
    /// For [`Query::Find`].
    Found(FoundRecords),
    /// For [`Query::Zone`].
    Zone(Zone),
    /// For [`Query::Filing`].
    Filing(FilingResponse),
    /// For [`Query::Derived`].
    Derived(Box<DerivedResponse>),
    /// For [`Query::Permissions`].
    Permissions(Vec<Permission>),
    /// For [`Query::References`].
    References(Vec<UnknownReference>),
    /// For [`Query::Records`]. The response for a nonexistent record is an empty page.
    Records(Box<RecordsResponse>),
}

/// Origin and clock of the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterInfo {
    /// Origin line of the custody log.
    pub origin: String,
    /// Cluster time, and what two persons must confirm.
    pub clock: ClockState,
    /// The entries of the custody log whose times are doubtful.
    pub doubtful_entries: Vec<custos_core::records::DoubtfulEntries>,
    /// The version of the protocols that all servers use (ADR 31).
    pub protocol: u32,
}

/// Proof that one log is a prefix of another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsistencyProof {
    /// Size of the older log.
    pub old: u64,
    /// Hashes in the order of RFC 6962.
    pub path: Vec<[u8; 32]>,
    /// The later checkpoint.
    pub checkpoint: Checkpoint,
}
