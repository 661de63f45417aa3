//! Random signed commands on keys and changes, from the setup of a cluster into production. After
//! each one, the result, the custody log and the records must be those of `reference.rs`.

mod reference;

use std::collections::BTreeSet;

use custos_codec::kek::{SecretKek, fingerprint};
use custos_core::{
    CustodyEvent, LogIndex,
    RejectionCode::*,
    Role, Timestamp,
    keys::{KekPublicKey, ProcessReport},
    records::{
        AddKey, ApproveChange, Change, Person, Record, RecordKind, RecordName, RecordsCommand,
        RecoverKey, RejectChange, Revision, RevokeKey, RotateKek, UpdatePerson,
    },
};
use custos_ledger::{
    Command, GetCheckpoint,
    maintenance::{GetMaintenance, MaintenanceCommand, RewrapKeys},
};
use custos_wire::statement::key_recovery;

use self::reference::{Model, Reason, Request, Signed};
use crate::{
    rng::Rng,
    run::{ask, entries},
    setting,
    signing::{Administrator, Cluster, HOUR_MS, ORIGIN, person, recovery_key, unit},
};

const STEPS: usize = 80;
const SEQUENCES_FOR_COVERAGE: u64 = 150;
/// Each command must be accepted, and rejected for these reasons and those of [`ANY_COMMAND`].
const COVERAGE: [(&str, &[Reason]); 6] = [
    (
        "add_key",
        &[
            (AlreadyExists, "key"),
            (KeyRevoked, "client_certificate"),
            (KeyNotRegistered, "client_certificate"),
        ],
    ),
    ("revoke_key", &[(InvalidReference, "key"), (InvalidState, "key")]),
    (
        "recover_key",
        &[(PermissionDenied, "signature"), (AlreadyExists, "key"), (ActorInactive, "actor")],
    ),
    ("rotate_kek", &[(InvalidState, "key")]),
    (
        "approve_change",
        &[
            (NotFound, "change"),
            (InvalidState, "change"),
            (SelfApproval, "actor"),
            (InvalidValue, "request"),
            (RevisionMismatch, "etag"),
            (InvalidReference, "holder"),
            (InvalidState, "key"),
        ],
    ),
    ("reject_change", &[(NotFound, "change"), (InvalidState, "change")]),
];
const ANY_COMMAND: [Reason; 3] =
    [(SignatureRequired, "signature"), (SignatureInvalid, "signature"), (PermissionDenied, "role")];

/// Four keys for each of an auditor and three administrators, and a certificate that claims the key
/// of another person.
fn signers() -> Vec<Administrator> {
    let names = ["dan", "ann", "bob", "cai"].into_iter().cycle();
    let all = names.zip(10..26).chain([("bob", 11)]);
    let mut all: Vec<_> = all.map(|(name, seed)| Administrator::new(name, seed)).collect();
    all.iter_mut().filter(|it| it.actor.name == "dan").for_each(|it| it.actor.role = Role::Auditor);
    all
}

fn kek(number: u8) -> KekPublicKey {
    let secret = |number| SecretKek { id: [number; 8], key: [number; 32].into() };
    secret(number).public((number > 1).then(|| secret(number - 1)).as_ref())
}

fn change_id(index: usize) -> String {
    format!("P{}", index + 1)
}

struct Sequence<'a> {
    seed: u64,
    rng: Rng,
    signers: &'a [Administrator],
    cluster: Cluster,
    model: Model,
    /// Commands with their results.
    seen: &'a mut BTreeSet<(&'static str, Option<Reason>)>,
}

