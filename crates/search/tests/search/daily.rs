//! What the console asks: records by a part of their name, own evidence, and what expires.

use custos_core::{records::*, search::*, *};
use custos_ledger::finding::FindRecords;
use custos_search::Commit;

use crate::world::{World, actor, developer, minute, video};

const COMMITS: [Commit; 2] = [Commit::WhenFull, Commit::Now];

impl World {
    #[track_caller]
    fn expect(&self, reader: &Actor, expected: &[EvidenceId], set: impl FnOnce(&mut SearchFilter)) {
        let mut query = Search::default();
        set(&mut query.filter);
        let page = self.index.search(reader, &query).expect("searched");
        let found = Vec::from_iter(page.results.iter().map(|it| it.evidence.evidence_id));
        assert_eq!(
            (&found[..], page.total_size),
            (expected, Some(expected.len() as u64)),
            "{query:?}"
        );
    }

    /// Returns the IDs and the total.
    fn records(&self, reader: &Actor, query: FindRecords) -> (String, u64) {
        let found = match query.needs_index() {
            true => self.index.cases(reader, &query).expect("found"),
            false => self.read(reader, query).expect("found"),
        };
        (Vec::from_iter(found.items.iter().map(|it| it.record.id())).join(" "), found.total)
    }

    fn named_officer(&mut self, id: &str, title: &str, number: &str, unit: &str) -> Actor {
        let person = Person {
            id: id.into(),
            title: Some(title.into()),
            role: Role::Officer,
            org_unit: unit.into(),
            certificate_no: Some(number.into()),
            clearance: Classification::Ordinary,
            active: true,
        };
        self.must(UpdatePerson { person });
        actor(id, Role::Officer)
    }
}

fn typed(kind: RecordKind, text: &str) -> FindRecords {
    FindRecords { text: text.into(), ..FindRecords::of(kind) }
}

#[test]
fn r19_cases_are_found_by_a_part_and_only_by_those_who_may_read_them() {
    let mut world = World::new();
    let zhao = world.named_officer("zhao", "赵敏", "110", "market");
    for (id, unit, title, officers) in [
        ("17", "market", "Noise", &[][..]),
        ("罚〔2026〕17号", "market", "占道经营", &["110"]),
        ("2026-0017", "traffic", "Market stall", &[]),
        ("2026-1702", "traffic", "Noise", &[]),
        ("secret-17", "market", "占道", &["110"]),
        ("port-17", "port", "占道", &[]),
    ] {
        world.now = world.now.plus_seconds(1);
        world.case(id, unit, title, officers);
    }
    world.classify_case("secret-17", Classification::Privacy);
    let case = |text| typed(RecordKind::Case, text);
    for commit in COMMITS {
        world.update(commit);
        for (query, ids, total) in [
            (case("１７"), "17 2026-0017 罚〔2026〕17号 2026-1702", 4),
            (FindRecords { offset: 1, limit: 1, ..case("17") }, "2026-0017", 4),
            (FindRecords { offset: usize::MAX, ..case("") }, "", 4),
            (case("罚[2026]1"), "罚〔2026〕17号", 1),
            (case("占道"), "罚〔2026〕17号", 1),
            (case("2026-00 mar"), "2026-0017", 1),
            (FindRecords { mine: true, ..case("") }, "罚〔2026〕17号", 1),
            (FindRecords { org_unit: Some("traffic".into()), ..case("noise") }, "2026-1702", 1),
            (FindRecords { case_state: Some(CaseState::Closed), ..case("") }, "", 0),
            (
                FindRecords {
                    ids: ["secret-17", "port-17", "17"].map(Into::into).into(),
                    ..case("")
                },
                "17",
                1,
            ),
        ] {
            assert_eq!(world.records(&zhao, query.clone()), (ids.into(), total), "{query:?}");
        }
    }
}

#[test]
fn r23_the_whole_directory_of_the_own_agency_is_searched_with_whole_names_first() {
    let mut world = World::new();
    for number in 0..1000 {
        world.named_officer(&format!("a{number}"), "Other", &format!("5{number:03}"), "traffic");
    }
    world.named_officer("x", "赵敏", "111", "port");
    world.named_officer("y", "赵敏华", "112", "traffic");
    let zhao = world.named_officer("zhao", "赵敏", "110", "market");
    let person = |text| typed(RecordKind::Person, text);
    assert_eq!(world.records(&zhao, person("赵 敏")), ("zhao y".into(), 2));
    let ids = ["110", "111", "y", "nobody", &"x".repeat(9999)].map(Into::into).into();
    assert_eq!(world.records(&zhao, FindRecords { ids, ..person("") }), ("y zhao".into(), 2));
    assert_eq!(world.read(&zhao, typed(RecordKind::Key, "")).expect_err("rejected").field, "kind");
    assert!(world.read(&actor("market", Role::Station), person("")).is_err());
}

#[test]
fn names_and_short_numbers_find_evidence() {
    let mut world = World::new();
    let zhao = world.named_officer("zhao", "Zhao Min 赵敏", "110", "market");
    world.case("2026-0017", "market", "Stall", &[]);
    let named = world.put(Descriptor {
        officers: vec!["110".into()],
        case: Some("2026-0017".into()),
        ..video(-10)
    });
    let uploaded = world.put_with(&zhao, video(-20), |_| {}).expect("sealed");
    let recorded = world.put(Descriptor { recorder: Some("BWC-00042".into()), ..video(-30) });
    world.put(Descriptor { recorder: Some("BWC-00142".into()), ..video(-40) });
    for commit in COMMITS {
        world.update(commit);
        let own = &[named, uploaded][..];
        for (word, expected) in
            [("赵敏", own), ("min", own), ("mi", &[]), ("17", &[named]), ("４２", &[recorded])]
        {
            world.expect(&zhao, &[], |filter| filter.text = vec![word.into()]);
            world.expect(&zhao, expected, |filter| {
                (filter.text, filter.lenient) = (vec![word.into()], true)
            });
        }
        world.expect(&zhao, &[named], |filter| {
            (filter.case, filter.lenient) = (Some("17".into()), true)
        });
        world.expect(&zhao, &[], |filter| (filter.case, filter.lenient) = (Some("-".into()), true));
        world.expect(&zhao, &[recorded], |filter| {
            (filter.recorder, filter.lenient) = (Some("42".into()), true)
        });
        world.expect(&zhao, own, |filter| {
            (filter.officer, filter.lenient) = (Some("110".into()), true)
        });
        world.expect(&zhao, own, |it| it.mine = true);
        world.expect(&zhao, &[uploaded], |it| (it.mine, it.unassigned) = (true, true));
        world.expect(&zhao, &[recorded], |it| it.among = vec![recorded]);
    }
}

#[test]
fn r10_what_expires_follows_a_policy_that_is_newer_than_the_index() {
    let mut world = World::new();
    let id = world.put(video(-10));
    let end = |world: &World| {
        world.read(&developer(), custos_ledger::GetRetentionStatus(id)).expect("read").retain_until
    };
    let check = |world: &World| {
        let (at, after) = (Some(end(world)), Some(end(world).plus_seconds(1)));
        world.expect(&developer(), &[], |it| it.expires_before = at);
        world.expect(&developer(), &[], |it| it.expires_since = after);
        world.expect(&developer(), &[id], |it| (it.expires_since, it.expires_before) = (at, after));
    };
    for commit in COMMITS {
        world.update(commit);
        check(&world);
    }
    world.change_policy(|it| it.kinds = RecordsPolicy::kinds(9000, 9000));
    assert_eq!(end(&world), minute(0).plus_days(9000));
    check(&world);
}
