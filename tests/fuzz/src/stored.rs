//! What disks and buckets return. The targets repair checksums, as an attacker would.

use custos_backup::{BackupManifest, BackupName};
use custos_codec::{
    ChunkDecoder, DataKey, EvidenceManifest, ManifestEntry, RangeVerifier, ShardHeader,
    kek::{self, SecretKek},
};
use custos_core::{Blake3Hash, ChunkIndex, EvidenceId, ManifestRoot, Salt};

use crate::{hex, read, read_text, select, selecting};

pub(crate) fn backup_manifest(input: &[u8]) -> bool {
    let name = BackupName::new("2026-03-01T08:00:00.250Z".parse().expect("a time"), 5000);
    let check = format!("check {}\n", blake3::hash(input));
    let _ = BackupManifest::decode(&name, input);
    let Ok(manifest) = BackupManifest::decode(&name, &[input, check.as_bytes()].concat()) else {
        return false;
    };
    let _ = (manifest.bytes(), manifest.cluster_name());
    assert!(manifest.files.iter().all(|it| !it.name.contains('/') && it.name != ".."));
    true
}

pub(crate) fn backup_manifest_seeds() -> Vec<Vec<u8>> {
    let mut golden = read("crates/backup/tests/golden/manifest-v1.txt");
    golden.truncate(golden.len() - "check \n".len() - 64);
    vec![golden]
}

const SHARD_PARSERS: [fn(&[u8]) -> bool; 4] = [header, manifest, wrapped_key, range_proof];

pub(crate) fn shard(input: &[u8]) -> bool {
    let (parse, bytes) = select(&SHARD_PARSERS, input);
    parse(bytes)
}

fn header(fields: &[u8]) -> bool {
    let crc = crc_fast::checksum(crc_fast::CrcAlgorithm::Crc32Iscsi, fields) as u32;
    let Ok(header) = ShardHeader::decode(&[fields, &crc.to_le_bytes()].concat()) else {
        return false;
    };
    let _ = ChunkDecoder::new(&DataKey::new([1; 32]), &header).progress();
    true
}

fn manifest(bytes: &[u8]) -> bool {
    let Some((manifest, record)) = EvidenceManifest::split_recovery_record(bytes) else {
        return false;
    };
    let salt = Salt([1; 16]);
    let root = ManifestRoot {
        chunks: u32::from_le_bytes(manifest[12..16].try_into().expect("four bytes")),
        salt: Some(salt),
        digest: ManifestEntry::of_manifest(salt, bytes).digest,
        recovery_bytes: record.len() as u32,
    };
    EvidenceManifest::decode(bytes, root).map(|it| it.entry(ChunkIndex(1))).is_ok()
}

fn wrapped_key(bytes: &[u8]) -> bool {
    let kek = SecretKek { id: [2; 8], key: [1; 32].into() };
    let layered = kek::add_layer(&kek.public(None), bytes).unwrap_or_else(|| bytes.to_vec());
    kek::unwrap(&[kek], &layered, EvidenceId::from_bytes([3; 16])).is_ok()
}

/// Size, start and length of a range, and the parents of its first frame.
fn range_proof(bytes: &[u8]) -> bool {
    let Some((numbers, parents)) = bytes.split_first_chunk::<24>() else { return false };
    let number = |at: usize| u64::from_le_bytes(numbers.as_chunks().0[at]);
    let (size, start) = (number(0), number(1).min(number(0)));
    let range = start..start + number(2).min(size - start);
    let mut verifier = RangeVerifier::new(Blake3Hash([0; 32]), size, range);
    let frame = vec![0; size.min(64 << 10) as usize];
    assert!(verifier.push(parents, frame.into()).is_err(), "no content has this hash");
    false
}

pub(crate) fn shard_seeds() -> Vec<Vec<u8>> {
    let golden = |name| {
        let text = read_text(&format!("crates/codec/tests/golden/{name}.hex")).expect(name);
        text.lines().next().and_then(hex).expect("digits")
    };
    let header = golden("chunk-4+2.headers");
    vec![selecting(0, &header[..header.len() - 4]), selecting(1, &golden("manifest"))]
}
