use custos_core::{ChunkSize, EvidenceKind};

use super::*;

const COMPLETE: &str = r#"
roles = ["ledger", "storage", "gateway"]
data_dir = "data"
listen = "127.0.0.1:7400"
profile = "2+1"
disks = ["/a", "/b", "/c"]
key_file = "keys/kek"

[tls]
ca = "ca.pem"
certificate = "server.pem"
key = "server.key.pem"
"#;

const STORAGE: &str = r#"
roles = ["storage"]
data_dir = "data"
listen = "0.0.0.0:7400"
ledger = ["https://ledger.example:7400"]
disks = ["a", { path = "b", cold = "archive", cold_after_days = 0 }, { bucket = "archive" }]

[node]
name = "s1"
endpoint = "https://s1.example:7400"
rack = "r7"

[buckets.archive]
endpoint = "http://127.0.0.1:9000"
bucket = "evidence"
prefix = "s1/"
path_style = true

[tls]
ca = "ca.pem"
certificate = "server.pem"
key = "server.key.pem"
"#;

fn parse(text: &str, dir: &Path) -> Result<Process, String> {
    let variables = [("CUSTOS_NAME", "custos-1"), ("EMPTY", ""), ("QUOTED", "a\" ${CUSTOS_NAME}")];
    super::parse(text, dir, &|name| Some(variables.iter().find(|it| it.0 == name)?.1.to_owned()))
}

#[track_caller]
fn check(valid: &str, from: &str, to: &str, expected: &[&str]) {
    assert!(valid.contains(from), "{from}");
    let problem = parse(&valid.replace(from, to), Path::new("/etc")).expect_err(to).to_string();
    for part in expected {
        assert!(problem.contains(part), "{part:?} in {problem}");
    }
}

#[test]
fn missing_keys_have_defaults_and_relative_paths_start_at_the_file() {
    let process = parse(COMPLETE, Path::new("/etc/custos")).expect("valid");
    assert_eq!(process.server.data_dir, Path::new("/etc/custos/data"));
    let storage = process.server.storage.expect("has the role");
    assert_eq!(storage.disks[1], DiskConfig::Directory { path: "/b".into(), cold: None });
    assert_eq!(process.server.gateway.expect("has the role").chunk_size, ChunkSize::DEFAULT);
    let ledger = process.server.ledger.expect("has the role");
    assert_eq!((ledger.policy.days_of_kind(EvidenceKind::Video), ledger.expect_nodes), (365, 1));
    assert_eq!(process.server.ledger_endpoints, Vec::<String>::new());
    assert_eq!(process.log, LogOptions::default());
    assert_eq!(process.telemetry.otlp_endpoint, None);
}

#[test]
fn a_storage_node_can_have_directories_and_buckets() {
    let process = parse(STORAGE, Path::new("/etc")).expect("valid");
    assert!(process.server.ledger.is_none() && process.server.gateway.is_none());
    let storage = process.server.storage.as_ref().expect("has the role");
    assert_eq!((storage.labels.host.as_str(), storage.labels.rack.as_str()), ("s1", "r7"));
    let DiskConfig::Directory { cold: Some(cold), .. } = &storage.disks[1] else { panic!("cold") };
    assert_eq!((cold.after_days, cold.bucket.bucket.as_str()), (0, "evidence"));
    let DiskConfig::Bucket(bucket) = &storage.disks[2] else { panic!("a bucket") };
    assert_eq!((bucket.prefix.as_str(), bucket.weight), ("s1", None));
    assert_eq!(parse(&effective(&process), Path::new("/elsewhere")), Ok(process));
}

#[test]
fn the_printed_configuration_means_the_same() {
    let options = r#"metrics = "127.0.0.1:7409"
cluster_name = "city"
expect_nodes = 3
chunk_size_mib = 16
policy.retention_days_av = 1000
policy.incomplete_descriptor = "reject"
scrub.period_days = 7
rate_limits.browser_per_second = 50
raft = { name = "m1", listen = "10.0.0.1:7402", members = ["https://10.0.0.2:7402"] }
log.level = "debug"
telemetry.otlp_endpoint = "http://127.0.0.1:4317"
[tls]"#;
    let deploy =
        |file| std::fs::read_to_string(Path::new("../../deploy").join(file)).expect("an example");
    let examples = [
        "custosd.toml",
        "cluster/gateway.toml",
        "cluster/ledger.toml",
        "cluster/all-roles.toml",
        "cluster/storage.toml",
    ];
    let texts = examples.into_iter().map(deploy).chain([COMPLETE.replace("[tls]", options)]);
    for text in texts {
        let process = parse(&text, Path::new("/etc")).expect("valid");
        let printed = effective(&process);
        assert_eq!(parse(&printed, Path::new("/elsewhere")), Ok(process), "{text}");
    }
}

