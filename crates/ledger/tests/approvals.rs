//! What depends on time or a restore outside development mode. `tests/tests/approvals.py` has the
//! other attacks.

use custos_core::{
    Actor, Rejection, RejectionCode, Role, Timestamp,
    records::{
        AddKey, Classification, OrgUnit, Person, RecordsCommand, RecordsPolicy, RecoverKey,
        UpdateOrgUnit, UpdatePerson,
    },
};
use custos_ledger::{
    Command, Envelope, MemoryKv, Outcome, apply,
    proofs::{LogState, Publication},
};
use custos_verify::{
    approval::signing_input,
    note::{KeyType, SigningKey},
};
use custos_wire::statement;
use data_encoding::BASE64URL_NOPAD;
use sha2::{Digest, Sha256};

const ORIGIN: &str = "custos.test/0";
const HOUR_MS: i64 = 3_600_000;

struct Administrator {
    actor: Actor,
    key: SigningKey,
    public: Vec<u8>,
}

impl Administrator {
    fn new(name: &str, seed: u8) -> Self {
        let key = SigningKey::new(&[seed; 32]);
        let public =
            [&b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00"[..], &key.public()].concat();
        let (name, fingerprint) = (name.to_owned(), Sha256::digest(&public).into());
        Self { actor: Actor { name, role: Role::Administrator, fingerprint }, key, public }
    }
}

struct Cluster {
    kv: MemoryKv,
    now: i64,
    commands: u128,
}

impl Cluster {
    /// Returns a cluster whose setup has registered `ann` and `bob`, with the seeds 1 and 2.
    fn new() -> Self {
        let mut cluster = Self { kv: MemoryKv::default(), now: 1 << 40, commands: 0 };
        let (origin, policy) = (ORIGIN.to_owned(), RecordsPolicy::standard());
        cluster.by_system(Command::InitCluster { origin, policy, production: true });
        let first = Administrator::new("setup", 0);
        cluster.signed(&first, unit("city")).expect("added");
        for it in [Administrator::new("ann", 1), Administrator::new("bob", 2)] {
            let Actor { name, role, .. } = it.actor.clone();
            let person = Person {
                id: name.clone(),
                title: None,
                role,
                org_unit: "city".to_owned(),
                certificate_no: None,
                clearance: Classification::Ordinary,
                active: true,
            };
            cluster.signed(&first, UpdatePerson { person }).expect("added");
            cluster
                .signed(&first, AddKey { key: it.actor.key_id(), holder: name, role })
                .expect("added");
        }
        cluster
    }

    fn envelope(&mut self, actor: Actor, command: Command) -> Envelope {
        self.commands += 1;
        let request_id = self.commands.to_be_bytes();
        Envelope { request_id, actor, entry_salt: request_id, signature: None, command }
    }

    fn apply(&mut self, envelope: &Envelope) -> Result<Outcome, Rejection> {
        apply(&mut self.kv, envelope, Timestamp::from_millis(self.now))
    }

    fn by_system(&mut self, command: Command) {
        let envelope = self.envelope(Actor::system(), command);
        self.apply(&envelope).expect("accepted");
    }

    fn sign(&mut self, by: &Administrator, command: impl Into<RecordsCommand>) -> Envelope {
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

    fn signed(
        &mut self,
        by: &Administrator,
        command: impl Into<RecordsCommand>,
    ) -> Result<Outcome, Rejection> {
        let envelope = self.sign(by, command);
        self.apply(&envelope)
    }

    fn wait(&mut self, hours: i64) {
        for _ in 0..hours {
            self.now += HOUR_MS;
            self.by_system(Command::AdvanceClock);
        }
    }
}

fn unit(id: &str) -> UpdateOrgUnit {
    let org_unit = OrgUnit { id: id.to_owned(), title: id.to_owned(), parent: None, active: true };
    UpdateOrgUnit { org_unit }
}

#[test]
fn i8_a_withheld_signature_expires_and_does_not_survive_a_restore() {
    let (mut cluster, ann) = (Cluster::new(), Administrator::new("ann", 1));
    let [sent, withheld] = ["east", "west"].map(|id| cluster.sign(&ann, unit(id)));
    let first = cluster.apply(&sent).expect("proposed");
    cluster.wait(2);
    assert_eq!(cluster.apply(&sent), Ok(first), "a retry");
    assert!(cluster.apply(&withheld).expect_err("late").reason.contains("has expired"));

    let lost = cluster.sign(&ann, unit("north"));
    cluster.by_system(Command::RestoreLedger { token: [1; 16], source: "backup".to_owned() });
    assert!(cluster.apply(&lost).expect_err("of the old log").reason.contains("`aud`"));
}

#[test]
fn i8_a_recovered_key_is_valid_after_72_hours_that_a_wrong_clock_does_not_shorten() {
    let mut cluster = Cluster::new();
    let [member, recovery] = [7, 8].map(|seed| SigningKey::new(&[seed; 32]));
    let name = format!("{ORIGIN}/ledger");
    let keys = vec![member.verifier_key(&name, KeyType::Note)];
    let public = Some(recovery.verifier_key("recovery", KeyType::Note));
    let set = LogState::read(&cluster.kv).next_key_set(keys, public).expect("new").to_string();
    cluster.by_system(Command::Publish(Publication::KeySet(format!(
        "{set}\n{}",
        member.sign(&name, &set)
    ))));

    let (new, other) = (Administrator::new("bob", 3), Administrator::new("ann", 4));
    let signature =
        recovery.signature(&statement::key_recovery(ORIGIN, "bob", &new.actor.key_id()));
    let recover = RecoverKey { signature, reason: "lost".to_owned() };
    cluster.signed(&other, recover.clone()).expect_err("for another key");
    cluster.signed(&new, recover).expect("accepted");
    cluster.wait(71);
    cluster.now += 100 * HOUR_MS;
    let early = cluster.signed(&new, unit("east")).expect_err("too early");
    assert_eq!(early.code, RejectionCode::KeyNotRegistered);
    cluster.wait(2);
    cluster.signed(&new, unit("east")).expect("proposed");
}
