//! Persisted bytes of the records rules: each command, kind of record, index and custody entry.

use std::collections::BTreeSet;

use custos_core::{
    Actor, Descriptor, EvidenceKind, Role, Rule, Stage, Timestamp,
    records::*,
    statistics::{Dimension, Selector, StatisticsFilter},
};
use custos_ledger::{Command, Envelope, ViewRequest};
use data_encoding::HEXLOWER;

use crate::{
    agency::{expecting, records},
    golden::{check, leaves, line, root},
    world::{START_MS, World, complete, developer, id, open, parts, seal, station},
};

const DAY_MS: i64 = 86_400_000;

/// A command of the developer.
fn dev(command: impl Into<RecordsCommand>) -> (Actor, Command) {
    (developer(), records(command))
}

fn auditor() -> Actor {
    Actor { name: "he.ping".to_owned(), role: Role::Auditor, fingerprint: [3; 32] }
}

fn head() -> Actor {
    Actor { name: "wang.wei".to_owned(), role: Role::UnitHead, fingerprint: [4; 32] }
}

fn person(id: &str, role: Role, certificate_no: Option<&str>) -> UpdatePerson {
    UpdatePerson {
        person: Person {
            id: id.to_owned(),
            title: Some("Inspector".to_owned()),
            role,
            org_unit: "market".to_owned(),
            certificate_no: certificate_no.map(str::to_owned),
            clearance: Classification::StateSecret,
            active: true,
        },
    }
}

fn org_unit(id: &str, parent: Option<&str>) -> UpdateOrgUnit {
    let org_unit = OrgUnit {
        id: id.to_owned(),
        title: "市场科".to_owned(),
        parent: parent.map(str::to_owned),
        active: true,
    };
    UpdateOrgUnit { org_unit }
}

fn case(id: &str) -> CreateCase {
    CreateCase {
        case: id.to_owned(),
        case_type: CaseType::Penalty,
        org_unit: "market".to_owned(),
        title: Some("Stall".to_owned()),
        location: Some("Century Avenue 100".to_owned()),
        officers: vec!["310115-0001".to_owned(), "310115-0002".to_owned()],
        parties: vec![Party { name: "张三".to_owned(), role: "respondent".to_owned() }],
        custodian: "li.na".to_owned(),
        classification: Classification::Ordinary,
    }
}

fn hold(target: EvidenceFilter) -> CreateHold {
    CreateHold {
        reason: HoldReason::Attack,
        text: Some("a bottle".to_owned()),
        reference: Some("2026/117".to_owned()),
        target,
        review_at: None,
    }
}

fn registers() -> Vec<(Actor, Command)> {
    let recorder = Recorder {
        id: "BWC-0042".to_owned(),
        model: Some("DSJ-9".to_owned()),
        org_unit: "market".to_owned(),
        signing_key: Some("0f".repeat(32)),
        issued_to: Some("chen.jie".to_owned()),
        active: true,
    };
    let station =
        Station { id: "station-7".to_owned(), org_unit: "market".to_owned(), active: true };
    let policy = custos_core::records::RecordsPolicy::standard();
    vec![
        dev(org_unit("city", None)),
        dev(org_unit("market", Some("city"))),
        dev(org_unit("market", Some("city"))),
        dev(person("li.na", Role::Custodian, None)),
        dev(person("chen.jie", Role::Officer, Some("310115-0001"))),
        dev(person("liu.yang", Role::Officer, Some("310115-0002"))),
        dev(person("wang.wei", Role::UnitHead, None)),
        dev(person("he.ping", Role::Auditor, None)),
        dev(UpdateRecorder { recorder }),
        dev(UpdateStation { station }),
        (developer(), expecting(1, UpdatePolicy { policy })),
    ]
}

fn cases() -> Vec<(Actor, Command)> {
    let c1 = || "C-1".to_owned();
    let reason = || "a reason".to_owned();
    let update = UpdateCase {
        case: c1(),
        title: Some("Cart".to_owned()),
        location: None,
        custodian: None,
        add_officers: vec![],
        remove_officers: vec!["310115-0002".to_owned()],
        add_parties: vec![Party { name: "李四".to_owned(), role: "witness".to_owned() }],
        reason: reason(),
    };
    let join = UpdateCase {
        add_officers: vec!["310115-0002".to_owned()],
        remove_officers: vec![],
        add_parties: vec![],
        title: None,
        ..update.clone()
    };
    let classify =
        |classification| ClassifyCase { case: "C-2".to_owned(), classification, reason: reason() };
    let back = ChangeCaseStage { case: c1(), stage: Stage::Initiation, reason: Some(reason()) };
    let stage = Stage::Investigation;
    vec![
        dev(case("C-1")),
        dev(case("C-2")),
        dev(update),
        dev(join),
        dev(ChangeCaseStage { case: c1(), stage, reason: None }),
        dev(back),
        dev(CloseCase { case: c1(), reason: reason() }),
        dev(ArchiveCase { case: c1(), override_reason: Some(reason()) }),
        dev(ReopenCase { case: c1(), stage: Stage::Review, reason: reason() }),
        dev(CloseCase { case: c1(), reason: reason() }),
        dev(classify(Classification::Privacy)),
        dev(classify(Classification::Ordinary)),
    ]
}

