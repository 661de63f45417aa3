//! Compares the encoded formats with golden files. `CUSTOS_BLESS=1 cargo test` writes them again,
//! which is allowed only for formats that were never released.

use std::{env, fs, path::PathBuf};

use custos_codec::{
    ChainingValue, ChunkDecoder, DataKey, EvidenceManifest, ManifestEntry, Sha256Midstate,
    ShardHeader, unwrap_key, wrap_key,
};
use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, ErasureProfile, EvidenceId, ManifestRoot, Salt,
};
use data_encoding::HEXLOWER;

use crate::{
    ranges::prove,
    stored::{Attempt, Evidence, open},
};

const KEK: [u8; 32] = [0x44; 32];
const KEK_ID: [u8; 8] = *b"kek-0001";

fn path(name: &str) -> PathBuf {
    PathBuf::from("tests/golden").join(name)
}

fn read(name: &str) -> Vec<Vec<u8>> {
    let text = fs::read_to_string(path(name)).expect("golden files exist");
    let line = |line: &str| HEXLOWER.decode(line.as_bytes()).expect("lines of hexadecimal digits");
    text.lines().map(line).collect()
}

/// Compares lines of bytes with a golden file, or writes it.
fn check(name: &str, lines: &[Vec<u8>]) {
    if env::var_os("CUSTOS_BLESS").is_some() {
        let text: String = lines.iter().map(|line| HEXLOWER.encode(line) + "\n").collect();
        fs::write(path(name), text).expect("the source tree can be written");
    }
    let golden = read(name);
    assert_eq!(lines.len(), golden.len(), "{name}: lines");
    for (i, (line, golden)) in lines.iter().zip(&golden).enumerate() {
        assert_eq!(HEXLOWER.encode(line), HEXLOWER.encode(golden), "{name}: line {i}");
    }
}

/// The plaintext, which `docs/formats/codec.md` describes so that others can reproduce it.
fn plain(len: usize) -> Vec<u8> {
    (0..len).map(|i| u8::try_from(i % 251).expect("below 251")).collect()
}

fn attempt(profile: ErasureProfile) -> Attempt {
    Attempt {
        key: DataKey::new([0x11; 32]),
        evidence_id: EvidenceId::from_bytes(*b"golden evidence!"),
        chunk: ChunkIndex(3),
        chunk_size: ChunkSize::DEFAULT,
        profile,
        salt: Salt(*b"golden salt 0001"),
    }
}

#[test]
fn shards_and_headers_match_the_golden_files() {
    for (profile, name) in [
        (ErasureProfile::P2_1, "chunk-2+1"),
        (ErasureProfile::P4_2, "chunk-4+2"),
        (ErasureProfile::P8_3, "chunk-8+3"),
        (ErasureProfile::P10_4, "chunk-10+4"),
    ] {
        let stored =
            attempt(profile).seal_in_pieces(&plain(100_000), &[30_000], Sha256Midstate([0x55; 32]));
        check(&format!("{name}.headers.hex"), &stored.sealed.headers);
        let hashes: Vec<Vec<u8>> =
            stored.shards.iter().map(|shard| blake3::hash(shard).as_bytes().to_vec()).collect();
        check(&format!("{name}.shards.blake3"), &hashes);
    }
}

#[test]
fn a_golden_chunk_can_be_decrypted() {
    let attempt = attempt(ErasureProfile::P2_1);
    let midstate = Sha256Midstate([0x55; 32]);
    let stored = attempt.seal_in_pieces(&plain(100), &[100], midstate);
    let sealed = stored.data()[..stored.sealed.layout.sealed_len()].to_vec();
    check("chunk-100.hex", &[stored.sealed.headers[1].clone(), sealed]);

    let golden = read("chunk-100.hex");
    let header = ShardHeader::decode(&golden[0]).expect("valid");
    let progress = ChunkDecoder::new(&attempt.key, &header).progress().expect("authentic");
    assert_eq!(progress.sha256_after, midstate);
    assert_eq!(open(&attempt.key, &header, golden[1].clone()), Ok(plain(100)));
}

#[test]
fn manifests_match_the_golden_file() {
    let Attempt { key, evidence_id, salt, .. } = attempt(ErasureProfile::P2_1);
    let entry =
        |i: u8| ManifestEntry { salt: Salt([0xf0 | i; 16]), digest: Blake3Hash([0xd0 | i; 32]) };
    let chunks = [1, 2, 3].map(|i| (entry(i), ChainingValue([i; 32])));
    check("manifest.hex", &[EvidenceManifest::encode(&key, evidence_id, salt, &chunks)]);

    let golden = &read("manifest.hex")[0];
    let root = ManifestRoot {
        recovery_bytes: 0,
        chunks: 3,
        salt: Some(salt),
        digest: Blake3Hash(blake3::hash(golden).into()),
    };
    let manifest = EvidenceManifest::decode(golden, root).expect("valid");
    assert_eq!(manifest.entry(ChunkIndex(2)), Some(entry(3)));
    assert_eq!(manifest.chaining_values(&key, evidence_id), Ok(chunks.map(|it| it.1).to_vec()));
}

#[test]
fn range_proofs_match_the_golden_file() {
    let evidence = Evidence::seal(plain((2 << 20) + 100_000), ChunkSize::MIN, &[1 << 20]);
    let sent = prove(&evidence, 1_000_000..1_200_000);
    let mut lines = vec![evidence.root.as_bytes().to_vec()];
    lines.extend(sent.into_iter().map(|(parents, _)| parents));
    check("range-proof.hex", &lines);
}

#[test]
fn wrapped_keys_match_the_golden_file() {
    let evidence_id = EvidenceId::from_bytes(*b"golden evidence!");
    let key = DataKey::new([0x11; 32]);
    let wrapped = wrap_key(&KEK, KEK_ID, [0x66; 12], &key, evidence_id);
    check("wrapped-key.hex", &[wrapped]);
    let opened = unwrap_key(&KEK, KEK_ID, &read("wrapped-key.hex")[0], evidence_id);
    assert_eq!(opened.expect("valid").expose(), key.expose());
}
