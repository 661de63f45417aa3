//! I3, I8: a shard is deleted only if the custody log authorizes it, and shards of sealed evidence
//! not before the retention on the disk has ended.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use custos_codec::{
    ChunkEncoder, ChunkLayout, DataKey, EvidenceManifest, ManifestEntry, Sha256Midstate,
};
use custos_core::records::{
    ApproveDisposition, Classification, ConfirmClock, CreateDisposition, ExecuteDisposition,
    OrgUnit, Person, Record, RecordsCommand, UpdateOrgUnit, UpdatePerson,
};
use custos_core::{
    Actor, Blake3Hash, ChunkIndex, ChunkSize, Descriptor, DiskGeneration, DiskId, ErasureProfile,
    EvidenceId, EvidenceKind, Labels, LogIndex, NodeId, PlacementGroupId, Role, RunId, Salt,
    SealedParts, Sha256Hash, ShardSlot, ShardWrite, Timestamp, UploadKey,
};
use custos_ledger::holdings::{Holding, HoldingRequest, NodeKey, Written};
use custos_ledger::{Command, DiskClaim, Outcome, Query, QueryResponse};
use custos_ports::fakes::MemoryLedger;
use custos_ports::{
    DeletionAuthorization, Ledger, RemovalReason, ShardError, ShardKey, ShardStore,
};
use custos_storage_node::StorageNodeHandle;
use tokio::time::{sleep, timeout};

use crate::rig::{Rig, now, shard_of, store, submit};

const RETENTION_DAYS: u32 = 3 * 365 + 1;
const GRACE_DAYS: u32 = 8;
/// The attempt that each seal names.
const SEALED_ATTEMPT: Salt = Salt([0x4e; 16]);

fn id(number: u8) -> EvidenceId {
    EvidenceId::from_bytes([number; 16])
}

fn actor(name: &str, role: Role) -> Actor {
    Actor { name: name.to_owned(), role, fingerprint: [7; 32] }
}

fn developer() -> Actor {
    actor("dev", Role::Developer)
}

async fn newest_entry(ledger: &MemoryLedger) -> LogIndex {
    let Ok(QueryResponse::Checkpoint(checkpoint)) = ledger.query(Query::Checkpoint).await else {
        panic!("no checkpoint");
    };
    LogIndex(checkpoint.size - 1)
}

async fn open_upload(ledger: &MemoryLedger, evidence_id: EvidenceId) {
    let open = Command::OpenUpload {
        upload_key: UploadKey([evidence_id.as_bytes()[0]; 32]),
        evidence_id,
        descriptor: Descriptor::of_kind(EvidenceKind::Video),
        profile: ErasureProfile::P2_1,
        chunk_size: ChunkSize::DEFAULT,
        placement_group: PlacementGroupId(0),
        wrapped_key: vec![0x5a; 60],
        gateway: String::new(),
        recognition: None,
    };
    submit(ledger, &developer(), open).await;
}

async fn abort(ledger: &MemoryLedger, evidence_id: EvidenceId) -> LogIndex {
    open_upload(ledger, evidence_id).await;
    let command = Command::AbortUpload { evidence_id, reason: "aborted".to_owned() };
    submit(ledger, &developer(), command).await;
    newest_entry(ledger).await
}

async fn seal(ledger: &MemoryLedger, evidence_id: EvidenceId) -> LogIndex {
    let head = ManifestEntry { salt: SEALED_ATTEMPT, digest: Blake3Hash([3; 32]) };
    seal_with(ledger, evidence_id, 10, head).await
}