fn evidence() -> Vec<(Actor, Command)> {
    let reason = || "a reason".to_owned();
    let stage = Stage::Investigation;
    let segment = Descriptor {
        case: Some("C-2".to_owned()),
        recording: Some("R-1".to_owned()),
        sequence: Some(1),
        ..complete()
    };
    let photo = Descriptor::of_kind(EvidenceKind::Photo);
    let corrected =
        Descriptor { location: Some("Century Avenue 101".to_owned()), ..segment.clone() };
    let copy = CreateMediaCopy {
        package: None,
        evidence: id(1),
        blake3: parts(1000).blake3,
        medium: "disc 2026-014".to_owned(),
        location: "safe 2".to_owned(),
        reason: reason(),
    };
    let until = Timestamp::from_millis(START_MS + 4000 * DAY_MS);
    let (evidence, to) = (id(1), Classification::Privacy);
    let relation = RelationKind::DerivedFrom;
    let text = "Two\nlines.".to_owned();
    let mut all = Vec::new();
    for (number, descriptor) in [(1, segment), (2, photo.clone()), (3, photo.clone()), (4, photo)] {
        all.push((station(), open(number, descriptor)));
        all.push((station(), seal(number, parts(1000))));
    }
    all.extend([
        dev(AssignEvidence { evidence: id(2), case: "C-2".to_owned(), stage, reason: None }),
        dev(CreateNote { evidence, text, supersedes: None, position_ms: None }),
        dev(UpdateEvidence { evidence, descriptor: corrected, reason: reason() }),
        dev(CreateRelation { evidence, kind: relation, related_evidence: id(2) }),
        dev(ClassifyEvidence { evidence, classification: to, reason: reason() }),
        dev(ExtendRetention { evidence, until, reason: reason() }),
        dev(copy),
    ]);
    all
}

fn use_and_holds() -> Vec<(Actor, Command)> {
    let reason = || "a reason".to_owned();
    let none = EvidenceFilter::default;
    let application = CreateGrant {
        clip: None,
        requested_until: None,
        external_party: Some(ExternalParty {
            name: "张三".to_owned(),
            contact: Some("Lane 3".to_owned()),
            relationship: "party".to_owned(),
        }),
        scope: GrantScope::Copy,
        evidence: vec![id(1)],
        case: None,
        range: Some(ByteRange { start: 0, end: 100 }),
        purpose: "reconsideration".to_owned(),
    };
    let decide =
        ApproveGrant { grant: "G1".to_owned(), reason: reason(), valid_until: None, max_uses: 2 };
    let used = Command::RecordView(ViewRequest {
        evidence_id: id(1),
        start: 0,
        end: Some(100),
        purpose: Some("case review".to_owned()),
        scope: GrantScope::Copy,
        grant: Some("G1".to_owned()),
    });
    let location = Some("Century Avenue 100".to_owned());
    vec![
        dev(hold(EvidenceFilter { evidence: Some(id(1)), ..none() })),
        dev(hold(EvidenceFilter { case: Some("C-2".to_owned()), ..none() })),
        dev(hold(EvidenceFilter { recording: Some("R-1".to_owned()), ..none() })),
        dev(hold(EvidenceFilter { location, kind: Some(EvidenceKind::Video), ..none() })),
        dev(ReleaseHold { hold: "H2".to_owned(), reason: reason() }),
        (head(), records(ReleaseHold { hold: "H2".to_owned(), reason: reason() })),
        dev(hold(EvidenceFilter { case: Some("C-2".to_owned()), ..none() })),
        dev(application.clone()),
        (head(), records(decide)),
        (developer(), used),
        (head(), records(RevokeGrant { grant: "G1".to_owned(), reason: reason() })),
        dev(application.clone()),
        (head(), records(DenyGrant { grant: "G2".to_owned(), reason: reason() })),
        dev(application),
        dev(ReportInvalidPolicy { error: reason() }),
    ]
}

