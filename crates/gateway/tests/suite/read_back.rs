//! A second gateway finds out if the first one has stored something else than it has sealed.

use custos_codec::{ChunkEncoder, ChunkLayout, DataKey, Sha256Midstate, ShardHash, ShardHeader};
use custos_core::{
    ChunkIndex, ChunkSize, Descriptor, ErasureProfile, ErrorKind, EvidenceId, EvidenceKind,
    PlacementGroupId, Salt, SealedParts, Sha256Hash, ShardKey, ShardSlot, ShardWrite, Timestamp,
    UploadKey, WritePurpose,
};
use custos_gateway::upload::OpenUpload;
use custos_ledger::{
    Command, Envelope, ReadAs,
    holdings::{HoldingRequest, Written},
    proofs::GetReceipt,
};
use custos_ports::{Ledger, LedgerExt, ShardStore};

use crate::rig::{CHUNK, Rig, footage, hash, officer};

const PROFILE: ErasureProfile = ErasureProfile::P4_2;

async fn is_read_back(rig: &Rig, evidence_id: EvidenceId) -> bool {
    let query = ReadAs { reader: officer(), query: GetReceipt { evidence_id } };
    rig.ledger.read(query).await.expect("sealed").read_back.is_some()
}

/// Plays the first gateway: it seals the hash of `received`, stores `stored`, and can spoil the parity.
async fn seal(rig: &Rig, received: &[u8], stored: &[u8], spoils_parity: bool) -> EvidenceId {
    let (evidence_id, placement_group) = (EvidenceId::from_bytes([1; 16]), PlacementGroupId(0));
    let (key, salt, chunk) = (DataKey::new([2; 32]), Salt([3; 16]), ChunkIndex(0));
    let submit = async |number, command| {
        let envelope = Envelope {
            signature: None,
            request_id: [number; 16],
            actor: officer(),
            entry_salt: [0; 16],
            command,
        };
        rig.ledger.submit(envelope).await.expect("accepted");
    };
    let open = Command::OpenUpload {
        upload_key: UploadKey([1; 32]),
        evidence_id,
        descriptor: Descriptor::of_kind(EvidenceKind::Video),
        profile: PROFILE,
        chunk_size: ChunkSize::MIN,
        placement_group,
        wrapped_key: [evidence_id.as_bytes().as_slice(), key.expose()].concat(),
        gateway: String::new(),
        recognition: None,
    };
    submit(0xf1, open).await;

    let mut buffer = vec![0; ChunkLayout::new(PROFILE, CHUNK).total_len()];
    let mut encoder = ChunkEncoder::new(&key, evidence_id, chunk, ChunkSize::MIN, PROFILE, salt);
    encoder.push(stored, &mut buffer);
    let sealed = encoder.finish(Sha256Midstate::ZERO, &mut buffer);
    let mut shards: Vec<_> = buffer.chunks(sealed.layout.shard_len()).map(<[u8]>::to_vec).collect();
    let mut header = ShardHeader::decode(&sealed.headers[0]).expect("a header");
    shards[5][0] ^= u8::from(spoils_parity);
    header.shard_hashes[5] = ShardHash::of(&shards[5]);
    let parts = SealedParts {
        size: received.len() as u64,
        blake3: hash(received),
        sha256: Sha256Hash([0; 32]),
        head_salt: Some(salt),
        manifest_root: header.entry().digest,
        missing_shards: 0,
        media: None,
        recovery_bytes: 0,
    };
    let mut written =
        Written { properties: None, gateway: "gateway".to_owned(), ..Written::default() };
    for ((store, payload), slot) in rig.stores.iter().zip(shards).zip((0..).map(ShardSlot)) {
        let shard = ShardWrite {
            key: ShardKey { placement_group, evidence_id, chunk, slot, salt },
            retain_until: Timestamp::from_millis(0),
            purpose: WritePurpose::Ingest,
            header: ShardHeader { slot, ..header.clone() }.encode().into(),
            payload: payload.into(),
        };
        store.write(shard).await.expect("written");
        let manifest = parts.manifest(ChunkSize::MIN);
        let request = HoldingRequest { placement_group, evidence_id, slot, manifest };
        written.holdings.push(store.sign_holding(&request).await.expect("signed"));
    }
    submit(0xf2, Command::Seal { evidence_id, parts, written }).await;
    evidence_id
}

#[tokio::test]
async fn i8_other_content_and_false_parity_get_no_receipt() {
    let (received, other) = (footage(200_000), vec![0; 200_000]);
    for (stored, spoils_parity, expected) in [
        (&received, false, Ok(())),
        (&other, false, Err(ErrorKind::Integrity)),
        (&received, true, Err(ErrorKind::Integrity)),
    ] {
        let rig = Rig::new(PROFILE);
        let id = seal(&rig, &received, stored, spoils_parity).await;
        assert_eq!(rig.second.read_back(&officer(), id).await.map_err(|it| it.kind()), expected);
        let receipt = rig
            .ledger
            .read(ReadAs { reader: officer(), query: GetReceipt { evidence_id: id } })
            .await;
        assert_eq!(receipt.ok().map(|it| it.read_back.is_some()), expected.ok().map(|()| true));
    }
}

#[tokio::test]
async fn i8_only_another_gateway_reads_back() {
    let rig = Rig::new(PROFILE);
    for (key, size) in [(1, 0), (2, 1), (3, 9 * CHUNK + 1)] {
        let id = rig.put(key, &footage(size)).await.expect("sealed").evidence_id;
        assert_eq!(rig.gateway.read_back(&officer(), id).await.is_ok(), size == 0);
        assert!(!is_read_back(&rig, id).await);
        rig.second.read_back(&officer(), id).await.expect("read back");
        assert_eq!(is_read_back(&rig, id).await, size > 0);
    }
}

#[tokio::test]
async fn i8_a_gateway_that_has_begun_an_upload_does_not_read_it_back() {
    let (rig, bytes) = (Rig::new(PROFILE), footage(3 * CHUNK));
    let descriptor = Descriptor::of_kind(EvidenceKind::Video);
    let open = OpenUpload { upload_key: UploadKey([1; 32]), descriptor, profile: None };
    drop(rig.second.open_upload(&officer(), open).await.expect("opened"));
    let id = rig.put(1, &bytes).await.expect("sealed").evidence_id;
    for gateway in [&rig.gateway, &rig.second] {
        let error = gateway.read_back(&officer(), id).await.expect_err("it had the key");
        assert!(error.to_string().contains("has taken part"), "{error}");
    }
}
