//! Permissions to read records and the custody log (rules R19, R23 and R26).

use custos_core::{
    Actor, CustodyEntry, CustodyEvent, Descriptor, EvidenceId, EvidenceKind, EvidenceRecord,
    EvidenceSummary, LogIndex, Rejection, Role, Rule, Stage,
    records::{
        CaseName, Classification, CreateCase, EvidenceFilter, EvidenceName, HistoryPage,
        HoldReason, ListPage, Person, Record, RecordKind, RecordName, RecordsQuery, Station,
        UpdateCase, UpdatePerson, UpdateStation,
    },
};
use custos_ledger::{
    EvidencePage, GetCheckpoint, GetDestructionRecord, GetEvidence, GetEvidenceSummary,
    GetRetentionStatus, GetUpload, LedgerQuery, ListEntries, ListEvidence, Query, QueryResponse,
    ReadAs, query,
};

use crate::{
    agency::{
        Agency, RECORDER, UNITS, administrator, assign, auditor, auxiliary, classify, close,
        custodian, descriptor_of, east_officer, harbour_administrator, harbour_auditor,
        harbour_custodian, harbour_head, harbour_officer, head, new_case, note, of_case, officer,
        people, person, playback, records, reviewer, second_officer, station_of, traffic_custodian,
        traffic_officer, update,
    },
    lists::all_of,
    world::{abort, complete, developer, id, open, other_station, station, try_ask},
};

fn read<Q: LedgerQuery>(
    agency: &Agency,
    reader: &Actor,
    query: Q,
) -> Result<Q::Response, Rejection> {
    try_ask(&agency.kv, ReadAs { reader: reader.clone(), query })
}

fn read_any(agency: &Agency, reader: &Actor, inner: Query) -> Result<QueryResponse, Rejection> {
    query(&agency.kv, &Query::By { reader: reader.clone(), query: Box::new(inner) })
}

fn record_of(kind: RecordKind, id: &str) -> RecordName {
    RecordName { kind, id: id.to_owned() }
}

fn in_case(id: &str) -> CaseName {
    CaseName { case: id.to_owned() }
}

/// IDs of all records of a kind that the reader sees, read in pages of `limit`.
fn listed(agency: &Agency, reader: &Actor, kind: RecordKind, limit: u32) -> Vec<String> {
    let (mut ids, mut after) = (Vec::new(), None);
    loop {
        let query = ListPage { after, limit, ..all_of(kind) };
        let page = read(agency, reader, query).expect("a page");
        ids.extend(page.items.iter().map(|it| it.record.id().to_owned()));
        after = page.next;
        if after.is_none() {
            return ids;
        }
    }
}

/// All evidence that the reader sees, read in pages of `limit`.
fn catalogue(agency: &Agency, reader: &Actor, limit: usize) -> Vec<EvidenceId> {
    let (mut ids, mut after) = (Vec::new(), None);
    loop {
        let query = ListEvidence { after, limit, case: None, recording: None };
        let page = read(agency, reader, query).expect("a page");
        ids.extend(page.items.iter().map(|it| it.evidence_id));
        after = page.resume_after;
        if after.is_none() {
            return ids;
        }
    }
}

#[track_caller]
fn assert_reads(agency: &Agency, reader: &Actor, record: &EvidenceRecord) {
    let found = read(agency, reader, GetEvidenceSummary(record.evidence_id));
    let found = *found.expect("may be read").expect("is sealed");
    assert_eq!(EvidenceSummary { metadata: None, ..found }, record.clone().into(), "{reader:?}");
}

#[track_caller]
fn assert_denied<T: std::fmt::Debug>(response: Result<T, Rejection>, rule: Rule, field: &str) {
    let rejection = response.expect_err("must be rejected");
    assert_eq!((rejection.rule, rejection.field.as_str()), (rule, field), "{rejection}");
}

/// All queries about one evidence item.
fn about(evidence: EvidenceId) -> Vec<Query> {
    let name = evidence.to_string();
    let history = HistoryPage { kind: RecordKind::Evidence, id: name.clone(), after: 0, limit: 0 };
    vec![
        Query::EvidenceSummary(evidence),
        Query::Records(RecordsQuery::Record(record_of(RecordKind::Evidence, &name))),
        Query::Records(RecordsQuery::Record(record_of(RecordKind::Note, &format!("{name}/0001")))),
        Query::Records(RecordsQuery::History(history)),
        Query::Records(RecordsQuery::RetentionStatus(EvidenceName { evidence })),
    ]
}

