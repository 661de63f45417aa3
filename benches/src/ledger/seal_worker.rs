use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use anyhow::{Context, Result, bail};
use custos_core::{
    Actor, Blake3Hash, ChunkSize, Descriptor, ErasureProfile, EvidenceId, EvidenceKind,
    PlacementGroupId, Role, Salt, SealedParts, Sha256Hash, Stage, Timestamp, UploadKey,
};
use custos_ledger::{Command, Envelope, Outcome};
use custos_wire::internal_v1::{SubmitRequest, ledger_service_client::LedgerServiceClient};
use tonic::transport::Channel;

use super::placement::Rotation;
use crate::{
    content::Content,
    drive::{Operation, Worker},
};

/// 2026-03-01T08:00:00Z, the time of the first commands. Evidence IDs begin with a time.
pub(super) const BEGIN_MS: i64 = 1_772_352_000_000;
/// Size of an encrypted data key.
const WRAPPED_KEY_BYTES: usize = 60;

/// Repeatedly opens and seals uploads without content, like a gateway. Each command is one commit.
pub(super) struct SealWorker {
    ledger: Rotation<LedgerServiceClient<Channel>>,
    commands: Commands,
    /// The open upload, if the next command seals it.
    open: Option<EvidenceId>,
    sealed: Arc<AtomicU64>,
}

impl SealWorker {
    /// `sealed` counts the sealed uploads of all workers.
    pub(super) fn new(channels: &[Channel], number: usize, sealed: Arc<AtomicU64>) -> Result<Self> {
        let clients = channels.iter().cloned().map(LedgerServiceClient::new).collect();
        let commands = Commands::new(number, Content::random()?);
        Ok(Self { ledger: Rotation::new(clients, number), commands, open: None, sealed })
    }
}

impl Worker for SealWorker {
    async fn operate(&mut self, number: u64) -> Result<Operation> {
        let envelope = match self.open {
            None => self.commands.open(),
            Some(evidence_id) => self.commands.seal(evidence_id),
        };
        let envelope = envelope.encode();
        let bytes = envelope.len() as u64;
        let start = Instant::now();
        let request = SubmitRequest { envelope, origin: String::new() };
        let response = self.ledger.next().submit(request).await;
        let response = response.with_context(|| format!("commit {number}"))?.into_inner();
        let outcome = Outcome::decode(&response.outcome).context("outcome of a commit")?;
        let latency = start.elapsed();
        self.open = match (self.open, outcome) {
            (None, Outcome::UploadOpen { session, .. }) => Some(session.evidence_id),
            (Some(open), Outcome::Sealed(record)) if record.evidence_id == open => {
                self.sealed.fetch_add(1, Ordering::Relaxed);
                None
            }
            (_, other) => bail!("unexpected outcome of commit {number}: {other:?}"),
        };
        Ok(Operation { bytes, latency, to_first_byte: None })
    }
}

/// Creates valid commands of one station. Each upload has a random ID.
pub(crate) struct Commands {
    actor: Actor,
    random: Content,
    start: Instant,
}

impl Commands {
    pub(crate) fn new(station: usize, mut random: Content) -> Self {
        let (name, fingerprint) = (format!("bench-{station}"), random.array());
        let actor = Actor { name, role: Role::Station, fingerprint };
        Self { actor, random, start: Instant::now() }
    }

    pub(super) fn open(&mut self) -> Envelope {
        let elapsed_ms = i64::try_from(self.start.elapsed().as_millis()).unwrap_or(0);
        let time = Timestamp::from_millis(BEGIN_MS + elapsed_ms);
        let evidence_id = EvidenceId::from_parts(time, self.random.array());
        self.open_with(evidence_id, descriptor())
    }

