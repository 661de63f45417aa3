//! Compares searches and feeds with what the ledger itself lets each reader read, after random
//! commands, commits and restarts.

use custos_core::{
    feed::Feed,
    records::*,
    search::{Search, SearchFilter, TimeOfDay},
    *,
};
use custos_ledger::{GetEvidenceSummary, GetRetentionStatus};
use custos_search::Commit;
use fastrand::Rng;

use crate::{
    feed::Consumer,
    world::{UNITS, World, actor, developer, minute, video},
};

const OFFICERS: [&str; 3] = ["1", "2", "3"];
const CASES: [&str; 5] = ["C0", "C1", "C2", "C3", "unregistered"];
const UNIT_IDS: [&str; 4] = ["city", "traffic", "market", "port"];
const TEXTS: [&str; 5] = ["south gate", "gate south", "南门市场", "市南门", "north 市场"];
const TERMS: [&str; 7] = ["south gate", "gate", "north", "南门", "门市场", "市", "场南"];

fn pick<T: Clone>(random: &mut Rng, items: &[T]) -> T {
    items[random.usize(..items.len())].clone()
}

/// Returns one of the items in one of `times` calls.
fn one<T: Clone + Into<U>, U>(random: &mut Rng, times: u32, items: &[T]) -> Option<U> {
    (random.u32(..times) == 0).then(|| pick(random, items).into())
}

fn claims(r: &mut Rng, base: Descriptor) -> Descriptor {
    let Descriptor { captured_at, captured_until, .. } = video(r.i64(-60..0) * 30);
    Descriptor {
        captured_at,
        captured_until,
        officers: vec![pick(r, &OFFICERS).into()],
        recorder: one(r, 1, &["a", "b"]),
        location: one(r, 2, &TEXTS),
        note: one(r, 3, &TEXTS),
        ..base
    }
}

fn change(world: &mut World, people: &[Actor], ids: &mut Vec<EvidenceId>) {
    let r = &mut world.random.fork();
    let (evidence, case, reason) = (pick(r, ids), pick(r, &CASES).to_owned(), "test".to_owned());
    let classification = pick(r, Classification::ALL);
    match r.u32(..14) {
        0 => world.twice(ClassifyEvidence { evidence, classification, reason }),
        1 => world.classify_case(&case, classification),
        2 | 3 => world.twice(AssignEvidence {
            evidence,
            case,
            stage: pick(r, Stage::ALL),
            reason: Some(reason),
        }),
        4 => world.must(CreateNote {
            evidence,
            text: pick(r, &TEXTS).into(),
            supersedes: None,
            position_ms: None,
        }),
        5 => {
            let sealed = world
                .read(&developer(), GetEvidenceSummary(evidence))
                .expect("read")
                .expect("sealed");
            world.twice(UpdateEvidence {
                evidence,
                descriptor: claims(r, sealed.descriptor),
                reason,
            });
        }
        6 => {
            let [add_officers, remove_officers] =
                [(); 2].map(|()| Vec::from_iter(one(r, 2, &OFFICERS)));
            world.twice(UpdateCase {
                case,
                title: one(r, 2, &TEXTS),
                location: one(r, 2, &TEXTS),
                custodian: None,
                add_officers,
                remove_officers,
                add_parties: Vec::new(),
                reason,
            });
        }
        7 => {
            let person = pick(r, people);
            world.person(&person.name, person.role, pick(r, &UNIT_IDS), classification);
        }
        8 => {
            let target = EvidenceFilter {
                evidence: one(r, 5, ids),
                recording: one(r, 6, &["R1"]),
                case: one(r, 4, &CASES),
                stage: one(r, 6, Stage::ALL),
                org_unit: one(r, 6, &UNIT_IDS),
                recorder: one(r, 6, &["a"]),
                officer: one(r, 6, &OFFICERS),
                location: one(r, 6, &TEXTS),
                kind: one(r, 8, &[EvidenceKind::Audio]),
                from: one(r, 6, &[minute(-900)]),
                until: one(r, 6, &[minute(-600)]),
            };
            let holder = pick(
                r,
                &[developer(), actor("city", Role::Custodian), actor("port", Role::Custodian)],
            );
            let _ = world.execute(
                &holder,
                CreateHold {
                    reason: HoldReason::Complaint,
                    text: None,
                    reference: None,
                    target,
                    review_at: None,
                },
            );
        }
        9 => world.twice(ReleaseHold { hold: format!("H{}", r.u32(1..15)), reason }),
        _ => {
            let uploaders =
                [developer(), pick(r, people), actor(pick(r, &UNIT_IDS), Role::Station)];
            let base = Descriptor {
                kind: pick(r, &EvidenceKind::ALL[..2]),
                case: one(r, 2, &CASES),
                recording: one(r, 4, &["R1", "R2"]),
                sequence: None,
                classification: one(r, 4, Classification::ALL),
                ..video(0)
            };
            let content = Blake3Hash([r.u8(..100); 32]);
            ids.extend(
                world.put_with(&pick(r, &uploaders), claims(r, base), |it| it.blake3 = content),
            );
        }
    }
}

