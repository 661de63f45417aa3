//! References, times and search words as offices type them. The files are in `tests/office/`.

use std::fs;

use custos_tests::{Cli, CliRun, DevCluster, Scratch, text};
use serde_json::{Value, json};

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/office");
const CASE: &str = "LH-TR-2026-0041";

/// An agency at UTC+8 with one item.
struct Office {
    cli: Cli,
    item: String,
    _cluster: DevCluster,
    scratch: Scratch,
}

impl Office {
    fn open(name: &str) -> Self {
        let scratch = Scratch::new(name);
        let cluster = DevCluster::start(&scratch);
        let cli = cluster.cli().with_environment(vec![("TZ", "CST-8".to_owned())]);
        let mut office = Self { cli, item: String::new(), _cluster: cluster, scratch };
        for kind in ["units", "persons", "recorders", "cases"] {
            office.run("import", &[kind, &format!("{FILES}/setup/{kind}.csv")]).expect_exit(0);
        }
        office.json("person add t.off --role officer --unit linhe-traffic-1 --certificate-no 007711 --title 唐一", &[]);
        let options = "--officer 007711 --recorder BWC-00042 --recording R-77 --location";
        office.item = office.put(options, "South Gate Market 南门市场").receipt().evidence_id;
        office
    }

    /// The `values` can have spaces.
    fn run(&self, words: &str, values: &[&str]) -> CliRun {
        self.cli.run(words.split(' ').chain(values.iter().copied()))
    }

    #[track_caller]
    fn json(&self, words: &str, values: &[&str]) -> Value {
        self.run(&format!("--json {words}"), values).expect_exit(0).json()
    }

    /// Returns standard output and standard error.
    #[track_caller]
    fn output(&self, words: &str, value: &str, exit_code: i32) -> String {
        let run = self.run(words, &[value]);
        format!("{}{}", String::from_utf8_lossy(&run.expect_exit(exit_code).stdout), run.stderr)
    }

    #[track_caller]
    fn expect(&self, words: &str, value: &str, exit_code: i32, expected: &str) {
        let output = self.output(words, value, exit_code);
        assert!(output.contains(expected), "{words} {value}: no {expected:?} in:\n{output}");
    }

    fn file(&self, content: &str) -> String {
        let count = fs::read_dir(self.scratch.path()).expect("readable").count();
        let path = self.scratch.path().join(format!("{count}.txt"));
        fs::write(&path, content).expect("written");
        path.display().to_string()
    }

    fn put(&self, options: &str, value: &str) -> CliRun {
        self.run(&format!("put --json {options}"), &[value, &self.file(value)])
    }
}

#[test]
fn r4_r11_r26_references_are_checked() {
    let office = Office::open("references");
    a_hold_covers_every_spelling_and_says_what_it_covers(&office);
    look_alike_ids_are_rejected_with_the_existing_one(&office);
    an_upload_with_an_unknown_reference_is_sealed_with_a_warning(&office);
    parties_are_separated_corrected_and_removed(&office);
    a_policy_with_an_offset_in_hours_or_an_unknown_unit_is_noticed(&office);
}

#[test]
fn r3_r15_r16_words_and_times_are_read_as_people_type_them() {
    let office = Office::open("typing");
    a_search_accepts_other_spellings_and_explains_an_empty_result(&office);
    every_option_reads_the_same_spellings_of_times(&office);
    a_deadline_lies_in_the_future(&office);
}

fn a_hold_covers_every_spelling_and_says_what_it_covers(office: &Office) {
    let meant = "did you mean 007711 (唐一)?";
    for (option, value, count, warning) in [
        ("officer", "007711", 1, ""),
        ("officer", "００７７１１", 1, ""),
        ("officer", "007711 ", 1, ""),
        ("officer", "7711", 0, meant),
        ("officer", "唐一", 0, meant),
        ("recorder", "bwc-00042", 1, "there is no recorder \"bwc-00042\""),
        ("recording", "r-77", 1, ""),
        ("location", "south gate market 南门市场", 1, ""),
    ] {
        let output = office.output(&format!("hold place --reason complaint --{option}"), value, 0);
        assert!(
            output.contains(&format!("covers {count} item")) && output.contains(warning),
            "{output}"
        );
        assert_eq!(output.contains("warning"), !warning.is_empty(), "{output}");
        assert_eq!(output.contains("covers no evidence"), count == 0, "{output}");
    }
    let status = office.json("retention show", &[&office.item]);
    assert_eq!(
        status["holds"].as_array().map(Vec::len),
        Some(6),
        "the ledger agrees with the index"
    );
    assert_eq!(office.json("hold show H2", &[])["covered_items"], 1);
    let hold =
        office.json("hold place --reason complaint --unit Linhe --case lh-tr-2026-0041", &[]);
    assert_eq!([&hold["target"]["case"], &hold["target"]["org_unit"]], [CASE, "linhe"]);
}

