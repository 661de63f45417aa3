//! Two agencies with departments and people of every role, and commands on their records.

use std::ops::{Deref, DerefMut};

use custos_core::{
    Actor, CustodyEntry, CustodyEvent, Descriptor, EvidenceId, EvidenceKind, EvidenceRecord,
    LogIndex, ParameterKey, Rejection, Role, Stage, Timestamp,
    records::{
        ApproveDisposition, ApproveGrant, ArchiveCase, AssignEvidence, CancelDisposition, Case,
        CaseType, ChangeCaseStage, Classification, ClassifyCase, ClassifyEvidence, ClockQuery,
        ClockState, CloseCase, CompleteDestruction, ConfirmClock, CreateCase, CreateDisposition,
        CreateGrant, CreateHold, CreateMediaCopy, CreateNote, CreateRelation, DenyGrant,
        Disposition, EvidenceFilter, EvidenceMetadata, ExecuteDisposition, ExtendRetention, Grant,
        GrantScope, HistoryPage, Hold, HoldReason, OrgUnit, Party, Person, Record, RecordKind,
        RecordName, Recorder, RecordsCommand, RecordsPolicy, RelationKind, ReleaseHold, ReopenCase,
        RetentionStatus, Revision, RevokeGrant, Station, UpdateCase, UpdateEvidence, UpdateOrgUnit,
        UpdatePerson, UpdatePolicy, UpdateRecorder, UpdateStation,
    },
};
use custos_ledger::{Command, GetRetentionStatus, MemoryKv, Outcome, ViewRequest};

use crate::world::{
    World, ask, complete, developer, id, open, other_station, parts, records_of, station,
};

/// First bytes of the keys of the custody log.
const LOG: [u8; 7] = [0x03, 0x30, 0x31, 0x32, 0x33, 0x34, 0x35];
pub(crate) const HOUR_MS: i64 = 3_600_000;
pub(crate) const DAY_MS: i64 = 24 * HOUR_MS;

macro_rules! people {
    ($(
        $principal:ident: $name:literal $role:ident of $org_unit:literal, $number:expr,
        $clearance:ident;
    )+) => {
        $(pub(crate) fn $principal() -> Actor {
            Actor { name: $name.to_owned(), role: Role::$role, fingerprint: [1; 32] }
        })+

        /// All registered persons.
        pub(crate) fn people() -> Vec<Person> {
            vec![$(Person {
                id: $name.to_owned(),
                title: None,
                role: Role::$role,
                org_unit: $org_unit.to_owned(),
                certificate_no: Option::<&str>::map($number, str::to_owned),
                clearance: Classification::$clearance,
                active: true,
            }),+]
        }
    };
}

people!(
    administrator: "qian.bo" Administrator of "city", None, Ordinary;
    auditor: "he.ping" Auditor of "city", None, StateSecret;
    second_auditor: "gao.yi" Auditor of "city", None, StateSecret;
    custodian: "li.na" Custodian of "market", None, TradeSecret;
    head: "wang.wei" UnitHead of "market", None, StateSecret;
    second_head: "zhao.min" UnitHead of "market", None, TradeSecret;
    officer: "chen.jie" Officer of "market", Some("310115-0001"), Privacy;
    second_officer: "liu.yang" Officer of "market", Some("310115-0002"), Privacy;
    auxiliary: "wu.gang" Auxiliary of "market", None, Ordinary;
    reviewer: "zhou.yan" Reviewer of "market", None, TradeSecret;
    east_custodian: "sun.li" Custodian of "market-east", None, TradeSecret;
    east_officer: "xu.fei" Officer of "market-east", Some("310115-0004"), Ordinary;
    traffic_custodian: "zheng.hua" Custodian of "traffic", None, TradeSecret;
    traffic_head: "feng.lei" UnitHead of "traffic", None, StateSecret;
    traffic_officer: "sun.hao" Officer of "traffic", Some("310115-0003"), Privacy;
    harbour_custodian: "ma.long" Custodian of "quay", None, StateSecret;
    harbour_head: "tang.xin" UnitHead of "quay", None, StateSecret;
    harbour_officer: "deng.chao" Officer of "quay", Some("410000-0001"), StateSecret;
    harbour_auditor: "han.mei" Auditor of "harbour", None, StateSecret;
    harbour_administrator: "cao.jun" Administrator of "harbour", None, Ordinary;
);

