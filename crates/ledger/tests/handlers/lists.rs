//! Queries on records: lists, histories and reports.

use custos_core::{
    Descriptor, ErrorKind, EvidenceKind, Rule, Stage,
    limits::{PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX},
    records::{
        CaseName, ClockQuery, CreateCase, CreateHold, EvidenceName, HistoryPage, HoldReason,
        ListPage, Record, RecordKind, RecordList, RecordName, Recorder, RecordsQuery,
        UpdateOrgUnit, UpdateRecorder,
    },
};
use custos_ledger::{MemoryKv, ReadAs, TO_DECIDE};

use crate::{
    agency::{
        Agency, HOUR_MS, RECORDER, administrator, application, close, custodian, descriptor_of,
        head, new_case, new_hold, note, of_case, officer, org_unit, photo, plus, proposal,
        recorder_of, traffic_custodian, traffic_head, traffic_officer,
    },
    world::{ask, complete, developer, id, open, station, try_ask},
};

pub(crate) fn page_of(list: RecordList) -> ListPage {
    ListPage { list, kind: None, org_unit: None, prefix: None, after: None, limit: 0 }
}

pub(crate) fn all_of(kind: RecordKind) -> ListPage {
    ListPage { kind: Some(kind), ..page_of(RecordList::All) }
}

pub(crate) fn ids_of(agency: &Agency, of: RecordList) -> Vec<String> {
    let page = ask(&agency.kv, page_of(of));
    assert_eq!(page.next, None, "the list fits on one page");
    page.items.iter().map(|it| it.record.id().to_owned()).collect()
}

/// Checks a list with pages of every size.
pub(crate) fn assert_listed(agency: &Agency, of: &ListPage, expected: &[&str]) {
    for limit in 1..=expected.len() + 1 {
        let mut found = Vec::new();
        let mut after = None;
        loop {
            let page_limit = u32::try_from(limit).expect("few");
            let page = ask(&agency.kv, ListPage { limit: page_limit, after, ..of.clone() });
            assert!(page.items.len() <= limit);
            found.extend(page.items.iter().map(|it| it.record.id().to_owned()));
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        assert_eq!(found, expected, "{of:?} by {limit}");
    }
}

fn east_case(id: &str) -> CreateCase {
    CreateCase { org_unit: "market-east".to_owned(), ..new_case(id) }
}

fn traffic_case(id: &str) -> CreateCase {
    CreateCase {
        org_unit: "traffic".to_owned(),
        custodian: traffic_custodian().name,
        ..new_case(id)
    }
}

#[test]
fn only_exact_ids_find_a_record() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    assert!(agency.record(RecordKind::Case, "C-1").is_some());
    for (kind, id) in [
        (RecordKind::Case, "C"),
        (RecordKind::Case, ""),
        (RecordKind::Person, "C-1"),
        (RecordKind::Evidence, "no id"),
        (RecordKind::Evidence, "01900000-0000-7000-8000-000000000000"),
        (RecordKind::Policy, "another"),
        (RecordKind::Hold, "H1"),
        (RecordKind::Note, ""),
    ] {
        assert_eq!(agency.record(kind, id), None, "{kind} {id}");
    }
}

#[test]
fn r10_queries_need_a_cluster() {
    for query in [
        RecordsQuery::Clock(ClockQuery { limit: 0 }),
        RecordsQuery::List(all_of(RecordKind::OrgUnit)),
        RecordsQuery::Record(RecordName { kind: RecordKind::OrgUnit, id: "city".to_owned() }),
    ] {
        let rejection = try_ask(&MemoryKv::new(), query).expect_err("no cluster");
        assert_eq!((rejection.kind(), rejection.rule), (ErrorKind::NotFound, Rule::R10));
    }
}

#[test]
fn i3_i10_r1_r6_invalid_queries_are_rejected() {
    let mut agency = Agency::new();
    agency.unassigned();
    agency.execute(&station(), open(2, complete())).expect("opened");
    let status = |number| RecordsQuery::RetentionStatus(EvidenceName { evidence: id(number) });
    let destroyed = |number| RecordsQuery::DestructionRecord(EvidenceName { evidence: id(number) });
    let after = |page: ListPage| {
        RecordsQuery::List(ListPage { after: Some("no position".to_owned()), ..page })
    };
    let unknown = CaseName { case: "C-9".to_owned() };
    let mut query = vec![
        (RecordsQuery::Case(unknown), ErrorKind::NotFound, Rule::R1, "case"),
        (status(0xee), ErrorKind::NotFound, Rule::R6, "evidence"),
        (status(2), ErrorKind::FailedPrecondition, Rule::R6, "evidence"),
        (destroyed(1), ErrorKind::NotFound, Rule::I3, "evidence"),
        (destroyed(0xee), ErrorKind::NotFound, Rule::I3, "evidence"),
        (RecordsQuery::List(page_of(RecordList::All)), ErrorKind::Invalid, Rule::I10, "kind"),
        (after(all_of(RecordKind::Evidence)), ErrorKind::Invalid, Rule::I10, "page_token"),
    ];
    let lists = RecordList::ALL.iter().copied();
    for of in lists.filter(|it| !matches!(it, RecordList::All | RecordList::RecordersSilent)) {
        query.push((after(page_of(of)), ErrorKind::Invalid, Rule::I10, "page_token"));
    }
    for (query, kind, rule, field) in query {
        let text = format!("{query:?}");
        let rejection = try_ask(&agency.kv, query).expect_err(&text);
        let found = (rejection.kind(), rejection.rule, &*rejection.field);
        assert_eq!(found, (kind, rule, field), "{text}: {rejection}");
    }
}

