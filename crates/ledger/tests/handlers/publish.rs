//! Which signatures the ledger stores, and which evidence it recovers.

use custos_core::{Actor, LogIndex, RejectionCode};
use custos_ledger::{
    Command, Outcome, ReadAs, RecoverEvidence, check_successor,
    proofs::{Endorsement, GetEndorsements, GetReceipt, LogState, Publication, checkpoint_at},
};
use custos_verify::{
    key_set::{KeySet, recovery_message},
    note::{KeyType, SigningKey},
    receipt,
};
use sha2::{Digest, Sha256};

use crate::world::{World, ask, complete, developer, id, parts, station};

fn signed(text: &str, members: &[u8]) -> String {
    let line = |it: &u8| SigningKey::new(&[*it; 32]).sign(&format!("m{it}"), text);
    format!("{text}\n{}", members.iter().map(line).collect::<String>())
}

fn next_keys(world: &World, members: &[u8]) -> KeySet {
    let key = |it: &u8| SigningKey::new(&[*it; 32]).verifier_key(&format!("m{it}"), KeyType::Note);
    LogState::read(&world.kv).next_key_set(members.iter().map(key).collect(), None).expect("new")
}

/// Returns the reason of a rejection, or an empty text.
fn publish(world: &mut World, publication: Publication) -> String {
    let (before, size) = (world.kv.clone(), world.checkpoint().size);
    let result = world.execute(&Actor::system(), Command::Publish(publication));
    assert_eq!((check_successor(&before, &world.kv), world.checkpoint().size), (Ok(()), size));
    result.err().map(|it| it.to_string()).unwrap_or_default()
}

fn head(world: &World) -> String {
    checkpoint_at(&world.kv, world.checkpoint().size).expect("the current size").to_string()
}

#[test]
fn i4_i8_only_a_quorum_of_the_current_keys_publishes_checkpoints_and_key_sets() {
    use Publication::{Checkpoint, KeySet};
    let mut world = World::begun();
    let record = world.sealed(&station(), 1, complete());
    let first = next_keys(&world, &[1, 2, 3]);
    assert_eq!(publish(&mut world, KeySet(signed(&first.to_string(), &[1, 3]))), "");
    let (text, next) = (head(&world), next_keys(&world, &[1, 2, 4]).to_string());
    let false_root = format!("{}\n3\n{}=\n", first.origin, "A".repeat(43));
    let time_stamp = Some(b"not DER".to_vec());
    for (publication, reason) in [
        (Checkpoint(signed(&text, &[1])), "1 of the 2 needed"),
        (Checkpoint(signed(&text, &[1, 1, 4])), "1 of the 2 needed"),
        (Checkpoint(signed(&false_root, &[1, 2, 3])), "not a checkpoint of this log"),
        (Checkpoint(signed(&format!("other.{text}"), &[1, 2])), "is of log other."),
        (KeySet(signed(&next, &[1, 4])), "not signed by a quorum"),
        (KeySet(signed(&next.replace("number 2", "number 3"), &[1, 2])), "does not follow"),
        (
            Publication::Endorsement(Endorsement { note: signed(&text, &[1, 2]), time_stamp }),
            "RFC 3161",
        ),
    ] {
        let found = publish(&mut world, publication);
        assert!(found.contains(reason), "{reason}: {found}");
    }
    let receipt = |world: &World| {
        ask(&world.kv, ReadAs { reader: station(), query: GetReceipt { evidence_id: id(1) } }).text
    };
    assert_eq!(receipt(&world), None, "nothing is shown before it is committed");
    assert_eq!(publish(&mut world, Checkpoint(signed(&text, &[2, 3]))), "");
    assert_eq!(publish(&mut world, KeySet(signed(&next, &[2, 3]))), "");
    assert_eq!(receipt(&world), None, "the new keys have not signed yet");
    assert_eq!(publish(&mut world, Checkpoint(signed(&text, &[1, 4]))), "");
    let report = receipt::verify(receipt(&world).expect("signed").as_bytes(), &first);
    let report = report.expect("the first keys lead to the new ones");
    assert_eq!(
        (report.trust.keys.number, report.items[0].content.blake3),
        (2, record.parts.blake3.0)
    );
}

