//! A ledger in memory with its clock, and commands on evidence.

use custos_core::{
    Actor, Blake3Hash, Checkpoint, ChunkSize, CustodyEntry, Descriptor, ErasureProfile, EvidenceId,
    EvidenceKind, EvidenceRecord, LogIndex, PlacementGroupId, Rejection, RejectionCode, Role, Rule,
    Salt, SealedParts, Sha256Hash, Stage, Timestamp, UploadKey, UploadSession,
    records::{GrantScope, RecordsPolicy},
};
use custos_ledger::{
    ClockReading, Command, Envelope, GetCheckpoint, GetEvidence, GetUpload, LedgerQuery,
    ListEntries, MemoryKv, Outcome, Stamp, ViewRequest, apply, check_successor,
};
use sha2::{Digest, Sha256};

/// Runs a query.
pub(crate) fn try_ask<Q: LedgerQuery>(kv: &MemoryKv, query: Q) -> Result<Q::Response, Rejection> {
    let response = custos_ledger::query(kv, &query.into_query())?;
    assert!(!has_wrapped_key(&response.encode()), "I8: a query releases no key");
    Ok(Q::from_response(response).expect("the response to this query"))
}

/// Runs a query that must be accepted.
pub(crate) fn ask<Q: LedgerQuery>(kv: &MemoryKv, query: Q) -> Q::Response {
    try_ask(kv, query).expect("must be accepted")
}

pub(crate) const ORIGIN: &str = "custos.test/0123abcd";

/// 2026-03-01T08:00:00Z.
pub(crate) const START_MS: i64 = 1_772_352_000_000;

/// Data key of all uploads, encrypted.
pub(crate) const WRAPPED_KEY: [u8; 60] = [0x5a; 60];

pub(crate) fn has_wrapped_key(bytes: &[u8]) -> bool {
    bytes.windows(WRAPPED_KEY.len()).any(|it| it == WRAPPED_KEY)
}

/// Up to this size, each command is checked to lead to a successor of the state.
const COMPARED_KEYS_MAX: usize = 500;

/// The monotonic clock of a leader.
#[derive(Clone, Copy)]
pub(crate) struct Leader {
    pub(crate) since: Timestamp,
    /// By how much its wall clock was set since.
    pub(crate) set_ms: i64,
}

impl Leader {
    pub(crate) fn stamp(leader: Option<Self>, clock: Timestamp) -> Stamp {
        let reading = leader.map(|Self { since, set_ms }| {
            let elapsed_ms = clock.as_millis() - since.as_millis() - set_ms;
            ClockReading { clock, since, elapsed_ms }
        });
        Stamp { time: clock, reading }
    }
}

pub(crate) struct World {
    pub(crate) kv: MemoryKv,
    pub(crate) now: Timestamp,
    /// With a leader, commands have a reading of the clock.
    pub(crate) leader: Option<Leader>,
    commands: u64,
    /// The accepted commands, with their time stamps.
    pub(crate) history: Vec<(Timestamp, Envelope)>,
}

impl World {
    /// A ledger without a cluster.
    pub(crate) fn new() -> Self {
        let now = Timestamp::from_millis(START_MS);
        Self { kv: MemoryKv::new(), now, leader: None, commands: 0, history: Vec::new() }
    }

    /// A new cluster whose policy accepts incomplete descriptors.
    pub(crate) fn begun() -> Self {
        Self::begun_under(policy())
    }

    pub(crate) fn begun_under(policy: RecordsPolicy) -> Self {
        Self::begun_with(policy, 0)
    }

    /// A new cluster with this version of the protocols. 0 is that of release 0.1.0.
    pub(crate) fn begun_with(policy: RecordsPolicy, protocol: u32) -> Self {
        let mut world = Self::new();
        let origin = ORIGIN.to_owned();
        let done = world.execute(
            &Actor::system(),
            Command::InitCluster { origin, policy, production: false, protocol },
        );
        assert_eq!(done, Ok(Outcome::Initialised));
        world
    }

    /// Applies a command one second after the previous one.
    pub(crate) fn execute(
        &mut self,
        actor: &Actor,
        command: Command,
    ) -> Result<Outcome, Rejection> {
        self.now = Timestamp::from_millis(self.now.as_millis() + 1000);
        let envelope = self.envelope(actor, command);
        self.apply(&envelope)
    }

