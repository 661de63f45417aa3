//! What holds for every command: it has golden bytes, and the manual says what is signed.

use std::{collections::BTreeSet, fs};

use custos_core::records::rules::Approval;
use custos_ledger::{Command, Envelope};
use custos_wire::statement;
use prost::encoding::{WireType, decode_key, decode_varint};

use crate::{
    agency::expecting,
    examples,
    golden::{self, check, line},
    maintenance, repair,
    world::developer,
};

fn envelopes() -> Vec<Envelope> {
    let on_records = examples::on_records().into_iter().map(|(_, it)| expecting(7, it));
    let envelope = |command: Command| Envelope {
        request_id: [1; 16],
        actor: developer(),
        entry_salt: [2; 16],
        signature: Some("signature".to_owned()),
        command,
    };
    on_records.chain(examples::others()).map(envelope).collect()
}

/// Returns type, name and number of each field of the `oneof command` in a stored message.
fn alternatives(message: &str) -> Vec<(String, String, u32)> {
    let files = fs::read_dir("../../proto/custos/store/v1").expect("exists");
    let schema: String =
        files.map(|it| fs::read_to_string(it.expect("listed").path()).expect("text")).collect();
    let start = format!("message {message} {{");
    let body = schema.lines().skip_while(|it| *it != start).take_while(|it| *it != "}");
    let oneof = body.skip_while(|it| *it != "  oneof command {").skip(1);
    let fields = oneof.map(str::trim).take_while(|it| *it != "}");
    let parse = |line: &str| match line.split([' ', ';']).collect::<Vec<_>>()[..] {
        [kind, name, "=", number, ..] => {
            (kind.to_owned(), name.to_owned(), number.parse().expect("a number"))
        }
        _ => panic!("not a field: {line}"),
    };
    fields.filter(|it| !it.is_empty() && !it.starts_with("//")).map(parse).collect()
}

/// Returns the path of each command in a message, such as `/token/sign_in`, with its field numbers.
fn kinds(message: &str) -> Vec<(String, Vec<u32>)> {
    let mut all = Vec::new();
    for (kind, name, number) in alternatives(message) {
        for (path, numbers) in kinds(&kind) {
            all.push((format!("/{name}{path}"), [vec![number], numbers].concat()));
        }
    }
    if all.is_empty() { vec![Default::default()] } else { all }
}

/// Returns whether an encoded message has these nested fields.
fn has(mut bytes: &[u8], numbers: &[u32]) -> bool {
    let [wanted, inner @ ..] = numbers else { return true };
    while let Ok((number, kind)) = decode_key(&mut bytes) {
        let length = decode_varint(&mut bytes).expect("a number or a length") as usize;
        if kind == WireType::LengthDelimited {
            let value = bytes.split_off(..length).expect("complete");
            if number == *wanted {
                return has(value, inner);
            }
        }
    }
    false
}

fn all_envelopes() -> Vec<Envelope> {
    let histories = [
        golden::evidence().0,
        golden::cluster().0,
        golden::ledger_members().0,
        golden::backups().0,
        repair::every_command().0,
        maintenance::history(),
    ];
    let applied = histories.into_iter().flat_map(|it| it.history).map(|(_, envelope)| envelope);
    envelopes().into_iter().chain(applied).collect()
}

/// Returns the path and an example of each command that the schema of the log has.
pub(crate) fn one_of_each() -> Vec<(String, Envelope)> {
    let all = Vec::from_iter(all_envelopes().into_iter().map(|it| (it.encode(), it)));
    let example = |(path, numbers): (String, Vec<u32>)| {
        let found = all.iter().find(|it| has(&it.0, &numbers));
        let (_, envelope) = found.unwrap_or_else(|| panic!("add {path} to `examples::others`"));
        (path, envelope.clone())
    };
    kinds("Envelope").into_iter().map(example).collect()
}

#[test]
fn every_stored_command_has_golden_bytes() {
    let kinds = kinds("Envelope");
    assert!(kinds.len() > examples::on_records().len(), "the schema was not understood");
    let all = all_envelopes();
    let (mut text, mut missing) = (String::new(), BTreeSet::new());
    for (path, numbers) in kinds {
        let Some(envelope) = all.iter().find(|it| has(&it.encode(), &numbers)) else {
            missing.insert(path);
            continue;
        };
        assert_eq!(Envelope::decode(&envelope.encode()).expect("decodes"), *envelope);
        line(&mut text, &path, &envelope.encode());
        text.extend(envelope.command.statement().map(|it| format!("  signs {it}\n")));
    }
    assert!(missing.is_empty(), "add to `examples::others`: {missing:?}");
    check("every_command.txt", &text);
}

#[test]
fn i8_the_manual_lists_what_each_command_signs() {
    let mut table = "| command | signed object | the console can sign | second administrator |\n\
                     | --- | --- | --- | --- |\n"
        .to_owned();
    for (method, command) in examples::on_records() {
        let (name, rules) = (command.name(), command.rules());
        let Some(signed) = statement::of_command(&command, None) else {
            assert_eq!(
                rules.approval,
                Approval::None,
                "{method} is proposed, so it must be signed"
            );
            continue;
        };
        let members = signed.as_object().expect("an object").keys().filter(|it| *it != "command");
        let members = members.map(|it| format!("`{it}`")).collect::<Vec<_>>().join(", ");
        let mark = |is_so| if is_so { "yes" } else { "–" };
        let console = mark(rules.signature.accepts_browser());
        let second = mark(rules.approval == Approval::SecondAdministrator);
        table += &format!("| `{method}` | `{name}`: {members} | {console} | {second} |\n");
    }
    let page = fs::read_to_string("../../docs/reference/records.md").expect("exists");
    assert!(
        page.contains(&format!("{table}\n")),
        "docs/reference/records.md must have this table:\n{table}"
    );
}
