//! A court gets the whole case, and an audit says what it has checked.

use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_tests::{
    Agency, Cli, DevCluster, DevOptions, Scratch, copy_dir, free_address, put_args, text, tool_dir,
    wait_until,
};
use custos_verify::{
    bag::{self, Directory, Files},
    entry::{Leaf, action},
};
use data_encoding::BASE64;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// An agency with the cases C-1 and C-2.
struct Site {
    cluster: DevCluster,
    agency: Agency,
    log: SocketAddr,
    scratch: Scratch,
}

fn run(cli: &Cli, line: &str) -> Value {
    cli.run_json(&Vec::from_iter(line.split(' ')))
}

impl Site {
    fn new(name: &str) -> Self {
        let scratch = Scratch::new(name);
        let cluster =
            DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(&scratch) });
        let agency = Agency::register(&cluster, &scratch);
        agency.create_case("C-1");
        agency.create_case("C-2");
        let keys = agency.auditor.run(["log", "keys"]);
        fs::write(scratch.path().join("keys"), &keys.expect_exit(0).stdout).expect("written");
        Self { cluster, agency, log: free_address(), scratch }
    }

    fn path(&self, name: &str) -> String {
        self.scratch.path().join(name).display().to_string()
    }

    fn put(&self, name: &str) -> String {
        let file = self.scratch.path().join(name);
        fs::write(&file, name).expect("written");
        let options = ["--kind", "video", "--case", "C-1", "--stage", "investigation"];
        self.agency.officer.run(put_args(&file, &options)).receipt().evidence_id
    }

    fn classify(&self, id: &str) {
        run(
            &self.agency.developer,
            &format!("evidence classify {id} --to state-secret --reason x"),
        );
    }

    fn grant(&self, subject: &str, uses: u32) -> String {
        let applied = run(
            &self.agency.custodian,
            &format!("grant apply --scope copy {subject} --purpose court"),
        );
        let id = text(&applied, "id");
        run(&self.agency.head, &format!("grant approve {id} --reason asked --uses {uses}"));
        id.to_owned()
    }

    fn pass_to_day(&mut self, day: u32) {
        self.cluster.daemon.terminate();
        let mut daemon = DevOptions { days_ahead: day, ..self.cluster.options.clone() }.daemon();
        daemon.args.extend(["--log-listen".into(), self.log.to_string().into()]);
        self.cluster.daemon = daemon.spawn().expect_ready();
        self.agency.confirm_clock();
    }

    fn destroy(&mut self, id: &str) {
        self.pass_to_day(4000);
        let show = format!("dispose show {}", self.agency.approved_disposition(&[id]));
        self.pass_to_day(4008);
        let is_done = || run(&self.agency.custodian, &show)["state"] == "done";
        wait_until("the destruction", Duration::from_secs(180), is_done);
    }

    /// Changes a copy of the package `whole`, and recomputes its manifests.
    fn forge(&self, name: &str, change: impl FnOnce(&Path)) -> String {
        let root = self.scratch.path().join(name);
        copy_dir(&self.scratch.path().join("whole"), &root);
        change(&root.join("data"));
        for (manifest, is_data) in [(bag::MANIFEST, true), (bag::TAG_MANIFEST, false)] {
            let mut paths = Directory(&root).list().expect("listed");
            paths.retain(|it| it.starts_with("data/") == is_data && it != manifest);
            paths.sort();
            let hash = |it: &String| Sha256::digest(fs::read(root.join(it)).expect("read")).into();
            let hashes = Vec::from_iter(paths.iter().map(hash));
            let lines = bag::format_manifest(paths.iter().map(String::as_str).zip(&hashes));
            fs::write(root.join(manifest), lines).expect("written");
        }
        self.path(name)
    }
}

/// Replaces the line of the inventory in the history of an item.
fn edit_inventory(item: &Path, edit: impl Fn(&[&str]) -> String) {
    let path = item.join("history.txt");
    let history = fs::read_to_string(&path).expect("read");
    let is_inventory = |leaf: &str| {
        let leaf = Leaf::parse(&BASE64.decode(leaf.as_bytes()).expect("base64"));
        leaf.expect("a leaf").action == action::RECORDS_EXPORTED
    };
    let lines =
        history.split_inclusive('\n').map(|line| match &Vec::from_iter(line.split(' '))[..] {
            fields @ ["entry", leaf, ..] if is_inventory(leaf) => edit(fields),
            _ => line.to_owned(),
        });
    fs::write(path, String::from_iter(lines)).expect("written");
}

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