/// Reviews a routine video, and a major case.
fn supervision() -> Vec<(Actor, Command)> {
    let (reason, case, finding) =
        (|| "a reason".to_owned(), || "C-9".to_owned(), || "F1".to_owned());
    let (position_ms, responsible, due) = (Some(1500), None, None);
    let routine =
        Descriptor { case: None, stage: None, routine: Some(CaseType::Fee), ..complete() };
    let stage = |stage| dev(ChangeCaseStage { case: case(), stage, reason: None });
    let (org_unit, since) = ("market".to_owned(), Timestamp::from_millis(0));
    let filter = StatisticsFilter::ever([Selector::new(Dimension::OrgUnit, "market")]);
    let tags = vec![ReviewTag::NoNotice];
    vec![
        (station(), open(9, routine)),
        (station(), seal(9, parts(100))),
        dev(AssignVolume { evidence: id(9), routine: CaseType::Inspection }),
        dev(CreateSample {
            org_unit,
            since,
            until: None,
            per: SampleGroup::Officer,
            percent: None,
            count: Some(2),
        }),
        (developer(), crate::world::view(9, 0, 100)),
        dev(CreateReview {
            evidence: id(9),
            tags,
            text: Some(reason()),
            position_ms,
            responsible,
            due,
        }),
        dev(ReplyToFinding { finding: finding(), text: reason() }),
        dev(CloseFinding { finding: finding(), reason: reason() }),
        dev(crate::agency::new_case("C-9")),
        stage(Stage::Investigation),
        stage(Stage::Review),
        dev(MarkCaseMajor { case: case(), reason: reason() }),
        dev(CreateLegalReview { case: case(), opinion: LegalOpinion::Lawful, reason: reason() }),
        dev(CreateFinding {
            evidence: None,
            case: Some(case()),
            rule: Rule::R29,
            text: reason(),
            position_ms: None,
            responsible: None,
            due,
        }),
        dev(ExportRecords { filter, purpose: reason() }),
    ]
}

/// Destroys photo 3, and creates dispositions for photo 4, one of them cancelled.
fn destruction() -> Vec<(Actor, Command)> {
    let reason = || "a reason".to_owned();
    let confirm = || ConfirmClock { reason: reason() };
    let propose = |number| CreateDisposition { evidence: vec![id(number)], reason: reason() };
    let d1 = || "D1".to_owned();
    let approve = || records(ApproveDisposition { disposition: d1(), reason: reason() });
    let cancel = CancelDisposition { disposition: "D2".to_owned(), reason: reason() };
    vec![
        (auditor(), records(confirm())),
        dev(confirm()),
        dev(propose(3)),
        (head(), approve()),
        (auditor(), approve()),
        (auditor(), records(confirm())),
        dev(confirm()),
        (Actor::system(), records(ExecuteDisposition { disposition: d1() })),
        (Actor::system(), records(CompleteDestruction { disposition: d1(), evidence: id(3) })),
        dev(propose(4)),
        dev(cancel),
        dev(propose(4)),
        (auditor(), records(confirm())),
    ]
}

/// Each records command with its time stamp, in an order that leaves a record of each kind.
/// Commands that confirm the clock follow a jump.
fn commands(world: &mut World) -> Vec<(Envelope, Timestamp)> {
    let mut all = registers();
    all.extend(cases());
    all.extend(evidence());
    all.extend(use_and_holds());
    all.extend(supervision());
    let first = all.len();
    all.extend(destruction());
    let mut stamp = START_MS;
    let jumps = [(first, 2000), (first + 5, 8), (first + 12, 1)];
    let envelope = |(number, (actor, command)): (usize, (Actor, Command))| {
        let days = jumps.iter().find(|(at, _)| *at == number).map_or(0, |(_, days)| *days);
        stamp += 1000 + days * DAY_MS;
        (world.envelope(&actor, command), Timestamp::from_millis(stamp))
    };
    all.into_iter().enumerate().map(envelope).collect()
}

pub(crate) fn applied() -> (World, Vec<Envelope>) {
    let mut world = World::begun();
    let commands = commands(&mut world);
    let mut envelopes = Vec::new();
    for (envelope, stamp) in commands {
        world.now = stamp;
        let done = world.apply(&envelope);
        assert!(done.is_ok(), "{envelope:?}: {done:?}");
        envelopes.push(envelope);
    }
    (world, envelopes)
}

#[test]
fn the_bytes_of_records_commands_stay() {
    let mut text = String::new();
    let mut kinds = BTreeSet::new();
    for envelope in applied().1 {
        let Command::Records { command, .. } = &envelope.command else { continue };
        let debug = format!("{command:?}");
        let kind = debug.split('(').next().expect("named").to_owned();
        line(&mut text, &kind, &envelope.encode());
        kinds.insert(kind);
    }
    assert_eq!(kinds.len(), 41, "one of each kind: {kinds:?}");
    check("records_commands.txt", &text);
}

#[test]
fn the_bytes_of_records_and_their_custody_entries_stay() {
    let world = applied().0;
    check("records_custody_leaves.txt", &(leaves(&world) + &root(&world)));

    let mut text = String::new();
    let (mut kinds, mut indexes) = (BTreeSet::new(), BTreeSet::new());
    for (key, value) in &world.kv {
        let is_destroyed = || key[0] == 0x10 && value[0] == 0x22;
        match key[0] {
            0x02 | 0x20..=0x22 | 0x34 | 0x71 | 0x73 | 0x74 => {}
            0x10 if is_destroyed() => {}
            0x70 => drop(kinds.insert(key[1])),
            0x72 => drop(indexes.insert(key[1])),
            _ => continue,
        }
        line(&mut text, &format!("{} =", HEXLOWER.encode(key)), value);
    }
    assert_eq!(kinds, (1..=16).collect(), "a record of each kind");
    assert_eq!(indexes, (1..=15).collect(), "a key of each index");
    assert!(text.lines().any(|line| line.starts_with("10")), "evidence was destroyed");
    check("records_state.txt", &text);
}