async fn seal_with(
    ledger: &MemoryLedger,
    evidence_id: EvidenceId,
    size: u64,
    head: ManifestEntry,
) -> LogIndex {
    open_upload(ledger, evidence_id).await;
    let parts = SealedParts {
        size,
        blake3: Blake3Hash([1; 32]),
        sha256: Sha256Hash([2; 32]),
        head_salt: Some(head.salt),
        manifest_root: head.digest,
        recovery_bytes: 0,
        media: None,
        missing_shards: 0,
    };
    let written = signed_elsewhere(ledger, evidence_id, &parts).await;
    submit(ledger, &developer(), Command::Seal { evidence_id, parts, written }).await;
    newest_entry(ledger).await
}

/// Lets another node sign for all shards, so that a test decides which ones this node has.
async fn signed_elsewhere(
    ledger: &MemoryLedger,
    evidence_id: EvidenceId,
    parts: &SealedParts,
) -> Written {
    let (node_id, run, key) = (NodeId([0xe0; 16]), RunId([0; 16]), NodeKey::new(&[0xe0; 32]));
    let register = Command::RegisterNode {
        node_id,
        name: "elsewhere".to_owned(),
        endpoint: String::new(),
        labels: Labels { host: "elsewhere".to_owned(), ..Labels::default() },
        run,
        signing_key: Some(key.public()),
    };
    submit(ledger, &Actor::system(), register).await;
    let mut written = Written::default();
    for slot in (0..3).map(ShardSlot) {
        let (disk, name, generation) =
            (DiskId([0xe0 + slot.0; 16]), slot.to_string(), DiskGeneration(1));
        let disks = vec![DiskClaim { disk_id: disk, name, weight: 1, generation, opening: run }];
        submit(ledger, &Actor::system(), Command::RegisterDisks { node_id, disks }).await;
        let (placement_group, manifest) = (PlacementGroupId(0), parts.manifest(ChunkSize::DEFAULT));
        let request = HoldingRequest { placement_group, evidence_id, slot, manifest };
        let runs = vec![0, manifest.chunks + 1];
        let signature = key.sign(request.statement(disk, &runs));
        written.holdings.push(Holding { disk, slot, runs, signature });
    }
    written
}

async fn execute(
    ledger: &MemoryLedger,
    actor: &Actor,
    command: impl Into<RecordsCommand>,
) -> Option<Record> {
    let command = Box::new(command.into());
    let command = Command::Records { command, expected_revision: None };
    match submit(ledger, actor, command).await {
        Outcome::RecordsChanged { record, .. } => record.map(|it| it.record),
        other => panic!("{other:?}"),
    }
}

/// Registers the people who approve dispositions.
async fn register_approvers(ledger: &MemoryLedger) {
    let org_unit = OrgUnit { id: "city".into(), title: "City".into(), parent: None, active: true };
    execute(ledger, &developer(), UpdateOrgUnit { org_unit }).await;
    for (id, role) in [("head", Role::UnitHead), ("auditor", Role::Auditor)] {
        let person = Person {
            id: id.to_owned(),
            title: None,
            role,
            org_unit: "city".to_owned(),
            certificate_no: None,
            clearance: Classification::Ordinary,
            active: true,
        };
        execute(ledger, &developer(), UpdatePerson { person }).await;
    }
}

/// Advances the cluster time and confirms it.
async fn advance_clock(ledger: &MemoryLedger, until: Timestamp) {
    ledger.set_time(until);
    submit(ledger, &Actor::system(), Command::AdvanceClock).await;
    confirm_clock(ledger).await;
}

async fn confirm_clock(ledger: &MemoryLedger) {
    for actor in [developer(), actor("auditor", Role::Auditor)] {
        let reason = "compared with another clock".to_owned();
        execute(ledger, &actor, ConfirmClock { reason }).await;
    }
}

