//! Invariants of the ledger after each command of random sequences.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    Actor, ClusterMap, Descriptor, DiskId, DiskState, Epoch, ErasureProfile, EvidenceId,
    EvidenceKind, EvidenceRecord, FailureDomain, LedgerMember, LedgerMemberState, PlacementGroupId,
    RejectionCode, Role, RunId, Salt, SealedParts, Timestamp, records::RecordsQuery,
};
use custos_ledger::{
    Command, CommandBatch, DiskClaim, Envelope, GetCheckpoint, GetClusterMap, GetEvidence,
    GetUpload, ListEvidence, MemoryKv, NewPlacementGroup, Outcome, ProveConsistency, apply, merkle,
};
use proptest::{collection::vec, prelude::*, sample::select};

use crate::{
    agency::{Agency, DAY_MS, application, officer, people, playback, plus, records, without_log},
    cluster_world::{
        admit_as, claim, damage, init, list_damage, members, new_placement_group, policy_of_days,
        register_disks, register_node, release_disk, remove_disk, repair, report, restore, retire,
        shard,
    },
    records_values::{Generate, Source, records_commands},
    world::{
        ORIGIN, START_MS, ask, complete, developer, empty_parts, id, open, other_station, parts,
        policy, station, try_ask, view,
    },
};

const IDS: u8 = 4;

fn ids() -> impl Strategy<Value = EvidenceId> {
    (0..IDS).prop_map(id)
}

fn commands() -> impl Strategy<Value = Command> {
    prop_oneof![
        3 => on_evidence(),
        2 => on_cluster(),
    ]
}

fn on_cluster() -> impl Strategy<Value = Command> {
    // Few values, so that commands meet the same nodes and disks.
    let numbers = || 0u8..4;
    let claims = (numbers(), 0u64..6, 0u8..2).prop_map(|(number, generation, opening)| DiskClaim {
        opening: RunId([opening; 16]),
        ..claim(number, generation)
    });
    let placement_groups = vec(numbers(), 3).prop_map(|disks| NewPlacementGroup {
        profile: ErasureProfile::P2_1,
        ..new_placement_group(FailureDomain::Disk, &disks)
    });
    prop_oneof![
        2 => numbers().prop_map(register_node),
        4 => (numbers(), vec(claims, 0..3)).prop_map(|(node, claims)| register_disks(node, claims)),
        1 => numbers().prop_map(remove_disk),
        2 => numbers().prop_map(release_disk),
        3 => (vec(placement_groups, 0..3), 0u64..12).prop_map(|(placement_groups, epoch)| {
            Command::CreatePlacementGroups { placement_groups, planned_at: Epoch(epoch) }
        }),
        2 => (numbers(), numbers()).prop_map(|(disk, slot)| report(disk, damage(1, slot))),
        1 => (numbers(), numbers()).prop_map(|(disk, slot)| repair(disk, shard(1, slot))),
        3 => (numbers(), numbers(), numbers()).prop_map(|(token, name, endpoint)| {
            let endpoint = "https://ledger:740".repeat(usize::from(endpoint));
            admit_as(token, &format!("ledger-{name}"), &endpoint)
        }),
        1 => (0u64..6).prop_map(retire),
        1 => Just(Command::RecordBackup),
        1 => numbers().prop_map(restore),
    ]
}