#[test]
fn an_unknown_key_or_wrong_type_is_reported_with_its_line() {
    check(COMPLETE, "listen =", "lisen =", &["line 4,", "unknown field `lisen`", "`listen`"]);
    check(COMPLETE, "ca = \"ca.pem\"", "", &["line 9,", "missing field `ca`"]);
    check(COMPLETE, "listen = ", "listen ", &["line 4,"]);
    check(COMPLETE, "\"127.0.0.1:7400\"", "\"localhost\"", &["line 4,", "socket address"]);
    check(COMPLETE, "\"2+1\"", "\"3+3\"", &["line 5,", "known: 2+1, 4+2"]);
    check(COMPLETE, "\"ledger\"", "\"leger\"", &["line 2,", "`leger`", "`ledger`"]);
    check(COMPLETE, "\"/c\"", "{ folder = \"/c\" }", &["line 6,", "expected a directory"]);
}

#[test]
fn an_invalid_value_is_reported_with_the_valid_values() {
    check(COMPLETE, "\"data\"", "\"\"", &["data_dir is \"\"; must be a path"]);
    check(COMPLETE, "\"/c\"", "\"/a\"", &["disks is", "different from the other disks"]);
    for (line, expected) in [
        ("ledger = []", "ledger is not used"),
        ("chunk_size_mib = 3", "chunk_size_mib is 3; must be a power of two from 1 to 64"),
        ("cluster_name = \"a b\"", "cluster_name is \"a b\"; must be 1 to 128 letters"),
        ("expect_nodes = 0", "expect_nodes is 0; must be at least 1"),
        ("policy.retention_days_av = 30", "must be at least 365 days (rule R10)"),
        ("log.level = \"x=y=z\"", "log.level is \"x=y=z\"; must be a filter"),
        ("telemetry.otlp_endpoint = \"https://x\"", "http:// address"),
        ("scrub.period_days = 0", "scrub.period_days is 0"),
        ("rate_limits.browser_per_second = 0", "expected a nonzero"),
    ] {
        check(COMPLETE, "[tls]", &format!("{line}\n[tls]"), &[expected]);
    }
    check(STORAGE, "data_dir =", "key_file = \"kek\"\ndata_dir =", &["key_file is not used"]);
    check(STORAGE, "data_dir =", "rate_limits = {}\ndata_dir =", &["rate_limits is not used"]);
    check(STORAGE, "endpoint = \"https://s1", "zone = \"", &["node.endpoint is missing"]);
    check(STORAGE, "name = \"s1\"", "", &["node.name is missing"]);
    check(STORAGE, "cold = \"archive\"", "cold = \"attic\"", &["\"attic\"", "[buckets.NAME]"]);
    check(STORAGE, "path_style = true", "weight = 0", &["buckets.archive.weight is 0"]);
    check(
        STORAGE,
        "https://ledger.example:7400",
        "http://ledger.example",
        &["ledger is", "https://"],
    );
    check(STORAGE, "ledger = [\"https://ledger.example:7400\"]", "", &["ledger is missing"]);
}

#[test]
fn a_member_that_compares_with_all_others_must_list_them() {
    let raft = |third: &str| {
        let table = format!(
            "[raft]\nname = 'm1'\nlisten = '10.0.0.1:7402'\ncompare_with_all = true\n\
             members = ['https://10.0.0.2:7402', 'https://{third}:7402']\n[tls]"
        );
        parse(&COMPLETE.replace("[tls]", &table), Path::new("/etc"))
    };
    raft("10.0.0.3").expect("valid");
    let problem = raft("10.0.0.1").expect_err("one other member").to_string();
    assert!(problem.contains("raft.members") && problem.contains("two others"), "{problem}");
}

