use std::{path::PathBuf, sync::Arc};

use custos_core::{
    records::*,
    search::{Search, SearchFilter, SearchResult},
    *,
};
use custos_ledger::{Command, Envelope, KvRead, LedgerQuery, MemoryKv, Outcome, ReadAs};
use custos_ports::{LedgerError, LedgerState};
use custos_search::{Commit, SearchIndex};
use fastrand::Rng;
use parking_lot::RwLock;
use tempfile::TempDir;

/// 2026-03-01T12:00:00Z.
const START_MS: i64 = 1_772_366_400_000;
pub(crate) const UNITS: [(&str, Option<&str>); 4] =
    [("city", None), ("traffic", Some("city")), ("market", Some("city")), ("port", None)];

#[derive(Clone, Default)]
pub(crate) struct State(pub(crate) Arc<RwLock<MemoryKv>>);

impl LedgerState for State {
    fn with_snapshot<T>(&self, read: impl FnOnce(&dyn KvRead) -> T) -> Result<T, LedgerError> {
        Ok(read(&*self.0.read_recursive()))
    }
}

pub(crate) struct World {
    pub(crate) state: State,
    pub(crate) index: Arc<SearchIndex<State>>,
    pub(crate) random: Rng,
    pub(crate) now: Timestamp,
    dir: TempDir,
    restarts: u32,
}

pub(crate) fn actor(name: &str, role: Role) -> Actor {
    Actor { name: name.to_owned(), role, fingerprint: [0; 32] }
}

pub(crate) fn developer() -> Actor {
    actor("dev", Role::Developer)
}

/// Returns the time this many minutes after the start of the cluster.
pub(crate) fn minute(minutes: i64) -> Timestamp {
    Timestamp::from_millis(START_MS + minutes * 60_000)
}

/// Returns a faultless video of five minutes.
pub(crate) fn video(start_minute: i64) -> Descriptor {
    Descriptor {
        captured_at: Some(minute(start_minute)),
        captured_until: Some(minute(start_minute + 5)),
        notice_at_ms: Some(0),
        stage: Some(Stage::Initiation),
        ..Descriptor::of_kind(EvidenceKind::Video)
    }
}

impl World {
    /// Starts with the units, each with a custodian and a station of the same name.
    pub(crate) fn new() -> Self {
        let seed = std::env::var("CUSTOS_TEST_SEED")
            .map_or(fastrand::u64(..), |it| it.parse().expect("a number"));
        println!("seed: CUSTOS_TEST_SEED={seed}");
        let (state, dir) = (State::default(), TempDir::new().expect("a directory"));
        let index = Arc::new(SearchIndex::new(dir.path().join("search-0"), state.clone()));
        let mut world =
            Self { state, index, random: Rng::with_seed(seed), now: minute(0), dir, restarts: 0 };
        let init = Command::InitCluster {
            origin: "custos.test/0".into(),
            policy: RecordsPolicy::standard(),
            production: false,
            protocol: custos_ledger::maintenance::PROTOCOL_NEWEST,
        };
        world.submit(&Actor::system(), init).expect("initialized");
        for (id, parent) in UNITS {
            world.must(UpdateOrgUnit {
                org_unit: OrgUnit {
                    id: id.into(),
                    title: id.into(),
                    parent: parent.map(Into::into),
                    active: true,
                },
            });
            world.must(UpdateStation {
                station: Station { id: id.into(), org_unit: id.into(), active: true },
            });
            world.person(id, Role::Custodian, id, Classification::StateSecret);
        }
        world.update(Commit::WhenFull);
        world
    }

    pub(crate) fn dir(&self) -> PathBuf {
        self.dir.path().join(format!("search-{}", self.restarts))
    }

    /// Drops the index without a commit, as a crash does. Its merges keep running in this process,
    /// so the directory gets another name.
    pub(crate) fn restart(&mut self) {
        let old = self.dir();
        self.restarts += 1;
        if old.exists() {
            std::fs::rename(old, self.dir()).expect("renamed");
        }
        self.index = Arc::new(SearchIndex::new(self.dir(), self.state.clone()));
    }

    pub(crate) fn update(&self, commit: Commit) {
        while !self.index.update(commit).expect("updated") {}
    }

    fn bytes<const N: usize>(&mut self) -> [u8; N] {
        std::array::from_fn(|_| self.random.u8(..))
    }

    pub(crate) fn submit(&mut self, actor: &Actor, command: Command) -> Result<Outcome, Rejection> {
        let envelope = Envelope {
            signature: None,
            request_id: self.bytes(),
            actor: actor.clone(),
            entry_salt: self.bytes(),
            command,
        };
        custos_ledger::apply(&mut *self.state.0.write(), &envelope, self.now)
    }

    pub(crate) fn execute(
        &mut self,
        actor: &Actor,
        command: impl Into<RecordsCommand>,
    ) -> Result<Outcome, Rejection> {
        self.submit(
            actor,
            Command::Records { command: Box::new(command.into()), expected_revision: None },
        )
    }

    #[track_caller]
    pub(crate) fn must(&mut self, command: impl Into<RecordsCommand>) {
        self.execute(&developer(), command).expect("executed");
    }