fn look_alike_ids_are_rejected_with_the_existing_one(office: &Office) {
    let output = office.output("import cases", &format!("{FILES}/cases-lookalike-numbers.csv"), 3);
    let count = |id| output.matches(&format!("existing case {id}")).count();
    assert_eq!(["临综执罚〔2026〕41号", CASE].map(count), [3, 2], "{output}");
    assert_eq!(office.cli.run_json_lines(&["case", "ls"]).len(), 4);
    office.expect(
        "import persons",
        &format!("{FILES}/persons-fullwidth-digits.csv"),
        3,
        "110421, which belongs to w.a",
    );
    office.expect(
        "person add --role auditor --unit linhe",
        "Chen.Bo",
        3,
        "existing person chen.bo",
    );
    office.expect("recorder add --unit linhe", "rec-000101", 3, "existing recorder REC-000101");
    office.expect("recorder add R-1 --unit", "Linhe", 4, "did you mean linhe?");
    office.expect("recorder add R-1 --unit", "交通执法大队", 4, "did you mean linhe-traffic (");
    let by_name = office.file("id,unit,issued_to\nR-1,linhe,唐一");
    office.expect("import recorders", &by_name, 3, "did you mean t.off (唐一)?");
}

fn an_upload_with_an_unknown_reference_is_sealed_with_a_warning(office: &Office) {
    let joined = format!("{FILES}/descriptor-officers-joined.json");
    for (option, value, meant) in [
        ("--descriptor", &*joined, "LH-2024-0017 (陈博) or LH-2024-0023"),
        ("--officer", "007711,LH-2024-0017", "007711 (唐一) or LH-2024-0017"),
        ("--officer", "7711", "007711"),
        ("--officer", "007711 ", "007711"),
        ("--recorder", "rec-000101", "REC-000101"),
    ] {
        office.put(option, value).expect_message(&[&format!("did you mean {meant}")]).receipt();
    }
    for case in ["LH-TR-2026-0041 ", "lh-tr-2026-0041", "LH-TR-２０２６-００４１"] {
        let warning = format!("there is no case \"{case}\"; did you mean {CASE}?");
        office.put("--stage investigation --case", case).expect_message(&[&warning]).receipt();
        office.expect("ls --case", case, 0, &warning);
        office.expect("case show", case, 4, &format!("did you mean {CASE}?"));
    }
    assert_eq!(office.json("hold place --reason complaint --case", &[CASE])["covered_items"], 4);
    office.expect("case ls --unit", "Linhe", 0, "did you mean linhe?");
    office.expect("stats --officer", "7711", 0, "did you mean 007711");
}

fn a_policy_with_an_offset_in_hours_or_an_unknown_unit_is_noticed(office: &Office) {
    office.expect("policy set", &format!("{FILES}/policy-offset-hours.toml"), 3, "multiple of 15");
    let policy = include_str!("../../../docs/examples/policy.toml");
    let file = office.file(&format!(
        "{policy}\n[quotas.units]\nLinhe = 5\nlinhe-legal = 5\n[quotas.stations]\n\"*\" = 5\n"
    ));
    assert_eq!(
        office.run("policy set", &[&file]).expect_exit(0).stderr,
        "custos: warning: there is no unit \"Linhe\"; did you mean linhe?\n"
    );
}