fn on_evidence() -> impl Strategy<Value = Command> {
    let origins = select(vec![ORIGIN, "custos.test/other", "not an origin"]);
    let days = select(vec![0, 365, 730]);
    let descriptors = select(vec![
        complete(),
        Descriptor::of_kind(EvidenceKind::Photo),
        Descriptor { location: Some(String::new()), ..complete() },
    ]);
    let all_parts = select(vec![
        parts(1000),
        parts(1001),
        SealedParts { head_salt: Some(Salt([0; 16])), ..parts(1000) },
        empty_parts(),
        parts(u64::MAX),
    ]);
    let edges = || select(vec![0, 1, 999, 1000, 1001, u64::MAX]);
    let texts = || select(vec!["why", "two\nlines", ""]).prop_map(str::to_owned);
    prop_oneof![
        1 => (origins, days).prop_map(|(origin, days)| init(origin, policy_of_days(days, 365))),
        4 => (0..IDS, ids(), descriptors, 0u32..2).prop_map(|(key, id, descriptor, group)| {
            let mut command = open(key, descriptor);
            if let Command::OpenUpload { evidence_id, profile, placement_group, .. } = &mut command
            {
                *evidence_id = id;
                *profile = ErasureProfile::P2_1;
                *placement_group = PlacementGroupId(group);
            }
            command
        }),
        4 => (ids(), all_parts)
            .prop_map(|(evidence_id, parts)| Command::Seal { evidence_id, parts, written: Default::default() }),
        1 => (ids(), texts())
            .prop_map(|(evidence_id, reason)| Command::AbortUpload { evidence_id, reason }),
        3 => (0..IDS, edges(), edges()).prop_map(|(number, start, end)| view(number, start, end)),
    ]
}

/// A command and its actor.
pub(crate) fn sent() -> impl Strategy<Value = (Actor, Command)> {
    let nobody = Actor { name: String::new(), ..station() };
    let actors = select(vec![
        station(),
        station(),
        station(),
        other_station(),
        developer(),
        developer(),
        nobody,
    ]);
    (actors, commands())
}

fn envelopes() -> impl Strategy<Value = Envelope> {
    // Few enough request ids that some are used twice.
    (0u8..200, any::<[u8; 16]>(), sent()).prop_map(|(request, entry_salt, (actor, command))| {
        Envelope { signature: None, request_id: [request; 16], actor, entry_salt, command }
    })
}

/// Commands that create a cluster and, if requested, a placement group.
pub(crate) fn beginning(has_placement_group: bool) -> Vec<(Actor, Command)> {
    let placement_group = NewPlacementGroup {
        profile: ErasureProfile::P2_1,
        ..new_placement_group(FailureDomain::Disk, &[0, 1, 2])
    };
    let mut commands = vec![init(ORIGIN, policy())];
    if has_placement_group {
        commands.extend([
            register_node(0),
            register_disks(0, (0..3).map(|number| claim(number, 1)).collect()),
            Command::CreatePlacementGroups {
                placement_groups: vec![placement_group],
                planned_at: Epoch(2),
            },
        ]);
    }
    commands.into_iter().map(|command| (Actor::system(), command)).collect()
}

fn batches() -> impl Strategy<Value = Vec<CommandBatch>> {
    let stamp = -5_000i64..5_000;
    (any::<bool>(), vec((stamp, vec(envelopes(), 1..6)), 1..20)).prop_map(
        |(has_placement_group, batches)| {
            let mut all: Vec<CommandBatch> = batches
                .into_iter()
                .map(|(stamp, envelopes)| CommandBatch {
                    stamped: Timestamp::from_millis(START_MS + stamp).into(),
                    envelopes,
                })
                .collect();
            // Commands before the cluster exists are rejected.
            let position = all[0].envelopes.len() / 2;
            let envelope = |(number, (actor, command))| Envelope {
                signature: None,
                request_id: [number; 16],
                actor,
                entry_salt: [0; 16],
                command,
            };
            let beginning = (200..).zip(beginning(has_placement_group)).map(envelope);
            all[0].envelopes.splice(position..position, beginning);
            all
        },
    )
}

fn sealed(kv: &MemoryKv) -> BTreeMap<EvidenceId, EvidenceRecord> {
    let page = ask(kv, ListEvidence { after: None, limit: 100, case: None, recording: None });
    assert_eq!(page.resume_after, None);
    let record = |id| *ask(kv, GetEvidence(id)).expect("listed evidence is sealed");
    page.items.iter().map(|it| (it.evidence_id, record(it.evidence_id))).collect()
}

fn open_uploads(kv: &MemoryKv) -> usize {
    (0..IDS).filter(|number| ask(kv, GetUpload(id(*number))).is_some()).count()
}