#[test]
fn r23_records_are_read_only_within_their_agency() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let record = agency.sealed_in_case("C-1");
    agency.done(&developer(), note(record.evidence_id, "seen"));
    let hold = agency.create_hold(&officer(), HoldReason::Complaint, of_case("C-1")).id;
    for reader in [
        officer(),
        second_officer(),
        auxiliary(),
        custodian(),
        head(),
        reviewer(),
        auditor(),
        traffic_officer(),
        administrator(),
        harbour_administrator(),
        playback(),
        developer(),
        Actor::system(),
    ] {
        for query in about(record.evidence_id) {
            read_any(&agency, &reader, query)
                .unwrap_or_else(|rejection| panic!("{reader:?}: {rejection}"));
        }
        assert_eq!(catalogue(&agency, &reader, 0), [record.evidence_id], "{reader:?}");
        for (kind, id) in [(RecordKind::Case, "C-1"), (RecordKind::Hold, hold.as_str())] {
            read(&agency, &reader, record_of(kind, id)).expect("permitted");
        }
    }
    for reader in [harbour_officer(), harbour_custodian(), harbour_head(), harbour_auditor()] {
        for query in about(record.evidence_id) {
            assert_denied(read_any(&agency, &reader, query), Rule::R23, "org_unit");
        }
        for (kind, id) in [
            (RecordKind::Case, "C-1"),
            (RecordKind::Hold, hold.as_str()),
            (RecordKind::OrgUnit, "market"),
            (RecordKind::Person, officer().name.as_str()),
            (RecordKind::Station, station().name.as_str()),
            (RecordKind::Recorder, RECORDER),
        ] {
            assert_denied(read(&agency, &reader, record_of(kind, id)), Rule::R23, "org_unit");
        }
        assert_denied(read(&agency, &reader, in_case("C-1")), Rule::R23, "org_unit");
        assert_eq!(catalogue(&agency, &reader, 0), [], "{reader:?}");
        assert_eq!(listed(&agency, &reader, RecordKind::Case, 0), [""; 0]);
        assert_eq!(listed(&agency, &reader, RecordKind::OrgUnit, 0), ["harbour", "quay"]);
        // The policy applies to everybody.
        read(&agency, &reader, record_of(RecordKind::Policy, "policy")).expect("permitted");
    }
}

#[test]
fn r23_auxiliaries_read_only_the_records_of_their_unit_and_their_work() {
    let mut agency = Agency::new();
    let traffic = CreateCase {
        org_unit: "traffic".to_owned(),
        officers: vec![],
        custodian: traffic_custodian().name,
        ..new_case("T-1")
    };
    agency.done(&developer(), traffic);
    let other = agency.put(&developer(), descriptor_of("T-1", Stage::Investigation));
    for query in about(other.evidence_id).into_iter().take(2) {
        assert_denied(read_any(&agency, &auxiliary(), query), Rule::R23, "org_unit");
    }
    assert_reads(&agency, &officer(), &other);
    let own = agency.put(&auxiliary(), Descriptor::of_kind(EvidenceKind::Photo));
    agency.done(&developer(), assign(own.evidence_id, "T-1", Stage::Investigation));
    assert_eq!(agency.metadata(own.evidence_id).org_unit.as_deref(), Some("traffic"));
    assert_reads(&agency, &auxiliary(), &own);
}