fn parties_are_separated_corrected_and_removed(office: &Office) {
    let party = |name, role| json!({ "name": name, "role": role });
    for (case, separator) in [("K-1", '；'), ("K-2", '、'), ("K-3", ',')] {
        let open =
            "case open --case-type penalty --unit linhe-traffic --custodian zhao.min --party";
        let opened = office.json(open, &[&format!("王大伟=当事人{separator}李小梅=证人"), case]);
        assert_eq!(opened["parties"], json!([party("王大伟", "当事人"), party("李小梅", "证人")]));
    }
    office.json(
        "case correct-party K-1 王大伟 --to 王大卫=当事人 --to 李小梅=车主 --reason misspelt",
        &[],
    );
    office.expect("case update K-2 --reason r --add-party", "张三、李四=证人", 0, "as one party");
    let remove = "case correct-party K-1 --remove --reason mistaken";
    office.expect(remove, "王大伟", 2, "is not a party; the case has 王大卫=当事人");
    office.expect(remove, "李小梅", 2, "names several parties");
    assert_eq!(
        office.json(remove, &["李小梅=证人"])["parties"],
        json!([party("王大卫", "当事人"), party("李小梅", "车主")])
    );
}

fn a_search_accepts_other_spellings_and_explains_an_empty_result(office: &Office) {
    for words in [
        "南门，市场",
        "市场、南门",
        "--officer=００７７１１",
        "--recorder=bwc-00042",
        "--recording=r-77",
    ] {
        office.expect("find", words, 0, &office.item);
    }
    office.expect("find", &office.item[..8], 0, "ID is incomplete");
    office.expect("find --officer", "唐\u{3000}一", 0, "did you mean 007711");
    let id = office.put("--stage investigation --case", CASE).receipt().evidence_id;
    office.expect("find --unit LINHE --case", "lh-tr-2026-0041", 0, &id);
}

fn every_option_reads_the_same_spellings_of_times(office: &Office) {
    for (typed, utc) in [
        ("2026-04-17 08:30", "2026-04-17T00:30:00.000Z"),
        ("2026/4/17 8:30", "2026-04-17T00:30:00.000Z"),
        ("2026年4月17日8:30", "2026-04-17T00:30:00.000Z"),
        ("2031-01-01", "2030-12-31T16:00:00.000Z"),
    ] {
        let id = office.put("--recorder REC-000101 --captured-at", typed).receipt().evidence_id;
        assert_eq!(office.json("show", &[&id])["descriptor"]["captured_at"], utc);
        assert_eq!(
            office.json("hold place --reason complaint --from", &[typed])["target"]["from"],
            utc
        );
    }
    for (typed, count) in [("2026年4月", 3), ("2026/4", 3), ("2026.4.17", 3), ("2026.4.18", 0)] {
        let found = office.run(
            "find --json --recorder REC-000101 --time-of-day 08：30－09：00 --since",
            &[typed],
        );
        assert_eq!(found.expect_exit(0).json_lines().len(), count, "{typed}");
    }
    office.expect("find --since", "2026-04-17 08:30-09:00", 0, "not a range");
    office.run("find --since 08：30", &[]).expect_exit(0);
    for typed in ["2026年4月", "2026/4"] {
        assert_eq!(
            office.json("stats --period", &[typed])["since"],
            office.json("stats --period 2026-04", &[])["since"]
        );
    }
    let apply = "grant apply --scope view --purpose p --evidence";
    assert_eq!(
        office.json(apply, &[&office.item, "--until=2099/4/17 8:30"])["requested_until"],
        "2099-04-17T00:30:00.000Z"
    );
    let extended = office.json("retention extend --reason r --until 2099-01-01", &[&office.item]);
    assert_eq!(extended["retain_until"], "2099-01-01T16:00:00.000Z");
}

fn a_deadline_lies_in_the_future(office: &Office) {
    let open = format!("finding open --case {CASE} --rule R5 --text t --responsible chen.bo --due");
    let time =
        |json: &Value, field| text(json, field).parse::<custos_core::Timestamp>().expect("a time");
    // Not today's weekday, which could end during the test. The year 1970 began on a Thursday.
    let today =
        time(&office.json("show", &[&office.item]), "sealed_at").as_millis() / 86_400_000 % 7;
    let weekday = if today < 2 { "monday" } else { "friday" };
    for (typed, least, most) in
        [("15d", 14, 16), ("2 weeks", 13, 15), (weekday, 0, 8), ("tomorrow", 0, 3)]
    {
        let finding = office.json(&open, &[typed]);
        let now = time(&finding, "changed_at");
        assert!(
            (now.plus_days(least)..now.plus_days(most)).contains(&time(&finding, "due")),
            "{finding}"
        );
    }
    office.expect(&open, "soon", 2, "tomorrow, friday, 15d");
}
