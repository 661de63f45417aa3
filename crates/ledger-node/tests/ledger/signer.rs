//! Whether members that crash, return to old states or lie can sign two versions of the
//! custody log. The states are in memory; the keys and records of the signers are real files.

use std::{collections::BTreeSet, fs, path::Path};

use custos_core::{Actor, Timestamp, records::RecordsPolicy};
use custos_ledger::{
    Command, Envelope, MemoryKv, apply,
    proofs::{LogState, Publication, checkpoint_at},
};
use custos_ledger_node::Signer;
use custos_verify::{
    key_set::{KeySet, Trust},
    note::{Checkpoint, KeyType, SigningKey},
};
use tempfile::TempDir;

const NAMES: [&str; 3] = ["a", "b", "c"];

fn voters(names: &[&str]) -> Vec<String> {
    names.iter().map(|it| (*it).to_owned()).collect()
}

fn execute(kv: &mut MemoryKv, command: Command, salt: u128) {
    let (request_id, entry_salt) = (salt.to_be_bytes(), salt.to_be_bytes());
    let envelope =
        Envelope { signature: None, request_id, actor: Actor::system(), entry_salt, command };
    apply(kv, &envelope, Timestamp::from_millis(1)).expect("accepted");
}

fn open(dir: &Path, member: usize) -> Signer {
    Signer::open(dir, NAMES[member], None, [member as u8; 32]).expect("opens")
}

/// Three members that know each other, and the state with their key set.
fn group() -> ([TempDir; 3], [Signer; 3], MemoryKv, KeySet) {
    let dirs = NAMES.map(|_| tempfile::tempdir().expect("a directory"));
    let mut signers = [0, 1, 2].map(|member| open(dirs[member].path(), member));
    let keys = signers.each_ref().map(Signer::public_key);
    for signer in &mut signers {
        NAMES.iter().zip(keys).for_each(|(name, key)| signer.introduce(name, key));
    }
    let (mut kv, policy) = (MemoryKv::new(), RecordsPolicy::standard());
    execute(
        &mut kv,
        Command::InitCluster { origin: "log".to_owned(), policy, production: false, protocol: 0 },
        1,
    );
    let keys = signers[0].next_key_set(&LogState::read(&kv), &voters(&NAMES)).expect("the first");
    let text = keys.to_string();
    let lines = signers.each_mut().map(|it| it.sign(&kv, &voters(&NAMES), &text).expect("signs"));
    execute(
        &mut kv,
        Command::Publish(Publication::KeySet(format!("{text}\n{}", lines.concat()))),
        2,
    );
    (dirs, signers, kv, keys)
}

/// What is wrong with member `c`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// It only crashes, as the others do.
    None,
    /// It returns from an old copy of its directory.
    Forgets,
    /// It signs anything.
    Lies,
}