fn filter(r: &mut Rng) -> SearchFilter {
    let periods = [(1380, 120), (63, 600)].map(|(from_minute, until_minute)| TimeOfDay {
        from_minute,
        until_minute,
        utc_offset_minutes: 480,
    });
    SearchFilter {
        text: (0..2).filter_map(|_| one(r, 4, &TERMS)).collect(),
        since: one(r, 8, &[minute(-895), minute(-896)]),
        until: one(r, 8, &[minute(-300)]),
        time_of_day: one(r, 8, &periods),
        officer: one(r, 10, &OFFICERS),
        recorder: one(r, 10, &["a"]),
        station: one(r, 15, &UNIT_IDS),
        location: one(r, 15, &TERMS),
        org_unit: one(r, 10, &UNIT_IDS),
        case: one(r, 15, &CASES),
        case_type: one(r, 10, &CaseType::ALL[..2]),
        recording: one(r, 20, &["R1"]),
        kind: one(r, 10, &EvidenceKind::ALL[..2]),
        classification: one(r, 10, Classification::ALL),
        held: one(r, 4, &[true, false]),
        ..SearchFilter::default()
    }
}

fn case_of(world: &World, reader: &Actor, id: &str) -> Option<Case> {
    match world.read(reader, RecordName { kind: RecordKind::Case, id: id.into() }).ok()??.record {
        Record::Case(case) => Some(case),
        _ => None,
    }
}

fn matches(world: &World, reader: &Actor, item: &EvidenceSummary, filter: &SearchFilter) -> bool {
    fn is<T: PartialEq>(wanted: Option<T>, found: Option<T>) -> bool {
        wanted.is_none() || wanted == found
    }
    let Some(Revision { record: Record::Evidence(metadata), .. }) = &item.metadata else {
        panic!("no metadata")
    };
    let it = item.current_descriptor();
    let case = |reader| case_of(world, reader, metadata.case.as_ref()?);
    let has_location = |term: &String| {
        let of_case = case(reader).and_then(|it| it.location);
        it.location.iter().chain(&of_case).any(|it| it.contains(term))
    };
    let has_text = |term: &String| {
        let list = ListPage {
            list: RecordList::All,
            kind: Some(RecordKind::Note),
            org_unit: None,
            prefix: Some(metadata.id.clone()),
            after: None,
            limit: 0,
        };
        let notes = world.read(reader, list).expect("listed").items;
        notes.iter().any(|it| matches!(&it.record, Record::Note(it) if it.text.contains(term)))
            || has_location(term)
            || [&it.note, &case(reader).and_then(|it| it.title)]
                .into_iter()
                .flatten()
                .any(|it| it.contains(term))
    };
    let start_minute = it.captured_at.expect("claimed").as_millis() / 60_000;
    let is_in_period = |period: TimeOfDay| {
        (0..5).any(|passed| {
            let local = ((start_minute + passed + 480) % 1440) as u32;
            let (is_after, is_before) = (local >= period.from_minute, local < period.until_minute);
            if period.from_minute < period.until_minute {
                is_after && is_before
            } else {
                is_after || is_before
            }
        })
    };
    let unit = UNITS.iter().find(|(id, _)| Some(*id) == metadata.org_unit.as_deref());
    let holds = || world.read(reader, GetRetentionStatus(item.evidence_id)).expect("read").holds;
    let of_case = metadata
        .case
        .as_ref()
        .and_then(|it| case_of(world, &developer(), it))
        .map(|it| it.classification);
    filter.since.is_none_or(|since| it.captured_until > Some(since))
        && filter.until.is_none_or(|until| it.captured_at < Some(until))
        && filter.time_of_day.is_none_or(is_in_period)
        && is(filter.officer.as_ref(), it.officers.first())
        && is(filter.recorder.as_ref(), it.recorder.as_ref())
        && is(filter.station.as_ref(), Some(&item.uploaded_by))
        && filter.location.as_ref().is_none_or(has_location)
        && filter
            .org_unit
            .as_deref()
            .is_none_or(|above| unit.is_some_and(|it| it.0 == above || it.1 == Some(above)))
        && is(filter.case.as_ref(), metadata.case.as_ref().or(it.case.as_ref()))
        && is(filter.case_type, case(reader).map(|it| it.case_type))
        && is(filter.recording.as_ref(), it.recording.as_ref())
        && is(filter.kind, Some(it.kind))
        && is(filter.classification, of_case.max(Some(metadata.classification)))
        && filter.text.iter().all(has_text)
        && filter.held.is_none_or(|is_held| holds().is_empty() != is_held)
}