/// Sum of the stored counters, which are messages with one field: `08 n`.
fn counted_uploads(kv: &MemoryKv) -> usize {
    kv.iter().filter(|(key, _)| key[0] == 0x12).map(|(_, value)| usize::from(value[1])).sum()
}

fn map(kv: &MemoryKv) -> ClusterMap {
    ask(kv, GetClusterMap { newer_than: Epoch(0) }).map(|map| *map).unwrap_or_default()
}

fn check_cluster(before: &MemoryKv, after: &MemoryKv) {
    let (old, new) = (map(before), map(after));
    let same = |map: &ClusterMap| ClusterMap { epoch: Epoch(0), ..map.clone() };
    let grows = u64::from(same(&old) != same(&new));
    assert_eq!(new.epoch.0, old.epoch.0 + grows, "the epoch counts the changes of the map");
    for disk in &old.disks {
        let now = new.disk(disk.disk_id).expect("the map keeps every disk");
        assert!(now.generation >= disk.generation, "a generation never decreases");
        assert!(disk.state != DiskState::Removed || now == disk, "a removed disk never changes");
        let is_free = disk.state == DiskState::Released;
        assert!(now.node_id == disk.node_id || is_free, "only a released disk changes its node");
    }
    for placement_group in &new.placement_groups {
        let is_removed =
            |id: &DiskId| new.disk(*id).is_none_or(|disk| disk.state == DiskState::Removed);
        assert!(!placement_group.slots.iter().any(is_removed), "a disk in use is never removed");
    }
    check_members(&members(before), &members(after));
    assert!(list_damage(after).len() <= 16, "at most one damage for each disk and shard");
}

fn check_members(old: &[LedgerMember], new: &[LedgerMember]) {
    // A single node registers no member, but a restored ledger counts its ID 1 as used.
    let first = new.first().map_or(1, |member| member.id.0);
    assert!(first <= 2, "IDs begin with 1");
    let ids = new.iter().map(|member| member.id.0);
    assert!(ids.eq((first..).take(new.len())), "IDs have no gaps");
    for (was, is) in old.iter().zip(new) {
        assert_eq!((was.token, was.admitted_at), (is.token, is.admitted_at));
        assert!(
            was.state == LedgerMemberState::Admitted || was == is,
            "a retired member never changes"
        );
    }
    assert!(new.len() >= old.len(), "the ledger keeps every member");
    let admitted: Vec<&LedgerMember> =
        new.iter().filter(|member| member.state == LedgerMemberState::Admitted).collect();
    assert!(!admitted.is_empty() || new.is_empty(), "one member stays");
    let distinct = |text: fn(&LedgerMember) -> &str| {
        admitted.iter().map(|member| text(member)).collect::<BTreeSet<_>>().len()
    };
    assert_eq!(distinct(|member| &member.name), admitted.len());
    assert_eq!(distinct(|member| &member.endpoint), admitted.len());
    assert!(admitted.len() < 2 || admitted.iter().all(|member| !member.endpoint.is_empty()));
}

