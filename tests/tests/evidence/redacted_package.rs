//! The package of a redacted copy, from a server with real signatures, a witness and time-stamps.

mod authority;
mod court;
mod golden;

use std::{fs, path::Path};

use custos_gateway_client::{Client, ClientConfig};
use custos_tests::{
    Cli, JOB_LIMIT, SingleServer, TestWitness, copy_dir, number, put_args, text, wait_until,
};
use custos_verify::{
    bag::{Directory, Files},
    entry::{Entry, action},
    note::{Checkpoint, Note},
};
use custos_wire::v1::GetReleaseRequest;
use data_encoding::BASE64;
use serde_json::{Value, json};

use self::court::{Court, tool};

/// A part of each text that the recipient must not get.
const SECRET: &str = "bystander";
const MASKS: &str = r#"
{"id":"bystander","kind":"face","reason":"privacy","key_frames":[{"x":8,"y":8,"width":32,"height":32}]}
{"kind":"area","reason":"trade-secret","start_ms":500,"end_ms":1200,"key_frames":[{"x":48,"y":56,"width":24,"height":16}]}
{"kind":"mute","reason":"witness","start_ms":1500,"end_ms":1900}
{"kind":"picture","reason":"minor","start_ms":2000,"end_ms":2100}
{"kind":"mute","reason":"state-secret","start_ms":2200,"end_ms":2300}
{"kind":"mute","reason":"enforcement","start_ms":2800,"end_ms":3500}
"#;

fn run(cli: &Cli, line: &str) -> Value {
    cli.within(JOB_LIMIT).run_json(&Vec::from_iter(line.split(' ')))
}

/// Also writes the files that the court trusts.
fn start(court: &Court) -> (SingleServer, TestWitness) {
    let mut server = SingleServer::start(&court.scratch);
    let witness = TestWitness::start(&court.scratch, "witness", &server.setup());
    let (table, url) = (TestWitness::configuration(&[&witness]), authority::start(&court.scratch));
    let config = fs::read_to_string(server.config()).expect("read");
    fs::write(server.config(), format!("{config}{table}time_stamp_url = \"{url}\"\n"))
        .expect("written");
    server.daemon.restart_with_media();
    let [_, key] = witness.init_options();
    court.scratch.text_file("witness.key", key.trim_start_matches("--witness-key="));
    court.scratch.text_file("keys", &court.read("witness/keys"));
    (server, witness)
}