impl Sequence<'_> {
    fn run(&mut self) {
        let (signers, founder) = (self.signers, Administrator::new("setup", 0));
        self.cluster.by_system(Command::AdoptKey { key_id: [1; 8] });
        self.report(1);
        // Some sequences start before the setup is complete.
        for Administrator { actor, .. } in &signers[..self.rng.one(&[0, 2, 3, 3])] {
            let person =
                Request::UpdatePerson { name: actor.name.clone(), role: actor.role, active: true };
            self.send(&founder, &person, Signed::Correctly);
            self.send(&founder, &Request::AddKey(actor.clone()), Signed::Correctly);
        }
        for _ in 0..STEPS {
            self.let_servers_act();
            let request = self.request();
            let mut senders: Vec<_> = signers.iter().collect();
            if self.rng.chance(85) && !matches!(request, Request::RecoverKey { .. }) {
                senders.retain(|it| self.model.check_key(&it.actor).is_ok());
            }
            let by = self.rng.pick(&senders).copied().unwrap_or(&founder);
            let wrongly =
                self.rng.one(&[Signed::Not, Signed::ByAnotherKey, Signed::ForAnotherRequest]);
            let signed = if self.rng.chance(8) { wrongly } else { Signed::Correctly };
            self.send(by, &request, signed);
        }
    }

    fn let_servers_act(&mut self) {
        match self.rng.below(20) {
            0 => {
                let hours = self.rng.one(&[1, 71, 72]);
                self.cluster.wait(hours);
                self.model.hour += hours;
                self.model.reported_kek = None;
            }
            1 => {
                self.cluster.by_system(MaintenanceCommand::RewrapKeys(RewrapKeys {}).into());
                self.model.is_rotating = false;
            }
            2..5 => {
                let number = self.some_kek();
                self.report(number);
            }
            _ => {}
        }
    }

    /// Returns the next key in most cases, else the current one or the one after the next.
    fn some_kek(&mut self) -> u8 {
        self.model.rotations + self.rng.one(&[1, 2, 2, 2, 2, 3])
    }

    fn report(&mut self, number: u8) {
        let time = Timestamp::from_millis(self.cluster.now);
        let report = ProcessReport {
            time,
            certificate_expires_at: time,
            authority_expires_at: time,
            kek: Some(kek(number)),
            key_file_problem: None,
            protocol: 1,
            is_ledger_member: false,
        };
        self.cluster.by_system(MaintenanceCommand::ReportProcess(report).into());
        self.model.reported_kek = Some(number);
    }

    fn request(&mut self) -> Request {
        let other = self.rng.pick(self.signers).expect("not empty").actor.clone();
        let index =
            self.model.changes.len().saturating_sub(self.rng.one(&[0, 1, 1, 1, 2, 2, 3, 5]));
        let is_usual = self.rng.chance(85);
        match self.rng.weighted(&[4, 5, 2, 2, 3, 10, 2]) {
            0 => {
                let role = if is_usual { other.role } else { Role::Custodian };
                Request::UpdatePerson { name: other.name, role, active: self.rng.chance(85) }
            }
            1 => Request::AddKey(other),
            2 => Request::RevokeKey {
                key: other.key_id(),
                holder: self.rng.chance(50).then_some(other.name),
            },
            3 => Request::RecoverKey { is_vouched: is_usual },
            4 => Request::RotateKek(self.some_kek()),
            5 => Request::ApproveChange { index, is_as_proposed: is_usual },
            _ => Request::RejectChange { index },
        }
    }

    fn command(&self, by: &Administrator, request: Request) -> RecordsCommand {
        let reason = "as agreed".to_owned();
        match request {
            Request::UpdatePerson { name, role, active } => {
                UpdatePerson { person: Person { active, ..person(&name, role) } }.into()
            }
            Request::AddKey(it) => {
                AddKey { key: it.key_id(), holder: it.name, role: it.role }.into()
            }
            Request::RevokeKey { key, holder } => RevokeKey { key, holder, reason }.into(),
            Request::RecoverKey { is_vouched } => {
                let name = if is_vouched { &by.actor.name } else { "eve" };
                let message = key_recovery(ORIGIN, name, &by.actor.key_id());
                RecoverKey { signature: recovery_key().signature(&message), reason }.into()
            }
            Request::RotateKek(it) => RotateKek { key: fingerprint(&kek(it)), reason }.into(),
            Request::ApproveChange { index, is_as_proposed } => {
                let shown = self.change(index).filter(|_| is_as_proposed);
                let request = shown.map(|it| it.request).unwrap_or_default();
                ApproveChange { change: change_id(index), request }.into()
            }
            Request::RejectChange { index } => {
                RejectChange { change: change_id(index), reason }.into()
            }
        }
    }

    fn send(&mut self, by: &Administrator, request: &Request, signed: Signed) {
        let step = format!("seed {}: {} sends {request:?}, {signed:?}", self.seed, by.actor.name);
        let command = self.command(by, request.clone());
        let (name, cluster) = (command.name(), &mut self.cluster);
        let mut envelope = cluster.sign(by, command.clone());
        envelope.signature = match signed {
            Signed::Correctly => envelope.signature,
            Signed::Not => None,
            Signed::ByAnotherKey => cluster.sign(&Administrator::new("eve", 99), command).signature,
            Signed::ForAnotherRequest => cluster.sign(by, unit("east")).signature,
        };
        let from = LogIndex(ask(&cluster.kv, GetCheckpoint).size);
        let rejection = cluster.apply(&envelope).err();
        let expected = self.model.send(&by.actor, request, signed);
        let reason = expected.as_ref().err().copied();
        assert_eq!(rejection.as_ref().map(|it| (it.code, &*it.field)), reason, "{step}");
        let log: Vec<_> =
            entries(&cluster.kv, from, None, None).iter().map(|it| it.action).collect();
        assert_eq!(log, expected.unwrap_or(vec![CustodyEvent::Rejected]), "{step}");
        self.seen.insert((name, reason));
        self.compare(&step);
    }

    fn record(&self, kind: RecordKind, id: String) -> Option<Revision> {
        ask(&self.cluster.kv, RecordName { kind, id })
    }

    fn change(&self, index: usize) -> Option<Change> {
        let Record::Change(it) = self.record(RecordKind::Change, change_id(index))?.record else {
            panic!("not a change")
        };
        Some(it)
    }

    fn compare(&self, step: &str) {
        let hour =
            |time: Timestamp| self.model.hour + (time.as_millis() - self.cluster.now) / HOUR_MS;
        for Administrator { actor, .. } in self.signers {
            let key = self.record(RecordKind::Key, actor.key_id()).map(|found| {
                let Record::Key(it) = found.record else { panic!("not a key") };
                reference::Key {
                    holder: Some(it.holder).zip(it.role),
                    valid_from_hour: it.valid_from.map(hour),
                    is_revoked: it.revoked.is_some(),
                }
            });
            assert_eq!(key.as_ref(), self.model.keys.get(&actor.key_id()), "{step}");
            let person = self.record(RecordKind::Person, actor.name.clone()).map(|found| {
                let Record::Person(it) = found.record else { panic!("not a person") };
                reference::Person { role: it.role, active: it.active, revision: found.version }
            });
            assert_eq!(person.as_ref(), self.model.persons.get(&actor.name), "{step}");
        }
        for index in 0..=self.model.changes.len() {
            let expected = self.model.changes.get(index).map(|it| it.state);
            assert_eq!(self.change(index).map(|it| it.state), expected, "{step}");
        }
        let status = ask(&self.cluster.kv, GetMaintenance).keys;
        let current = status.keks.last().map(|it| it.key.id);
        assert_eq!(current, Some([self.model.rotations + 1; 8]), "{step}");
        assert_eq!(status.rotation_percent.is_some(), self.model.is_rotating, "{step}");
    }
}

#[test]
fn i8_the_ledger_and_the_model_agree_on_keys_and_approvals() {
    // These sequences are slower than those on records, and have fewer states.
    let sequences = crate::sequences().div_ceil(8);
    let first = setting("CUSTOS_MODEL_SEED", 1);
    let (signers, seen) = (&signers(), &mut BTreeSet::new());
    for seed in (0..sequences).map(|number| first.wrapping_add(number)) {
        let (rng, cluster, model) = (Rng::new(seed), Cluster::in_setup(), Model::default());
        Sequence { seed, rng, signers, cluster, model, seen }.run();
    }
    let required = COVERAGE.into_iter().flat_map(|(name, reasons)| {
        let rejected = reasons.iter().copied().chain(ANY_COMMAND).map(Some);
        rejected.chain([None]).map(move |result| (name, result))
    });
    let missing: Vec<_> = required.filter(|it| !seen.contains(it)).collect();
    assert!(sequences < SEQUENCES_FOR_COVERAGE || missing.is_empty(), "not covered: {missing:?}");
}