#[test]
fn r19_reading_cases_and_evidence_needs_clearance() {
    let mut agency = Agency::new();
    let secret = Classification::TradeSecret;
    agency.create_case("C-1");
    agency.done(&head(), CreateCase { classification: secret, ..new_case("C-2") });
    let secret_case = agency.sealed_in_case("C-2");
    let secret_item = agency.sealed_in_case("C-1");
    for record in [&secret_case, &secret_item] {
        agency.done(&developer(), note(record.evidence_id, "seen"));
    }
    let plain = agency.sealed_in_case("C-1").evidence_id;
    agency.done(&head(), classify(secret_item.evidence_id, secret));
    for reader in [head(), custodian(), reviewer(), auditor(), playback(), developer()] {
        assert_reads(&agency, &reader, &secret_case);
        assert_reads(&agency, &reader, &secret_item);
    }
    for reader in [officer(), auxiliary(), traffic_officer(), administrator()] {
        for record in [&secret_case, &secret_item] {
            for query in about(record.evidence_id) {
                assert_denied(read_any(&agency, &reader, query), Rule::R19, "clearance");
            }
        }
        let case = read(&agency, &reader, record_of(RecordKind::Case, "C-2"));
        assert_denied(case, Rule::R19, "clearance");
        assert_denied(read(&agency, &reader, in_case("C-2")), Rule::R19, "clearance");
        for limit in [0, 1, 2, 3] {
            assert_eq!(catalogue(&agency, &reader, limit as usize), [plain], "{reader:?}");
            assert_eq!(listed(&agency, &reader, RecordKind::Case, limit), ["C-1"]);
            let evidence = listed(&agency, &reader, RecordKind::Evidence, limit);
            assert_eq!(evidence, [plain.to_string()]);
        }
    }
    // A page does not name the hidden item that follows it.
    agency.sealed_in_case("C-2");
    let page = |after| ListEvidence { after, limit: 1, case: None, recording: None };
    let found = read(&agency, &officer(), page(None)).expect("a page");
    assert_eq!((found.items[0].evidence_id, found.resume_after), (plain, Some(plain)));
    let rest = read(&agency, &officer(), page(found.resume_after));
    assert_eq!(rest, Ok(EvidencePage { items: Vec::new(), resume_after: None }));
    let cases = ListPage { limit: 1, ..all_of(RecordKind::Case) };
    let found = read(&agency, &officer(), cases).expect("a page");
    assert_eq!((found.items.len(), found.next.as_deref()), (1, Some("C-1")));
}

#[test]
fn r23_a_station_reads_only_its_own_uploads() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let own = agency.sealed_in_case("C-1");
    let other = agency.put(&other_station(), complete());
    assert_reads(&agency, &station(), &own);
    assert_reads(&agency, &other_station(), &other);
    assert_denied(
        read(&agency, &station(), GetEvidenceSummary(other.evidence_id)),
        Rule::R23,
        "role",
    );
    assert_eq!(catalogue(&agency, &station(), 1), [own.evidence_id]);
    // It learns to which case its upload was assigned when it was sealed, but no later changes.
    let metadata = |agency: &Agency| {
        let found = read(agency, &station(), GetEvidenceSummary(own.evidence_id));
        found.expect("its own").expect("sealed").metadata
    };
    let Some(Record::Evidence(sealed)) = metadata(&agency).map(|it| it.record) else { panic!() };
    assert_eq!(sealed.case.as_deref(), Some("C-1"));
    agency.done(&custodian(), classify(own.evidence_id, Classification::Privacy));
    assert_eq!(metadata(&agency), None);
    agency.done(&developer(), note(own.evidence_id, "seen"));
    for query in about(own.evidence_id).into_iter().skip(1) {
        assert_denied(read_any(&agency, &station(), query), Rule::R23, "role");
    }
    for (kind, id) in [(RecordKind::Case, "C-1"), (RecordKind::Person, "chen.jie")] {
        assert_denied(read(&agency, &station(), record_of(kind, id)), Rule::R23, "role");
    }
    assert_denied(read(&agency, &station(), all_of(RecordKind::Person)), Rule::R23, "role");
}

#[test]
fn r26_unregistered_and_inactive_actors_read_nothing() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let evidence = agency.sealed_in_case("C-1").evidence_id;
    let stranger = Actor { name: "no.body".to_owned(), ..auditor() };
    let impostor = Actor { role: Role::Auditor, ..officer() };
    let person = Person { active: false, ..person(&reviewer()) };
    agency.done(&administrator(), UpdatePerson { person });
    let inactive = Station { active: false, ..station_of("market") };
    agency.done(&administrator(), UpdateStation { station: inactive });
    for reader in [stranger, impostor, reviewer(), station()] {
        for query in about(evidence) {
            assert_denied(read_any(&agency, &reader, query), Rule::R26, "actor");
        }
        assert_denied(read(&agency, &reader, entries_about(None)), Rule::R26, "actor");
    }
}

fn entries_about(record: Option<&str>) -> ListEntries {
    let record = record.map(str::to_owned);
    ListEntries { from: LogIndex(0), limit: 1000, evidence_id: None, record }
}

fn log_of(agency: &Agency, reader: &Actor) -> Vec<CustodyEntry> {
    read(agency, reader, entries_about(None)).expect("entries").items
}