    /// Sends a command as two persons, which lowers a classification too. Ignores rejections.
    pub(crate) fn twice(&mut self, command: impl Into<RecordsCommand> + Clone) {
        for name in ["dev", "other"] {
            let _ = self.execute(&actor(name, Role::Developer), command.clone());
        }
    }

    pub(crate) fn classify_case(&mut self, case: &str, classification: Classification) {
        self.twice(ClassifyCase { case: case.into(), classification, reason: "test".into() });
    }

    /// Registers or changes a person. The certificate number of an officer is the name.
    pub(crate) fn person(
        &mut self,
        name: &str,
        role: Role,
        unit: &str,
        clearance: Classification,
    ) -> Actor {
        let certificate_no = (role == Role::Officer).then(|| name.to_owned());
        self.must(UpdatePerson {
            person: Person {
                id: name.into(),
                title: None,
                role,
                org_unit: unit.into(),
                certificate_no,
                clearance,
                active: true,
            },
        });
        actor(name, role)
    }

    pub(crate) fn case(&mut self, id: &str, unit: &str, title: &str, officers: &[&str]) {
        let case_type = *self.random.choice(&CaseType::ALL[..2]).expect("two types");
        self.must(CreateCase {
            case: id.into(),
            case_type,
            org_unit: unit.into(),
            title: Some(title.into()),
            location: None,
            officers: officers.iter().map(|it| (*it).into()).collect(),
            parties: Vec::new(),
            custodian: unit.into(),
            classification: Classification::Ordinary,
        });
    }

    pub(crate) fn put(&mut self, descriptor: Descriptor) -> EvidenceId {
        self.put_with(&developer(), descriptor, |_| {}).expect("sealed")
    }

    pub(crate) fn put_with(
        &mut self,
        actor: &Actor,
        descriptor: Descriptor,
        change: impl FnOnce(&mut SealedParts),
    ) -> Result<EvidenceId, Rejection> {
        let (evidence_id, upload_key) = (EvidenceId(self.bytes()), UploadKey(self.bytes()));
        self.submit(
            actor,
            Command::OpenUpload {
                upload_key,
                evidence_id,
                descriptor,
                profile: ErasureProfile::P4_2,
                chunk_size: ChunkSize::DEFAULT,
                placement_group: PlacementGroupId(0),
                wrapped_key: vec![1],
                gateway: String::new(),
                recognition: None,
            },
        )?;
        let mut parts = SealedParts {
            size: 1,
            blake3: Blake3Hash(self.bytes()),
            sha256: Sha256Hash([0; 32]),
            head_salt: Some(Salt([0; 16])),
            manifest_root: Blake3Hash([0; 32]),
            recovery_bytes: 0,
            missing_shards: 0,
            media: None,
        };
        change(&mut parts);
        self.submit(actor, Command::Seal { evidence_id, parts, written: Default::default() })
            .map(|_| evidence_id)
    }

    /// Lets eleven years pass and destroys evidence with the first disposition.
    pub(crate) fn destroy(&mut self, evidence: EvidenceId) {
        let people = [
            self.person("auditor", Role::Auditor, "city", Classification::StateSecret),
            actor("other", Role::Developer),
        ];
        let pass = |world: &mut Self, days| {
            world.now = world.now.plus_days(days);
            for person in &people {
                world.execute(person, ConfirmClock { reason: "test".into() }).expect("confirmed");
            }
        };
        let disposition = || "D1".to_owned();
        pass(self, 4000);
        self.must(CreateDisposition { evidence: vec![evidence], reason: "test".into() });
        for person in &people {
            self.execute(
                person,
                ApproveDisposition { disposition: disposition(), reason: "test".into() },
            )
            .expect("approved");
        }
        pass(self, 8);
        self.must(ExecuteDisposition { disposition: disposition() });
        self.execute(
            &Actor::system(),
            CompleteDestruction { disposition: disposition(), evidence },
        )
        .expect("destroyed");
    }

    pub(crate) fn read<Q: LedgerQuery>(
        &self,
        reader: &Actor,
        query: Q,
    ) -> Result<Q::Response, Rejection> {
        let query = ReadAs { reader: reader.clone(), query }.into_query();
        Ok(Q::from_response(custos_ledger::query(&*self.state.0.read(), &query)?)
            .expect("its response"))
    }

    /// Returns the results of all pages, and checks the total of each.
    pub(crate) fn search(&self, reader: &Actor, mut search: Search) -> Vec<SearchResult> {
        let (mut results, mut totals) = (Vec::new(), Vec::new());
        loop {
            let page = self.index.search(reader, &search).expect("searched");
            results.extend(page.results);
            totals.extend(page.total_size);
            search.after = page.next;
            if search.after.is_none() {
                break;
            }
        }
        assert!(totals.iter().all(|it| *it == results.len() as u64), "{totals:?} of {search:?}");
        results
    }

    pub(crate) fn find(&self, reader: &Actor, filter: SearchFilter) -> Vec<EvidenceId> {
        self.search(reader, Search { filter, ..Search::default() })
            .iter()
            .map(|it| it.evidence.evidence_id)
            .collect()
    }
}
