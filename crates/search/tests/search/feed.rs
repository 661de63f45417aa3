use std::collections::BTreeMap;

use custos_core::{
    feed::{ChangeBatch, ChangeKind, Feed},
    records::*,
    *,
};
use custos_ledger::{Command, ListChanges, feed::Position};

use crate::world::{World, actor, developer, video};

/// Keeps the revision of each record, and rejects a change that is missed or doubled.
#[derive(Clone)]
pub(crate) struct Consumer {
    reader: Actor,
    feed: Feed,
    position: String,
    records: BTreeMap<String, Option<Revision>>,
    resets: usize,
}

impl Consumer {
    pub(crate) fn new(reader: Actor, feed: Feed) -> Self {
        Self { reader, feed, position: String::new(), records: BTreeMap::new(), resets: 0 }
    }

    fn next(&self, world: &World) -> Result<ChangeBatch, Rejection> {
        world.read(
            &self.reader,
            ListChanges { feed: self.feed, position: Position::parse(&self.position) },
        )
    }

    fn step(&mut self, world: &World) -> bool {
        let batch = self.next(world).expect("permitted");
        if batch.reset {
            self.records.clear();
            self.resets += 1;
        }
        for change in batch.changes {
            let was_known = self.records.remove(&change.id).is_some();
            assert!(
                change.kind == ChangeKind::Destroyed
                    || was_known != (change.kind == ChangeKind::Appeared),
                "{change:?}"
            );
            if matches!(change.kind, ChangeKind::Appeared | ChangeKind::Changed) {
                self.records
                    .insert(change.id, change.case.or(change.evidence.and_then(|it| it.metadata)));
            }
        }
        self.position = batch.position;
        batch.current
    }

    #[track_caller]
    pub(crate) fn expect_current(&mut self, world: &World) {
        while !self.step(world) {}
        let kind =
            Some(if self.feed == Feed::Cases { RecordKind::Case } else { RecordKind::Evidence });
        let list = ListPage {
            list: RecordList::All,
            kind,
            org_unit: None,
            prefix: None,
            after: None,
            limit: 1000,
        };
        let listed = world.read(&self.reader, list).expect("listed").items;
        assert_eq!(
            self.records,
            listed.into_iter().map(|it| (it.record.id().to_owned(), Some(it))).collect()
        );
    }
}

fn start(items: usize) -> (World, Consumer, Vec<EvidenceId>) {
    let mut world = World::new();
    let reader = world.person("feed", Role::Integration, "traffic", Classification::Ordinary);
    ["A", "B"].into_iter().for_each(|case| world.case(case, "traffic", "title", &[]));
    let ids =
        (0..items).map(|_| world.put(Descriptor { case: Some("A".into()), ..video(-9) })).collect();
    (world, Consumer::new(reader, Feed::Evidence), ids)
}

#[test]
fn r24_a_consumer_that_is_years_behind_gets_all_that_a_large_case_withdrew_and_returned() {
    let (mut world, mut slow, ids) = start(300);
    assert!(!slow.step(&world), "the list has several batches");
    let mut fast = slow.clone();
    world.classify_case("A", Classification::Privacy);
    let hidden = slow.next(&world).expect("read").changes;
    assert!(hidden.len() == 100 && hidden.iter().all(|it| it.evidence.is_none()), "R19");
    fast.expect_current(&world);
    assert!(fast.records.is_empty());
    world.must(AssignEvidence {
        evidence: ids[0],
        case: "B".into(),
        stage: Stage::Review,
        reason: Some("test".into()),
    });
    world.classify_case("A", Classification::Ordinary);
    fast.expect_current(&world);
    world.update(custos_search::Commit::Now);
    world.destroy(ids[1]);
    for consumer in [&mut slow, &mut fast] {
        consumer.expect_current(&world);
        assert_eq!((consumer.records.len(), consumer.resets), (298, 1));
    }
    assert_eq!(world.find(&slow.reader, Default::default()).len(), 298);
}

#[test]
fn r19_a_position_counts_only_for_the_same_reader_permissions_feed_and_log() {
    let (mut world, mut consumer, _) = start(1);
    let backup = world.state.0.read().clone();
    world.put(video(-9));
    consumer.expect_current(&world);
    let resets = |world: &World, consumer: &Consumer| consumer.next(world).expect("read").reset;
    let at = |position: &str| Consumer { position: position.into(), ..consumer.clone() };
    assert!(!resets(&world, &consumer) && !resets(&world, &at("15")));
    assert!(resets(&world, &at("0")), "the reader was registered later");
    assert!(resets(&world, &at(&u64::MAX.to_string())));
    assert!(resets(&world, &Consumer { feed: Feed::Cases, ..consumer.clone() }));
    assert!(resets(&world, &Consumer { reader: developer(), ..consumer.clone() }));
    world.person("feed", Role::Integration, "market", Classification::Ordinary);
    assert!(!resets(&world, &consumer), "the agency is the same");
    world.person("feed", Role::Integration, "market", Classification::Privacy);
    assert!(resets(&world, &consumer));
    *world.state.0.write() = backup;
    world.put(video(-9));
    assert!(resets(&world, &consumer), "a restored log has other entries");
}

#[test]
fn r23_watching_has_its_own_permission() {
    let mut world = World::new();
    for role in Role::ALL.iter().copied() {
        let reader = if role.is_person() {
            world.person("x", role, "city", Classification::Ordinary)
        } else {
            actor("x", role)
        };
        let may = matches!(
            role,
            Role::Developer | Role::Custodian | Role::UnitHead | Role::Auditor | Role::Integration
        );
        assert_eq!(
            world.submit(&reader, Command::RecordWatch { feed: Feed::Cases, from: None }).is_ok(),
            may,
            "{role}"
        );
        assert_eq!(Consumer::new(reader, Feed::Cases).next(&world).is_ok(), may, "{role}");
    }
}