#[test]
fn i7_r21_all_verifiers_reject_the_package_of_a_case_from_which_an_item_was_removed() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let mut site = Site::new("court-case");
    let [kept, removed, secret, moved, destroyed] =
        ["a", "b", "c", "d", "e"].map(|it| site.put(it));
    site.classify(&secret);
    site.destroy(&destroyed);
    let Agency { custodian, auditor, .. } = &site.agency;
    run(custodian, &format!("evidence assign {moved} --case C-2 --stage investigation --reason x"));
    run(auditor, &format!("finding open --evidence {kept} --rule R8 --text <lens>-covered"));
    run(auditor, "finding open --case C-2 --rule R8 --text another-case");
    let (grant, keys) = (site.grant("--case C-1", 9), site.path("keys"));
    let export = |what: &str, name| {
        custodian.run_json(&["export", what, "--grant", &grant, "-o", &site.path(name)])["case"]
            .take()
    };
    export("--case=C-1", "earlier");
    let case = export("--case=C-1", "whole");
    assert_eq!(export(&kept, "single"), Value::Null);

    let remove = |data: &Path| fs::remove_dir_all(data.join(&removed)).expect("removed");
    let packages = [
        (site.forge("same", |_| {}), None),
        (site.path("single"), None),
        (site.forge("removed", remove), Some(removed.as_str())),
        (
            site.forge("hidden", |data| {
                remove(data);
                edit_inventory(&data.join(&kept), |it| format!("entry {} - {}", it[1], it[3]));
            }),
            Some("inventory"),
        ),
        (
            site.forge("stripped", |data| {
                remove(data);
                edit_inventory(&data.join(&kept), |_| String::new());
            }),
            Some("history"),
        ),
    ];
    let mut node = Command::new("node");
    node.arg(in_repository("tests/console/verdicts.mjs")).arg(drivers).arg(&keys);
    let output = node.args(packages.iter().map(|it| &it.0)).output().expect("node starts");
    assert!(output.status.success(), "{output:?}");
    let pages: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    for (at, (package, fault)) in packages.iter().enumerate() {
        let args = ["--json", package, "--keys", &keys];
        let first = custodian.run([&["verify"], &args[..]].concat());
        let mut second = Command::new(python.join("python"));
        second.arg(in_repository("docs/verifiers/verify.py")).args(args);
        let (reader, closed_pipe) = std::io::pipe().expect("a pipe");
        drop(reader);
        let unread = second.stdout(closed_pipe).output().expect("starts");
        let second = second.stdout(std::process::Stdio::piped()).output().expect("starts");
        assert_eq!(unread.status, second.status, "a closed pipe changes no verdict");
        let verdicts = (first.exit_code, second.status.code(), text(&pages[at], "state"));
        let Some(fault) = fault else {
            assert_eq!(verdicts, (Some(0), Some(0), "valid"), "{package}: {second:?} {pages}");
            let second: Value = serde_json::from_slice(&second.stdout).expect("JSON");
            assert_eq!(first.json()["case"], second["case"]);
            continue;
        };
        assert_eq!(verdicts, (Some(5), Some(1), "invalid"), "{package}");
        for message in
            [&first.stderr, &*String::from_utf8_lossy(&second.stderr), text(&pages[at], "text")]
        {
            assert!(message.contains(fault), "{message}");
        }
    }
    assert!(text(&pages[0], "text").contains("C-1: 1 withheld, 1 reassigned, 1 destroyed"));
    assert!(text(&pages[1], "text").contains("no inventory"));
    assert_eq!(case["included"], json!([kept, removed]));
    assert_eq!(case["withheld"], json!({ "count": 1, "named": [] }));
    assert_eq!(case["reassigned"], json!({ "count": 1, "named": [moved] }));
    assert_eq!(case["destroyed"], json!({ "count": 1, "named": [destroyed] }));

    let cover = fs::read_to_string(site.path("whole/cover.html")).expect("read");
    for shown in [
        "NOT the whole case",
        "no evidence for stage service",
        "&#60;lens&#62;-covered",
        "非音像内容 no recording",
    ] {
        assert!(
            cover.split("</section>").next().is_some_and(|it| it.contains(shown)),
            "{shown}: {cover}"
        );
    }
    assert!(!cover.contains(&secret) && !cover.contains("another-case"));
}

#[test]
fn r18_an_export_that_the_grant_cannot_complete_records_no_copy() {
    let site = Site::new("court-grant");
    let [first, second] = ["a", "b"].map(|it| site.put(it));
    let (custodian, output) = (&site.agency.custodian, site.path("package"));
    let (once, partial) =
        (site.grant("--case C-1", 1), site.grant(&format!("--evidence {first}"), 9));
    for (what, grant) in
        [(["--case", "C-1"], &once), ([&first, &second], &once), ([&first, &second], &partial)]
    {
        custodian.expect_rejected(
            &["export", what[0], what[1], "--grant", grant, "-o", &output],
            "R18",
            "grant",
        );
        let entries = custodian.run_json_lines(&["log", "show", &first]);
        assert!(entries.iter().all(|it| text(it, "action") != "copied"), "{entries:?}");
        assert_eq!(run(custodian, &format!("grant show {grant}"))["uses"], 0);
    }
    let export = |case| {
        custodian.run(["--json", "export", "--case", case, "--grant", &partial, "-o", &output])
    };
    export("C-2").expect_exit(2).expect_message(&["no evidence"]);
    assert_eq!(export("C-1").json()["case"]["withheld"], json!({ "count": 1, "named": [second] }));
}