fn check_step(
    before: &MemoryKv,
    after: &MemoryKv,
    envelope: &Envelope,
    rejected: Option<RejectionCode>,
) {
    assert_eq!(custos_ledger::check_successor(before, after), Ok(()));
    let (old, new) = (ask(before, GetCheckpoint), ask(after, GetCheckpoint));
    assert!(new.size >= old.size && new.size <= old.size + 1, "at most one entry per command");
    let proof =
        ask(after, ProveConsistency { old: old.size, size: None }).expect("the log only grows");
    let verified =
        merkle::verify_consistency(old.size, &old.root, new.size, &new.root, &proof.path);
    assert_eq!(verified, Ok(()));
    let now = sealed(after);
    for (id, record) in sealed(before) {
        assert_eq!(now.get(&id), Some(&record), "sealed evidence never changes");
    }
    assert_eq!(open_uploads(after), counted_uploads(after));
    check_cluster(before, after);
    if let Some(code) = rejected {
        assert_eq!(without_log(before), without_log(after), "a rejected command changes no record");
        let has_begun = old.size > 0;
        let is_attempt = match envelope.command {
            Command::Seal { .. } | Command::AbortUpload { .. } | Command::RecordView { .. } => true,
            Command::OpenUpload { .. } => {
                matches!(code, RejectionCode::NotOwner | RejectionCode::AlreadyExists)
            }
            _ => false,
        };
        assert!(new.size - old.size <= u64::from(has_begun && is_attempt));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(custos_testkit::short_or_long(16, 64)))]

    #[test]
    fn i3_i4_the_log_only_grows_and_sealed_evidence_never_changes(batches in batches()) {
        let mut kv = MemoryKv::new();
        for batch in &batches {
            for envelope in &batch.envelopes {
                let before = kv.clone();
                let done = apply(&mut kv, envelope, batch.stamped);
                check_step(&before, &kv, envelope, done.err().map(|it| it.code));
            }
        }
        let mut replica = MemoryKv::new();
        for bytes in batches.iter().map(CommandBatch::encode) {
            let batch = CommandBatch::decode(&bytes).expect("just encoded");
            for envelope in &batch.envelopes {
                let _ = apply(&mut replica, envelope, batch.stamped);
            }
        }
        prop_assert!(kv == replica, "replicas store the same bytes");
    }
}

/// Values that often name existing records.
fn known_values() -> Source {
    let known = "C-1 C-2 C-3 city market traffic harbour quay H1 G1 D1 X1 li.na wang.wei chen.jie \
                 he.ping 310115-0001 310115-0002 310115-0003 BWC-0042 station-7 R-1 policy";
    let known: Vec<&str> = known.split_whitespace().collect();
    let texts = prop_oneof![
        6 => select(known).prop_map(str::to_owned),
        1 => ".{0,12}",
        1 => Just(String::new()),
        1 => Just("x".repeat(600)),
    ];
    let evidence = prop_oneof![
        5 => (1u8..8).prop_map(id),
        1 => any::<[u8; 16]>().prop_map(EvidenceId::from_bytes),
    ];
    Source { texts: texts.boxed(), evidence: evidence.boxed() }
}

fn known_actors() -> impl Strategy<Value = Actor> {
    let actor = |(name, role)| Actor { name, role, fingerprint: [1; 32] };
    let mut known: Vec<Actor> = people().into_iter().map(|it| actor((it.id, it.role))).collect();
    known.extend([developer(), developer(), station(), playback(), Actor::system()]);
    let strangers = (".{0,20}", select(Role::ALL.to_vec())).prop_map(actor);
    prop_oneof![12 => select(known), 1 => strangers]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(custos_testkit::short_or_long(12, 48)))]

    /// The model checks valid commands and near misses; these have arbitrary values.
    #[test]
    fn any_records_command_is_accepted_or_rejected_with_a_field(
        sent in vec((known_actors(), records_commands(&known_values()), 0..3 * DAY_MS), 1..40),
        queries in vec(RecordsQuery::generate(&known_values()), 1..20),
    ) {
        let mut agency = Agency::new();
        let evidence = agency.expired("C-1", 1)[0];
        agency.create_case("C-2");
        agency.sealed_in_case("C-2");
        agency.unassigned();
        agency.unowned();
        agency.proposed(&[evidence]);
        agency.done(&officer(), application(evidence));
        for (actor, command, later_ms) in sent {
            agency.now = plus(agency.now, later_ms);
            let before = agency.kv.clone();
            match agency.execute(&actor, records(command)) {
                Ok(done) => {
                    let is_change = matches!(done, Outcome::RecordsChanged { .. });
                    prop_assert!(is_change, "{done:?}");
                }
                Err(rejection) => {
                    prop_assert!(!rejection.field.is_empty() && !rejection.reason.is_empty());
                    prop_assert_eq!(without_log(&before), without_log(&agency.kv));
                }
            }
        }
        for query in queries {
            if let Err(rejection) = try_ask(&agency.kv, query) {
                prop_assert!(!rejection.field.is_empty(), "{:?}", rejection);
            }
        }
    }
}