pub(crate) fn playback() -> Actor {
    Actor { name: "playback-1".to_owned(), role: Role::Playback, fingerprint: [2; 32] }
}

/// Units and their parents. The agencies are `city` and `harbour`.
pub(crate) const UNITS: [(&str, Option<&str>); 6] = [
    ("city", None),
    ("market", Some("city")),
    ("market-east", Some("market")),
    ("traffic", Some("city")),
    ("harbour", None),
    ("quay", Some("harbour")),
];

pub(crate) const RECORDER: &str = "BWC-0042";

pub(crate) struct Agency {
    world: World,
    /// Number of the next evidence item.
    next: u8,
}

impl Deref for Agency {
    type Target = World;

    fn deref(&self) -> &World {
        &self.world
    }
}

impl DerefMut for Agency {
    fn deref_mut(&mut self) -> &mut World {
        &mut self.world
    }
}

impl Agency {
    /// Registers all units and persons, and one station and one recorder of the market.
    pub(crate) fn new() -> Self {
        Self::in_world(World::begun())
    }

    pub(crate) fn in_world(world: World) -> Self {
        let mut agency = Self { world, next: 1 };
        for (id, parent) in UNITS {
            agency.done(&developer(), UpdateOrgUnit { org_unit: org_unit(id, parent) });
        }
        for person in people() {
            agency.done(&developer(), UpdatePerson { person });
        }
        agency.done(&administrator(), UpdateStation { station: station_of("market") });
        agency.done(&administrator(), UpdateRecorder { recorder: recorder_of("market") });
        agency
    }

    /// Applies a command that must be accepted. The model checks what such a command stores.
    pub(crate) fn done(&mut self, actor: &Actor, command: impl Into<RecordsCommand>) -> Revision {
        self.done_command(actor, records(command))
    }

    /// Applies a command that must be accepted, with the revision that it expects.
    pub(crate) fn done_command(&mut self, actor: &Actor, command: Command) -> Revision {
        match self.execute(actor, command) {
            Ok(Outcome::RecordsChanged { record: Some(saved), .. }) => *saved,
            other => panic!("{other:?}"),
        }
    }

    /// Applies a command that must be rejected, and checks that the ledger stores only one custody
    /// entry about it, and nothing about a rejected upload.
    pub(crate) fn rejection(&mut self, actor: &Actor, command: Command) -> Rejection {
        let before = without_log(&self.kv);
        let size = self.checkpoint().size;
        let is_upload = matches!(command, Command::OpenUpload { .. });
        let rejection = self.execute(actor, command).expect_err("must be rejected");
        assert_eq!(without_log(&self.kv), before, "a rejected command changes no record");
        assert_eq!(self.checkpoint().size, size + u64::from(!is_upload));
        if is_upload {
            return rejection;
        }
        let entry = self.entry(LogIndex(size));
        let name = format!("{} ({})", actor.name, actor.role);
        assert_eq!((entry.action, entry.time), (CustodyEvent::Rejected, self.now));
        assert_eq!(entry.actor.as_deref(), Some(&*name));
        let [(ParameterKey::Command, _), why @ ..] = &entry.parameters.0[..] else {
            panic!("{entry:?}")
        };
        let code = (ParameterKey::Code, rejection.code.name().to_owned());
        assert_eq!(why, [code, (ParameterKey::Rule, rejection.rule.name().to_owned())]);
        rejection
    }

    pub(crate) fn entry(&self, index: LogIndex) -> CustodyEntry {
        self.entries(index, 1, None, None).0.pop().expect("the entry exists")
    }

    /// Entries about one record, such as `case/C-1`.
    pub(crate) fn entries_of(&self, path: &str) -> Vec<CustodyEntry> {
        self.entries(LogIndex(0), 1000, None, Some(path)).0
    }

    pub(crate) fn record(&self, kind: RecordKind, id: &str) -> Option<Revision> {
        ask(&self.kv, RecordName { kind, id: id.to_owned() })
    }

    pub(crate) fn history(&self, kind: RecordKind, id: &str) -> Vec<Revision> {
        ask(&self.kv, HistoryPage { kind, id: id.to_owned(), after: 0, limit: 1000 }).items
    }

    pub(crate) fn retention_status(&self, evidence: EvidenceId) -> RetentionStatus {
        ask(&self.kv, GetRetentionStatus(evidence))
    }

