//! Pages of evidence and custody entries.

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, LogIndex, Stage,
    limits::{PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX},
};
use custos_ledger::{Command, ListEvidence};

use crate::{
    agency::{Agency, change_case_stage, officer, records},
    world::{World, ask, complete, id, numbered, numbered_id, other_station, parts, station, view},
};

/// IDs of a page of evidence, and where the next page begins.
fn list(
    world: &World,
    after: Option<EvidenceId>,
    limit: usize,
    case: Option<&str>,
) -> (Vec<EvidenceId>, Option<EvidenceId>) {
    let case = case.map(str::to_owned);
    let page = ask(&world.kv, ListEvidence { after, limit, case, recording: None });
    (page.items.iter().map(|item| item.evidence_id).collect(), page.resume_after)
}

#[test]
fn sealed_evidence_is_listed_by_id() {
    let mut world = World::begun();
    for number in [5, 255, 3, 1, 4, 0] {
        world.sealed(&station(), number, complete());
    }
    world.open(&station(), 2, complete());
    let first = [0, 1, 3, 4].map(id).to_vec();
    assert_eq!(list(&world, None, 4, None), (first, Some(id(4))));
    assert_eq!(list(&world, Some(id(4)), 4, None), (vec![id(5), id(255)], None));
    assert_eq!(list(&world, None, 6, None).1, None);
    assert_eq!(list(&world, Some(id(255)), 6, None), (vec![], None));
}

#[test]
fn the_evidence_of_a_case_is_found_by_the_exact_case_id() {
    let mut world = World::begun();
    // The last bytes of a key are the evidence ID, which looks like a longer case ID here.
    for (number, case) in [(b'a', "a"), (b'b', "aa"), (b'c', "a"), (b'd', "b")] {
        let case = Some(case.to_owned());
        world.sealed(&station(), number, Descriptor { case, ..complete() });
    }
    world.sealed(&station(), b'e', Descriptor { case: None, ..complete() });
    let [a, b, c, d] = [b'a', b'b', b'c', b'd'].map(id);
    let long = "x".repeat(100_000);
    for (case, expected) in
        [("a", vec![a, c]), ("aa", vec![b]), ("b", vec![d]), ("", vec![]), (&long, vec![])]
    {
        assert_eq!(list(&world, None, 0, Some(case)), (expected, None));
    }
    assert_eq!(list(&world, None, 1, Some("a")), (vec![a], Some(a)));
    assert_eq!(list(&world, Some(a), 1, Some("a")), (vec![c], None));
}

/// Seals many evidence items.
fn seal_many(world: &mut World, count: usize, descriptor: &Descriptor) {
    for number in 0..count {
        world.execute(&station(), numbered(number, descriptor.clone())).expect("opened");
        let seal = Command::Seal {
            evidence_id: numbered_id(number),
            parts: parts(1),
            written: Default::default(),
        };
        world.execute(&station(), seal).expect("sealed");
    }
}

#[test]
fn i10_a_page_has_a_limited_number_of_items() {
    let mut world = World::begun();
    seal_many(&mut world, 1100, &Descriptor::of_kind(EvidenceKind::Photo));
    assert_eq!(list(&world, None, usize::MAX, None).0.len(), PAGE_ITEMS_MAX);
    assert_eq!(list(&world, None, 0, None).0.len(), PAGE_ITEMS_DEFAULT);
    let (items, next) = world.entries(LogIndex(7), usize::MAX, None, None);
    assert_eq!((items.len(), next), (PAGE_ITEMS_MAX, Some(LogIndex(7 + 1000))));
    assert_eq!(items[0].index, LogIndex(7));
    assert_eq!(world.entries(LogIndex(u64::MAX), usize::MAX, None, None), (vec![], None));
    let (items, next) = world.entries(LogIndex(2200), 0, None, None);
    assert_eq!((items.len(), next), (1, None));
}

#[test]
fn i10_a_page_of_large_records_has_fewer_items() {
    let mut world = World::begun();
    let large = Descriptor {
        officers: vec!["o".repeat(256); 32],
        note: Some("n".repeat(4096)),
        ..complete()
    };
    seal_many(&mut world, 200, &large);
    let (mut ids, mut next) = list(&world, None, 1000, None);
    assert!(next.is_some());
    while let Some(after) = next {
        let page = list(&world, Some(after), 1000, None);
        ids.extend(page.0);
        next = page.1;
    }
    assert_eq!(ids, (0..200).map(numbered_id).collect::<Vec<_>>());
}

#[test]
fn i4_the_entries_of_an_evidence_item_or_record_are_found() {
    let mut world = World::begun();
    world.sealed(&station(), 1, complete());
    world.sealed(&other_station(), 2, complete());
    for _ in 0..3 {
        world.execute(&station(), view(1, 0, 1)).expect("recorded");
        world.execute(&other_station(), view(2, 0, 1)).expect("recorded");
    }
    let page = |from, limit| {
        let (items, next) = world.entries(LogIndex(from), limit, Some(id(1)), None);
        (items.iter().map(|item| item.index.0).collect::<Vec<_>>(), next)
    };
    assert_eq!(page(0, 3), (vec![1, 2, 5], Some(LogIndex(7))));
    assert_eq!(page(7, 3), (vec![7, 9], None));
    assert_eq!(page(u64::MAX, 3), (vec![], None));

    let mut agency = Agency::new();
    agency.create_case("C-1");
    agency.create_case("C-11");
    agency.close_case("C-1");
    let command = change_case_stage("C-1", Stage::Review);
    agency.rejection(&officer(), records(command));
    let entries = agency.entries_of("case/C-1");
    let actions: Vec<&str> = entries.iter().map(|it| it.action.name()).collect();
    assert_eq!(actions, ["case-opened", "case-closed", "rejected"]);
    assert_eq!(agency.entries_of("case/C-11").len(), 1);
    assert!(agency.entries_of("case/C").is_empty() && agency.entries_of("").is_empty());
    let after_first = LogIndex(entries[0].index.0 + 1);
    let (items, next) = agency.entries(after_first, 1, None, Some("case/C-1"));
    assert_eq!((&items[..], next), (&entries[1..2], Some(entries[2].index)));
}
