//! Attribution, dispatch rules, and the tasks that they leave.

use std::cell::Cell;

use custos_core::{
    Actor, CustodyEvent, Descriptor, EvidenceId, EvidenceKind, LogIndex, RejectionCode as Code,
    Role, Stage, Timestamp,
    details::DescriptorDetails,
    filing::{DispatchLine, Doubt, Filing, Unattributed},
    media::{FileProperties, Format, TimeSource},
    records::*,
    tasks::WorkList,
};
use custos_ledger::{
    Command, CustodyLeaf, Kv, KvRead, MemoryKv, ReadAs, Subject, apply,
    filing::{GetFiling, ListRules},
    holdings::Written,
    tasks::ListTasks,
};

use crate::{
    agency::*,
    world::{START_MS, World, ask, developer, id, parts, policy, seal, station},
};

const NUMBER: &str = "310115-0001";
/// The minute at which the uploads begin.
const EVENING: i64 = 600;

fn minute(number: i64) -> Timestamp {
    Timestamp::from_millis(START_MS + number * 60_000)
}

fn wait_until(agency: &mut Agency, number: i64) {
    while agency.now < minute(number) {
        agency.move_clock(minute(number).min(plus(agency.now, HOUR_MS / 2)));
    }
}

/// The officer has the recorder from the first minute on. There are two cases.
pub(crate) fn evening(protocol: u32) -> Agency {
    let mut agency = Agency::in_world(World::begun_with(policy(), protocol));
    agency.create_case("A");
    agency.create_case("B");
    wait_until(&mut agency, EVENING);
    agency
}

pub(crate) fn clip(from: i64, until: i64) -> Descriptor {
    Descriptor {
        recorder: Some(RECORDER.to_owned()),
        captured_at: Some(minute(from)),
        captured_until: Some(minute(until)),
        ..Descriptor::of_kind(EvidenceKind::Video)
    }
}

fn dock_with(agency: &mut Agency, descriptor: Descriptor, written: Written) -> EvidenceId {
    let (number, open) = agency.next_upload(descriptor);
    for command in [open, Command::Seal { evidence_id: id(number), parts: parts(1000), written }] {
        agency.execute(&station(), command).expect("accepted");
    }
    id(number)
}

pub(crate) fn dock(agency: &mut Agency, descriptor: Descriptor) -> EvidenceId {
    dock_with(agency, descriptor, Written::default())
}

pub(crate) fn line(from: i64, until: i64, case: &str) -> DispatchLine {
    let (officer, case) = (NUMBER.to_owned(), case.to_owned());
    DispatchLine {
        officer,
        from: minute(from),
        until: minute(until),
        case,
        stage: None,
        reference: None,
    }
}

fn list(lines: &[DispatchLine]) -> Command {
    records(CreateDispatchRules { lines: lines.to_vec(), source: None })
}

pub(crate) fn sign(agency: &mut Agency, lines: &[DispatchLine]) {
    agency.execute(&custodian(), list(lines)).expect("accepted");
}

fn withdrawal(rule: &str) -> Command {
    records(WithdrawDispatchRule { rule: rule.to_owned(), reason: "a typing error".to_owned() })
}

fn issue(agency: &mut Agency, to: Option<&Actor>) {
    let recorder = Recorder { issued_to: to.map(|it| it.name.clone()), ..recorder_of("market") };
    agency.done(&custodian(), UpdateRecorder { recorder });
}

pub(crate) fn filing(agency: &Agency, evidence: EvidenceId) -> Filing {
    ask(&agency.kv, ReadAs { reader: developer(), query: GetFiling { evidence } }).filing
}

/// Returns the case and the doubt.
pub(crate) fn place(agency: &Agency, id: EvidenceId) -> String {
    let doubt = filing(agency, id).doubt.map_or("", Doubt::name);
    assert_eq!(tasks(agency, WorkList::DoubtfulMatches).contains(&id), !doubt.is_empty());
    format!("{} {doubt}", agency.metadata(id).case.unwrap_or_default()).trim().to_owned()
}