#[test]
fn a_raft_member_needs_an_endpoint_that_other_members_can_reach() {
    let raft = |listen: &str| {
        let table = format!("[raft]\nname = \"m1\"\nlisten = \"{listen}\"\n[tls]");
        parse(&COMPLETE.replace("[tls]", &table), Path::new("/etc"))
    };
    let process = raft("10.0.0.1:7402").expect("valid");
    let member = process.server.ledger.and_then(|ledger| ledger.raft).expect("in a group");
    assert_eq!(member.endpoint, "https://10.0.0.1:7402");
    let problem = raft("0.0.0.0:7402").expect_err("no endpoint").to_string();
    assert!(problem.contains("raft.endpoint"), "{problem}");
}

#[test]
fn strings_can_have_environment_variables() {
    for (written, expected) in [
        ("${CUSTOS_NAME}.${CUSTOS_NAME:-x}", "custos-1.custos-1"),
        ("${MISSING:-r1}${EMPTY:-r2}", "r1r2"),
        ("${MISSING:-}", ""),
        ("$5 $${CUSTOS_NAME}", "$5 ${CUSTOS_NAME}"),
        ("${QUOTED}", "a\" ${CUSTOS_NAME}"),
    ] {
        let text = STORAGE.replace("r7", written) + "# ${MISSING}";
        let process = parse(&text, Path::new("/etc")).expect(written);
        assert_eq!(process.server.storage.as_ref().expect("has the role").labels.rack, expected);
        assert_eq!(parse(&effective(&process), Path::new("/")), Ok(process));
    }
    check(COMPLETE, "/c", "${MISSING}", &["line 6:", "\"MISSING\" is not set"]);
    check(COMPLETE, "/c", "${EMPTY}", &["line 6:", "\"EMPTY\" is not set or empty"]);
    check(COMPLETE, "/c", "${CUSTOS_NAME", &["line 6:", "has no `}`"]);
}

#[test]
fn the_console_has_tls_and_needs_its_address_unless_it_is_local() {
    let console = |table: &str| {
        let process = parse(&format!("{COMPLETE}[console]\n{table}"), Path::new("/etc"))?;
        Ok::<_, String>(process.server.gateway.and_then(|it| it.console).expect("has the table"))
    };
    assert!(!console("listen = '127.0.0.1:7480'").expect("valid").has_tls());
    let public = "listen = '0.0.0.0:7480'\nurl = 'https://evidence.example/'\n";
    let valid = console(public).expect("valid");
    assert!(valid.has_tls() && valid.url.as_deref() == Some("https://evidence.example"));
    for (table, expected) in [
        ("listen = '0.0.0.0:7480'".to_owned(), "console.url"),
        (public.replace("https://evidence.example/", "http://localhost:7480"), "console.url"),
        (public.replace("example/", "example/custos"), "console.url"),
        (format!("{public}certificate = 'a.pem'"), "must be given together"),
        (format!("{public}tile_url = 'https://maps.example/map.png'"), "console.tile_url"),
        (format!("{public}tile_url = 'https://a; script-src */{{z}}/{{x}}/{{y}}'"), "tile_url"),
    ] {
        let problem = console(&table).expect_err(&table);
        assert!(problem.contains(expected), "{problem}");
    }
    check(
        STORAGE,
        "[tls]",
        "[console]\nlisten = '127.0.0.1:7480'\n[tls]",
        &["console is not used"],
    );
}

#[test]
fn i8_a_worker_on_its_own_has_gateways_but_neither_ledger_nor_key() {
    let worker = "roles = ['media']\ndata_dir = 'd'\nlisten = '127.0.0.1:0'\n\
                  tls = { ca = 'a', certificate = 'b', key = 'c' }\n\
                  [media]\ngateways = ['https://g:7400']";
    let process = parse(worker, Path::new("/etc")).expect("valid");
    assert_eq!(parse(&effective(&process), Path::new("/etc")), Ok(process));
    check(worker, "[media]", "key_file = 'k'\n[media]", &["key_file is not used"]);
    check(worker, "[media]", "ledger = ['https://l:1']\n[media]", &["ledger is not used"]);
    check(worker, "'media'", "'media', 'ledger'", &["only one"]);
    check(worker, "gateways", "#", &["media.gateways"]);
    check(worker, "[media]", "[media]\nlease_seconds = 0", &["media.lease_seconds", "2 to 600"]);
}
