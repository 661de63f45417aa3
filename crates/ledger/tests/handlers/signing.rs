//! A cluster outside development mode, and administrators who sign. The model uses them too.

use custos_core::{
    Actor, Rejection, Role, Timestamp,
    records::{Classification, OrgUnit, Person, RecordsCommand, RecordsPolicy, UpdateOrgUnit},
};
use custos_ledger::{
    ClockReading, Command, Envelope, MemoryKv, Outcome, Stamp, apply,
    proofs::{LogState, Publication},
};
use custos_verify::{
    approval::signing_input,
    note::{KeyType, SigningKey},
};
use data_encoding::BASE64URL_NOPAD;
use sha2::{Digest, Sha256};

pub(crate) const ORIGIN: &str = "custos.test/0";
pub(crate) const HOUR_MS: i64 = 3_600_000;

pub(crate) struct Administrator {
    pub(crate) actor: Actor,
    key: SigningKey,
    public: Vec<u8>,
}

impl Administrator {
    pub(crate) fn new(name: &str, seed: u8) -> Self {
        let key = SigningKey::new(&[seed; 32]);
        let public =
            [&b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00"[..], &key.public()].concat();
        let (name, fingerprint) = (name.to_owned(), Sha256::digest(&public).into());
        Self { actor: Actor { name, role: Role::Administrator, fingerprint }, key, public }
    }
}

pub(crate) struct Cluster {
    pub(crate) kv: MemoryKv,
    pub(crate) now: i64,
    commands: u128,
}

impl Cluster {
    /// Returns a cluster with the unit `city` and a recovery key, but without persons.
    pub(crate) fn in_setup() -> Self {
        Self::in_setup_with(0)
    }

    pub(crate) fn in_setup_with(protocol: u32) -> Self {
        let mut cluster = Self { kv: MemoryKv::default(), now: 1 << 40, commands: 0 };
        let (origin, policy) = (ORIGIN.to_owned(), RecordsPolicy::standard());
        cluster.by_system(Command::InitCluster { origin, policy, production: true, protocol });
        let first = Administrator::new("setup", 0);
        cluster.signed(&first, unit("city")).expect("added");
        let member = SigningKey::new(&[7; 32]);
        let name = format!("{ORIGIN}/ledger");
        let keys = vec![member.verifier_key(&name, KeyType::Note)];
        let public = Some(recovery_key().verifier_key("recovery", KeyType::Note));
        let set = LogState::read(&cluster.kv).next_key_set(keys, public).expect("new").to_string();
        cluster.by_system(Command::Publish(Publication::KeySet(format!(
            "{set}\n{}",
            member.sign(&name, &set)
        ))));

        cluster
    }

    pub(crate) fn envelope(&mut self, actor: Actor, command: Command) -> Envelope {
        self.commands += 1;
        let request_id = self.commands.to_be_bytes();
        Envelope { request_id, actor, entry_salt: request_id, signature: None, command }
    }

    pub(crate) fn apply(&mut self, envelope: &Envelope) -> Result<Outcome, Rejection> {
        let time = Timestamp::from_millis(self.now);
        // As if each command had a new leader.
        let reading = Some(ClockReading { clock: time, since: time, elapsed_ms: 0 });
        apply(&mut self.kv, envelope, Stamp { time, reading })
    }

    pub(crate) fn by_system(&mut self, command: Command) {
        let envelope = self.envelope(Actor::system(), command);
        self.apply(&envelope).expect("accepted");
    }

    pub(crate) fn sign(
        &mut self,
        by: &Administrator,
        command: impl Into<RecordsCommand>,
    ) -> Envelope {
        let command =
            Command::Records { command: Box::new(command.into()), expected_revision: None };
        let statement = command.statement().expect("needs a signature");
        let envelope = self.envelope(by.actor.clone(), command);
        let input = signing_input(
            ("EdDSA", &by.public),
            (ORIGIN, self.now),
            envelope.request_id,
            &statement,
        );
        let signature = BASE64URL_NOPAD.encode(&by.key.signature(input.as_bytes()));
        Envelope { signature: Some(format!("{input}.{signature}")), ..envelope }
    }

    pub(crate) fn signed(
        &mut self,
        by: &Administrator,
        command: impl Into<RecordsCommand>,
    ) -> Result<Outcome, Rejection> {
        let envelope = self.sign(by, command);
        self.apply(&envelope)
    }

    pub(crate) fn wait(&mut self, hours: i64) {
        for _ in 0..hours {
            self.now += HOUR_MS;
            self.by_system(Command::AdvanceClock);
        }
    }
}

pub(crate) fn unit(id: &str) -> UpdateOrgUnit {
    let org_unit = OrgUnit { id: id.to_owned(), title: id.to_owned(), parent: None, active: true };
    UpdateOrgUnit { org_unit }
}

pub(crate) fn person(id: &str, role: Role) -> Person {
    Person {
        id: id.to_owned(),
        title: None,
        role,
        org_unit: "city".to_owned(),
        certificate_no: None,
        clearance: Classification::Ordinary,
        active: true,
    }
}

pub(crate) fn recovery_key() -> SigningKey {
    SigningKey::new(&[8; 32])
}