pub(crate) fn tasks(agency: &Agency, list: WorkList) -> Vec<EvidenceId> {
    let page =
        ask(&agency.kv, ReadAs { reader: developer(), query: ListTasks::new(list, agency.now) });
    page.tasks.iter().filter_map(|it| it.evidence).collect()
}

pub(crate) fn may_watch(agency: &mut Agency, actor: &Actor, id: EvidenceId) -> bool {
    agency.execute(actor, read(id, GrantScope::View, None)).is_ok()
}

#[test]
fn r23_only_the_holder_at_the_capture_may_watch() {
    let (mut agency, people) = (evening(2), [officer(), second_officer(), auxiliary()]);
    let shifts = || (0..11).map(|it| (EVENING + 10 * it, people.get(it as usize % 4)));
    for (start, holder) in shifts() {
        issue(&mut agency, holder);
        wait_until(&mut agency, start + 10);
    }
    for (start, holder) in shifts() {
        let id = dock(&mut agency, clip(start + 1, start + 2));
        assert_eq!(filing(&agency, id).attributed_to.as_ref(), holder.map(|it| &it.name));
        // A correction must not move the evidence into another's shift.
        agency.done(&officer(), describe(id, clip(10, 11)));
        for person in &people {
            assert_eq!(may_watch(&mut agency, person, id), holder == Some(person), "{start}");
        }
    }
    let handover =
        Descriptor { device_ahead_ms: Some(120_000), ..clip(EVENING + 11, EVENING + 12) };
    let handover = dock(&mut agency, handover);
    assert_eq!(filing(&agency, handover).unattributed, Some(Unattributed::ClockImplausible));
}

#[test]
fn r3_a_doubtful_clock_or_origin_gives_no_access() {
    use Unattributed::*;
    let mut agency = evening(2);
    sign(&mut agency, &[line(-200, 1200, "A")]);
    let mut gps = FileProperties::of_format(Format::Mp4);
    (gps.captured_at, gps.time_source) = (Some(minute(300)), Some(TimeSource::Gps));
    let mut found = Vec::new();
    for (descriptor, properties, cause) in [
        (clip(-START_MS / 60_000, 10), None, ClockImplausible),
        (clip(700, 710), None, ClockImplausible),
        (clip(590, 710), None, ClockImplausible),
        (Descriptor { device_ahead_ms: Some(i64::MIN), ..clip(10, 20) }, None, ClockImplausible),
        (clip(10, 20), Some(gps), ClockImplausible),
        (clip(-100, -90), None, NotIssued),
        (Descriptor { captured_at: None, ..clip(10, 20) }, None, NoTime),
        (
            Descriptor { recorder: Some(RECORDER.to_lowercase()), ..clip(10, 20) },
            None,
            RecorderUnregistered,
        ),
    ] {
        found.push((
            dock_with(&mut agency, descriptor, Written { properties, ..Written::default() }),
            cause,
        ));
    }
    found.push((agency.put(&second_officer(), clip(10, 20)).evidence_id, OtherUploader));
    found.push((agency.put(&harbour_custodian(), clip(10, 20)).evidence_id, RecorderUnregistered));
    let named = Descriptor { officers: vec![NUMBER.to_owned()], ..clip(10, 20) };
    let foreign = agency.put(&harbour_custodian(), named).evidence_id;
    assert_eq!(place(&agency, foreign), "");
    for (id, cause) in found {
        assert_eq!((filing(&agency, id).unattributed, &*place(&agency, id)), (Some(cause), ""));
        assert!(!may_watch(&mut agency, &officer(), id), "{cause}");
    }
}

#[test]
fn evidence_from_before_the_upgrade_is_neither_attributed_nor_filed() {
    let mut agency = evening(1);
    let old = dock(&mut agency, clip(10, 20));
    assert!(agency.kv.keys().all(|key| !(0x90..=0x93).contains(&key[0])));
    agency.kv.insert(vec![0x57], 2_u64.to_be_bytes().to_vec());
    let new = dock(&mut agency, clip(10, 20));
    sign(&mut agency, &[line(0, 60, "A")]);
    assert_eq!([old, new].map(|it| place(&agency, it)), ["", "A"]);
    assert_eq!([old, new].map(|it| may_watch(&mut agency, &officer(), it)), [false, true]);
}

