//! Checks that the rules accept the example files of the documentation.

use std::fs;

use custos_core::{
    Actor, Role, Timestamp,
    records::{
        Record, RecordKind, RecordName, RecordsCommand, RecordsPolicy, RecordsQuery,
        RecordsResponse, UpdatePolicy,
    },
};
use custos_ledger::{Command, Envelope, MemoryKv, Outcome, Query, QueryResponse, apply, query};

use crate::{
    import::{self, ImportKind, Step},
    policy_file,
};

/// A ledger without a network, used by a person with the role `developer`.
struct Store {
    kv: MemoryKv,
    commands: u64,
}

impl Store {
    fn new() -> Self {
        let mut store = Self { kv: MemoryKv::new(), commands: 0 };
        let policy = RecordsPolicy::standard();
        let begin = Command::InitCluster {
            origin: "custos.test/1".to_owned(),
            policy,
            production: false,
            protocol: custos_ledger::maintenance::PROTOCOL_NEWEST,
        };
        assert_eq!(store.command(Actor::system(), begin), Outcome::Initialised);
        store
    }

    fn execute(&mut self, expected_revision: Option<u32>, command: RecordsCommand) {
        let actor = Actor { name: "dev".to_owned(), role: Role::Developer, fingerprint: [1; 32] };
        let command = Box::new(command);
        self.command(actor, Command::Records { command, expected_revision });
    }

    fn command(&mut self, actor: Actor, command: Command) -> Outcome {
        self.commands += 1;
        let number = u128::from(self.commands).to_be_bytes();
        let envelope =
            Envelope { signature: None, request_id: number, actor, entry_salt: number, command };
        let at = 1_772_352_000_000 + i64::try_from(self.commands).expect("few") * 1_000;
        let done = apply(&mut self.kv, &envelope, Timestamp::from_millis(at));
        done.unwrap_or_else(|rejection| panic!("{rejection}: {envelope:?}"))
    }

    fn record(&self, kind: RecordKind, id: &str) -> Option<Record> {
        let name = RecordName { kind, id: id.to_owned() };
        let response = query(&self.kv, &Query::Records(RecordsQuery::Record(name)));
        let Ok(QueryResponse::Records(response)) = response else { panic!("{response:?}") };
        let RecordsResponse::Records(page) = *response else { panic!("{response:?}") };
        page.items.into_iter().next().map(|revision| revision.record)
    }

    /// Imports a file. Returns how many lines changed something.
    fn import(&mut self, kind: ImportKind, text: &str) -> usize {
        let plan = import::plan(kind, text.as_bytes(), None).expect("a table");
        assert_eq!(plan.faults, []);
        let mut executed = 0;
        for row in &plan.commands {
            let existing = self.record(kind.record_kind(), &row.id);
            match import::step(row, existing.as_ref(), "corrected") {
                Step::Same => continue,
                Step::Cannot(fault) => panic!("{fault}"),
                step => step.commands().iter().for_each(|it| self.execute(None, it.clone())),
            }
            executed += 1;
        }
        executed
    }
}

fn example(name: &str) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/examples");
    fs::read_to_string(format!("{folder}/{name}")).expect("an example")
}

#[test]
fn the_example_tables_can_be_imported_again_and_corrected() {
    let mut store = Store::new();
    let table = |kind: ImportKind| example(&format!("import/{kind}.csv"));
    for kind in ImportKind::ALL {
        assert!(store.import(*kind, &table(*kind)) > 1, "{kind}");
    }
    for kind in ImportKind::ALL {
        assert_eq!(store.import(*kind, &table(*kind)), 0, "{kind}");
    }
    let corrected = table(ImportKind::Cases)
        .replace("Overloaded lorry", "Overloaded lorry and trailer")
        .replace("解放路口,LH-2024-0017,", "解放路口,LH-2024-0023;LH-2024-0017,");
    assert_eq!(store.import(ImportKind::Cases, &corrected), 2);
    assert_eq!(store.import(ImportKind::Cases, &corrected), 0);
}

#[test]
fn the_example_policy_can_be_set() {
    let mut store = Store::new();
    let (policy, _) = policy_file::parse(&example("policy.toml")).expect("valid");
    store.execute(Some(1), UpdatePolicy { policy: policy.clone() }.into());
    assert_eq!(store.record(RecordKind::Policy, RecordsPolicy::ID), Some(Record::Policy(policy)));
}
