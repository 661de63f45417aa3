//! Checks that can fail: read-backs, signatures of recorders, witnesses, time-stamps and media.

use std::{fs, time::Duration};

use custos_core::{
    Actor, Role,
    records::{Classification, ClassifyEvidence},
};
use custos_gateway_client::{Client, ClientConfig};
use custos_ledger::{Command, Envelope, proofs::ConfirmReadBack};
use custos_tests::{Content, TestWitness, free_address, number, text, wait_until};
use custos_verify::note::SigningKey;
use custos_wire::{
    PublicCommand,
    internal_v1::{SubmitRequest, ledger_service_client::LedgerServiceClient},
};
use data_encoding::HEXLOWER;
use serde_json::json;
use sha2::{Digest, Sha256};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Identity};

use super::{Month, run};

const LIMIT: Duration = Duration::from_secs(120);

/// Held photos. Each of the first two is on a disc that has its ID as the label.
pub(super) struct Planted([String; 3]);

pub(super) fn begin(month: &mut Month) -> Planted {
    read_back(month);
    ask_outsiders(month);

    let policy = include_str!("../../../../docs/examples/policy.toml");
    month.scratch.text_file("policy.toml", &format!("{policy}[settings]\nmedia_check_days = 25"));
    month.agency.developer.run_json(&["policy", "set", &path(month, "policy.toml")]);
    let keys = month.agency.custodian.run(["log", "keys"]);
    fs::write(path(month, "keys"), &keys.expect_exit(0).stdout).expect("written");
    let items = [(); 3].map(|()| {
        let content = photo(month);
        let id = put(month, &content, "");
        run(&month.agency.custodian, &format!("hold place --reason complaint --evidence {id}"));
        month.agency.developer.run_json(&["export", &id, "-o", &path(month, &id)]);
        id
    });
    items[..2].iter().for_each(|id| check_disc(month, id, 0));
    Planted(items)
}

pub(super) fn end(month: &mut Month, Planted(items): Planted) {
    let [rotten, forgotten, uncopied] = &items;
    if month.has_faults {
        fs::write(path(month, &format!("{rotten}/cover.html")), "rotten").expect("written");
        check_disc(month, rotten, 5);
        month.expect("held-without-copy", rotten, "check-failed");
        month.expect("media-to-check", rotten, "check-failed");
        month.expect("media-to-check", forgotten, "check-due");
        month.expect("held-without-copy", uncopied, "no-copy");
    } else {
        items.iter().for_each(|id| check_disc(month, id, 0));
    }
    sign_as_recorder(month);
    take_out(month, rotten);
    lower_classification(month, uncopied);
    assert_eq!(alarms(month), [""; 0]);
}

fn path(month: &Month, name: &str) -> String {
    month.scratch.path().join(name).display().to_string()
}

fn photo(month: &mut Month) -> Vec<u8> {
    Content { seed: month.random.next_u64(), size: 50_000 }.bytes(0..50_000)
}

fn put(month: &Month, content: &[u8], options: &str) -> String {
    let described = "--kind photo --routine inspection --officer 110421 --location Gate";
    month.put(content, &format!("{described} --captured-at {} {options}", month.today))
}

/// No real gateway stores other content than it seals, so the test sends the verdict of the second
/// gateway. `gateway/tests/suite/read_back.rs` tests how a gateway reaches that verdict.
fn read_back(month: &mut Month) {
    let content = photo(month);
    let id = put(month, &content, "");
    let verdict = ConfirmReadBack {
        evidence_id: id.parse().expect("an ID"),
        gateway: "second".to_owned(),
        log_size: number(&run(&month.station, &format!("show {id}")), "log_index") + 1,
        chunks: (!month.has_faults).into(),
    };
    let envelope = Envelope {
        request_id: [1; 16],
        actor: Actor { name: "dock-1".to_owned(), role: Role::Station, fingerprint: [2; 32] },
        entry_salt: [3; 16],
        signature: None,
        command: Command::ConfirmReadBack(verdict),
    };
    let dir = path(month, "data/tls");
    month.station.run(["ca", "issue", "second", "--role=gateway", "--dir", &dir]).expect_exit(0);
    let [ca, own, key] = ["ca", "second", "second.key"]
        .map(|it| fs::read(format!("{dir}/{it}.pem")).expect("issued"));
    let tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(ca));
    let submit = async {
        let server = Channel::from_shared(format!("https://{}", month.cluster.options.listen))?;
        let channel =
            server.tls_config(tls.identity(Identity::from_pem(own, key)))?.connect().await?;
        let request = SubmitRequest { envelope: envelope.encode(), origin: String::new() };
        anyhow::Ok(LedgerServiceClient::new(channel).submit(request).await?)
    };
    tokio::runtime::Runtime::new().expect("started").block_on(submit).expect("entered");
    if month.has_faults {
        month.expect("findings", &id, "failed-read-back");
    }
}

