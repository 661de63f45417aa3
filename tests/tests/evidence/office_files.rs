//! Files as offices produce them give the right result, or an error that names the cause. The
//! samples are in `tests/office/`.

use std::{fs, path::Path, process::Command};

use custos_tests::{Cli, CliRun, DevCluster, Scratch, run_custosd, tool_dir};
use serde_json::{Value, json};

const TESTS: &str = env!("CARGO_MANIFEST_DIR");
const PERSONS: &str = "id,role,unit,certificate_no\n";

fn office(name: &str) -> String {
    format!("{TESTS}/office/{name}")
}

fn write(scratch: &Scratch, name: &str, content: impl AsRef<[u8]>) -> String {
    let path = scratch.path().join(name);
    fs::create_dir_all(path.parent().expect("a folder")).expect("created");
    fs::write(&path, content).expect("written");
    path.to_str().expect("UTF-8").to_owned()
}

fn stdout(run: &CliRun) -> String {
    String::from_utf8_lossy(&run.stdout).into_owned()
}

/// Returns a client that has no server.
fn offline(scratch: &Scratch) -> Cli {
    Cli::new(scratch.path().join("client.toml"), scratch.path())
}

/// Returns a text file as editors and mail programs save it again.
fn saved_again(path: impl AsRef<Path>) -> [Vec<u8>; 3] {
    let text = fs::read_to_string(path).expect("read");
    let windows = format!("\u{feff}{}\r\n", text.replace('\n', "\r\n"));
    let utf16 = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    [text.trim_end().replace('\n', " \r").into(), utf16, windows.into()]
}

/// Imports a file after a dry run, which must give the same verdict on each line.
#[track_caller]
fn import(cli: &Cli, kind: &str, file: &str) -> CliRun {
    let [dry, real] = [&["--dry-run"][..], &[]]
        .map(|options| cli.run([&["import", kind, file, "--json"], options].concat()));
    let verdicts = |run: &CliRun| {
        let mut lines = run.json_lines();
        for line in &mut lines {
            (line["log_index"], line["dry_run"]) = (Value::Null, Value::Null);
        }
        (run.exit_code, lines)
    };
    assert_eq!(verdicts(&dry), verdicts(&real), "{file}: {}", dry.stderr);
    real
}

fn count(run: &CliRun, outcome: &str) -> usize {
    run.json_lines().iter().filter(|line| line["outcome"] == outcome).count()
}

#[test]
fn tables_policies_and_certificates_are_read_as_they_were_meant() {
    let scratch = Scratch::new("office-tables");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let early = import(&cli, "persons", &office("setup/persons.csv"));
    assert_eq!(count(early.expect_exit(3), "rejected"), 8, "their units do not exist");
    for kind in ["units", "persons", "recorders", "stations", "cases"] {
        import(&cli, kind, &office(&format!("setup/{kind}.csv"))).expect_exit(0);
    }
    expect_same_as_clean_files(&cli, &scratch);
    expect_persons(&cli);
    expect_cases(&cli, &scratch);
    expect_dry_run_to_remember_earlier_lines(&cli, &scratch);

    cli.run(["policy", "set", &office("policy-500-quotas.toml")]).expect_exit(0);
    let shown = cli.run_json(&["policy", "show"]).to_string();
    assert_eq!(shown.matches("mib_per_day").count(), 500);
    for (bytes, limit) in [(40_000, "at most 256"), (100_000, "at most 65536")] {
        let run = cli.run(["unit", "add", "long", "--title", &"x".repeat(bytes)]);
        run.expect_exit(2).expect_message(&["title: ", limit]);
    }

    let path = cluster.client_toml();
    let mut config: toml::Table = fs::read_to_string(&path).expect("read").parse().expect("TOML");
    let files = ["ca", "certificate", "key"].map(|key| {
        let name = config.insert(key.to_owned(), key.into()).expect(key);
        (key, saved_again(path.with_file_name(name.as_str().expect("a path"))))
    });
    for (form, bytes) in
        saved_again(write(&scratch, "client.toml", config.to_string())).iter().enumerate()
    {
        for (name, forms) in &files {
            write(&scratch, name, &forms[form]);
        }
        let other = Cli::new(write(&scratch, "client.toml", bytes).into(), scratch.path());
        other.run(["unit", "add", &format!("u{form}"), "--title", "Signed"]).expect_exit(0);
    }
}

fn expect_same_as_clean_files(cli: &Cli, scratch: &Scratch) {
    let partial =
        write(scratch, "partial.csv", "账号,角色,单位,备注\nchen.bo,执法人员,linhe-traffic-1,x");
    let persons = ["gbk.csv", "utf16-tab.txt", "xlsx.xlsx"]
        .map(|it| ("persons", office(&format!("persons-{it}")), 8));
    let stations = ["semicolons", "title-rows", "header-case", "trailing-separator"]
        .map(|it| ("stations", office(&format!("stations-{it}.csv")), 2));
    for (kind, file, lines) in persons.into_iter().chain(stations).chain([("persons", partial, 1)])
    {
        let run = cli.run(["import", kind, &file, "--json"]);
        assert_eq!(count(run.expect_exit(0), "same"), lines, "{file}");
    }
}