/// Whether the reader sees the private part of an entry.
fn sees(agency: &Agency, reader: &Actor, index: LogIndex) -> bool {
    let log = log_of(agency, reader);
    log.into_iter().find(|it| it.index == index).expect("an entry").actor.is_some()
}

#[test]
fn r19_r23_everybody_reads_the_public_part_of_the_log() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let evidence = agency.sealed_in_case("C-1").evidence_id;
    agency.done(&officer(), note(evidence, "mine"));
    agency.done(&head(), classify(evidence, Classification::StateSecret));
    agency.create_hold(&head(), HoldReason::Complaint, of_case("C-1"));
    let whole = agency.log();
    for reader in [developer(), playback(), Actor::system()] {
        assert!(log_of(&agency, &reader) == whole, "{reader:?}");
    }
    let about_evidence = |entry: &&CustodyEntry| entry.evidence_id.is_some();
    for reader in [auditor(), head()] {
        let shown = log_of(&agency, &reader);
        assert!(shown.iter().filter(about_evidence).eq(whole.iter().filter(about_evidence)));
    }
    for reader in [officer(), custodian(), harbour_auditor(), station(), traffic_officer()] {
        let shown = log_of(&agency, &reader);
        assert_eq!(shown.len(), whole.len());
        let name = format!("{} ({})", reader.name, reader.role);
        let reads_cases = [officer(), custodian(), traffic_officer()].contains(&reader);
        for (shown, whole) in shown.iter().zip(&whole) {
            let public = |it: &CustodyEntry| (it.index, it.leaf.clone(), it.action, it.evidence_id);
            assert_eq!(public(shown), public(whole));
            let is_of_case = whole.evidence_id.is_none()
                && whole.record.as_deref().is_some_and(|it| it.starts_with("case/"));
            // The number of a case is private.
            let is_case = whole.record.as_deref().is_some_and(|it| it.starts_with("case/"));
            let is_hidden = is_case && shown.actor.is_none();
            assert_eq!(shown.record, whole.record.clone().filter(|_| !is_hidden));
            if whole.actor.as_ref() == Some(&name) || (reads_cases && is_of_case) {
                assert_eq!((&shown.actor, &shown.parameters), (&whole.actor, &whole.parameters));
            } else if whole.evidence_id == Some(evidence) || is_of_case {
                assert_eq!((&shown.actor, shown.detail()), (&None, None), "{reader:?}: {whole:?}");
            }
        }
    }
}

#[test]
fn r19_the_entries_of_destroyed_evidence_keep_its_classification() {
    let mut agency = Agency::new();
    let evidence = agency.expired("C-1", 1)[0];
    agency.done(&head(), classify(evidence, Classification::Privacy));
    let classified = agency.last_entry();
    assert_eq!(classified.action, CustodyEvent::Classified);
    agency.pass_days(731);
    agency.destroyed(&[evidence]);
    for reader in [officer(), custodian(), traffic_officer(), auditor()] {
        assert!(sees(&agency, &reader, classified.index), "{reader:?}");
    }
    for reader in [east_officer(), administrator(), harbour_auditor(), other_station()] {
        assert!(!sees(&agency, &reader, classified.index), "{reader:?}");
    }
    // Everybody can read the proof of the destruction.
    read(&agency, &harbour_auditor(), GetDestructionRecord(evidence)).expect("permitted");
}

/// Keys of a history end with the revision, so zeros after an ID could match another key.
#[test]
fn r23_a_history_is_found_only_by_the_exact_id() {
    let mut agency = Agency::new();
    let secret = CreateCase { classification: Classification::TradeSecret, ..new_case("C-2") };
    agency.done(&head(), secret);
    for number in 1..4 {
        let title = Some(format!("stall {number}"));
        agency.done(&head(), UpdateCase { title, ..update("C-2") });
    }
    for id in ["C-2\0\0\0", "C-2\0", "C-2\0\0\0\0", "C-2\0\0\0\0\u{1}"] {
        for reader in [harbour_officer(), officer(), station(), developer()] {
            let kind = RecordKind::Case;
            let query = HistoryPage { kind, id: id.to_owned(), after: 0, limit: 0 };
            assert!(read(&agency, &reader, query).expect("a page").items.is_empty(), "{reader:?}");
        }
    }
}