#[test]
fn i7_r19_r27_the_package_of_a_redacted_copy_proves_its_release_and_discloses_nothing_else() {
    let Some(court) = Court::new("redacted-package") else { return };
    let (server, _witness) = start(&court);
    run(&server.setup(), "unit add city --title City");
    let [custodian, head] =
        &[("li.na", "custodian"), ("wu.gang", "unit-head")].map(|(name, role)| {
            run(&server.setup(), &format!("person add {name} --role {role} --unit city"));
            server.certify(name, role)
        });
    let [id, twin] = &upload_twice(&court, custodian);
    let apply = format!("grant apply --purpose {SECRET} --evidence");
    let party = format!("--for <b>魏明 --relationship {SECRET} --contact {SECRET}");
    run(custodian, &format!("{apply} {id} --scope copy {party}"));
    run(custodian, &format!("{apply} {id} {twin} --scope copy"));
    run(head, "grant approve G2 --reason court");
    run(custodian, &format!("redaction start {id} --grant G1 --clip 0:01-0:03"));
    court.scratch.text_file("masks", MASKS.trim());
    custodian.run_json(&["redaction", "set", "RD1", &court.path("masks")]);
    let rendered = run(custodian, "redaction render RD1 --wait");
    let copy = text(&rendered["copy"], "id");
    run(custodian, "redaction submit RD1");

    let export = |cli: &Cli, line: &str, name: &str| {
        cli.run(["--json", "export", "-o", &court.path(name)].into_iter().chain(line.split(' ')))
    };
    for line in ["--grant G1", &format!("{copy} --grant G2")] {
        export(custodian, line, "none").expect_exit(3).expect_message(&["is not released"]);
    }
    head.content(copy);
    run(head, "redaction release RD1 --reason watched");
    run(custodian, &format!("{apply} {copy} --scope view"));
    run(head, "grant approve G3 --reason view");
    for (cli, line) in [
        (custodian, copy),
        (custodian, "--grant G3"),
        (head, "--grant G1"),
        (custodian, format!("{id} --grant G1").as_str()),
    ] {
        export(cli, line, "none").expect_rejected("R18", "grant");
    }
    export(custodian, &format!("{copy} {id} --grant G2"), "none").expect_message(&["of its own"]);
    let entries = |action: &str| {
        let all = custodian.run_json_lines(&["log", "show", id]).into_iter();
        Vec::from_iter(all.filter(|it| text(it, "action") == action).map(|it| number(&it, "index")))
    };
    assert!(entries("copied").is_empty() && !Path::new(&court.path("none")).exists());

    let report = export(custodian, &format!("{copy} --grant G1"), "copy.tar").json();
    let found = &report["redacted_copy"];
    assert_eq!(
        json!([
            found["id"],
            found["original"]["evidence_id"],
            found["editors"],
            found["released_by"]
        ]),
        json!([copy, id, ["li.na"], "wu.gang (unit-head)"])
    );
    assert_eq!(found["software"], rendered["copy"]["tool"]);
    let (&[copied], &[.., watched]) = (&entries("copied")[..], &entries("viewed")[..]) else {
        panic!("the log has one copy, and the view before the release");
    };
    let asked = [("li.na", copied), ("wu.gang", copied), ("wu.gang", watched)];
    assert_eq!(
        asked.map(|(name, index)| gets_proof(&server, name, &report, index)),
        [true, false, false]
    );

    let [package, keys, roots] = ["package", "keys", "authority.pem"].map(|it| court.path(it));
    let trusted = ["--keys", &keys, "--tsa-ca", &roots, "--witness", &court.read("witness.key")];
    wait_until("a time-stamp and a cosignature", JOB_LIMIT, || {
        let _absent = fs::remove_dir_all(&package);
        export(custodian, &format!("--grant G1 --purpose {SECRET}"), "package").expect_exit(0);
        court.cli.run(["verify", &package].iter().chain(&trusted)).exit_code == Some(0)
    });
    let register = ["package", "register", &package, "--keys", &keys, "--medium=a", "--location=b"];
    custodian.run(register).expect_exit(2).expect_message(&["only a redacted copy"]);
    assert!(custodian.run_json_lines(&["package", "ls"]).is_empty());
    assert_eq!(export(custodian, "--grant G2", "originals").json()["redacted_copy"], Value::Null);
    drop(server);

    assert!(!disclosed(&package).contains(SECRET));
    assert!(disclosed(&court.path("originals")).contains(SECRET));
    for page in ["package/cover.html", "package/certification.html"].map(|it| court.read(it)) {
        assert!(golden::listed().as_flattened().iter().all(|it| page.contains(it)), "{page}");
        assert!(page.contains("&#60;b&#62;魏明") && page.contains("不是原件"), "{page}");
    }
    let [archive, original] = ["copy.tar", "original.mp4"].map(|it| court.path(it));
    court.cli.run(["redaction", "compare", &archive, &original, "--keys", &keys]).expect_exit(0);
    expect_other_entries_rejected(&court, id, twin);
    golden::bless(&court);
}

/// Returns two items with the same content, so that only their IDs tell their seals apart.
fn upload_twice(court: &Court, cli: &Cli) -> [String; 2] {
    let sources = "-f lavfi -i testsrc2=s=160x96:r=10:d=4 -f lavfi -i sine=r=16000:d=4";
    let coding = format!("-crf 34 -b:a 16k -metadata title={SECRET}");
    tool(court.scratch.path(), &format!("ffmpeg -v error {sources} {coding} original.mp4"));
    ["a", "b"].map(|name| {
        let file = court.path(&format!("{SECRET}-{name}.mp4"));
        fs::copy(court.path("original.mp4"), &file).expect("copied");
        let options = ["--again", "--location", SECRET, "--note", SECRET];
        let id = cli.run(put_args(file.as_ref(), &options)).receipt().evidence_id;
        run(cli, &format!("note add {id} --text {SECRET}"));
        id
    })
}