fn expect_persons(cli: &Cli) {
    let file = |name: &str| office(&format!("persons-{name}.csv"));
    for (name, id, title, warning) in [
        ("gbk-valid-utf8", "xie.ping", "谢平", "was read as GBK"),
        ("space-quote", "q.b", "Wang Wu", ""),
        ("chinese-header", "li.si", "李四", ""),
        ("leading-zeros", "z.b", "张斌", ""),
    ] {
        assert!(import(cli, "persons", &file(name)).expect_exit(0).stderr.contains(warning));
        assert_eq!(cli.run_json(&["person", "show", id])["title"], title);
    }
    let run = cli.run(["import", "persons", &file("zeros-lost")]);
    run.expect_exit(0).expect_message(&["lost its leading zeros"]);
    assert!(stdout(&run).contains(r#"certificate_no: from "004218" to "4218""#));
    let run = import(cli, "persons", &file("hash-na"));
    assert!(stdout(run.expect_exit(2)).contains("error value of a spreadsheet"));
    for (name, rejected) in [("dry-run", 3), ("fullwidth-digits", 1)] {
        assert_eq!(count(import(cli, "persons", &file(name)).expect_exit(3), "rejected"), rejected);
    }
}

fn expect_cases(cli: &Cli, scratch: &Scratch) {
    let file = |name: &str| office(&format!("cases-{name}.csv"));
    let expect = |case: &str, value: &Value| {
        let shown = cli.run_json(&["case", "show", case]).to_string();
        assert!(shown.contains(&value.to_string()), "{shown}");
    };
    import(cli, "cases", &file("officers-fullwidth-semicolon")).expect_exit(0);
    expect("K-6", &json!(["LH-2024-0017", "LH-2024-0023"]));
    let parties = json!([{"name": "王大伟", "role": "当事人"}, {"name": "李小梅", "role": "证人"}]);
    import(cli, "cases", &file("parties-fullwidth-semicolon")).expect_exit(0);
    expect("K-1", &parties);

    let right = fs::read_to_string(file("parties-fixed")).expect("read");
    let wrong = write(scratch, "wrong.csv", right.replace("小梅", "晓梅").replace(",t,", ",T,"));
    for file in [wrong, file("parties-fixed")] {
        let lines = import(cli, "cases", &file).expect_exit(0).json_lines();
        assert_eq!(lines[0]["columns"], json!(["title", "parties"]));
    }
    expect("K-1", &parties);
    assert_eq!(count(&import(cli, "cases", &file("lookalike-numbers")), "rejected"), 5);
}

/// The last lines are in another request than those on which they depend.
fn expect_dry_run_to_remember_earlier_lines(cli: &Cli, scratch: &Scratch) {
    let filler: String = (0..100).map(|it| format!("p{it},auxiliary,linhe,\n")).collect();
    let first = "he.jun,officer,linhe-market,N-1\nmoved,officer,linhe,N-2\n";
    let last = "heir,officer,linhe,LH-2023-0108\ntwin,officer,linhe,n-2\nP0,auxiliary,linhe,\n";
    let file = write(scratch, "many.csv", format!("{PERSONS}{first}{filler}{last}"));
    let run = import(cli, "persons", &file);
    assert_eq!((count(&run, "added"), count(&run, "rejected")), (102, 2));

    let filler: String = (0..100).map(|it| format!("c{it},C,b\n")).collect();
    let file = write(scratch, "many.csv", format!("id,title,parent\na,A,\nb,B,a\n{filler}"));
    cli.run(["import", "units", &file, "--dry-run"]).expect_exit(0);
}

#[test]
fn i10_limits_are_named_without_a_server() {
    let scratch = Scratch::new("office-limits");
    let cli = offline(&scratch);
    let units = format!("id,title\n{},A\nb,{}\n", "a".repeat(100_000), "B".repeat(5_000_000));
    let shown =
        stdout(cli.run(["import", "units", &write(&scratch, "u.csv", units)]).expect_exit(2));
    for limit in ["100000 bytes; must be at most 64", "5000000 bytes; must be at most 256"] {
        assert!(shown.contains(limit) && shown.len() < 500, "{shown:.500}");
    }
    for (bytes, message) in [(100 << 20, "larger than 1 MiB"), (20_000, "TOML")] {
        let config = fs::File::create(scratch.path().join("client.toml")).expect("created");
        config.set_len(bytes).expect("resized");
        assert!(cli.run(["ls"]).expect_exit(2).expect_message(&[message]).stderr.len() < 10_000);
    }
}

#[test]
fn errors_show_control_and_direction_characters_as_escapes() {
    let scratch = Scratch::new("office-escapes");
    let cli = offline(&scratch);
    let value = "a\u{9b}\u{202e}";
    for (run, escape) in [
        (run_custosd(["config", "check", &office("custosd-esc.toml")], &[]), "\\u{1b}"),
        (cli.run(["show", value]), "\\u{202e}"),
        (cli.run(["show", value, "--json"]), "\\u202e"),
        (cli.run(["import", "units", value, "--json"]), "\\u009b"),
    ] {
        run.expect_exit(2).expect_message(&[escape]);
        assert!(!run.stderr.contains(['\u{1b}', '\u{9b}', '\u{202e}']), "{:?}", run.stderr);
    }
}

#[test]
fn a_tilde_is_not_taken_for_the_name_of_a_directory() {
    let run = run_custosd(["config", "check", &office("custosd-tilde.toml")], &[]);
    run.expect_exit(2).expect_message(&["data_dir", "${HOME}"]);
}

#[test]
fn keys_and_shares_can_be_saved_again() {
    let scratch = Scratch::new("office-keys");
    let folder = scratch.path().to_str().expect("UTF-8");
    for kind in ["gateway", "backup"] {
        let key = format!("{folder}/{kind}");
        run_custosd(["key", "new", &key, "--kind", kind], &[]).expect_exit(0);
        for form in saved_again(&key) {
            run_custosd(["key", "add", &write(&scratch, kind, form)], &[]).expect_exit(0);
        }
    }
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    cli.run(["recovery", "init", "-o", &format!("{folder}/shares")]).expect_exit(0);
    let [one, other] = [1, 2].map(|it| format!("{folder}/shares/recovery-{it}.share"));
    let recover = |share: &str| {
        let run = cli.run(["recovery", "run", "--share", share, "--share", &other]);
        (run.exit_code, run.stderr)
    };
    let clean = recover(&one);
    assert!(recover(&office("setup/clip.txt")).1.contains("is not a share"));
    for form in saved_again(&one) {
        assert_eq!(recover(&write(&scratch, "copy.share", form)), clean);
    }
}

#[test]
fn i7_all_verifiers_accept_a_copied_file_or_say_what_to_do() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("office-packages");
    let (cli, package) = (offline(&scratch), office("setup/package"));
    let run = |program: &Path, args: &[&str]| {
        let output = Command::new(program).args(args).current_dir(scratch.path()).output();
        output.expect("the program starts")
    };
    let (python, folder) = (python.join("python"), scratch.path().display());
    let mut rows = vec![
        (package.clone(), None),
        (office("receipt-crlf.receipt"), None),
        (office("setup"), Some("setup/package")),
    ];
    for (at, form) in saved_again(office("setup/note.receipt")).iter().enumerate() {
        rows.push((write(&scratch, &format!("{at}.receipt"), form), None));
    }
    let receipt = fs::read_to_string(office("setup/note.receipt")).expect("read");
    let gbk = receipt.split('—').map(str::as_bytes).collect::<Vec<_>>().join(&b"\xa1\xaa"[..]);
    rows.push((write(&scratch, "gbk.receipt", gbk), None));
    rows.push((write(&scratch, "mailed.receipt", receipt.replace(' ', "\u{a0}")), None));
    for (module, name) in [("zipfile", "p.zip"), ("tarfile", "p.tar.gz")] {
        assert!(run(&python, &["-m", module, "-c", name, &package]).status.success());
        rows.push((format!("{folder}/{name}"), Some("extract it first")));
    }
    for (at, added) in
        [".DS_Store", "data/Thumbs.db", "desktop.ini", "data/._x", "__MACOSX/x"].iter().enumerate()
    {
        assert!(run(Path::new("cp"), &["-r", &package, &at.to_string()]).status.success());
        write(&scratch, &format!("{at}/{added}"), "x");
        rows.push((format!("{folder}/{at}"), Some("copied the package; delete it")));
    }
    let mut key_files = vec![office("keys-crlf.keys")];
    for (at, form) in saved_again(office("setup/custos.keys")).iter().enumerate() {
        key_files.push(write(&scratch, &format!("{at}.keys"), form));
    }

    let [page, script] =
        ["console/verdicts.mjs", "../docs/verifiers/verify.py"].map(|it| format!("{TESTS}/{it}"));
    let mut args = vec![&*page, drivers.to_str().expect("UTF-8"), &key_files[3]];
    args.extend(rows.iter().map(|(path, _)| path.as_str()));
    let output = run(Path::new("node"), &args);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let pages: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    for (at, (path, advice)) in rows.iter().enumerate() {
        let keys = &key_files[at % key_files.len()];
        let command = ["receipt", "verify", path, "--keys", keys];
        let ours = cli.run(&command[usize::from(!path.ends_with(".receipt"))..]);
        let second = run(&python, &[&script, path, "--keys", keys]);
        for (is_valid, message) in [
            (ours.exit_code == Some(0), ours.stderr),
            (second.status.success(), String::from_utf8_lossy(&second.stderr).into_owned()),
            (pages[at]["state"] == "valid", pages[at]["text"].to_string()),
        ] {
            assert_eq!(is_valid, advice.is_none(), "{path}: {message}");
            assert!(message.contains(advice.unwrap_or_default()), "{path}: {message}");
            assert!(!message.contains("ask for a new copy"), "{path}: {message}");
        }
    }
}