#[test]
fn r23_entries_without_a_readable_record_belong_to_the_agency_of_the_actor() {
    let mut agency = Agency::new();
    let newcomer = Person { id: "new.comer".to_owned(), ..person(&reviewer()) };
    agency.done(&administrator(), UpdatePerson { person: newcomer });
    let mut indexes = vec![agency.last_entry().index];
    for command in [records(close("C-9")), records(note(id(99), "seen"))] {
        agency.rejection(&officer(), command);
        indexes.push(agency.last_entry().index);
    }
    for index in indexes {
        for reader in [auditor(), custodian(), traffic_officer(), administrator(), developer()] {
            assert!(sees(&agency, &reader, index), "{reader:?}");
        }
        for reader in [harbour_auditor(), harbour_officer(), station()] {
            assert!(!sees(&agency, &reader, index), "{reader:?}");
        }
    }
    // Open and aborted uploads belong to the unit of their station.
    agency.execute(&station(), open(1, complete())).expect("opened");
    let opened = agency.last_entry().index;
    agency.execute(&station(), open(2, complete())).expect("opened");
    agency.execute(&station(), abort(2)).expect("aborted");
    for index in [opened, agency.last_entry().index] {
        for reader in [station(), officer(), auditor()] {
            assert!(sees(&agency, &reader, index), "{reader:?}");
        }
        for reader in [harbour_officer(), harbour_auditor(), other_station()] {
            assert!(!sees(&agency, &reader, index), "{reader:?}");
        }
    }
    // Only readers of a person can ask for the entries about that person.
    let of = |name: &str| entries_about(Some(&format!("person/{name}")));
    let found = read(&agency, &auditor(), of("chen.jie")).expect("permitted");
    assert_eq!(found.items.len(), 1);
    for (reader, name, rule, field) in [
        (harbour_auditor(), "chen.jie", Rule::R23, "org_unit"),
        (station(), "chen.jie", Rule::R23, "role"),
        (harbour_auditor(), "who.ever", Rule::R23, "org_unit"),
        (station(), "chen.jie\0", Rule::R26, "record"),
    ] {
        assert_denied(read(&agency, &reader, of(name)), rule, field);
    }
}

#[test]
fn r23_a_hold_is_shown_only_in_its_agency() {
    let mut agency = Agency::new();
    let evidence = agency.unowned().evidence_id;
    let photos = EvidenceFilter { kind: Some(EvidenceKind::Photo), ..Default::default() };
    agency.create_hold(&auditor(), HoldReason::Complaint, photos);
    for (reader, expected) in [(officer(), 1), (harbour_officer(), 0)] {
        let status = read(&agency, &reader, GetRetentionStatus(evidence)).expect("permitted");
        assert_eq!(status.holds.len(), expected, "{reader:?}");
    }
}

#[test]
fn r23_listing_the_evidence_of_a_case_needs_permission_for_the_case() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    agency.sealed_in_case("C-1");
    let query =
        || ListEvidence { after: None, limit: 1, case: Some("C-1".to_owned()), recording: None };
    read(&agency, &officer(), query()).expect("permitted");
    assert_denied(read(&agency, &harbour_officer(), query()), Rule::R23, "org_unit");
    assert_denied(read(&agency, &station(), query()), Rule::R23, "role");
}

#[test]
fn r23_only_the_store_itself_reads_uploads() {
    let mut agency = Agency::new();
    agency.execute(&station(), open(1, complete())).expect("opened");
    for reader in [station(), developer(), auditor()] {
        assert_denied(read(&agency, &reader, GetUpload(id(1))), Rule::R23, "query");
        assert_denied(read(&agency, &reader, GetEvidence(id(1))), Rule::R23, "query");
        let twice = ReadAs { reader: developer(), query: GetCheckpoint };
        assert_denied(read(&agency, &reader, twice), Rule::R23, "query");
        read(&agency, &reader, GetCheckpoint).expect("permitted");
    }
}

#[test]
fn r23_administrators_read_the_registers_of_all_agencies() {
    let agency = Agency::new();
    for reader in [administrator(), harbour_administrator(), developer()] {
        assert_eq!(listed(&agency, &reader, RecordKind::OrgUnit, 2).len(), UNITS.len());
        assert_eq!(listed(&agency, &reader, RecordKind::Person, 7).len(), people().len());
        let found = read(&agency, &reader, record_of(RecordKind::Person, "deng.chao"));
        assert!(found.expect("permitted").is_some());
    }
}