    /// Wraps a command in an envelope with a new request ID.
    pub(crate) fn envelope(&mut self, actor: &Actor, command: Command) -> Envelope {
        self.commands += 1;
        let number = u128::from(self.commands).to_be_bytes();
        Envelope {
            signature: None,
            request_id: number,
            actor: actor.clone(),
            entry_salt: number.map(|byte| byte ^ 0xa5),
            command,
        }
    }

    pub(crate) fn apply(&mut self, envelope: &Envelope) -> Result<Outcome, Rejection> {
        let before = (self.kv.len() <= COMPARED_KEYS_MAX).then(|| self.kv.clone());
        let done = apply(&mut self.kv, envelope, Leader::stamp(self.leader, self.now));
        if let Some(before) = before {
            assert_eq!(check_successor(&before, &self.kv), Ok(()), "{envelope:?}");
            crate::reported_changes::check_declared(&before, &self.kv, envelope);
        }
        if let Ok(outcome) = &done {
            self.history.push((self.now, envelope.clone()));
            let may_release = matches!(
                outcome,
                Outcome::UploadOpen { .. } | Outcome::ViewRecorded(_) | Outcome::Derived(_)
            );
            assert!(may_release || !has_wrapped_key(&outcome.encode()), "I8: {outcome:?}");
        }
        done
    }

    /// Opens upload `number`.
    pub(crate) fn open(
        &mut self,
        actor: &Actor,
        number: u8,
        descriptor: Descriptor,
    ) -> UploadSession {
        match self.execute(actor, open(number, descriptor)) {
            Ok(Outcome::UploadOpen { session, .. }) => *session,
            other => panic!("{other:?}"),
        }
    }