    pub(crate) fn open_with(
        &mut self,
        evidence_id: EvidenceId,
        descriptor: Descriptor,
    ) -> Envelope {
        let command = Command::OpenUpload {
            upload_key: UploadKey(self.random.array()),
            evidence_id,
            descriptor,
            profile: ErasureProfile::P4_2,
            chunk_size: ChunkSize::DEFAULT,
            placement_group: PlacementGroupId(0),
            wrapped_key: self.random.array::<WRAPPED_KEY_BYTES>().to_vec(),
            gateway: String::new(),
            recognition: None,
        };
        self.envelope(command)
    }

    /// It has no signatures of storage nodes, so it is valid only without placement groups.
    pub(crate) fn seal(&mut self, evidence_id: EvidenceId) -> Envelope {
        let parts = SealedParts {
            size: 64 << 20,
            blake3: Blake3Hash(self.random.array()),
            sha256: Sha256Hash(self.random.array()),
            head_salt: Some(Salt(self.random.array())),
            manifest_root: Blake3Hash(self.random.array()),
            recovery_bytes: 0,
            media: None,
            missing_shards: 0,
        };
        self.envelope(Command::Seal { evidence_id, parts, written: Default::default() })
    }

    pub(crate) fn envelope(&mut self, command: Command) -> Envelope {
        Envelope {
            signature: None,
            request_id: self.random.array(),
            actor: self.actor.clone(),
            entry_salt: self.random.array(),
            command,
        }
    }
}

/// Returns the mean size of an encoded command, which is also the size of values in etcd.
pub(super) fn command_bytes() -> usize {
    let mut commands = Commands::new(1, Content::new(1));
    let open = commands.open();
    let Command::OpenUpload { evidence_id, .. } = open.command else {
        unreachable!("the command opens an upload")
    };
    (open.encode().len() + commands.seal(evidence_id).encode().len()) / 2
}

/// Returns the descriptor of a clip with all fields that rule R4 requires.
fn descriptor() -> Descriptor {
    Descriptor {
        captured_at: Some(Timestamp::from_millis(BEGIN_MS - 3_600_000)),
        recorder: Some("BWC-0042".to_owned()),
        officers: vec!["310115-0001".to_owned(), "310115-0002".to_owned()],
        case: Some("custos-bench".to_owned()),
        stage: Some(Stage::Investigation),
        location: Some("Century Avenue 100".to_owned()),
        note: Some("generated by a load test".to_owned()),
        file_name: Some("clip.mp4".to_owned()),
        media_type: Some("video/mp4".to_owned()),
        ..Descriptor::of_kind(EvidenceKind::Video)
    }
}

#[cfg(test)]
mod tests {
    use custos_core::records::{IncompleteDescriptor, RecordsPolicy};
    use custos_ledger::{MemoryKv, apply};

    use super::*;

    #[test]
    fn the_ledger_accepts_the_commands_of_several_stations() {
        let mut kv = MemoryKv::new();
        let mut stations = [7, 8].map(|seed| Commands::new(0, Content::new(seed)));
        let incomplete_descriptor = IncompleteDescriptor::Reject;
        let policy = RecordsPolicy { incomplete_descriptor, ..RecordsPolicy::standard() };
        let now = Timestamp::from_millis(BEGIN_MS);
        let mut begin = stations[0].open();
        begin.actor = Actor::system();
        begin.command = Command::InitCluster {
            origin: "custos.bench/1".to_owned(),
            policy,
            production: false,
            protocol: custos_ledger::maintenance::PROTOCOL_NEWEST,
        };
        assert_eq!(apply(&mut kv, &begin, now), Ok(Outcome::Initialised));
        for number in 0..10 {
            let commands = &mut stations[number % 2];
            let opened = apply(&mut kv, &commands.open(), now);
            let Ok(Outcome::UploadOpen { session, .. }) = opened else { panic!("{opened:?}") };
            let sealed = apply(&mut kv, &commands.seal(session.evidence_id), now);
            assert!(matches!(sealed, Ok(Outcome::Sealed(_))), "{sealed:?}");
        }
    }
}