/// Creates, approves and executes a disposition. Returns the custody log entry of the execution.
async fn dispose(ledger: &MemoryLedger, evidence_id: EvidenceId) -> LogIndex {
    advance_clock(ledger, now().plus_days(RETENTION_DAYS)).await;
    let reason = || "the retention has ended".to_owned();
    let create = CreateDisposition { evidence: vec![evidence_id], reason: reason() };
    let Some(Record::Disposition(it)) = execute(ledger, &developer(), create).await else {
        panic!("no disposition");
    };
    for actor in [actor("head", Role::UnitHead), actor("auditor", Role::Auditor)] {
        let approve = ApproveDisposition { disposition: it.id.clone(), reason: reason() };
        execute(ledger, &actor, approve).await;
    }
    advance_clock(ledger, now().plus_days(RETENTION_DAYS + GRACE_DAYS)).await;
    execute(ledger, &Actor::system(), ExecuteDisposition { disposition: it.id }).await;
    newest_entry(ledger).await
}

/// Starts a node with three disks and a placement group, and returns its first store.
async fn start(rig: &Rig) -> (StorageNodeHandle, Arc<dyn ShardStore>) {
    let node = rig.start("a", 3).await;
    rig.create_placement_group(node.stores().iter().map(|(id, _)| *id).collect()).await;
    let store = store(&node, 0).1;
    (node, store)
}

fn authorization(reason: RemovalReason, ledger_index: LogIndex) -> DeletionAuthorization {
    DeletionAuthorization { reason, ledger_index }
}

async fn assert_rejected(
    store: &dyn ShardStore,
    key: ShardKey,
    authorization: DeletionAuthorization,
    expected: &str,
) {
    match store.remove(&[key], authorization).await {
        Err(ShardError::NotAuthorized { reason, .. }) => {
            assert!(reason.contains(expected), "{authorization:?}: {reason}");
        }
        other => panic!("not rejected: {other:?}"),
    }
    store.read(&key, None).await.expect("the shard still exists");
}