#[test]
fn r4_a_list_has_the_same_effect_whenever_it_arrives() {
    let segment = |from, until| Descriptor { recording: Some("R".to_owned()), ..clip(from, until) };
    let named = Descriptor { recorder: None, officers: vec![NUMBER.to_owned()], ..clip(61, 62) };
    let mut uploads = [
        (clip(40, 50), ""),
        (clip(50, 60), ""),
        (clip(56, 58), "A"),
        (clip(50, 61), "A"),
        (clip(118, 120), "A"),
        (clip(118, 121), "ambiguous"),
        (clip(120, 130), "B"),
        (clip(180, 190), ""),
        (named, "A"),
        (Descriptor { case: Some("elsewhere".to_owned()), ..clip(70, 80) }, ""),
        (Descriptor { routine: Some(CaseType::Inspection), ..clip(70, 80) }, ""),
        (segment(270, 290), "A"),
        (segment(290, 320), "A"),
        (segment(320, 380), "A"),
        (segment(380, 400), ""),
    ];
    for early in [0, 3, 12, 13, uploads.len()] {
        let mut agency = evening(2);
        let mut ids =
            Vec::from_iter(uploads[..early].iter().map(|it| dock(&mut agency, it.0.clone())));
        sign(&mut agency, &[line(60, 120, "A"), line(120, 180, "B"), line(300, 310, "A")]);
        ids.extend(uploads[early..].iter().map(|it| dock(&mut agency, it.0.clone())));
        for (id, (descriptor, expected)) in ids.into_iter().zip(&uploads) {
            assert_eq!(place(&agency, id), *expected, "{early}: {descriptor:?}");
        }
        uploads.reverse();
    }
}

#[test]
fn r5_a_recording_that_runs_on_towards_the_next_dispatch_waits_for_a_person() {
    let segment = |from, until| Descriptor { recording: Some("R".to_owned()), ..clip(from, until) };
    let mut agency = evening(2);
    sign(&mut agency, &[line(60, 70, "A"), line(74, 90, "B")]);
    let ids = [segment(68, 71), segment(71, 72)].map(|it| dock(&mut agency, it));
    assert_eq!(ids.map(|it| place(&agency, it)), ["A", "ambiguous"]);
}

#[test]
fn i4_the_log_names_the_holder_and_the_rule_and_destruction_removes_the_rest() {
    let mut agency = evening(2);
    for _ in 0..2 {
        sign(&mut agency, &[line(0, 60, "A"), line(0, 60, "A")]);
    }
    let rules = |agency: &Agency, reader| {
        ask(&agency.kv, ReadAs { reader, query: ListRules::default() }).rules.len()
    };
    assert_eq!([custodian(), harbour_custodian()].map(|it| rules(&agency, it)), [1, 0]);
    let record = agency.put(&station(), clip(10, 20));
    let (id, entry) = (record.evidence_id, agency.last_entry());
    assert!(agency.entry(record.seal_index).parameters.to_string().contains("holder chen.jie"));
    assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::Assigned, Some(id)));
    let detail = entry.parameters.to_string();
    assert!(detail.contains("rule DR1, person chen.jie") && detail.contains("li.na"), "{detail}");

    agency.pass_days(4000);
    agency.destroyed(&[id]);
    assert!(
        !agency.kv.keys().any(|it| (0x90..=0x92).contains(&it[0]) && it.ends_with(id.as_bytes()))
    );
}

