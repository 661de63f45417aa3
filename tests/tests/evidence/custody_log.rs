//! Every operation has an entry in the custody log, and no entry changes.

use custos_ledger::merkle;
use custos_tests::{Cli, Content, DevCluster, Scratch, number, text};
use data_encoding::HEXLOWER;
use serde_json::Value;

#[derive(Debug, PartialEq)]
struct Checkpoint {
    origin: String,
    size: u64,
    root: [u8; 32],
}

#[test]
fn i4_every_operation_has_an_entry_that_is_proven_and_never_changes() {
    let scratch = Scratch::new("custody-log");
    let mut cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let genesis = checkpoint(&cli);
    assert!(genesis.size >= 1, "the creation of the cluster has an entry");

    let file = scratch.source_file("source.bin", Content { seed: 1, size: 70_000 });
    let receipt = cli.put(&file);
    let after_put = checkpoint(&cli);
    assert_eq!(after_put.size, genesis.size + 2, "two entries for an upload");
    let id = receipt.evidence_id;
    let put_entries = entries(&cli, &id);
    assert_eq!(actions(&put_entries), ["upload-opened", "sealed"]);
    assert_eq!(number(&put_entries[1], "index"), receipt.log_index);

    cli.get(&id, &scratch.path().join("copy.bin"));
    cli.get_range(&id, 10, 19);
    let after_get = checkpoint(&cli);
    assert_eq!(after_get.size, after_put.size + 2, "one entry for each download");
    assert_eq!(after_get.origin, genesis.origin);
    let all_entries = entries(&cli, &id);
    assert_eq!(actions(&all_entries), ["upload-opened", "sealed", "copied", "viewed"]);
    assert_eq!(all_entries[..2], put_entries, "older entries do not change");
    let range = text(&all_entries[3], "detail");
    assert!(range.contains("10") && range.contains("19"), "range of the download: {range}");
    for entry in &all_entries {
        assert!(!text(entry, "actor").is_empty() && !text(entry, "time").is_empty(), "{entry}");
    }

    let other = cli.put(&scratch.source_file("other.bin", Content { seed: 2, size: 1000 }));
    let ids = [id, other.evidence_id];
    let proven_leaves = || -> Vec<(u64, Vec<u8>)> {
        let checkpoint = checkpoint(&cli);
        let proofs = ids.iter().flat_map(|id| cli.run_json_lines(&["log", "prove", id]));
        proofs.map(|proof| verify(&proof, &checkpoint)).collect()
    };
    let leaves = proven_leaves();
    assert_eq!(leaves.len(), 2, "the seals of both evidence items");
    for round in 1..=3 {
        cli.get_range(&ids[1], 0, round);
        let (before, entries_before) = (checkpoint(&cli), entries(&cli, &ids[1]));
        cluster.daemon.kill9();
        cluster.daemon.restart();
        assert_eq!(checkpoint(&cli), before, "round {round}");
        assert_eq!(entries(&cli, &ids[1]), entries_before, "round {round}");
    }
    let leaves_after = proven_leaves();
    assert!(leaves.iter().all(|leaf| leaves_after.contains(leaf)), "a proven entry has changed");
}

fn checkpoint(cli: &Cli) -> Checkpoint {
    checkpoint_of(&cli.run_json(&["log", "checkpoint"]))
}

fn checkpoint_of(json: &Value) -> Checkpoint {
    let (origin, size) = (text(json, "origin").to_owned(), number(json, "size"));
    Checkpoint { origin, size, root: hash(&json["root"]) }
}

fn entries(cli: &Cli, id: &str) -> Vec<Value> {
    cli.run_json_lines(&["log", "show", id])
}

/// Verifies an inclusion proof, and that it does not prove another entry. Returns position and
/// content of the entry.
fn verify(proof: &Value, newest: &Checkpoint) -> (u64, Vec<u8>) {
    let checkpoint = checkpoint_of(&proof["checkpoint"]);
    assert_eq!(checkpoint, *newest, "the proof is for the published checkpoint");
    let (index, leaf) = (number(proof, "index"), bytes(&proof["leaf"]));
    let path: Vec<_> = proof["path"].as_array().expect("a path").iter().map(hash).collect();
    let verify_leaf = |leaf: &[u8]| {
        merkle::verify_inclusion(leaf, index, checkpoint.size, &path, &checkpoint.root)
    };
    verify_leaf(&leaf).unwrap_or_else(|e| panic!("{e}: {proof}"));
    let mut forged = leaf.clone();
    forged[0] ^= 1;
    verify_leaf(&forged).expect_err("the entry is forged");
    (index, leaf)
}

fn actions(entries: &[Value]) -> Vec<&str> {
    entries.iter().map(|entry| text(entry, "action")).collect()
}

fn hash(json: &Value) -> [u8; 32] {
    bytes(json).try_into().expect("a hash has 32 bytes")
}

fn bytes(json: &Value) -> Vec<u8> {
    HEXLOWER.decode(json.as_str().expect("a text").as_bytes()).expect("hexadecimal")
}