#[test]
fn i3_only_a_restored_ledger_recovers_evidence_and_it_replaces_nothing() {
    let mut lost = World::begun();
    let session = lost.open(&station(), 1, complete());
    let upload_key = custos_core::UploadKey([1; 32]);
    let (wrapped_key, signature) = (vec![7], Vec::new());
    let unsigned = RecoverEvidence {
        upload_key,
        session,
        wrapped_key,
        parts: parts(5),
        signature,
        origin: None,
    };
    let signed_by = |key: u8, item: &RecoverEvidence| RecoverEvidence {
        signature: SigningKey::new(&[key; 32]).signature(&recovery_message(&item.digest())),
        ..item.clone()
    };
    let item = signed_by(9, &unsigned);
    let recover = |world: &mut World, actor: &Actor, item: &RecoverEvidence| {
        let before = world.kv.clone();
        let result = world.execute(actor, Command::RecoverEvidence(Box::new(item.clone())));
        assert_eq!(check_successor(&before, &world.kv), Ok(()));
        result.map_err(|it| it.code)
    };
    let mut world = World::begun();
    assert_eq!(recover(&mut world, &developer(), &item), Err(RejectionCode::InvalidState));
    let old = LogState::read(&world.kv);
    let restore = Command::RestoreLedger { token: [1; 16], source: "a backup".to_owned() };
    world.execute(&Actor::system(), restore).expect("restored");
    let new = LogState::read(&world.kv);
    assert_ne!(new.origin, old.origin);
    assert_eq!(new.restored.map(|it| (it.from.origin, it.from.size)), Some((old.origin, old.size)));

    let denied = Err(RejectionCode::PermissionDenied);
    assert_eq!(recover(&mut world, &developer(), &item), denied, "without a recovery key");
    let recovery = Some(SigningKey::new(&[9; 32]).verifier_key("recovery", KeyType::Note));
    let keys = KeySet { recovery, ..next_keys(&world, &[1]) }.to_string();
    assert_eq!(publish(&mut world, Publication::KeySet(signed(&keys, &[1]))), "");
    assert_eq!(recover(&mut world, &station(), &item), denied);
    let other = RecoverEvidence { parts: parts(6), ..item.clone() };
    for forged in [&unsigned, &signed_by(1, &unsigned), &other] {
        assert_eq!(recover(&mut world, &Actor::system(), forged), denied);
    }
    let size = world.checkpoint().size;
    let recovered = recover(&mut world, &developer(), &item);
    let Ok(Outcome::Sealed(record)) = &recovered else { panic!("{recovered:?}") };
    assert_eq!(
        (&record.actor, &record.parts, record.seal_index),
        (&station(), &parts(5), LogIndex(size + 1))
    );
    assert_eq!(recover(&mut world, &developer(), &signed_by(9, &other)), recovered);
    assert_eq!(world.checkpoint().size, size + 2);
}

#[test]
fn a_damaged_time_stamp_of_an_old_log_is_replayed_but_a_package_gets_the_next_one() {
    const SHA256: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02\x01";
    let golden =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../verify/tests/golden/package/data/earlier");
    let mut files = std::fs::read_dir(golden).expect("exists").flatten().map(|it| it.path());
    let file = files.find(|it| it.extension() == Some("tsr".as_ref())).expect("a time-stamp");
    let token = std::fs::read(file).expect("readable");
    let ends: Vec<_> = (0..token.len()).filter(|end| token[..*end].ends_with(SHA256)).collect();
    let [_, of_imprint, of_signer] = ends[..] else { panic!("SHA-256 is named at {ends:?}") };

    let mut world = World::begun();
    let keys = signed(&next_keys(&world, &[1]).to_string(), &[1]);
    assert_eq!(publish(&mut world, Publication::KeySet(keys)), "");
    let mut tokens = Vec::new();
    // A new imprint damages the token. If its signer names an unknown hash, nobody can tell.
    for (number, hash, expected) in [(1, 0x01, 0), (2, 0x01, 0), (3, 0x7f, 2), (4, 0x7f, 2)] {
        world.sealed(&station(), number, complete());
        let (note, mut token) = (signed(&head(&world), &[1]), token.clone());
        token[of_imprint + 4..][..32].copy_from_slice(&Sha256::digest(&note));
        token[of_signer - 1] = hash;
        tokens.push(Some(token.clone()));
        let endorsement = Endorsement { note, time_stamp: Some(token) };
        assert_eq!(publish(&mut world, Publication::Endorsement(endorsement)), "");
        let query = GetEndorsements { entry: LogIndex(0), size: world.checkpoint().size };
        assert_eq!(ask(&world.kv, query).endorsements[0].time_stamp, tokens[expected], "{number}");
    }
}