#[test]
fn r26_a_doubt_waits_for_a_person_whose_decision_stays() {
    let mut agency = evening(2);
    sign(&mut agency, &[line(0, 60, "A")]);
    let first = dock(&mut agency, clip(10, 20));
    sign(&mut agency, &[line(0, 60, "B")]);
    let [chosen, dismissed, waiting] = [(); 3].map(|()| dock(&mut agency, clip(10, 20)));
    let places = |agency: &Agency| [first, chosen, dismissed, waiting].map(|it| place(agency, it));
    assert_eq!(places(&agency), ["A ambiguous", "ambiguous", "ambiguous", "ambiguous"]);
    assert!(!may_watch(&mut agency, &second_officer(), waiting));

    let dismissal = DismissMatch { evidence: dismissed, reason: "a test of the camera".to_owned() };
    assert_eq!(
        agency.rejection(&officer(), records(dismissal.clone())).code,
        Code::PermissionDenied
    );
    agency.done(&custodian(), dismissal);
    agency.done(&custodian(), assign(chosen, "A", Stage::Investigation));
    agency.execute(&custodian(), withdrawal("DR1")).expect("accepted");
    assert_eq!(places(&agency), ["A rule-withdrawn", "A", "", "B"]);
    assert!(may_watch(&mut agency, &second_officer(), waiting));

    let secret = Descriptor { classification: Some(Classification::StateSecret), ..clip(10, 20) };
    let secret = dock(&mut agency, secret);
    agency.archive_case("B");
    let late = dock(&mut agency, clip(10, 20));
    assert_eq!([secret, late].map(|it| place(&agency, it)), ["not-permitted", "case-archived"]);
    assert!(!may_watch(&mut agency, &officer(), secret));
}

#[test]
fn i8_a_rule_acts_only_with_the_permissions_of_its_signer() {
    let mut agency = evening(2);
    let cad = Actor { name: "cad".to_owned(), role: Role::Integration, fingerprint: [3; 32] };
    let person = Person { id: cad.name.clone(), role: cad.role, ..person(&custodian()) };
    agency.done(&administrator(), UpdatePerson { person });
    let lines = [line(0, 60, "A")];
    for actor in [&cad, &officer(), &station(), &administrator(), &traffic_custodian()] {
        assert!(matches!(
            agency.rejection(actor, list(&lines)).code,
            Code::PermissionDenied | Code::OutsideScope
        ));
    }
    let allow = |allowed| AllowDispatch { integration: cad.name.clone(), allowed };
    agency.done(&administrator(), allow(true));
    agency.execute(&cad, list(&lines)).expect("accepted");
    let before = dock(&mut agency, clip(10, 20));
    agency.done(&administrator(), allow(false));
    let after = dock(&mut agency, clip(10, 20));
    assert_eq!([before, after].map(|it| place(&agency, it)), ["A", "not-permitted"]);
    sign(&mut agency, &lines);
    assert_eq!(place(&agency, after), "A");

    // A custodian cannot draw the footage of another unit into their own.
    let case = CreateCase {
        org_unit: "traffic".to_owned(),
        custodian: traffic_custodian().name,
        ..new_case("T")
    };
    agency.done(&traffic_custodian(), case);
    let other = dock(&mut agency, clip(200, 210));
    agency.execute(&traffic_custodian(), list(&[line(200, 210, "T")])).expect("accepted");
    assert_eq!(place(&agency, other), "not-permitted");
}

#[test]
fn an_invalid_line_rejects_its_list() {
    let mut agency = evening(2);
    let of = |officer: &str| DispatchLine { officer: officer.to_owned(), ..line(0, 1, "A") };
    for (invalid, field) in [
        (line(5, 5, "A"), "until"),
        (line(0, 1441, "A"), "until"),
        (DispatchLine { from: Timestamp::from_millis(i64::MIN), ..line(0, 1, "A") }, "from"),
        (line(0, 1, "a"), "case"),
        (of("nobody"), "officer"),
        (of("410000-0001"), "officer"),
    ] {
        let before = without_log(&agency.kv);
        let rejection =
            agency.execute(&custodian(), list(&[line(0, 9, "A"), invalid])).expect_err(field);
        assert_eq!(
            (rejection.field, without_log(&agency.kv)),
            (format!("lines[1].{field}"), before)
        );
    }
    sign(&mut agency, &Vec::from_iter((0..100).map(|it| line(it, it + 1, "A"))));
    assert_eq!(
        agency.rejection(&custodian(), list(&[line(200, 201, "A")])).code,
        Code::LimitExceeded
    );
}