fn alarms(month: &Month) -> Vec<String> {
    let status = run(&month.agency.auditor, "cluster status");
    let issues = status["health_issues"].as_array().expect("a list");
    let kinds = issues.iter().map(|it| text(it, "kind").to_owned());
    kinds.filter(|it| it.starts_with("witness") || it.starts_with("time-stamp")).collect()
}

/// Only a configuration file names outsiders, so the server runs from one for this step.
fn ask_outsiders(month: &mut Month) {
    let [mut first, mut second] =
        ["first", "second"].map(|it| TestWitness::start(&month.scratch, it, &month.agency.auditor));
    let server = json!({
        "roles": ["ledger", "storage", "gateway"],
        "cluster_name": "custos.dev",
        "development": true,
        "listen": month.cluster.options.listen,
        "data_dir": "data",
        "key_file": "data/keys/kek",
        "profile": "2+1",
        "disks": ["data/disks/0", "data/disks/1", "data/disks/2"],
        "node": { "name": "dev", "host": "dev" },
        "tls": { "ca": "data/tls/ca.pem", "certificate": "data/tls/server.pem", "key": "data/tls/server.key.pem" },
    });
    let mut config =
        toml::to_string(&server).expect("valid") + &TestWitness::configuration(&[&first, &second]);
    if month.has_faults {
        second.stop();
        config += &format!("time_stamp_url = \"http://{}/\"", free_address());
    }
    let file = month.scratch.text_file("custosd.toml", &config);
    let mut options = month.cluster.options.daemon();
    options.args = vec!["run".into(), "--config".into(), file.into()];
    month.cluster.daemon.terminate();
    month.cluster.daemon = options.spawn().expect_ready();
    if month.has_faults {
        first.remember_another_log();
        let expected = ["witness-split", "witness-silent", "time-stamp-silent"];
        wait_until("the alarms", LIMIT, || alarms(month) == expected);
    } else {
        [&first, &second].into_iter().for_each(TestWitness::wait_until_asked);
        assert_eq!(alarms(month), [""; 0]);
    }
    month.cluster.restart_ahead(0);
    wait_until("the end of the alarms", LIMIT, || alarms(month).is_empty());
}

fn sign_as_recorder(month: &mut Month) {
    let (key, mut content) = (SigningKey::new(&[7; 32]), photo(month));
    let public = HEXLOWER.encode(&key.public());
    run(
        &month.agency.custodian,
        &format!("recorder add BWC-2 --unit traffic --signing-key {public}"),
    );
    let (time, hash) = (month.today.as_millis(), HEXLOWER.encode(&Sha256::digest(&content)));
    let signature =
        key.signature(format!("custos recorder v1\nBWC-2\n{time}\n{hash}\n").as_bytes());
    content[1000] ^= u8::from(month.has_faults);
    let id = put(
        month,
        &content,
        &format!("--recorder BWC-2 --recorder-signature {}", HEXLOWER.encode(&signature)),
    );
    if month.has_faults {
        month.expect("findings", &id, "invalid-signature");
    }
}

fn check_disc(month: &Month, id: &str, exit_code: i32) {
    let (package, keys) = (path(month, id), path(month, "keys"));
    let args =
        ["package", "register", &package, "--keys", &keys, "--medium", id, "--location=safe"];
    month.agency.custodian.run(args).expect_exit(exit_code);
}

fn take_out(month: &Month, id: &str) {
    let (custodian, file) = (&month.agency.custodian, path(month, "original"));
    let grant =
        run(custodian, &format!("grant apply --scope original --evidence {id} --purpose court"));
    let grant = text(&grant, "id");
    run(&month.agency.head, &format!("grant approve {grant} --reason asked"));
    let taken =
        custodian.run(["--json", "get", id, "--scope=original", "--grant", grant, "-o", &file]);
    match month.has_faults {
        true => taken.expect_rejected("R20", "grant"),
        false => taken.expect_exit(0),
    };
}

/// In the faulty month, the head first approves without a signature.
fn lower_classification(month: &Month, id: &str) {
    let classify = |cli, to| run(cli, &format!("evidence classify {id} --to {to} --reason seen"));
    run(&month.agency.developer, "person set wu.gang --clearance privacy");
    classify(&month.agency.developer, "privacy");
    classify(&month.agency.developer, "ordinary");
    let task = run(&month.agency.head, "tasks --list evidence-to-declassify");
    assert_eq!((text(&task, "id"), task["causes"][0].as_str()), (id, Some("to-ordinary")));
    if month.has_faults {
        let (evidence, reason) = (id.parse().expect("an ID"), "seen".to_owned());
        let command =
            ClassifyEvidence { evidence, classification: Classification::Ordinary, reason };
        let request = command.to_request(id.to_owned(), String::new());
        let config = ClientConfig::load(path(month, "wu.gang.toml").as_ref()).expect("valid");
        let call = async { Client::connect(&config)?.call(request).await };
        let error =
            tokio::runtime::Runtime::new().expect("started").block_on(call).expect_err("unsigned");
        assert!(error.to_string().contains("require_signatures"), "{error}");
    }
    assert_eq!(classify(&month.agency.head, "ordinary")["classification"], "ordinary");
}