/// Proposes checkpoints of a log and of its forks. Member `c` can get a fork. The others get one only
/// if `leader_splits`, and can compare their signatures if `is_connected`. Returns whether two checkpoints with a quorum contradict each other.
fn is_split(seed: u64, fault: Fault, leader_splits: bool, is_connected: bool) -> bool {
    let (dirs, mut signers, start, keys) = group();
    let mut random = fastrand::Rng::with_seed(seed);
    let (mut states, mut held, mut committed) = (vec![start], [0; 3], 0);
    let mut accepted: Vec<(usize, Checkpoint)> = Vec::new();
    let first_files_of_c = ["signed-checkpoint", "signing-state"].map(|name| {
        let path = dirs[2].path().join(name);
        (fs::read(&path).expect("exists"), path)
    });
    for newest in 1..40 {
        let is_fork = newest > 1 && random.u8(..3) == 0;
        let mut state = states[if is_fork { random.usize(..newest) } else { committed }].clone();
        execute(&mut state, Command::RecordBackup, random.u128(3..));
        let checkpoint = checkpoint_at(&state, LogState::read(&state).size).expect("its size");
        states.push(state);
        committed = if is_fork { committed } else { newest };
        let (text, mut lines) = (checkpoint.to_string(), String::new());
        for member in 0..3 {
            if (newest == 1 || random.bool()) && (!is_fork || leader_splits || member == 2) {
                held[member] = newest;
            }
            if random.u8(..4) == 0 {
                if (member, fault) == (2, Fault::Forgets) {
                    for (bytes, path) in &first_files_of_c {
                        fs::write(path, bytes).expect("written");
                    }
                }
                signers[member] = open(dirs[member].path(), member);
            }
            let kv = &states[held[member]];
            let signed = signers[member].sign(kv, &voters(&NAMES), &text).and_then(|line| {
                for (from, to) in
                    [(0, 1), (1, 0)].into_iter().filter(|_| is_connected && member < 2)
                {
                    let signed = signers[from].signed("log");
                    signed.into_iter().for_each(|it| signers[to].hear(NAMES[from], it));
                }
                let heard = signers[member].heard();
                signers[member].check_heard(kv, heard).map(|()| line)
            });
            lines += &match (member, fault) {
                (2, Fault::Lies) => SigningKey::new(&[2; 32]).sign("log/c", &text),
                _ => signed.unwrap_or_default(),
            };
        }
        if Trust::new(keys.clone()).accept(&format!("{text}\n{lines}")).is_ok() {
            accepted.push((newest, checkpoint));
        }
    }
    assert!(!accepted.is_empty(), "seed {seed}: nothing was signed");
    let has =
        |state: usize, it: &Checkpoint| checkpoint_at(&states[state], it.size).as_ref() == Some(it);
    accepted
        .iter()
        .any(|(a, one)| accepted.iter().any(|(b, other)| !has(*a, other) && !has(*b, one)))
}

#[test]
fn i4_i8_one_fault_gives_no_quorum_for_a_checkpoint_that_contradicts_an_earlier_one() {
    for (fault, leader_splits) in
        [(Fault::Forgets, false), (Fault::Lies, false), (Fault::None, true)]
    {
        for seed in 0..25 {
            assert!(!is_split(seed, fault, leader_splits, false), "seed {seed}, {fault:?}");
        }
    }
}

/// Two majorities of three share only the liar. If the others cannot reach each other either, only
/// a witness detects the split (`docs/reference/security.md`).
#[test]
fn i8_a_liar_that_gives_the_other_members_different_logs_fails_unless_they_are_separated() {
    assert!((0..25).all(|seed| !is_split(seed, Fault::Lies, true, true)));
    assert!((0..25).any(|seed| is_split(seed, Fault::Lies, true, false)));
}

#[test]
fn i8_a_member_signs_no_key_set_that_gives_one_machine_a_quorum() {
    let (_dirs, [mut a, _, c], kv, keys) = group();
    let state = LogState::read(&kv);
    let mut signs =
        |names: &[&str], set: &KeySet| a.sign(&kv, &voters(names), &set.to_string()).is_ok();
    let alone = c.next_key_set(&state, &voters(&["c"])).expect("differs");
    assert!(!signs(&["c"], &alone), "without its own key");
    // The invented members have no certificates, so they cannot present keys.
    let mut more = keys.keys.clone();
    more.extend(
        [7, 8, 9].map(|it| {
            SigningKey::new(&[it; 32]).verifier_key(&format!("log/x{it}"), KeyType::Note)
        }),
    );
    let more = state.next_key_set(more, None).expect("differs");
    assert!(!signs(&["a", "b", "c", "x7", "x8", "x9"], &more));
    let smaller = c.next_key_set(&state, &voters(&["a", "c"])).expect("differs");
    assert!(signs(&["a", "c"], &smaller));
    assert_eq!(smaller.quorum(), 2);
}

#[test]
fn i8_a_member_cannot_use_up_the_key_sets_by_changing_its_key() {
    let (_dirs, [mut signer, ..], kv, _) = group();
    let proposed = (10..100).map(|seed| {
        signer.introduce("c", SigningKey::new(&[seed; 32]).public());
        signer.next_key_set(&LogState::read(&kv), &voters(&NAMES)).expect("another key").hash()
    });
    assert_eq!(proposed.collect::<BTreeSet<_>>().len(), 8);
}
