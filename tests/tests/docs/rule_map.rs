//! Every rule has a test function whose name begins with it: `r11_…`, or `r11_r10_…` for two rules.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

#[test]
fn every_rule_has_a_test() {
    let root =
        Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the directory of the workspace");
    let mut covered = BTreeSet::new();
    for file in sources(vec![root.join("crates"), root.join("tests")]) {
        let source = fs::read_to_string(file).expect("source is text");
        covered.extend(source.split("fn ").skip(1).flat_map(rules_of).map(str::to_owned));
    }
    let rules = (1..=33).map(|number| format!("r{number}"));
    let invariants = (1..=10).map(|number| format!("i{number}"));
    let missing: Vec<_> = rules.chain(invariants).filter(|rule| !covered.contains(rule)).collect();
    assert!(missing.is_empty(), "rules without a test: {missing:?}");
}

#[test]
fn a_name_can_begin_with_several_rules() {
    let rules = |name| rules_of(name).collect::<Vec<_>>();
    assert_eq!(rules("r11_i3_evidence_with_a_hold()"), ["r11", "i3"]);
    assert_eq!(rules("read_r7_of()"), [""; 0]);
}

fn sources(mut dirs: Vec<PathBuf>) -> Vec<PathBuf> {
    let mut files = Vec::new();
    while let Some(dir) = dirs.pop() {
        for entry in fs::read_dir(&dir).expect("a directory") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                dirs.push(path);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                files.push(path);
            }
        }
    }
    files
}

/// Returns the rules that a function's name begins with.
fn rules_of(name: &str) -> impl Iterator<Item = &str> {
    name.split('_').take_while(|part| {
        let number = part.strip_prefix(['r', 'i']);
        number.is_some_and(|number| number.parse::<u8>().is_ok())
    })
}

#[test]
fn the_page_of_rules_has_a_valid_command_and_a_limit_for_each_rule() {
    let page = fs::read_to_string("../docs/reference/rules.md").expect("the page");
    let (_, table) = page.split_once("## Check a rule").expect("the section");
    let scratch = custos_tests::Scratch::new("rules");
    let cli = custos_tests::Cli::new(scratch.path().join("absent.toml"), scratch.path());
    for number in 1..=33 {
        let row = table.lines().find_map(|it| it.strip_prefix(&format!("| R{number} | `")));
        let (commands, limit) = row.and_then(|it| it.split_once("` | ")).expect("a row");
        assert!(limit.contains(char::is_alphabetic), "R{number}");
        for command in commands.split("`, `") {
            let args = command.split(' ').skip(1).map(|it| match it {
                "ID" => "0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20",
                "URL" => "http://127.0.0.1",
                other => other,
            });
            // The arguments before `--help` are parsed.
            cli.run(args.chain(["--help"])).expect_exit(0);
        }
    }
}