    pub(crate) fn clock(&self) -> ClockState {
        ask(&self.kv, ClockQuery { limit: 0 })
    }

    pub(crate) fn case(&self, id: &str) -> Case {
        case_of(self.record(RecordKind::Case, id).expect("the case exists"))
    }

    pub(crate) fn metadata(&self, evidence: EvidenceId) -> EvidenceMetadata {
        let found = self.record(RecordKind::Evidence, &evidence.to_string());
        metadata_of(found.expect("the evidence is sealed"))
    }

    pub(crate) fn grant(&self, id: &str) -> Grant {
        grant_of(self.record(RecordKind::Grant, id).expect("the grant exists"))
    }

    /// Current policy and its revision.
    pub(crate) fn policy(&self) -> (RecordsPolicy, u32) {
        let found = self.record(RecordKind::Policy, RecordsPolicy::ID).expect("always exists");
        match found.record {
            Record::Policy(policy) => (policy, found.version),
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn update_policy(&mut self, change: impl FnOnce(&mut RecordsPolicy)) -> Revision {
        let (mut policy, revision) = self.policy();
        change(&mut policy);
        self.done_command(&administrator(), expecting(revision, UpdatePolicy { policy }))
    }

    /// Moves cluster time and has two persons confirm it, so that compliance time follows.
    pub(crate) fn pass_days(&mut self, days: u32) {
        let later = self.now.plus_days(days);
        self.move_clock(later);
        self.confirm_clock(&auditor()).expect("confirmed");
        self.confirm_clock(&administrator()).expect("confirmed");
    }

    /// Moves cluster time without a confirmation.
    pub(crate) fn move_clock(&mut self, to: Timestamp) {
        self.execute_at(to, &Actor::system(), Command::AdvanceClock).expect("advanced");
    }

    pub(crate) fn confirm_clock(&mut self, actor: &Actor) -> Result<Outcome, Rejection> {
        self.execute(actor, records(confirm()))
    }

    /// Applies a command with exactly this time stamp.
    pub(crate) fn execute_at(
        &mut self,
        time: Timestamp,
        actor: &Actor,
        command: Command,
    ) -> Result<Outcome, Rejection> {
        self.now = time;
        let envelope = self.envelope(actor, command);
        self.apply(&envelope)
    }

    /// Creates a penalty case of the market with two certified officers.
    pub(crate) fn create_case(&mut self, id: &str) -> Case {
        case_of(self.done(&officer(), new_case(id)))
    }

    /// Moves a case forward through all stages up to `stage`.
    pub(crate) fn move_to(&mut self, case: &str, stage: Stage) {
        let from = self.case(case).stage;
        for stage in Stage::ALL.iter().filter(|it| **it > from && **it <= stage) {
            self.done(&officer(), change_case_stage(case, *stage));
        }
    }

    pub(crate) fn close_case(&mut self, case: &str) -> Case {
        case_of(self.done(&officer(), close(case)))
    }

    /// Closes and archives a case although it is incomplete.
    pub(crate) fn archive_case(&mut self, case: &str) {
        self.close_case(case);
        self.done(&custodian(), archive(case, Some("settled on the spot")));
    }

    /// Returns the number of the next evidence item and the command that opens its upload.
    pub(crate) fn next_upload(&mut self, descriptor: Descriptor) -> (u8, Command) {
        let number = self.next;
        self.next += 1;
        (number, open(number, descriptor))
    }

    /// Opens and seals the next evidence item.
    pub(crate) fn put(&mut self, actor: &Actor, descriptor: Descriptor) -> EvidenceRecord {
        let number = self.next;
        self.next += 1;
        self.sealed(actor, number, descriptor)
    }

    /// Seals a video of the investigation of a case.
    pub(crate) fn sealed_in_case(&mut self, case: &str) -> EvidenceRecord {
        self.put(&station(), descriptor_of(case, Stage::Investigation))
    }

    /// Seals a photo of the market without a case.
    pub(crate) fn unassigned(&mut self) -> EvidenceRecord {
        self.put(&station(), Descriptor::of_kind(EvidenceKind::Photo))
    }

    /// Seals a photo that belongs to no unit.
    pub(crate) fn unowned(&mut self) -> EvidenceRecord {
        self.put(&other_station(), Descriptor::of_kind(EvidenceKind::Photo))
    }

    pub(crate) fn create_hold(
        &mut self,
        actor: &Actor,
        reason: HoldReason,
        target: EvidenceFilter,
    ) -> Hold {
        hold_of(self.done(actor, new_hold(reason, target)))
    }

    /// Creates and approves a grant for the longest time of the policy.
    pub(crate) fn granted(
        &mut self,
        actor: &Actor,
        evidence: EvidenceId,
        scope: GrantScope,
    ) -> Grant {
        let grant = grant_of(self.done(actor, CreateGrant { scope, ..application(evidence) }));
        grant_of(self.done(&head(), approval(&grant.id)))
    }

    /// Creates a disposition of the market.
    pub(crate) fn proposed(&mut self, evidence: &[EvidenceId]) -> Disposition {
        disposition_of(self.done(&custodian(), proposal(evidence)))
    }

    /// Creates a disposition with both approvals.
    pub(crate) fn approved(&mut self, evidence: &[EvidenceId]) -> Disposition {
        let id = self.proposed(evidence).id;
        self.done(&head(), agreement(&id));
        disposition_of(self.done(&auditor(), agreement(&id)))
    }

    /// Creates a disposition and executes it after its grace period.
    pub(crate) fn executed(&mut self, evidence: &[EvidenceId]) -> Disposition {
        let id = self.approved(evidence).id;
        self.pass_days(8);
        disposition_of(self.done(&Actor::system(), execute(&id)))
    }

    /// Destroys evidence through a disposition.
    pub(crate) fn destroyed(&mut self, evidence: &[EvidenceId]) {
        let id = self.executed(evidence).id;
        for evidence in evidence {
            self.done(&Actor::system(), disposal(&id, *evidence));
        }
    }

    /// Seals photos of a new case and waits until their retention has expired.
    pub(crate) fn expired(&mut self, case: &str, count: usize) -> Vec<EvidenceId> {
        self.create_case(case);
        let ids = (0..count).map(|_| self.put(&station(), photo(case)).evidence_id).collect();
        self.pass_days(366);
        ids
    }
}

/// State without the custody log, the clock and the remembered requests.
pub(crate) fn without_log(kv: &MemoryKv) -> MemoryKv {
    let mut records = records_of(kv);
    records.retain(|key, _| !LOG.contains(&key[0]));
    records
}

pub(crate) fn plus(at: Timestamp, ms: i64) -> Timestamp {
    Timestamp::from_millis(at.as_millis() + ms)
}

pub(crate) fn records(command: impl Into<RecordsCommand>) -> Command {
    Command::Records { command: Box::new(command.into()), expected_revision: None }
}

/// A command that expects a revision of the record that it changes.
pub(crate) fn expecting(revision: u32, command: impl Into<RecordsCommand>) -> Command {
    Command::Records { command: Box::new(command.into()), expected_revision: Some(revision) }
}

pub(crate) fn org_unit(id: &str, parent: Option<&str>) -> OrgUnit {
    OrgUnit {
        id: id.to_owned(),
        title: format!("Office of {id}"),
        parent: parent.map(str::to_owned),
        active: true,
    }
}

/// Register entry of a person.
pub(crate) fn person(actor: &Actor) -> Person {
    people().into_iter().find(|person| person.id == actor.name).expect("a registered person")
}

/// An officer who is not registered yet.
pub(crate) fn newcomer() -> Person {
    let certificate_no = Some("310115-0099".to_owned());
    Person { id: "new.comer".to_owned(), certificate_no, ..person(&officer()) }
}

pub(crate) fn station_of(org_unit: &str) -> Station {
    Station { id: station().name, org_unit: org_unit.to_owned(), active: true }
}

pub(crate) fn recorder_of(org_unit: &str) -> Recorder {
    Recorder {
        id: RECORDER.to_owned(),
        model: Some("DSJ-9".to_owned()),
        org_unit: org_unit.to_owned(),
        signing_key: Some("0f".repeat(32)),
        issued_to: Some(officer().name),
        active: true,
    }
}

pub(crate) fn confirm() -> ConfirmClock {
    ConfirmClock { reason: "by radio clock".to_owned() }
}

pub(crate) fn new_case(id: &str) -> CreateCase {
    CreateCase {
        case: id.to_owned(),
        case_type: CaseType::Penalty,
        org_unit: "market".to_owned(),
        title: Some("Stall on the pavement".to_owned()),
        location: Some("Century Avenue 100".to_owned()),
        officers: vec!["310115-0001".to_owned(), "310115-0002".to_owned()],
        parties: Vec::new(),
        custodian: custodian().name,
        classification: Classification::Ordinary,
    }
}

/// Case `Q-1` of the other agency.
pub(crate) fn harbour_case() -> CreateCase {
    let custodian = harbour_custodian().name;
    CreateCase { org_unit: "quay".to_owned(), officers: vec![], custodian, ..new_case("Q-1") }
}

pub(crate) fn party(name: &str) -> Party {
    Party { name: name.to_owned(), role: "respondent".to_owned() }
}

pub(crate) fn update(case: &str) -> UpdateCase {
    UpdateCase {
        case: case.to_owned(),
        title: None,
        location: None,
        custodian: None,
        add_officers: Vec::new(),
        remove_officers: Vec::new(),
        add_parties: Vec::new(),
        reason: "found out since".to_owned(),
    }
}

pub(crate) fn change_case_stage(case: &str, stage: Stage) -> ChangeCaseStage {
    ChangeCaseStage { case: case.to_owned(), stage, reason: None }
}

pub(crate) fn close(case: &str) -> CloseCase {
    CloseCase { case: case.to_owned(), reason: "fined".to_owned() }
}

pub(crate) fn archive(case: &str, override_reason: Option<&str>) -> ArchiveCase {
    ArchiveCase { case: case.to_owned(), override_reason: override_reason.map(str::to_owned) }
}

pub(crate) fn reopen(case: &str, stage: Stage) -> ReopenCase {
    ReopenCase { case: case.to_owned(), stage, reason: "a new witness".to_owned() }
}

pub(crate) fn classify_case(case: &str, to: Classification) -> ClassifyCase {
    ClassifyCase { case: case.to_owned(), classification: to, reason: "a minor is seen".to_owned() }
}

/// Describes a video with all fields of rule R4.
pub(crate) fn descriptor_of(case: &str, stage: Stage) -> Descriptor {
    Descriptor { case: Some(case.to_owned()), stage: Some(stage), ..complete() }
}

pub(crate) fn photo(case: &str) -> Descriptor {
    Descriptor { kind: EvidenceKind::Photo, ..descriptor_of(case, Stage::Investigation) }
}

pub(crate) fn assign(evidence: EvidenceId, case: &str, stage: Stage) -> AssignEvidence {
    AssignEvidence { evidence, case: case.to_owned(), stage, reason: None }
}

/// Assigns evidence that already has a case.
pub(crate) fn reassign(evidence: EvidenceId, case: &str, stage: Stage) -> AssignEvidence {
    let reason = Some("the other stall".to_owned());
    AssignEvidence { reason, ..assign(evidence, case, stage) }
}

pub(crate) fn note(evidence: EvidenceId, text: &str) -> CreateNote {
    CreateNote { evidence, text: text.to_owned(), supersedes: None, position_ms: None }
}

pub(crate) fn describe(evidence: EvidenceId, descriptor: Descriptor) -> UpdateEvidence {
    UpdateEvidence { evidence, descriptor, reason: "the street was misspelt".to_owned() }
}

pub(crate) fn relate(evidence: EvidenceId, to: EvidenceId) -> CreateRelation {
    CreateRelation { evidence, kind: RelationKind::SameRecording, related_evidence: to }
}

pub(crate) fn classify(evidence: EvidenceId, to: Classification) -> ClassifyEvidence {
    ClassifyEvidence { evidence, classification: to, reason: "a minor is seen".to_owned() }
}

pub(crate) fn extend(evidence: EvidenceId, until: Timestamp) -> ExtendRetention {
    ExtendRetention { evidence, until, reason: "a suit is likely".to_owned() }
}

pub(crate) fn copy(evidence: EvidenceId) -> CreateMediaCopy {
    CreateMediaCopy {
        evidence,
        package: None,
        blake3: parts(1000).blake3,
        medium: "disc 2026-014".to_owned(),
        location: "safe 2".to_owned(),
        reason: "for the court".to_owned(),
    }
}

/// One command of each kind that changes evidence: assign, note, describe, relate, classify, extend
/// and copy.
pub(crate) fn actions(evidence: EvidenceId, other: EvidenceId) -> Vec<RecordsCommand> {
    vec![
        assign(evidence, "C-1", Stage::Investigation).into(),
        note(evidence, "seen").into(),
        describe(evidence, complete()).into(),
        relate(evidence, other).into(),
        classify(evidence, Classification::Privacy).into(),
        extend(evidence, Timestamp::from_millis(i64::MAX)).into(),
        copy(evidence).into(),
    ]
}

pub(crate) fn filter() -> EvidenceFilter {
    EvidenceFilter::default()
}

pub(crate) fn of_evidence(evidence: EvidenceId) -> EvidenceFilter {
    EvidenceFilter { evidence: Some(evidence), ..filter() }
}

pub(crate) fn of_case(case: &str) -> EvidenceFilter {
    EvidenceFilter { case: Some(case.to_owned()), ..filter() }
}

pub(crate) fn at_location(location: &str) -> EvidenceFilter {
    EvidenceFilter { location: Some(location.to_owned()), ..filter() }
}

pub(crate) fn new_hold(reason: HoldReason, target: EvidenceFilter) -> CreateHold {
    let text = (reason == HoldReason::Other).then(|| "requested by the court".to_owned());
    CreateHold { reason, text, reference: None, target, review_at: None }
}

pub(crate) fn release(hold: &str) -> ReleaseHold {
    ReleaseHold { hold: hold.to_owned(), reason: "the suit is over".to_owned() }
}

pub(crate) fn application(evidence: EvidenceId) -> CreateGrant {
    CreateGrant {
        clip: None,
        requested_until: None,
        external_party: None,
        scope: GrantScope::View,
        evidence: vec![evidence],
        case: None,
        range: None,
        purpose: "reconsideration".to_owned(),
    }
}

pub(crate) fn application_for_case(case: &str) -> CreateGrant {
    CreateGrant { evidence: vec![], case: Some(case.to_owned()), ..application(id(0)) }
}

pub(crate) fn approval(grant: &str) -> ApproveGrant {
    ApproveGrant {
        grant: grant.to_owned(),
        reason: "needed".to_owned(),
        valid_until: None,
        max_uses: 0,
    }
}

pub(crate) fn denial(grant: &str) -> DenyGrant {
    DenyGrant { grant: grant.to_owned(), reason: "needed".to_owned() }
}

pub(crate) fn revoke(grant: &str) -> RevokeGrant {
    RevokeGrant { grant: grant.to_owned(), reason: "no longer needed".to_owned() }
}

/// Reads all bytes of evidence, without a grant or under one.
pub(crate) fn read(evidence: EvidenceId, scope: GrantScope, grant: Option<&str>) -> Command {
    Command::RecordView(ViewRequest {
        evidence_id: evidence,
        start: 0,
        end: None,
        purpose: Some("case review".to_owned()),
        scope,
        grant: grant.map(str::to_owned),
    })
}

pub(crate) fn proposal(evidence: &[EvidenceId]) -> CreateDisposition {
    CreateDisposition { evidence: evidence.to_vec(), reason: "its time is over".to_owned() }
}

pub(crate) fn agreement(disposition: &str) -> ApproveDisposition {
    let reason = "looked through".to_owned();
    ApproveDisposition { disposition: disposition.to_owned(), reason }
}

pub(crate) fn cancel(disposition: &str) -> CancelDisposition {
    let reason = "a complaint came in".to_owned();
    CancelDisposition { disposition: disposition.to_owned(), reason }
}

pub(crate) fn execute(disposition: &str) -> ExecuteDisposition {
    ExecuteDisposition { disposition: disposition.to_owned() }
}

pub(crate) fn disposal(disposition: &str, evidence: EvidenceId) -> CompleteDestruction {
    CompleteDestruction { disposition: disposition.to_owned(), evidence }
}

macro_rules! unwraps {
    ($($of:ident: $kind:ident($record:ty);)+) => {$(
        pub(crate) fn $of(revision: Revision) -> $record {
            match revision.record {
                Record::$kind(record) => record,
                other => panic!("{other:?}"),
            }
        }
    )+};
}

unwraps!(
    case_of: Case(Case);
    metadata_of: Evidence(EvidenceMetadata);
    hold_of: Hold(Hold);
    grant_of: Grant(Grant);
    disposition_of: Disposition(Disposition);
);