/// Returns the first shard of an attempt to write a chunk of evidence 2, and its entry.
fn attempt(chunk: u32, salt: u8) -> (ShardWrite, ManifestEntry) {
    let (chunk, salt, profile) = (ChunkIndex(chunk), Salt([salt; 16]), ErasureProfile::P2_1);
    let mut buffer = vec![0; ChunkLayout::new(profile, ChunkSize::MIN.bytes()).total_len()];
    let mut encoder =
        ChunkEncoder::new(&DataKey::new([1; 32]), id(2), chunk, ChunkSize::MIN, profile, salt);
    encoder.push(b"some video", &mut buffer);
    let sealed = encoder.finish(Sha256Midstate::ZERO, &mut buffer);
    buffer.truncate(sealed.layout.shard_len());
    let write = shard_of(id(2), 0, 1);
    let key = ShardKey { chunk, salt, slot: ShardSlot(0), ..write.key };
    (
        ShardWrite {
            key,
            header: sealed.headers[0].clone().into(),
            payload: buffer.into(),
            ..write
        },
        sealed.entry,
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn i3_a_deletion_needs_a_matching_custody_log_entry() {
    let rig = Rig::new();
    let (node, store) = start(&rig).await;
    let aborted = abort(&rig.ledger.records, id(1)).await;
    let sealed = seal(&rig.ledger.records, id(2)).await;
    let write = shard_of(id(1), 0, 1000);
    store.write(write.clone()).await.expect("written");
    use RemovalReason::{AbortedUpload, Disposition, Moved, SupersededAttempt};
    for (reason, index) in [
        (AbortedUpload, sealed),
        (AbortedUpload, LogIndex(9_999)),
        (AbortedUpload, LogIndex(u64::MAX)),
        (SupersededAttempt, aborted),
        (SupersededAttempt, sealed),
        (Moved, aborted),
        (Disposition, aborted),
        (Disposition, sealed),
    ] {
        let expected = format!("authorizes only aborted-upload, by entry {aborted}");
        assert_rejected(&*store, write.key, authorization(reason, index), &expected).await;
    }
    let valid = authorization(AbortedUpload, aborted);
    let mixed = store.remove(&[write.key, shard_of(id(2), 0, 1000).key], valid).await;
    assert!(mixed.expect_err("rejected").to_string().contains("only one evidence item"));
    store.read(&write.key, None).await.expect("the shard still exists");
    store.remove(&[write.key], valid).await.expect("removed");
    assert!(matches!(store.read(&write.key, None).await, Err(ShardError::NotFound { .. })));
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i3_an_attempt_is_deleted_only_if_the_sealed_manifest_names_another() {
    let rig = Rig::new();
    let (node, store) = start(&rig).await;
    let [first, second, decoy] = [attempt(0, 1), attempt(1, 2), attempt(1, 3)];
    let manifest_with = |entry| {
        let chunks = [first.1, entry].map(|it| (it, custos_codec::ChainingValue([0; 32])));
        let bytes =
            EvidenceManifest::encode(&DataKey::new([1; 32]), id(2), SEALED_ATTEMPT, &chunks);
        let key = ShardKey { chunk: ChunkIndex::MANIFEST, salt: SEALED_ATTEMPT, ..first.0.key };
        ShardWrite { key, header: Default::default(), payload: bytes.into(), ..first.0.clone() }
    };
    let (manifest, forged) = (manifest_with(second.1), manifest_with(decoy.1));
    for write in [&first.0, &second.0, &decoy.0, &forged] {
        store.write(write.clone()).await.expect("written");
    }
    let head = ManifestEntry::of_manifest(SEALED_ATTEMPT, &manifest.payload);
    let sealed = seal_with(&rig.ledger.records, id(2), 9 << 20, head).await;
    let authorization = authorization(RemovalReason::SupersededAttempt, sealed);
    for key in [second.0.key, decoy.0.key] {
        store.remove(&[key], authorization).await.expect_err("a forged manifest proves nothing");
    }

    store.write(manifest.clone()).await.expect("it replaces the forged one");
    for key in [first.0.key, second.0.key, manifest.key] {
        assert_rejected(&*store, key, authorization, "the sealed manifest names this").await;
        store.remove(&[decoy.0.key, key], authorization).await.expect_err("rejected as a whole");
    }
    store.remove(&[decoy.0.key], authorization).await.expect("removed");
    assert!(matches!(store.read(&decoy.0.key, None).await, Err(ShardError::NotFound { .. })));
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i3_only_the_sealed_shard_replaces_another_under_its_key() {
    let rig = Rig::new();
    let (node, store) = start(&rig).await;
    let (genuine, head) = attempt(0, 1);
    let forged = ShardWrite { payload: vec![0; genuine.payload.len()].into(), ..genuine.clone() };
    open_upload(&rig.ledger.records, id(2)).await;
    store.write(forged.clone()).await.expect("written");
    assert!(matches!(store.write(genuine.clone()).await, Err(ShardError::Conflict { .. })));

    seal_with(&rig.ledger.records, id(2), 10, head).await;
    store.write(genuine.clone()).await.expect("replaced");
    assert!(matches!(store.write(forged).await, Err(ShardError::Conflict { .. })));
    assert_eq!(store.read(&genuine.key, None).await.expect("read").payload, genuine.payload);
    node.shutdown().await;
}

/// Writes a shard that the disk retains as long as the evidence.
async fn write_retained(store: &dyn ShardStore) -> ShardKey {
    let retain_until = now().plus_days(RETENTION_DAYS - 1);
    let write = ShardWrite { retain_until, ..shard_of(id(2), 0, 1000) };
    let key = write.key;
    store.write(write).await.expect("written");
    key
}

#[tokio::test(flavor = "multi_thread")]
async fn i8_sealed_shards_are_deleted_by_a_disposition_after_the_retention_on_the_disk() {
    let rig = Rig::new();
    let (node, store) = start(&rig).await;
    let ledger = &rig.ledger.records;
    register_approvers(ledger).await;
    seal(ledger, id(2)).await;
    seal(ledger, id(3)).await;
    let key = write_retained(&*store).await;

    let executed = dispose(ledger, id(2)).await;
    // The entry before it belongs to the disposition, not to the evidence.
    let other = authorization(RemovalReason::Disposition, LogIndex(executed.0 - 1));
    assert_rejected(&*store, key, other, "authorizes only disposition").await;
    let authorization = authorization(RemovalReason::Disposition, executed);
    assert_rejected(&*store, key, authorization, "this disk retains it until").await;

    rig.clock.set(now().plus_days(RETENTION_DAYS));
    for _ in 0..2 {
        store.remove(&[key], authorization).await.expect("a removal can be repeated");
        assert!(matches!(store.read(&key, None).await, Err(ShardError::NotFound { .. })));
    }
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i3_i8_a_restored_ledger_authorizes_no_destruction_until_it_is_confirmed() {
    let rig = Rig::new();
    let (node, store) = start(&rig).await;
    let ledger = &rig.ledger.records;
    register_approvers(ledger).await;
    seal(ledger, id(2)).await;
    let key = write_retained(&*store).await;
    let executed = dispose(ledger, id(2)).await;
    rig.clock.set(now().plus_days(RETENTION_DAYS));
    let authorization = authorization(RemovalReason::Disposition, executed);

    let restore = Command::RestoreLedger { token: [9; 16], source: "backup 7".to_owned() };
    submit(ledger, &Actor::system(), restore).await;
    assert_rejected(&*store, key, authorization, "was restored from a backup").await;
    confirm_clock(ledger).await;
    store.remove(&[key], authorization).await.expect("removed");
    node.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i8_an_authorization_of_a_forged_ledger_is_rejected() {
    let rig = Rig::new();
    let (node, store) = start(&rig).await;
    rig.clock.set(now().plus_days(RETENTION_DAYS + GRACE_DAYS));
    seal(&rig.ledger.records, id(2)).await;
    let key = write_retained(&*store).await;

    let forged = MemoryLedger::new(now());
    register_approvers(&forged).await;
    seal(&forged, id(2)).await;
    let executed = dispose(&forged, id(2)).await;
    let authorization = authorization(RemovalReason::Disposition, executed);
    assert_rejected(&*store, key, authorization, "authorizes only superseded-attempt").await;
    // The real custody log has another entry at this index.
    for number in 0..=u8::try_from(executed.0).expect("few entries") {
        seal(&rig.ledger.records, id(100 + number)).await;
    }
    assert_rejected(&*store, key, authorization, "authorizes only superseded-attempt").await;
    node.shutdown().await;
}

#[tokio::test]
async fn i3_nothing_is_deleted_on_the_word_of_a_ledger_that_has_lost_entries() {
    let rig = Rig::new();
    let (node, _) = start(&rig).await;
    let sealed = seal(&rig.ledger.records, id(1)).await;
    node.shutdown().await;
    // On a slow disk, the write of the last checkpoint outlasts the shutdown.
    let file = rig.node_dir("a").join("seen-checkpoint");
    let seen = || fs::read_to_string(&file).ok()?.lines().nth(1)?.parse().ok();
    let recording = async {
        while seen() <= Some(sealed.0) {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(60), recording).await.expect("the node records the seal");
    // This ledger lacks the seal, and takes the evidence for an abandoned upload.
    let rig = Rig { ledger: Rig::new().ledger, ..rig };
    let (node, store) = start(&rig).await;
    let write = shard_of(id(1), 0, 100);
    store.write(write.clone()).await.expect("written");
    let aborted = abort(&rig.ledger.records, id(1)).await;
    let aborted = authorization(RemovalReason::AbortedUpload, aborted);
    // Its log is shorter at first, and then longer.
    for number in 2..12 {
        assert_rejected(&*store, write.key, aborted, "the ledger is behind").await;
        open_upload(&rig.ledger.records, id(number)).await;
    }
    node.shutdown().await;
}