#[test]
fn a_history_is_paged_from_the_first_version() {
    let mut agency = Agency::new();
    for title in ["b", "c", "d", "e"] {
        let mut org_unit = org_unit("market", Some("city"));
        org_unit.title = title.to_owned();
        agency.done(&administrator(), UpdateOrgUnit { org_unit });
    }
    let page = |after, limit| {
        let id = "market".to_owned();
        let page = ask(&agency.kv, HistoryPage { kind: RecordKind::OrgUnit, id, after, limit });
        (page.items.iter().map(|it| it.version).collect::<Vec<_>>(), page.next)
    };
    assert_eq!(page(0, 0), (vec![1, 2, 3, 4, 5], None));
    assert_eq!(page(0, 2), (vec![1, 2], Some("2".to_owned())));
    assert_eq!(page(2, 2), (vec![3, 4], Some("4".to_owned())));
    assert_eq!(page(4, 2), (vec![5], None));
    assert_eq!(page(0, 5), (vec![1, 2, 3, 4, 5], None));
    assert_eq!(page(u32::MAX, 2), (vec![], None));
    // `market` is a prefix of the ID of another unit.
    assert_eq!(agency.history(RecordKind::OrgUnit, "market-east").len(), 1);
    let titles: Vec<String> = agency
        .history(RecordKind::OrgUnit, "market")
        .into_iter()
        .map(|it| match it.record {
            Record::OrgUnit(org_unit) => org_unit.title,
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(titles, ["Office of market", "b", "c", "d", "e"]);
}

#[test]
fn records_are_listed_by_kind_prefix_and_unit() {
    let mut agency = Agency::new();
    for case in ["C-2", "C-1", "C-11", "D-1"] {
        agency.create_case(case);
    }
    agency.done(&officer(), east_case("C-3"));
    agency.done(&traffic_officer(), traffic_case("C-4"));
    for _ in 0..11 {
        agency.create_hold(&officer(), HoldReason::Flight, of_case("C-1"));
    }
    let filed = agency.sealed_in_case("C-1").evidence_id;
    let unowned = agency.unowned().evidence_id;
    for evidence in [filed, unowned, filed] {
        agency.done(&officer(), note(evidence, "seen"));
    }
    let [a, b] = [filed, unowned].map(|id| id.to_string());
    let [note_1, note_2] = ["0001", "0002"].map(|number| format!("{a}/{number}"));
    let cases = ["C-1", "C-11", "C-2", "C-3", "C-4", "D-1"];
    let holds: Vec<String> = (1..=11).map(|number| format!("H{number}")).collect();
    let holds: Vec<&str> = holds.iter().map(String::as_str).collect();
    let notes = format!("{a}/");
    // Kind, prefix and unit of a list, and the IDs on it.
    type List<'a> = (RecordKind, Option<&'a str>, Option<&'a str>, &'a [&'a str]);
    let lists: [List<'_>; 19] = [
        (RecordKind::Case, None, None, &cases),
        (RecordKind::Case, Some("C-1"), None, &["C-1", "C-11"]),
        (RecordKind::Case, Some("C-11"), None, &["C-11"]),
        (RecordKind::Case, Some("E"), None, &[]),
        (RecordKind::Case, Some(""), None, &cases),
        (RecordKind::Case, None, Some("market"), &["C-1", "C-11", "C-2", "C-3", "D-1"]),
        (RecordKind::Case, None, Some("market-east"), &["C-3"]),
        (RecordKind::Case, None, Some("city"), &cases),
        (RecordKind::Case, None, Some("harbour"), &[]),
        (RecordKind::Case, None, Some("nowhere"), &[]),
        (RecordKind::Case, Some("C-1"), Some("market-east"), &[]),
        (RecordKind::Person, None, Some("market-east"), &["sun.li", "xu.fei"]),
        (RecordKind::Hold, None, None, &holds),
        (RecordKind::Hold, Some("H1"), None, &["H1", "H10", "H11"]),
        (RecordKind::Hold, Some("G"), None, &[]),
        (RecordKind::Evidence, None, None, &[&a, &b]),
        (RecordKind::Evidence, Some(&b[..8]), None, &[&b]),
        (RecordKind::Evidence, None, Some("market"), &[&a]),
        (RecordKind::Note, Some(&notes), None, &[&note_1, &note_2]),
    ];
    for (kind, prefix, org_unit, expected) in lists {
        let (prefix, org_unit) = (prefix.map(str::to_owned), org_unit.map(str::to_owned));
        assert_listed(&agency, &ListPage { prefix, org_unit, ..all_of(kind) }, expected);
    }
}

#[test]
fn i10_the_size_of_a_page_is_limited() {
    let mut agency = Agency::new();
    for number in 0..PAGE_ITEMS_MAX {
        let org_unit = org_unit(&format!("u-{number:04}"), Some("city"));
        agency.done(&administrator(), UpdateOrgUnit { org_unit });
    }
    let units = |limit| ask(&agency.kv, ListPage { limit, ..all_of(RecordKind::OrgUnit) });
    assert_eq!(units(0).items.len(), PAGE_ITEMS_DEFAULT);
    assert_eq!(units(7).items.len(), 7);
    let page = units(u32::MAX);
    assert_eq!(page.items.len(), PAGE_ITEMS_MAX);
    let rest = ask(&agency.kv, ListPage { after: page.next, ..all_of(RecordKind::OrgUnit) });
    assert_eq!((rest.items.len(), rest.next), (6, None));
}

/// The model checks what is on each list.
#[test]
fn r4_r10_r11_r13_r27_i8_work_lists_are_ordered_and_filtered_by_unit() {
    let mut agency = Agency::new();
    for case in ["C-1", "C-2", "C-3"] {
        agency.create_case(case);
    }
    agency.done(&officer(), east_case("C-4"));
    agency.done(&traffic_officer(), traffic_case("T-1"));
    let market = agency.unassigned().evidence_id;
    let traffic = agency.put(&traffic_officer(), complete()).evidence_id;
    let unowned = agency.unowned().evidence_id;
    let assigned = agency.put(&station(), photo("C-1")).evidence_id;
    for (days, case) in [(30, "C-1"), (10, "C-1"), (20, "T-1")] {
        let review_at = Some(agency.now.plus_days(days));
        let hold = CreateHold { review_at, ..new_hold(HoldReason::Attack, of_case(case)) };
        agency.done(&developer(), hold);
    }
    agency.close_case("C-2");
    agency.done(&officer(), application(assigned));
    // Later cases and applications are due earlier.
    agency.update_policy(|policy| (policy.archive_days, policy.response_days) = (1, 5));
    agency.close_case("C-3");
    agency.done(&officer(), close("C-4"));
    agency.done(&officer(), application(assigned));
    agency.done(&officer(), application(traffic));

    let check = |agency: &Agency, of: RecordList, org_unit: Option<&str>, expected: &[&str]| {
        let page = ListPage { org_unit: org_unit.map(str::to_owned), ..page_of(of) };
        assert_listed(agency, &page, expected);
    };
    let [a, b, c, d] = [market, traffic, unowned, assigned].map(|id| id.to_string());
    check(&agency, RecordList::Unassigned, None, &[&a, &b, &c]);
    check(&agency, RecordList::Unassigned, Some("market"), &[&a]);
    check(&agency, RecordList::Unassigned, Some("city"), &[&a, &b]);
    check(&agency, RecordList::ArchiveDue, None, &["C-3", "C-4", "C-2"]);
    check(&agency, RecordList::ArchiveDue, Some("market-east"), &["C-4"]);
    check(&agency, RecordList::ArchiveOverdue, None, &[]);
    check(&agency, RecordList::HoldsToReview, None, &["H2", "H3", "H1"]);
    check(&agency, RecordList::HoldsToReview, Some("traffic"), &["H3"]);
    check(&agency, RecordList::GrantsPending, None, &["G2", "G3", "G1"]);
    check(&agency, RecordList::GrantsPending, Some("traffic"), &["G3"]);
    agency.pass_days(2);
    check(&agency, RecordList::ArchiveOverdue, None, &["C-3", "C-4"]);
    check(&agency, RecordList::ArchiveOverdue, Some("market-east"), &["C-4"]);
    agency.pass_days(730);
    check(&agency, RecordList::RetentionExpired, None, &[&a, &b, &c, &d]);
    check(&agency, RecordList::RetentionExpired, Some("market"), &[&a, &d]);
    agency.done(&custodian(), proposal(&[market]));
    agency.done(&traffic_custodian(), proposal(&[traffic]));
    check(&agency, RecordList::DispositionsPending, None, &["D1", "D2"]);
    check(&agency, RecordList::DispositionsPending, Some("traffic"), &["D2"]);
}

#[test]
fn r17_active_recorders_without_recent_evidence_are_listed() {
    let mut agency = Agency::new();
    let recorder = |id: &str, org_unit: &str, active| UpdateRecorder {
        recorder: Recorder { id: id.to_owned(), active, ..recorder_of(org_unit) },
    };
    agency.done(&administrator(), recorder("BWC-0043", "traffic", true));
    agency.done(&administrator(), recorder("BWC-0044", "market", false));
    let silent = page_of(RecordList::RecordersSilent);
    assert_listed(&agency, &silent, &[]);
    for (days, expected) in [(6, &[][..]), (2, &["BWC-0043"]), (6, &["BWC-0043"])] {
        agency.put(&station(), complete());
        agency.pass_days(days);
        assert_listed(&agency, &silent, expected);
    }
    let market = ListPage { org_unit: Some("market".to_owned()), ..silent.clone() };
    assert_listed(&agency, &market, &[]);
    agency.pass_days(2);
    assert_listed(&agency, &silent, &[RECORDER, "BWC-0043"]);
}

/// This saves a write for most uploads.
#[test]
fn r17_the_last_use_of_a_recorder_is_stored_once_an_hour() {
    let mut agency = Agency::new();
    let key = [&[0x74][..], RECORDER.as_bytes()].concat();
    let mut last_use = |later_ms| {
        agency.now = plus(agency.now, later_ms);
        agency.put(&station(), complete());
        agency.kv.get(&key).cloned().expect("stored")
    };
    let first = last_use(0);
    assert_eq!(last_use(0), first);
    assert_ne!(last_use(HOUR_MS), first);
}

#[test]
fn r1_r9_a_case_report_names_the_stages_without_evidence() {
    let mut agency = Agency::new();
    agency.update_policy(|policy| policy.case_files.documents.clear());
    agency.create_case("C-1");
    let report = |agency: &Agency| ask(&agency.kv, CaseName { case: "C-1".to_owned() });
    for stage in &Stage::ALL[1..] {
        let kind = EvidenceKind::Document;
        agency.put(&station(), Descriptor { kind, ..descriptor_of("C-1", *stage) });
    }
    let found = report(&agency);
    let missing =
        ["R1: no evidence for stage initiation", "R9: investigation has no audio-visual recording"];
    assert_eq!(found.missing, missing);
    assert!(!found.truncated);
    let required: Vec<Stage> =
        found.stages.iter().filter(|it| it.audio_visual_required).map(|it| it.stage).collect();
    assert_eq!(required, [Stage::Investigation]);
    agency.sealed_in_case("C-1");
    agency.put(&station(), descriptor_of("C-1", Stage::Initiation));
    assert_eq!(report(&agency).missing, [""; 0]);
}

#[test]
fn i10_the_pending_dispositions_of_some_items_are_listed_without_the_others() {
    let mut agency = Agency::new();
    agency.expired("C-1", 5);
    for items in [&[id(1), id(2)][..], &[id(3)], &[id(4)]] {
        agency.done(&custodian(), proposal(items));
    }
    for (items, expected) in
        [(format!("{}+{}+{}", id(4), id(2), id(1)), &["D1", "D3"][..]), (id(5).to_string(), &[])]
    {
        let prefix = Some(format!("evidence/{items}"));
        let list = ListPage { prefix, ..page_of(RecordList::DispositionsPending) };
        assert_listed(&agency, &list, expected);
    }
}

#[test]
fn r19_r23_the_lists_to_decide_leave_out_other_units_and_what_needs_a_clearance() {
    let mut agency = Agency::new();
    agency.expired("C-1", 2);
    agency.done(&custodian(), proposal(&[id(1)]));
    agency.done(&officer(), application(id(2)));
    let read = |reader, list, prefix: Option<&str>| {
        let query = ListPage { prefix: prefix.map(str::to_owned), ..page_of(list) };
        ask(&agency.kv, ReadAs { reader, query }).items
    };
    for list in [RecordList::GrantsPending, RecordList::DispositionsPending] {
        assert_eq!(read(head(), list, Some(TO_DECIDE)).len(), 1);
        assert_eq!(read(traffic_head(), list, Some(TO_DECIDE)), []);
        assert_eq!(read(traffic_head(), list, None).len(), 1);
    }
    let found = read(head(), RecordList::DispositionsPending, Some(TO_DECIDE));
    let Record::Disposition(it) = &found[0].record else { panic!("{found:?}") };
    assert_eq!((it.evidence.len(), it.proposed.reason.as_str()), (0, "(classified)"));
}