#[test]
fn r15_r19_r24_searches_and_feeds_show_exactly_what_the_ledger_lets_each_reader_read() {
    let rounds = custos_testkit::short_or_long(1, 20);
    (0..rounds).for_each(|_| run(World::new()));
}

fn run(mut world: World) {
    let others = [
        ("feed", Role::Integration),
        ("audit", Role::Auditor),
        ("helper", Role::Auxiliary),
        ("admin", Role::Administrator),
    ];
    let people = others.into_iter().chain(OFFICERS.map(|it| (it, Role::Officer)));
    let people: Vec<_> = people
        .map(|(name, role)| world.person(name, role, "traffic", Classification::Privacy))
        .collect();
    for (case, unit) in CASES.into_iter().zip(UNIT_IDS) {
        world.case(case, unit, "north", if unit == "port" { &[] } else { &["1"] });
    }
    let mut consumers = [(0, Feed::Evidence), (1, Feed::Evidence), (0, Feed::Cases)]
        .map(|(person, feed)| Consumer::new(people[person].clone(), feed));
    let (mut ids, mut found) = (vec![world.put(video(-10))], 0);
    let r = &mut world.random.fork();
    for _ in 0..400 {
        change(&mut world, &people, &mut ids);
        match r.u32(..50) {
            0 => {
                world.restart();
                world.update(Commit::WhenFull);
            }
            1 | 2 => world.update(Commit::Now),
            3..8 => consumers[r.usize(..3)].expect_current(&world),
            _ => {}
        }
        let reader = &pick(r, &people);
        let search = Search {
            filter: filter(r),
            oldest_first: r.bool(),
            after: None,
            limit: r.usize(5..60),
        };
        let readable =
            ids.iter().filter_map(|id| world.read(reader, GetEvidenceSummary(*id)).ok()?);
        let matching = readable.filter(|it| matches(&world, reader, it, &search.filter));
        let mut expected: Vec<_> =
            matching.map(|it| (it.current_descriptor().captured_at, it.evidence_id)).collect();
        expected.sort_by(|a, b| if search.oldest_first { a.cmp(b) } else { b.cmp(a) });
        let results = world.search(reader, search.clone());
        let keys: Vec<_> =
            results.iter().map(|it| (Some(it.captured_at), it.evidence.evidence_id)).collect();
        assert_eq!(keys, expected, "{reader:?} {search:?}");
        found += usize::from(!keys.is_empty());
    }
    assert!(found > 100, "only {found} searches had results");
    consumers.iter_mut().for_each(|it| it.expect_current(&world));

    let before = world.search(&developer(), Search::default());
    world.restart();
    std::fs::remove_file(world.dir().join("meta.json")).expect("removed");
    world.update(Commit::Now);
    assert_eq!(
        world.search(&developer(), Search::default()),
        before,
        "a rebuild has the same findings"
    );
}
