//! The zones of local times, and later readings of the content.

use custos_core::{
    Actor, Descriptor, EvidenceId, EvidenceKind, LogIndex, RejectionCode, Timestamp,
    media::{
        FileProperties, Format,
        TimeSource::{self, Gps, Header, Local},
    },
    records::{RecordInspection, RecordKind, SetZone},
};
use custos_ledger::{
    Command, GetEvidence, GetEvidenceSummary, ReadAs, ViewRequest, check_successor,
    holdings::Written,
    inspections::{GetInspections, INSPECTIONS_MAX},
};
use custos_wire::statement::REINSPECTION;

use crate::{
    agency::{
        Agency, HOUR_MS, RECORDER, custodian, harbour_custodian, head, records, traffic_custodian,
    },
    world::{START_MS, World, ask, id, parts, policy, station, try_ask},
};

fn agency() -> Agency {
    Agency::in_world(World::begun_with(policy(), 2))
}

fn hour(hours: i64) -> Option<Timestamp> {
    Some(Timestamp::from_millis(START_MS + hours * HOUR_MS))
}

fn file(source: TimeSource, hours: i64) -> Option<FileProperties> {
    let mut file = FileProperties::of_format(Format::Mp4);
    (file.captured_at, file.time_source) = (hour(hours), Some(source));
    Some(file)
}

fn video() -> Descriptor {
    Descriptor { recorder: Some(RECORDER.to_owned()), ..Descriptor::of_kind(EvidenceKind::Video) }
}

fn seal(
    agency: &mut Agency,
    descriptor: Descriptor,
    properties: Option<FileProperties>,
) -> EvidenceId {
    let (number, open) = agency.next_upload(descriptor);
    let written = Written { properties, ..Written::default() };
    for command in [open, Command::Seal { evidence_id: id(number), parts: parts(1000), written }] {
        agency.execute(&station(), command).expect("accepted");
    }
    id(number)
}

fn captured_at(agency: &Agency, id: EvidenceId) -> Option<Timestamp> {
    ask(&agency.kv, GetEvidenceSummary(id))?.media?.captured_at
}

fn zone(kind: RecordKind, id: &str, hours: Option<i32>) -> SetZone {
    SetZone { kind, id: id.to_owned(), utc_offset_minutes: hours.map(|it| it * 60) }
}

fn view(agency: &mut Agency, actor: &Actor, evidence_id: EvidenceId, purpose: &str) -> LogIndex {
    let (purpose, scope) = (Some(purpose.to_owned()), custos_core::records::GrantScope::View);
    let view = ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant: None };
    agency.execute(actor, Command::RecordView(view)).expect("permitted");
    agency.last_entry().index
}

#[test]
fn r3_a_header_is_local_time_only_if_something_shows_it() {
    let agency = &mut agency();
    let claimed = |hours| Descriptor { captured_at: hour(hours), ..video() };
    let named = |hours| Descriptor {
        file_name: hour(hours).map(|it| format!("A1_{it}.MP4").replace(':', "")),
        ..video()
    };
    let cases = [
        (video(), Local, -20, -28),
        (video(), Gps, 7, 7),
        (video(), Header, -20, -20),
        (video(), Header, 7, -1),
        (video(), Header, 30, 30),
        (claimed(-28), Header, -20, -28),
        (claimed(-20), Header, -20, -20),
        (claimed(-23), Header, -20, -20),
        (named(-20), Header, -20, -28),
        (named(-12), Header, -20, -20),
    ];
    for (number, (descriptor, source, stated, expected)) in cases.into_iter().enumerate() {
        let id = seal(agency, descriptor, file(source, stated));
        assert_eq!(captured_at(agency, id), hour(expected), "case {number}");
    }
}

#[test]
fn r3_the_zone_of_a_recorder_comes_before_that_of_its_station() {
    let agency = &mut agency();
    let steps = [
        (zone(RecordKind::Station, &station().name, Some(6)), [-26, -20]),
        (zone(RecordKind::Recorder, RECORDER, Some(-5)), [-15, -15]),
        (zone(RecordKind::Recorder, RECORDER, None), [-26, -20]),
    ];
    for (command, expected) in steps {
        let before = agency.kv.clone();
        agency.done(&custodian(), command);
        let ids = [Local, Header].map(|source| seal(agency, video(), file(source, -20)));
        assert_eq!(ids.map(|it| captured_at(agency, it)), expected.map(hour));
        check_successor(&before, &agency.kv).expect("continues it");
    }
    for (actor, command, field) in [
        (custodian(), zone(RecordKind::Recorder, RECORDER, Some(15)), "utc_offset_minutes"),
        (custodian(), zone(RecordKind::Recorder, "other", None), "id"),
        (custodian(), zone(RecordKind::OrgUnit, "market", None), "kind"),
        (traffic_custodian(), zone(RecordKind::Recorder, RECORDER, None), "org_unit"),
    ] {
        assert_eq!(agency.rejection(&actor, records(command)).field, field);
    }
}

#[test]
fn i3_i8_a_later_reading_needs_its_view_and_ends_with_the_evidence() {
    let agency = &mut agency();
    let [evidence, other] = [(); 2].map(|()| seal(agency, video(), None));
    let sealed = ask(&agency.kv, GetEvidence(evidence));
    let record = |agency: &mut Agency, view, hours| {
        let reading =
            RecordInspection { evidence, view, properties: file(Gps, hours), reason: None };
        agency.execute(&custodian(), records(reading)).map(drop).map_err(|it| it.code)
    };
    let stale = view(agency, &custodian(), evidence, REINSPECTION);
    agency.pass_days(1);
    let wrong = [
        (custodian(), evidence, "hearing"),
        (head(), evidence, REINSPECTION),
        (custodian(), other, REINSPECTION),
    ];
    let wrong = wrong.map(|(actor, id, purpose)| view(agency, &actor, id, purpose));
    for view in wrong.into_iter().chain([stale, LogIndex(u64::MAX)]) {
        assert_eq!(record(agency, view, 0), Err(RejectionCode::InvalidReference));
    }
    for hours in 1..INSPECTIONS_MAX as i64 {
        let view = view(agency, &custodian(), evidence, REINSPECTION);
        let before = agency.kv.clone();
        assert_eq!(
            [hours, hours, 0].map(|it| record(agency, view, it)),
            [Ok(()), Ok(()), Err(RejectionCode::InvalidState)]
        );
        assert_eq!(captured_at(agency, evidence), hour(hours));
        check_successor(&before, &agency.kv).expect("continues it");
    }
    let last = view(agency, &custodian(), evidence, REINSPECTION);
    assert_eq!(record(agency, last, 0), Err(RejectionCode::LimitExceeded));
    assert_eq!(ask(&agency.kv, GetEvidence(evidence)), sealed);
    let read =
        |reader| try_ask(&agency.kv, ReadAs { reader, query: GetInspections(vec![evidence]) });
    assert_eq!(read(head()).expect("permitted")[0].items[0].properties, None);
    read(harbour_custodian()).expect_err("of another agency");

    let before = agency.kv.clone();
    agency.pass_days(4000);
    agency.destroyed(&[evidence]);
    assert_eq!([&before, &agency.kv].map(|kv| kv.keys().any(|key| key[0] == 0x18)), [true, false]);
    check_successor(&before, &agency.kv).expect("continues it");
}