#[test]
fn r11_an_important_mark_is_a_task_until_a_hold_or_a_decision() {
    let (mut agency, mut details) = (evening(2), DescriptorDetails::default());
    details.important = true;
    let written = Written { details: Some(details.into()), ..Written::default() };
    let [held, declined, of_officer] =
        [(); 3].map(|()| dock_with(&mut agency, clip(10, 20), written.clone()));
    let plain = dock(&mut agency, clip(10, 20));
    assert_eq!(tasks(&agency, WorkList::Important), [held, declined, of_officer]);

    let decline = |evidence| DeclineHold { evidence, reason: "pressed by mistake".to_owned() };
    assert_eq!(
        agency.rejection(&officer(), records(decline(declined))).code,
        Code::PermissionDenied
    );
    assert_eq!(agency.rejection(&custodian(), records(decline(plain))).code, Code::InvalidState);
    agency.done(&custodian(), decline(declined));
    agency.create_hold(&custodian(), HoldReason::Other, of_evidence(held));
    assert_eq!(tasks(&agency, WorkList::Important), [of_officer]);

    let target = EvidenceFilter { officer: Some(NUMBER.to_owned()), ..filter() };
    agency.create_hold(&custodian(), HoldReason::Other, target);
    dock_with(&mut agency, clip(10, 20), written);
    assert_eq!(tasks(&agency, WorkList::Important), []);
    assert_eq!(agency.retention_status(plain).holds.len(), 1, "it covers attributed evidence");
}

/// Counts the keys that are read, except those of the custody log.
struct Counting(MemoryKv, Cell<usize>);

impl KvRead for Counting {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.1.update(|it| it + usize::from(key[0] >> 4 != 3));
        KvRead::get(&self.0, key)
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        let found = self.0.scan(start, end, limit);
        self.1.update(|it| it + 1 + found.len());
        found
    }
}

impl Kv for Counting {
    fn put(&mut self, key: &[u8], value: Vec<u8>) {
        self.0.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.0.delete(key);
    }
}

#[test]
fn i10_the_reads_of_a_seal_do_not_grow_with_rules_handovers_or_segments() {
    let [few, many] = [1, 60].map(|count| {
        let mut agency = evening(2);
        for day in 2..2 + count {
            issue(&mut agency, Some(&officer()));
            sign(&mut agency, &[-day, day].map(|it| line(it * 1440, it * 1440 + 60, "B")));
        }
        sign(&mut agency, &[line(610, 620, "A")]);
        wait_until(&mut agency, 620);
        let segment = Descriptor { recording: Some("R".to_owned()), ..clip(611, 612) };
        for _ in 0..count {
            dock(&mut agency, segment.clone());
        }
        agency.open(&station(), 200, segment);
        let envelope = agency.envelope(&station(), seal(200, parts(1000)));
        let mut kv = Counting(agency.kv.clone(), Cell::new(0));
        apply(&mut kv, &envelope, agency.now).expect("sealed");
        agency.kv = kv.0;
        assert_eq!(place(&agency, id(200)), "A");
        kv.1.get()
    });
    println!("a seal with its assignment reads {few} keys");
    assert_eq!(few, many);
}

#[test]
fn r16_evidence_that_is_filed_at_its_seal_has_the_weight_of_its_case() {
    let mut agency = evening(2);
    agency.done(&officer(), CreateCase { case_type: CaseType::Compulsion, ..new_case("C") });
    sign(&mut agency, &[line(100, 200, "A"), line(150, 300, "C")]);
    for (start, expected, weight) in
        [(110, "A", 1), (250, "C", 3), (160, "ambiguous", 2), (500, "", 2)]
    {
        let id = dock(&mut agency, clip(start, start + 1));
        assert_eq!(place(&agency, id), expected);
        let (entries, _) = agency.entries(LogIndex(0), 10, Some(id), None);
        let published =
            entries.iter().find_map(|it| match CustodyLeaf::decode(&it.leaf).ok()?.subject {
                Subject::Sealed(sealed) => sealed.sampling,
                _ => None,
            });
        assert_eq!(published.map(|it| it.weight), Some(weight), "{expected}");
    }
}