#[tokio::main(flavor = "current_thread")]
async fn gets_proof(server: &SingleServer, name: &str, report: &Value, index: u64) -> bool {
    let config = ClientConfig::load(&server.keep().join(format!("{name}.toml"))).expect("valid");
    let request = GetReleaseRequest {
        evidence: text(&report["redacted_copy"], "id").to_owned(),
        log_index: Some(index),
        log_size: number(report, "size"),
    };
    let found = Client::connect(&config).expect("a client").call(request).await;
    found.inspect_err(|it| assert_eq!(it.field(), Some("log_index"))).is_ok()
}

/// Returns the names and the contents of all files, and what they have in base64.
fn disclosed(package: &str) -> String {
    let mut all: Vec<Vec<u8>> = Vec::new();
    for path in Directory(package.as_ref()).list().expect("listed") {
        let bytes = fs::read(Path::new(package).join(&path)).expect("read");
        all.extend(bytes.split(u8::is_ascii_whitespace).flat_map(|it| BASE64.decode(it)));
        all.extend([path.into(), bytes]);
    }
    String::from_utf8_lossy(&all.concat()).into_owned()
}

/// Builds packages from the genuine entries in the package `originals`.
fn expect_other_entries_rejected(court: &Court, id: &str, twin: &str) {
    let note = court.read("originals/data/checkpoint.txt");
    let checkpoint = Checkpoint::of(&Note::parse(&note).expect("a note")).expect("a checkpoint");
    let history = |id: &str| court.read(&format!("originals/data/{id}/history.txt"));
    let line = |id: &str, action: u64, command: &str| {
        let is_wanted = |Entry { leaf, private }| {
            let names = |it: &(String, String)| it.0 == "command" && it.1 == command;
            leaf.action == action
                && (action == action::SEALED
                    || private.is_some_and(|it| it.parameters.iter().any(names)))
        };
        let lines = history(id);
        lines
            .lines()
            .rfind(|it| Entry::verify(it, &checkpoint).is_ok_and(is_wanted))
            .expect(command)
            .to_owned()
    };
    let content = |id| history(id).lines().nth(1).expect("the hashes").to_owned();
    let [seal, other_seal] = [id, twin].map(|id| line(id, action::SEALED, "seal"));
    let stored = line(id, action::RELATED, "seal_derived_file");
    // The release names its recipient, so only the package of the copy has its private part.
    let (own, all) = (court.read("package/data/release.txt"), history(id));
    let fields = Vec::from_iter(own.lines().last().expect("the release").split(' '));
    let start = format!("{} {} - ", fields[0], fields[1]);
    let withheld = all.lines().find(|it| it.starts_with(&start)).expect("withheld").to_owned();
    let release = withheld.replacen(" - ", &format!(" {} ", fields[2]), 1);
    let write = |data: &Path, id, seal: &str, release: &str| {
        let proofs = format!("custos release v1\n{}\n{seal}\n{release}\n", content(id));
        fs::remove_dir_all(data.join("earlier")).expect("removed");
        fs::write(data.join("checkpoint.txt"), &note).expect("written");
        fs::write(data.join("release.txt"), proofs).expect("written");
    };
    let forge =
        |name, id, seal: &str, release: &str| court.forge(name, |it| write(it, id, seal, release));
    let as_original = court.forge("as-original", |data| {
        write(data, id, &seal, &release);
        copy_dir(court.path(&format!("originals/data/{id}")).as_ref(), &data.join(id));
        fs::copy(data.join("redacted-copy.mp4"), data.join(id).join("content.mp4"))
            .expect("copied");
    });
    let rows = [
        (court.path("package"), Ok("<b>魏明")),
        (court.path("originals"), Ok(twin)),
        (forge("rebuilt", id, &seal, &release), Ok("REDACTED COPY")),
        (forge("twin", twin, &other_seal, &release), Err("a copy of another original")),
        (forge("salt", twin, &seal, &release), Err("release.txt")),
        (forge("unsealed", id, &stored, &release), Err(" seal")),
        (forge("stored", id, &seal, &stored), Err("is not the release of a redacted copy")),
        (forge("hidden", id, &seal, &withheld), Err("is withheld")),
        (as_original, Err("does not belong")),
    ];
    court.expect(None, &rows);
}