#[test]
fn r18_an_export_has_the_chosen_notes_and_no_page_that_runs() {
    let site = Site::new("court-notes");
    let (id, Agency { officer, head, custodian, .. }) = (site.put("page.HTML"), &site.agency);
    for text in ["an-informant", "the-stall"] {
        run(officer, &format!("note add {id} --text {text}"));
    }
    let grant = site.grant("--case C-1", 9);
    let export = |name: &str| {
        custodian.run(["export", "--grant", &grant, "-o", &site.path(name)]).expect_exit(0);
        let cover = fs::read_to_string(site.path(&format!("{name}/cover.html"))).expect("read");
        ["an-informant", "the-stall"].map(|it| cover.contains(it))
    };
    assert_eq!(export("plain"), [false, false]);
    let entry = head.run_json_lines(&["grant", "notes", &grant])[1]["log_index"].to_string();
    head.expect_rejected(&["grant", "notes", &grant, "--include", "1"], "R18", "notes");
    head.run(["grant", "notes", &grant, "--include", &entry]).expect_exit(0);
    assert_eq!(export("chosen"), [false, true]);
    let mut files = Directory(Path::new(&site.path("chosen"))).list().expect("listed");
    files.retain(|it| it.contains(&id));
    files.sort();
    let expected = ["content.bin", "history.txt", &format!("notes/{entry}.txt")];
    assert_eq!(files, expected.map(|it| format!("data/{id}/{it}")));
    head.run(["grant", "notes", &grant, "--none"]).expect_exit(0);
    assert_eq!(export("withdrawn"), [false, false]);
}

#[test]
fn r23_the_audit_counts_what_its_reader_may_not_see_as_unchecked() {
    let mut site = Site::new("court-audit");
    let [_, secret, destroyed] = ["a", "b", "c"].map(|it| site.put(it));
    site.classify(&secret);
    run(&site.agency.auditor, "hold place --reason complaint --case C-2");
    run(&site.agency.auditor, "hold place --reason complaint --case C-1");
    run(&site.agency.auditor, "hold release H2 --reason settled");
    run(
        &site.agency.custodian,
        &format!("retention extend {destroyed} --until 3900d --reason appeal"),
    );
    site.destroy(&destroyed);
    let (url, keys, state) =
        (format!("http://{}", site.log), site.path("keys"), site.path("state"));
    let audit = |cli: &Cli, options: &[&str]| {
        cli.run(
            [&["--json", "log", "audit", &url, "--keys", &keys, "--state", &state], options]
                .concat(),
        )
    };
    let expect = |found: &Value, result: &str, unchecked: u64| {
        assert_eq!(found["unchecked"], unchecked, "{found}");
        for check in ["approvals", "holds", "retention"] {
            assert_eq!(found[check][result], 1, "{found}");
        }
    };
    let Agency { auditor, custodian, developer, .. } = &site.agency;
    let public = audit(auditor, &[]).json();
    expect(&public, "unchecked", 1);
    assert_eq!(public["destructions"][0]["evidence_id"], destroyed);
    expect(&audit(custodian, &["--sample", "0"]).json(), "unchecked", 2);

    // Release 0.1.0 has stored only the tree and the present items, which are read again.
    let peaks = custos_tests::number(&audit(auditor, &[]).json(), "entries").count_ones() as usize;
    let mut old =
        [b"custos audit v1\n", &fs::read(&state).expect("read")[16..40 + 32 * peaks]].concat();
    for exit_code in [5, 0] {
        old[40] ^= 1;
        fs::write(&state, [&old[..], blake3::hash(&old).as_bytes()].concat()).expect("written");
        audit(auditor, &[]).expect_exit(exit_code);
    }

    let full = audit(auditor, &["--sample", "1"]).json();
    expect(&full, "passed", 1);
    assert_eq!((&full["refused"], &full["present"]), (&json!([secret]), &json!(2)));
    audit(auditor, &["--sample", "0", "--strict"]).expect_exit(3);
    expect(&audit(developer, &["--sample", "0", "--strict"]).json(), "passed", 0);
    expect(&audit(auditor, &[]).json(), "passed", 0);
}