    /// Opens and seals upload `number`.
    pub(crate) fn sealed(
        &mut self,
        actor: &Actor,
        number: u8,
        descriptor: Descriptor,
    ) -> EvidenceRecord {
        self.open(actor, number, descriptor);
        match self.execute(actor, seal(number, parts(1000))) {
            Ok(Outcome::Sealed(record)) => *record,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn log(&self) -> Vec<CustodyEntry> {
        let (entries, next) = self.entries(LogIndex(0), 1000, None, None);
        assert_eq!(next, None, "the log fits on one page");
        entries
    }

    /// One page of the custody log, and where the next page begins.
    pub(crate) fn entries(
        &self,
        from: LogIndex,
        limit: usize,
        evidence_id: Option<EvidenceId>,
        record: Option<&str>,
    ) -> (Vec<CustodyEntry>, Option<LogIndex>) {
        let record = record.map(str::to_owned);
        let page = ask(&self.kv, ListEntries { from, limit, evidence_id, record });
        (page.items, page.next)
    }

    pub(crate) fn last_entry(&self) -> CustodyEntry {
        let last = LogIndex(self.checkpoint().size - 1);
        self.entries(last, 1, None, None).0.pop().expect("the log is not empty")
    }

    pub(crate) fn checkpoint(&self) -> Checkpoint {
        ask(&self.kv, GetCheckpoint)
    }

    pub(crate) fn evidence(&self, number: u8) -> Option<EvidenceRecord> {
        ask(&self.kv, GetEvidence(id(number))).map(|record| *record)
    }

    pub(crate) fn upload(&self, number: u8) -> Option<UploadSession> {
        ask(&self.kv, GetUpload(id(number))).map(|session| *session)
    }
}

/// State without the clock and the remembered requests.
pub(crate) fn records_of(kv: &MemoryKv) -> MemoryKv {
    let is_records = |key: &[u8]| !matches!(key[0], 0x02 | 0x42..=0x44);
    kv.iter()
        .filter(|(key, _)| is_records(key))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

pub(crate) fn policy() -> RecordsPolicy {
    RecordsPolicy { kinds: RecordsPolicy::kinds(730, 365), ..RecordsPolicy::standard() }
}

pub(crate) fn station() -> Actor {
    Actor { name: "station-7".to_owned(), role: Role::Station, fingerprint: [7; 32] }
}

pub(crate) fn other_station() -> Actor {
    Actor { name: "station-8".to_owned(), role: Role::Station, fingerprint: [8; 32] }
}

pub(crate) fn developer() -> Actor {
    Actor { name: "dev".to_owned(), role: Role::Developer, fingerprint: [9; 32] }
}

pub(crate) fn id(number: u8) -> EvidenceId {
    EvidenceId::from_bytes([number; 16])
}

/// A descriptor with all fields of rule R4.
pub(crate) fn complete() -> Descriptor {
    Descriptor {
        kind: EvidenceKind::Video,
        captured_at: Some(Timestamp::from_millis(START_MS - 3_600_000)),
        recorder: Some("BWC-0042".to_owned()),
        officers: vec!["310115-0001".to_owned(), "310115-0002".to_owned()],
        case: Some("沪浦城罚〔2026〕17".to_owned()),
        stage: Some(Stage::Investigation),
        location: Some("Century Avenue 100".to_owned()),
        note: Some("stall on the pavement".to_owned()),
        file_name: Some("clip.mp4".to_owned()),
        media_type: Some("video/mp4".to_owned()),
        ..Descriptor::of_kind(EvidenceKind::Video)
    }
}

pub(crate) fn open(number: u8, descriptor: Descriptor) -> Command {
    Command::OpenUpload {
        upload_key: UploadKey([number; 32]),
        evidence_id: id(number),
        descriptor,
        profile: ErasureProfile::P4_2,
        chunk_size: ChunkSize::DEFAULT,
        placement_group: PlacementGroupId(3),
        wrapped_key: WRAPPED_KEY.to_vec(),
        gateway: String::new(),
        recognition: None,
    }
}

/// ID of the evidence that [`numbered`] opens.
pub(crate) fn numbered_id(number: usize) -> EvidenceId {
    EvidenceId::from_bytes((number as u128).to_be_bytes())
}

/// Opens an upload with any number; [`open`] has only 256.
pub(crate) fn numbered(number: usize, descriptor: Descriptor) -> Command {
    let mut command = open(0, descriptor);
    if let Command::OpenUpload { upload_key, evidence_id, .. } = &mut command {
        *evidence_id = numbered_id(number);
        // These keys differ from those of `open`.
        upload_key.0 = [0xab; 32];
        upload_key.0[..16].copy_from_slice(evidence_id.as_bytes());
    }
    command
}

pub(crate) fn seal(number: u8, parts: SealedParts) -> Command {
    Command::Seal { evidence_id: id(number), parts, written: Default::default() }
}

pub(crate) fn abort(number: u8) -> Command {
    Command::AbortUpload { evidence_id: id(number), reason: "camera test".to_owned() }
}

pub(crate) fn view(number: u8, start: u64, end: u64) -> Command {
    let purpose = Some("case review".to_owned());
    Command::RecordView(ViewRequest {
        evidence_id: id(number),
        start,
        end: Some(end),
        purpose,
        scope: GrantScope::View,
        grant: None,
    })
}

/// Size and hashes of evidence that is not empty.
pub(crate) fn parts(size: u64) -> SealedParts {
    SealedParts {
        size,
        blake3: Blake3Hash([0xb3; 32]),
        sha256: Sha256Hash([0x2a; 32]),
        head_salt: Some(Salt([0x11; 16])),
        manifest_root: Blake3Hash([0x12; 32]),
        recovery_bytes: 0,
        media: None,
        missing_shards: 0,
    }
}

pub(crate) fn empty_parts() -> SealedParts {
    SealedParts {
        blake3: Blake3Hash(*blake3::hash(b"").as_bytes()),
        sha256: Sha256Hash(Sha256::digest(b"").into()),
        head_salt: None,
        manifest_root: Blake3Hash([0; 32]),
        recovery_bytes: 0,
        media: None,
        ..parts(0)
    }
}

pub(crate) fn assert_rejected(
    done: Result<Outcome, Rejection>,
    code: RejectionCode,
    rule: Rule,
    field: &str,
) -> Rejection {
    let rejection = done.expect_err("must be rejected");
    assert_eq!((rejection.code, rejection.rule, &*rejection.field), (code, rule, field));
    rejection
}
